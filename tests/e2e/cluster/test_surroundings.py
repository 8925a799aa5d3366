"""Tests clusters in unusual surroundings: folders that a virtual machine shares with its host, a network without loopback, and shells with
the variables of another cluster."""
import os
import pathlib
import platform
import subprocess

import ensemble
import harness
import launcher_case
import needs
from ensemble import DEADLINE, program, wait_for


class SharedFolder(launcher_case.Case):
    """A folder without sockets, shared memory maps and changes of modes, as vboxsf, 9p and virtiofs."""

    def setUp(self):
        super().setUp()
        try:
            self.preload("shared_folder.so")
        except ensemble.NotAvailable as e:
            self.skipTest(str(e))
        self.shared = self.cluster()
        self.env.update(SHARED_FOLDER=self.shared, ASAN_OPTIONS="verify_asan_link_order=0")

    @harness.slow
    def test_the_commands_reach_the_cluster(self):
        self.ok(self.shared, "up", "3")
        self.assertTrue(os.path.isfile(os.path.join(self.shared, "run", "control.sock")))
        self.ok(self.shared, "cli", "create", "/a", "x")
        self.ok(self.shared, "kill", "leader")
        self.assertIn("SIGKILL", self.ok(self.shared, "timeline"))
        self.ok(self.shared, "restart", "all")
        self.ok(self.shared, "down")
        self.assertIn("a  'x'", self.ok(self.shared, "tree", "/"))
        self.ok(self.shared, "up")
        self.assertEqual(self.ok(self.shared, "cli", "get", "/a"), "x\n")

    @harness.slow
    def test_the_socket_is_deleted_from_the_private_folder(self):
        self.ok(self.shared, "up", "1")
        with open(os.path.join(self.shared, "run", "control.sock")) as f:
            os.unlink(f.read())
        self.assertTrue(self.objects(self.shared, "why")[0]["well"])
        self.ok(self.shared, "down")

    def test_a_message_if_no_folder_can_have_the_socket(self):
        self.env.update(SHARED_FOLDER="/")
        status, _, err = self.pc(self.shared, "up", "1")
        self.assertEqual(status, 1)
        self.assertIn("socket", err)
        self.assertEqual(self.pc(self.shared, "status")[0], 3)


class UnsteadyShare(launcher_case.Case):
    """A network share that reconnects."""

    def survive(self, variable, options=("--fast",)):
        """Keeps the condition until the supervisor and both servers have examined their files twice."""
        libc, version = platform.libc_ver()
        try:
            if libc == "glibc" and [int(part) for part in version.split(".")[:2]] < [2, 33]:
                raise ensemble.NotAvailable("stat() is an inline function of this glibc")
            self.preload("unsteady_share.so")
        except ensemble.NotAvailable as e:
            self.skipTest(str(e))
        folder, calls = self.cluster(), pathlib.Path(self.folder, "calls")
        self.env.update({variable: str(calls), "ASAN_OPTIONS": "verify_asan_link_order=0"})
        self.ok(folder, "up", "2", *options)

        calls.touch()
        names = ("supervisor.pid\n", "zoo1/version-2/log.sqlite\n", "zoo2/version-2/log.sqlite\n")
        wait_for("the checks of the files", lambda: all(calls.read_text().count(name) >= 2 for name in names))
        return folder, calls

    def test_new_inode_numbers_are_no_replacement(self):
        folder, _ = self.survive("SHARE_RENUMBERS")
        self.ok(folder, "cli", "create", "/a")
        self.assertEqual(self.status(folder)["running"], 2)

    def test_the_number_of_an_empty_file_proves_no_deletion(self):
        self.env["SHARE_IS_FAT"] = "1"
        folder, _ = self.survive("SHARE_RENUMBERS", options=())
        self.ok(folder, "cli", "create", "/a")
        self.assertNotIn("log.sqlite", self.ok(folder, "logs", "-n", "0"))

    def test_an_error_is_no_deletion(self):
        folder, calls = self.survive("SHARE_FAILS")
        calls.unlink()
        self.ok(folder, "cli", "create", "/a")
        self.assertEqual(self.status(folder)["running"], 2)


class Network(launcher_case.Case):
    def test_a_loopback_interface_that_is_down(self):
        done = subprocess.run(needs.NO_LOOPBACK.command(program("pseudo-cluster"), "run", "-n", "1", "--", "true"), cwd=self.folder, env=self.env,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
        self.assertEqual(done.returncode, 125)
        self.assertIn("loopback", done.stderr)


class Variables(launcher_case.Case):
    """A shell has the variables of a cluster with TLS, and then uses another one."""

    def shell(self, script, **env):
        return subprocess.run(["sh", "-c", script, program("pseudo-cluster"), program("zkcli")], cwd=self.folder, env=dict(self.env, **env),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=DEADLINE).stdout.splitlines()

    @harness.slow
    def test_of_another_cluster(self):
        old, new = self.cluster("old folder"), self.cluster("new")
        self.ok(old, "up", "1", "--tls", "--sasl")
        self.ok(new, "up", "1")
        begin = 'eval "$("$0" -C "%s" env --shell sh)"; ' % old
        names = ("ZOOKEEPER_CERT", "ZOOKEEPER_PASSWORD", "CLIENT_JVMFLAGS")
        show = "; echo " + ",".join("${%s-none}" % name for name in names)
        second = 'eval "$("$0" -C "%s" env --shell sh)"; "$1" -server "$ZOOKEEPER_CONNECT" ls /' % new
        self.assertEqual(self.shell(begin + '"$0" cli ls /'), ["[zookeeper]"])
        self.assertEqual(self.shell(begin + '"$0" -C "%s" cli ls /' % new), ["[zookeeper]"])
        self.assertEqual(self.shell(begin + '"$0" run -q -n 1 -- "$0" cli ls /'), ["[zookeeper]"])
        self.assertEqual(self.shell(begin + second + show), ["[zookeeper]", "none,none,none"])
        self.assertEqual(self.shell(begin + second.replace(new, old)), ["[zookeeper]"])

    def test_of_the_user_stay(self):
        new = self.cluster("new")
        self.ok(new, "up", "1")
        self.assertEqual(self.shell('eval "$("$0" -C "%s" env --shell sh)"; echo $ZOOKEEPER_USER $CLIENT_JVMFLAGS' % new,
                                    ZOOKEEPER_USER="me", CLIENT_JVMFLAGS="-Dzookeeper.request.timeout=5"), ["me -Dzookeeper.request.timeout=5"])
