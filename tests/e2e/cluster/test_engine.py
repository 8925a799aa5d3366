"""Tests the launcher's commands with Apache ZooKeeper as the servers, alone and together with zkserver."""
import os
import shutil
import socket
import time

import ensemble
import harness
import network_case
from kazoo.client import KazooState
from ensemble import program, wait_for
from zkserver_case import alive

TICK_MS, SYNC_LIMIT = network_case.TICK_MS, network_case.SYNC_LIMIT


@harness.peers
class Case(network_case.Case):
    def setUp(self):
        super().setUp()
        self.need_apache()

    def up_with(self, n, engine, name="c"):
        folder = self.cluster(name)
        self.out = self.ok(folder, "up", str(n), "--engine", engine)
        return folder

    def owner(self, folder, name, path):
        return network_case.owner(self, folder, name, path)

    def assert_expired(self, zk):
        wait_for("the client to be told", lambda: KazooState.LOST in zk.states)

    def depose(self, folder):
        """Makes the leader step down, and checks the effect with a client: a new epoch, the same processes, and all servers serve."""
        before, old = self.servers(folder), self.leader(folder)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        path = zk.create("/kept-", b"x", ephemeral=True, sequence=True)
        end = self.done(folder, "stepdown")
        self.assertEqual((end["targets"], end["outcome"]), ([old["id"]], "write"))
        self.assertGreater(end["unavailable_us"], 0)
        self.assertLessEqual({"lost-leader", "write"}, set(end["facts"]))
        self.assertEqual(end["facts"]["epoch"]["epoch"], old["epoch"] + 1)
        # Two of three servers are enough for a write.
        wait_for("everybody to serve", lambda: {s["state"] for s in self.servers(folder).values()} == {"serving"})
        after = self.servers(folder)
        self.assertEqual({n: s["pid"] for n, s in after.items()}, {n: s["pid"] for n, s in before.items()})
        self.assertEqual(self.leader(folder)["epoch"], old["epoch"] + 1)
        self.assert_faults(folder)
        wait_for("the client to come back", lambda: zk.connected)
        self.assertEqual(zk.retry(zk.get, path)[0], b"x")
        zk.retry(zk.set, path, b"y")
        harness.end_kazoo(zk)

    def engines(self, folder):
        return [s["engine"] for s in self.status(folder)["servers"]]


class Apache(Case):
    def test_an_ensemble_of_apaches_under_the_verbs(self):
        folder = self.up_with(3, "apache")
        self.assertEqual(self.engines(folder), ["apache"] * 3)
        self.assertEqual(self.leader(folder)["epoch"], 1)
        self.write_and_read(folder)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        zk.create("/before", b"1")
        self.assertGreater(self.done(folder, "kill", "leader")["unavailable_us"], 0)
        self.assertEqual(self.leader(folder)["epoch"], 2)
        self.assertEqual(zk.retry(zk.get, "/before")[0], b"1")
        self.ok(folder, "restart", "all")
        self.ok(folder, "wait", "serving")
        self.ok(folder, "pause", "follower")
        self.write_and_read(folder)
        self.ok(folder, "resume", "all")
        self.ok(folder, "wait", "serving")
        pids = [s["pid"] for s in self.status(folder)["servers"]]
        self.ok(folder, "down")
        self.assertEqual([p for p in pids if alive(p)], [])

    def test_a_partition_among_apaches(self):
        folder = self.up(3, engine="apache")
        old = self.leader(folder)
        at_old = self.at(folder, old["name"])
        at_old.create("/before", b"1")
        heard = self.heard(folder, old)
        self.assertIn("write", self.done(folder, "isolate", "leader")["facts"])
        self.assert_faults(folder, "cut " + old["name"])
        wait_for("the old leader to ask for votes", lambda: self.servers(folder)[old["name"]]["role"] == "looking")
        self.assertEqual(self.heard(folder, old), heard)
        new = self.leader(folder)
        self.assertNotEqual(new["name"], old["name"])
        at_new = self.at(folder, new["name"])
        at_new.create("/after", b"2")
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")
        self.assert_faults(folder)
        back = self.at(folder, old["name"])
        back.sync("/")
        self.assertEqual(back.get("/after")[0], b"2")
        self.ok(folder, "slow", "follower", "--delay", "30ms")
        at_new.create("/slow", b"3")
        self.ok(folder, "heal")

    def test_with_a_list_that_all_share(self):
        """With reconfigEnabled=true all servers use the leader's list of members, which contains no addresses of relays."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:2", "--reconfig", "--tick", "200ms")
        self.ok(folder, "kill", "leader")
        self.ok(folder, "restart", "all")
        self.ok(folder, "wait", "serving")
        self.write_and_read(folder)
        self.ok(folder, "partition", "zoo1", "/", "zoo2,zoo3")
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")
        self.cut_off(folder, "zoo2", "zoo1", "zoo3")
        self.ok(folder, "slow", "zoo3", "--delay", "5ms")
        self.ok(folder, "heal")
        self.assert_faults(folder)

    def test_links_of_apaches_that_share_a_list(self):
        """The servers started with the addresses of the list, and still their links can be cut, slowed and taken from a leader."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache", "--reconfig", "--tick", "200ms")
        for _ in range(2):
            old = self.leader(folder)["name"]
            self.cut_off(folder, old, *self.others(folder, old))
        self.depose(folder)
        self.ok(folder, "slow", "all", "--delay", "100ms")
        since = time.monotonic()
        self.write_and_read(folder)
        self.assertGreater(time.monotonic() - since, 0.2)

    def cut_off(self, folder, name, *others):
        """Isolates a server, and checks that it stops serving, while the others have a leader."""
        self.ok(folder, "isolate", name)
        wait_for("%s to find no leader" % name, lambda: self.servers(folder)[name]["role"] == "looking")
        self.assertNotEqual(self.leader(folder)["name"], name)
        wait_for("%s to serve" % (others,), lambda: {self.servers(folder)[o]["state"] for o in others} == {"serving"})
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")

    def test_without_the_library_their_links_stay(self):
        self.env["PSEUDO_CLUSTER_WALLCLOCK"] = os.path.join(self.folder, "missing.so")
        folder = self.cluster()
        self.ok(folder, "up", "2", "--engine", "apache", "--reconfig")
        for args in (("partition", "zoo1", "/", "zoo2"), ("isolate", "zoo2"), ("slow", "zoo1", "--delay", "5ms")):
            self.assertIn("wallclock.so", self.refused(folder, *args))
        self.assert_faults(folder)
        self.write_and_read(folder)

    def test_a_link_needs_the_library_at_both_ends(self):
        library = self.env["PSEUDO_CLUSTER_WALLCLOCK"] = shutil.copy(program("wallclock.so"), self.folder)
        folder = self.cluster()
        self.ok(folder, "up", "2", "--engine", "apache", "--reconfig")
        os.remove(library)
        self.ok(folder, "restart", "zoo1")
        self.ok(folder, "wait", "serving")
        self.assertRegex(self.refused(folder, "isolate", "zoo2"), "zoo1 runs .* wallclock.so")
        self.assert_faults(folder)

    def heard(self, folder, server):
        """Returns how often each of the other servers has received a notification that this one looks for a leader."""
        counts = {}
        for name in self.servers(folder).keys() - {server["name"]}:
            with open(os.path.join(folder, "logs", name + ".log")) as log:
                counts[name] = log.read().count("n.sid:%d, n.state:LOOKING" % server["id"])
        return counts

    def up(self, n=3, name="c", engine=None):
        """Starts a cluster with short timeouts in its configurations."""
        if engine is None:
            return super().up(n, name)
        folder = super().up(n, name)
        self.ok(folder, "down")
        for i in range(1, n + 1):
            os.remove(os.path.join(folder, "data", "zoo%d" % i, "version-2", "log.sqlite"))
        self.ok(folder, "up", str(n), "--engine", engine)
        return folder

    def test_what_only_the_jvm_could_do_is_refused(self):
        folder = self.up_with(1, "apache")
        for args in (("disk", "zoo1", "full"), ("disk", "all", "slow", "10ms"), ("kill", "zoo1", "--power-loss"),
                     ("kill", "leader", "--at", "propose")):
            self.assertIn("zoo1", self.refused(folder, *args))
        self.assert_faults(folder)
        self.write_and_read(folder)

    def test_run_with_apache(self):
        status, out, err = self.pc(None, "run", "-n", "3", "--engine", "apache", "--", "sh", "-c",
                                   '"%s" status --json' % ensemble.program("pseudo-cluster"))
        self.assertEqual(status, 0, err)
        self.assertEqual(out.count('"engine":"apache"'), 3)


class Faults(Case):
    """Tests commands that zkserver receives as control messages, which Apache does not support."""

    def test_sessions_end_everywhere(self):
        folder = self.up_with(3, "apache")
        leader = self.leader(folder)["name"]
        follower, other = self.others(folder, leader)
        victim, bystander = self.owner(folder, follower, "/victim"), self.owner(folder, leader, "/bystander")
        gone = harness.Watched()
        self.assertIsNotNone(bystander.exists("/victim", watch=gone))
        self.assertEqual(self.done(folder, "expire", hex(victim.client_id[0]))["expired"], 1)
        self.assertEqual(gone.wait(), [("DELETED", "/victim")])
        self.assert_expired(victim)
        self.assertEqual(bystander.states, [])
        path = '/ein "Pfad" \u00fc'
        of_path = self.owner(folder, other, path)
        self.assertEqual(self.done(folder, "expire", "--owner", path)["expired"], 1)
        self.assert_expired(of_path)
        self.assertIsNone(bystander.exists(path))
        self.assertEqual(bystander.states, [])
        for args in (("--owner", "/nobody"), ("--owner", "/zookeeper"), ("0x1234",)):
            self.refused(folder, "expire", *args)
        mine = self.owner(folder, leader, "/mine")  # on the leader, from which the supervisor reads the session
        self.assertGreater(self.done(folder, "expire", "--all")["expired"], 1)
        self.assert_expired(bystander)
        self.assert_expired(mine)

    def test_a_live_leader_steps_down(self):
        folder = self.up_with(3, "apache")
        for _ in range(3):
            self.depose(folder)

    def test_the_only_one_of_two_that_run_leads_again(self):
        """No other server can become leader, so the old leader, or the only follower, leads in a new epoch."""
        folder = self.up_with(3, "apache")
        self.ok(folder, "stop", "follower")
        epoch = self.leader(folder)["epoch"]
        self.ok(folder, "stepdown")
        self.assertGreater(self.leader(folder)["epoch"], epoch)
        self.write_and_read(folder)

    def test_the_wall_clock(self):
        folder = self.up_with(1, "apache")
        zk = self.at(folder, "zoo1")

        def ahead():
            return zk.get(zk.create("/c-", sequence=True))[1].ctime / 1000 - time.time()

        for shift, seconds in (("+1min", 60), ("-30s", -30)):
            self.ok(folder, "clock", "zoo1", shift)
            self.assertAlmostEqual(ahead(), seconds, delta=10)
            self.assert_faults(folder, "clock zoo1")
        # The changed clock does not affect timeouts: the old session still exists, and a short one expires after its own timeout.
        since = time.monotonic()
        short = self.conn(("127.0.0.1", int(self.servers(folder)["zoo1"]["client"].rsplit(":", 1)[1])), timeout=4000)
        short.create("/short", flags=1)
        short.drop()
        wait_for("the silent session's end", lambda: zk.exists("/short") is None, timeout=30)
        self.assertGreater(time.monotonic() - since, 3)
        self.ok(folder, "heal")
        self.assertAlmostEqual(ahead(), 0, delta=10)
        self.ok(folder, "clock", "zoo1", "+60min")
        self.ok(folder, "restart", "zoo1")
        self.assert_faults(folder)
        wait_for("the client to come back", lambda: zk.connected)
        self.assertAlmostEqual(ahead(), 0, delta=10)

    def test_the_clock_of_a_build_in_a_folder_with_blanks(self):
        """LD_PRELOAD separates paths at blanks and colons."""
        build = os.path.join(self.folder, "my builds: today")
        os.mkdir(build)
        self.env["PSEUDO_CLUSTER_WALLCLOCK"] = shutil.copy(program("wallclock.so"), build)
        folder = self.up_with(1, "apache")
        self.ok(folder, "clock", "zoo1", "+60min")
        zk = self.at(folder, "zoo1")
        self.assertAlmostEqual(zk.get(zk.create("/c"))[1].ctime / 1000 - time.time(), 3600, delta=60)

    def test_a_library_that_cannot_be_loaded_is_no_clock(self):
        self.env["PSEUDO_CLUSTER_WALLCLOCK"] = os.path.join(self.folder, "wallclock.so")
        with open(self.env["PSEUDO_CLUSTER_WALLCLOCK"], "w") as f:
            f.write("no library")
        folder = self.up_with(1, "apache")
        self.assertIn("wallclock.so", self.refused(folder, "clock", "zoo1", "+30s"))
        self.assert_faults(folder)

    def test_without_the_library_the_clock_is_refused(self):
        self.env["PSEUDO_CLUSTER_WALLCLOCK"] = os.path.join(self.folder, "missing.so")
        folder = self.up_with(1, "apache")
        self.assertIn("wallclock.so", self.refused(folder, "clock", "zoo1", "+30s"))
        self.assert_faults(folder)
        self.write_and_read(folder)

    def test_clients_are_reset_refused_and_cut_off(self):
        folder = self.up_with(3, "apache")
        leader = self.leader(folder)
        name = leader["name"]
        zk = self.owner(folder, name, "/e")
        session = zk.client_id[0]
        self.assertEqual(self.done(folder, "drop-clients", name)["dropped"], 1)
        wait_for("the client to come back", lambda: KazooState.SUSPENDED in zk.states and zk.connected)
        self.assertEqual(zk.client_id[0], session)
        self.assertIsNotNone(zk.exists("/e"))
        host, port = leader["client"].rsplit(":", 1)
        self.ok(folder, "drop-clients", name, "--refuse")
        self.assert_faults(folder, "refuses-clients " + name)
        self.assertRaises(ConnectionRefusedError, socket.create_connection, (host, int(port)), 5)
        self.assertEqual(self.leader(folder)["name"], name)
        self.assertEqual(self.leader(folder)["state"], "clients blocked")
        self.ok(folder, "restart", name)
        self.assertRaises(ConnectionRefusedError, socket.create_connection, (host, int(port)), 5)
        self.ok(folder, "heal")
        wait_for("the client to come back", lambda: zk.connected)
        other = self.others(folder, name)[0]
        stuck = self.at(folder, other)
        stuck.create("/s")
        self.ok(folder, "drop-clients", other, "--cut")
        self.assert_faults(folder, "cuts-clients " + other)
        write = stuck.create_async("/late")
        self.write_and_read_at(folder, self.others(folder, other)[0])
        self.assertFalse(write.ready())
        self.assertEqual(self.servers(folder)[other]["state"], "clients blocked")
        self.ok(folder, "heal", other)
        self.assertEqual(write.get(timeout=ensemble.DEADLINE), "/late")
        self.assert_faults(folder)

    def write_and_read_at(self, folder, name):
        zk = self.at(folder, name)
        self.assertEqual(zk.get(zk.create("/t-", b"x", sequence=True))[0], b"x")

    def test_a_member_of_ones_own_conf(self):
        """The port has its own line in the configuration, so clients use a relay. The configuration also sets the whitelist."""
        folder = network_case.Case.up(self, 1)
        self.ok(folder, "down")
        os.remove(os.path.join(folder, "data", "zoo1", "version-2", "log.sqlite"))
        with open(os.path.join(folder, "confs", "zoo1.cfg"), "a") as f:
            f.write("4lw.commands.whitelist=srvr\n")
        self.ok(folder, "up", "1", "--engine", "apache")
        zk = self.owner(folder, "zoo1", "/e")
        self.assertIn("dump", self.refused(folder, "expire", "--all"))
        self.assertEqual(self.done(folder, "expire", "--owner", "/e")["expired"], 1)
        self.assert_expired(zk)
        self.ok(folder, "drop-clients", "zoo1", "--refuse")
        self.ok(folder, "heal")


class Mixed(Case):
    def test_the_last_ones_are_apaches(self):
        folder = self.up_with(3, "apache:1")
        self.assertEqual(self.engines(folder), ["zkserver", "zkserver", "apache"])
        at_ours, at_apache = self.at(folder, "zoo1"), self.at(folder, "zoo3")
        at_apache.create("/m", b"x")
        at_ours.sync("/")
        self.assertEqual(at_ours.get("/m"), at_apache.get("/m"))
        self.ok(folder, "kill", "leader")
        self.ok(folder, "wait", "leader")
        self.assertEqual(at_ours.retry(at_ours.get, "/m")[0], b"x")
        self.assertIn("zoo3", self.refused(folder, "disk", "all", "full"))
        self.assert_faults(folder)

    def test_sessions_end_and_leaders_step_down_whoever_leads(self):
        """Repeats until an Apache and a zkserver leader have been deposed."""
        folder = self.up_with(3, "apache:1")
        led = set()
        while led != {"zkserver", "apache"}:
            old = self.leader(folder)
            engine = self.servers(folder)[old["name"]]["engine"]
            at_ours, at_apache = self.owner(folder, "zoo1", "/ours"), self.owner(folder, "zoo3", "/apache")
            self.assertEqual(self.done(folder, "expire", "--owner", "/apache")["expired"], 1)
            self.assert_expired(at_apache)
            self.assertEqual(at_ours.states, [])
            self.assertIsNone(at_ours.exists("/apache"))
            self.assertEqual(self.done(folder, "expire", hex(at_ours.client_id[0]))["expired"], 1)
            self.assert_expired(at_ours)
            harness.end_kazoo(at_ours)
            harness.end_kazoo(at_apache)
            self.depose(folder)
            led.add(engine)
            if led != {"zkserver", "apache"} and self.servers(folder)[self.leader(folder)["name"]]["engine"] in led:
                self.ok(folder, "restart", "leader")  # so that a server of the other engine can lead
                self.ok(folder, "wait", "serving")


class Mistakes(Case):
    def test_engines_that_are_none(self):
        for engine in ("java", "apache:", "apache:x"):
            self.assertIn("--engine takes", self.refused(self.cluster(), "up", "3", "--engine", engine, code=2))

    def test_a_running_cluster_keeps_its_engine(self):
        folder = self.up(1)
        self.refused(folder, "up", "--engine", "apache", code=1)

    def test_data_of_the_other_engine_are_not_passed_over(self):
        folder = self.up(1)
        self.ok(folder, "down")
        self.assertIn("data/zoo1/log.db", self.refused(folder, "up", "1", "--engine", "apache", code=1))

    def test_no_java_and_no_apache(self):
        self.env["ZOOKEEPER_HOME"] = self.folder
        folder = self.cluster()
        self.assertIn("lib/", self.refused(folder, "up", "1", "--engine", "apache", code=1))
        self.env.update(PATH=self.folder, JAVA_HOME=self.folder)
        self.assertIn("java", self.refused(folder, "up", "1", "--engine", "apache", code=1))
