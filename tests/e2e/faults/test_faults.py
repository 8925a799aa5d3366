"""Tests the launcher's network faults with real clients: links that are cut or slow, and servers without client connections."""
import contextlib
import os
import select
import socket
import subprocess
import time

import harness
from ensemble import DEADLINE, program, wait_for
from kazoo.client import KazooState
from network_case import Case, SYNC_LIMIT, TICK_MS, owner

# The time in which only the fault can explain a missing response. Servers detect a lost connection within syncLimit.
SILENCE = TICK_MS * SYNC_LIMIT / 1000


class Partitions(Case):
    def test_a_new_member_with_the_id_of_a_removed_one(self):
        folder = self.cluster()
        for command in "up 3 --fast --tick 200ms", "slow 3 --delay 1ms", "remove 3", "add", "slow all --delay 1ms", "heal":
            self.ok(folder, *command.split())
        fault = self.done(folder, "isolate", "3")["facts"]["fault"]
        self.assertEqual(sorted(fault["cut"]), [[1, 3], [2, 3], [3, 1], [3, 2]])
        self.ok(folder, "wait", "role", "3", "looking")
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving", "=", "3")

    @harness.slow
    def test_an_isolated_leader_commits_nothing_and_the_others_go_on(self):
        folder = self.up(3)
        old = self.leader(folder)["name"]
        stale = self.at(folder, old)
        stale.create("/a", b"before")
        end = self.done(folder, "isolate", "leader")
        self.assertEqual((end["targets"], end["notice_ms"]), ([int(old[3:])], TICK_MS * SYNC_LIMIT))
        self.assert_new_leader(end)
        self.assert_faults(folder, "cut " + old)
        new = self.leader(folder)
        self.assertNotEqual(new["name"], old)
        row = self.servers(folder)[old]
        self.assertEqual(row["faults"]["cut_in"], row["faults"]["cut_out"])
        self.assertNotEqual(row["state"], "serving")
        self.at(folder, new["name"]).set("/a", b"after")
        self.refused(folder, "isolate", old)
        end = self.done(folder, "heal")
        self.assertEqual((end["leader"], end["joined"]), (new["id"], 3))
        self.assert_faults(folder)
        self.assertEqual(self.servers(folder)[old]["role"], "follower")
        wait_for("the client of %s" % old, lambda: stale.connected)
        stale.sync("/a")
        self.assertEqual(stale.get("/a")[0], b"after")

    def test_a_write_in_a_leader_cut_off_is_not_acknowledged(self):
        folder = self.up(3)
        old = self.leader(folder)["name"]
        stale = self.at(folder, old)
        stale.create("/b", b"0")
        self.ok(folder, "isolate", old, "--one-way", "out")
        write = stale.set_async("/b", b"lost")
        with self.assertRaises(Exception):
            write.get(timeout=30)
        wait_for("a new leader", lambda: [s for s in self.servers(folder).values()
                                          if s["role"] == "leader" and s["state"] == "serving" and s["name"] != old])
        other = self.at(folder, self.leader(folder)["name"])
        other.set("/b", b"kept")
        self.ok(folder, "heal", old)
        wait_for("the client of %s" % old, lambda: stale.connected)
        stale.sync("/b")
        self.assertEqual(stale.get("/b")[0], b"kept")

    @harness.slow
    def test_a_partition_leaves_the_larger_part_at_work(self):
        folder = self.up(5)
        leader = self.leader(folder)["name"]
        lonely = [s for s in self.servers(folder) if s != leader][:2]
        rest = [s for s in self.servers(folder) if s not in lonely]
        before = self.leader(folder)
        behind = self.at(folder, lonely[0])
        end = self.done(folder, "partition", ",".join(lonely), "/", ",".join(rest))
        self.assertEqual((end["outcome"], end["leader"], end["joined"], end["voters"]), ("untouched", before["id"], 3, 5))
        self.assert_faults(folder, "cut zoo1,zoo2,zoo3,zoo4,zoo5")
        zk = self.at(folder, rest[0])
        zk.create("/during", b"x")
        for name in lonely:
            wait_for("%s to notice" % name, lambda: self.servers(folder)[name]["state"] != "serving")
        now = self.leader(folder)
        self.assertEqual([now["name"], now["epoch"]], [before["name"], before["epoch"]])
        self.ok(folder, "heal")
        wait_for("the client of %s" % lonely[0], lambda: behind.connected)
        behind.sync("/during")
        self.assertEqual(behind.get("/during")[0], b"x")
        self.assertEqual(self.leader(folder)["epoch"], before["epoch"])

    def test_no_part_has_a_quorum(self):
        folder = self.up(3)
        self.assertEqual(self.done(folder, "partition", "1", "/", "2", "/", "3")["outcome"], "no-quorum")
        wait_for("all to notice", lambda: not [s for s in self.servers(folder).values() if s["serving"]])
        self.assertIsNone(self.status(folder)["leader"])
        self.assertIn("write", self.done(folder, "heal")["facts"])
        self.write_and_read(folder)

    @harness.slow
    def test_a_follower_that_hears_nothing(self):
        folder = self.up(3)
        leader = self.leader(folder)
        name = self.others(folder, leader["name"])[0]
        zk = self.at(folder, name)
        zk.create("/h", b"0")
        self.ok(folder, "isolate", name, "--one-way", "in")
        self.assert_faults(folder, "cut " + name)
        self.assertEqual([len(ids) for ids in self.cut(folder, name)], [2, 0])
        with self.assertRaises(Exception):
            zk.set_async("/h", b"1").get(timeout=30)
        wait_for("%s to notice" % name, lambda: self.servers(folder)[name]["state"] != "serving")
        other = self.at(folder, leader["name"])
        other.create("/i")
        # The write reached other servers, so it may be committed or not, but all servers must agree.
        self.ok(folder, "heal", name)
        wait_for("the client of %s" % name, lambda: zk.connected)
        zk.sync("/h")
        self.assertEqual(zk.get("/h")[0], other.get("/h")[0])
        self.assertEqual(self.leader(folder)["epoch"], leader["epoch"])

    @harness.slow
    def test_a_leader_that_hears_nothing_gives_up(self):
        folder = self.up(3)
        old = self.leader(folder)
        zk = self.at(folder, old["name"])
        zk.create("/b", b"0")
        self.ok(folder, "isolate", "leader", "--one-way", "in")
        self.assert_faults(folder, "cut " + old["name"])
        self.assertEqual([len(ids) for ids in self.cut(folder, old["name"])], [2, 0])
        with self.assertRaises(Exception):
            zk.set_async("/b", b"unheard").get(timeout=30)
        wait_for("another leader", lambda: [s for s in self.servers(folder).values() if s["role"] == "leader" and
                                            s["state"] == "serving" and s["name"] != old["name"]])
        other = self.at(folder, self.leader(folder)["name"])
        # The proposal was received, so the next leader may have kept it.
        value = other.get("/b")[0]
        self.assertIn(value, (b"0", b"unheard"))
        self.ok(folder, "heal")
        wait_for("the client of %s" % old["name"], lambda: zk.connected)
        zk.sync("/b")
        self.assertEqual(zk.get("/b")[0], value)

    @harness.slow
    def test_a_follower_that_nobody_hears(self):
        folder = self.up(3)
        leader = self.leader(folder)
        name = self.others(folder, leader["name"])[0]
        zk = self.at(folder, name)
        zk.create("/h", b"0")
        self.ok(folder, "isolate", name, "--one-way", "out")
        self.assert_faults(folder, "cut " + name)
        self.assertEqual([len(ids) for ids in self.cut(folder, name)], [0, 2])
        with self.assertRaises(Exception):
            zk.set_async("/h", b"1").get(timeout=30)
        wait_for("%s to be left" % name, lambda: self.servers(folder)[name]["state"] != "serving")
        other = self.at(folder, leader["name"])
        self.assertEqual(other.get("/h")[0], b"0")  # no other server received the write
        other.set("/h", b"2")
        self.assertEqual(self.leader(folder)["epoch"], leader["epoch"])
        self.ok(folder, "heal", name)
        wait_for("the client of %s" % name, lambda: zk.connected)
        zk.sync("/h")
        self.assertEqual(zk.get("/h")[0], b"2")

    @harness.slow
    def test_heal_one_of_two(self):
        folder = self.up(5)
        leader = self.leader(folder)["name"]
        a, b = self.others(folder, leader)[:2]
        self.ok(folder, "isolate", a)
        self.ok(folder, "isolate", b)
        self.write_and_read_at(folder, leader)
        self.ok(folder, "heal", a)
        self.assertEqual(self.servers(folder)[a]["state"], "serving")
        self.assert_faults(folder, "cut " + b)
        self.ok(folder, "heal", "all")
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"})

    def write_and_read_at(self, folder, name):
        zk = self.at(folder, name)
        self.assertEqual(zk.get(zk.create("/t-", b"x", sequence=True))[0], b"x")

    @harness.slow
    def test_a_network_does_not_heal_because_a_process_restarts(self):
        folder = self.up(3)
        victim = self.others(folder, self.leader(folder)["name"])[0]
        self.ok(folder, "isolate", victim)
        pid = self.servers(folder)[victim]["pid"]
        self.ok(folder, "restart", victim)
        self.assertNotEqual(self.servers(folder)[victim]["pid"], pid)
        self.assert_faults(folder, "cut " + victim)
        since = time.monotonic()
        while time.monotonic() - since < SILENCE:
            self.assertNotEqual(self.servers(folder)[victim]["state"], "serving")
        self.ok(folder, "heal", victim)
        self.assertEqual(self.servers(folder)[victim]["state"], "serving")

    def test_a_kill_is_not_seen_across_a_cut(self):
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        self.ok(folder, "partition", leader, "/", ",".join(self.others(folder, leader)))
        new = self.leader(folder)["name"]
        self.assertNotEqual(new, leader)
        self.assertEqual(self.done(folder, "kill", leader)["outcome"], "untouched")
        self.assertEqual(self.leader(folder)["name"], new)
        self.ok(folder, "restart", leader)
        self.ok(folder, "heal")
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"})

    def test_what_makes_no_sense(self):
        folder = self.up(3)
        self.assertEqual(self.done(folder, "heal")["outcome"], "nothing")
        self.assertEqual(self.done(folder, "heal", "2")["outcome"], "nothing")
        self.refused(folder, "isolate", "zoo9")
        self.refused(folder, "partition", "1", "/", "9")
        for args in (("partition", "1"), ("partition",), ("partition", "1", "/", "1,2"), ("isolate",), ("slow", "1"),
                     ("isolate", "1", "--one-way", "up"), ("slow", "1", "--delay", "3x"), ("heal", "1", "2"),
                     ("slow", "1", "--delay", "10ms", "--jitter", "20ms"), ("drop-clients",), ("isolate", "nobody")):
            self.refused(folder, *args, code=2)
        self.assert_faults(folder)


class Connected(Case):
    """Tests the commands that show client connections and the server of a service."""

    @harness.slow
    def test_where_my_service_is(self):
        plain = self.up(1, "plain")  # its configuration allows only srvr
        self.at(plain, "zoo1")
        self.assertEqual([s["watches"] for s in self.objects(plain, "sessions")], [0])
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "200ms")
        wait_for("the end of the probe that up made", lambda: not self.objects(folder, "sessions"))
        mine, other = self.others(folder, self.leader(folder)["name"])
        zk = owner(self, folder, mine, "/here")
        zk.get("/here", watch=print)
        self.at(folder, other)
        rows = {s["server"]: s for s in self.objects(folder, "sessions")}
        self.assertEqual(set(rows), {int(mine[3:]), int(other[3:])})
        row = rows[int(mine[3:])]
        session = hex(zk.client_id[0])
        self.assertEqual((row["session"], row["pid"], row["watches"], row["ephemerals"], row["owns"]), (session, os.getpid(), 1, 1, ["/here"]))
        self.assertRegex(self.ok(folder, "sessions"), r"(?m)^  %s +%s +127.0.0.1:\d+ +%d +\S+ +4 s +1 +1 +2$" % (session, mine, os.getpid()))
        for word in ("session:" + session, "owner:/here"):
            self.assertEqual(self.done(folder, "slow", word, "--delay", "1ms")["targets"], [int(mine[3:])])
        self.assertEqual(self.done(folder, "isolate", "client:%d" % os.getpid(), "--for", "100ms")["targets"], sorted(rows))
        for word in ("session:0x1", "owner:/nobody", "client:1", "1,client:nobody"):
            self.refused(folder, "kill", word)


class Ends(Case):
    """Tests faults with a limited duration."""

    @harness.slow
    def test_after_its_time(self):
        folder = self.up(3)
        for verb, more in (("slow", ("--delay", "5ms")), ("slow-clients", ("--delay", "5ms")), ("isolate", ()), ("drop-clients", ("--refuse",)),
                           ("disk", ("slow", "5ms")), ("clock", ("+1s",))):
            self.ok(folder, verb, self.others(folder, self.leader(folder)["name"])[0], *more, "--for", "300ms")
            wait_for("%s to end" % verb, lambda: not self.status(folder)["faults"])
            self.assertEqual(self.objects(folder, "timeline", "--last", "1")[0]["kind"], "heal")
        self.ok(folder, "partition", "leader", "/", "follower", "--for", "0.1")
        wait_for("the partition to end", lambda: not self.status(folder)["faults"])
        for verb in ("pause", "stop", "kill"):
            self.ok(folder, verb, "follower", "--for", "200ms")
            wait_for("%s to end" % verb, lambda: all(s["state"] == "serving" for s in self.servers(folder).values()))
        self.refused(folder, "kill", "leader", "--at", "commit", "--for", "1s", code=2)
        self.refused(folder, "slow", "1", "--delay", "5ms", "--for", "soon", code=2)

    def test_every_so_often(self):
        folder = self.up(3)
        paused = self.objects(folder, "every", "--times", "3", "100ms", "pause", "follower", "--for", "50ms")
        self.assertEqual([p.get("fact") for p in paused].count("paused"), 3)
        self.refused(folder, "every", "5x", "status", code=2)
        self.refused(folder, "every", "5s", "nonsense", code=2)
        self.refused(folder, "every", "5s", "every", "5s", "status", code=2)
        self.refused(folder, "every", "1s", "slow", "1", code=2)  # a command that is invalid once is not repeated
        beside = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "every", "1h", "status"], env=self.env, text=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        self.assertRegex(beside.stdout.readline(), r"\b3\b")
        beside.terminate()
        beside.communicate(timeout=DEADLINE)
        self.assertEqual(beside.returncode, 0)

    def test_what_is_done_last_counts(self):
        """A scheduled end must not affect other faults of the server, nor the same fault if it was started again."""
        folder = self.up(3)
        self.ok(folder, "slow", "1,2", "--delay", "5ms", "--for", "300ms")
        self.ok(folder, "slow", "1", "--delay", "7ms")
        self.ok(folder, "disk", "2", "slow", "1ms")
        wait_for("the end at zoo2", lambda: len(self.status(folder)["faults"]) == 2)
        self.assert_faults(folder, "slow zoo1", "disk-slow zoo2")
        self.assertEqual(self.servers(folder)["zoo1"]["faults"]["delay_us"], 7000)


class Slow(Case):
    def took(self, zk):
        since = time.monotonic()
        zk.set("/s", b"x")
        return time.monotonic() - since

    def read(self, server, *options):
        """Reads /big with the shell. Returns the output and the duration."""
        since = time.monotonic()
        got = subprocess.run([program("zkcli"), "-server", server, "-timeout", "2s", "get", "-r", "/big"], stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE, timeout=DEADLINE)
        return got.stdout, time.monotonic() - since

    def ends_after(self, server):
        """Returns for how long a connection stays open if its server closes it after one response."""
        host, port = server.rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=DEADLINE) as s:
            since = time.monotonic()
            s.sendall(b"ruok")
            self.assertEqual(s.recv(4), b"imok")
            self.assertEqual(s.recv(1), b"")
            return time.monotonic() - since

    def answers_after(self, server, count):
        """Returns the time until the response to a four-letter word, on each of several connections."""
        host, port = server.rsplit(":", 1)
        took = []
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(socket.create_connection((host, int(port)), timeout=DEADLINE)) for _ in range(count)]
            for s in clients:
                since = time.monotonic()
                s.sendall(b"ruok")
                self.assertEqual(s.recv(4), b"imok")
                took.append(time.monotonic() - since)
        return took

    def assert_answers(self, folder, **how):
        """Checks that slow-clients of zoo1 is the only fault."""
        self.assert_faults(folder, "slow-clients zoo1")
        self.assertEqual({k: v for k, v in self.servers(folder)["zoo1"]["faults"]["clients"].items() if v}, how)

    @harness.slow
    def test_clients_feel_it(self):
        """Tests latency, bandwidth limits, disconnects and missing responses, and healing them."""
        folder = self.cluster()
        self.ok(folder, "up", "1")  # the launcher's configuration allows ruok
        self.clients_feel_it(folder)

    @harness.peers
    def test_clients_of_apaches_feel_it(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--engine", "apache")
        self.clients_feel_it(folder)

    def clients_feel_it(self, folder):
        server, big = self.servers(folder)["zoo1"]["client"], b"x" * 50000
        self.kazoo(server, timeout=20.0).create("/big", big)
        self.ok(folder, "slow-clients", "all", "--delay", "100ms")
        self.assert_answers(folder, delay_us=100000)
        got, took = self.read(server)
        self.assertEqual((got, took > 0.2), (big, True))
        self.ok(folder, "slow-clients", "1", "--rate", "50KB/s")
        got, took = self.read(server)
        self.assertEqual((got, took > 0.9), (big, True))
        self.ok(folder, "slow-clients", "1", "--slice", "1KB", "--gap", "20ms")
        self.assert_answers(folder, slice=1000, gap_us=20000)
        got, took = self.read(server)
        self.assertEqual((got, took > 0.9), (big, True))
        self.ok(folder, "slow-clients", "1", "--delay", "200ms", "--requests")
        self.assert_answers(folder, delay_us=200000, requests=True)
        self.assertGreater(self.answers_after(server, 1)[0], 0.4)
        self.ok(folder, "slow-clients", "1", "--delay", "400ms", "--share", "30%")
        self.assert_answers(folder, delay_us=400000, share=30)
        self.assertIn(sum(took > 0.4 for took in self.answers_after(server, 10)), (2, 3, 4))
        self.ok(folder, "slow-clients", "1", "--late-end", "300ms")
        self.assert_answers(folder, end_us=300000)
        self.assertGreater(self.ends_after(server), 0.3)
        self.ok(folder, "slow-clients", "1", "--break-after", "10KB")
        self.assertEqual(self.read(server)[0], b"")
        self.ok(folder, "slow-clients", "1", "--silent")
        self.assertEqual(self.read(server)[0], b"")
        self.ok(folder, "heal")
        self.assertEqual(self.read(server)[0], big)

    def test_what_no_client_can_feel_is_refused(self):
        folder = self.up(1)
        for args in (("--rate", "fast"), ("--rate", "2GB"), ("--break-after", "0"), ("--jitter", "5ms"), ("--delay", "11s"), ("--gap", "5ms"),
                     ("--slice", "0"), ("--late-end", "soon"), ("--share", "0%"), ("--share", "some"), ("--requests",)):
            self.refused(folder, "slow-clients", "1", *args, code=2)

    def test_a_slow_leader_makes_writes_slow(self):
        folder = self.up(3)
        zk = self.at(folder, self.leader(folder)["name"])
        zk.create("/s")
        self.ok(folder, "slow", "leader", "--delay", "80ms", "--jitter", "10ms")
        self.assert_faults(folder, "slow " + self.leader(folder)["name"])
        self.assertEqual(self.leader(folder)["faults"], {"delay_us": 80000, "jitter_us": 10000})
        for _ in range(3):
            self.assertGreaterEqual(self.took(zk), 0.140)  # the delay of both directions, minus the jitter
        self.assertEqual(self.done(folder, "heal", self.others(folder, self.leader(folder)["name"])[0])["outcome"], "nothing")
        self.ok(folder, "heal", "leader")
        self.assert_faults(folder)
        wait_for("a write without the delay", lambda: self.took(zk) < 0.080)

    def test_heal_delivers_what_was_delayed(self):
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        zk = self.at(folder, leader)
        zk.create("/s")
        self.ok(folder, "slow", leader, "--delay", "10s")
        write = zk.set_async("/s", b"1")
        self.ok(folder, "heal")
        self.assertEqual(write.get(timeout=DEADLINE).version, 1)
        self.assertEqual(zk.set("/s", b"2").version, 2)
        self.assertEqual(self.leader(folder)["name"], leader)

    def test_one_slow_follower_slows_only_its_own_clients(self):
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        slow, fast = self.others(folder, leader)
        zk, other = self.at(folder, slow), self.at(folder, fast)
        zk.create("/s")
        self.ok(folder, "slow", slow, "--delay", "100ms")
        self.assertGreaterEqual(self.took(zk), 0.200)
        wait_for("a write without the delay", lambda: self.took(other) < 0.100)
        self.ok(folder, "slow", slow, "--delay", "0")
        self.assert_faults(folder)


class Links(Case):
    def test_dropped_links_are_opened_again(self):
        folder = self.up(3)
        leader = self.leader(folder)
        zk = self.at(folder, leader["name"])
        zk.create("/a")
        end = self.done(folder, "drop-links", "leader")
        self.assertEqual(end["targets"], [leader["id"]])
        self.assertGreater(self.leader(folder)["epoch"], leader["epoch"])
        events = self.objects(folder, "timeline", "--last", "1")[0]["facts"]
        self.assertIn("connection reset", [e.get("reason") for e in events])
        wait_for("the client to reconnect", lambda: zk.connected)
        self.assertIsNotNone(zk.exists("/a"))
        self.assert_faults(folder)

    def test_a_follower_without_links_joins_again(self):
        folder = self.up(3)
        leader = self.leader(folder)
        self.done(folder, "drop-links", "follower")
        self.assertEqual((self.leader(folder)["id"], self.leader(folder)["epoch"]), (leader["id"], leader["epoch"]))
        self.assertTrue(all(s["serving"] for s in self.status(folder)["servers"]))

    def test_one_server_has_no_links(self):
        self.refused(self.up(1), "drop-links", "1", code=4)


class LostData(Case):
    @harness.slow
    def test_a_server_copies_the_data_that_it_lost(self):
        folder = self.up(3)
        leader = self.leader(folder)
        follower = next(s["name"] for s in self.status(folder)["servers"] if s["role"] == "follower")
        self.at(folder, leader["name"]).create("/kept", b"x")
        log, users_link = (os.path.join(folder, "data", follower, name) for name in ("version-2/log.sqlite", "mine"))
        os.link(log, users_link)
        self.done(folder, "lose-data", follower)
        self.assertFalse(os.path.samefile(log, users_link))
        self.assertEqual(self.leader(folder)["id"], leader["id"])
        self.assertEqual(self.at(folder, follower).get("/kept")[0], b"x")
        self.ok(folder, "kill", follower)
        self.done(folder, "lose-data", follower)  # starts a server that is down
        self.assertEqual(self.at(folder, follower).get("/kept")[0], b"x")

    def test_after_all_have_lost_their_data_the_ensemble_serves_an_empty_tree(self):
        folder = self.up(3)
        self.at(folder, "zoo1").create("/lost")
        self.done(folder, "lose-data", "all")
        self.assertIsNone(self.at(folder, "zoo2").exists("/lost"))


class Clients(Case):
    def test_dropped_clients_keep_their_session_and_come_back(self):
        folder = self.up(3)
        name = self.leader(folder)["name"]
        zk = self.at(folder, name)
        session = zk.client_id[0]
        states = []
        zk.add_listener(states.append)
        zk.create("/e", ephemeral=True)
        end = self.done(folder, "drop-clients", "leader")
        self.assertEqual((end["targets"], end["dropped"]), ([int(name[3:])], 1))
        wait_for("the client to come back", lambda: KazooState.SUSPENDED in states and zk.connected)
        self.assertEqual(zk.client_id[0], session)
        self.assertIsNotNone(zk.exists("/e"))
        self.assert_faults(folder)
        self.assertEqual(self.leader(folder)["name"], name)

    @harness.slow
    def test_refused_clients_find_nobody_until_heal(self):
        folder = self.up(3)
        epoch = self.leader(folder)["epoch"]
        name = self.leader(folder)["name"]
        host, port = self.servers(folder)[name]["client"].rsplit(":", 1)
        zk = self.kazoo(self.status(folder)["connect"])
        self.ok(folder, "drop-clients", name, "--refuse")
        self.assert_faults(folder, "refuses-clients " + name)
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection((host, int(port)), timeout=5)
        wait_for("the client to be elsewhere", lambda: zk.connected)
        self.write_and_read(folder)
        row = self.leader(folder)
        self.assertEqual([row["name"], row["epoch"], row["state"], row["serving"]], [name, epoch, "clients blocked", False])
        self.ok(folder, "restart", name)
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection((host, int(port)), timeout=5)
        self.ok(folder, "heal", name)
        socket.create_connection((host, int(port)), timeout=5).close()
        self.assert_faults(folder)
        self.assertEqual(self.done(folder, "heal", name)["outcome"], "nothing")

    @harness.peers
    def test_a_share_of_the_clients_of_apaches(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--engine", "apache")
        self.a_share_of_the_clients(folder)

    def test_a_share_of_the_clients(self):
        folder = self.cluster()
        self.ok(folder, "up", "1")
        self.a_share_of_the_clients(folder)

    def a_share_of_the_clients(self, folder):
        """Resets, then cuts some of ten connections. The others still get responses."""
        host, port = self.servers(folder)["zoo1"]["client"].rsplit(":", 1)

        def connect():
            return stack.enter_context(socket.create_connection((host, int(port)), timeout=DEADLINE))

        def answer(client):
            client.sendall(b"ruok")
            return client.recv(4) == b"imok"

        def is_reset(client):
            try:
                return not answer(client)
            except ConnectionError:
                return True

        with contextlib.ExitStack() as stack:
            clients = [connect() for _ in range(10)]
            self.assertTrue(answer(connect()))  # so the server has accepted the ten
            self.ok(folder, "drop-clients", "1", "--share", "30%")
            self.assert_faults(folder)
            self.assertIn(sum(is_reset(c) for c in clients), (2, 3, 4))
            self.ok(folder, "drop-clients", "1", "--cut", "--share", "50%")
            self.assert_faults(folder, "cuts-clients zoo1")
            self.assertEqual(self.servers(folder)["zoo1"]["faults"], {"cuts_share": 50})
            clients = [connect() for _ in range(10)]
            for c in clients:
                c.sendall(b"ruok")
            stuck = set(clients)
            while ready := select.select(list(stuck), [], [], 0.5)[0]:
                stuck -= set(ready)
            self.assertIn(len(stuck), (4, 5, 6))
            self.ok(folder, "heal")
            self.assertEqual([c.recv(4) for c in clients], [b"imok"] * 10)
        self.refused(folder, "drop-clients", "1", "--refuse", "--share", "30%", code=2)

    def test_a_late_reply_reaches_a_client_that_has_closed_its_sending_side(self):
        """`nc -N` does this after a four-letter word."""
        folder = self.up(1)
        self.ok(folder, "slow-clients", "1", "--delay", "50ms")
        host, port = self.servers(folder)["zoo1"]["client"].rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=DEADLINE) as s:
            s.sendall(b"srvr")
            s.shutdown(socket.SHUT_WR)
            self.assertIn(b"Zookeeper version", s.recv(1000))

    @harness.slow
    def test_client_links_cut_while_peers_stay_joined(self):
        folder = self.up(3)
        before = self.leader(folder)
        stuck = self.at(folder, before["name"])
        hosts = [before["client"]] + [self.servers(folder)[s]["client"] for s in self.others(folder, before["name"])]
        moving = self.kazoo(",".join(hosts), timeout=6.0, randomize_hosts=False)
        session = moving.client_id[0]
        stuck.create("/s")
        moving.create("/e", ephemeral=True)
        states = []
        moving.add_listener(states.append)
        end = self.done(folder, "drop-clients", "leader", "--cut")
        self.assertEqual((end["targets"], end["dropped"]), ([before["id"]], 2))
        self.assert_faults(folder, "cuts-clients " + before["name"])
        self.assertEqual(self.leader(folder)["faults"], {"cuts_clients": True})
        write = stuck.create_async("/late")
        host, port = before["client"].rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=DEADLINE) as s:
            s.sendall(b"srvr")
            wait_for("the client to be elsewhere", lambda: KazooState.SUSPENDED in states and moving.connected)
            self.assertEqual(moving.client_id[0], session)
            self.assertIsNotNone(moving.exists("/e"))
            moving.create("/moved")
            self.assertFalse(write.ready())
            s.setblocking(False)
            self.assertRaises(BlockingIOError, s.recv, 4)
            now = self.leader(folder)
            self.assertEqual([now[k] for k in ("name", "epoch", "role")], [before[k] for k in ("name", "epoch", "role")])
            self.ok(folder, "heal", before["name"])
            s.settimeout(DEADLINE)
            self.assertEqual(s.recv(4), b"Zook")
        self.assertEqual(write.get(timeout=DEADLINE), "/late")
        self.assert_faults(folder)
        self.refused(folder, "drop-clients", "leader", "--cut", "--refuse", code=2)


class Sessions(Case):
    def owner(self, folder, name, path):
        return owner(self, folder, name, path)

    def assert_expired(self, zk):
        wait_for("the client to be told", lambda: KazooState.LOST in zk.states)

    def test_an_expired_session_ends_everywhere(self):
        folder = self.up(3)
        follower = self.others(folder, self.leader(folder)["name"])[0]
        victim = self.owner(folder, follower, "/victim")
        zk = self.owner(folder, self.leader(folder)["name"], "/bystander")
        gone = harness.Watched()
        self.assertIsNotNone(zk.exists("/victim", watch=gone))
        zxid = int(self.leader(folder)["zxid"], 16)
        self.assertEqual(self.done(folder, "expire", hex(victim.client_id[0]))["expired"], 1)
        self.assertEqual(gone.wait(), [("DELETED", "/victim")])
        self.assertIsNone(zk.exists("/victim"))
        self.assertGreater(int(self.leader(folder)["zxid"], 16), zxid)
        self.assert_expired(victim)
        self.assertEqual(zk.states, [])
        self.assertIsNotNone(zk.exists("/bystander"))

    def test_the_owner_of_a_path_and_all(self):
        folder = self.up(3)
        follower = self.others(folder, self.leader(folder)["name"])[0]
        path = '/ein "Pfad" \u00fc'
        a, b, c = self.owner(folder, follower, path), self.owner(folder, follower, "/b"), self.owner(folder, follower, "/c")
        self.ok(folder, "expire", "--owner", path)
        self.assert_expired(a)
        self.assertEqual((b.states, c.states), ([], []))
        self.ok(folder, "expire", "--all")
        self.assert_expired(b)
        self.assert_expired(c)

    def test_the_session_of_the_test_write_ends_before_the_command(self):
        """The slow disks delay the end of this session, so that the next command would find it."""
        folder = self.up(3)
        self.ok(folder, "disk", "all", "slow", "100ms")
        for verb in ("stepdown",), ("kill", "leader"):
            self.ok(folder, *verb)
            self.assertEqual(self.leader(folder)["sessions"], 0, verb)

    def test_there_is_no_such_session(self):
        folder = self.up(3)
        self.refused(folder, "expire", "0x1234")
        self.refused(folder, "expire", "--owner", "/zookeeper")
        self.refused(folder, "expire", "--owner", "/nobody")
        end = self.done(folder, "expire", "--all")
        self.assertEqual((end["outcome"], end["expired"]), ("nothing", 0))
        for args in ((), ("--all", "0x1"), ("session",), ("--owner", "relative"), ("0x1", "0x2")):
            self.refused(folder, "expire", *args, code=2)
        self.ok(folder, "kill", "all")
        self.refused(folder, "expire", "--all")
        self.refused(folder, "stepdown")

    def test_alone(self):
        folder = self.up(1)
        zk = self.owner(folder, "zoo1", "/e")
        self.ok(folder, "expire", "--owner", "/e")
        self.assert_expired(zk)
        for args in (("stepdown",), ("isolate", "1"), ("slow", "1", "--delay", "1ms")):
            self.refused(folder, *args)


class Leaders(Case):
    def test_stepdown_makes_a_new_epoch_and_ends_no_process(self):
        folder = self.up(3)
        before = self.servers(folder)
        old = self.leader(folder)
        zk = self.kazoo(self.status(folder)["connect"])
        zk.create("/kept", b"x", ephemeral=True)
        end = self.done(folder, "stepdown")
        self.assertEqual(end["targets"], [old["id"]])
        self.assert_new_leader(end)
        # Two of three servers are enough for a write.
        wait_for("everybody to serve", lambda: {s["state"] for s in self.servers(folder).values()} == {"serving"})
        after = self.servers(folder)
        self.assertEqual({n: s["pid"] for n, s in after.items()}, {n: s["pid"] for n, s in before.items()})
        self.assertEqual({s["epoch"] for s in after.values()}, {old["epoch"] + 1})
        wait_for("the client to come back", lambda: zk.connected)
        self.assertEqual(zk.get("/kept")[0], b"x")

    def test_the_leader_after_one_that_is_to_die(self):
        folder = self.up(3)
        old = self.leader(folder)["name"]
        self.ok(folder, "kill", old, "--at", "commit")
        self.assertEqual(self.leader(folder)["faults"], {"dies_at": "commit"})
        self.assertIn(old, self.refused(folder, "wait", "--timeout", "1", "leader", code=5))
        zk = self.at(folder, self.others(folder, old)[0])
        zk.create("/kept")
        self.assertNotEqual(self.objects(folder, "wait", "leader")[0]["leader"], int(old[3:]))
        self.assertNotEqual(self.leader(folder)["name"], old)

    @harness.slow
    def test_the_clock_of_transactions(self):
        folder = self.up(3)
        name = self.leader(folder)["name"]
        zk = self.at(folder, name)

        def ahead(path):
            return zk.get(zk.create(path))[1].ctime / 1000 - time.time()

        for shift, seconds in (("+1min", 60), ("-30s", -30)):
            self.ok(folder, "clock", "leader", shift)
            self.assertAlmostEqual(ahead("/c%d" % seconds), seconds, delta=10)
            self.assert_faults(folder, "clock " + name)
        self.assertEqual(self.leader(folder)["faults"], {"clock_ms": -30000})
        self.ok(folder, "clock", name, "reset")
        self.assertAlmostEqual(ahead("/reset"), 0, delta=10)
        self.assert_faults(folder)
        self.refused(folder, "clock", name, "reset")
        for args in ((name,), (name, "30s"), (name, "+30x"), ("+30s",), (name, "+30s", "more")):
            self.refused(folder, "clock", *args, code=2)
        follower = self.others(folder, name)[0]
        self.ok(folder, "clock", follower, "+5s")
        self.ok(folder, "restart", follower)
        self.assert_faults(folder)

    @harness.slow
    def test_all_of_it_together(self):
        folder = self.up(5)
        leader = self.leader(folder)["name"]
        a, b = self.others(folder, leader)[:2]
        zk = self.kazoo(self.status(folder)["connect"])
        zk.create("/n", b"0")
        self.ok(folder, "slow", "all", "--delay", "5ms", "--jitter", "2ms")
        self.ok(folder, "isolate", a)
        self.ok(folder, "drop-clients", b, "--refuse")
        self.ok(folder, "clock", leader, "+10s")
        self.ok(folder, "stepdown")
        self.ok(folder, "isolate", "leader")
        self.ok(folder, "wait", "serving")
        wait_for("the client to come back", lambda: zk.connected and zk.retry(zk.set, "/n", b"1"))
        self.assertEqual(len(self.status(folder)["faults"]), 9)
        self.ok(folder, "heal")
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"})
        self.assert_faults(folder)
        wait_for("the client to come back", lambda: zk.connected)
        self.assertEqual(zk.get("/n")[0], b"1")
