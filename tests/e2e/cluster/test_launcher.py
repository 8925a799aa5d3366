"""Tests pseudo-cluster from the user's view: the supervisor, `status`, `pause`, `wait`, `logs` and `run`. Checks its output and exit
codes, and that no processes or files remain."""
import errno
import json
import os
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import unittest

import needs
from ensemble import DEADLINE, program, wait_for
from zkserver_case import alive
from launcher_case import Case

# The program for `run`: it sends a request to every server and prints how many serve.
ASK = """
import os, socket
n = 0
for hp in os.environ["ZOOKEEPER_CONNECT"].split(","):
    host, port = hp.rsplit(":", 1)
    s = socket.create_connection((host, int(port)), timeout=10)
    s.sendall(b"srvr")
    n += b"Mode: " in s.recv(4096)
print("serving:", n)
"""


class Boot(Case):
    def test_status_says_the_same_to_people_and_programs(self):
        folder = self.up(3)
        status = self.status(folder)
        text = self.ok(folder, "status")
        self.assertEqual(len(status["servers"]), 3)
        for s in status["servers"]:
            for key in ("id", "name", "role", "state", "client", "quorum", "election", "pid", "zxid", "epoch"):
                self.assertIn(key, s)
            self.assertIn(s["client"], text)
            self.assertIn(str(s["pid"]), text)
        self.assertEqual(status["leader"], self.leader(folder)["id"])
        self.assertIn(status["connect"], text)

    def test_a_cluster_that_does_not_run(self):
        folder = self.cluster()
        for args in (("status",), ("kill", "leader"), ("wait", "leader")):
            status, out, err = self.pc(folder, *args)
            self.assertEqual(status, 3, "%s: %s%s" % (args, out, err))
            self.assertNotEqual(err.strip(), "")

    def test_command_lines_that_make_no_sense(self):
        folder = self.cluster()
        for args in (("nonsense",), ("up", "zero"), ("up", "0"), ("up", "-3"), ("kill",), ("--nonsense",), ("run",)):
            status, out, err = self.pc(folder, *args)
            self.assertEqual(status, 2, "%s: %s%s" % (args, out, err))
            self.assertNotEqual(err.strip(), "")

    @needs.OTHER_USER.required
    def test_a_cluster_of_another_user(self):
        folder = self.up(1)
        os.chmod(self.folder, 0o755)
        copy = shutil.copy(program("pseudo-cluster"), os.path.join(self.folder, "launcher"))
        done = subprocess.run([copy, "-C", folder, "status"], stderr=subprocess.PIPE, text=True, env=self.env, user=65534, group=65534,
                              extra_groups=[], cwd="/")
        self.assertEqual(done.returncode, 3)
        self.assertIn(folder, done.stderr)

    @needs.PROC.required
    @needs.PATIENT_ACCEPT.required
    @unittest.skipUnless(hasattr(resource, "prlimit"), "the limits of another process cannot be set here")
    def test_a_supervisor_without_a_descriptor_left(self):
        folder = self.up(1)
        pid = self.status(folder)["supervisor"]
        soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        log, said = os.path.join(folder, "logs", "supervisor.log"), os.strerror(errno.EMFILE)

        def ask_without_one():
            """The connection of an earlier command may be closed only after the count. Then this request is answered, and the next is
            not."""
            taken = {int(fd) for fd in os.listdir("/proc/%d/fd" % pid)}
            resource.prlimit(pid, resource.RLIMIT_NOFILE, (min(set(range(len(taken) + 1)) - taken), hard))
            asking = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "status"], stdout=subprocess.PIPE, env=self.env)
            wait_for("an answer, or the cause in the log", lambda: asking.poll() is not None or said in open(log).read())
            if said in open(log).read():
                return asking
            asking.communicate()
            return None
        asking = wait_for("the cause in the log", ask_without_one)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (soft, hard))
        self.assertIn(b"serving", asking.communicate(timeout=DEADLINE)[0])


class Faults(Case):
    def test_pause_and_resume(self):
        folder = self.up(3)
        leader = self.leader(folder)
        self.ok(folder, "pause", "leader")
        self.assertEqual(self.servers(folder)[leader["name"]]["state"], "paused")
        self.assertTrue(alive(leader["pid"]))
        wait_for("a new leader", lambda: [s for s in self.servers(folder).values()
                                          if s["role"] == "leader" and s["state"] == "serving"])
        self.write_and_read(folder)
        self.ok(folder, "resume", leader["name"])
        wait_for("the old leader to follow", lambda: self.servers(folder)[leader["name"]]["role"] == "follower")
        self.assertEqual(self.servers(folder)[leader["name"]]["pid"], leader["pid"])

    def test_wait(self):
        folder = self.up(3)
        self.ok(folder, "wait", "serving")
        self.ok(folder, "wait", "leader")
        leader = self.leader(folder)
        self.ok(folder, "wait", "role", leader["name"], "leader")
        self.assertEqual(self.pc(folder, "wait", "--timeout", "1", "role", leader["name"], "follower")[0], 5)
        self.assertEqual(self.pc(folder, "wait", "role", "9", "follower")[0], 4)
        self.assertEqual(self.pc(folder, "wait")[0], 2)
        self.ok(folder, "kill", "all")
        self.assertEqual(self.pc(folder, "wait", "--timeout", "1", "leader")[0], 5)

    def test_waiting_for_one_that_leaves(self):
        folder = self.up(3)
        leaver = next(s for s in self.servers(folder).values() if s["role"] == "follower")["name"]
        waits = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "wait", "role", leaver, "observer"], env=self.env,
                                 stderr=subprocess.PIPE, text=True)
        self.ok(folder, "remove", leaver)
        self.assertIn(leaver, waits.communicate(timeout=DEADLINE)[1])
        self.assertEqual(waits.returncode, 4)
        self.assertEqual(len(self.servers(folder)), 2)

    def test_a_killed_supervisor_leaves_no_server(self):
        folder = self.up(3)
        status = self.status(folder)
        os.kill(status["supervisor"], signal.SIGKILL)
        for s in status["servers"]:
            wait_for("%s to be gone" % s["name"], lambda: not alive(s["pid"]))
        # The socket may exist for a moment longer than the process.
        wait_for("nobody to answer", lambda: self.pc(folder, "status")[0] == 3)
        self.ok(folder, "up", "3")
        self.write_and_read(folder)

    @needs.LINUX.required
    def test_a_killed_supervisor_leaves_no_server_that_stands_still(self):
        folder = self.up(3)
        self.ok(folder, "pause", "all")
        status = self.status(folder)
        os.kill(status["supervisor"], signal.SIGKILL)
        for s in status["servers"]:
            wait_for("%s to be gone" % s["name"], lambda: not alive(s["pid"]))

    def test_who_deletes_the_folder_ends_the_cluster(self):
        """Deletes the whole folder of a running cluster, or the part that `git clean -fdx` deletes in a checkout."""
        for name, deleted in (("all", ""), ("run", "run")):
            folder = self.up(3, name)
            status = self.status(folder)
            self.keep_ports(folder)
            shutil.rmtree(os.path.join(folder, deleted), ignore_errors=True)
            for pid in [status["supervisor"]] + [s["pid"] for s in status["servers"]]:
                wait_for("process %d to end" % pid, lambda: not alive(pid))
            for s in status["servers"]:
                with socket.socket() as free:
                    free.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    free.bind(("127.0.0.1", int(s["client"].rsplit(":", 1)[1])))
            self.assertEqual(self.ok(None, "ps", "--json"), "")


class Logs(Case):
    def test_the_last_lines_of_one_and_of_all(self):
        folder = self.up(3)
        self.ok(folder, "stop", "2")
        lines = self.ok(folder, "logs", "2", "-n", "1").splitlines()
        self.assertEqual(len(lines), 1)
        self.assertRegex(lines[0], r"^\d{4}-\d\d-\d\d .* \[myid:2\] ")
        self.assertRegex(self.ok(folder, "logs", "-n", "2"), r"^(zoo[123]  \| .*\n){6}$")
        self.assertGreater(len(self.ok(folder, "logs", "-n", "0").splitlines()), 20)
        objects = [json.loads(l) for l in self.ok(folder, "--json", "logs", "-n", "1").splitlines()]
        self.assertEqual([o["id"] for o in objects if o["line"] == lines[0]], [2])
        self.assertEqual(sorted(o["id"] for o in objects), [1, 2, 3])
        self.assertEqual(self.pc(folder, "logs", "zoo9")[0], 4)
        self.assertEqual(self.pc(folder, "logs", "-n", "few")[0], 2)

    def test_what_is_logged_from_now_on(self):
        folder = self.up(3)
        p = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "logs", "follower", "-f", "-n", "1"], stdout=subprocess.PIPE,
                             text=True, env=self.env)
        self.addCleanup(p.stdout.close)
        self.addCleanup(p.wait)
        self.addCleanup(p.kill)
        self.assertIn("[myid:", p.stdout.readline())
        self.ok(folder, "kill", "leader")
        self.assertIn("[myid:", p.stdout.readline())


class Run(Case):
    def run_cluster(self, *args, n="3"):
        return self.pc(None, "run", "-n", n, "--", *args)

    def test_the_command_finds_an_ensemble_that_serves(self):
        status, out, err = self.run_cluster(sys.executable, "-c", ASK)
        self.assertEqual(status, 0, err)
        self.assertIn("serving: 3", out)

    def test_the_exit_code_is_the_commands(self):
        for code in (0, 7, 99):
            self.assertEqual(self.run_cluster("sh", "-c", "exit %d" % code, n="1")[0], code)
        self.assertEqual(self.run_cluster("sh", "-c", "kill -TERM $$", n="1")[0], 128 + signal.SIGTERM)
        self.assertEqual(self.run_cluster("/no/such/command", n="1")[0], 127)

    def test_the_folder_of_what_fails_is_kept_when_asked(self):
        status, out, err = self.pc(None, "run", "-n", "1", "--keep", "--", "sh", "-c", "echo $PSEUDO_CLUSTER_DIR; exit 3")
        self.assertEqual(status, 3, err)
        self.assertIn(out.strip(), err)
        self.assertTrue(os.path.exists(os.path.join(out.strip(), "logs", "zoo1.log")))
        status, out, err = self.pc(None, "run", "-n", "1", "--keep", "--", "sh", "-c", "echo $PSEUDO_CLUSTER_DIR")
        self.assertEqual(status, 0, err)
        self.assertFalse(os.path.exists(out.strip()))

    def test_nothing_is_left(self):
        before = set(os.listdir(self.folder))
        status, out, err = self.run_cluster("sh", "-c", "echo connect=$ZOOKEEPER_CONNECT")
        self.assertEqual(status, 0, err)
        addresses = re.search("connect=(.*)", out).group(1).split(",")
        self.assertEqual(len(addresses), 3)
        for address in addresses:
            host, port = address.rsplit(":", 1)
            with self.assertRaises(OSError):
                socket.create_connection((host, int(port)), timeout=5).close()
        left = set(os.listdir(self.folder)) - before
        self.assertEqual(left, set())

    KILL = "kill -9 $(cat $PSEUDO_CLUSTER_DIR/run/supervisor.pid)"

    def test_nothing_is_left_when_the_supervisor_is_killed(self):
        before = set(os.listdir(self.folder))
        status, out, err = self.pc(None, "run", "-n", "3", "--", "sh", "-c", "echo $PSEUDO_CLUSTER_DIR; %s; exit 7" % self.KILL)
        self.assertEqual(status, 7, err)
        self.assertFalse(os.path.exists(out.strip()))
        self.assertEqual(self.objects(None, "ps"), [])
        self.assertEqual({f for f in set(os.listdir(self.folder)) - before if not f.startswith("pseudo-cluster")}, set())

    def test_what_is_left_when_all_is_killed_goes_with_the_next_command(self):
        """The folder of a run must not be deleted before the run has ended."""
        for sweeper in (("ps",), ("run", "-n", "1", "-q", "--", "true")):
            p = subprocess.Popen([program("pseudo-cluster"), "run", "-q", "-n", "3", "--", "sh", "-c",
                                  "%s; echo $PSEUDO_CLUSTER_DIR; read wait_for_the_end" % self.KILL], stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, text=True, env=self.env)
            self.addCleanup(p.wait)
            self.addCleanup(p.stdin.close)
            self.addCleanup(p.stdout.close)
            self.addCleanup(p.kill)
            folder = p.stdout.readline().strip()
            self.ok(None, *sweeper)
            self.assertTrue(os.path.exists(folder))
            p.kill()
            p.wait()
            self.assertTrue(os.path.exists(folder))
            self.ok(None, *sweeper)
            self.assertFalse(os.path.exists(folder))

    def test_nothing_is_left_when_run_is_killed(self):
        p = subprocess.Popen([program("pseudo-cluster"), "run", "-n", "3", "--", "sh", "-c",
                              "echo connect=$ZOOKEEPER_CONNECT; read wait_for_the_end"], stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, cwd=self.folder, env=self.env)
        self.addCleanup(p.wait)
        self.addCleanup(p.stdin.close)
        self.addCleanup(p.stdout.close)
        line = p.stdout.readline()
        while line and "connect=" not in line:
            line = p.stdout.readline()
        addresses = re.search("connect=(.*)", line).group(1).split(",")
        p.kill()

        def refused():
            for address in addresses:
                host, port = address.rsplit(":", 1)
                try:
                    socket.create_connection((host, int(port)), timeout=5).close()
                    return False
                except OSError:
                    pass
            return True
        wait_for("the servers of a killed run to be gone", refused, DEADLINE)
