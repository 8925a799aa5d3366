"""Tests that commands do not damage the user's files: output files, saves, and the data of servers."""
import json
import errno
import os
import shutil
import socket
import stat
import struct
import subprocess

import launcher_case
import needs
from ensemble import DEADLINE, program
from zkserver_case import zkserver

FORMER_PAGE = "<!doctype html><title>pseudo-cluster</title>former"


def read(path):
    with open(path) as f:
        return f.read()


def write(path, text):
    with open(path, "w") as f:
        f.write(text)


class Case(launcher_case.Case):
    def filled(self, n=1):
        folder = self.cluster()
        self.ok(folder, "up", str(n), "--fast")
        self.ok(folder, "cli", "create", "/old", "secret")
        return folder

    def has_old(self, folder):
        return "old" in self.ok(folder, "cli", "ls", "/")


class Output(Case):
    def setUp(self):
        super().setUp()
        self.out = os.path.join(self.folder, "out")
        os.mkdir(self.out)

    def path(self, name):
        return os.path.join(self.out, name)

    def test_links_and_modes_stay(self):
        folder = self.filled()
        for command in (["export"], ["timeline", "--html"]):
            shutil.rmtree(self.out)
            os.mkdir(self.out)
            for name in ("private", "private.new", "target", "first"):
                write(self.path(name), FORMER_PAGE)
            os.chmod(self.path("private"), 0o600)
            os.symlink("target", self.path("link"))
            os.symlink("made", self.path("dangling"))
            os.link(self.path("first"), self.path("second"))
            names = set(os.listdir(self.out))

            for name in ("private", "link", "dangling", "first"):
                self.ok(folder, *command, self.path(name))
            for name in ("private", "target", "made", "second"):
                self.assertRegex(read(self.path(name)), "secret|</html>", name)
            self.assertEqual(stat.S_IMODE(os.stat(self.path("private")).st_mode), 0o600)
            self.assertTrue(os.path.islink(self.path("link")) and os.path.islink(self.path("dangling")))
            self.assertEqual(read(self.path("private.new")), FORMER_PAGE)
            self.assertEqual(set(os.listdir(self.out)), names | {"made"})

    def test_acls_stay(self):
        entries = [(1, 6, -1), (2, 6, os.getuid()), (4, 0, -1), (16, 6, -1), (32, 0, -1)]  # u::rw,u:ID:rw,g::-,m::rw,o::-
        acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
        for name in ("shared", "plain"):
            write(self.path(name), "former")
        try:
            os.setxattr(self.path("shared"), "system.posix_acl_access", acl)
            os.setxattr(self.out, "system.posix_acl_default", acl)
        except (AttributeError, OSError):
            self.skipTest("the file system has no POSIX ACLs")

        folder = self.filled()
        for name in ("shared", "plain"):
            self.ok(folder, "export", self.path(name))
        self.assertEqual(os.getxattr(self.path("shared"), "system.posix_acl_access"), acl)
        self.assertNotIn("system.posix_acl_access", os.listxattr(self.path("plain")))

    def test_a_linked_file_on_a_full_disk(self):
        mount = needs.MOUNTS.command("sh", "-ec", 'mount -t tmpfs -o size=64k small out; eval "$0"')
        folder = self.filled()
        self.ok(folder, "cli", "create", "/big", "x" * 100000)
        for size in (7, 1000000):  # the larger file is sparse, so the disk becomes full inside its old content
            script = f"""echo former >out/a; truncate -s {size} out/a; ln out/a out/b; cp out/a before
                         "$1" -C "$2" export out/a || cmp before out/b"""
            done = subprocess.run([*mount, script, program("pseudo-cluster"), folder], cwd=self.folder, env=self.env, capture_output=True,
                                  text=True, timeout=self.limit)
            self.assertEqual(done.returncode, 0, done.stdout)
            self.assertIn(os.strerror(errno.ENOSPC), done.stderr)

    def test_a_pipe_gets_the_whole_report(self):
        os.mkfifo(self.path("pipe"))
        write(self.path("faults"), "assert serving = 1\n")
        with subprocess.Popen(["cat", self.path("pipe")], stdout=subprocess.PIPE, text=True) as reader:
            self.addCleanup(reader.kill)
            status, out, err = self.pc(None, "run", "-n", "1", "--faults", self.path("faults"), "--junit", self.path("pipe"), "--report", "-")
            if status != 0:
                reader.kill()
            self.assertEqual(status, 0, err)
            self.assertIn("</testsuite", reader.communicate(timeout=DEADLINE)[0])
        self.assertIn("</html>", out)
        self.assertTrue(stat.S_ISFIFO(os.stat(self.path("pipe")).st_mode))

    def test_the_own_output_is_appended(self):
        folder = self.filled()
        write(self.path("log"), "former\n")
        with open(self.path("log"), "a") as log:
            subprocess.run([program("pseudo-cluster"), "-C", folder, "export", self.path("log")], stdout=log, env=self.env, check=True,
                           timeout=self.limit)
        self.assertRegex(read(self.path("log")), r"(?s)^former\n\{.*secret")

    def test_a_report_replaces_only_a_report(self):
        log = os.path.join(self.folder, "zk.log")
        write(log, "2026-01-31 14:30:05,000 INFO <html>\n")
        os.symlink(log, self.path("link"))
        tools = (["run", "--faults", "/dev/null"], ["explore"], ["drill"], ["torture", "--recovery"])
        commands = [[*tool, option] for tool in tools for option in ("--report", "--junit")]
        for command in [*commands, ["timeline", "--html"], ["postmortem", "--html"], ["postmortem", "--report"]]:
            for name in (log, self.path("link")):
                status, _, err = self.pc(None, *command, name)
                self.assertEqual((status, "would replace" in err), (2, True), command)
        self.assertIn("INFO", read(log))

        junit, recording = '<?xml version="1.0"?>\n<!-- a -->\n<testsuites/>', '{"is":"recording","format":2}'
        others = ('<?xml version="1.0"?>\n<project><testsuite/></project>', "<!doctype html><title>shop</title>", '{"is": 1}')
        for option, own in (("--report", FORMER_PAGE), ("--junit", junit), ("--record", recording)):
            for former in ("", FORMER_PAGE, junit, recording, *others):
                write(self.path("page"), former)
                status, _, err = self.pc(None, "explore", option, self.path("page"))
                self.assertEqual((status, "would replace" in err), (2, former not in ("", own)), (option, former))
        write(self.path("page"), FORMER_PAGE)
        for _ in range(2):
            self.ok(None, "run", "-n", "1", "--report", self.path("page"), "--", "true")
        self.assertIn("</html>", read(self.path("page")))
        with open(log, "a") as out:
            subprocess.run([program("pseudo-cluster"), "run", "-q", "-n", "1", "--report", log, "--", "true"], stdout=out, env=self.env, check=True,
                           timeout=self.limit)
        self.assertRegex(read(log), "(?s)^2026.*</html>")

    def test_the_early_check_changes_nothing(self):
        status, _, err = self.pc(None, "explore", "--junit", self.path("new/folder/a.xml"), "--report", self.out, "--", "true")
        self.assertEqual((status, os.listdir(self.out)), (2, []))
        self.assertIn("cannot write " + self.out, err)


class Data(Case):
    def plant(self, folder):
        """Puts files of the user into each folder. Returns their paths."""
        names = ("notes.txt", "log.db.bak", "log.sqlite.old", "snapshot.png", "snapshot.1.db.bak", "snapshot.old1.1a.bak",
                 "log.sqlite.bak-journal", "log.db.bak.dropped", "notes.dropped")
        paths = [os.path.join(top, name) for top, _, _ in os.walk(folder) for name in names]
        for path in paths:
            write(path, "mine")
        return paths

    def test_no_command_touches_files_of_the_user(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", "--tls", *(["--sasl"] if needs.SASL.allows("the files for SASL") else []))
        self.ok(folder, "save", "a")
        mine = self.plant(folder)
        for command in ("save a", "reset a", "lose-data 1", "down", "up 1", "down", "up 3", "remove 3", "down --clean", "up 3", "down --clean"):
            self.ok(folder, *command.split())
            self.assertEqual([path for path in mine if not os.path.exists(path) or read(path) != "mine"], [], command)

        left = {os.path.join(top, name) for top, _, names in os.walk(folder) for name in names}
        self.assertEqual(left - set(mine), {folder + "/run/made"})

    def test_a_power_failure_keeps_files_of_the_user(self):
        folder = self.cluster()
        self.ok(folder, "up", "3")
        mine = self.plant(folder + "/data")
        self.ok(folder, "kill", "1", "--power-loss")
        self.assertEqual([path for path in mine if not os.path.exists(path) or read(path) != "mine"], [])

    def test_the_project_is_the_data_folder(self):
        folder = self.filled()
        self.keep_ports(folder)
        self.ok(folder, "down")
        cfg = folder + "/confs/zoo1.cfg"
        write(cfg, read(cfg).split("\n", 1)[1].replace("dataDir=data/zoo1", "dataDir=."))
        self.ok(folder, "up")
        self.ok(folder, "cli", "create", "/old")
        mine = self.plant(folder)

        self.ok(folder, "lose-data", "1")
        self.assertFalse(self.has_old(folder))
        self.assertEqual({read(path) for path in mine}, {"mine"})

    def test_data_behind_a_link_stay(self):
        folder = self.filled()
        self.ok(folder, "down")
        os.rename(folder + "/data/zoo1", self.folder + "/elsewhere")
        os.symlink(self.folder + "/elsewhere", folder + "/data/zoo1")
        self.ok(folder, "up")
        self.assertEqual(self.pc(folder, "lose-data", "1")[0], 4)
        self.assertEqual(json.loads(self.ok(folder, "down", "--clean", "--json").splitlines()[-1])["kept"], ["data/zoo1"])
        self.assertIn("secret", self.ok(None, "export", "-", "--server", self.folder + "/elsewhere"))

    def test_a_save_survives_a_kill_during_its_replacement(self):
        folder = self.filled()
        self.ok(folder, "save", "a")
        self.ok(folder, "save", "a")
        self.assertEqual(os.listdir(folder + "/saves"), ["a"])
        os.rename(folder + "/saves/a", folder + "/saves/.old-a")
        self.ok(folder, "reset")
        self.ok(folder, "reset", "a")
        self.assertTrue(self.has_old(folder))

    def test_import_does_not_replace_data_that_it_cannot_read(self):
        folder = self.filled()
        self.ok(folder, "export", "--apache", self.folder + "/apache")
        self.ok(folder, "down")
        write(folder + "/data/zoo1/log.db", "damaged" * 1000)
        self.assertEqual(self.pc(folder, "import", "--apache", self.folder + "/apache")[0], 4)
        self.assertEqual(read(folder + "/data/zoo1/log.db"), "damaged" * 1000)
        self.ok(folder, "import", "--apache", self.folder + "/apache", "--replace")


class Version2(Case):
    def test_its_deletion_empties_the_server(self):
        folder = self.filled()
        data = folder + "/data/zoo1"
        self.ok(folder, "restart", "1")
        self.assertTrue(self.has_old(folder))
        for delete in ("rm -r version-2", "rm version-2/*"):
            self.ok(folder, "stop", "1")
            subprocess.run(delete, shell=True, cwd=data, check=True)
            self.ok(folder, "restart", "1")
            self.assertFalse(self.has_old(folder))
            self.ok(folder, "cli", "create", "/old", "secret")

    def test_no_former_member_brings_the_data_back(self):
        folder = self.filled(3)
        self.ok(folder, "down")
        subprocess.run("rm -r data/*/version-2", shell=True, cwd=folder, check=True)
        self.ok(folder, "up", "1")
        self.assertFalse(self.has_old(folder))

    def test_a_later_reset_or_backup_stays(self):
        folder = self.filled()
        data = folder + "/data/zoo1"
        self.ok(folder, "save", "a")
        self.ok(folder, "down")
        shutil.rmtree(data + "/version-2")
        self.ok(folder, "reset", "a")
        self.ok(folder, "up")
        self.assertTrue(self.has_old(folder))

        self.ok(folder, "down")
        subprocess.run("mkdir ../copy; cp * ../copy; rm -r *; cp ../copy/* .", shell=True, cwd=data, check=True, stderr=subprocess.DEVNULL)
        self.ok(folder, "up")
        self.assertTrue(self.has_old(folder))

    def test_imported_files_can_be_deleted(self):
        folder = self.filled()
        data = folder + "/data/zoo1"
        self.ok(folder, "export", "--apache", self.folder + "/apache")
        self.ok(folder, "down")
        shutil.rmtree(data + "/version-2")
        shutil.copytree(self.folder + "/apache/version-2", data + "/version-2")
        self.assertEqual(zkserver("import", "confs/zoo1.cfg", cwd=folder)[0], 0)
        self.ok(folder, "up")
        self.ok(folder, "down")
        for name in os.listdir(self.folder + "/apache/version-2"):
            os.remove(f"{data}/version-2/{name}")
        self.ok(folder, "up")
        self.assertTrue(self.has_old(folder))


class Folders(Case):
    def test_a_data_folder_that_looks_like_a_uri(self):
        write(self.folder + "/zoo.cfg", f"dataDir=file://{self.folder}/zk\nclientPort=0\nadmin.enableServer=false\n")
        self.addCleanup(zkserver, "stop", "zoo.cfg", cwd=self.folder)
        self.assertEqual(zkserver("start", "zoo.cfg", cwd=self.folder)[0], 0)
        self.assertTrue(os.path.exists(f"{self.folder}/file:{self.folder}/zk/log.db"))

    def test_the_holder_of_a_port_is_named(self):
        folder = self.filled()
        port = json.loads(self.ok(folder, "status", "--json"))["connect"].rsplit(":", 1)[1]
        status, _, err = self.pc(self.cluster("second"), "up", "1", "--port", port)
        self.assertEqual(status, 6)
        self.assertIn(os.path.realpath(folder) + ";", err)

        with socket.create_server(("127.0.0.1", 0)) as listener:
            status, _, err = self.pc(self.cluster("second"), "up", "1", "--port", str(listener.getsockname()[1]))
        self.assertEqual(status, 6)
        if needs.PROC.allows("the pid of the listener"):
            self.assertIn(f"pid {os.getpid()}", err)
