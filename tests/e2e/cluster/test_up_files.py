"""Tests `up` with the files of a tutorial, and the commands that show where a cluster is."""
import io
import pathlib
import shutil
import socket
import subprocess
import tarfile

import harness
import launcher_case
from ensemble import ports, program

STANDALONE = "tickTime=2000\ndataDir=alone\nclientPort=2181\n"


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.here = pathlib.Path(self.folder).resolve()
        self.addCleanup(self.pc, self.folder, "down")
        self.ports = [ports.take() for _ in range(3)]
        self.list = "".join(f"server.{i}=localhost:{ports.take()}:{ports.take()}\n" for i in (1, 2, 3))

    def conf(self, i):
        return f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=d{i}\nclientPort={self.ports[i - 1]}\nforceSync=no\nadmin.enableServer=false\n{self.list}"

    def write(self, name, text, encoding="utf-8"):
        (self.here / name).parent.mkdir(parents=True, exist_ok=True)
        (self.here / name).write_text(text, encoding=encoding)

    def layout(self, pattern="conf/zoo{}.cfg"):
        for i in (1, 2, 3):
            self.write(pattern.format(i), self.conf(i))
        return [pattern.format(i) for i in (1, 2, 3)]

    def planned(self, *operands):
        return [str((self.here / f["path"]).relative_to(self.here)) for f in self.objects(None, "up", "--dry-run", *operands)[0]["files"]]

    def client_ports(self):
        return [int(s["client"].rsplit(":", 1)[1]) for s in self.status(None)["servers"]]

    def shell(self, command):
        done = subprocess.run(["sh", "-ec", command], cwd=self.folder, env=self.env, capture_output=True, text=True, timeout=self.limit, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class AdminPort(Case):
    def test_the_lowest_id_of_the_first_start_keeps_the_default_port(self):
        """Without port 8080 on a loopback address of its own, the test checks only the servers that must not have that port."""
        address = f"127.80.{self.ports[0] // 256}.{self.ports[0] % 256}"
        try:
            socket.create_server((address, 8080)).close()
        except OSError:
            address = ""
        for i in (1, 2, 3):
            self.write(f"conf/zoo{i}.cfg", self.conf(i).replace("admin.enableServer=false", f"admin.serverAddress={address}"))
        self.ok(None, "up", "--no-start", "conf")

        steps = {"start 2,3": [2], "kill 2; start 1": [], "start 2": [2], "restart all": [2], "stop all; start 3; start 1": [3], "stop all; start all": [1]}
        for commands, expected in steps.items():
            for command in commands.split("; "):
                self.ok(None, *command.split())
            owners = [server["id"] for server in self.status(None)["servers"] if server["pid"] and ":8080/" in server["admin"]]
            self.assertIn(owners, [expected] if address else [expected, []], commands)


class Tutorial(Case):
    def unpack(self, files):
        with tarfile.open(self.here / "tutorial.tar", "w") as archive:
            for name, text in files.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(text)
                archive.addfile(entry, io.BytesIO(text.encode()))
        self.shell("tar xf tutorial.tar; mkdir bin")
        (self.here / "bin/zkServer.sh").symlink_to(program("zkserver"))

    @harness.slow
    def test_from_the_scripts_to_up(self):
        files = {"conf/zoo_sample.cfg": STANDALONE, "conf/zoo.cfg": STANDALONE, "logs/notes.txt": "mine"}
        for i in (1, 2, 3):
            files.update({f"conf/zoo{i}.cfg": self.conf(i), f"d{i}/myid": f"{i}\n"})
        self.unpack(files)
        try:
            self.shell("for i in 1 2 3; do bin/zkServer.sh start zoo$i.cfg; done")
            zk = self.kazoo(f"127.0.0.1:{self.ports[0]}")
            zk.create("/greeting", b"hello")
            zk.stop()
        finally:
            self.shell("for i in 1 2 3; do bin/zkServer.sh stop zoo$i.cfg; done")
        before = set(self.here.rglob("*"))

        # The second round shows that `down --clean` has kept the data.
        for _ in range(2):
            self.ok(None, "up", "conf/")
            self.assertEqual(self.client_ports(), self.ports)
            leader = self.leader(None)["id"]
            self.ok(None, "kill", "leader")
            self.assertNotEqual(self.leader(None)["id"], leader)
            self.assertEqual(self.ok(None, "cli", "get", "/greeting").strip(), "hello")

            self.ok(None, "down", "--clean")
            self.assertEqual(before - set(self.here.rglob("*")), set())
            self.assertEqual({name: (self.here / name).read_text() for name in files}, files)

    @harness.slow
    def test_changes_go_into_copies(self):
        names = self.layout("zk{}.cfg")
        self.ok(None, "up", *names)
        self.ok(None, "cli", "create", "/a", "kept")
        by_hand = subprocess.run([program("zkserver"), "restart", "./zk2.cfg"], cwd=self.folder, env=self.env, capture_output=True, check=False)
        self.assertEqual((by_hand.returncode, self.servers(None)["zoo2"]["serving"]), (1, True))
        self.ok(None, "restart", "2", "--set", "maxClientCnxns=7")
        self.ok(None, "remove", "1")
        self.ok(None, "down")
        self.ok(None, "up")
        self.assertEqual(self.client_ports(), self.ports[1:])
        self.assertEqual(self.ok(None, "cli", "get", "/a").strip(), "kept")
        self.ok(None, "down", "--clean")
        self.assertEqual([(self.here / name).read_text() for name in names], [self.conf(i) for i in (1, 2, 3)])

    def test_a_plain_up_prints_the_command(self):
        self.layout("my conf/zoo{}.cfg")
        hint = self.pc(self.folder, "up", "1", "--fast", "--ports", "auto")[2]
        self.assertEqual(self.pc(None, "up", "my conf")[0], 1)
        self.shell(hint.split("instead: ")[1])
        self.assertEqual(self.client_ports(), self.ports)
        self.assertEqual(self.pc(None, "up", "my conf")[::2], (0, ""))

    def test_a_large_folder_is_searched_only_on_request(self):
        files = self.layout("large/zoo{}.cfg")
        for i in range(1000):
            self.write(f"large/{i}.jpg", "")
        self.assertEqual(self.planned("."), files)
        self.assertEqual(self.pc(self.folder, "up", "1", "--fast", "--ports", "auto")[::2], (0, ""))

    def test_named_files_are_never_overwritten(self):
        self.ok(".", "up", "2", "--fast", "--no-start")
        self.ok(".", "down")
        edited = (self.here / "confs/zoo1.cfg").read_text().splitlines(True)[0] + self.conf(1)
        self.layout("confs/zoo{}.cfg")
        self.write("confs/zoo1.cfg", edited)
        self.ok(None, "up", "confs")
        self.ok(None, "down", "--clean")
        self.assertEqual((self.here / "confs/zoo1.cfg").read_text(), edited)

    def test_no_start_shows_the_data(self):
        self.layout()
        self.ok(None, "up", "conf")
        self.ok(None, "down")
        for sid, warns in (2, False), (3, True):
            shutil.rmtree(self.here / f"d{sid}")
            self.assertEqual("quorum" in self.pc(None, "up", "--no-start")[2], warns)
            self.assertNotEqual(self.servers(None)["zoo1"]["zxid"], "0x0")
            self.ok(None, "down")

    def test_start_keeps_the_only_copy_of_the_data(self):
        self.layout()
        self.ok(None, "up", "conf")
        self.ok(None, "cli", "-server", "zoo1", "create", "/mine", "x")
        self.ok(None, "down")
        for sid in 2, 3:
            shutil.rmtree(self.here / f"d{sid}")

        self.ok(None, "up", "--no-start")
        self.assertEqual([self.pc(None, "start", target)[0] for target in ("2,3", "2", "3", "1", "3")], [4, 0, 4, 0, 0])
        self.assertEqual(self.ok(None, "cli", "-server", "zoo3", "get", "/mine"), "x\n")

    @harness.slow
    def test_a_moved_folder_ignores_older_copies(self):
        self.layout()
        for words in ["conf"], ["4", "--fast", "--ports", "auto"], ["conf"]:
            self.ok(None, "up", *words)
            self.ok(None, "down")
        (self.here / "conf").rename(self.here / "moved")
        self.assertEqual(self.pc(None, "up", "moved")[::2], (0, ""))


class Choice(Case):
    def test_layouts(self):
        for pattern, operand in [("confs/zk{}.cfg", "confs"), ("confs/zoo{}.cfg", "confs"), ("all/zk{}/conf/zoo.cfg", "all"),
                                 ("config/zookeeper-{}.properties", "."), ("conf/ZOO{}.CFG", "conf/")]:
            names = self.layout(pattern)
            self.assertEqual(self.planned(operand), names)
            self.assertEqual(self.planned(*reversed(names)), names)
            shutil.rmtree(self.here / pattern.split("/")[0])

    def test_myid_decides(self):
        for i, name in enumerate(["zoo.cfg", "zoo1.cfg", "zoo2.cfg"], 1):
            self.write(name, self.conf(i).replace("\n", "\r\n"), "utf-16")
            self.write(f"d{i}/myid", f"{i}\r\n", "utf-8-sig")
        self.assertEqual(self.planned("."), ["zoo.cfg", "zoo1.cfg", "zoo2.cfg"])

    def test_a_template_is_no_member(self):
        names = self.layout()
        self.write("conf/zoo.cfg", self.conf(1).replace("=d1", "=data"))
        self.write("conf/zoo_sample.cfg", self.conf(1))
        self.assertEqual(self.planned("conf"), names)

    def refused(self, pattern, *words):
        status, _, err = self.pc(None, *words)
        self.assertEqual(status, 1, err)
        self.assertRegex(err, pattern)

    def test_a_file_without_its_own_line(self):
        self.layout()
        self.write("conf/zoo2.cfg", self.conf(2).replace("server.2", "#"))
        self.refused("conf/zoo2.cfg has no line server.2", "up", "conf", "--dry-run")
        self.write("d2/myid", "2\n")
        self.refused("d2/myid contains 2, but conf/zoo2.cfg has no line server.2", "up", "conf", "--dry-run")
        self.write("conf/zoo2.cfg", self.conf(2).replace("server.2", "#").replace("server.3", "#"))
        self.refused("d2/myid contains 2, but conf/zoo2.cfg has no line server.2", "up", "conf", "--dry-run")

    def test_files_that_are_no_ensemble(self):
        self.layout()
        self.refused("zoo1.cfg lists server.3", "up", "conf/zoo1.cfg", "conf/zoo2.cfg")
        for old, new, cause in [("server.3=localhost", "server.3=192.0.2.1", "192.0.2.1"), ("server.3", "server.0", "server.0"),
                                (self.list, "", "server.N"), ("=2000", "=often", "tickTime"), ("=d2", "=d1", "dataDir"),
                                ("server.3", "#", "server.3")]:
            self.write("conf/zoo2.cfg", self.conf(2).replace(old, new))
            self.refused(f"conf/zoo2.cfg.*{cause}", "up", "conf", "--dry-run")
        self.assertEqual([path.name for path in self.here.iterdir()], ["conf"])

    def test_a_relative_data_dir_elsewhere(self):
        self.layout("zk/conf/zoo{}.cfg")
        self.refused("zoo1.cfg.*relative", "--name", "x", "up", "zk/conf", "--dry-run")
        self.write("zk/d1/myid", "1\n")
        self.refused("zoo1.cfg.*relative", "up", "zk/conf")


class Folders(Case):
    def test_a_folder_elsewhere_is_named(self):
        self.addCleanup(self.pc, None, "--name", "x", "down")
        folder = self.folder + "/pseudo-cluster/x"
        self.assertIn(folder, self.ok(None, "--name", "x", "up", "2", "--fast"))
        self.assertEqual(["stopped" in line for line in self.objects(None, "ps", "--all")], [False])
        self.assertIn(folder, self.ok(None, "--name", "x", "down"))

        self.assertEqual(self.objects(None, "ps"), [])
        (line,) = self.objects(None, "ps", "--all")
        self.assertEqual((line["name"], line["dir"], line["stopped"], line["members"]), ("x", folder, True, 2))
        self.assertGreater(line["bytes"], 0)
        self.assertRegex(self.ok(None, "ps", "--all"), r"x +stopped +2 +[\d.]+ MB")

    def test_the_current_folder_is_not_named(self):
        self.assertNotIn("folder ", self.ok(".", "up", "1", "--fast") + self.ok(".", "down"))
