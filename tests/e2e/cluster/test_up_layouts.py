"""Tests that `up` starts each server as its owner does. tests/drivers/layouts runs many more random layouts."""
import json
import pathlib
import shutil

import advice
import harness
import launcher_case
import layouts
from ensemble import ports, wait_for

IDS = 1, 2, 3


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.folder).resolve()
        self.enter(self.top / "project")
        self.ports = [ports.take() for _ in IDS]
        self.list = "".join(f"server.{i}=127.0.0.1:{ports.take()}:{ports.take()}\n" for i in IDS)

    def enter(self, project):
        project.mkdir(exist_ok=True)
        self.here, self.folder = project, str(project)
        self.addCleanup(lambda: self.pc(None, "-C", str(project), "down"))

    def write(self, name, text):
        (self.here / name).parent.mkdir(parents=True, exist_ok=True)
        (self.here / name).write_text(text)

    def layout(self, pattern, data_dir, myid=None):
        for i in IDS:
            self.write(pattern.format(i), f"tickTime=200\ninitLimit=50\nsyncLimit=25\ndataDir={data_dir.format(i)}\nforceSync=no\n"
                       f"clientPort={self.ports[i - 1]}\nadmin.enableServer=false\n4lw.commands.whitelist=*\n{self.list}")
            if myid:
                self.write(myid.format(i), f"{i}\n")

    def planned(self, *words):
        return [(s.get("working_folder"), s["data"]) for s in self.objects(None, "up", "--dry-run", *words)[0]["servers"]]

    def refusal(self, *words):
        status, _, err = self.pc(None, *words)
        self.assertEqual(status, 1, err)
        return err


class Judge(launcher_case.Case):
    @harness.slow
    def test_random_layouts(self):
        for seed in 0, 1, 2, 3, 4, 5, 35, 71, 72, 1098:
            report = layouts.run(seed)
            self.assertIsNone(report, "\n" + str(report))


class WorkingFolders(Case):
    def test_one_folder_per_server(self):
        self.layout("z{0}/z{0}.cfg", "./data", "z{}/data/myid")
        status, _, err = self.pc(None, "up", ".")
        self.assertEqual(status, 0, err)
        self.assertIn("zoo1 in z1, zoo2 in z2, zoo3 in z3", err)
        self.assertTrue(all((self.here / f"z{i}/data/version-2").is_dir() for i in IDS))

        # The servers keep their folders without any evidence.
        self.ok(None, "down")
        for i in IDS:
            shutil.rmtree(self.here / f"z{i}/data")
        self.assertEqual(self.planned(), [(f"z{i}", f"z{i}/data") for i in IDS])

    def test_the_advice_enters_the_folder_of_each_server(self):
        self.layout("z{}/conf/zoo.cfg", "data", "z{}/data/myid")
        for line in "up .", "cli -server 3 create /first", "stop 3", "lose-data 1,2":
            self.ok(None, *line.split())
        self.assertEqual([s["working_folder"] for s in self.objects(None, "status")[0]["servers"]], ["z1", "z2", "z3"])
        advice.follow(self.objects(None, "why")[0], self.env, cwd=self.folder)
        self.ok(None, "cli", "get", "/first")

    def test_the_same_data_dir_without_myid(self):
        for pattern, data_dir, folder in ("a/z{}/zoo.cfg", "data", "a/z{}"), ("b/zk{}/conf/zoo.cfg", "./data", "b/zk{}"):
            self.layout(pattern, data_dir)
            self.assertEqual(self.planned(pattern[0]), [(folder.format(i), folder.format(i) + "/data") for i in IDS])

    def test_a_plain_up_finds_the_data_of_confs(self):
        self.layout("confs/zoo{}.cfg", "d{}", "confs/d{}/myid")
        self.assertEqual(self.planned(), [("confs", f"confs/d{i}") for i in IDS])

    def test_the_data_of_an_outer_project_are_not_taken(self):
        self.layout("zoo{}.cfg", "d{}", "../d{}/myid")
        self.assertEqual(self.planned("."), [(None, f"d{i}") for i in IDS])

    def test_a_backup_is_not_taken(self):
        self.layout("conf/zoo{}.cfg", "d{}", "backup/d{}/myid")
        self.assertEqual(self.planned("conf"), [(None, f"d{i}") for i in IDS])

    @harness.slow
    def test_files_of_options_are_found(self):
        self.layout("zk{}/conf/zoo.cfg", "data", "zk{}/data/myid")
        self.assertEqual(self.pc(None, "up", ".", "--kerberos", "--dry-run")[0], 2)
        self.ok(None, "up", ".", "--tls=required", "--sasl")
        self.ok(None, "cli", "create", "/secure")
        self.ok(None, "certificate", "follower", "expired")
        self.ok(None, "heal")
        self.ok(None, "restart", "all", "--rolling")


class Variables(Case):
    def test_java_env(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        self.write("conf/jaas.conf", 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_joe="secret"; };\n')
        self.write("conf/java.env", 'ulimit -n 4096\nJVMFLAGS="-Djava.security.auth.login.config=$ZOOCFGDIR/jaas.conf"\n'
                   'export SERVER_JVMFLAGS="-Dzookeeper.extendedTypesEnabled=true -Dzookeeper.maxClientCnxns=71"\n')
        status, _, err = self.pc(".", "up", "conf")
        self.assertEqual(status, 0, err)
        self.assertRegex(err, "java.env:1: ignored")
        self.ok(None, "cli", "create", "-t", "60000", "/ttl")

        # A copy in run/confs/ has the variables of its original, and a restart reads them again.
        self.write("conf/java.env", "SERVER_JVMFLAGS='-Dzookeeper.extendedTypesEnabled=true -Dzookeeper.maxClientCnxns=72'\n")
        self.ok(None, "restart", "2", "--set", "maxSessionTimeout=9000")
        self.assertEqual(["maxClientCnxns=72" in layouts.word(port, "conf") for port in self.ports], [False, True, False])

    def test_an_invalid_variable_is_reported_before_the_start(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        self.write("conf/java.env", "JVMFLAGS=-Dzookeeper.maxClientCnxns=many\n")
        self.assertIn("maxClientCnxns", self.refusal("up", "conf", "--dry-run"))


class Search(Case):
    def test_templates(self):
        self.layout("conf/zk{}/zoo.cfg", "d{}")
        text = (self.here / "conf/zk1/zoo.cfg").read_text()
        for template in text.replace("dataDir=d1\n", ""), text.replace("clientPort=", "clientPort=@PORT@"), text.replace("=d1", "=data"):
            self.write("conf/zk.properties", template)
            self.assertEqual(self.planned("conf"), [(None, f"d{i}") for i in IDS])

    def test_a_server_needs_its_invalid_file(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        text = (self.here / "conf/zoo2.cfg").read_text()
        self.write("conf/a-template.cfg", text.replace("clientPort=", "clientPort=@PORT@"))
        self.write("conf/zoo2.cfg", text.replace("dataDir=", "#"))
        self.assertRegex(self.refusal("up", "conf"), "zoo2.cfg.*dataDir")

    def test_the_hint_finds_nested_files(self):
        self.layout("deploy/zk{}/conf/zoo.cfg", "d{}")
        hint = self.pc(".", "up", "1", "--fast", "--dry-run")[2]
        self.assertTrue(hint.endswith(" up deploy/\n"), hint)

    def test_the_hint_finds_files_beside_generated_ones(self):
        self.layout("confs/zk{}.cfg", "d{}")
        self.assertIn("confs/zk1.cfg", self.pc(".", "up", "1", "--fast", "--no-start")[2])


class Data(Case):
    def test_a_renamed_project(self):
        self.layout("conf/zoo{}.cfg", f"{self.here}/data/zk{{}}")
        self.ok(None, "up", "conf")
        self.ok(None, "cli", "create", "/mine", "x")
        former = self.here
        self.enter(former.rename(self.top / "renamed"))
        wait_for("the exit of the servers", lambda: all("crashed" in s["state"] for s in json.loads(self.pc(None, "status", "--json")[1])["servers"]))

        for _ in "running", "down":
            self.assertIn(f"{self.here}/data/zk1", self.refusal("up"))
            self.assertFalse(former.exists())
            self.ok(None, "down")

        self.layout("conf/zoo{}.cfg", f"{self.here}/data/zk{{}}")
        self.ok(None, "up")
        self.assertEqual(self.ok(None, "cli", "get", "/mine"), "x\n")

    def contents(self):
        return {path: path.read_bytes() for path in self.here.glob("z?/**/*") if path.is_file()}

    def test_data_of_apache(self):
        other = self.up(1)
        self.ok(other, "cli", "create", "/mine", "x")
        self.layout("z{}/zoo.cfg", "data", "z{}/data/myid")
        for i in IDS:
            self.ok(other, "export", "--apache", f"z{i}/data")
        before = self.contents()

        refusal = self.refusal("up", "z1", "z2", "z3")
        self.assertIn("--engine apache", refusal)
        advice.follow(refusal, self.env, self.folder)
        self.assertEqual([int(s["client"].rpartition(":")[2]) for s in self.status(None)["servers"]], self.ports)
        self.ok(None, "cli", "set", "/mine", "y")

        # A further start continues with the copy.
        for words in ["restart", "1"], ["down"], ["up"]:
            self.ok(None, *words)
        self.assertEqual(self.ok(None, "cli", "get", "/mine"), "y\n")
        self.ok(None, "down", "--clean")
        self.assertEqual(self.contents(), before)
        self.assertFalse((self.here / "data").exists())

    def apache_ensemble(self):
        """Writes Apache's data to z1, z2 and z3. Returns the running cluster from which they come."""
        other = self.up(1)
        self.ok(other, "cli", "create", "/mine", "x")
        self.layout("conf/zoo{}.cfg", "z{}", "z{}/myid")
        for i in IDS:
            self.ok(other, "export", "--apache", f"z{i}")
        return other

    def export_again(self, other, *ids):
        self.ok(other, "cli", "set", "/mine", "newer")
        for i in ids:
            shutil.rmtree(self.here / f"z{i}/version-2")
            self.ok(other, "export", "--apache", f"z{i}")

    def notices(self, *words):
        status, _, err = self.pc(None, *words)
        self.assertEqual(status, 0, err)
        return err

    def test_members_without_a_log_do_not_outvote_newer_data(self):
        self.export_again(self.apache_ensemble(), 1)
        for log in self.here.glob("z[23]/version-2/log.*"):
            log.unlink()
        self.write("z2/version-2/currentEpoch", "9")
        self.write("conf/zoo3.cfg", (self.here / "conf/zoo3.cfg").read_text() + "dataLogDir=gone\n")

        for option in "--dry-run", "--fast":
            self.assertFalse((self.here / "data").exists())
            self.assertRegex(self.notices("up", "conf", "--import", option), "warning: zoo2 .*\n.*warning: zoo3 .*gone")
        self.assertEqual(self.ok(None, "cli", "-server", "3", "get", "/mine"), "newer\n")

    def test_damage_is_refused_before_the_first_conversion(self):
        self.apache_ensemble()
        for snapshot in self.here.glob("z3/version-2/snapshot.*"):
            snapshot.write_text("damaged")
        for option in "--dry-run", "--fast":
            self.assertIn("z3/version-2/snapshot", self.refusal("up", "conf", "--import", option))
        self.assertFalse((self.here / "data").exists())

    def test_an_earlier_copy_is_neither_replaced_nor_mixed(self):
        other = self.apache_ensemble()
        (self.here / "conf").rename(self.here / "confs")
        self.assertNotIn("without", self.notices("up", "--import"))
        self.ok(None, "down")
        self.export_again(other, *IDS)
        shutil.rmtree(self.here / "data/zoo3.imported")

        notices = self.notices("up", "--import")
        self.assertEqual(self.ok(None, "cli", "-server", "3", "get", "/mine"), "x\n")
        advice.follow(notices, self.env, self.folder)
        self.assertEqual(self.ok(None, "cli", "get", "/mine"), "newer\n")

    def test_the_next_import_keeps_the_folder_and_the_options(self):
        self.apache_ensemble()
        self.ok(None, "up", "conf", "--import", "--tick", "300ms", "--set", "snapCount=7654321")
        self.ok(None, "down")
        project = self.here
        self.enter(project / "conf")

        notices = self.notices("up")
        self.assertIn("--set snapCount\n", notices)
        advice.follow(notices, self.env, self.folder)
        self.assertIn("tickTime=300", (project / "run/confs/zoo1.cfg").read_text())
        self.assertFalse((self.here / "run").exists())

    def test_a_named_import_restarts_without_a_warning(self):
        self.apache_ensemble()
        self.addCleanup(self.pc, None, "--name", "n", "down")
        for words in ["up", "conf", "--import"], ["cli", "create", "/new"], ["down"], ["up"], ["cli", "get", "/new"]:
            self.assertNotRegex(self.notices("--name", "n", *words), "changed|warning")

    def test_each_named_file_is_started_or_reported(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        single = f"initLimit=5\nsyncLimit=5\ndataDir=d4\nclientPort={ports.take()}\n"
        self.write("conf/zoo4.cfg", f"{single}{self.list}server.4=127.0.0.1:{ports.take()}:{ports.take()}:observer\n")
        self.write("conf/single.cfg", single)
        for options in ["--dry-run"], [], []:
            notices = self.notices("up", *map(str, self.here.glob("conf/*")), *options)
            self.assertRegex(notices, "(?s)single.cfg.*zoo4.cfg.*server.4")

    def test_the_folder_selects_its_cluster_without_zoo1(self):
        self.ok(".", "up", "3", "--fast")
        self.ok(None, "remove", "zoo1")
        self.ok(None, "cli", "ls", "/")
        self.ok(None, "down")
        self.ok(None, "down", "--clean")
        self.assertFalse((self.here / "data").exists())

    def test_a_named_cluster_gets_no_hint(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        self.assertIn("up conf", self.notices("up", "--dry-run"))
        self.assertEqual(self.notices("--name", "x", "up", "--dry-run"), "")

    def test_java_env_with_unusual_characters(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        self.write("conf/java.env", "# flags\rJVMFLAGS=-Dzookeeper.maxClientCnxns=many\r")
        self.assertIn("maxClientCnxns", self.refusal("up", "conf", "--dry-run"))
        for encoding in "utf-8", "latin-1":
            (self.here / "conf/java.env").write_text("# a\xa0b\nJVMFLAGS='-Xmx1g\xa0-Dzookeeper.snapCount=7'\n", encoding)
            notices = self.notices("up", "conf", "--dry-run")
            self.assertRegex(notices, "java.env:2: .*00A0")
            self.assertNotIn("java.env:1", notices)

    def test_a_path_that_is_too_long_for_sqlite(self):
        self.layout("conf/zoo{}.cfg", "a" * 250 + "/" + "b" * 250 + "/{}")
        self.assertIn("too long", self.refusal("up", "conf"))

    def test_import_without_data_of_apache(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        self.assertIn("--import", self.refusal("up", "conf", "--import"))

    def test_a_twin_with_a_relative_data_dir(self):
        self.layout("conf/zoo{}.cfg", "./d{}")
        for words in ["up", "conf"], ["cli", "create", "/mine", "x"], ["down"]:
            self.ok(None, *words)
        twin = self.cluster(str(self.top / "twin"))
        self.ok(twin, "up", "--like", "conf", "--data")
        self.assertEqual(self.ok(twin, "cli", "get", "/mine"), "x\n")

    def test_a_myid_without_an_id(self):
        self.layout("conf/zoo{}.cfg", "d{}")
        for text in "", '"1"':
            self.write("d1/myid", text)
            self.assertRegex(self.refusal("up", "conf"), "d1/myid.*no.*id")

    def test_a_script_named_run(self):
        self.layout("conf/zoo{}.cfg", "d{}", "d{}/myid")
        self.write("run", "#!/bin/sh\n")
        self.assertRegex(self.refusal("up", "conf"), "/run .*--name")
        self.addCleanup(self.pc, None, "--name", "x", "down")
        self.ok(None, "--name", "x", "up", "conf")
        self.assertTrue((self.here / "d1/version-2").is_dir())
