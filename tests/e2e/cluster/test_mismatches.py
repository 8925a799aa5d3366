"""Tests the messages about parts that are valid but do not belong together: configurations, ids, attached servers and ports."""
import os
import re
import shutil
import subprocess

import attach_case
import harness
import launcher_case
from ensemble import program, wait_for


def lines(ids=(1, 2, 3), base=2880):
    return "".join("server.%d=127.0.0.1:%d:%d\n" % (i, base + i, base + 1000 + i) for i in ids)


class OwnConfs(launcher_case.Case):
    def write(self, lists):
        """Writes confs/zooN.cfg with these lists of servers, by id. Only plans use their ports."""
        self.mine = self.cluster("mine")
        shutil.rmtree(os.path.join(self.mine, "confs"), ignore_errors=True)
        os.makedirs(os.path.join(self.mine, "confs"))
        for sid, text in lists.items():
            with open(os.path.join(self.mine, "confs", "zoo%d.cfg" % sid), "w") as f:
                f.write("tickTime=500\ninitLimit=10\nsyncLimit=5\ndataDir=data/zoo%d\nclientPort=%d\n%s" % (sid, 2190 + sid, text))

    @harness.slow
    def test_the_odd_one_is_named(self):
        same = {1: lines(), 2: lines(), 3: lines()}
        for lists, message in (({**same, 3: ""}, "zoo3.cfg does not belong.*standalone"),
                               ({**same, 1: ""}, "zoo1.cfg does not belong.*standalone"),
                               ({**same, 2: lines(base=2890)}, "zoo2.cfg does not belong.*server.1 has other ports"),
                               ({**same, 1: lines((1, 2))}, "zoo1.cfg does not belong.*server.3 is missing"),
                               ({**same, 3: lines((1, 2, 3, 4))}, "zoo3.cfg does not belong.*server.4 is only in"),
                               ({**same, 3: lines().replace(":3882", ":3882:observer")}, "zoo3.cfg does not belong.*server.2 has another role"),
                               ({**same, 3: lines() + "clientPort=2192\n"}, "zoo3.cfg: zoo2 has the same client port"),
                               ({**same, 3: lines() + "dataDir=data/zoo1\n"}, "zoo3.cfg: zoo1 has the same dataDir"),
                               ({**same, 3: lines() + "clientPort=3882\n"}, "zoo3.cfg: the client port 3882 is the election port of zoo2"),
                               ({**same, 3: lines() + "dataLogDir=data/zoo1\n", 1: lines() + "dataLogDir=log\n"},
                                "zoo3.cfg: the dataLogDir data/zoo1 is the dataDir of zoo1"),
                               ({1: "", 2: "", 3: ""}, "no configuration in confs/ lists other servers"),
                               ({2: lines(), 3: lines()}, "zoo1.cfg is missing"),
                               ({1: lines(), 3: lines()}, "zoo2.cfg is missing"),
                               ({i: lines((1, 2, 4)) for i in (1, 2, 4)}, "server.4, but the ids must be 1 to 3"),
                               ({i: lines((11, 12, 13)) for i in (11, 12, 13)}, "server.11, but the ids must be 1 to 3")):
            self.write(lists)
            for args in (), ("3",):
                if args or lists.get(1) != lines((1, 2)):
                    status, out, err = self.pc(self.mine, "up", "--dry-run", *args)
                    self.assertEqual(status, 1, message + out + err)
                    self.assertRegex(" ".join(err.split()), message)

    def test_hosts_may_differ(self):
        self.write({i: lines().replace("%d=127.0.0.1" % i, "%d=0.0.0.0" % i) for i in (1, 2, 3)})
        plan = self.objects(self.mine, "up", "--dry-run")[0]
        self.assertEqual([f["action"] for f in plan["files"]], ["keep"] * 3)
        self.assertEqual(len(self.objects(self.mine, "up", "5", "--dry-run")[0]["servers"]), 5)

    def test_one_edited_file_is_kept(self):
        folder = self.up()
        self.ok(folder, "down")
        path = os.path.join(folder, "confs", "zoo2.cfg")
        with open(path) as f:
            edited = "".join(f.readlines()[1:]) + "snapCount=777\n"
        with open(path, "w") as f:
            f.write(edited)
        plan = self.objects(folder, "up", "--dry-run")[0]
        self.assertEqual([f["action"] for f in plan["files"] if f["path"].endswith("confs/zoo2.cfg")], ["keep"])


class Ids(launcher_case.Case):
    def test_a_copied_myid_is_named(self):
        ens = self.ensemble(3)
        ens[2].start()
        wait_for("zoo2 to open its ports", lambda: ens[2].word("ruok") == "imok")
        with open(os.path.join(ens[3].folder, "myid"), "w") as f:
            f.write("2\n")
        done = subprocess.run([program("zkserver"), "start-foreground", ens[3].cfg], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=60)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout, r"server\.2, because .*myid contains 2")


class Attached(attach_case.Case):
    def verdict(self, members):
        """Attaches to the servers, and returns the causes of `why` by server when all of them serve."""
        folder = self.attach(",".join(m.hosts for m in members))
        wait_for("all servers to serve", lambda: all(s["serving"] for s in self.status(folder)["servers"]))
        why = self.objects(folder, "why")[0]
        self.assertFalse(why["well"])
        self.assertIn(why["summary"], self.ok(folder, "status").splitlines()[0])
        self.assertFalse(self.objects(folder, "why", str(why["causes"][0]["server"]))[0]["well"])
        return {c["server"]: c["cause"] for c in why["causes"]}

    def test_a_member_that_runs_alone(self):
        ens, alone = self.foreign(3), self.foreign(1)
        self.assertEqual(list(self.verdict(ens.members + alone.members).values()), ["standalone"])

    @harness.slow
    def test_a_member_of_another_ensemble(self):
        ens, other = self.foreign(3), self.foreign(4)
        self.assertEqual(self.verdict(ens.members + [other[4]]), {4: "other-ensemble"})

    def test_two_leaders_that_do_not_answer_conf(self):
        one, other = (self.foreign(2, options={"4lw.commands.whitelist": "srvr"}) for _ in range(2))
        self.assertEqual(self.verdict([one.leader(), other.leader()]), {1: "two-leaders", 2: "two-leaders"})

    def test_connect_strings(self):
        hosts = self.fake(lambda word: b"").hosts
        for text, cause in (("%s/kafka,%s/kafka", "chroot"), ("zk://%s,%s/kafka", "scheme"), ("%s;%s", "semicolons")):
            for command in ("attach",), ("up", "--dry-run", "--like"):
                status, _, err = self.pc(self.cluster("a"), *command, text % (hosts, hosts))
                self.assertEqual(status, 2, err)
                self.assertIn(cause, err)


class Ports(launcher_case.Case):
    @harness.slow
    def test_the_shell_names_the_kind_of_a_port(self):
        secure = self.objects(self.cluster("secure"), "up", "1", "--tls=required")[0]["servers"][0]
        folder = self.up()
        leader = self.leader(folder)
        other = next(s for s in self.status(folder)["servers"] if s["role"] == "follower")
        lonely = self.ensemble(3)[1]
        lonely.start()
        wait_for("the port to open", lambda: lonely.word("ruok") == "imok")
        rows = ((secure["client"], "is for TLS"), (re.search("//([^/]*)", leader["admin"])[1], "is for HTTP"),
                ("127.0.0.1:%d" % leader["quorum"], "other servers"), ("127.0.0.1:%d" % other["quorum"], "other servers"),
                ("127.0.0.1:%d" % leader["election"], "other servers"), (lonely.hosts, "does not serve requests yet"))
        shells = [subprocess.Popen([program("zkcli"), "-timeout", "2000", "-server", address, "ls", "/"], stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=self.env) for address, _ in rows]
        for (_, kind), out in zip(rows, [shell.communicate(timeout=60)[0] for shell in shells], strict=False):
            self.assertIn(kind, " ".join(out.split()))
