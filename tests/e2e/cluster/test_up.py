"""Tests `up`. test_up_files.py and test_up_layouts.py start it with the user's own files."""
import contextlib
import fcntl
import glob
import json
import os
import re
import shlex
import shutil
import subprocess

import harness
import needs
from ensemble import program, wait_for
from everyday_case import ROOT, Case, read
from zkserver_case import alive


class Up(Case):
    def test_three_servers_start_from_the_shipped_confs(self):
        folder = self.checkout()

        cluster = self.done(folder, "up", "3")

        self.assertEqual([(s["cfg"], s["role"], s["epoch"]) for s in cluster["servers"]],
                         [("confs/zoo1.cfg", "follower", 1), ("confs/zoo2.cfg", "follower", 1), ("confs/zoo3.cfg", "leader", 1)])
        self.assertEqual(len({s["pid"] for s in cluster["servers"]}), 3)
        self.assertEqual([read(folder, f"data/zoo{i}/myid").strip() for i in (1, 2, 3)], ["1", "2", "3"])
        self.write_and_read(folder)

    def test_up_prints_the_table_and_serves(self):
        folder = self.up(3)
        rows = re.findall(r"(?m)^  (\d)   (\w+) +(\w+) +(127\.0\.0\.1:\d+) +(\d+) +(\d+) +(\d+) +(0x[0-9a-f]+)$", self.out)
        self.assertEqual([r[0] for r in rows], ["1", "2", "3"])
        self.assertEqual(sorted(r[1] for r in rows), ["follower", "follower", "leader"])
        self.assertEqual({r[2] for r in rows}, {"serving"})
        for r in rows:
            self.assertTrue(alive(int(r[6])))
        connect = self.status(folder)["connect"]
        self.assertEqual(connect, ",".join(r[3] for r in rows))
        self.assertIn(" %s\n" % connect, self.out)
        zk = self.kazoo(connect)
        zk.create("/up", b"yes")
        self.assertEqual(zk.get("/up")[0], b"yes")

    @harness.slow
    def test_sizes(self):
        for n in (1, 2, 5):
            folder = self.up(n, "c%d" % n)
            servers = self.servers(folder)
            self.assertEqual(len(servers), n)
            self.assertEqual({s["state"] for s in servers.values()}, {"serving"})
            self.write_and_read(folder)
            self.ok(folder, "down")

    def test_up_starts_what_is_down(self):
        folder = self.up(3)
        self.ok(folder, "kill", "follower")
        out = self.ok(folder, "up")
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"}, out)

    def test_up_can_be_repeated_with_the_same_options(self):
        folder = self.fast()
        self.ok(folder, "kill", "1")
        self.assertEqual(self.pc(folder, "up", "3", "--fast")[0], 1)
        self.fast()
        self.assertEqual(self.states(folder), ["serving"] * 3)

    @needs.PROC.required
    def test_up_waits_while_another_command_probes_the_lock(self):
        folder = self.cluster()
        lock = os.path.join(os.path.realpath(folder), "run", "supervisor.pid")
        os.makedirs(os.path.dirname(lock), mode=0o700)

        def opened_by_a_supervisor():
            # The supervisor waits only 10 s, so the descriptors of other processes are not read.
            for process in glob.glob("/proc/[0-9]*"):
                with contextlib.suppress(OSError):
                    if os.path.samefile(process + "/cwd", folder) and lock in map(os.readlink, glob.glob(process + "/fd/*")):
                        return True
            return False
        with open(lock, "w") as probe:
            fcntl.flock(probe, fcntl.LOCK_SH)
            up = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "up", "1"], env=self.env, text=True, stdout=subprocess.DEVNULL,
                                  stderr=subprocess.PIPE)
            wait_for("the supervisor to open its lock", lambda: up.poll() is not None or opened_by_a_supervisor())
        _, err = up.communicate(timeout=self.limit)
        self.assertEqual(up.returncode, 0, err)

    @harness.slow
    def test_the_supervisor_has_released_the_folder_after_a_failed_up_and_after_down(self):
        folder = self.cluster()
        self.replace_server("exit 2\n")
        for _ in range(10):
            self.assertEqual(self.pc(folder, "up", "3")[0], 1)
            self.assertEqual(read(folder, "run/supervisor.pid"), "")
            self.ok(folder, "up", "--no-start")
            self.ok(folder, "down")
            self.assertEqual(read(folder, "run/supervisor.pid"), "")

    def test_two_clusters_side_by_side(self):
        one, two = self.up(3, "one"), self.up(3, "two")
        ports = [set(s[k] for s in self.servers(f).values() for k in ("client", "quorum", "election")) for f in (one, two)]
        self.assertEqual(ports[0] & ports[1], set())
        zks = [self.kazoo(self.status(f)["connect"]) for f in (one, two)]
        zks[0].create("/only-in-one")
        self.assertIsNone(zks[1].exists("/only-in-one"))
        self.ok(one, "down")
        self.write_and_read(two)

    def test_names_make_clusters_of_their_own(self):
        for name in ("red", "blue"):
            self.addCleanup(self.pc, None, "--name", name, "down")
            self.ok(None, "--name", name, "up", "1")
        pids = [json.loads(self.ok(None, "--name", name, "status", "--json"))["servers"][0]["pid"] for name in ("red", "blue")]
        self.assertNotEqual(pids[0], pids[1])

    def test_a_server_that_is_a_link(self):
        """Like in the static program, one file has several names and checks by which one it is called."""
        both, link = os.path.join(self.folder, "both"), os.path.join(self.folder, "zkserver")
        with open(both, "w") as f:
            f.write('#!/bin/sh\ncase $0 in */zkserver) exec "%s" "$@" ;; esac\nexit 2\n' % program("zkserver"))
        os.chmod(both, 0o755)
        os.symlink("both", link)
        for named in link, "./zkserver":
            self.env["PSEUDO_CLUSTER_ZKSERVER"] = named
            self.ok(self.up(1), "down")

    def test_a_server_that_does_not_fork_for_others(self):
        """A server that is executed for each member, as on systems without subreapers."""
        plain = os.path.join(self.folder, "zkserver")
        with open(plain, "w") as f:
            f.write('#!/bin/sh\nunset PSEUDO_CLUSTER_FORKS\nexec "%s" "$@"\n' % program("zkserver"))
        os.chmod(plain, 0o755)
        self.env["PSEUDO_CLUSTER_ZKSERVER"] = plain
        folder = self.up(3)
        self.assertEqual({s["state"] for s in self.status(folder)["servers"]}, {"serving"})


class Options(Case):
    def test_the_number_as_an_option(self):
        folder = self.cluster()
        self.assertEqual(len(self.objects(folder, "up", "-n", "5", "--dry-run")[0]["servers"]), 5)
        self.assertEqual(self.pc(folder, "up", "-n", "5", "3")[0], 2)

    def test_no_start(self):
        folder = self.cluster()
        self.assertEqual([s["pid"] for s in self.objects(folder, "up", "--no-start", "--fast")[0]["servers"]], [None] * 3)
        self.assertEqual(self.pc(folder, "up", "--no-start")[0], 1)
        self.assertEqual([s["serving"] for s in self.objects(folder, "up")[0]["servers"]], [True] * 3)

    def planned(self, *options):
        return [s["line"] for s in self.objects(self.folder, "up", "--dry-run", *options)[0]["settings"]]

    def test_set_wins_in_any_spelling_and_order(self):
        for option, line, key, value in [(["--fast"], " forceSync = yes ", "forceSync", "yes"), (["--fast"], r"force\u0053ync=yes", "forceSync", "yes"),
                                         (["--tick", "1s"], "tickTime\t=70", "tickTime", "70"),
                                         (["--reconfig"], "reconfigEnabled=false", "reconfigEnabled", "false"),
                                         (["--production"], "zookeeper.4lw.commands.whitelist=ruok", "whitelist", "ruok")]:
            for words in [*option, "--set", line], ["--set", line, *option]:
                self.assertEqual([s.split("=")[1] for s in self.planned(*words) if key in s], [value], words)

    def test_escapes_keep_their_meaning(self):
        line = r"a\:b=c\\d\ndataDir=\u00e9"
        self.assertIn(line, self.planned("--set", line))

    def test_managed_keys_in_any_spelling(self):
        for line in "dataDir = x", " server.1=a:1:2", "clientPort:1=", " # a=b", r"a=\u12":
            self.assertEqual(self.pc(self.folder, "up", "--dry-run", "--set", line)[0], 2, line)

    @harness.slow
    def test_options_keep_the_voters(self):
        folder = self.up(4)
        self.ok(folder, "remove", "2")
        self.ok(folder, "cli", "create", "/a", "kept")
        self.ok(folder, "down")
        for options, ids in [(["3", "--fast"], [1, 3, 4]), (["--engine", "zkserver"], [1, 3, 4]), (["--observers", "1"], [1, 3, 4, 5]),
                             (["--groups", "1:3,4"], [1, 3, 4]), (["4", "--fast"], [1, 2, 3, 4]), (["--defaults"], [1, 2, 3])]:
            self.assertEqual([s["id"] for s in self.objects(folder, "up", "--dry-run", *options)[0]["servers"]], ids, options)
        self.assertEqual(self.pc(folder, "up", "--weights", "2=3")[0], 2)

        servers = self.objects(folder, "up", "--fast")[0]["servers"]
        self.assertEqual([(s["id"], s["force_sync"]) for s in servers], [(1, False), (3, False), (4, False)])
        self.assertEqual(self.ok(folder, "cli", "get", "/a").strip(), "kept")

        self.ok(folder, "add", "--observer")
        self.ok(folder, "down")
        self.assertRegex(self.pc(folder, "up", "2")[2], "kept[^;]*--observers 1")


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
        pages = "".join(read(path) for path in [os.path.join(ROOT, "README.md"), *glob.glob(os.path.join(ROOT, "docs", "**", "*.md"), recursive=True)])
        commands = {line.strip().replace("@RELEASE", "") for line in re.findall(r"(?:pseudo-cluster |`)(up [-\d][^`#&|;>\n]*)", pages)}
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
        plan = json.loads(self.ok(folder, "--json", "up", "3", "--dry-run"))
        self.assertEqual([server["engine"] for server in plan["servers"]], ["zkserver", "zkserver", "apache"])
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
