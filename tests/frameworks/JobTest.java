// A test that `explore` breaks, because Curator repeats a create after a lost reply.
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;
import org.junit.jupiter.api.Test;
import pseudocluster.Explore;
import pseudocluster.PseudoCluster;
import pseudocluster.TestingServer;

class JobTest {
    private static void addJob(String hosts) throws Exception {
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(hosts, new RetryForever(100))) {
            client.start();
            client.create().withMode(CreateMode.PERSISTENT_SEQUENTIAL).forPath("/job");
            assertEquals(2, client.getChildren().forPath("/").size(), "a second job");
        }
    }

    @Explore(only = "create /job#:reply lost")
    void annotated(PseudoCluster zk) throws Exception {
        addJob(zk.hosts());
    }

    @Test
    void unchanged() throws Exception {
        try (TestingServer server = new TestingServer()) {
            addJob(server.getConnectString());
        }
    }
}
