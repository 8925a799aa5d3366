"""Tests Ctrl-C while a command waits: one line must describe the remaining state and name a valid command."""
import os
import signal
import subprocess

import launcher_case
import needs
from ensemble import DEADLINE, program, wait_for


class Interrupted(launcher_case.Case):
    def handles(self, pid, number):
        try:
            with open("/proc/%d/status" % pid) as f:
                return int(f.read().split("SigCgt:")[1].split()[0], 16) >> number - 1 & 1
        except OSError:
            return False

    def interrupt(self, folder, *args, **kw):
        """Interrupts the command while it waits. Returns the command that its message names, or None."""
        for _ in range(20):
            p = subprocess.Popen([program("pseudo-cluster"), "-C", folder, *args], cwd=self.folder, env=dict(self.env, **kw), text=True,
                                 stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            wait_for("%s to wait" % (args,), lambda p=p: p.poll() is not None or self.handles(p.pid, signal.SIGINT))
            p.send_signal(signal.SIGINT)
            err = p.communicate(timeout=DEADLINE)[1]
            if p.returncode != 0 or args[0] != "restart":  # a restart can end before the signal arrives
                break
        self.assertEqual(p.returncode, -signal.SIGINT, err)
        self.assertEqual(len(err.splitlines()), 1, err)
        self.assertIn("interrupted", err)
        return err.partition(": ")[2].partition(": ")[2].strip() or None

    def follow(self, command):
        done = subprocess.run(["sh", "-c", command], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=DEADLINE)
        self.assertEqual(done.returncode, 0, "%s: %s" % (command, done.stdout))

    def setUp(self):
        super().setUp()
        needs.PROC_SIGNALS.require()

    def test_faults(self):
        folder = self.up(3)
        self.follow(self.interrupt(folder, "isolate", "leader"))
        self.assertEqual(self.status(folder)["faults"], [])
        self.ok(folder, "wait", "serving")
        self.follow(self.interrupt(folder, "isolate", "leader", "--for", "10m"))
        self.assertEqual(self.status(folder)["faults"], [])

    def test_without_a_quorum(self):
        """Interrupts every command that waits for the ensemble."""
        folder = self.up(3)
        self.ok(folder, "pause", "all")
        self.assertIsNone(self.interrupt(folder, "wait", "serving"))
        self.follow(self.interrupt(folder, "up"))
        self.follow(self.interrupt(folder, "restart", "zoo1"))
        self.ok(folder, "resume", "zoo2,zoo3")
        self.ok(folder, "wait", "serving")

    def test_the_first_up(self):
        """Interrupts commands that wait for a server that never serves."""
        folder = self.cluster()
        stuck = os.path.join(self.folder, "zkserver")
        with open(stuck, "w") as f:
            f.write("#!/bin/sh\nwhile :; do sleep 0.1; done\n")
        os.chmod(stuck, 0o755)
        self.assertIsNone(self.interrupt(folder, "up", "1", PSEUDO_CLUSTER_ZKSERVER=stuck))
        wait_for("the servers to be gone", lambda: self.pc(folder, "status")[0] == 3)
