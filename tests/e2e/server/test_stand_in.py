"""Tests what the harnesses of other projects read from a server: the stream of its log, and the first line of `srvr`."""
import os
import shutil
import socket
import subprocess
import tempfile

import harness
from ensemble import DEADLINE, ENGINE, ports, program, wait_for


class StandIn(harness.Case):
    def setUp(self):
        if ENGINE == "apache":
            self.skipTest("our scripts")
        self.folder = tempfile.mkdtemp(prefix="pseudo-cluster-e2e-stand-in-")
        self.addCleanup(shutil.rmtree, self.folder, True)
        self.env = dict(os.environ, HOME=self.folder, XDG_STATE_HOME=self.folder, XDG_RUNTIME_DIR=self.folder, TMPDIR=self.folder)
        self.port, self.cfg = ports.take(), os.path.join(self.folder, "zoo.cfg")
        with open(self.cfg, "w") as f:
            f.write("dataDir=%s/data\nclientPort=%d\nadmin.enableServer=false\n" % (self.folder, self.port))

    def read(self, name):
        with open(os.path.join(self.folder, name)) as f:
            return f.read()

    def test_the_log_of_a_script_is_on_standard_output(self):
        for name, arguments, stream, other in (("zkServer.sh", ["start-foreground"], "out", "err"), ("zookeeper-server-start.sh", [], "out", "err"),
                                               ("zkserver", ["start-foreground"], "err", "out")):
            path = os.path.join(tempfile.mkdtemp(dir=self.folder), name)
            os.symlink(program("zkserver"), path)
            with open(os.path.join(self.folder, "out"), "w") as out, open(os.path.join(self.folder, "err"), "w") as err:
                server = subprocess.Popen([path, *arguments, self.cfg], stdout=out, stderr=err, env=self.env)
            try:
                wait_for("the log of " + name, lambda stream=stream: "clients are served" in self.read(stream))
            finally:
                server.terminate()
                server.wait(DEADLINE)
            self.assertNotIn("INFO", self.read(other))

    def test_a_daemon_in_the_image_keeps_its_log_and_has_a_build_date(self):
        env = dict(self.env, ZKSERVER_FROM_ENV="1")
        self.addCleanup(subprocess.run, [program("zkserver"), "stop", self.cfg], env=env, capture_output=True, timeout=DEADLINE)
        subprocess.run([program("zkserver"), "start", self.cfg], env=env, capture_output=True, check=True, timeout=DEADLINE)
        wait_for("the log", lambda: "binding to port" in self.read("data/zkserver.log"))
        with socket.create_connection(("127.0.0.1", self.port), DEADLINE) as s:
            s.sendall(b"srvr")
            self.assertRegex(s.makefile().readline(), r"^Zookeeper version: [A-Za-z0-9.-]+, built on \d{4}-\d\d-\d\d \d\d:\d\d UTC$")
