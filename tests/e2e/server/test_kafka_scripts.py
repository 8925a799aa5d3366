"""Tests zkserver and zkcli under the names of Kafka's scripts."""
import os
import subprocess

import launcher_case
import zkserver_case
from ensemble import DEADLINE, ports, program, wait_for

NAMES = {"zookeeper-server-start.sh": "zkserver", "zookeeper-server-stop.sh": "zkserver", "zookeeper-shell.sh": "zkcli",
         "zookeeper-server-start": "zkserver"}


class KafkaScripts(launcher_case.Case):
    def setUp(self):
        super().setUp()
        os.mkdir(os.path.join(self.folder, "bin"))
        for name, target in NAMES.items():
            os.symlink(program(target), os.path.join(self.folder, "bin", name))
        self.addCleanup(self.script, "zookeeper-server-stop.sh")

    def script(self, name, *args, stdin=""):
        done = subprocess.run([os.path.join("bin", name), *args], cwd=self.folder, env=self.env, input=stdin, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE, check=False)
        return done.returncode, done.stdout

    def properties(self, name):
        """Writes a file like Kafka's config/zookeeper.properties. Returns its name and the address of the server."""
        port = ports.take()
        with open(os.path.join(self.folder, name + ".properties"), "w") as f:
            f.write("# a comment\ndataDir=%s\nclientPort=%d\nmaxClientCnxns=0\nadmin.enableServer=false\n" % (name, port))
        return name + ".properties", "localhost:%d" % port

    def test_the_commands_of_the_quickstart(self):
        file, address = self.properties("front")
        server = subprocess.Popen(["bin/zookeeper-server-start.sh", file], cwd=self.folder, env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.assertEqual(self.script("zookeeper-shell.sh", address, "-waitforconnection", "create", "/brokers")[0], 0)
        status, out = self.script("zookeeper-shell.sh", address, "ls", "/")
        self.assertEqual((status, out.splitlines()[0], out.splitlines()[-1]), (0, "Connecting to " + address, "[brokers, zookeeper]"))
        self.assertIn("Created /ids", self.script("zookeeper-shell.sh", address + "/brokers", stdin="create /ids\n")[1])
        self.assertEqual(self.script("zookeeper-shell.sh", address, "get", "/ids")[0], 1)
        self.assertEqual(self.script("zookeeper-server-stop.sh")[0], 0)
        server.wait(DEADLINE)
        self.assertEqual(self.script("zookeeper-server-stop.sh")[0], 1)

    def test_stop_ends_all_daemons_and_no_other_server(self):
        folder = self.up(1)
        self.env.update(LOG_DIR="logs", KAFKA_OPTS="-Xmx1g -Dzookeeper.4lw.commands.whitelist=ruok")
        pids = []
        for script, name in (("zookeeper-server-start.sh", "one"), ("zookeeper-server-start", "two")):
            file, address = self.properties(name)
            self.assertEqual(self.script(script, "-daemon", file)[0], 0)
            self.assertNotEqual(self.script(script, "-daemon", file)[0], 0)
            self.assertEqual(self.kazoo(address).command(b"ruok"), "imok")
            with open(os.path.join(self.folder, name, "zookeeper_server.pid")) as f:
                pids.append(int(f.read()))
        self.assertGreater(os.path.getsize(os.path.join(self.folder, "logs", "zookeeper.out")), 0)
        self.assertEqual(self.script("zookeeper-server-stop.sh"), (0, ""))
        wait_for("the end of both servers", lambda: not any(map(zkserver_case.alive, pids)))
        self.write_and_read(folder)

    def test_the_log_of_a_daemon_is_in_the_installation(self):
        self.env.pop("LOG_DIR", None)
        self.assertEqual(self.script("zookeeper-server-start.sh", "-daemon", self.properties("outside")[0])[0], 0)
        self.assertNotIn("logs", os.listdir(self.folder))
        os.mkdir(os.path.join(self.folder, "config"))
        self.assertEqual(self.script("zookeeper-server-start.sh", "-daemon", self.properties("inside")[0])[0], 0)
        self.assertGreater(os.path.getsize(os.path.join(self.folder, "logs", "zookeeper.out")), 0)

    def test_usage(self):
        for name, *args in (["zookeeper-server-start.sh"], ["zookeeper-server-start.sh", "-daemon"], ["zookeeper-shell.sh"]):
            status, out = self.script(name, *args)
            self.assertEqual((status, out.split()[0]), (1, "USAGE:"))
        self.assertNotEqual(self.script("zookeeper-server-start.sh", "missing.properties")[0], 0)
        _, address = self.properties("unused")
        self.assertIn("missing.properties", self.script("zookeeper-shell.sh", address, "-zk-tls-config-file", "missing.properties", "ls", "/")[1])
