"""Tests that `lose-data` and `remove` delete only data, and that the user is warned before a file is rewritten."""
import os
import pathlib
import shutil
import subprocess

from ownership_case import Case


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

    def test_a_copy_does_not_reset_the_original(self):
        self.do(self.configure(data_dir=f"{self.c}/d{{}}"), "cli create /a", "down")
        copy = self.cluster("copy")
        shutil.copytree(self.c, copy, dirs_exist_ok=True)
        self.assertIn(f"belongs to {self.c.resolve()}.", self.pc(copy, "up")[2])
        for words in ["down"], ["up"], ["down", "--clean"], ["up", copy + "/conf"]:
            self.assertNotIn("rm -r", self.ok(copy, *words))
            self.assertEqual(self.pc(copy, "reset")[0], 1 if "--clean" in words else 4)
        self.write("new.json", '{"/new": ""}')
        self.assertEqual(self.pc(copy, "import", str(self.c / "new.json"), "--replace")[0], 4)
        self.assertEqual(self.pc(copy, "lose-data", "1")[0], 4)
        self.ok(copy, "down")
        self.do("up", "cli get /a", "reset")

    def test_a_moved_cluster_does_not_recreate_its_former_folder(self):
        self.do(self.configure(data_dir=f"{self.c}/d{{}}"), "down")
        moved = self.cluster("moved")
        self.c.rename(moved)
        self.assertEqual((self.pc(moved, "reset")[0], self.c.exists()), (4, False))

    def test_apaches_files_stay_if_the_cluster_has_never_run_on_them(self):
        self.do("up 2 --fast", f"export --apache {self.c}/apache", "down")
        for i in (1, 2):
            shutil.rmtree(self.c / f"data/zoo{i}/version-2")
            shutil.copytree(self.c / "apache/version-2", self.c / f"data/zoo{i}/version-2")
        self.write("data/zoo1/myid", "1")
        self.do("down --clean", "down --clean")
        self.assertEqual(len(list(self.c.glob("data/*/version-2/snapshot.*"))), 2)

    def test_reset_names_folders_outside(self):
        outside = str(self.c.parent / "outside")
        self.assertIn(outside, self.do(self.configure(data_dir=outside), "reset"))
        self.assertEqual(self.objects(str(self.c), "reset")[-1]["outside"], [outside])

    def test_a_generated_data_dir_stays_ours_after_it_was_emptied(self):
        self.need_birth_times()
        for change in "rm -r ./*; echo 1 >myid", "echo 1 >myid", "rm myid":
            self.do("up 1 --fast", "stop 1")
            subprocess.run(change, shell=True, cwd=self.c / "data/zoo1", check=True)
            self.pc(str(self.c), "start", "1")
            self.assertTrue(self.has_data("data/zoo1"))
            self.clean()
            self.assertEqual(self.paths(), set(), change)

    def test_a_generated_data_dir_that_the_user_takes_over(self):
        self.do("up 1 --fast", "down")
        self.write("data/zoo1/myid", "1")
        self.do(self.configure(data_dir="data/zoo{}"), "down --clean")
        self.assertTrue(self.has_data("data/zoo1"))

    def test_the_suggested_command_deletes_only_the_kept_data(self):
        self.write("d1/myid", "1")
        self.write("d1/notes")
        up = self.configure(settings="dataLogDir=my log\n")
        self.do(up, "cli create /old")
        (command,) = self.clean()["commands"]
        subprocess.run(command, check=True, cwd=self.folder)
        self.assertNotIn("old", self.do(up, "cli ls /"))
        self.assertLessEqual({"d1/myid", "d1/notes"}, self.paths())

    def test_the_suggested_command_keeps_other_files_in_version_2(self):
        self.write("data/zoo1/myid", "1")
        up = self.configure(data_dir="data/zoo{}")
        for name in "notes.txt", "README", "log.1":
            self.do(up, "cli create /old", "down")
            self.write(f"data/zoo1/version-2/{name}")
            result = self.clean()
            subprocess.run(result["commands"][0], check=True, cwd=self.folder)
            self.assertEqual(os.listdir(self.c / "data/zoo1/version-2"), [name])
            self.assertEqual("Apache" in result["notes"][-1], name == "log.1")
            (self.c / "data/zoo1/version-2" / name).unlink()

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
