"""Tests what users do first: options beside the shipped confs/, another number of servers, timers, remedies and cleaning up."""
import contextlib
import glob
import os
import re
import shlex
import shutil
import socket
import sqlite3

import advice
import harness
import launcher_case
from ensemble import DEADLINE, ports, wait_for

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")


def read(*path):
    with open(os.path.join(*path)) as f:
        return f.read()


class Case(launcher_case.Case):
    def checkout(self, more=""):
        """Returns a folder with the shipped configurations, on ports that no other test uses."""
        folder, taken = self.cluster("checkout"), {}
        os.mkdir(os.path.join(folder, "confs"))
        for name in ("zoo1.cfg", "zoo2.cfg", "zoo3.cfg"):
            text = re.sub(r"\b(218\d|[23]66\d)\b", lambda m: taken.setdefault(m[0], str(ports.take())), read(ROOT, "confs", name))
            with open(os.path.join(folder, "confs", name), "w") as f:
                f.write(text + more.replace("$N", name[3]))
        return folder

    def own_files(self, folder):
        return {path: read(path) for path in glob.glob(os.path.join(folder, "confs", "*"))}

    def settings(self, folder, name="zoo1"):
        """Returns the settings that the running server reports."""
        host, port = self.servers(folder)[name]["client"].rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=DEADLINE) as s, s.makefile() as answer:
            s.sendall(b"conf")
            return dict(line.split("=", 1) for line in answer.read().splitlines() if "=" in line)

    def znodes(self, folder):
        return set(self.kazoo(self.status(folder)["connect"]).get_children("/")) - {"zookeeper"}

    def repair(self, folder, *about):
        """Pastes the remedies of `why` into a shell, and checks that they have helped."""
        why = self.objects(folder, "why", *about)[0]
        if why["remedies"]:
            advice.follow(why, self.env)
        self.assertTrue(self.objects(folder, "why")[0]["well"])


class BesideConfs(Case):
    @harness.slow
    def test_the_examples_and_remedies_of_the_manual(self):
        folder = self.checkout()
        before = self.own_files(folder)
        commands = re.findall(r"^  pseudo-cluster (up[^#\n]*)", self.ok(None, "help", "up"), re.M)
        commands += re.findall(r"`(up --[^`]*)`", read(ROOT, "docs", "troubleshooting.md"))
        self.assertGreater(len(commands), 6)
        os.symlink(os.path.join(folder, "confs"), os.path.join(self.folder, "conf"))  # for `up conf/`
        for command in commands:
            words = shlex.split(command)
            fixed_ports = ["--ports", "auto"] if "5" in words else []
            dry = ["--dry-run"] if "--pace" in words or "--listen" in words else []  # one is slow, and one accepts other machines
            self.ok(folder, *words, *fixed_ports, *dry)
            self.ok(folder, "down", "--clean")
        self.assertEqual(self.own_files(folder), before)
        self.assertEqual(os.listdir(folder), ["confs"])

    def test_each_page_starts_its_cluster_in_the_checkout(self):
        folder = self.checkout()
        pages = "".join(read(path) for path in [os.path.join(ROOT, "README.md"), *glob.glob(os.path.join(ROOT, "docs", "*.md"))])
        commands = {line.strip() for line in re.findall(r"(?:pseudo-cluster |`)(up [-\d][^`#&|;>\n]*)", pages)}
        complete = [c for c in commands if "--like" not in c and not c.endswith("--engine")]
        self.assertGreater(len(complete), 10)
        for command in complete:
            self.ok(folder, *shlex.split(command), "--dry-run")

    def test_kerberos(self):
        if not shutil.which("krb5kdc", path=os.environ["PATH"] + ":/usr/sbin"):
            self.skipTest("needs MIT Kerberos")
        folder = self.checkout()
        self.ok(folder, "up", "--fast", "--kerberos")
        self.assertIn("sasl", self.ok(folder, "cli", "whoami"))

    @harness.slow
    def test_options_replace_only_their_lines(self):
        folder = self.checkout("maxSessionTimeout=77000\nmaxClientCnxns=9\nzookeeper.forceSync=yes\n")
        own_port = re.search(r"clientPort=(\d+)", read(folder, "confs", "zoo1.cfg"))[1]
        expected = {"tickTime": "200", "maxClientCnxns": "0", "maxSessionTimeout": "77000", "clientPort": own_port}
        for options in ["3", "--tick", "200ms", "--set", "maxClientCnxns=0", "--fast"], []:
            status, _, err = self.pc(folder, "up", *options)
            self.assertEqual((status, "--defaults" in err), (0, not options))
            self.assertLessEqual(expected.items(), self.settings(folder).items())
            self.assertFalse(self.servers(folder)["zoo3"]["force_sync"])
            self.ok(folder, "down")

        # The options also reach a new member, and remain with the changed list.
        self.ok(folder, "up")
        self.ok(folder, "add")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertLessEqual(expected.items(), self.settings(folder).items())
        self.assertEqual(self.settings(folder, "zoo4")["tickTime"], "200")

        self.ok(folder, "down")
        self.assertEqual([s["cfg"] for s in self.objects(folder, "up", "--defaults")[0]["servers"]], [f"confs/zoo{i}.cfg" for i in (1, 2, 3)])
        self.assertEqual(self.settings(folder)["maxClientCnxns"], "9")

    def test_the_remedy_starts_the_same_servers(self):
        folder = self.checkout()
        self.ok(folder, "up", "2", "--fast", "--ports", "auto")
        self.ok(folder, "down")
        self.assertTrue(self.pc(folder, "status")[2].endswith(" up 2\n"))
        self.repair(folder)
        self.assertEqual(len(self.servers(folder)), 2)

    @harness.peers
    def test_apache_zookeeper_gets_the_options_and_stays_the_engine(self):
        self.need_apache()
        folder = self.checkout()
        self.ok(folder, "up", "--engine", "apache:1", "--tick", "500ms", "--timeout", "120s")
        self.ok(folder, "down")
        self.ok(folder, "up", "--timeout", "120s")
        self.assertEqual((self.servers(folder)["zoo3"]["engine"], self.settings(folder, "zoo3")["tickTime"]), ("apache", "500"))

    @harness.slow
    def test_each_option_has_its_effect(self):
        folder = self.checkout()
        own_port = re.search(r"clientPort=(\d+)", read(folder, "confs", "zoo1.cfg"))[1]
        for options, holds in (
                ("--ports auto", lambda c: own_port not in c["connect"]),
                ("--observers 1", lambda c: [s["role"] for s in c["servers"]][3:] == ["observer"] and own_port in c["connect"]),
                ("2 --observers 1", lambda c: [s["role"] for s in c["servers"]][2:] == ["observer"]),
                ("--weights 3,1,1", lambda c: [s["weight"] for s in c["servers"]] == [3, 1, 1]),
                ("--groups 1,2,3", lambda c: [s["group"] for s in c["servers"]] == [1, 2, 3]),
                ("--reconfig", lambda c: "server.3=" in self.ok(folder, "cli", "config") and "keep running" in self.ok(folder, "remove", "3")),
                ("--tls=required", lambda c: "secureClientPort=" + own_port in read(folder, c["servers"][0]["cfg"])),
                ("--sasl", lambda c: self.ok(folder, "cli", "create", "/secret", "x", "sasl:client:cdrwa") + self.ok(folder, "cli", "get", "/secret") == "x\n"),
                ("--production", lambda c: not self.settings(folder))):
            with self.subTest(options):
                self.addCleanup(self.pc, folder, "down")
                self.assertTrue(holds(self.objects(folder, "up", "--fast", *options.split())[0]))
                self.ok(folder, "cli", "ls", "/")
            self.ok(folder, "down")

    def test_stored_options_that_do_not_fit_are_dropped(self):
        folder = self.checkout()
        self.ok(folder, "up", "4", "--fast", "--ports", "auto", "--weights", "1,1,1,2", "--observers", "1")
        for words, roles in (["up"], 4), (["up", "1"], 1):
            self.ok(folder, "down")
            self.assertEqual(len(self.objects(folder, *words)[0]["servers"]), roles)


class OtherVoters(Case):
    def leave_zoo1_behind(self, folder):
        self.ok(folder, "kill", "1")
        self.ok(folder, "cli", "create", "/first")
        self.ok(folder, "down")

    @harness.slow
    def test_fewer_servers_and_more_again(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", "--set", "snapCount=2")
        self.leave_zoo1_behind(folder)
        self.assertIn("zoo1", self.pc(folder, "up", "1")[2])
        self.ok(folder, "cli", "create", "/second")
        self.ok(folder, "down")
        self.assertIn("data/zoo3.previous", self.pc(folder, "up", "3")[2])
        self.ok(folder, "kill", "1")
        self.assertEqual(self.znodes(folder), {"first", "second"})

    def test_a_server_that_is_behind_becomes_a_quorum(self):
        folder = self.checkout("dataLogDir=data/log$N\n")
        self.ok(folder, "up", "--fast")
        self.leave_zoo1_behind(folder)
        self.ok(folder, "up", "--fast", "--weights", "1,0,0")
        self.assertEqual(self.znodes(folder), {"first"})

    @harness.slow
    def test_a_change_in_the_log_does_not_undo_the_new_members(self):
        """After a kill, the log does not show that the removal was committed, so a server processes it again."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--reconfig")
        for words in ["remove", "1"], ["kill", "all"], ["down"], ["up", "4", "--timeout", "10s"], ["add"]:
            self.ok(folder, *words)
        self.assertEqual(re.findall(r"server\.(\d)", self.ok(folder, "cli", "config")), list("12345"))

    def test_no_previous_member_remains(self):
        folder = self.cluster()
        for words in ["up", "3", "--fast"], ["remove", "1"], ["cli", "create", "/first"], ["down"], ["up", "1"]:
            self.ok(folder, *words)
        self.assertEqual(self.znodes(folder), {"first"})

    def test_nothing_is_copied_without_need(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast")
        self.leave_zoo1_behind(folder)
        self.assertEqual(self.pc(folder, "up", "3", "--fast")[::2], (0, ""))

    @harness.slow
    def test_data_outside_the_folder_stay(self):
        outside = os.path.join(self.folder, "outside")
        folder = self.checkout(f"dataDir={outside}/$N\n")
        self.ok(folder, "up", "--fast")
        self.leave_zoo1_behind(folder)
        status, _, err = self.pc(folder, "up", "--weights", "1,0,0")
        self.assertEqual(status, 1)
        self.assertIn(outside + "/1", err)
        shutil.rmtree(outside + "/1")
        self.ok(folder, "up", "--weights", "1,0,0")
        self.assertEqual(self.znodes(folder), {"first"})
        self.assertEqual(self.done(folder, "down", "--clean")["kept"], ["confs", outside + "/1", outside + "/2", outside + "/3"])

    def test_a_refused_start_changes_nothing(self):
        folder = self.cluster()
        self.ok(folder, "up", "5", "--fast")
        self.ok(folder, "down")
        before = self.own_files(folder)
        self.assertEqual(self.pc(folder, "up", "1", "--set", "tickTime=often")[0], 1)
        self.assertEqual(self.own_files(folder), before)


class Commands(Case):
    def fast(self, *options):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", "--tick", "200ms", *options)
        return folder

    def states(self, folder):
        return [s["state"] for s in self.status(folder)["servers"]]

    def test_a_timer_reverts_only_what_remains(self):
        folder = self.fast()
        for fault, undo in ("kill", "restart"), ("pause", "resume"):
            self.ok(folder, fault, "1,2", "--for", "1s")
            self.pc(folder, undo, "1")
            pid = self.servers(folder)["zoo1"]["pid"]
            wait_for("the timer", lambda: self.states(folder) == ["serving"] * 3)
            self.assertEqual(self.servers(folder)["zoo1"]["pid"], pid)

    def test_a_timer_does_not_report_a_fault_that_has_ended(self):
        folder = self.fast()
        self.ok(folder, "slow", "1", "--delay", "1ms", "--for", "1s")
        self.ok(folder, "heal")
        self.ok(folder, "clock", "1", "+1s")
        self.ok(folder, "slow", "2", "--delay", "1ms", "--for", "1s")
        wait_for("the second timer", lambda: len(self.status(folder)["broken"]) == 1)
        healed = [e["targets"] for i in self.objects(folder, "timeline") for e in i["facts"] if e["fact"] == "fault" and e["verb"] == "heal"]
        self.assertEqual(healed, [[1], [2]])

    def test_up_can_be_repeated_with_the_same_options(self):
        folder = self.fast()
        self.ok(folder, "kill", "1")
        self.assertEqual(self.pc(folder, "up", "3", "--fast")[0], 1)
        self.fast()
        self.assertEqual(self.states(folder), ["serving"] * 3)

    def test_heal_brings_servers_back(self):
        folder = self.fast()
        self.ok(folder, "kill", "1")
        self.ok(folder, "pause", "2")
        self.assertTrue(self.ok(folder, "status").startswith("1 of 3 servers"))
        self.ok(folder, "slow", "3", "--delay", "1ms")
        self.assertRegex(self.ok(folder, "heal"), r"(?s) start 1\n.* resume 2\n")
        self.assertEqual(self.states(folder)[:2], ["down", "paused"])
        self.assertEqual(self.done(folder, "heal")["targets"], [1, 2])
        self.assertEqual(self.states(folder), ["serving"] * 3)
        self.assertEqual(self.done(folder, "heal")["outcome"], "nothing")

    @harness.slow
    def test_faults_that_change_during_a_pause(self):
        """After the pause, a follower reads the control messages and the messages of the leader in one loop iteration."""
        folder = self.fast()
        leader = self.servers(folder)["zoo%d" % self.status(folder)["leader"]]
        follower = str(leader["id"] % 3 + 1)
        client = self.kazoo(leader["client"])
        for _ in range(12):  # the server chooses at random which connection it reads first
            self.ok(folder, "pause", follower)
            self.ok(folder, "slow", "leader", "--delay", "1ms")
            self.ok(folder, "heal")
            client.create("/n", sequence=True)
            self.ok(folder, "resume", follower)
        self.assertEqual(self.states(folder), ["serving"] * 3)

    @harness.slow
    def test_reset_after_a_server_has_replaced_a_removed_one(self):
        folder = self.cluster()
        self.ok(folder, "up", "4", "--fast", "--ports", "auto")
        for command in "remove 4", "add", "cli create /a", "reset":
            self.ok(folder, *command.split())
        self.assertEqual((self.states(folder), self.znodes(folder)), (["serving"] * 4, set()))

    def test_a_wrong_verb_names_the_right_one(self):
        folder = self.fast()
        self.ok(folder, "stop", "zoo1")
        for wrong, right in (("revive zoo1", "`start TARGET`"), ("up zoo1", "`start zoo1`"), ("resume zoo1", "restart zoo1"), ("down zoo1", "`stop`"),
                             ("stop", "`down`")):
            status, _, err = self.pc(folder, *wrong.split())
            self.assertIn(status, (2, 4))
            self.assertIn(right, err)
        self.assertEqual(self.states(folder), ["down", "serving", "serving"])

    def test_every_fails_if_no_run_has_succeeded(self):
        folder = self.fast()
        self.assertEqual([self.pc(folder, "every", "--times", "2", "100ms", "kill", target)[0] for target in ("7", "1")], [4, 0])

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

    @harness.slow
    def test_why_reverts_a_setting_that_keeps_a_server_out(self):
        folder = self.fast("--tls")
        self.assertEqual(self.pc(folder, "restart", "all", "--rolling", "--set", "sslQuorum=true", "--timeout", "1s")[0], 5)
        self.repair(folder)

    def test_why_restores_the_previous_value(self):
        folder = self.fast("--set", "maxClientCnxns=7")
        self.assertEqual(self.pc(folder, "restart", "1", "--set", "maxClientCnxns=8", "--set", "sslQuorum=true")[0], 1)
        self.repair(folder, "zoo1")
        self.assertEqual(self.settings(folder)["maxClientCnxns"], "7")

    def test_why_reverts_a_setting_with_which_all_servers_have_exited(self):
        folder = self.fast()
        self.assertEqual(self.pc(folder, "restart", "all", "--set", "sslQuorum=true")[0], 1)
        self.repair(folder)

    def test_settings_that_no_server_accepts_are_not_reused(self):
        folder = self.cluster()
        self.assertEqual(self.pc(folder, "up", "3", "--set", "sslQuorum=true")[0], 1)
        self.repair(folder)

    @harness.slow
    def test_tls_between_the_servers_in_three_rolling_restarts(self):
        folder = self.fast("--tls")
        for setting in "portUnification=true", "sslQuorum=true", "portUnification=false":
            self.ok(folder, "restart", "all", "--rolling", "--set", setting)
        self.ok(folder, "add")
        self.ok(folder, "certificate", "4", "renewed", "--quorum")
        self.assertEqual(self.states(folder), ["serving"] * 4)

    def test_events_wait_while_the_log_cannot_be_written(self):
        folder = self.fast()
        self.ok(folder, "timeline")
        with contextlib.closing(sqlite3.connect(os.path.join(folder, "run", "events.db"), isolation_level=None)) as db:
            db.execute("begin immediate")
            self.ok(folder, "kill", "leader")
            why = self.objects(folder, "why")[0]
            self.assertIn("events.db", why["unknown"][0])
            self.assertEqual([c["cause"] for c in why["causes"]], ["down"])
        why = wait_for("the events", lambda: [w for w in self.objects(folder, "why") if not w["unknown"]])[0]
        self.assertEqual([c["cause"] for c in why["causes"]], ["killed"])
        self.ok(folder, "assert", "leader-changes", "=", "1")
