"""Tests running clusters that a command cannot reach: that of another user, and one whose control socket was deleted. No command may treat
them as stopped."""
import json
import os
import pathlib
import shutil
import signal
import subprocess

import launcher_case
import needs
from ensemble import program, wait_for
from zkserver_case import alive

NOBODY = 65534


class OutOfReach(launcher_case.Case):
    def as_nobody(self, folder, *args):
        os.chmod(self.folder, 0o755)
        programs = os.path.join(self.folder, "bin")
        os.makedirs(programs, exist_ok=True)
        for name in ("pseudo-cluster", "zkserver"):
            if not os.path.exists(os.path.join(programs, name)):
                shutil.copy(program(name), programs)
        env = {k: v for k, v in self.env.items() if k != "PSEUDO_CLUSTER_ZKSERVER"}
        done = subprocess.run([os.path.join(programs, "pseudo-cluster"), "-C", folder, *args], stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=env, user=NOBODY, group=NOBODY, extra_groups=[], cwd="/")
        return done.returncode, done.stdout, done.stderr

    @needs.OTHER_USER.required
    def test_another_users(self):
        folder = self.up(1)
        pid = self.status(folder)["supervisor"]
        for args in (("down",), ("--json", "down"), ("down", "--clean"), ("up",), ("reset",), ("kill", "all"), ("status",)):
            status, out, err = self.as_nobody(folder, *args)
            self.assertNotEqual(status, 0, args)
            self.assertIn("-C DIR", err, args)
            self.assertEqual(out, "", args)
        self.assertTrue(alive(pid))
        self.ok(folder, "down")
        status, out, err = self.as_nobody(folder, "up", "1")
        self.assertEqual((status, "-C DIR" in err), (1, True), err)

    @needs.PROC.required
    def test_down_without_the_control_socket(self):
        for args in (("down",), ("down", "--clean")):
            folder = self.up(3)
            status = self.status(folder)

            # The supervisor exits when it detects the deletion, so it is paused until the command waits for it.
            os.kill(status["supervisor"], signal.SIGSTOP)
            os.unlink(os.path.join(folder, "run", "control.sock"))
            with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "--json", *args], env=self.env, stdout=subprocess.PIPE) as down:
                stat = pathlib.Path("/proc/%d/stat" % down.pid)
                wait_for("the command to wait or exit", lambda: stat.read_text().rpartition(") ")[2][0] in "SZ")
                os.kill(status["supervisor"], signal.SIGCONT)
                self.assertTrue(json.load(down.stdout)["ran"])
            self.assertEqual(down.returncode, 0)
            for pid in [status["supervisor"]] + [s["pid"] for s in status["servers"]]:
                wait_for("process %d to exit" % pid, lambda: not alive(pid))

    def test_up_and_reset_without_the_control_socket(self):
        """The old supervisor is stopped first; then both commands work as for a stopped cluster."""
        for args in (("up",), ("reset",)):
            folder = self.up(3)
            former = self.status(folder)["supervisor"]
            os.unlink(os.path.join(folder, "run", "control.sock"))
            self.ok(folder, *args)
            wait_for("the old supervisor to exit", lambda: not alive(former))
