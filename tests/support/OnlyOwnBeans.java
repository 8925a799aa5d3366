import javax.management.MBeanServer;
import javax.management.MBeanServerBuilder;
import javax.management.MBeanServerDelegate;

/**
 * Lets Apache ZooKeeper start without the beans of the JVM itself, which no test reads. They cost a tenth of the start time. If the
 * platform's MBeanServer fails with an Error, ZooKeeper's MBeanRegistry creates an empty one, and registers its own beans there.
 */
public final class OnlyOwnBeans extends MBeanServerBuilder {
    private boolean hasRefused;

    @Override
    public synchronized MBeanServer newMBeanServer(String domain, MBeanServer outer, MBeanServerDelegate delegate) {
        if (hasRefused) return super.newMBeanServer(domain, outer, delegate);
        hasRefused = true;
        throw new Error("the tests run without the platform's MBeanServer: see tests/support/OnlyOwnBeans.java");
    }
}
