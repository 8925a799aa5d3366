"""Tests clusters whose files the user edits, deletes or damages between two starts of a server."""
import json
import os
import re
import shutil
import signal
import socket
import struct

import advice
import harness
import launcher_case
import needs
from ensemble import DEADLINE, ports, wait_for
from zkserver_case import zkserver


class Case(launcher_case.Case):
    def own(self, *options):
        """Starts three servers from configurations of the user."""
        self.dir = self.cluster()
        os.mkdir(self.dir + "/confs")
        servers = "".join(f"server.{i}=127.0.0.1:{ports.take()}:{ports.take()}\n" for i in (1, 2, 3))
        for i in (1, 2, 3):
            with open(f"{self.dir}/confs/zoo{i}.cfg", "w") as f:
                f.write(f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=data/zoo{i}\nclientPort={ports.take()}\nforceSync=no\n"
                        f"4lw.commands.whitelist=*\nadmin.serverPort=0\n{servers}")
        return self.notice("up", *options)

    def edit(self, key, value, sid=2):
        path = f"{self.dir}/confs/zoo{sid}.cfg"
        with open(path) as f:
            text = re.sub(rf"(?m)^{key}=.*\n", "", f.read())
        with open(path, "w") as f:
            f.write(f"{text}{key}={value}\n")

    def notice(self, *words):
        status, _, err = self.pc(self.dir, *words)
        self.assertEqual(status, 0, err)
        return err

    def conf(self, name="zoo2"):
        """Returns the settings that the server reports at the address in `status`."""
        host, port = self.servers(self.dir)[name]["client"].rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=DEADLINE) as s, s.makefile() as answer:
            s.sendall(b"conf")
            return dict(line.strip().split("=", 1) for line in answer if "=" in line)


class Edits(Case):
    def edits_apply(self, *options):
        self.own(*options)
        port = ports.take()
        self.edit("clientPort", port)
        self.edit("maxClientCnxns", 7)
        self.edit("dataDir", "data/other")
        self.assertRegex(self.notice("restart", "2"), r"clientPort .*maxClientCnxns \(not set -> 7\).*\n.*warning: .*data/zoo2.*data/other\n$")
        self.assertEqual(self.notice("restart", "2"), "")
        conf = self.conf()
        self.assertEqual((conf["clientPort"], conf["maxClientCnxns"]), (str(port), "7"))
        self.assertIn("data/other", conf["dataDir"])
        self.assertIn(f":{port}", self.ok(self.dir, "env"))

    def test_without_options(self):
        self.edits_apply()

    def test_after_an_option(self):
        self.edits_apply("--tick", "200ms")
        self.assertEqual(self.conf()["tickTime"], "200")

    def test_after_a_change_by_restart(self):
        self.own()
        self.ok(self.dir, "restart", "2", "--set", "maxSessionTimeout=9000")
        self.edit("maxClientCnxns", 7)
        self.ok(self.dir, "restart", "2")
        self.assertEqual([self.conf()[key] for key in ("maxSessionTimeout", "maxClientCnxns")], ["9000", "7"])

    def test_a_port_in_use(self):
        self.own()
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.edit("clientPort", listener.getsockname()[1])
            self.assertEqual(self.pc(self.dir, "restart", "2")[0], 1)
        self.ok(self.dir, "restart", "2")
        self.assertIn("clientPort", self.conf())

    def test_unused_files_stay_unused(self):
        self.own("2", "--ports", "auto", "--fast")
        self.ok(self.dir, "add")
        self.edit("maxClientCnxns", 7)
        self.assertEqual(self.notice("restart", "2"), "")
        self.assertEqual(self.conf()["maxClientCnxns"], "60")
        self.ok(self.dir, "down")
        self.ok(self.dir, "up")
        self.assertEqual(self.conf()["maxClientCnxns"], "60")

    def test_a_dynamic_list_stays(self):
        self.own("--reconfig")
        self.ok(self.dir, "remove", "3")
        self.edit("maxClientCnxns", 7)
        self.ok(self.dir, "restart", "2")
        self.assertEqual((self.conf()["maxClientCnxns"], "server.3" in self.conf()), ("7", False))

    def test_an_edit_without_effect_is_reported(self):
        self.assertRegex(self.own("--tick", "200ms", "--ports", "auto"), r"confs/: tickTime, clientPort\n")
        self.edit("tickTime", 500)
        self.edit("clientPort", ports.take())
        self.edit("server.3", f"127.0.0.1:{ports.take()}:{ports.take()}")
        self.assertRegex(self.notice("restart", "2"), r"tickTime, clientPort from confs/zoo2.cfg.*\n.*confs/zoo2.cfg")
        self.assertEqual(self.notice("restart", "2"), "")

    @harness.peers
    def test_of_apache(self):
        self.need_apache()
        self.own("--engine", "apache:1")
        self.edit("maxClientCnxns", 7, sid=3)
        self.edit("clientPort", ports.take(), sid=3)
        self.assertIn("clientPort", self.notice("restart", "3"))
        self.assertEqual(self.conf("zoo3")["maxClientCnxns"], "7")


class Record(Case):
    def test_up_reports_edits(self):
        self.own()
        self.edit("tickTime", "2000  \n# the same value")
        self.assertEqual(self.notice("up"), "")
        self.edit("tickTime", 500)
        self.edit("ssl.keyStore.password", "hidden")
        for _ in range(2):
            self.assertRegex(self.notice("up"), r"^.*zoo2.cfg: tickTime \(2000 -> 500\), ssl.keyStore.password; .* restart zoo2\n$")
        self.edit("dataDir", "data/zoo1", sid=3)
        self.assertRegex(self.notice("up"), r"zoo1 .* dataDir")

    def test_it_outlasts_the_cluster(self):
        self.own()
        self.ok(self.dir, "down")
        self.edit("dataDir", "data/other")
        self.edit("dataDir", "./data/zoo1/", sid=1)
        shutil.rmtree(self.dir + "/data/zoo3")
        notice = self.notice("up")
        self.assertEqual(re.findall(r"warning: (\w+) .* (data/\w+), ", notice), [("zoo2", "data/zoo2")])
        self.assertIn("zoo3 starts empty", notice)

    def test_own_changes_are_no_edits(self):
        for options in ([], ["--reconfig"]):
            self.dir = self.cluster("".join(["c", *options]))
            up = ["up", "2", "--fast", *options]
            for words in (up, ["restart", "2", "--set", "maxClientCnxns=7"], ["add"], ["up"], ["restart", "all"], ["lose-data", "3"], ["reset"]):
                self.assertEqual(self.notice(*words), "", words)

    def test_an_interrupted_removal_spares_an_edited_folder(self):
        self.own()
        self.ok(self.dir, "remove", "3", "--keep-data")
        self.ok(self.dir, "down")
        with open(self.dir + "/run/topology.json") as f:
            topology = json.load(f)
        with open(self.dir + "/run/topology.json", "w") as f:
            json.dump({**topology, "leaving": 3, "leaving_keeps_data": False}, f)
        shutil.copytree(self.dir + "/data/zoo1", self.dir + "/backup", symlinks=True)
        self.edit("dataDir", "backup", sid=3)
        self.assertIn("zoo3 are kept", self.notice("up"))
        self.assertTrue(os.path.exists(self.dir + "/backup/log.db"))

    def test_a_file_that_was_taken_over_stays(self):
        self.dir = self.up(1)
        with open(self.dir + "/confs/zoo1.cfg") as f:
            text = "".join(f.readlines()[1:])
        with open(self.dir + "/confs/zoo1.cfg", "w") as f:
            f.write(text)
        self.ok(self.dir, "restart", "1", "--set", "maxClientCnxns=7")
        with open(self.dir + "/confs/zoo1.cfg") as f:
            self.assertEqual((f.read(), self.conf("zoo1")["maxClientCnxns"]), (text, "7"))


class Warnings(Case):
    def test_each_is_printed_once_with_its_origin(self):
        self.assertEqual(self.own("--set", "snapCont=5").count("--set snapCont"), 1)
        self.edit("tickTme", 5)
        notice = self.done(self.dir, "restart", "all", "--set", "maxClientCnxn=1")["notice"]
        self.assertCountEqual(re.findall(r"warning: (.*): unknown", notice), ["--set snapCont", "--set maxClientCnxn", "confs/zoo2.cfg:12: tickTme"])

        self.ok(self.dir, "down")
        self.assertIn("confs/zoo2.cfg:12: tickTme", self.notice("up", "--defaults"))

    def test_of_zkserver_start(self):
        with socket.create_server(("127.0.0.1", 0)) as busy:
            with open(self.folder + "/zoo.cfg", "w") as f:
                f.write(f"dataDir=data\nclientPort=0\ntickTme=5\nadmin.serverPort={busy.getsockname()[1]}\n")
            self.addCleanup(zkserver, "stop", "zoo.cfg", cwd=self.folder)
            status, _, err = zkserver("start", "zoo.cfg", cwd=self.folder)
        self.assertEqual(status, 0)
        self.assertRegex(err, r"\nwarning: zoo.cfg:3: tickTme.*\nwarning: .*admin.*\n$")


class Refusals(Case):
    def test_why_names_each_reason(self):
        self.dir = self.cluster()
        self.ok(self.dir, "up", "1", "--fast", "--set", "maxClientCnxns=3")
        host, port = self.status(self.dir)["connect"].rsplit(":", 1)

        def connect():
            s = socket.create_connection((host, int(port)), timeout=DEADLINE)
            self.addCleanup(s.close)
            return s

        ahead = connect()
        ahead.sendall(struct.pack(">iiqiqi", 45, 0, 0x4711, 10000, 0x123456, 16) + bytes(17))
        self.assertEqual(ahead.recv(1), b"")
        self.assertEqual([connect() for _ in range(4)][-1].recv(1), b"")

        wait_for("both refusals", lambda: [c["cause"] for c in self.objects(self.dir, "why")[0]["causes"]] == ["client-refused"] * 2)
        self.assertRegex(self.ok(self.dir, "why", "1"), "(?s)0x4711.*maxClientCnxns")
        self.assertIn("0x4711", self.ok(self.dir, "why", "0x123456"))
        self.assertIn("0x4711", self.ok(self.dir, "logs"))


class Options(Case):
    def again(self, *words):
        self.ok(self.dir, "down")
        return self.notice("up", *words)

    def test_kept_and_dropped(self):
        self.dir = self.cluster()
        self.assertEqual(self.notice("up", "2", "--fast", "--observers", "1"), "")
        self.assertRegex(self.again("3"), r"kept .*: --observers 1, --fast;")
        self.assertRegex(self.again("3", "--fast", "--tick", "1s"), r"dropped .*: --observers 1\n")
        self.assertEqual(self.again("3", "--fast", "--tick", "2s"), "")
        self.edit("maxClientCnxns", 7)
        self.assertRegex(self.again(), r"edits .*: maxClientCnxns=7;")

    def test_another_number_than_in_confs(self):
        self.assertIn("confs/", self.own("1", "--ports", "auto"))
        self.assertIn("confs/", self.notice("up"))
        self.assertIn("`up 1`", self.again())


class Remedies(Case):
    def why(self):
        return self.objects(self.dir, "why")[0]

    def fails(self, obstacle):
        self.assertEqual(self.pc(self.dir, "restart", "2")[0], 1)
        self.assertEqual(self.servers(self.dir)["zoo2"]["obstacle"], obstacle)

    def repair(self):
        why = self.why()
        self.assertEqual(len(why["remedies"]), len(self.objects(self.dir, "why", "2")[0]["remedies"]))
        advice.follow(why, self.env)
        self.assertTrue(self.why()["well"])

    def test_a_deleted_folder_needs_none(self):
        self.own()
        self.ok(self.dir, "cli", "create", "/a", "x")
        for words in (["restart", "2"], ["heal"], ["up"]):
            self.ok(self.dir, "kill", "2")
            shutil.rmtree(self.dir + "/data/zoo2")
            self.ok(self.dir, *words)
            self.assertIn('"/a"', self.ok(self.dir, "export", "-", "--server", "2"))

    def bad_setting(self, *options):
        self.own(*options)
        self.edit("initLimit", "often")
        self.fails("settings")
        why = self.why()
        self.assertEqual((why["remedies"], len(why["advice"])), ([], 1))
        self.assertRegex(why["causes"][0]["text"], r" confs/zoo2.cfg:\d+")
        self.edit("initLimit", 10)
        self.repair()

    def test_a_bad_setting(self):
        self.bad_setting()

    def test_a_bad_setting_after_an_option(self):
        self.bad_setting("--tick", "200ms")

    def test_a_resource_of_another_member(self):
        self.own()
        first = self.servers(self.dir)["zoo1"]
        os.symlink("zoo1", self.dir + "/data/link")
        shutil.copy(self.dir + "/confs/zoo2.cfg", self.dir + "/good")
        for key, value in (("dataDir", "./data/zoo1/"), ("dataLogDir", "data/link"), ("clientPort", first["client"].rsplit(":", 1)[1])):
            shutil.copy(self.dir + "/good", self.dir + "/confs/zoo2.cfg")
            self.edit(key, value)
            self.fails("settings")
            why = self.why()
            self.assertEqual(why["remedies"], [])
            self.assertRegex(why["causes"][0]["text"], "zoo1 .*confs.zoo1.cfg")
            self.assertRegex(self.pc(self.dir, "up", "--dry-run")[2], "zoo1 .*confs.zoo1.cfg")
        self.assertIn("[myid:2]", self.ok(self.dir, "logs", "down"))
        shutil.copy(self.dir + "/good", self.dir + "/confs/zoo2.cfg")
        self.repair()
        self.assertEqual(self.servers(self.dir)["zoo1"]["pid"], first["pid"])

    def test_another_identity(self):
        self.own()
        with open(self.dir + "/data/zoo2/myid", "w") as f:
            f.write("1\n")
        self.fails("folder")
        with open(self.dir + "/confs/zoo2.cfg", "w") as f:
            f.write(f"dataDir=data/alone\nclientPort={ports.take()}\n")
        self.fails("settings")

    def test_the_verbs_of_zkserver(self):
        self.own()
        pid = self.servers(self.dir)["zoo2"]["pid"]
        status, _, err = zkserver("restart", "confs/zoo2.cfg", cwd=self.dir)
        self.assertEqual((status, self.servers(self.dir)["zoo2"]["pid"]), (1, pid))
        self.assertRegex(err, "pseudo-cluster'? -C .* restart zoo2")

        self.assertEqual(zkserver("stop", "confs/zoo2.cfg", cwd=self.dir)[0], 0)
        wait_for("the exit", lambda: self.servers(self.dir)["zoo2"]["state"] == "down")
        self.assertEqual([c["cause"] for c in self.why()["causes"]], ["stopped"])
        if needs.LINUX.allows("the reserved ports"):  # on other systems, the ports of a stopped server are free, so it starts
            self.assertRegex(zkserver("start", "confs/zoo2.cfg", cwd=self.dir)[2], "pseudo-cluster'? -C .* restart zoo2")
        self.repair()

    def test_a_damaged_log(self):
        self.own()
        self.ok(self.dir, "stop", "2")
        with open(self.dir + "/data/zoo2/log.db", "w") as f:
            f.write("damaged" * 1000)
        self.fails("damaged")

        # Without a leader, an empty zoo2 could help to lose writes. So `heal` starts zoo3 first.
        self.ok(self.dir, "stop", "3")
        self.assertRegex("".join(self.why()["remedies"]), r"^(\S+|'.+') -C \S+ heal$")
        self.repair()

    def test_a_locked_folder(self):
        self.own()
        self.ok(self.dir, "stop", "2")
        with open(self.dir + "/other.cfg", "w") as f:
            f.write(f"initLimit=10\nsyncLimit=5\ndataDir=data/zoo2\nclientPort={ports.take()}\nadmin.enableServer=false\n")
            f.writelines(f"server.{i}=127.0.0.1:{ports.take()}:{ports.take()}\n" for i in (1, 2, 3))
        self.addCleanup(zkserver, "stop", "other.cfg", cwd=self.dir)
        self.assertEqual(zkserver("start", "other.cfg", cwd=self.dir)[0], 0)
        self.fails("locked")
        self.assertEqual(self.pc(self.dir, "lose-data", "2")[0], 1)
        self.assertTrue(os.path.exists(self.dir + "/data/zoo2/log.db"))
        self.repair()


class Suspended(launcher_case.Case):
    @harness.slow
    def test_ps_lists_the_other_clusters(self):
        frozen, other = self.up(1, "a"), self.up(1, "b")
        supervisor = self.status(frozen)["supervisor"]
        os.kill(supervisor, signal.SIGSTOP)
        self.addCleanup(os.kill, supervisor, signal.SIGCONT)
        status, out, err = self.pc(None, "ps")
        self.assertEqual((status, other in out, frozen in err), (0, True, True))
