"""Tests the recorded events of a cluster, and the output of `timeline` and `why`, which is compared with the actual sequence of events."""
import contextlib
import datetime
import json
import os
import re
import signal
import sqlite3
import struct
import subprocess
import time

import harness
import wire
from ensemble import program, wait_for
from timeline_case import Case


class Records(Case):
    @harness.slow
    def test_facts_are_kept_whether_anybody_watches_or_not(self):
        folder = self.up(3)
        self.ok(folder, "kill", "leader")
        self.ok(folder, "timeline")  # waits until all events so far are recorded
        db = sqlite3.connect(os.path.join(folder, "run", "events.db"))
        self.addCleanup(db.close)
        self.assertEqual(db.execute("pragma user_version").fetchone(), (2,))
        kinds = {k for k, in db.execute("select distinct kind from fact")}
        for kind in ("started", "ready", "vote", "elected", "epoch-proposed", "epoch-acked", "epoch", "sync-sent", "synced",
                     "serving", "first-commit", "write", "killed", "exited", "lost-leader"):
            self.assertIn(kind, kinds)
        wait_for("the supervisor's session to be closed", lambda: {"session-opened", "session-closed"} <= {
            k for k, in db.execute("select distinct kind from traffic")})
        at = [t for t, in db.execute("select t from fact order by t")]
        self.assertGreater(len({t % 1000 for t in at}), 5, "times are in microseconds")
        wall, = db.execute("select (wall_us + (select max(t) from fact) - clock_us) / 1e6 from run").fetchone()
        self.assertLess(abs(wall - time.time()), 60)
        self.assertEqual(db.execute("select servers, ended_us from run").fetchall(), [(3, None)])
        self.ok(folder, "down")
        self.assertEqual([len(row) for row in db.execute("select why from run where ended_us > 0 and why is not null")], [1])
        # The records can be read without a running server, and are extended after the next start.
        self.assertEqual([i["kind"] for i in self.incidents(folder)], ["boot", "kill"])
        self.ok(folder, "up")
        self.assertEqual([i["kind"] for i in self.incidents(folder)], ["boot", "kill", "boot"])

    def test_the_event_of_heal_lists_the_links_that_are_still_cut(self):
        folder = self.up(3)
        self.ok(folder, "isolate", "zoo1")
        self.ok(folder, "partition", "zoo2", "/", "zoo3")
        self.ok(folder, "heal", "zoo1")
        self.ok(folder, "heal")
        events = [f for i in self.incidents(folder) for f in i["facts"] if f["fact"] == "fault"]
        self.assertEqual([len(f.get("cut", ())) for f in events], [4, 6, 2, 0])

    def test_the_title_of_an_isolation_has_its_direction(self):
        folder = self.up(3)
        for way in ("in", "out"):
            self.ok(folder, "isolate", "follower", "--one-way", way)
            self.ok(folder, "heal")
        titles = [i["what"] for i in self.incidents(folder) if "isolated" in i["what"]]
        self.assertEqual([("incoming" in t, "outgoing" in t) for t in titles], [(True, False), (False, True)])

    @harness.slow
    def test_a_jump_of_the_wall_clock(self):
        """The records have the right wall time afterwards, and nothing else happens."""
        shift = os.path.join(self.folder, "shift")
        with open(shift, "wb") as f:
            f.write(bytes(1 << 16))
        self.preload("wallclock.so")
        self.env.update(PSEUDO_CLUSTER_CLOCK=shift)
        folder = self.up(3)
        for hours in (5, -2):
            with open(shift, "r+b") as f:
                f.write(struct.pack("=q", hours * 3600 * 10**9))
            wait_for("the event", lambda: [f for f in self.last(folder)["facts"] if f["fact"] == "clock-set"])
            self.ok(folder, "slow", "zoo1", "--delay", "1ms")
            self.ok(folder, "heal")
            at = datetime.datetime.strptime(self.last(folder)["at"], "%Y-%m-%dT%H:%M:%S.%fZ").replace(tzinfo=datetime.timezone.utc)
            self.assertLess(abs(at.timestamp() - time.time() - hours * 3600), 60)
        boot, *others = self.incidents(folder, "--last", "100")
        self.assertEqual([i["outages"] for i in others], [[]] * len(others))
        self.assertEqual([round(f["by_us"] / 10**9) for i in [boot, *others] for f in i["facts"] if f["fact"] == "clock-set"], [18, -25])

    @harness.slow
    def test_they_do_not_grow_without_end(self):
        folder = self.up(1)
        path = os.path.join(folder, "run", "events.db")
        self.ok(folder, "down")
        db = sqlite3.connect(path)
        with db:
            for table in ("fact", "traffic"):
                session = ", session" if table == "traffic" else ""
                db.execute("""with recursive n(i) as (select 1 union all select i + 1 from n where i < 60000)
                              insert into %s (run, t, server, kind, more%s) select 1, i, 1, 'session-left', '{}'%s from n"""
                           % (table, session, ", 1" if session else ""))
        db.close()
        self.ok(folder, "up")

        def rows(table):
            with contextlib.closing(sqlite3.connect(path)) as now:
                return now.execute("select count(*) from " + table).fetchone()[0]
        for table in ("fact", "traffic"):
            wait_for("the oldest of %s to be dropped" % table, lambda: rows(table) <= 52000)  # the limit is checked at every 2000th row
        # New events are kept.
        self.assertEqual(self.last(folder)["kind"], "boot")

    def test_a_file_of_a_later_version_is_left_alone(self):
        folder = self.up(1)
        self.ok(folder, "down")
        with contextlib.closing(sqlite3.connect(os.path.join(folder, "run", "events.db"))) as db, db:
            db.execute("pragma user_version = 99")
            before = db.execute("select count(*) from fact").fetchone()
        self.ok(folder, "up")
        self.assertEqual(self.servers(folder)["zoo1"]["state"], "serving")
        status, out, err = self.pc(folder, "timeline")
        self.assertEqual(status, 1)
        self.assertIn("99", err)
        self.ok(folder, "down")
        with contextlib.closing(sqlite3.connect(os.path.join(folder, "run", "events.db"))) as db:
            self.assertEqual(db.execute("select count(*) from fact").fetchone(), before)


class Timeline(Case):
    def test_a_killed_leader(self):
        folder = self.up(3)
        old = self.leader(folder)["name"]
        end = self.done(folder, "kill", "leader")
        told = self.last(folder)
        self.assertEqual([told["kind"], told["leader_before"], told["writes_stopped"], told["over"]],
                         ["kill", int(old[3:]), True, True])
        self.assertEqual(told["leader"], self.leader(folder)["id"])
        self.assertEqual(told["epoch"], self.leader(folder)["epoch"])
        marks = [told["marks"][m + "_us"] for m in
                 ("detected", "voted", "elected", "established", "synchronised", "written")]
        self.assertEqual(marks, sorted(marks))
        self.assertGreater(marks[0], 0)
        self.assertEqual(sum(told["phases"].values()), told["outage_us"])
        # The same value that kill printed.
        self.assertAlmostEqual(told["outage_us"], end["unavailable_us"], delta=1000)
        self.assertEqual(told["clients"]["wrote"], False)
        text = self.ok(folder, "timeline", "--last", "1")
        for line in re.findall(r"(?m)^(?! *[+-][\d.]+ m?s  ).*", text):  # in a pipe, each event stays on one line
            self.assertLessEqual(len(line), 80, line)
        # The names have one column, however many there are.
        self.assertEqual({len(m) for m in re.findall(r"(?m)^( *\+[\d.]+ ms  .{10}  )\S", text)}, {25})
        self.assertRegex(text, r"(?m)^ +\+0\.0 ms  %s        .*\bSIGKILL\b" % old)

    def test_the_outage_as_clients_saw_it(self):
        folder = self.up(3)
        writer = self.kazoo(self.status(folder)["connect"])
        writer.create("/w", b"0")
        begun = time.monotonic()
        for i in range(20):
            writer.set("/w", b"%d" % i)
        self.ok(folder, "kill", "leader")

        def written():
            with contextlib.suppress(Exception):
                return writer.set("/w", b"after")
        wait_for("the client to write again", written)
        after = time.monotonic()
        told = wait_for("the records", lambda: [i for i in self.incidents(folder)
                                                if i["kind"] == "kill" and i["clients"]["first_write_us"]])[-1]
        clients = told["clients"]
        self.assertTrue(clients["wrote"])
        self.assertLess(clients["last_write_us"], 0)
        self.assertEqual(clients["gap_us"], clients["first_write_us"] - clients["last_write_us"])
        # The value must not exceed the one that the client itself has measured.
        self.assertLess(clients["gap_us"] / 1e6, after - begun)
        self.assertGreater(clients["gap_us"] / 1e6, 0)
        self.assertLess(-clients["last_write_us"] / 1e6, time.monotonic() - begun)
        self.assertGreaterEqual(clients["first_write_us"], told["marks"]["synchronised_us"])

    def test_a_fault_that_stops_no_write(self):
        folder = self.up(3)
        self.ok(folder, "kill", "follower")
        told = self.last(folder)
        self.assertEqual([told["writes_stopped"], told["over"], told["outage_us"]], [False, True, None])

    def test_no_quorum_is_an_outage_without_an_end(self):
        folder = self.up(3)
        self.ok(folder, "kill", "1,2")
        told = self.last(folder)
        self.assertRegex(told["what"], r"^zoo1.*, zoo2.* SIGKILL$")
        self.assertEqual([told["writes_stopped"], told["over"], told["outage_us"]], [True, False, None])
        self.ok(folder, "restart", "1,2")
        told = self.last(folder)
        self.assertTrue(told["over"])
        self.assertGreater(told["outage_us"], 0)

    @harness.slow
    def test_one_command_is_one_incident_and_two_are_two(self):
        folder = self.up(5)
        for command in (("kill", "follower"), ("restart", "all"), ("stepdown",), ("partition", "1", "/", "2,3,4,5"),
                        ("heal",)):
            self.pc(folder, *command)
        self.assertEqual([i["kind"] for i in self.incidents(folder)],
                         ["boot", "kill", "restart", "stepdown", "partition", "heal"])

    def test_what_nobody_ordered(self):
        folder = self.up(3)
        leader = self.leader(folder)
        os.kill(leader["pid"], signal.SIGKILL)
        told = wait_for("the end of the outage", lambda: [i for i in self.incidents(folder) if i["kind"] == "crash" and i["over"]])
        self.assertEqual(len(told), 1)
        self.assertRegex(told[0]["what"], "^%s .*SIGKILL$" % leader["name"])
        self.assertGreater(told[0]["outage_us"], 0)

    @harness.slow
    def test_which_ones(self):
        folder = self.up(3)
        for _ in range(3):
            self.ok(folder, "stepdown")
        self.assertEqual([i["incident"] for i in self.incidents(folder)], [1, 2, 3, 4])
        self.assertEqual([i["incident"] for i in self.incidents(folder, "--last", "2")], [3, 4])
        self.assertEqual([i["incident"] for i in self.incidents(folder, "--incident", "2")], [2])
        self.assertEqual(len(self.incidents(folder, "--since", "10min")), 4)
        self.assertEqual(len(self.incidents(folder, "--since", time.strftime("%Y-%m-%d") + " 00:00:00")), 4)
        self.assertEqual(self.incidents(folder, "--since", "2099-01-01 00:00"), [])
        printed = re.search(r"incident 3, (\S+ \S+):", self.ok(folder, "timeline", "3"))[1]
        self.assertEqual([i["incident"] for i in self.incidents(folder, "--since", printed)], [3, 4])
        self.assertEqual([i["incident"] for i in self.incidents(folder, "2")], [2])
        self.assertEqual(self.pc(folder, "timeline", "--incident", "9")[0], 4)
        for args in (("--last", "x"), ("--since", "yesterday"), ("--last", "1", "--incident", "1"), ("more",)):
            self.assertEqual(self.pc(folder, "timeline", *args)[0], 2, args)
        table = self.ok(folder, "timeline")
        self.assertEqual(len(re.findall(r"(?m)^ +\d+  \d\d:\d\d:\d\d  ", table)), 4)

    @harness.slow
    def test_a_page_of_its_own(self):
        folder = self.up(3)
        self.ok(folder, "kill", "leader")
        path = os.path.join(folder, "t.html")
        # The supervisor's own session may not be closed yet.
        wait_for("all to be told", lambda: len({self.ok(folder, "timeline", "--html", "-") for _ in range(3)}) == 1)
        self.assertEqual(self.ok(folder, "timeline", "--html", path), path + "\n")
        with open(path) as f:
            page = f.read()
        self.assertEqual(page, self.ok(folder, "timeline", "--html", "-"))
        self.assertNotRegex(page, r"\ssrc=|<link|@import|url\(")  # it needs no other files
        self.assertIn("prefers-color-scheme: dark", page)
        recorded = json.loads(re.search(r'(?s)<script type="application/json" id="recorded">(.*?)</script>', page)[1])
        self.assertEqual(recorded["name"], os.path.basename(folder))
        for incident in recorded["incidents"]:  # only the page gets the account of the sessions
            del incident["sessions"]
            for event in incident["facts"]:
                event.pop("connection", None)
                event.pop("ends_connections", None)
        self.assertEqual(recorded["incidents"], self.incidents(folder, "--last", "50"))
        missing = os.path.join(folder, "missing", "t.html")
        status, out, err = self.pc(folder, "timeline", "--html", missing)
        self.assertEqual(status, 1)
        self.assertIn(missing, err)

    def test_nothing_recorded(self):
        folder = self.cluster("empty")
        for verb, code in (("timeline", 1), ("why", 3)):
            status, out, err = self.pc(folder, verb)
            self.assertEqual(status, code, out + err)
            self.assertIn("events.db", err)


class WhyNoLeader(Case):
    def assert_helps(self, folder, told):
        self.remedy(folder, told)
        self.ok(folder, "wait", "leader", "--timeout", "30")
        self.write_and_read(folder)

    def test_all_is_well(self):
        folder = self.up(3)
        text, told = self.why(folder)
        self.assertTrue(told["well"])
        self.assertEqual([told["causes"], told["remedies"]], [[], []])

    @harness.slow
    def test_killed_and_stopped(self):
        folder = self.up(3)
        self.ok(folder, "kill", "1")
        self.ok(folder, "stop", "2")
        text, told = self.why(folder)
        self.assertEqual(self.causes(told), {("killed", 1), ("stopped", 2)})
        self.assertLess(told["causes"][0]["ago_us"], 60e6)
        since = datetime.datetime.strptime(told["causes"][0]["since"], "%Y-%m-%dT%H:%M:%S.%fZ").replace(tzinfo=datetime.timezone.utc)
        self.assertLess(abs(time.time() - since.timestamp()), 60)
        self.assert_helps(folder, told)

    @harness.slow
    def test_all_killed(self):
        """All servers are restarted, not only as many as a quorum needs."""
        folder = self.up(3)
        self.assertIn("restart 1,2,3", self.ok(folder, "kill", "all"))
        text, told = self.why(folder)
        self.assertEqual(self.causes(told), {("killed", 1), ("killed", 2), ("killed", 3)})
        self.assertEqual(len(told["remedies"]), 1)
        self.assert_helps(folder, told)
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"})

    @harness.slow
    def test_whatever_is_broken(self):
        """Each fault is reported as a cause, for the ensemble and for its server, while all servers serve."""
        folder = self.up(3)
        leader = self.leader(folder)["id"]
        a, b = (s["id"] for s in self.servers(folder).values() if s["id"] != leader)
        for verb, cause, server in ((("slow", str(a), "--delay", "2ms"), "slow", a), (("drop-clients", str(a), "--refuse"), "refuses-clients", a),
                                    (("drop-clients", str(b), "--cut"), "cuts-clients", b), (("disk", str(a), "slow", "1ms"), "disk-slow", a),
                                    (("disk", str(b), "full"), "disk", b), (("clock", str(leader), "+30s"), "clock", leader),
                                    (("kill", str(leader), "--at", "commit"), "dies", leader), (("isolate", str(a)), "cut", a),
                                    (("partition", "%d,%d" % (leader, a), "/", str(b)), "cut", None)):
            self.ok(folder, *verb)
            text, told = self.why(folder)
            self.assertFalse(told["well"], verb)
            self.assertIn((cause, server), self.causes(told), verb)
            self.assertIsNotNone(next(c for c in told["causes"] if c["cause"] == cause)["since"], verb)
            self.assertIn("`%s`" % verb[0], text)
            self.assertIn((cause, server), self.causes(self.why(folder, str(server or b))[1]), verb)
            self.assertEqual([(f["cause"], f["verb"]) for f in self.status(folder)["broken"]], [(cause, verb[0])])
            self.remedy(folder, told)
            self.assertTrue(self.why(folder)[1]["well"], verb)

    def test_no_server_accepts_clients(self):
        folder = self.up(3)
        self.ok(folder, "drop-clients", "all", "--refuse")
        text, told = self.why(folder)
        self.assertEqual(self.status(folder)["stopped_cause"], "no-clients")
        self.assertEqual(self.causes(told), {("refuses-clients", i) for i in (1, 2, 3)})
        status, out, err = self.pc(folder, "wait", "serving", "--timeout", "1")
        self.assertEqual((status, out), (5, ""))
        for fault in self.status(folder)["faults"]:
            self.assertIn(fault, err)
        self.remedy(folder, told)
        self.ok(folder, "wait", "serving")

    @harness.slow
    def test_paused(self):
        folder = self.up(3)
        old = self.leader(folder)["id"]
        self.ok(folder, "pause", "leader")
        text, told = self.why(folder)
        if self.status(folder)["leader"] is None:
            self.assertEqual(self.causes(told), {("paused", old)})
        other = next(s["id"] for s in self.servers(folder).values() if s["id"] != old)
        self.ok(folder, "pause", str(other))
        text, told = self.why(folder)
        self.assertEqual(self.causes(told), {("paused", old), ("paused", other)})
        self.assert_helps(folder, told)

    @harness.slow
    def test_a_network_without_a_quorum(self):
        folder = self.up(3)
        self.ok(folder, "partition", "1", "/", "2", "/", "3")
        wait_for("all to notice", lambda: self.status(folder)["leader"] is None)
        text, told = self.why(folder)
        self.assertEqual([self.status(folder)[key] for key in ("running", "joined", "needed")], [3, 1, 2])
        self.assertEqual({c["cause"] for c in told["causes"]}, {"cut"})
        self.assertIsNotNone(told["causes"][0]["since"])
        self.assertEqual(len(told["remedies"]), 1)
        self.assert_helps(folder, told)

    @harness.slow
    def test_a_paused_leader_of_a_divided_network(self):
        folder = self.up(3)
        leader = self.leader(folder)["id"]
        one, other = {1, 2, 3} - {leader}
        self.ok(folder, "partition", str(one), "/", str(other))
        self.ok(folder, "pause", str(leader))
        text, told = self.why(folder)
        self.assertLessEqual({("paused", leader)}, self.causes(told))
        self.assertEqual([remedy.split()[-2:] for remedy in told["remedies"]], [["heal", "--all"]])
        self.assert_helps(folder, told)

    @harness.slow
    def test_a_leader_that_nobody_hears(self):
        folder = self.up(3)
        leader = self.leader(folder)
        c = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "isolate", "leader"], stdout=subprocess.DEVNULL, env=self.env)
        self.addCleanup(c.wait)
        wait_for("the cut", lambda: self.status(folder)["faults"])
        text, told = self.why(folder)
        status = self.status(folder)
        if status["leader"] == leader["id"]:
            self.assertEqual((status["stopped_cause"], self.servers(folder)[leader["name"]]["reach"]), ("no-quorum", 1))
        wait_for("another leader", lambda: self.status(folder)["leader"] not in (None, leader["id"]))
        wait_for("the old one to notice", lambda: not self.servers(folder)[leader["name"]]["serving"])
        text, told = self.why(folder, leader["name"])
        self.assertIn("`isolate`", text)
        self.assertEqual(self.causes(told), {("cut", leader["id"])})
        self.remedy(folder, told)
        self.ok(folder, "wait", "serving")

    @harness.slow
    def test_the_whole_cluster(self):
        folder = self.up(3)
        self.ok(folder, "down")
        text, told = self.why(folder)
        self.assertEqual(self.causes(told), {("taken-down", None)})
        self.remedy(folder, told)
        supervisor = self.status(folder)["supervisor"]
        self.ok(folder, "timeline")
        os.kill(supervisor, signal.SIGKILL)
        wait_for("the supervisor's end", lambda: self.pc(folder, "status")[0] == 3)
        text, told = self.why(folder)
        self.assertEqual(self.causes(told), {("supervisor-killed", None)})
        self.assertIn(str(supervisor), text)
        self.remedy(folder, told)
        self.write_and_read(folder)


class WhyServer(Case):
    def test_it_serves(self):
        folder = self.up(3)
        name = self.leader(folder)["name"]
        text, told = self.why(folder, name)
        self.assertTrue(told["well"])
        self.assertIn(name, text)
        self.assertEqual(self.why(folder, "leader")[1]["summary"][:20], told["summary"][:20])
        self.assertEqual(self.pc(folder, "why", "zoo9")[0], 4)
        self.assertEqual(self.pc(folder, "why", "nobody")[0], 2)

    @harness.slow
    def test_writes_are_unavailable_because_of_other_servers(self):
        """A server whose leader is paused, and a leader whose followers are paused, still answer reads."""
        self.more_conf = ["syncLimit=500"]  # the paused leader is not replaced during the test
        folder = self.up(3)
        leader = self.leader(folder)
        self.ok(folder, "pause", "leader")
        for name in self.others(folder, leader["name"]):
            told = self.why(folder, name)[1]
            self.assertFalse(told["well"])
            self.assertIn(("paused", leader["id"]), self.causes(told))
        self.ok(folder, "resume", "leader")
        self.assertTrue(self.why(folder, leader["name"])[1]["well"])
        paused = [self.servers(folder)[name]["id"] for name in self.others(folder, leader["name"])]
        self.ok(folder, "pause", ",".join(map(str, paused)))
        told = self.why(folder, leader["name"])[1]
        self.assertFalse(told["well"])
        self.assertEqual(self.causes(told), {("paused", i) for i in paused})
        self.ok(folder, "resume")
        self.assertTrue(self.why(folder)[1]["well"])

    def test_a_log_line_is_a_cause_only_if_it_reports_one(self):
        folder = self.up(3)
        follower = self.servers(folder)[self.others(folder, self.leader(folder)["name"])[0]]
        os.kill(follower["pid"], signal.SIGKILL)
        last = wait_for("its end", lambda: self.servers(folder)[follower["name"]].get("last"))
        for command in "status", "why", "timeline":
            self.assertNotIn(last, self.pc(folder, command)[1])

        for level, is_cause in ("INFO", False), ("WARN", False), ("ERROR", True):
            self.replace_server("echo '2020-01-01 10:00:00,000 [myid:1] - %s [main] ERROR-or-not'; exit 1\n" % level)
            self.assertEqual("ERROR-or-not" in self.pc(self.cluster(level), "up", "1")[2], is_cause, level)

    @harness.slow
    def test_it_ended_by_itself(self):
        folder = self.up(3)
        follower = self.servers(folder)[self.others(folder, self.leader(folder)["name"])[0]]
        os.kill(follower["pid"], signal.SIGABRT)
        wait_for("its end", lambda: "crashed" in self.servers(folder)[follower["name"]]["state"])
        text, told = self.why(folder, follower["name"])
        self.assertEqual(self.causes(told), {("signal", follower["id"])})
        self.assertIn("SIGABRT", text)
        self.remedy(folder, told)
        self.assertEqual(self.servers(folder)[follower["name"]]["state"], "serving")

    def test_its_data_cannot_be_used(self):
        folder = self.up(3)
        follower = self.servers(folder)[self.others(folder, self.leader(folder)["name"])[0]]
        self.ok(folder, "stop", follower["name"])
        data = os.path.join(folder, "data", follower["name"], "log.db")
        os.rename(data, data + ".away")
        os.mkdir(data)
        self.pc(folder, "restart", follower["name"])
        text, told = self.why(folder, follower["name"])
        self.assertEqual(self.causes(told), {("disk", follower["id"])})
        self.assertRegex(text, r"\b3\b")
        os.rmdir(data)
        os.rename(data + ".away", data)
        self.remedy(folder, told)
        self.assertEqual(self.servers(folder)[follower["name"]]["state"], "serving")

    @harness.slow
    def test_its_disk_is_full(self):
        folder = self.up(3)
        name = self.others(folder, self.leader(folder)["name"])[0]
        self.ok(folder, "disk", name, "full")
        self.at(folder, self.leader(folder)["name"]).create("/full", b"x")
        wait_for("its end", lambda: "crashed" in self.servers(folder)[name]["state"])
        text, told = self.why(folder, name)
        self.assertEqual(self.causes(told), {("disk", int(name[3:]))})
        self.assertIn("`disk`", text)
        self.assertEqual(told["remedies"], [r for r in told["remedies"] if r.endswith(" heal " + name)])
        self.remedy(folder, told)
        self.assertEqual(self.servers(folder)[name]["state"], "serving")

    def test_it_refuses_its_clients(self):
        folder = self.up(3)
        name = self.leader(folder)["name"]
        self.ok(folder, "drop-clients", name, "--refuse")
        text, told = self.why(folder, name)
        self.assertEqual(self.causes(told), {("refuses-clients", int(name[3:]))})
        self.assertIsNotNone(told["causes"][0]["since"])
        self.remedy(folder, told)
        self.assertTrue(self.why(folder, name)[1]["well"])

    def test_it_does_not_answer(self):
        folder = self.up(3)
        follower = self.servers(folder)[self.others(folder, self.leader(folder)["name"])[0]]
        os.kill(follower["pid"], signal.SIGSTOP)
        self.addCleanup(os.kill, follower["pid"], signal.SIGCONT)
        wait_for("the silence", lambda: self.servers(folder)[follower["name"]]["state"] == "silent")
        text, told = self.why(folder, follower["name"])
        self.assertEqual(self.causes(told), {("silent", follower["id"])})

    def test_without_a_leader_nobody_serves(self):
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        left = self.others(folder, leader)[0]
        self.ok(folder, "kill", ",".join(s for s in self.servers(folder) if s != left))
        text, told = self.why(folder, left)
        self.assertIn(("no-leader", int(left[3:])), self.causes(told))
        self.assertEqual(len([c for c in told["causes"] if c["cause"] == "killed"]), 2)
        self.remedy(folder, told)
        self.ok(folder, "wait", "leader")


class WhySession(Case):
    TIMEOUT = 1000

    def hexed(self, conn):
        return "0x%x" % (conn.session.id & (1 << 64) - 1)

    def test_closed_by_its_client(self):
        folder = self.up(3)
        c = self.session(self.address(folder, "zoo1"))
        text, told = self.why(folder, self.hexed(c))
        self.assertTrue(told["well"])
        self.assertEqual(self.causes(told), {("connected", 1)})
        c.close_session()
        self.wait_facts(folder, "session-closed", self.hexed(c))
        text, told = self.why(folder, self.hexed(c))
        self.assertEqual(self.causes(told), {("closed", 1)})

    def test_expired_with_the_verb(self):
        folder = self.up(3)
        c = self.session(self.address(folder, "zoo2"))
        self.ok(folder, "expire", self.hexed(c))
        text, told = self.why(folder, self.hexed(c))
        self.assertEqual({cause for cause, _ in self.causes(told)}, {"expire"})

    def test_only_its_last_server_can_disconnect_it(self):
        folder = self.up(3)
        first, second = self.others(folder, self.leader(folder)["name"])
        c = self.session(self.address(folder, first))
        again = wire.Conn(self.address(folder, second))
        self.addCleanup(again.drop)
        again.resume(c.session)
        c.drop()
        self.wait_facts(folder, "session-left", self.hexed(c))
        told = self.why(folder, self.hexed(c))[1]
        self.assertEqual((told["well"], self.causes(told)), (True, {("connected", int(second[3:]))}))

        self.ok(folder, "kill", second)
        self.ok(folder, "start", second)
        told = self.why(folder, self.hexed(c))[1]
        self.assertFalse(told["well"])
        self.assertIn(("server-died", int(second[3:])), self.causes(told))

    def test_its_client_went_away(self):
        folder = self.up(3)
        c = self.session(self.address(folder, "zoo3"), self.TIMEOUT)
        c.drop()
        self.wait_facts(folder, "session-left", self.hexed(c))
        self.wait_facts(folder, "session-expired", self.hexed(c))
        text, told = self.why(folder, self.hexed(c))
        self.assertRegex(text, r"\b%d ms\b" % self.TIMEOUT)
        self.assertIn(("client-gone", 3), self.causes(told))

    def test_its_client_was_silent(self):
        folder = self.up(3)
        c = self.session(self.address(folder, "zoo3"), self.TIMEOUT)
        self.wait_facts(folder, "session-expired", self.hexed(c))
        told = self.why(folder, self.hexed(c))[1]
        self.assertIn(("client-silent", 3), self.causes(told))

    @harness.slow
    def test_its_server_died(self):
        folder = self.up(3)
        name = self.others(folder, self.leader(folder)["name"])[0]
        c = self.session(self.address(folder, name), self.TIMEOUT)
        self.ok(folder, "kill", name)
        self.wait_facts(folder, "session-expired", self.hexed(c))
        text, told = self.why(folder, self.hexed(c))
        self.assertIn(("server-died", int(name[3:])), self.causes(told))
        self.assertIn(name, text)
        # A request that comes too late is reported as well.
        address = self.address(folder, self.leader(folder)["name"])
        again = wire.Conn(address)
        self.addCleanup(again.drop)
        with contextlib.suppress(Exception):
            again.connect(timeout=self.TIMEOUT, sid=c.session.id, passwd=c.session.passwd)
        self.wait_facts(folder, "session-refused", self.hexed(c))
        self.assertIn("too-late", {k for k, _ in self.causes(self.why(folder, self.hexed(c))[1])})

    @harness.slow
    def test_its_server_was_cut_off(self):
        folder = self.up(3)
        name = self.others(folder, self.leader(folder)["name"])[0]
        c = self.session(self.address(folder, name), self.TIMEOUT)
        self.ok(folder, "isolate", name)
        self.wait_facts(folder, "session-expired", self.hexed(c))
        text, told = self.why(folder, self.hexed(c))
        self.assertIn(("server-cut", int(name[3:])), self.causes(told))
        self.assertIn("`isolate %s`" % name, text)

    def test_drop_clients_disconnected_its_client(self):
        folder = self.up(3)
        c = self.session(self.address(folder, "zoo1"), self.TIMEOUT)
        lasting = self.session(self.address(folder, "zoo1"), 40000)
        self.ok(folder, "drop-clients", "all", "--refuse")
        self.wait_facts(folder, "session-left", self.hexed(lasting))
        text, told = self.why(folder, self.hexed(lasting))
        self.assertFalse(told["well"])
        self.assertIn("`drop-clients --refuse all`", text)
        self.assertLessEqual({("dropped", 1), ("refuses-clients", 3)}, self.causes(told))
        self.wait_facts(folder, "session-expired", self.hexed(c))
        self.remedy(folder, told)
        text, told = self.why(folder, self.hexed(c))
        self.assertIn("`drop-clients --refuse all`", text)
        self.assertIn(("dropped", 1), self.causes(told))

    def test_its_connection_is_blocked(self):
        folder = self.up(3)
        c = self.session(self.address(folder, "zoo1"), 40000)
        self.ok(folder, "drop-clients", "1", "--cut")
        told = self.why(folder, self.hexed(c))[1]
        self.assertEqual(self.causes(told), {("connected", 1), ("cuts-clients", 1)})
        self.remedy(folder, told)
        self.ok(folder, "pause", "1")
        told = self.why(folder, self.hexed(c))[1]
        self.assertIn(("paused", 1), self.causes(told))
        self.remedy(folder, told)

    def test_nobody_knows_it(self):
        folder = self.up(1)
        status, out, err = self.pc(folder, "why", "0x123456789")
        self.assertEqual(status, 4)
        self.assertIn("0x123456789", err)
