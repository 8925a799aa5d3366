"""Tests adding and removing members while clients write: add, remove, interrupted and rejected changes."""
import json
import os
import re
import shutil
import signal
import subprocess

import ensemble
import harness
from ensemble import program, wait_for
from members_case import Case, Writer
from zkserver_case import alive


class Members(Case):
    @harness.slow
    def test_clients_keep_their_sessions_and_writes(self):
        folder = self.up(3)
        w = Writer(self, self.status(folder)["connect"])
        *facts, end = self.objects(folder, "add")
        self.assert_changed(end, "added", 4, voters=4, running=4, needed=3)
        self.assertEqual(sorted(f["sid"] for f in facts if f["fact"] == "started"), [1, 2, 3, 4])
        w.wait_progress()
        self.assert_all_lists_agree(folder)
        self.assert_changed(self.done(folder, "add", "--observer"), "added", 5, voters=4, running=4)
        w.wait_progress()
        self.assert_all_lists_agree(folder)
        gone = self.leader(folder)["id"]
        self.assert_changed(self.done(folder, "remove", "leader"), "removed", gone, voters=3, running=3, needed=2)
        w.wait_progress()
        self.assert_all_lists_agree(folder)
        self.assertFalse(os.path.exists(os.path.join(folder, "data", "zoo%d" % gone)))
        self.assert_has(folder, w)
        # The launcher stores all settings, including the ports.
        before = self.members(folder), self.status(folder)["connect"], self.ok(folder, "env", "--json")
        self.assertNotIn(gone, [m[0] for m in before[0]])
        self.assertEqual(json.loads(before[2])["ZOOKEEPER_CONNECT"], before[1])
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.assertIn("  %s" % w.acked[0][3:], self.ok(folder, "tree", "/w", "--server", "zoo%d" % before[0][0][0]))
        self.ok(folder, "up")
        self.assertEqual((self.members(folder), self.status(folder)["connect"]), before[:2])
        self.ok(folder, "save", "base")
        self.kazoo(before[1]).create("/later")
        self.ok(folder, "reset", "base")
        self.assertEqual((self.members(folder), self.status(folder)["connect"]), before[:2])
        self.assertIsNone(self.kazoo(before[1]).exists("/later"))
        self.ok(folder, "down")
        self.assertEqual(len(self.objects(folder, "up", "3", "--observers", "0")[0]["servers"]), 3)

    def test_a_change_prints_one_line_for_each_server_and_the_outage(self):
        folder = self.up(3)
        for command in ["add"], ["remove", "4"]:
            out = self.ok(folder, *command)
            self.assertEqual(sorted(re.findall(r"(?m)^(zoo\d) restarts with", out)), ["zoo1", "zoo2", "zoo3"])
            self.assertRegex(out, r"unavailable.* [\d.]+ m?s")
            self.assertNotRegex(out, "SIGTERM|votes for|synchronised|lost")
        self.assertIn("votes for", self.ok(folder, "timeline", "--last", "10"))

    @harness.slow
    def test_a_change_prints_a_server_that_is_killed_because_it_does_not_stop(self):
        server = program("zkserver")
        self.replace_server(f'''case $2 in *zoo1*) ;; *) exec "{server}" "$@";; esac
"{server}" "$@" &
trap 'kill $!; exec sleep 100' TERM
wait
''')
        folder = self.up(4)
        self.ok(folder, "restart", "1")  # the first processes are forked, without the script
        self.assertRegex(self.ok(folder, "remove", "1"), "zoo1 .*SIGKILL")

    def test_a_new_voter_starts_last_if_the_restarts_cause_elections(self):
        folder = self.up(4)
        self.ok(folder, "stop", "1")
        *facts, end = self.objects(folder, "add")
        self.assert_changed(end, "added", 5, voters=5, running=4, needed=3)
        started = [f["sid"] for f in facts if f["fact"] == "started"]
        self.assertEqual((sorted(started[:-1]), started[-1]), ([2, 3, 4], 5))

    def test_down_to_one_and_up_again(self):
        folder = self.up(3)
        w = Writer(self, self.status(folder)["connect"])
        self.ok(folder, "remove", "1", "--keep-data")
        self.assertTrue(os.path.exists(os.path.join(folder, "data", "zoo1", "log.db")))
        self.assert_all_lists_agree(folder)
        self.ok(folder, "remove", "follower")
        self.assert_all_lists_agree(folder)
        self.refused(folder, "remove", "leader")
        w.wait_progress()
        self.assertEqual(len(self.members(folder)), 1)
        self.ok(folder, "add")
        self.ok(folder, "add")
        self.assert_all_lists_agree(folder)
        w.wait_progress()
        self.assert_has(folder, w)

    @harness.slow
    def test_what_is_not_possible_now(self):
        folder = self.up(3)
        self.assertEqual(self.pc(folder, "remove", "1,2")[0], 2)
        self.assertEqual(self.pc(folder, "add", "zoo9")[0], 2)
        self.assertIn("zoo9", self.refused(folder, "remove", "zoo9"))
        self.refused(folder, "add", "--group", "1")
        self.ok(folder, "kill", "1")
        self.refused(folder, "add")
        self.refused(folder, "remove", "2")
        facts = self.objects(folder, "remove", "1") # a member that is down can be removed
        # With two remaining members, none may restart during an election.
        self.assertRegex(" ".join(f["fact"] for f in facts if f.get("fact") in ("stopped", "epoch")), "^stopped( epoch)+ stopped( epoch)+$")
        self.ok(folder, "add")
        self.assertEqual(self.members(folder), [(2, False), (3, False), (4, False)])
        self.ok(folder, "pause", "follower")
        self.refused(folder, "add")
        self.ok(folder, "resume", "all")
        self.ok(folder, "isolate", "follower")
        self.refused(folder, "add")
        self.ok(folder, "heal")
        self.ok(folder, "slow", "follower", "--delay", "5ms") # a fault that only adds latency does not prevent the change
        self.ok(folder, "add", "--observer")
        self.assert_all_lists_agree(folder)
        status, out, err = self.pc(folder, "remove", "observer", "--json")
        self.assertEqual(status, 0, err)
        end = json.loads(out.splitlines()[-1])
        self.assertEqual((end["outcome"], end["targets"]), ("removed", [5]))
        # The id and the ports of its scheme are available again.
        scheme, base = self.cluster("scheme"), ensemble.ports.take_scheme(4)
        self.ok(scheme, "up", "3", "--ports", str(base))
        for _ in range(2):
            self.ok(scheme, "add")
            self.assertEqual(self.servers(scheme)["zoo4"]["client"], "127.0.0.1:%d" % (base + 4))
            self.ok(scheme, "remove", "4")
        alone = self.up(1, "alone")
        self.refused(alone, "add")

    @harness.slow
    def test_confs_of_ones_own_are_left_alone(self):
        folder = self.up(3)
        self.keep_ports(folder)
        self.ok(folder, "down")
        texts = {}
        for sid in (1, 2, 3):
            path = os.path.join(folder, "confs", "zoo%d.cfg" % sid)
            with open(path) as f:
                texts[path] = f.read().split("\n", 1)[1] + "maxClientCnxns=77\n"
            with open(path, "w") as f:
                f.write(texts[path])
        self.ok(folder, "up")
        first = self.leader(folder)["id"]
        self.ok(folder, "add")
        self.ok(folder, "remove", str(first))
        self.assert_all_lists_agree(folder)
        self.ok(folder, "down")
        for left in set((1, 2, 3)) - {first}:
            self.assertTrue(os.path.exists(os.path.join(folder, "run", "confs", "zoo%d.cfg" % left)))
        shutil.rmtree(os.path.join(folder, "run"))
        shutil.rmtree(os.path.join(folder, "data"))
        self.ok(folder, "up")
        self.ok(folder, "remove", "leader") # this time it is the first change
        self.ok(folder, "add")
        self.ok(folder, "remove", "2" if any(m[0] == 2 for m in self.members(folder)) else "3")
        self.ok(folder, "down")
        shutil.rmtree(os.path.join(folder, "run"))
        shutil.rmtree(os.path.join(folder, "data"))
        self.ok(folder, "up")
        self.ok(folder, "add")
        self.ok(folder, "remove", "1")
        self.assert_all_lists_agree(folder)
        for path, text in texts.items():
            with open(path) as f:
                self.assertEqual(f.read(), text)
        with open(os.path.join(folder, "run", "confs", "zoo2.cfg")) as f:
            self.assertIn("maxClientCnxns=77", f.read())
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual([m[0] for m in self.members(folder)], [2, 3, 4])
        self.assert_all_lists_agree(folder)

    @harness.slow
    def test_groups(self):
        folder = self.cluster()
        self.ok(folder, "up", "6", "--groups", "1:2,3:4,5:6", "--weights", "1=2,2=0")
        self.assertIn("--group", self.refused(folder, "add"))
        self.refused(folder, "add", "--group", "1", "--weight", "2")
        self.refused(folder, "remove", "1")
        self.ok(folder, "add", "--group", "3")
        self.ok(folder, "remove", "2")
        self.assert_all_lists_agree(folder)
        groups = {g["group"]: (g["voters"], g["weight"]) for g in self.status(folder)["quorum"]["groups"]}
        self.assertEqual(groups, {1: ([1], 2), 2: ([3, 4], 2), 3: ([5, 6, 7], 3)})
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual({g["group"]: (g["voters"], g["weight"]) for g in self.status(folder)["quorum"]["groups"]}, groups)


@harness.slow
class Interrupted(Case):
    """Tests with slow disks, so that each step takes long enough to be interrupted."""

    def begin(self, folder, *args):
        self.ok(folder, "disk", "all", "slow", "150ms")
        p = subprocess.Popen([program("pseudo-cluster"), "-C", folder] + list(args), stdout=subprocess.PIPE, text=True,
                             cwd=self.folder, env=self.env)
        for line in p.stdout:
            if re.search(r"\(2 \w+ 3\)", line):
                return p
        self.fail("it ended before the second step: %s" % p.wait())

    def end(self, p):
        p.stdout.close()
        p.wait()

    def pending(self, folder):
        servers = self.status(folder)["servers"]
        return [s["id"] for s in servers if s.get("stale")], [s["id"] for s in servers if s.get("leaving")]

    def test_by_the_user(self):
        folder = self.up(3)
        w = Writer(self, self.status(folder)["connect"])
        p = self.begin(folder, "add")
        p.send_signal(signal.SIGINT)
        self.end(p)
        self.assertNotEqual(self.pending(folder)[0], [])
        for verb in (("add",), ("remove", "2")):
            self.assertIn("up", self.refused(folder, *verb))
        w.wait_progress()
        self.ok(folder, "up")
        self.assertEqual(self.pending(folder), ([], []))
        self.assertEqual([m[0] for m in self.members(folder)], [1, 2, 3, 4])
        self.ok(folder, "disk", "all", "ok")
        self.assert_all_lists_agree(folder)
        self.ok(folder, "add") # the interrupted addition is repeated
        self.assert_has(folder, w)

    def test_why_names_the_server_that_cannot_follow_the_new_member(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--set", "syncLimit=2")
        old = self.leader(folder)  # the leader restarts last
        p = self.begin(folder, "add")
        p.send_signal(signal.SIGINT)
        self.end(p)
        self.ok(folder, "disk", "all", "ok")
        wait_for("the second restart", lambda: self.pending(folder)[0] == [old["id"]])
        self.ok(folder, "wait", "serving")
        self.ok(folder, "pause", old["name"])
        self.ok(folder, "wait", "leader")
        if self.status(folder)["leader"] != 4:
            self.ok(folder, "stepdown", "--to", "4")
        self.pc(folder, "resume", "--timeout", "100ms")

        def causes(*args):
            return [(c["cause"], c["server"]) for c in self.objects(folder, "why", *args)[0]["causes"]]
        wait_for("the cause", lambda: ("old-members", old["id"]) in causes() and ("old-members", old["id"]) in causes(old["name"]))
        for args in ((), (old["name"],)):
            self.assertEqual([r.split()[-1] for r in self.objects(folder, "why", *args)[0]["remedies"]], ["up"])
        self.ok(folder, "up")
        self.assertTrue(self.objects(folder, "why")[0]["well"])

    def test_a_removal_by_the_user(self):
        folder = self.up(4)
        w = Writer(self, self.status(folder)["connect"])
        p = self.begin(folder, "remove", "1")
        p.send_signal(signal.SIGINT)
        self.end(p)
        self.assertEqual(self.pending(folder)[1], [1])
        self.assertRegex(self.ok(folder, "up"), r"(?m)^3 servers")
        self.assertEqual([m[0] for m in self.members(folder)], [2, 3, 4])
        self.assertFalse(os.path.exists(os.path.join(folder, "data", "zoo1")))
        self.assert_all_lists_agree(folder)
        self.assert_has(folder, w)

    def test_by_the_end_of_the_supervisor(self):
        for n, args, after in ((3, ("add",), [1, 2, 3, 4]), (4, ("remove", "4"), [1, 2, 3])):
            with self.subTest(args[0]):
                folder = self.up(n, args[0])
                zk = self.kazoo(self.status(folder)["connect"])
                zk.create("/kept", b"x")
                status = self.status(folder)
                p = self.begin(folder, *args)
                os.kill(status["supervisor"], signal.SIGKILL)
                self.end(p)
                for s in status["servers"]:
                    wait_for("%s to be gone" % s["name"], lambda: not alive(s["pid"]))
                self.ok(folder, "up")
                self.assertEqual([m[0] for m in self.members(folder)], after)
                self.assert_all_lists_agree(folder)
                self.assertEqual(self.kazoo(self.status(folder)["connect"]).get("/kept")[0], b"x")
                self.assertFalse(set(os.listdir(os.path.join(folder, "data"))) - {"zoo%d" % i for i in after})

    def test_by_a_server_that_does_not_come_back(self):
        folder = self.up(3)
        self.ok(folder, "down")
        self.ok(folder, "up")
        blocked = os.path.join(folder, "data", "zoo4")
        with open(blocked, "w"):
            pass
        status, out, err = self.pc(folder, "add")
        self.assertEqual(status, 1, out + err)
        self.assertIn("zoo4", err)
        self.assertEqual([m[0] for m in self.members(folder)], [1, 2, 3])
        os.unlink(blocked)
        self.ok(folder, "add")
        self.assert_all_lists_agree(folder)


@harness.peers
class Engines(Case):
    def test_apaches_members_come_and_go(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:1", "--tick", "500ms")
        w = Writer(self, self.status(folder)["connect"])
        self.ok(folder, "add", "--engine", "apache")
        self.assert_all_lists_agree(folder)
        w.wait_progress()
        self.ok(folder, "add", "--observer")
        self.ok(folder, "remove", "leader")
        self.assert_all_lists_agree(folder)
        w.wait_progress()
        self.assert_has(folder, w)
        engines = [s["engine"] for s in self.status(folder)["servers"]]
        self.ok(folder, "isolate", "2" if self.servers(folder).get("zoo2") else "3")
        self.ok(folder, "heal")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual([s["engine"] for s in self.status(folder)["servers"]], engines)
