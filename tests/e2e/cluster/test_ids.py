"""Tests ensembles whose ids are not 1 to N. The id 0 must not be taken for "no server"."""
import contextlib
import sqlite3

import harness
import launcher_case
import own_ids


class Case(launcher_case.Case):
    def start(self, ids, *options, settings="forceSync=no\n"):
        self.c = self.cluster()
        self.ok(self.c, "up", own_ids.write(self.c, ids, settings), *options)

    def do(self, command):
        return self.ok(self.c, *command.split())

    def last(self, command):
        return self.objects(self.c, *command.split())[-1]

    def ids(self):
        return [server["id"] for server in self.status(self.c)["servers"]]

    def lead(self):
        """Makes zoo0 the leader."""
        self.do("wait serving")
        if self.status(self.c)["leader"] != 0:
            self.assertEqual(self.last("stepdown --to 0")["leader"], 0)


class Zoo0(Case):
    def test_it_is_reported_as_the_leader(self):
        self.start([0, 1, 2])
        self.lead()
        self.do("cli create /a")
        self.assertEqual({server["leader"] for server in self.status(self.c)["servers"]}, {0})
        for command in ("status", "why", "why leader", "why 0", "wait leader", "up", "ps", "tree --server 0", "logs 0"):
            self.assertRegex(self.do(command), r"zoo0|myid:0|^/", command)
        for command in ("assert leader = zoo0", "assert leader != none", "assert epoch = 2", "assert leader-changes = 1", "wait role 0 leader"):
            self.do(command)

        way = self.last("follow --through 0 set /a b")
        self.assertEqual((way["leader"], way["through"]), (0, 0))
        self.assertEqual([(part["from"], part["to"]) for part in way["steps"][0]["parts"]], [(-1, 0)])

    def test_its_death_as_the_leader(self):
        self.start([0, 1, 2])
        self.lead()
        self.assertIn("zoo0 (leader", self.do("kill leader"))
        incident = self.last("timeline --last 1")
        self.assertEqual((incident["leader_before"], incident["leader"]), (0, 2))
        self.assertIn("zoo0 (leader)", incident["what"])
        self.assertEqual([(cause["cause"], cause["server"]) for cause in self.last("why 0")["causes"]], [("killed", 0)])

        self.do("kill 1")
        self.assertIsNone(self.status(self.c)["leader"])
        self.do("assert leader = none")
        self.assertIn("restart 0", self.do("why"))
        self.do("restart down")
        self.do("assert serving = 3")

    def test_its_events_differ_from_those_of_the_ensemble(self):
        self.start([0, 1, 2])
        self.lead()
        self.do("kill 0")
        events = {event["fact"]: event for event in self.last("timeline --last 1")["facts"]}
        self.assertEqual([(events[kind]["sid"], events[kind].get("of_server")) for kind in ("killed", "unavailable")], [(0, True), (0, None)])

        self.do("down")
        with contextlib.closing(sqlite3.connect(self.c + "/run/events.db")) as db:
            rows = db.execute("select distinct kind, server from happened where kind in ('killed', 'unavailable')")
            self.assertEqual(set(rows), {("killed", 0), ("unavailable", None)})

    @harness.slow
    def test_each_fault_of_the_guide(self):
        self.start([0, 1, 2], settings="")
        self.do("cli create /a")
        faults = ("kill 0 --power-loss; restart 0", "pause 0; resume 0", "stop 0; start 0", "restart all --rolling", "lose-data 0",
                  "isolate 0 --no-wait; heal", "partition 0 / 1,2 --no-wait; heal", "slow 0 --delay 1ms; heal 0", "drop-links 0",
                  "disk 0 slow 1ms; heal", "clock 0 +30s; heal", "slow-clients 0 --delay 1ms; heal", "save a; reset a")
        for leads in (False, True):
            for commands in faults:
                if leads:
                    self.lead()
                for command in commands.split("; "):
                    self.assertNotIn("zoo-1", self.do(command))
                self.do("wait serving = 3")
                self.do("cli get /a")

    def test_a_fault_at_a_step(self):
        self.start([0, 1, 2])
        self.do("kill 0 --at sync-received")
        self.assertEqual(self.last("restart 0")["outcome"], "step")
        self.do("restart 0")
        self.do("diff leader 0")


class Others(Case):
    @harness.slow
    def test_members_change_and_stay(self):
        for ids in ([0, 1, 2], [11, 12, 13], [3, 70, 200]):
            with self.subTest(ids=ids):
                self.c = self.cluster(str(ids[0]))
                self.ok(self.c, "up", own_ids.write(self.c, ids, "forceSync=no\n"))
                self.do("cli create /a")
                for command in ("down", "up --tick 1s", "add", f"remove {ids[0]}", "down", "up"):
                    self.do(command)
                self.assertEqual(self.ids(), [*ids[1:], ids[2] + 1])
                self.do(f"lose-data {ids[2] + 1}")
                self.do("cli get /a")
                self.do("down")

    def test_another_number_continues_the_ids(self):
        self.start([11, 12, 13])
        self.do("down")
        for number, ids in (("4", [11, 12, 13, 14]), ("1", [11])):
            self.do(f"up {number} --ports auto")
            self.assertEqual((self.ids(), self.status(self.c)["leader"] in ids), (ids, True))
            self.do("down")

    def test_options_name_zoo0(self):
        self.start([0, 1, 2], "--weights", "0=1,1=0,2=0")
        self.assertEqual(self.status(self.c)["leader"], 0)
