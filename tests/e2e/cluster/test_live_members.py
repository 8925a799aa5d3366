"""Tests members that join and leave while the servers run (up --reconfig): by add and remove, and by clients, whose changes the launcher
must follow."""
import json
import os
import re
import shutil
import signal
import socket
import subprocess

import harness  # finds kazoo
import members_case
from ensemble import ports, program, wait_for
from kazoo.exceptions import NoAuthError
from zkserver_case import alive


class Case(members_case.Case):
    def start(self, n=3, *args):
        folder = self.cluster()
        self.ok(folder, "up", str(n), "--reconfig", *args)
        return folder

    def pids(self, folder):
        return {s["id"]: s["pid"] for s in self.status(folder)["servers"]}

    def zkcli(self, folder, *args):
        p = subprocess.run([program("zkcli"), "-server", self.status(folder)["connect"], *args], capture_output=True, text=True,
                           timeout=60, env=self.env)
        self.assertEqual(p.returncode, 0, p.stdout + p.stderr)
        return p.stdout

    def line(self, folder, sid, **other):
        """Returns the entry of a server in the ensemble's configuration, with other ports or another role."""
        s = re.search(r"(?m)^server\.%d=127.0.0.1:(?P<quorum>\d+):(?P<election>\d+):(?P<role>\w+);127.0.0.1:(?P<client>\d+)$" % sid,
                      self.zkcli(folder, "config")).groupdict()
        s.update(other)
        return "server.%d=127.0.0.1:%s:%s:%s;127.0.0.1:%s" % (sid, s["quorum"], s["election"], s["role"], s["client"])

    def own_confs(self, *args):
        """Returns a stopped cluster with a user's configurations for three servers, on ports that no other test uses."""
        folder = self.start(3, "--ports", str(ports.take_scheme(4)), *args)
        self.ok(folder, "down")
        for sid in (1, 2, 3):
            path = os.path.join(folder, "confs", "zoo%d.cfg" % sid)
            with open(path) as f:
                text = f.read().split("\n", 1)[1]
            with open(path, "w") as f:
                f.write("# ours\n" + text)
        shutil.rmtree(os.path.join(folder, "run"))
        return folder

    def wait_server(self, folder, sid, **is_like):
        wait_for("zoo%d to be %s" % (sid, is_like), lambda: is_like.items() <= self.servers(folder)["zoo%d" % sid].items())


@harness.peers
class WithApache(Case):
    """Members of Apache ZooKeeper lead, join and leave."""

    def setUp(self):
        super().setUp()
        self.need_apache()

    def change(self, engine, joiner):
        folder = self.start(3, "--engine", engine, "--tick", "500ms")
        w = members_case.Writer(self, self.status(folder)["connect"])
        before = self.pids(folder)
        self.assert_changed(self.done(folder, "add", "--engine", joiner), "added", 4, voters=4, running=4, needed=3)
        w.wait_progress()
        self.ok(folder, "wait", "serving")
        self.assert_all_lists_agree(folder)
        gone = self.leader(folder)["id"]
        self.assert_changed(self.done(folder, "remove", "leader"), "removed", gone, voters=3, running=3, needed=2)
        w.wait_progress()
        self.ok(folder, "wait", "serving")
        self.assert_all_lists_agree(folder)
        after = self.pids(folder)
        self.assertEqual({sid: pid for sid, pid in before.items() if sid != gone}, {sid: after[sid] for sid in before if sid != gone})
        self.ok(folder, "isolate", "zoo4")
        self.assertNotEqual(self.leader(folder)["name"], "zoo4")
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")
        self.assert_has(folder, w)
        kept = self.members(folder)
        self.ok(folder, "restart", "all")
        self.ok(folder, "wait", "serving")
        self.assert_all_lists_agree(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.ok(folder, "wait", "serving")
        self.assertEqual(self.members(folder), kept)
        self.assert_all_lists_agree(folder)

    @harness.nightly
    def test_apache_joins_apaches(self):
        self.change("apache", "apache")

    def test_zkserver_joins_apaches(self):
        self.change("apache", "zkserver")

    def test_apache_joins_zkservers(self):
        self.change("zkserver", "apache")

    def test_confs_of_ones_own(self):
        folder = self.own_confs("--engine", "apache:1", "--tick", "500ms")
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.ok(folder, "add", "--engine", "apache")
        self.ok(folder, "remove", "1")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.ok(folder, "wait", "serving")
        self.assertEqual([m[0] for m in self.members(folder)], [2, 3, 4])
        self.assert_all_lists_agree(folder)

    def test_a_new_member_that_dies(self):
        """The process is killed when it has the leader's list, which does not contain it."""
        folder = self.start(3, "--engine", "apache", "--tick", "500ms")
        self.ok(folder, "slow", "all", "--delay", "400ms")
        conf = os.path.join(folder, "run", "confs", "zoo4.apache.cfg")
        with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "add", "--engine", "apache"], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, env=self.env) as p:
            wait_for("the leader's list", lambda: os.path.exists(conf) and "dynamicConfigFile" in open(conf).read())
            os.kill(self.pids(folder)[4], signal.SIGKILL)
            p.wait(60)
        self.ok(folder, "heal")
        self.ok(folder, "up")
        self.ok(folder, "wait", "serving")
        self.assertEqual([m[0] for m in self.members(folder)], [1, 2, 3, 4])
        self.assert_all_lists_agree(folder)

    def test_one_server_grows(self):
        folder = self.start(1, "--engine", "apache")
        self.ok(folder, "add", "--engine", "apache")
        self.ok(folder, "add", "--observer", "--engine", "apache")
        self.assert_all_lists_agree(folder)

    def test_a_super_user_of_ones_own(self):
        folder = self.start(1, "--engine", "apache", "--set", "DigestAuthenticationProvider.superDigest=super:x")
        self.assertIn("superDigest", self.refused(folder, "add"))
        self.assertEqual(len(self.members(folder)), 1)


class AddAndRemove(Case):
    @harness.slow
    def test_nobody_restarts(self):
        folder = self.start()
        w = members_case.Writer(self, self.status(folder)["connect"])
        before = self.pids(folder)
        self.assert_changed(self.done(folder, "add"), "added", 4, voters=4, running=4, needed=3)
        self.assert_changed(self.done(folder, "add", "--observer"), "added", 5, voters=4, running=4)
        self.assertEqual(self.servers(folder)["zoo5"]["role"], "observer")
        w.wait_progress()
        self.assert_all_lists_agree(folder)
        gone = self.leader(folder)["id"]
        self.assert_changed(self.done(folder, "remove", "leader"), "removed", gone, voters=3, running=3, needed=2)
        w.wait_progress()
        self.assert_all_lists_agree(folder)
        after = self.pids(folder)
        self.assertEqual({sid: pid for sid, pid in before.items() if sid != gone}, {sid: after[sid] for sid in before if sid != gone})
        self.assertFalse(os.path.exists(os.path.join(folder, "data", "zoo%d" % gone)))
        self.assertEqual([p for p in os.listdir(os.path.join(folder, "confs")) if "zoo%d" % gone in p], [])
        self.assert_has(folder, w)
        # Each server can restart from its files, and so can all together.
        members, addresses = self.members(folder), set(self.status(folder)["connect"].split(","))
        self.ok(folder, "restart", "follower")
        self.ok(folder, "kill", "leader")
        self.ok(folder, "up")
        self.assert_all_lists_agree(folder)
        self.ok(folder, "save", "base")
        self.ok(folder, "reset", "base")
        self.assert_all_lists_agree(folder)
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual(self.members(folder), members)
        self.assertEqual(set(self.status(folder)["connect"].split(",")), addresses)
        self.assert_all_lists_agree(folder)
        self.ok(folder, "down", "--clean")
        self.assertFalse(os.path.exists(os.path.join(folder, "confs")))

    @harness.slow
    def test_one_server_grows_and_shrinks(self):
        folder = self.start(1)
        self.ok(folder, "add")
        self.ok(folder, "add")
        self.ok(folder, "remove", "leader")
        self.ok(folder, "remove", "leader")
        self.assertEqual(len(self.members(folder)), 1)
        self.refused(folder, "remove", "leader")
        self.ok(folder, "add")
        self.assert_all_lists_agree(folder)

    @harness.slow
    def test_groups(self):
        folder = self.start(6, "--groups", "1:2,3:4,5:6", "--weights", "1=2,2=0")
        self.ok(folder, "add", "--group", "3", "--weight", "3")
        self.ok(folder, "remove", "2")
        self.assert_all_lists_agree(folder)
        groups = {g["group"]: (g["voters"], g["weight"]) for g in self.status(folder)["quorum"]["groups"]}
        self.assertEqual(groups, {1: ([1], 2), 2: ([3, 4], 2), 3: ([5, 6, 7], 5)})

    @harness.slow
    def test_confs_of_ones_own(self):
        folder = self.own_confs()
        self.ok(folder, "up")
        before = self.pids(folder)
        self.ok(folder, "add")
        self.assertEqual(before, {sid: pid for sid, pid in self.pids(folder).items() if sid in before})
        self.assert_all_lists_agree(folder)
        self.assertIn("zookeeper", self.ok(folder, "tree", "/"))
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual([m[0] for m in self.members(folder)], [1, 2, 3, 4])
        self.assert_all_lists_agree(folder)
        with open(os.path.join(folder, "run", "confs", "zoo4.cfg")) as f:
            self.assertIn("reconfigEnabled=true", f.read())
        with open(os.path.join(folder, "confs", "zoo1.cfg")) as f:
            self.assertTrue(f.read().startswith("# ours\n"))

    def test_acls_are_as_they_are(self):
        folder = self.start()
        zk = self.kazoo(self.status(folder)["connect"])
        self.ok(folder, "add")
        with self.assertRaises(NoAuthError):
            zk.reconfig(None, "4", None)
        self.assertEqual([(a.perms, a.id.scheme) for a in zk.get_acls("/zookeeper/config")[0]], [(1, "world")])

    @harness.slow
    def test_whoever_interrupts_it(self):
        folder = self.start()
        for args, after in ((("add",), [1, 2, 3, 4]), (("remove", "1"), [2, 3, 4])):
            self.ok(folder, "disk", "all", "slow", "300ms")
            self.ok(folder, "wait", "serving")
            with subprocess.Popen([program("pseudo-cluster"), "-C", folder, *args], stdout=subprocess.PIPE, text=True, env=self.env) as p:
                self.assertIn("zoo", p.stdout.readline(), "the command was refused")
                p.send_signal(signal.SIGINT)
                p.communicate()
            self.ok(folder, "disk", "all", "ok")
            if args[0] == "remove":  # the others commit the change, but zoo1 keeps running
                wait_for("zoo1 to be unlisted", lambda: self.servers(folder)["zoo1"].get("member") is False)
            self.ok(folder, "up")
            self.assertEqual([m[0] for m in self.members(folder)], after)
            self.assert_all_lists_agree(folder)

    @harness.slow
    def test_the_end_of_the_supervisor(self):
        folder = self.start()
        self.kazoo(self.status(folder)["connect"]).create("/kept")
        servers = self.status(folder)
        with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "add"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                              env=self.env) as p:
            p.stdout.readline()
            os.kill(servers["supervisor"], signal.SIGKILL)
            p.communicate()
        for s in servers["servers"]:
            wait_for("%s to be gone" % s["name"], lambda s=s: not alive(s["pid"]))
        # The servers may already have agreed on the list with zoo4. Then it has no process until the next `add`.
        self.ok(folder, "up")
        self.assertEqual({s["state"] for s in self.status(folder)["servers"]}, {"serving"})
        self.assertIsNotNone(self.kazoo(self.status(folder)["connect"]).exists("/kept"))
        self.ok(folder, "add")
        self.assert_all_lists_agree(folder)


class KillAtReconfig(Case):
    """Tests a leader that is killed when a change of members is agreed upon, before any other server is notified."""

    @harness.slow
    def test_the_next_leader_finishes_it(self):
        folder = self.start()
        old = self.leader(folder)
        w = members_case.Writer(self, self.status(folder)["connect"])
        self.ok(folder, "kill", "leader", "--at", "reconfig")
        self.assertEqual(self.leader(folder)["faults"], {"dies_at": "reconfig"})
        w.wait_progress()  # other writes are not needed
        self.assert_changed(self.done(folder, "add"), "added", 4, voters=4, running=3)
        self.assertEqual(self.leader(folder)["epoch"], old["epoch"] + 1)
        self.assertEqual(self.servers(folder)[old["name"]]["state"], "down")
        why = self.objects(folder, "why", old["name"])[0]
        self.assertEqual([c["cause"] for c in why["causes"]], ["killed"])
        self.assertRegex(why["causes"][0]["text"], r"\breconfig\b.*\b0x1")
        w.wait_progress()
        self.ok(folder, "restart", old["name"])
        self.assert_all_lists_agree(folder)
        self.assert_has(folder, w)

    def test_in_a_scenario(self):
        script = os.path.join(self.folder, "scenario.sh")
        with open(script, "w") as f:
            f.write("kill leader --at reconfig\nremove follower\nassert leader-changes = 1\nassert running 2\n")
        status, out, err = self.pc(None, "run", "-q", "-n", "4", "--reconfig", "--faults", script, "--tap")
        self.assertEqual((status, "not ok" in out), (0, False), out + err)

    def test_members_that_do_not_change(self):
        folder = self.up(3)
        self.assertIn("up --reconfig", self.refused(folder, "kill", "leader", "--at", "reconfig"))


class ByClients(Case):
    """Tests that the launcher follows changes by clients."""

    @harness.slow
    def test_who_is_taken_out_and_comes_back(self):
        folder = self.start(3, "--set", "skipACL=yes")
        gone = next(s["id"] for s in self.status(folder)["servers"] if s["role"] == "follower")
        line = self.line(folder, gone)
        self.zkcli(folder, "reconfig", "-remove", str(gone))
        self.wait_server(folder, gone, member=False)
        status = self.status(folder)
        self.assertEqual((status["voters"], status["needed"], status["connect"].count(":")), (2, 2, 2))
        self.ok(folder, "restart", str(gone))
        self.zkcli(folder, "reconfig", "-add", line)
        wait_for("all to be members", lambda: self.status(folder)["voters"] == 3)
        self.assert_all_lists_agree(folder)
        self.zkcli(folder, "reconfig", "-remove", str(gone))
        self.wait_server(folder, gone, member=False)
        self.ok(folder, "remove", str(gone))
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertNotIn(gone, [m[0] for m in self.members(folder)])
        self.assert_all_lists_agree(folder)

    @harness.slow
    def test_roles_and_ports(self):
        folder = self.start(3, "--set", "skipACL=yes")
        sid = next(s["id"] for s in self.status(folder)["servers"] if s["role"] == "follower")
        client, quorum, election = (ports.take() for _ in range(3))
        self.zkcli(folder, "reconfig", "-add", self.line(folder, sid, role="observer"))
        self.wait_server(folder, sid, role="observer", observer=True, state="serving")
        self.zkcli(folder, "reconfig", "-add", self.line(folder, sid, client=client, quorum=quorum, election=election))
        self.wait_server(folder, sid, client="127.0.0.1:%d" % client, quorum=quorum, election=election)
        self.assertIn(":%d" % client, self.status(folder)["connect"])
        harness.end_kazoo(self.kazoo("127.0.0.1:%d" % client))
        with socket.socket() as taken:  # the port is in use by another program, so the server keeps its old one
            taken.bind(("127.0.0.1", 0))
            taken.listen()
            self.zkcli(folder, "reconfig", "-add", self.line(folder, sid, client=taken.getsockname()[1]))
            self.zkcli(folder, "create", "/later")
            self.assertEqual(self.servers(folder)["zoo%d" % sid]["client"], "127.0.0.1:%d" % client)
        self.zkcli(folder, "reconfig", "-add", self.line(folder, sid, client=client))
        self.ok(folder, "restart", "all")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.wait_server(folder, sid, client="127.0.0.1:%d" % client, quorum=quorum, role="observer")
        self.assert_all_lists_agree(folder)

    @harness.slow
    def test_one_that_somebody_runs_himself(self):
        folder, own = self.start(3, "--set", "skipACL=yes"), os.path.join(self.folder, "own")
        client, quorum, election = (ports.take() for _ in range(3))
        line = "server.9=127.0.0.1:%d:%d:participant;127.0.0.1:%d" % (quorum, election, client)
        listed = [x for x in self.zkcli(folder, "config").splitlines() if x.startswith("server.")]
        os.mkdir(own)
        with open(os.path.join(own, "myid"), "w") as f:
            f.write("9\n")
        with open(os.path.join(own, "zoo.cfg"), "w") as f:
            f.write("\n".join(["dataDir=%s" % own, "initLimit=10", "syncLimit=5", "reconfigEnabled=true", "admin.enableServer=false", *listed, line]))
        with open(os.path.join(own, "log"), "w") as log:
            p = subprocess.Popen([program("zkserver"), "start-foreground", os.path.join(own, "zoo.cfg")], stdout=log, stderr=log)
        self.addCleanup(p.wait)
        self.addCleanup(p.kill)

        def comes():
            done = subprocess.run([program("zkcli"), "-server", self.status(folder)["connect"], "reconfig", "-add", line], capture_output=True, timeout=60)
            return done.returncode == 0
        wait_for("it to be taken in", comes)
        wait_for("four voters", lambda: (lambda s: (s["voters"], s["running"], s["needed"]))(self.status(folder)) == (4, 4, 3))
        self.assertEqual(self.done(folder, "add")["running"], 5)
        self.assertIn(line, self.zkcli(folder, "config"))


class SomebodyElseLeads(Case):
    """Tests a voter that this launcher does not run and that becomes leader."""

    def outsider(self, folder):
        """Starts zoo9 and adds it to the ensemble. Returns its process."""
        own = os.path.join(self.folder, "own")
        client, quorum, election = (ports.take() for _ in range(3))
        line = "server.9=127.0.0.1:%d:%d:participant;127.0.0.1:%d" % (quorum, election, client)
        listed = [x for x in self.zkcli(folder, "config").splitlines() if x.startswith("server.")]
        os.mkdir(own)
        with open(os.path.join(own, "myid"), "w") as f:
            f.write("9\n")
        with open(os.path.join(own, "zoo.cfg"), "w") as f:
            f.write("\n".join(["dataDir=%s" % own, "initLimit=10", "syncLimit=5", "reconfigEnabled=true", "admin.enableServer=false", *listed, line]))
        with open(os.path.join(own, "log"), "w") as log:
            process = subprocess.Popen([program("zkserver"), "start-foreground", os.path.join(own, "zoo.cfg")], stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_for("zoo9 to be taken in", lambda: subprocess.run(
            [program("zkcli"), "-server", self.status(folder)["connect"], "reconfig", "-add", line], capture_output=True, timeout=60).returncode == 0)
        wait_for("four voters", lambda: self.status(folder)["voters"] == 4)
        return process

    def test_it_counts_only_while_it_is_connected(self):
        def counts():
            status = self.status(folder)
            return status["running"], status["joined"], len(status["servers"]), status["outside_voters"]

        folder = self.start(3, "--set", "skipACL=yes")
        process = self.outsider(folder)
        wait_for("its connection", lambda: counts() == (4, 4, 3, [{"id": 9, "connected": True}]))
        process.kill()
        wait_for("its absence", lambda: counts() == (3, 3, 3, [{"id": 9, "connected": False}]))
        self.assertIn("zoo9", self.ok(folder, "status"))

        self.pc(folder, "kill", "leader", "--no-wait")
        wait_for("the loss of the quorum", lambda: counts()[0] == 2)
        why = json.loads(self.pc(folder, "why", "--json")[1])
        self.assertIn(("outside-voter", 9), [(cause["cause"], cause["server"]) for cause in why["causes"]])
        self.assertEqual([command for command in why["commands"] if "wait" in command], [])
        self.ok(None, *why["commands"][0][1:])
        self.ok(folder, "wait", "leader")

    @harness.slow
    def test_it_is_known(self):
        folder = self.start(3, "--set", "skipACL=yes")
        process = self.outsider(folder)
        for _ in range(5):  # with equal zxids, the highest id wins
            if self.status(folder)["leader"] == 9:
                break
            self.ok(folder, "restart", "leader")
        status = self.status(folder)
        self.assertEqual((status["leader"], status["leader_outside"], status["stopped_us"]), (9, True, None))
        self.assertEqual({s["leader"] for s in status["servers"]}, {9})
        self.ok(folder, "wait", "leader")
        self.ok(folder, "wait", "serving")
        self.ok(folder, "assert", "leader", "=", "9")
        self.assertTrue(json.loads(self.ok(folder, "why", "--json"))["well"])
        for args in (("kill", "leader"), ("stepdown",), ("add",)):
            self.assertIn("zoo9", self.refused(folder, *args))
        self.ok(folder, "kill", "follower")
        self.ok(folder, "restart", "all")
        self.ok(folder, "isolate", "zoo1")
        self.assertIsNone(self.status(folder)["stopped_us"])
        self.ok(folder, "heal")
        epoch = self.status(folder)["epoch"]
        process.kill()
        wait_for("another leader", lambda: self.status(folder)["epoch"] not in (None, epoch))
        self.ok(folder, "wait", "serving")
        self.assertIn(self.status(folder)["leader"], (1, 2, 3))
        self.assertNotIn("leader_outside", self.status(folder))


class Versions(Case):
    """Tests that the version of the configuration (`reconfig -v`) increases across restarts of the servers."""

    def version(self, folder):
        return int(re.search(r"(?m)^version=([0-9a-f]+)$", self.zkcli(folder, "config")).group(1), 16)

    def again(self, folder):
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        return self.version(folder)

    @harness.slow
    def test_a_list_that_stays_keeps_it(self):
        folder = self.start(3)
        first = self.version(folder)
        self.assertEqual(self.again(folder), first)
        self.ok(folder, "remove", "zoo3")
        removed = self.version(folder)
        self.assertGreater(removed, first)
        self.assertEqual(self.again(folder), removed)
        self.ok(folder, "add")
        added = self.version(folder)
        self.assertGreater(added, removed)
        self.assertEqual(self.again(folder), added)
        self.assert_all_lists_agree(folder)

    @harness.slow
    def test_a_list_that_changes_has_a_later_one(self):
        folder = self.start(3)
        self.keep_ports(folder)
        self.ok(folder, "remove", "zoo3")
        before, client = self.version(folder), self.servers(folder)["zoo1"]["client"]
        self.ok(folder, "down")
        with socket.socket() as taken:
            taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            taken.bind(("127.0.0.1", int(client.split(":")[1])))
            taken.listen()
            self.ok(folder, "up")
            self.assertNotEqual(self.servers(folder)["zoo1"]["client"], client)
            self.assertGreater(self.version(folder), before)

    @harness.slow
    def test_without_the_data_it_begins_anew(self):
        """Otherwise every later change would have a lower version."""
        folder = self.start(3)
        self.ok(folder, "remove", "zoo3")
        self.ok(folder, "down")
        shutil.rmtree(os.path.join(folder, "data"))
        self.ok(folder, "up")
        before = self.version(folder)
        self.ok(folder, "add")
        self.assertGreater(self.version(folder), before)
