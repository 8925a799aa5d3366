"""Tests the topology of an ensemble and how programs find it: observers, ticks, any line of zoo.cfg, and ports; ps, env and completion."""
import json
import os
import re
import shutil
import subprocess

import harness
import shells
import launcher_case
import needs
import wire
from ensemble import ports, program
from zkserver_case import alive


class Topology(launcher_case.Case):
    def conf(self, folder, sid=1):
        with open(os.path.join(folder, "confs", "zoo%d.cfg" % sid)) as f:
            return f.read()

    def test_observers_follow_and_do_not_vote(self):
        folder = self.cluster()
        out = self.ok(folder, "up", "3", "--observers", "2")
        self.assertIn("5 servers up", out)
        roles = [s["role"] for s in self.servers(folder).values()]
        self.assertEqual(roles[3:], ["observer", "observer"])
        status = self.status(folder)
        self.assertEqual([status["voters"], status["needed"]], [3, 2])
        zk = self.kazoo(self.servers(folder)["zoo5"]["client"])
        zk.create("/through-an-observer", b"x")
        self.assertEqual(self.kazoo(self.servers(folder)["zoo1"]["client"]).get("/through-an-observer")[0], b"x")
        # An ensemble of three voters tolerates the loss of one voter and of all observers, but not of two voters.
        self.ok(folder, "kill", "4,5")
        self.assertIsNotNone(self.status(folder)["leader"])
        self.ok(folder, "up")
        connect = self.status(folder)["connect"]
        self.keep_ports(folder)
        self.ok(folder, "down")
        # The settings are stored, including the ports.
        self.ok(folder, "up")
        self.assertEqual([s["role"] for s in self.servers(folder).values()][3:], ["observer", "observer"])
        self.assertEqual(self.status(folder)["connect"], connect)
        self.ok(folder, "reset")
        self.assertEqual([s["role"] for s in self.servers(folder).values()][3:], ["observer", "observer"])
        self.ok(folder, "down")
        self.ok(folder, "up", "3", "--observers", "0")
        self.assertEqual(len(self.servers(folder)), 3)

    @harness.slow
    def test_tick_and_any_line(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "200ms", "--set", "syncLimit=3", "--set", "maxClientCnxns=7",
                "--set", "extendedTypesEnabled=true")
        text = self.conf(folder)
        self.assertRegex(text, r"(?m)^tickTime=200$")
        self.assertEqual(re.findall(r"(?m)^syncLimit=(.*)$", text), ["3"])
        address = self.servers(folder)["zoo2"]["client"].rsplit(":", 1)
        c = self.conn((address[0], int(address[1])), timeout=1)
        self.assertEqual(c.session.timeout, 400) # at least two ticks
        c.ok(21, wire.create("/ttl", b"", 5) + wire.q(60000))
        self.assertEqual(self.done(folder, "isolate", "leader")["notice_ms"], 600)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertRegex(self.conf(folder), r"(?m)^maxClientCnxns=7$")

    def serving(self, folder):
        return self.status(folder)["leader"] is not None

    @harness.slow
    def test_groups_decide(self):
        folder = self.cluster()
        self.ok(folder, "up", "9", "--groups", "1:2:3,4:5:6,7:8:9", "--tick", "200ms")
        self.assertRegex(self.conf(folder, 5), r"(?m)^group\.2=4:5:6$")
        zk = self.kazoo(self.status(folder)["connect"])
        zk.create("/all", b"x")
        text = zk.get("/zookeeper/config")[0].decode()
        self.assertIn("group.3=7:8:9\nweight.1=1\n", text)
        # A whole group can fail, and one more server of each other group.
        self.ok(folder, "kill", "7,8,9,1,4")
        self.assertTrue(self.serving(folder))
        zk.retry(zk.create, "/four-of-nine", b"x")
        # Six of nine servers run, but two groups have only one each: there is no quorum, and clients get no response to writes.
        self.ok(folder, "restart", "7,8,9,4")
        self.ok(folder, "wait", "serving")
        self.assertEqual(self.done(folder, "kill", "2,4,5")["outcome"], "no-quorum")
        status = self.status(folder)
        self.assertEqual((status["running"], status["voters"], status["needed"]), (5, 9, None))
        self.assertEqual([status["quorum"][k] for k in ("counted", "all", "running", "needed")], ["groups", 3, 1, 2])
        self.assertEqual([g["running"] for g in status["quorum"]["groups"]], [1, 1, 3])
        self.assertIsNone(status["leader"])
        nobody = harness.kazoo.client.KazooClient(hosts=status["connect"], timeout=1.0)
        self.addCleanup(harness.end_kazoo, nobody)
        self.assertRaises(harness.KazooTimeoutError, nobody.start, timeout=1)
        why = self.objects(folder, "why")[0]
        self.assertIn("group", [c["cause"] for c in why["causes"]])
        self.ok(folder, *re.search(r" (restart \d)$", why["remedies"][0]).group(1).split())
        self.ok(folder, "wait", "serving")
        self.assertEqual(self.kazoo(self.status(folder)["connect"]).get("/four-of-nine")[0], b"x")
        self.ok(folder, "down")
        # Two servers of each of two groups have all acknowledged writes. The others may lack some, although they are more.
        self.ok(folder, "save", "whole")
        for sid in (2, 3, 4, 5):
            shutil.rmtree(os.path.join(folder, "data", "zoo%d" % sid))
        self.assertNotEqual(self.pc(folder, "save", "part")[0], 0)

    @harness.slow
    def test_weights_decide(self):
        folder = self.cluster()
        self.ok(folder, "up", "5", "--weights", "3,1,1,1,0", "--observers", "1", "--tick", "200ms")
        self.assertNotEqual(self.leader(folder)["id"], 5)
        end = self.done(folder, "kill", "1")
        self.assertEqual([end["quorum"][k] for k in ("counted", "all", "running", "needed")], ["weight", 6, 3, 4])
        self.assertEqual(end["outcome"], "no-quorum")
        self.ok(folder, "restart", "1")
        self.ok(folder, "wait", "serving")
        self.ok(folder, "kill", "2,3,5,6")
        self.assertTrue(self.serving(folder)) # two of five
        self.write_and_read(folder)
        self.ok(folder, "up")
        self.ok(folder, "isolate", "1")
        self.assertEqual(self.status(folder)["quorum"]["joined"], 3)
        self.ok(folder, "heal")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual([s.get("weight") for s in self.status(folder)["servers"]], [3, 1, 1, 1, 0, None])
        for args in (("3", "--groups", "1:2"), ("3", "--groups", "1:2:3:4"), ("3", "--weights", "0,0,0"), ("3", "--groups", "x"),
                     ("3", "--weights", "1,1,1,1"), ("3", "--set", "group.1=1:2:3")):
            self.ok(folder, "down")
            self.assertEqual(self.pc(folder, "up", *args)[0], 2, args)

    @harness.peers
    def test_groups_of_apaches(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "4", "--engine", "apache:2", "--groups", "1:2,3,4", "--tick", "200ms")
        self.write_and_read(folder)
        self.ok(folder, "kill", "1,2")
        self.write_and_read(folder)
        self.assertEqual(self.done(folder, "kill", "4")["quorum"]["running"], 1)
        self.assertFalse(self.serving(folder))

    def test_what_makes_no_sense_is_refused(self):
        folder = self.cluster()
        for args, code in ((("--observers", "x"), 2), (("--tick", "0"), 2), (("--set", "x"), 2), (("--set", "dataDir=/x"), 2),
                           (("--set", "server.1=a:1:2"), 2), (("--ports", "99999"), 2), (("--set", "tickTime=no"), 1),
                           (("1", "--observers", "1"), 2), (("60", "--observers", "60"), 2)):
            status, out, err = self.pc(folder, "up", *args)
            self.assertEqual(status, code, "%s: %s%s" % (args, out, err))
            self.assertNotEqual(err.strip(), "")
        self.ok(folder, "up", "1", "--set", "tickTime=1000")
        self.assertEqual(self.pc(folder, "up", "--tick", "1s")[0], 1)
        other = self.cluster("own")
        shutil.copytree(os.path.join(folder, "confs"), os.path.join(other, "confs"))
        with open(os.path.join(other, "confs", "zoo1.cfg")) as f:
            text = f.read().split("\n", 1)[1]
        with open(os.path.join(other, "confs", "zoo1.cfg"), "w") as f:
            f.write(re.sub("clientPort=.*", "clientPort=%d" % ports.take(), text))
        status, out, err = self.pc(other, "up", "1", "--weights", "1,1")
        self.assertEqual(status, 2, out + err)
        self.ok(other, "up", "1")

    @harness.slow
    def test_ports(self):
        folder = self.cluster()
        base = ports.take_scheme(3)
        self.ok(folder, "up", "3", "--ports", str(base))
        servers = self.servers(folder)
        self.assertEqual([s["client"] for s in servers.values()], ["127.0.0.1:%d" % (base + i) for i in (1, 2, 3)])
        self.assertEqual([s["quorum"] for s in servers.values()], [base + 100 + i for i in (1, 2, 3)])
        self.assertEqual([s["election"] for s in servers.values()], [base + 200 + i for i in (1, 2, 3)])
        self.ok(folder, "down")
        self.ok(folder, "up", "3", "--ports", "auto")
        self.write_and_read(folder)

    def up_at_port(self, folder, *args):
        """Starts a cluster with --port, and returns that port. The ten following ports are reserved for the other servers."""
        first = ports.take(range(11))
        self.ok(folder, "up", *args, "--port", str(first))
        return first

    def client_ports(self, folder):
        return [int(s["client"].rsplit(":", 1)[1]) for s in self.servers(folder).values()]

    def test_port_step(self):
        folder = self.cluster()
        first = self.up_at_port(folder, "2", "--port-step", "10")
        self.ok(folder, "down")
        self.assertIn("--port-step 10", self.pc(folder, "up")[2])
        self.assertEqual(self.client_ports(folder), [first, first + 10])
        for wrong in (["--port-step", "10"], ["--port", "65000", "--port-step", "300"]):
            self.assertEqual(self.pc(self.cluster("other"), "up", "3", *wrong)[0], 2)

    @harness.slow
    def test_port_is_that_of_the_first_server(self):
        folder = self.cluster()
        first = self.up_at_port(folder, "3")
        self.assertEqual(self.client_ports(folder), [first, first + 1, first + 2])
        self.kazoo("localhost:%d" % first).create("/here")
        self.assertEqual(self.pc(self.cluster("other"), "up", "1", "--port", str(first))[0], 6)
        port = ports.take()
        self.assertEqual(self.ok(None, "run", "-q", "-n", "1", "--port", str(port), "--", "printenv", "ZOOKEEPER_CONNECT"), "127.0.0.1:%d\n" % port)
        for wrong in (["--port", "0"], ["--port", "auto"], ["--port", "65535"], ["--port", "2181", "--ports", "2181"]):
            self.assertEqual(self.pc(self.cluster("wrong"), "up", "3", *wrong)[0], 2, wrong)

    def test_port_with_own_configurations(self):
        folder = self.up(1)
        own = self.client_ports(folder)
        self.ok(folder, "down")
        text = self.conf(folder).split("\n", 1)[1]  # without the first line, the file belongs to the user
        with open(os.path.join(folder, "confs", "zoo1.cfg"), "w") as f:
            f.write(text)
        first = self.up_at_port(folder)
        self.assertEqual(self.client_ports(folder), [first])
        self.write_and_read(folder)
        self.assertEqual(self.conf(folder), text)
        self.ok(folder, "down")
        self.assertEqual(self.objects(folder, "up", "--dry-run")[0]["servers"][0]["client"], own[0])

    def test_clients_elsewhere(self):
        folder = self.cluster()
        self.assertEqual(self.pc(folder, "up", "1", "--listen", "no such place")[0], 2)
        self.ok(folder, "up", "1", "--listen", "0.0.0.0")
        self.assertIn("\nclientPortAddress=0.0.0.0\n", self.conf(folder))
        self.assertTrue(self.status(folder)["connect"].startswith("127.0.0.1:"))
        self.ok(folder, "down")
        self.ok(folder, "up")  # the setting is stored
        self.assertTrue(self.servers(folder)["zoo1"]["client"].startswith("0.0.0.0:"))
        self.write_and_read(folder)

    def test_cli_is_zkcli_here(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/a", "x")
        self.assertEqual(json.loads(self.ok(folder, "--json", "cli", "get", "/a"))["data"], "x")
        self.assertEqual(self.pc(folder, "cli", "get", "/b")[0], 1)
        self.assertEqual(self.pc(folder, "cli", "--nope")[0], 2)
        self.assertIn("pseudo-cluster cli", self.ok(folder, "cli", "--help"))
        self.assertEqual(self.pc(self.cluster("none"), "cli", "ls", "/")[0], 3)

    def test_a_misspelt_setting_causes_a_warning(self):
        for args in (("run", "-n", "1"), ("up", "1", "--dry-run")):
            command = ("--", "true") if args[0] == "run" else ()
            status, _, err = self.pc(None if command else self.folder, *args, "--set", "snapCont=5", *command)
            self.assertEqual(status, 0, err)
            self.assertIn("snapCount", err)
            self.assertNotIn("snapCount", self.pc(None if command else self.folder, *args, "--set", "snapCount=5", *command)[2])

    def test_run_takes_them(self):
        status, out, err = self.pc(None, "run", "-n", "3", "--observers", "1", "--tick", "100ms", "--", program("pseudo-cluster"),
                                   "status", "--json")
        self.assertEqual(status, 0, err)
        self.assertEqual([s["role"] for s in json.loads(out)["servers"]][3:], ["observer"])


class Finding(launcher_case.Case):
    @harness.slow
    def test_ps_finds_every_cluster(self):
        self.assertEqual(self.objects(None, "ps"), [])
        a, b = self.up(1, "a"), self.up(3, "b")
        self.addCleanup(self.pc, None, "--name", "named", "down")
        self.ok(None, "--name", "named", "up", "1")
        rows = [json.loads(line) for line in self.ok(None, "ps", "--json").splitlines()]
        self.assertEqual(len(rows), 3)
        self.assertEqual({os.path.realpath(a), os.path.realpath(b)} - {r["dir"] for r in rows}, set())
        text = self.ok(None, "ps")
        for row in rows:
            self.assertRegex(text, r"(?m)^  %s +\d \w+ \d +zoo\d +%d +%s +%s$" % (row["name"] if row["name"] == "named" else "-", row["supervisor"], row["connect"], row["dir"]))
        os.kill(rows[0]["supervisor"], 9)
        harness.wait_for("it to be gone", lambda: not alive(rows[0]["supervisor"]))
        self.assertEqual(len(self.ok(None, "ps", "--json").splitlines()), 2)
        inside = self.pc(None, "run", "-n", "1", "-q", "--", program("pseudo-cluster"), "ps", "--json")
        self.assertEqual(len(inside[1].splitlines()), 3)

    def test_env_sets_what_run_sets(self):
        folder = self.up(1)
        out = self.ok(folder, "env", "--shell", "sh")
        script = out + 'printf "%s\\n" "$ZOOKEEPER_CONNECT" "$ZK_HOSTS" "$ZOOKEEPER_HOSTS" "$PSEUDO_CLUSTER_DIR"'
        got = subprocess.run(["sh", "-c", script], capture_output=True, text=True).stdout.splitlines()
        connect = self.status(folder)["connect"]
        self.assertEqual(got[:3], [connect] * 3)
        self.assertTrue(os.path.samefile(got[3], folder))
        self.assertIn("set -gx ZOOKEEPER_CONNECT '%s';\n" % connect, self.ok(folder, "env", "--shell", "/usr/bin/fish"))
        self.assertEqual(json.loads(self.ok(folder, "env", "--json"))["ZK_HOSTS"], connect)
        self.ok(folder, "down")
        self.assertEqual(self.pc(folder, "env")[0], 3)

    def by_fish(self, line):
        done = subprocess.run(["fish", "-N", "-c", self.ok(None, "completion", "fish") + "\ncomplete -C $argv[1]", line], capture_output=True,
                              text=True, env=self.env, check=False)
        self.assertEqual(done.stderr, "")
        return [offer.split("\t")[0].split("=")[-1] for offer in done.stdout.splitlines()]

    def complete(self, *words):
        """Returns the completions of bash for the last word."""
        script = self.ok(None, "completion", "bash") + \
            "COMP_LINE='%s'; COMP_POINT=${#COMP_LINE}; COMP_WORDS=(%s); COMP_CWORD=%d\n" \
            '_pseudo_cluster; printf "%%s\\n" "${COMPREPLY[@]}"' \
            % (" ".join(words).replace(" = ", "="), " ".join("'%s'" % w for w in words), len(words) - 1)
        done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, env=self.env)
        self.assertEqual(done.stderr, "")
        return done.stdout.split()

    @harness.slow
    def test_completion_knows_what_there_is(self):
        if not shutil.which("bash"):
            self.skipTest("there is no bash")
        self.addCleanup(self.pc, None, "--name", "named", "down")
        self.ok(None, "--name", "named", "up", "1")
        self.ok(None, "--name", "named", "save", "base")
        self.ok(None, "--name", "named", "cli", "create", "/apples")
        folder, me = self.up(1), program("pseudo-cluster")
        zsh = needs.program("zsh").allows("zsh") and shells.Zsh(self.folder, "_pseudo-cluster", self.ok(None, "completion", "zsh"), self.env)
        if zsh:
            self.addCleanup(zsh.close)
        for words, offered in ((("--name", ""), ["named"]), (("--name", "=", "na"), ["named"]), (("--name", "named", "reset", ""), ["base"]),
                               (("--name", "=", "named", "reset", "b"), ["base"]), (("-C", folder, "kill", "zoo"), ["zoo1"]),
                               (("up", "--engine", "a"), ["apache"]), (("up", "--engine", "=", "a"), ["apache"]),
                               (("--name", "named", "cli", "ls", "/a"), ["/apples"]), (("disk", "1", "f"), ["full"]),
                               (("--name", "=", "named", "stat"), ["status"]), (("-C", folder, "kill", "--po"), ["--power-loss"])):
            self.assertEqual(self.complete(me, *words), offered, words)
            line = " ".join((me, *words)).replace(" = ", "=")
            if needs.program("fish").allows("fish"):
                self.assertEqual(self.by_fish(line), offered, words)
            if zsh:
                self.assertEqual(zsh.offers(line), offered, words)
        self.assertEqual(self.ok(None, "completion", "--values", "pseudo-cluster wait l"), "serving\nleader\nrole\nread-only\nznode\nchildren\n")

    @harness.slow
    def test_completion_knows_every_verb_and_its_options(self):
        if not shutil.which("bash"):
            self.skipTest("there is no bash")
        verbs = [o["name"] for o in self.objects(None, "help")]
        self.assertGreater(len(verbs), 25)
        self.assertEqual(set(self.complete("pseudo-cluster", "")) - {"-C", "--name", "--json", "--help"}, set(verbs))
        self.assertEqual(self.complete("pseudo-cluster", "rese"), ["reset"])
        self.assertEqual(self.complete("pseudo-cluster", "-C", "/x", "log", "--se"), ["--session", "--server"])
        self.assertEqual(self.complete(program("pseudo-cluster"), "kill", "lea"), ["leader"])
        for verb, offered in (("kill", ["next-leader"]), ("pause", ["next-leader"]), ("isolate", ["next-leader"]), ("stop", [])):
            self.assertEqual(self.complete(program("pseudo-cluster"), verb, "next-l"), offered, verb)
        self.assertIn("--observers", self.complete("pseudo-cluster", "up", "--"))
        for shell in ("zsh", "fish"):
            text = self.ok(None, "completion", shell)
            for verb in verbs:
                self.assertIn(verb, text)
            if needs.program(shell).allows("the syntax for " + shell):
                subprocess.run([shell, "-n"], input=text, text=True, check=True)
        names = self.ok(None, "completion", "--names", "pseudo-cluster kill --p")
        self.assertRegex(names, r"(?m)^--power-loss\t\w+")
        self.assertEqual(self.pc(None, "completion", "--names", "pseudo-cluster import ")[0], 4, "a file is expected")
        self.assertEqual(self.pc(None, "completion", "csh")[0], 2)
