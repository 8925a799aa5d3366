"""Tests Apache's Java client with a server that returns at another address. Up to 3.4.12, the client resolves names only once
(ZOOKEEPER-2184)."""
import os
import re
import shutil
import subprocess

import ensemble
import harness
import hostnames_case
import jvm
import maven
from releases import REFERENCE

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "Reconnect.java")


@harness.peers
class MovedServer(hostnames_case.Case):
    def class_paths(self):
        """Returns the class paths of the old and the current client."""
        if not shutil.which("javac"):
            self.skipTest("there is no javac")
        try:
            old = maven.jars_of(self, without="log4j")
            return ":".join(old), ensemble.class_path(REFERENCE)
        except ensemble.NotAvailable as e:
            self.skipTest(str(e))

    def client(self, name, class_path, env):
        """Starts a client, and returns a function that reads its output. The JVM would cache each lookup for 30 s."""
        path = os.path.join(self.folder, name + ".log")
        with open(path, "w") as log:
            process = subprocess.Popen(["java", *jvm.LIGHT, "-Dsun.net.inetaddr.ttl=0", "-Dsun.net.inetaddr.negative.ttl=0",
                                        "-cp", class_path + ":" + self.folder, "Reconnect"], env=env, stdin=subprocess.PIPE, stdout=log, stderr=log)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)

        def output():
            with open(path) as f:
                return f.read()
        return output

    @maven.uses("org.apache.zookeeper:zookeeper:3.4.12", "org.slf4j:slf4j-simple:1.7.25")
    def test_only_the_current_client_reconnects(self):
        old_path, current_path = self.class_paths()
        subprocess.run([*jvm.JAVAC, "-cp", old_path, "-d", self.folder, SOURCE], check=True)
        folder, env = self.named("1")
        old, current = self.client("old", old_path, env), self.client("current", current_path, env)

        def connects(output):
            return output().count("state SyncConnected")

        def attempts(output):
            return re.findall(r"Opening socket connection to server \S+/([\d.]+):", output())
        ensemble.wait_for("both sessions", lambda: connects(old) and connects(current), timeout=120)
        self.ok(folder, "drop-name", "1")
        self.ok(folder, "restart", "1", "--new-address")
        ensemble.wait_for("a failed lookup", lambda: "UnknownHostException" in current())
        self.assertEqual(connects(current), 1)
        self.ok(folder, "heal")
        ensemble.wait_for("the current client", lambda: connects(current) == 2)
        self.assertEqual(attempts(current)[-1], "127.1.1.1")
        before = len(attempts(old))
        ensemble.wait_for("further attempts of the old client", lambda: len(attempts(old)) >= before + 2)
        self.assertEqual(set(attempts(old)), {"127.1.0.1"})
        self.assertEqual(connects(old), 1)
