"""Tests what an incident says about interrupted writes, and compares it with the data and with what the clients received."""
import json
import os
import random
import sqlite3
import subprocess
import threading

import harness
import network_case
import wire
from ensemble import program, wait_for


class Case(network_case.Case):
    def connect(self, folder, name):
        host, port = self.servers(folder)[name]["client"].rsplit(":", 1)
        conn = wire.Conn((host, int(port)), timeout=60)
        conn.connect(timeout=30000)
        self.addCleanup(conn.drop)
        return conn

    def replies(self, conn):
        """Returns the number of replies until the server closes the connection."""
        n = 0
        try:
            while True:
                conn.reply()
                n += 1
        except (wire.Closed, OSError):
            return n

    def incidents(self, folder):
        return [json.loads(line) for line in self.ok(folder, "timeline", "--json").splitlines()]

    def writes(self, folder, path, fate=None):
        """Returns what each incident says about the writes to this path, once its fate is known."""
        def told():
            found = {i["incident"]: [w for w in i["writes"] if w["path"] == path] for i in self.incidents(folder)}
            found = {number: writes for number, writes in found.items() if writes}
            known = all(w["fate"] == fate and w["client"] != "unknown" for writes in found.values() for w in writes)
            return known and found
        return wait_for("the fate of %s" % path, told)

    def one(self, folder, path, fate):
        (number, (write,)), = self.writes(folder, path, fate).items()
        return number, write

    def exists(self, folder, path):
        with self.connect(folder, self.leader(folder)["name"]) as c:
            return c.exists(path) is not None

    def start(self, folder, *args):
        p = subprocess.Popen([program("pseudo-cluster"), "-C", folder, *args], env=self.env, stdout=subprocess.DEVNULL)
        self.addCleanup(p.wait)
        return p


class Isolated(Case):
    @harness.slow
    def test_a_write_to_an_isolated_leader_is_discarded_by_heal(self):
        folder = self.up(3)
        old = self.leader(folder)
        conn = self.connect(folder, old["name"])
        conn.create("/kept")
        isolation = self.start(folder, "isolate", old["name"])
        wait_for("the isolation", lambda: self.cut(folder, old["name"])[0])
        conn.send(wire.CREATE, wire.create("/lost"))
        self.assertEqual(self.replies(conn), 0)
        isolation.wait()
        number, write = self.one(folder, "/lost", "discarded")
        self.assertEqual((write["servers"], write["client"], write["type"]), ([old["id"]], "connection-loss", "create"))
        self.assertIn(old["name"], write["says"])
        lasts = self.servers(folder)[old["name"]]["writes"]
        self.assertEqual([(w["path"], w["committed"]) for w in lasts], [("/kept", True), ("/lost", False)])
        self.ok(folder, "heal")
        wait_for("the deletion", lambda: len(self.writes(folder, "/lost", "discarded")) == 2)
        both = self.writes(folder, "/lost", "discarded")
        self.assertEqual(sorted(both), [number, number + 1])
        for (told,) in both.values():
            self.assertIn(old["name"], told["says"])
        self.assertIn("/lost (%s)" % write["zxid"], " ".join(self.ok(folder, "timeline").split()))
        self.assertFalse(self.exists(folder, "/lost"))
        db = sqlite3.connect(os.path.join(folder, "run", "events.db"))
        self.addCleanup(db.close)
        # The view also has /kept if the isolation began before a follower had committed it.
        self.assertEqual(db.execute("select path, zxid, fate, client, says from writes where fate != 'survived'").fetchall(),
                         [("/lost", write["zxid"], "discarded", "connection-loss", told["says"])])


class Killed(Case):
    def check(self, step, where, client):
        """Kills the leader at a step of a write, whose client is connected to the leader or to a follower."""
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        self.ok(folder, "kill", leader, "--at", step)
        conn = self.connect(folder, leader if where == "leader" else self.others(folder, leader)[0])
        conn.send(wire.CREATE, wire.create("/a"))
        answered = self.replies(conn)
        number, write = self.one(folder, "/a", "survived")
        self.ok(folder, "wait", "leader")  # one commit decides the fate before the election ends
        self.assertTrue(self.exists(folder, "/a"))
        self.assertEqual(write["client"], "acknowledged" if answered else "connection-loss")
        if client:
            self.assertEqual(write["client"], client)
        self.ok(folder, "restart", leader)
        again, same = self.one(folder, "/a", "survived")
        self.assertEqual((again, same["says"]), (number, write["says"]))

    def test_after_the_proposal_with_a_client_of_the_leader(self):
        self.check("propose", "leader", "connection-loss")

    def test_after_the_proposal_with_a_client_of_a_follower(self):
        self.check("propose", "follower", "connection-loss")

    def test_after_the_quorum_with_a_client_of_the_leader(self):
        self.check("quorum-acked", "leader", "connection-loss")

    def test_after_the_quorum_with_a_client_of_a_follower(self):
        self.check("quorum-acked", "follower", "connection-loss")

    def test_after_one_commit_with_a_client_of_the_leader(self):
        self.check("commit", "leader", "connection-loss")

    def test_after_one_commit_with_a_client_of_a_follower(self):
        self.check("commit", "follower", None)  # it got the reply if its server got the commit

    @harness.slow
    def test_a_leader_that_starts_again_in_a_later_run(self):
        """Its followers had not received the write, so the log of the leader is truncated after `up`."""
        folder = self.up(3)
        old = self.leader(folder)
        conn = self.connect(folder, old["name"])
        isolation = self.start(folder, "isolate", old["name"])
        wait_for("the isolation", lambda: self.cut(folder, old["name"])[0])
        conn.send(wire.CREATE, wire.create("/lost"))
        wait_for("the write in the log", lambda: "/lost" in self.ok(folder, "log", "--server", old["name"]))
        self.ok(folder, "kill", old["name"])
        isolation.wait()
        number, write = self.one(folder, "/lost", "discarded")
        self.assertEqual((write["servers"], write["client"]), ([old["id"]], "connection-loss"))
        self.ok(folder, "down")
        self.ok(folder, "up")
        wait_for("the deletion", lambda: len(self.writes(folder, "/lost", "discarded")) == 2)
        self.assertIn(number, self.writes(folder, "/lost", "discarded"))
        self.assertFalse(self.exists(folder, "/lost"))

    def test_a_thousand_writes_in_flight(self):
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        conn = self.connect(folder, leader)
        conn.create("/many")
        self.ok(folder, "kill", leader, "--at", "propose")
        frames = (wire.i(k) + wire.i(wire.SET) + wire.set_data("/many", b"x") for k in range(100, 1100))
        conn.send_raw(b"".join(wire.i(len(f)) + f for f in frames))
        self.assertEqual(self.replies(conn), 0)

        def incident():
            found = next((i for i in self.incidents(folder) if i["writes"]), {"writes": []})
            return found["writes"] and all(w["client"] != "unknown" and w["fate"] != "open" for w in found["writes"]) and found
        killed = wait_for("the fate of the writes", incident)
        self.assertLessEqual(len(killed["writes"]), 20)
        self.assertLessEqual(len(killed["writes"]) + killed["more_writes"], 1000)
        with self.connect(folder, self.leader(folder)["name"]) as c:
            version = c.get("/many")[1].version
        # One server reports all writes that it has, so the number is at least that of the writes that survived.
        self.assertGreaterEqual(len(killed["writes"]) + killed["more_writes"], version)
        self.assertEqual({w["client"] for w in killed["writes"]}, {"connection-loss"})
        db = sqlite3.connect(os.path.join(folder, "run", "events.db"))
        self.addCleanup(db.close)
        self.assertLess(db.execute("select count(*) from fact").fetchone()[0], 500)

    def test_a_follower(self):
        """The leader continues, so the writes that reached it survive, also if the follower has never logged them."""
        folder = self.up(3)
        name = self.others(folder, self.leader(folder)["name"])[0]
        conn = self.connect(folder, name)
        conn.create("/a")
        self.ok(folder, "disk", name, "slow", "200ms")  # it still waits for its disk when it is killed
        conn.send(wire.SET, wire.set_data("/a", b"1"))
        with self.connect(folder, self.leader(folder)["name"]) as c:
            wait_for("the write", lambda: c.get("/a")[0] == b"1")
        self.ok(folder, "kill", name)
        answered = self.replies(conn)
        writes = [w for i in self.incidents(folder) for w in i["writes"]]
        self.assertEqual([(w["fate"], w["client"]) for w in writes],
                         [] if answered else [("survived", "connection-loss")])


    def test_the_only_server(self):
        """It had not written the transaction to its log."""
        folder = self.up(1)
        conn = self.connect(folder, "zoo1")
        conn.create("/a")
        self.ok(folder, "kill", "zoo1", "--at", "propose")
        conn.send(wire.SET, wire.set_data("/a", b"1"))
        self.assertEqual(self.replies(conn), 0)
        wait_for("the crash", lambda: self.servers(folder)["zoo1"]["state"] == "down")
        self.ok(folder, "restart", "zoo1")
        with self.connect(folder, "zoo1") as c:
            survived = c.get("/a")[0] == b"1"
        _, write = self.one(folder, "/a", "survived" if survived else "discarded")
        self.assertEqual(write["client"], "connection-loss")


class Clients(Case):
    def test_a_reply_that_a_fault_has_prevented(self):
        """The connection of the client breaks while its write waits for the followers."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--set", "syncLimit=100")
        name = self.leader(folder)["name"]
        conn = self.connect(folder, name)
        conn.create("/a")
        followers = ",".join(set(self.servers(folder)) - {name})
        self.ok(folder, "pause", followers)
        conn.send(wire.SET, wire.set_data("/a", b"1"))
        conn.send(wire.SET, wire.set_data("/a", b"2", version=7))
        wait_for("the write", lambda: len(self.servers(folder)[name]["writes"]) == 2)
        self.ok(folder, "drop-clients", name)
        self.assertEqual(self.replies(conn), 0)
        self.ok(folder, "resume", followers)

        def writes():
            return [(w["fate"], w["client"], "BADVERSION" in w["says"]) for i in self.incidents(folder) for w in i["writes"]]
        wait_for("the fate of both writes", lambda: sum(fate != "open" for fate, *_ in writes()) == 2)
        self.assertEqual(writes(), [("survived", "connection-loss", False), ("refused", "connection-loss", True)])


class Writer(threading.Thread):
    """Creates znodes through random servers, some of them at the same time, and keeps what it was told about each path."""
    def __init__(self, number, seed, addresses):
        super().__init__(daemon=True)
        self.number, self.random, self.addresses = number, random.Random(seed), addresses
        self.told, self.over, self.n = {}, False, 0

    def run(self):
        while not self.over:
            sent = []
            try:
                with wire.Conn(self.random.choice(self.addresses), timeout=20) as c:
                    c.connect(timeout=4000)
                    while not self.over:
                        self.write(c, sent, self.random.choice((1, 1, 5, 30)))
            except (wire.Closed, OSError):
                self.told.update(dict.fromkeys(sent, "connection-loss"))

    def write(self, c, sent, n):
        """Sends n writes. Then it reads the replies: also those that arrived before a connection broke while it was sending."""
        broken = None
        for _ in range(n):
            sent.append("/w%d-%d" % (self.number, self.n))
            self.n += 1
            try:
                c.send(wire.CREATE, wire.create(sent[-1]))
            except OSError as e:
                broken = e
                break
        for _ in range(len(sent)):
            if c.reply().err == 0:
                self.told[sent.pop(0)] = "acknowledged"
        if broken:
            raise broken


class Random(Case):
    FAULTS = ("kill leader", "kill leader --at propose", "kill leader --at quorum-acked", "kill leader --at commit", "isolate leader",
              "isolate leader --one-way out", "drop-clients all", "pause leader", "restart leader", "stepdown")

    @harness.slow
    def test_it_is_true_after_any_fault(self):
        """Compares each interrupted write with the data, and with what its client received."""
        seed = int(os.environ.get("SEED", "1"))
        folder, chance = self.up(3), random.Random(seed)
        addresses = [(host, int(port)) for host, port in (s["client"].rsplit(":", 1) for s in self.servers(folder).values())]
        writers = [Writer(i, seed * 100 + i, addresses) for i in range(4)]
        for w in writers:
            w.start()
        for _ in range(12):
            self.pc(folder, *chance.choice(self.FAULTS).split())
            self.ok(folder, "heal")
            for s in self.servers(folder).values():
                if s["state"] in ("paused", "down"):
                    self.ok(folder, "resume" if s["state"] == "paused" else "restart", s["name"])
            self.ok(folder, "wait", "serving")
        for w in writers:
            w.over = True
        for w in writers:
            w.join()
        told = {path: what for w in writers for path, what in w.told.items()}
        with self.connect(folder, self.leader(folder)["name"]) as c:
            there = {"/" + name for name in c.children("/")}
        self.ok(folder, "timeline")
        db = sqlite3.connect(os.path.join(folder, "run", "events.db"))
        self.addCleanup(db.close)
        rows = [row for row in db.execute("select path, fate, client from writes") if row[0] in told]
        self.assertGreater(len(rows), 10)
        wrong = []
        for path, fate, client in rows:
            truth = ("survived" if path in there else "discarded", told[path])
            if fate != truth[0] or client not in (truth[1], "unknown"):  # unknown: killed while it sent the reply
                wrong.append((path, (fate, client), truth))
        self.assertEqual(wrong, [], "SEED=%d" % seed)
