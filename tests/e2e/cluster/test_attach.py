"""Tests attach: monitoring an ensemble that was started without the launcher, without changing it."""
import json
import os
import re
import signal
import threading
import time

import ensemble
import harness
from ensemble import wait_for
from kazoo.security import make_digest_acl

from attach_case import Case, SECRET
from zkserver_case import alive

NOT_ALLOWED = b"%s is not executed because it is not in the whitelist.\n"


class Looking(Case):
    @harness.slow
    def test_all_that_only_asks_makes_no_transaction(self):
        ens = self.foreign(3, observers=1)
        before = self.zxids(ens)
        folder = self.attach(ens.hosts)
        self.assertNotIn("kill", self.out)
        status = self.status(folder)
        self.assertEqual([s["name"] for s in status["servers"]], self.names(ens))
        self.assertEqual([s["role"] for s in status["servers"]], [m.mode() for m in ens.members])
        self.assertEqual({(s["state"], s["engine"]) for s in status["servers"]},
                         {("serving", "apache" if self.engines else "zkserver")})
        self.assertEqual({s["pid"] for s in status["servers"]} | {s["quorum"] for s in status["servers"]}, {None})
        self.assertEqual((status["voters"], status["attached"], status["probe"]), (3, ens.hosts, False))
        watched = self.watch(folder, "--json")
        self.assertIn('"cluster"', watched())
        for verb in (["timeline"], ["why"], ["wait", "serving"], ["wait", "leader"], ["env"], ["ps"], ["status"],
                     ["assert", "serving", "=", "4"], ["assert", "running", "=", "4"],
                     ["assert", "outage", "=", "0s"], ["attach", ens.hosts]):
            self.ok(folder, *verb)
        wait_for("counters", lambda: all(s["sessions"] == 0 for s in self.status(folder)["servers"]))
        self.assertEqual(self.zxids(ens), before)
        self.assertIn(ens.hosts, self.ok(folder, "env"))
        self.assertIn(folder, self.ok(folder, "ps"))

    @harness.slow
    def test_a_healthy_ensemble(self):
        status = self.status(self.up(3, "original"))
        follower = next(s["client"] for s in status["servers"] if s["role"] == "follower")
        for name, addresses, summary in (("all", status["connect"], "leader of epoch 1 since before"), ("one", follower, "not among the attached servers")):
            folder = self.cluster(name)
            self.ok(folder, "attach", addresses)
            why = json.loads(self.ok(folder, "why", "--json"))
            self.assertTrue(why["well"], why)
            self.assertIn(summary, why["summary"])
            for condition in "leader", "serving":
                self.ok(folder, "wait", condition, "--timeout", "20s")

    @harness.slow
    def test_a_leader_that_is_killed(self):
        ens = self.foreign()
        folder = self.attach(ens.hosts)
        lines, facts = self.watch(folder, "--lines"), self.watch(folder, "--json")
        old = ens.leader()
        old.kill()
        wait_for("its loss in lines", lambda: re.search(r"(?m)^\S+ +%s +\S.*\(was leader\)$" % old.name,
                                                        lines()))
        ens.wait_serving()
        new = ens.leader()
        wait_for("the next one in lines", lambda: re.search(r"(?m)^\S+ +%s +\S" % new.name, lines()))
        self.ok(folder, "wait", "serving")
        told = [json.loads(line) for line in facts().splitlines()]
        lost = next(f for f in told if f["fact"] == "unreachable")
        self.assertEqual((lost["sid"], lost["role"]), (old.sid, "leader"))
        self.assertGreater(lost["within_us"], 0)
        self.assertIn(old.sid, [f["sid"] for f in told if f["fact"] == "unreachable"])
        incident = self.incidents(folder)[-1]
        self.assertEqual((incident["kind"], incident["leader_before"], incident["leader"]), ("unreachable", old.sid, new.sid))
        self.assertEqual((incident["writes_stopped"], incident["over"], incident["outage_us"]), (True, True, None))
        self.assertGreaterEqual(incident["leaderless_us"], 0)
        why = json.loads(self.ok(folder, "why", "--json"))
        self.assertEqual([(c["cause"], c["server"]) for c in why["causes"]], [("unreachable", old.sid)])
        self.assertEqual(why["remedies"], [])
        status, _, err = self.pc(folder, "assert", "outage", "<", "600s")
        self.assertEqual((status, "attach --probe" in err), (1, True), err)
        self.assertEqual(self.servers(folder)[old.name]["state"], "unreachable")
        old.start()
        wait_for("its return", lambda: self.servers(folder)[old.name]["serving"])
        self.assertEqual(self.incidents(folder)[-1]["kind"], "reachable")

    @harness.slow
    def test_a_server_that_hangs(self):
        ens = self.foreign()
        folder = self.attach(ens.hosts)
        slow = ens.followers()[0]
        slow.pause()
        began = time.monotonic()
        status, out, err = self.pc(folder, "diff", slow.name, "leader")
        self.assertEqual(status, 4, out + err)
        self.assertIn(slow.name, err)
        self.assertLess(time.monotonic() - began, 20)
        wait_for("it to be missed", lambda: self.servers(folder)[slow.name]["state"] == "unreachable")
        self.assertTrue(self.servers(folder)[slow.name]["last"])
        self.ok(folder, "diff", *[m.name for m in ens.members if m is not slow])
        slow.resume()
        wait_for("its return", lambda: self.servers(folder)[slow.name]["serving"])
        self.ok(folder, "diff", slow.name, "leader")

    def test_a_probe_knows_the_outage(self):
        ens = self.foreign()
        leader = ens.leader()
        before = leader.zxid()
        folder = self.attach(ens.hosts, "--probe")
        wait_for("the first probe", lambda: leader.zxid() - before == 2)
        self.assertTrue(self.status(folder)["probe"])
        leader.kill()
        incident = wait_for("the end of it", lambda: next((i for i in self.incidents(folder) if i["kind"] == "unreachable"
                                                           and i["over"] and i["probe_us"]), None))
        self.assertGreater(incident["outage_us"], 0)
        self.ok(folder, "assert", "outage", ">", "0ms")
        self.ok(folder, "assert", "outage", "<", "20s")

    @harness.slow
    def test_down_ends_the_watching_alone(self):
        ens = self.foreign()
        pids = [m.process.pid for m in ens.members]
        folder = self.attach(ens.hosts)
        supervisor = self.status(folder)["supervisor"]
        self.ok(folder, "down")
        wait_for("the supervisor's end", lambda: not alive(supervisor))
        self.assertEqual([m.process.pid for m in ens.members if m.running()], pids)
        self.assertEqual([i["kind"] for i in self.incidents(folder)], ["attach"])
        self.assertIn("attach " + ens.hosts, " ".join(self.ok(folder, "why").split()))
        status, _, err = self.pc(folder, "status")
        self.assertEqual(status, 3)
        self.assertIn("attach " + ens.hosts, err)
        self.attach(ens.hosts)
        supervisor = self.status(folder)["supervisor"]
        os.kill(supervisor, signal.SIGKILL)
        wait_for("the supervisor's end", lambda: not alive(supervisor))
        self.assertEqual([m.process.pid for m in ens.members if m.running()], pids)
        self.attach(ens.hosts)
        self.ok(folder, "down", "--clean")
        self.assertEqual([f for _, _, files in os.walk(folder) for f in files if f != "up.lock"], [])


class Reading(Case):
    @harness.slow
    def test_trees_exports_and_differences(self):
        ens = self.foreign()
        zk = self.fill(ens)
        folder = self.attach(ens.hosts)
        self.check_trees(ens, folder)
        self.check_export(folder)
        self.check_differences(ens, folder, zk)

    @harness.slow
    def test_an_open_subtree_below_closed_znodes(self):
        ens = self.foreign()
        zk = self.kazoo(ens.hosts, auth_data=[("digest", "joe:" + SECRET)])
        zk.create("/closed/shop/price", b"7", makepath=True)
        for path in "/closed", "/":
            zk.set_acls(path, [make_digest_acl("joe", SECRET, all=True)])
        folder, file = self.attach(ens.hosts), os.path.join(self.folder, "znodes.json")

        twin = ["up", "--like", ens.hosts, "--data"]
        for args in ["export", file], ["export", file, "/closed"], ["export", "-"], ["tree"], ["tree", "/closed"], ["diff", "1", "2"], twin:
            status, out, err = self.pc(self.cluster("twin") if args is twin else folder, *args)
            self.assertEqual((status, out, os.path.exists(file)), (4, "", False), err)
            self.assertRegex(err, "ACL.*--auth")
        status, _, err = self.pc(folder, "tree", "/closed/none")
        self.assertEqual((status, "/closed/none" in err, "--auth" in err), (4, True, False), err)

        result = self.objects(folder, "export", file, "/closed/shop")[0]
        self.assertEqual((result["znodes"], result["unreadable_left_out"]), (2, 0))
        head, znodes = self.tree(folder, "/closed/shop")
        self.assertEqual((head["znodes"], list(znodes), znodes["/closed/shop/price"]["data"]), (2, ["/closed/shop", "/closed/shop/price"], "7"))
        self.assertIn("/zookeeper/config", self.tree(folder, "/zookeeper")[1])
        self.assertIn("/closed/shop/price", self.tree(folder, "--auth", "digest:joe:" + SECRET)[1])

    def check_trees(self, ens, folder):
        before = ens[1].zxid()
        head, znodes = self.tree(folder, "--server", "zoo1")
        self.assertEqual(ens[1].zxid() - before, 2, "a session is made and closed, and nothing else")
        self.assertEqual((head["server"], head["unreadable"], head["sessions"]), ("zoo1", 1, None))
        self.assertEqual((znodes["/app"]["data"], znodes["/app/binary"]["base64"]), ("text", "AP8="))
        self.assertEqual((znodes["/app/passing"]["kind"], znodes["/app"]["stat"]["children"]), ("ephemeral", 302))
        self.assertEqual(znodes["/app/n299"]["data"], "x" * 299)
        zk = self.kazoo(ens[1].hosts)
        stat = zk.exists("/app")
        for ours, theirs in (("cversion", stat.cversion), ("version", stat.version), ("ctime", stat.ctime),
                             ("czxid", hex(stat.czxid)), ("pzxid", hex(stat.pzxid))):
            self.assertEqual(znodes["/app"]["stat"][ours], theirs, ours)
        self.assertTrue(znodes["/private"]["unreadable"])
        self.assertNotIn("data", znodes["/private"])
        self.assertNotIn("/private/below", znodes)
        self.assertRegex(self.ok(folder, "tree"), r"(?ms)--auth.*^ +private  \S+$")
        secrets = os.path.join(self.folder, "secrets")
        with open(secrets, "w") as f:
            f.write("# of joe\ndigest:joe:%s\n" % SECRET)
        for args, env in ((["--auth", "digest:joe:" + SECRET], None), (["--auth", "@" + secrets], None),
                          ([], "digest:joe:" + SECRET), ([], "@" + secrets)):
            self.env.pop("PSEUDO_CLUSTER_AUTH", None)
            if env:
                self.env["PSEUDO_CLUSTER_AUTH"] = env
            out = self.ok(folder, "tree", "/private", *args)
            self.assertRegex(out, r"(?m)^/private  'hidden'  acl digest:joe:\S+:cdrwa$\n  below  'deep'")
            self.assertNotIn(SECRET, out)
        self.env.pop("PSEUDO_CLUSTER_AUTH", None)
        status, _, err = self.pc(folder, "tree", "--auth", SECRET)
        self.assertEqual(status, 2)
        self.assertNotIn(SECRET, err)

    def check_export(self, folder):
        path = os.path.join(self.folder, "all.json")
        self.assertEqual(self.objects(folder, "export", path)[0]["unreadable_left_out"], 1)
        self.ok(folder, "export", path, "--auth", "digest:joe:" + SECRET)
        own = self.up(1, name="own")
        self.ok(own, "import", path, "--auth", "digest:joe:" + SECRET)
        zk = self.kazoo(self.status(own)["connect"])
        self.assertEqual(zk.get("/app/n123")[0], b"x" * 123)
        zk.add_auth("digest", "joe:" + SECRET)
        self.assertEqual(zk.exists("/private").numChildren, 1)

    def check_differences(self, ens, folder, zk):
        before = ens.leader().zxid()
        told = json.loads(self.ok(folder, "diff", "zoo1", "zoo3", "--json"))
        self.assertEqual(ens.leader().zxid() - before, 4, "a session with each of the two")
        self.assertEqual((told["equal"], told["znodes"], told["unreadable"]), (True, [], {"zoo1": 1, "zoo3": 1}))
        # While a client writes, recent changes do not count as differences.
        stop, rounds = threading.Event(), []

        def write():
            while not stop.is_set():
                n = len(rounds)
                zk.set("/app/n%03d" % (n % 300), b"%d" % n)
                if n % 10 == 0:
                    zk.create("/app/new%d" % n)
                rounds.append(n)
        writer = threading.Thread(target=write)
        writer.start()
        try:
            for _ in range(5):
                self.assertEqual(json.loads(self.pc(folder, "diff", "1", "2", "--json")[1])["znodes"][3:], [])
        finally:
            stop.set()
            writer.join()
        self.assertGreater(len(rounds), 10)
        self.assertTrue(json.loads(self.ok(folder, "diff", "1", "2", "--json"))["equal"])

    @harness.slow
    def test_a_server_without_a_quorum(self):
        ens = self.foreign(options={"readonlymode.enabled": "true", "localSessionsEnabled": "true",
                                    "localSessionsUpgradingEnabled": "true"},
                           properties=["readonlymode.enabled=true"])
        self.fill(ens)
        folder = self.attach(ens.hosts)
        before = ens.leader().zxid()
        self.tree(folder)
        self.assertEqual(ens.leader().zxid(), before, "a local session is no transaction")
        last = ens.followers()[0]
        for m in ens.members:
            if m is not last:
                m.kill()
        wait_for("its state", lambda: self.servers(folder)[last.name]["state"] == "read-only")
        before = last.zxid()
        head, znodes = self.tree(folder)
        self.assertEqual((head["server"], znodes["/app"]["data"]), (last.name, "text"))
        self.assertEqual(last.zxid(), before, "a session with it is no transaction")
        self.assertEqual([self.status(folder)[key] for key in ("running", "voters")], [1, 3])


class Refusals(Case):
    VERBS = ("up", "kill leader", "kill 1 --power-loss", "stop 1", "restart all", "pause 1", "resume 1", "partition 1 / 2",
             "isolate 1", "heal", "slow 1 --delay 5ms", "drop-clients 1", "disk 1 full", "expire --all", "stepdown", "snapshot", "damage 1 log",
             "clock 1 +5s", "save s", "save --list", "reset s", "import x.json", "import --apache x", "export --apache x", "log",
             "logs", "torture --here", "traffic --for 1s", "cli create /x", "tree --at 0x1", "diff 1 2 --at 0x1", "diff 1 2 --common")

    @harness.slow
    def test_whatever_would_change_something(self):
        ens = self.foreign()
        folder = self.attach(ens.hosts)
        before, pids = self.zxids(ens), [m.process.pid for m in ens.members]
        for verb in self.VERBS:
            with self.subTest(verb):
                status, out, err = self.pc(folder, *verb.split())
                self.assertEqual((status, out), (4, ""), err)
                self.assertEqual(err.count("\n"), 1, err)
        self.assertEqual(self.zxids(ens), before)
        self.assertEqual([m.process.pid for m in ens.members if m.running()], pids)

    def test_a_folder_is_for_one_thing(self):
        ens = self.foreign()
        folder = self.attach(ens.hosts)
        self.assertEqual(self.pc(folder, "attach", "127.0.0.1:1")[0], 4)
        self.assertIn("--probe", self.pc(folder, "attach", ens.hosts, "--probe")[2])
        self.ok(folder, "down")
        self.assertEqual(self.pc(folder, "up", "3")[0], 4)
        own = self.up(1, name="own")
        for _ in range(2):
            self.assertEqual(self.pc(own, "attach", ens.hosts)[0], 4)
            self.ok(own, "down")

    def test_without_a_name_it_is_none_of_ones_own(self):
        ens = self.foreign()
        own = self.up(1, name="own")
        self.env["PSEUDO_CLUSTER_DIR"] = own
        self.addCleanup(self.pc, None, "--name", "attached", "down")
        self.assertIn("--name attached", self.ok(None, "attach", ens.hosts))
        self.assertEqual(len(json.loads(self.ok(None, "status", "--json"))["servers"]), 1)
        self.assertEqual(len(json.loads(self.ok(None, "--name", "attached", "status", "--json"))["servers"]), 3)


class Who(Case):
    def test_servers_that_cannot_be_asked(self):
        ens = self.foreign()
        gone = ens.followers()[0]
        gone.stop()
        mute = self.fake(lambda word: None)
        shut = self.fake(lambda word: NOT_ALLOWED % word)
        tls = self.fake(lambda word: b"")
        began = time.monotonic()
        folder = self.attach(",".join([ens.hosts, mute.hosts, shut.hosts, tls.hosts, "no-such-name.invalid:2181"]), status=4)
        self.assertLess(time.monotonic() - began, 15)
        rows = {s["client"]: s for s in self.status(folder)["servers"]}
        self.assertEqual({rows[m.hosts]["state"] for m in ens.members if m is not gone}, {"serving"})
        unreachable = [rows[hosts] for hosts in (gone.hosts, mute.hosts, shut.hosts, tls.hosts, "no-such-name.invalid:2181")]
        self.assertEqual({row["state"] for row in unreachable}, {"unreachable"})
        reasons = {row["last"] for row in unreachable}
        self.assertEqual(len(reasons), 5, reasons)
        for reason in reasons:
            self.assertIn(reason, self.out)
        self.assertEqual(shut.words[:3], [b"srvr", b"stat", b"mntr"])

    def test_nobody_can_be_asked(self):
        self.attach("127.0.0.1:1,no-such-name.invalid", status=1)
        self.assertRegex(self.err, r"127\.0\.0\.1:1: .*; no-such-name\.invalid:2181: ")
        self.assertEqual(os.listdir(os.path.join(self.folder, "a")), [])
        for hosts in ("", "a:b", "a:0"):
            self.attach(hosts, status=2)

    def test_ids_and_those_who_were_not_named(self):
        ens = self.foreign()
        order = [ens[3], ens[1], ens[2]]
        folder = self.attach(",".join(m.hosts for m in order))
        self.assertEqual([s["client"] for s in self.status(folder)["servers"]], [m.hosts for m in ens.members])
        self.ok(folder, "down")
        self.attach(ens[2].hosts)
        self.assertRegex(self.out, r"zoo1 \(127\.0\.0\.1\), zoo3 \(127\.0\.0\.1\)")
        self.ok(folder, "down")
        self.attach("%s,localhost:%d/chroot" % (ens[1].hosts, ens[1].client_port))
        self.assertEqual(list(self.servers(folder)), ["zoo1"])
        self.assertIn("localhost:%d" % ens[1].client_port, self.out)

    def test_who_was_not_named_is_looked_at(self):
        ens = self.foreign(1)
        srvr = b"Zookeeper version: 3.8.0-x, built on y\nOutstanding: 0\nZxid: 0x1\nMode: follower\nNode count: 5\n"
        conf = "serverId=1\nmembership: \nserver.1=127.0.0.1:1:2:participant;%s\nserver.7=127.0.0.1:3:4:participant;%s\n"
        fake = self.fake(lambda word: {b"srvr": srvr, b"conf": (conf % (fake.hosts, ens[1].hosts)).encode()}
                         .get(word, NOT_ALLOWED % word))
        folder = self.attach(fake.hosts)
        self.assertEqual({n: (s["client"], s["engine"]) for n, s in self.servers(folder).items()},
                         {"zoo1": (fake.hosts, "apache"), "zoo7": (ens[1].hosts, "zkserver")})

    def test_ids_without_conf(self):
        ens = self.foreign(options={"4lw.commands.whitelist": "ruok"})
        before = self.zxids(ens)
        folder = self.attach(",".join(m.hosts for m in reversed(ens.members)))
        self.assertEqual([s["client"] for s in self.status(folder)["servers"]], [m.hosts for m in reversed(ens.members)])
        self.assertEqual(self.zxids(ens), before)

    def test_an_old_server_is_asked_by_what_it_allows(self):
        old = (b"Zookeeper version: 3.4.14-4c25d480e66aadd371de8bd2fd8da255ac140bcf, built on 03/06/2019 16:18 GMT\nClients:\n"
               b" /127.0.0.1:1[0](queued=0,recved=1,sent=0)\n\nLatency min/avg/max: 0/0/0\nReceived: 2\nSent: 1\n"
               b"Connections: 1\nOutstanding: 0\nZxid: 0x500000007\nMode: standalone\nNode count: 4\n")
        stat = self.fake(lambda word: old if word == b"stat" else NOT_ALLOWED % word)
        folder = self.attach(stat.hosts)
        row, = self.status(folder)["servers"]
        self.assertEqual((row["role"], row["version"], row["zxid"]), ("standalone", "3.4.14", "0x500000007"))
        self.ok(folder, "down")
        mntr = self.fake(lambda word: b"zk_version\t3.9.2-abc, built on x\nzk_server_state\tleader\nzk_znode_count\t9\n"
                         if word == b"mntr" else NOT_ALLOWED % word)
        folder = self.attach(mntr.hosts)
        row, = self.status(folder)["servers"]
        self.assertEqual((row["role"], row["version"], row["znodes"]), ("leader", "3.9.2", 9))
        self.assertLessEqual(set(stat.words + mntr.words), {b"srvr", b"stat", b"mntr", b"conf"})


@harness.peers
class Apache:
    """The same tests with Apache ZooKeeper, if it is available."""
    engines = ["apache"] * 4

    def setUp(self):
        super().setUp()
        try:
            ensemble.apache_command("zoo.cfg")
        except ensemble.NotAvailable as e:
            self.skipTest(str(e))


class ApacheLooking(Apache, Looking):
    pass


class ApacheReading(Apache, Reading):
    pass
