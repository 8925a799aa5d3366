"""Tests the commands that zkserver's messages suggest, by pasting them into a shell in another folder."""
import os
import shutil
import signal
import subprocess

import zkserver_case
import needs
from ensemble import DEADLINE, program, wait_for
from zkserver_case import zkserver
from remedies_case import Case


class Remedies(Case):
    def test_a_missing_myid(self):
        ens = self.ensemble(3)
        m = ens[1]
        for folder in ("not there's", "there"):
            self.in_folder(m, os.path.join(ens.folder, folder))
            if folder == "there":
                os.mkdir(m.folder)
            status, out, err = zkserver("start", m.cfg)
            self.assertEqual(status, 2, out + err)
            self.paste(self.command(r": ((?:cd|mkdir|echo) .*)$", err))
            self.assertEqual(open(os.path.join(m.folder, "myid")).read(), "1\n")
        self.addCleanup(self.end, m)
        self.assertEqual(zkserver("start", m.cfg)[0], 0)

    def test_the_second_server_gets_its_own_id(self):
        ens = self.ensemble(3)
        os.remove(os.path.join(ens[2].folder, "myid"))
        self.paste(self.command(r": ((?:cd|mkdir|echo) .*)$", zkserver("start", ens[2].cfg)[2]))
        self.assertEqual(open(os.path.join(ens[2].folder, "myid")).read(), "2\n")

    def test_no_id_is_guessed(self):
        """The names of the file and of dataDir contradict each other, or the servers are on several machines."""
        ens = self.ensemble(3)
        self.in_folder(ens[1], os.path.join(ens.folder, "disk2"))
        with open(ens[3].cfg, "a") as f:
            f.write("server.4=127.0.0.4:1:2\n")
        os.remove(os.path.join(ens[3].folder, "myid"))
        for m in ens[1], ens[3]:
            status, out, err = zkserver("start", m.cfg)
            self.assertEqual(status, 2, out + err)
            self.assertIn("myid", err)
            self.assertNotIn("echo", err)

    def test_a_myid_that_is_no_number(self):
        ens = self.ensemble(3)
        with open(os.path.join(ens[1].folder, "myid"), "w") as f:
            f.write("zoo1\n")
        self.paste(self.command(r": ((?:cd|mkdir|echo) .*)$", zkserver("start", ens[1].cfg)[2]))
        self.assertEqual(open(os.path.join(ens[1].folder, "myid")).read(), "1\n")

    def test_a_relative_data_dir(self):
        """A relative path refers to the folder in which the server was started."""
        ens = self.ensemble(3)
        m = ens[1]
        self.in_folder(m, "here")
        status, out, err = zkserver("start", m.cfg, cwd=ens.folder)
        self.paste(self.command(r": ((?:cd|mkdir|echo) .*)$", err))
        m.folder = os.path.join(ens.folder, "here")
        self.assertEqual(open(os.path.join(m.folder, "myid")).read(), "1\n")
        self.addCleanup(self.end, m)
        self.assertEqual(zkserver("start", m.cfg, cwd=ens.folder)[0], 0)
        self.assertEqual(zkserver("stop", m.cfg, cwd=ens.folder)[0], 0)
        rebuilt = zkserver("rebuild", m.cfg, cwd=ens.folder)[1]
        self.paste(self.command(r": ([^:]* start .*)$", rebuilt))
        self.assertTrue(zkserver_case.alive(self.pid(m)))

    def damage(self, m):
        m.stop()
        with open(os.path.join(m.folder, "log.db"), "r+b") as f:
            f.write(b"damage" * 1000)

    def test_a_damaged_member_is_rebuilt(self):
        ens = self.ensemble(3).start()
        ens.wait_serving()
        m = ens.followers()[0]
        self.damage(m)
        status, out, err = zkserver("start", m.cfg)
        self.assertEqual(status, 3, out + err)
        rebuilt = self.paste(self.command("`([^`]*)`", err))
        self.addCleanup(self.end, m)
        self.paste(self.command(r": ([^:]* start .*)$", rebuilt))
        wait_for("the member to follow", lambda: "Mode: follower" in self.word(m))

    def test_a_damaged_server_that_is_alone_has_nobody_to_get_its_data_from(self):
        m = self.single()
        m.start()
        m.wait_serving()
        self.damage(m)
        status, out, err = zkserver("start", m.cfg)
        self.assertEqual(status, 3, out + err)
        self.assertNotIn("rebuild", err)
        self.assertNotEqual(zkserver("rebuild", m.cfg)[0], 0)

    def test_an_unknown_verb(self):
        status, out, err = zkserver("begin")
        self.assertEqual(status, 2)
        self.assertIn("start-foreground", self.paste(self.command(r"run: (.*)$", err)))


class Stop(Case):
    def test_after_a_kill(self):
        m = self.single()
        self.assertEqual(zkserver("start", m.cfg)[0], 0)
        pid = self.pid(m)
        os.kill(pid, signal.SIGKILL)
        wait_for("the process to end", lambda: not zkserver_case.alive(pid))
        self.assertTrue(os.path.exists(self.pid_file(m)))
        status, out, err = zkserver("stop", m.cfg)
        self.assertEqual(status, 0, err)
        self.assertNotIn("could not find", out)
        self.assertIn(self.pid_file(m), out)

    def test_of_somebody_elses_server(self):
        """The server keeps running, and the command must report a failure."""
        needs.OTHER_USER.require()
        m = self.single()
        self.assertEqual(zkserver("start", m.cfg)[0], 0)
        os.chmod(m.ensemble.folder, 0o755)
        binary = shutil.copy(program("zkserver"), m.ensemble.folder)  # the other user cannot read the build folder
        for mode in (0o755, 0o700):  # with a dataDir that other users can read, and without
            os.chmod(m.folder, mode)
            done = subprocess.run([binary, "stop", m.cfg], preexec_fn=lambda: os.setuid(65534), stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
            self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
            self.assertIn("FAILED TO STOP", done.stdout)
            self.assertIn("Mode: standalone", self.word(m))
        self.assertEqual(zkserver("stop", m.cfg)[0], 0)
