// Runs Curator's TestingCluster as docs/reference/compared.md describes it; tests/compared/others.py starts this program and
// reads its output.
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.test.KillSession;
import org.apache.curator.test.TestingCluster;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

class Compared {
    public static void main(String[] arguments) throws Exception {
        Duration before = spent();
        try (TestingCluster cluster = new TestingCluster(3)) {
            cluster.start();
            ZooKeeper owner = connect(cluster), other = connect(cluster);
            owner.create("/mine", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            System.out.println("write after " + spent().minus(before).toMillis() + " ms");
            KillSession.kill(owner);
            System.out.println("client " + owner.getState() + ", ephemeral " + (other.exists("/mine", false) != null ? "there" : "gone"));
            System.out.println("killed " + cluster.killServer(cluster.findConnectionInstance(other)));
            System.out.println("processes " + ProcessHandle.current().descendants().count());
            long peers = Thread.getAllStackTraces().keySet().stream().filter(t -> t.getName().startsWith("QuorumPeer")).count();
            System.out.println("servers in here " + (peers > 0));
        }
        System.exit(0);
    }

    private static Duration spent() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private static ZooKeeper connect(TestingCluster cluster) throws Exception {
        CountDownLatch up = new CountDownLatch(1);
        ZooKeeper client = new ZooKeeper(cluster.getConnectString(), 20000, event -> {
            if (event.getState() == KeeperState.SyncConnected) up.countDown();
        });
        up.await();
        return client;
    }
}
