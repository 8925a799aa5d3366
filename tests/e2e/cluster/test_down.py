"""Tests `down`, and that `down --clean` deletes each recorded file and no other."""
import glob
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess

import harness
import launcher_case
import ownership_case
from ensemble import DEADLINE, ports, program, wait_for
from everyday_case import read
from zkserver_case import alive, zkserver


class Down(launcher_case.Case):
    def test_the_servers_exit_and_the_data_stay(self):
        folder = self.up(3)
        self.ok(folder, "cli", "create", "/paid", "100")
        pids = [s["pid"] for s in self.status(folder)["servers"]]

        self.ok(folder, "down")

        self.assertEqual([pid for pid in pids if alive(pid)], [])
        self.ok(folder, "up")
        self.assertEqual(self.ok(folder, "cli", "get", "/paid"), "100\n")

    def test_clean_warns_if_it_keeps_data(self):
        folder = self.cluster()
        os.mkdir(folder + "/confs")
        pathlib.Path(folder, "confs/zoo1.cfg").write_text("dataDir=data/zoo1\nclientPort=%d\nadmin.enableServer=false\n" % ports.take())
        self.ok(folder, "up")
        self.ok(folder, "down")
        copy = shutil.copytree(folder, folder + "-copy", symlinks=True)
        status, _, err = self.pc(copy, "down", "--clean")
        self.assertEqual((status, "warning: --clean" in err), (0, True), err)
        self.assertEqual(self.pc(folder, "down", "--clean")[::2], (0, ""))

    def test_the_next_up_warns_if_it_moves_a_client_port(self):
        folder = self.up(1)
        port = self.status(folder)["connect"].rpartition(":")[2]
        self.keep_ports(folder)
        self.ok(folder, "down")
        with socket.create_server(("127.0.0.1", int(port))):
            err = self.pc(folder, "up")[2]
        self.assertRegex(err, r"warning: .*zoo1.* %s to %s" % (port, self.status(folder)["connect"].rpartition(":")[2]))

    def test_down_leaves_nothing_running(self):
        folder = self.up(3)
        status = self.status(folder)
        self.keep_ports(folder)
        self.ok(folder, "down")
        for s in status["servers"]:
            self.assertFalse(alive(s["pid"]), "%s, process %d" % (s["name"], s["pid"]))
        wait_for("the supervisor to be gone too", lambda: not alive(status["supervisor"]))
        for s in status["servers"]:
            host, port = s["client"].rsplit(":", 1)
            with self.assertRaises(OSError):
                socket.create_connection((host, int(port)), timeout=5).close()
        self.assertEqual(self.pc(folder, "status")[0], 3)

    @harness.slow
    def test_data_outlives_a_kill_of_all_and_down_but_not_a_clean_one(self):
        folder = self.up(3)
        self.write_and_read(folder)
        self.ok(folder, "kill", "all")
        self.ok(folder, "restart", "all")
        self.ok(folder, "wait", "serving")
        for args, kept in (((), True), (("--clean",), False)):
            zk = self.kazoo(self.status(folder)["connect"])
            self.assertIn("t-0000000000", zk.get_children("/"))
            zk.stop()
            self.ok(folder, "down", *args)
            self.assertEqual(os.path.isdir(os.path.join(folder, "data")), kept)
            self.ok(folder, "up", "3")
        self.assertEqual(self.kazoo(self.status(folder)["connect"]).get_children("/"), ["zookeeper"])


class Clean(ownership_case.Case):
    def test_clean_reports_what_it_has_deleted_and_kept(self):
        folder = self.up(1)
        self.ok(folder, "save", "base")
        self.ok(folder, "down")
        taken_over = read(folder, "confs", "zoo1.cfg").split("\n", 1)[1]
        with open(os.path.join(folder, "confs", "zoo1.cfg"), "w") as f:
            f.write(taken_over)
        end = self.done(folder, "down", "--clean")
        self.assertEqual((sorted(end["deleted"]), end["kept"]), (["data", "logs", "run", "saves/base"], ["confs"]))
        self.assertEqual(read(folder, "confs", "zoo1.cfg"), taken_over)
        self.assertEqual(self.done(folder, "down", "--clean")["deleted"], [])

    def test_clean_refuses_under_a_running_server(self):
        folder = str(self.c)
        self.do("up 1 --fast", "cli create /old secret")
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.addCleanup(zkserver, "stop", "confs/zoo1.cfg", cwd=folder)
        self.assertEqual(zkserver("start", "confs/zoo1.cfg", cwd=folder)[0], 0)
        before = glob.glob(folder + "/**", recursive=True)

        status, _, err = self.pc(folder, "down", "--clean")
        self.assertEqual(status, 1)
        self.assertIn(read(folder + "/data/zoo1/zookeeper_server.pid"), err)
        self.assertEqual([path for path in before if not os.path.exists(path)], [])
        self.assertEqual(zkserver("stop", "confs/zoo1.cfg", cwd=folder)[0], 0)
        self.ok(folder, "down", "--clean")
        self.assertFalse(os.path.exists(folder + "/data"))

    def test_clean_refuses_in_a_folder_of_the_user(self):
        folder = self.cluster()
        os.makedirs(folder + "/data/zoo1")
        self.ok(folder, "up", "1", "--fast")
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.addCleanup(zkserver, "stop", "confs/zoo1.cfg", cwd=folder)
        self.assertEqual(zkserver("start", "confs/zoo1.cfg", cwd=folder)[0], 0)
        pid = read(folder + "/data/zoo1/zookeeper_server.pid")
        for name in ("lock", "zookeeper_server.pid"):
            self.write(f"data/zoo1/{name}", "1")  # as a server in a container writes it

        self.assertRegex(self.pc(folder, "down", "--clean")[2], rf"kill {pid}\b")
        self.assertTrue(os.path.exists(folder + "/data/zoo1/myid"))

    def test_a_folder_that_remains_is_not_listed_as_deleted(self):
        folder = str(self.c)
        self.do("up 1 --fast", "cli create /old secret")
        open(folder + "/data/zoo1/notes", "w").close()
        end = json.loads(self.ok(folder, "down", "--clean", "--json").splitlines()[-1])
        self.assertEqual([name for name in end["deleted"] if os.path.exists(f"{folder}/{name}")], [])
        self.assertEqual((sorted(end["cleaned"]), end["kept"]), (["data", "run"], ["data/zoo1/notes"]))

    def test_a_parent_proves_nothing(self):
        self.do("up 1 --fast", "down")
        self.write("data/zk1/myid", "1\n")
        self.do(self.configure(data_dir="data/zk{}"))
        end = self.clean()
        self.assertEqual((self.has_data("data/zk1"), "data/zk1/myid" in self.paths(), "data/zoo1" in self.paths()), (True, True, False))
        self.assertIn("data/zk1", end["kept"])
        self.assertEqual(len(end["notes"]), 1)

    def test_the_users_data_in_our_parent_folder(self):
        self.do("up 1 --fast", "down")
        self.write("data/myid", "1\n")
        self.do(self.configure(data_dir="data"), "down --clean")
        self.assertTrue(self.has_data("data"))

    def test_a_name_proves_nothing(self):
        self.write("run/output")
        self.do("up 1 --fast --tls", "save a", "down")
        shutil.copytree(self.c / "saves/a", self.c / "saves/b")
        mine = {"logs/zoo7.log", "security/zoo7.pem", "confs/zoo1.cfg.bak"}
        for name in mine:
            self.write(name)
        mine |= {"run/output", *(name for name in self.paths() if name.startswith("saves/b/"))}

        self.do("up")
        self.assertNotIn("saves/b", self.clean()["cleaned"])
        self.assertEqual({name for name in self.paths() if (self.c / name).is_file()} - {"run/made"}, mine)

    def test_a_folder_without_a_cluster_is_left_alone(self):
        self.write("run/output")
        self.assertEqual((self.clean()["deleted"], self.paths()), ([], {"run", "run/output"}))

    def test_a_replaced_folder_is_the_users(self):
        self.need_birth_times()
        self.do("up 1 --fast", "down")
        shutil.rmtree(self.c / "data/zoo1")
        self.write("data/zoo1/myid", "1\n")
        self.do("up")
        self.assertEqual(self.clean()["kept"], ["data/zoo1"])
        self.assertTrue(self.has_data("data/zoo1"))

    def test_our_files_leave_the_users_folders(self):
        for name in ("logs", "security", "saves", "run", "data", "confs"):
            (self.c / name).mkdir()
        before = self.paths()
        self.do("up 2 --fast --tls", "save a", "down --clean")
        self.assertEqual(self.paths(), before)

    def test_the_spelling_of_a_path_proves_nothing(self):
        up = self.configure(data_dir=f"{self.c}/conf/../db/./{{}}/", settings=f"dataLogDir={self.c}/db/log\n")
        before = self.paths()
        self.do(up, "down --clean")
        self.assertEqual(self.paths(), before)

    @harness.slow
    def test_no_command_leaves_a_file(self):
        self.do("up 3 --fast --tls --hostnames", "cli create /a", "sessions --mark m", "save a")
        command = [program("pseudo-cluster"), "-C", self.c, "traffic", "--json", "--rate", "20", "--for", f"{DEADLINE}s"]
        with subprocess.Popen(command, env=self.env, stdout=subprocess.PIPE) as traffic:
            self.assertTrue(any(json.loads(sample)["operations"] for sample in traffic.stdout))
            traffic.send_signal(signal.SIGINT)
            traffic.communicate(timeout=DEADLINE)
        self.assertEqual(traffic.returncode, 0)
        self.do("follow set /a b", "certificate 1 revoked", "add", "remove 4", "ui --no-browser", "reset a", "kill all --power-loss", "down", "up 5",
                "down --clean")
        self.assertEqual(self.paths(), set())

    def test_a_copy_of_the_cluster(self):
        self.do("up 1 --fast", "down")
        copy = self.cluster("copy")
        shutil.copytree(self.c, copy, dirs_exist_ok=True)
        self.ok(copy, "down", "--clean")
        self.assertEqual((os.listdir(copy), self.has_data("data/zoo1")), ([], True))

    def test_a_copied_record_proves_nothing(self):
        for name, up, data in ("plain", "up 1 --fast", "data/zoo1"), ("own", None, "d1"):
            self.do(up or self.configure(), "down")
            if up:
                (self.c / data / "myid").write_text("1\n")
            copy = pathlib.Path(self.cluster(name))
            shutil.copytree(self.c, copy, dirs_exist_ok=True)
            self.ok(str(copy), "up")
            end = self.done(str(copy), "down", "--clean")
            self.assertEqual((data in end["kept"], len(end["notes"])), (True, 1))
            self.assertTrue((copy / data / "version-2/log.sqlite").exists())
            self.clean()

    def test_data_beside_a_changed_myid_stay(self):
        for change in "rm myid; echo 1 >myid", "echo 1 >myid", "rm myid":
            self.do(self.configure(settings="dataLogDir=log\nforceSync=no\n"), "down")
            subprocess.run(change, shell=True, cwd=self.c / "d1", check=True)
            self.do("up")
            self.assertLessEqual({"d1", "log"}, set(self.clean()["kept"]), change)
            self.assertTrue(self.has_data("log"))
            for name in "d1", "log", "conf":
                shutil.rmtree(self.c / name)

    def test_a_kept_log_is_listed_once(self):
        self.write("d1/myid", "1\n")
        self.do(self.configure(settings=f"dataLogDir={self.c}/txlog/1\n"))
        end = self.clean()
        self.assertEqual([name for name in end["kept"] + end["cleaned"] if "txlog" in name], [f"{self.c}/txlog/1"])

    def test_deleted_edits_are_printed(self):
        self.do("up 2 --fast", "down")
        self.write("confs/zoo1.cfg", (self.c / "confs/zoo1.cfg").read_text() + "maxClientCnxns=7\n")
        (note,) = self.clean()["notes"]
        self.assertRegex(note, "confs/zoo1.cfg.*maxClientCnxns.*7")

    def test_a_record_of_format_1(self):
        for converts in (False, True):
            self.do("up 2 --fast --tls", "save a", "down")
            self.write("run/made", "logs\nsecurity\nconfs\nconfs/zoo1.cfg\nconfs/zoo2.cfg\ndata\ndata/zoo1\ndata/zoo1/myid\nsaves\n")
            if converts:
                self.do("up")
            self.assertEqual(self.clean()["kept"], ["data/zoo2"])
            self.assertEqual(sorted(os.listdir(self.c)), ["data", "run"])
            shutil.rmtree(self.c / "data")

    @harness.slow
    def test_data_that_were_moved_aside_remain_the_users(self):
        for i in (1, 2, 3):
            self.write(f"d{i}/myid", f"{i}\n")
        self.do(self.configure((1, 2, 3)), "stop 1", "cli create /a", "down")
        self.write("d1.previous/version-2/log.sqlite")
        self.assertEqual(self.pc(str(self.c), "up", "--weights", "1,0,0")[0], 1)

        shutil.rmtree(self.c / "d1.previous")
        self.do("up --weights 1,0,0", "down --clean")
        self.assertEqual((self.has_data("d1.previous"), "d1/myid" in self.paths()), (True, True))


class CleanAfterReconfig(ownership_case.Case):
    def check_members_return(self, ids, *changes, keeps_data):
        for i in ids if keeps_data else ():
            self.write(f"d{i}/myid", f"{i}\n")
        up = self.configure(ids, settings="reconfigEnabled=true\nforceSync=no\n")
        self.do(up, "cli create /a", *changes, "down --clean", up)

        for i in ids:
            dynamic = (self.c / f"conf/zoo{i}.cfg").read_text().split("dynamicConfigFile=")[1].strip()
            self.assertEqual([line.split("=")[0] for line in pathlib.Path(dynamic).read_text().splitlines()], [f"server.{k}" for k in ids])
        self.do("assert znode /a " + ("!= absent" if keeps_data else "absent"), "add", "assert serving = 4")

    @harness.slow
    def test_after_add(self):
        self.check_members_return((1, 2, 3), "add", keeps_data=False)

    @harness.slow
    def test_after_add_and_remove_with_data(self):
        self.check_members_return((0, 1, 2), "add", "remove 0", "down", "up", "add", keeps_data=True)

    @harness.slow
    def test_after_add_in_copies(self):
        self.check_members_return((1, 2, 3), "down", "up --tick 1s", "add", keeps_data=True)
