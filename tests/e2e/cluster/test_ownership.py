"""Tests that `down --clean` deletes each recorded file and no other, and that `lose-data` and `remove` delete only data."""
import os
import pathlib
import shutil
import subprocess

import harness
import launcher_case
import own_ids


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.c = pathlib.Path(self.cluster()).resolve()

    def do(self, *commands):
        return [self.ok(str(self.c), *command.split()) for command in commands][-1]

    def write(self, name, text="mine"):
        (self.c / name).parent.mkdir(parents=True, exist_ok=True)
        (self.c / name).write_text(text)

    def paths(self):
        return {str(path.relative_to(self.c)) for path in self.c.rglob("*")}

    def clean(self):
        return self.done(str(self.c), "down", "--clean")

    def configure(self, ids=(1,), data_dir="d{}", settings="forceSync=no\n"):
        """Writes the user's files. Returns the command that starts them."""
        conf = own_ids.write(self.c, ids, settings)
        for i in ids:
            path = pathlib.Path(conf, f"zoo{i}.cfg")
            path.write_text(path.read_text().replace(f"dataDir=d{i}", "dataDir=" + data_dir.format(i)))
        return "up " + conf

    def has_data(self, folder):
        return (self.c / folder / "version-2/log.sqlite").exists()

    def need_birth_times(self):
        birth = subprocess.run(["stat", "-c", "%W", self.c], capture_output=True, text=True, check=False).stdout.strip()
        if birth in ("0", "-", "?"):
            self.skipTest("the file system has no birth times")


class Clean(Case):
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
        self.do("up 3 --fast --tls --hostnames", "cli create /a", "sessions --mark m", "save a", "traffic --for 100ms", "follow set /a b",
                "certificate 1 revoked", "add", "remove 4", "ui --no-browser", "reset a", "kill all --power-loss", "down", "up 5", "down --clean")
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


class Data(Case):
    def test_the_users_myid_and_folder_stay(self):
        for i in (1, 2, 3):
            self.write(f"d{i}/myid", f"{i}")
        self.do(self.configure((1, 2, 3), f"{self.c}/d{{}}"), "lose-data 1", "remove 2")
        self.assertEqual(os.listdir(self.c / "d2"), ["myid"])
        self.do("down --clean")
        self.assertEqual([(self.c / f"d{i}/myid").read_text() for i in (1, 2, 3)], ["1", "2", "3"])
        self.assertTrue(self.has_data("d1"))

    def link(self, name):
        disk = pathlib.Path(self.folder, "disk")
        disk.mkdir()
        (self.c / name).symlink_to(disk)
        return disk

    def test_the_users_folder_behind_a_link(self):
        self.link("db")
        self.write("db/1/myid", "1\n")
        self.do(self.configure(data_dir="db/{}"))
        self.assertEqual(self.pc(str(self.c), "lose-data", "1")[0], 4)
        self.do("down --clean")
        self.assertTrue(self.has_data("db/1"))

    def test_our_folders_behind_a_link(self):
        disk = self.link("data")
        self.do("up 3 --fast", "lose-data 1", "add", "remove 4", "add", "down")

        # The copy has the same link, but the data belong to the original.
        copy = self.cluster("copy")
        shutil.copytree(self.c, copy, symlinks=True, dirs_exist_ok=True)
        self.ok(copy, "down", "--clean")
        self.assertTrue(self.has_data("data/zoo1"))

        self.do("up 1", "down", "up 3", "down --clean")
        self.assertEqual((os.listdir(disk), os.listdir(self.c)), ([], ["data"]))

    def test_emptied_servers_are_named(self):
        for i in (1, 2, 3):
            self.write(f"d{i}/myid", f"{i}")
        up = self.configure((1, 2, 3))
        warning = "zoo1, zoo2, which have no data. Only zoo3 has data.*`up`"
        self.assertRegex(" ".join(self.do(up, "cli create /a", "remove 1", "remove 2").split()), warning)
        self.assertRegex(self.clean()["notes"][-1], warning)
        self.do(up, "cli get /a")


class Reconfig(Case):
    def test_up_and_its_plan_announce_the_rewriting(self):
        up = self.configure((1, 2), settings="reconfigEnabled=true\n").split()
        self.assertIn("rewrites", self.objects(str(self.c), *up, "--dry-run")[0]["files"][0]["reason"])
        self.assertIn("rewrite", "".join(self.pc(str(self.c), *up)[1:]))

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
