#!/usr/bin/env python3
"""Tests the statements of docs/reference/compared.md about the other launchers. To be started by hand: tests/compared/others.py [Curator | Kazoo |
ZkServer | Toxiproxy | Docker]...

Each test runs the launcher or inspects its API. Maven and Go download Curator's curator-test and Toxiproxy into the user's caches;
kazoo, Java and Apache ZooKeeper are packages of Debian. Tests whose programs are missing are skipped. The processor time until the
first write is printed."""
import contextlib
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import uuid

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), "support")]

import page  # noqa: E402
from page import cell  # noqa: E402
import harness  # noqa: E402
import launcher_case  # noqa: E402
from ensemble import NotAvailable, apache_jars, ports, program, wait_for  # noqa: E402

CURATOR, TOXIPROXY = "5.9.0", "v2.12.0"
MAY_TAKE = 300
POM = """<project><modelVersion>4.0.0</modelVersion><groupId>compared</groupId><artifactId>compared</artifactId><version>1</version><dependencies>
<dependency><groupId>org.apache.curator</groupId><artifactId>curator-test</artifactId><version>%s</version></dependency></dependencies></project>"""


class Case(page.Column, launcher_case.Case):
    heading = ""

    def run_tool(self, *command, **env):
        if not shutil.which(command[0]):
            self.skipTest("there is no " + command[0])
        done = subprocess.run(command, cwd=self.folder, env={**os.environ, **env}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=MAY_TAKE, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def lacks(self, text, *words):
        """Checks that the launcher's API has no such name."""
        self.assertGreater(len(text), 100)
        self.assertEqual(re.findall("(?i)%s" % "|".join(words), text), [])

    def apache(self):
        try:
            return ":".join(apache_jars())
        except NotAvailable as e:
            self.skipTest(str(e))

    @contextlib.contextmanager
    def processes(self):
        """Marks all processes that start in the block, to measure their processor time and to check that they end."""
        os.environ["COMPARED"] = mark = uuid.uuid4().hex
        before = page.ended()
        try:
            yield lambda: print("# processor time to a first write: %.2f s" % (page.running(mark) + page.ended() - before))
        finally:
            del os.environ["COMPARED"]
            for pid in page.marked(mark):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)


class Curator(Case):
    heading = "Curator's `TestingCluster`"

    kept = None

    def jars(self):
        if not Curator.kept:
            Curator.kept = tempfile.TemporaryDirectory(prefix="pseudo-cluster-compared-")
            pom = os.path.join(Curator.kept.name, "pom.xml")
            with open(pom, "w") as f:
                f.write(POM % CURATOR)
            self.run_tool("mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", "-DoutputDirectory=jars")
        return os.path.join(Curator.kept.name, "jars")

    @cell("start three servers", "`new TestingCluster(3)`")
    @cell("server implementation", "Apache's")
    @cell("requirements", "a JVM")
    @cell("processor time until the first write", "1.9 s")
    @cell("kill a server with SIGKILL", "no: the server is shut down within the JVM")
    @cell("expire a session", "client side only: `KillSession`")
    @cell("debug a server from the test", "yes")
    def test_runs(self):
        out = self.run_tool("java", "-cp", os.path.join(self.jars(), "*"), os.path.join(HERE, "Compared.java"))
        print("# processor time to a first write, of the JVM that is there: " + re.search(r"write after (\d+ ms)", out)[1])
        for said in ("client CLOSED, ephemeral there", "killed true", "processes 0", "servers in here true"):
            self.assertIn(said, out)

    @cell("cut the link between two servers", "no")
    @cell("slow, block or reset client connections", "no")
    @cell("disk faults, power failure", "no")
    @cell("diagnosis", "log")
    @cell("a fault at each request of a test", "no")
    @cell("check each committed transaction of a test", "no")
    @cell("test fixtures", "Java")
    @cell("faults for other services", "no")
    def test_offers_no_more(self):
        jar = os.path.join(self.jars(), "curator-test-%s.jar" % CURATOR)
        classes = [c[:-6].replace("/", ".") for c in self.run_tool("jar", "tf", jar).split() if re.match(r"org/apache/curator/test/\w+\.class", c)]
        self.lacks(self.run_tool("javap", "-cp", os.path.dirname(jar) + "/*", *classes), "partition", "isolate", "slow", "latency", "drop", "disk",
                   "power", "timeline")


class Kazoo(Case):
    heading = "kazoo's `KazooTestHarness`"

    @cell("start three servers", "inherit from a base class")
    @cell("server implementation", "Apache's")
    @cell("requirements", "Java, ZooKeeper's jars")
    @cell("processor time until the first write", "3 s")
    @cell("kill a server with SIGKILL", "no: only with SIGTERM")
    @cell("slow, block or reset client connections", "only the connection of its own client: `lose_connection`")
    @cell("expire a session", "client side only: `expire_session`")
    @cell("test fixtures", "unittest")
    def test_runs(self):
        os.environ.update(ZOOKEEPER_VERSION="3.8.0", ZOOKEEPER_CLASSPATH=self.apache())
        from kazoo.testing import KazooTestHarness
        from kazoo.testing.harness import get_global_cluster
        with self.processes() as first_write:
            test = KazooTestHarness("setup_zookeeper")
            get_global_cluster().start()
            for server in test.cluster:  # setup_zookeeper() gives them 15 s
                wait_for("a server of kazoo's", lambda address=server.address: b"Mode" in word(address, b"srvr"), MAY_TAKE, 0.5)
            test.setup_zookeeper()
            test.client.create("/mine", ephemeral=True)
            first_write()
            other = self.kazoo(test.hosts, timeout=20.0)
            test.expire_session(threading.Event)
            self.assertIsNotNone(other.exists("/mine"))
            test.lose_connection(threading.Event)
            server = test.cluster[0]
            server.stop()
            self.assertEqual(server.process.returncode, 128 + signal.SIGTERM)
            test.cluster.terminate()

    @cell("cut the link between two servers", "no")
    @cell("disk faults, power failure", "no")
    @cell("diagnosis", "log")
    @cell("a fault at each request of a test", "no")
    @cell("check each committed transaction of a test", "no")
    @cell("debug a server from the test", "no")
    @cell("faults for other services", "no")
    def test_offers_no_more(self):
        import kazoo.testing.common
        import kazoo.testing.harness
        names = " ".join(n for c in (kazoo.testing.common.ManagedZooKeeper, kazoo.testing.common.ZookeeperCluster, kazoo.testing.harness.KazooTestHarness)
                         for n in dir(c))
        self.lacks(names, "partition", "isolate", "slow", "latency", "disk", "power", "timeline")


class ZkServer(Case):
    heading = "`zkServer.sh`"
    script = "/usr/share/zookeeper/bin/zkServer.sh"

    @cell("start three servers", "write 3 configurations, run 3 commands")
    @cell("server implementation", "Apache's")
    @cell("requirements", "Java, ZooKeeper")
    @cell("processor time until the first write", "4 s")
    @cell("kill a server with SIGKILL", "`kill -9 PID`")
    @cell("debug a server from the test", "no")
    def test_runs(self):
        if not os.path.exists(self.script):
            self.skipTest("there is no %s (Debian: zookeeper)" % self.script)
        free = [ports.take() for _ in range(9)]
        with self.processes() as first_write:
            for i in range(3):
                data = os.path.join(self.folder, "data%d" % i)
                os.mkdir(data)
                with open(os.path.join(data, "myid"), "w") as f:
                    f.write(str(i + 1))
                with open(data + ".cfg", "w") as f:
                    f.write("tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\ndataDir=%s\nclientPort=%d\n" % (data, free[i]))
                    f.writelines("server.%d=127.0.0.1:%d:%d\n" % (n + 1, free[3 + n], free[6 + n]) for n in range(3))
                self.run_tool(self.script, "start", data + ".cfg", ZOO_LOG_DIR=self.folder, ZOO_LOG4J_PROP="INFO,CONSOLE")
            hosts = ",".join("127.0.0.1:%d" % p for p in free[:3])
            wait_for("three servers", lambda: all(listens(h) for h in hosts.split(",")), MAY_TAKE)
            self.kazoo(hosts, timeout=20.0).create("/a")
            first_write()
            with open(os.path.join(self.folder, "data0", "zookeeper_server.pid")) as f:
                os.kill(int(f.read()), signal.SIGKILL)

    @cell("cut the link between two servers", "no")
    @cell("slow, block or reset client connections", "no")
    @cell("expire a session", "no")
    @cell("disk faults, power failure", "no")
    @cell("diagnosis", "log")
    @cell("a fault at each request of a test", "no")
    @cell("check each committed transaction of a test", "no")
    @cell("test fixtures", "no")
    @cell("faults for other services", "no")
    def test_offers_no_more(self):
        done = subprocess.run([self.script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertRegex(done.stdout, r"(?m)^Usage: .*start-foreground")
        self.lacks(re.search("(?m)^Usage: .*", done.stdout)[0] + " " * 100, "partition", "slow", "expire", "disk", "power", "timeline")


class Toxiproxy(Case):
    heading = "Toxiproxy"

    def programs(self):
        folder = os.path.join(self.folder, "bin")
        self.run_tool("go", "install", *("github.com/Shopify/toxiproxy/v2/cmd/%s@%s" % (name, TOXIPROXY) for name in ("server", "cli")), GOBIN=folder)
        return [os.path.join(folder, name) for name in ("server", "cli")]

    @cell("slow, block or reset client connections", "yes")
    @cell("cut the link between two servers", "only if you configure the servers to connect through Toxiproxy")
    @cell("faults for other services", "any TCP service")
    @cell("start three servers", "no")
    @cell("requirements", "nothing")
    @cell("server implementation", "-")
    @cell("processor time until the first write", "-")
    @cell("diagnosis", "log")
    @cell("a fault at each request of a test", "no")
    @cell("check each committed transaction of a test", "no")
    @cell("kill a server with SIGKILL", "no")
    @cell("expire a session", "no")
    @cell("disk faults, power failure", "no")
    @cell("test fixtures", "no")
    @cell("debug a server from the test", "no")
    def test_runs(self):
        folder = self.cluster()
        self.ok(folder, "up", "1")
        server, cli = self.programs()
        own, way = ("127.0.0.1:%d" % p for p in (ports.take(), ports.take()))
        with self.processes():
            subprocess.Popen([server, "-host", "127.0.0.1", "-port", own.split(":")[1]], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            wait_for("toxiproxy", lambda: listens(own))
            self.run_tool(cli, "-h", own, "create", "-l", way, "-u", self.status(folder)["connect"], "zk")
            self.run_tool(cli, "-h", own, "toxic", "add", "-t", "latency", "-a", "latency=200", "zk")
            since = time.monotonic()
            self.assertEqual(word(way), b"imok")
            self.assertGreater(time.monotonic() - since, 0.2)
            self.run_tool(cli, "-h", own, "toggle", "zk")
            self.assertFalse(listens(way))
            toxics = self.run_tool(cli, "toxic", "--help").partition("Default Toxics:")[2].partition("toxic add:")[0]
            listed = " ".join(toxic for toxic, *_ in page.tables(page.NOTES)[1][1:])
            kinds = re.findall(r"(?m)^ +(\w+): ", toxics)
            self.assertGreater(len(kinds), 5)
            self.assertEqual([kind for kind in kinds if kind not in listed], [])
        self.lacks(self.run_tool(cli, "--help"), "zookeeper", "expire", "disk", "power")


class Docker(Case):
    """Docker is not started here. The page links to the documentation of Docker and of the image, which the cells repeat."""
    heading = "Docker Compose"

    @cell("start three servers", "write a Compose file, run `up`")
    @cell("server implementation", "Apache's")
    @cell("requirements", "Docker")
    @cell("processor time until the first write", "-")
    @cell("kill a server with SIGKILL", "`kill zoo2`")
    @cell("cut the link between two servers", "no: it can only isolate one server from all others")
    @cell("slow, block or reset client connections", "no")
    @cell("expire a session", "no")
    @cell("disk faults, power failure", "no")
    @cell("diagnosis", "log")
    @cell("a fault at each request of a test", "no")
    @cell("check each committed transaction of a test", "no")
    @cell("test fixtures", "no")
    @cell("debug a server from the test", "no")
    @cell("faults for other services", "any service in a container")
    def test_sources_are_named(self):
        with open(page.PAGE, encoding="utf-8") as f:
            text = f.read()
        for source in ("docs.docker.com/compose/reference/kill", "docs.docker.com/engine/reference/commandline/network_disconnect",
                       "github.com/docker-library/docs"):
            self.assertIn(source, text)


def listens(address):
    host, port = address.rsplit(":", 1)
    with contextlib.suppress(OSError), socket.create_connection((host, int(port)), timeout=5):
        return True
    return False


def word(address, asked=b"ruok"):
    """Returns the response to a four-letter word, or nothing if the server is down."""
    host, port = address.rsplit(":", 1)
    with contextlib.suppress(OSError), socket.create_connection((host, int(port)), timeout=30) as s:
        s.sendall(asked)
        return s.recv(1000)
    return b""


if __name__ == "__main__":
    program("pseudo-cluster")
    harness.main()
