"""Tests `restart`, also with --rolling, --set and --engine. test_restarts.py tests which data win when several servers start."""
import os
import pathlib
import socket

import ensemble
import harness
import jvm
import launcher_case
from releases import PREVIOUS, REFERENCE
from zkserver_case import alive


class Restart(launcher_case.Case):
    def test_the_killed_leader_recovers_and_follows(self):
        folder = self.up(3)
        former = self.leader(folder)
        self.ok(folder, "kill", "leader")
        self.ok(folder, "cli", "create", "/missed", "100")

        result = self.done(folder, "restart", former["name"])

        self.assertEqual(result["facts"]["synced"]["mode"], "DIFF")
        self.assertEqual(self.servers(folder)[former["name"]]["role"], "follower")
        self.assertEqual(self.kazoo(former["client"]).get("/missed")[0], b"100")

    @harness.slow
    def test_stop_and_restart(self):
        folder = self.up(3)
        before = self.servers(folder)
        self.ok(folder, "stop", "zoo2")
        self.assertFalse(alive(before["zoo2"]["pid"]))
        self.assertEqual(self.servers(folder)["zoo2"]["state"], "down")
        self.write_and_read(folder)
        self.ok(folder, "restart", "zoo2")
        after = self.servers(folder)["zoo2"]
        self.assertEqual(after["state"], "serving")
        self.assertNotEqual(after["pid"], before["zoo2"]["pid"])
        self.ok(folder, "restart", "all")
        self.ok(folder, "wait", "serving")
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"})
        self.write_and_read(folder)

    def test_restart_replaces_another_spelling(self):
        folder = self.cluster()
        self.ok(folder, "up", "1", "--fast", "--set", "zookeeper.snapCount = 500")
        self.ok(folder, "restart", "1", "--set", "snapCount = 600")
        self.assertEqual([line for line in pathlib.Path(folder, "confs/zoo1.cfg").read_text().split() if "snapCount" in line], ["snapCount=600"])


class Case(launcher_case.Case):
    def word(self, server, word):
        host, port = server["client"].rsplit(":", 1)
        with socket.create_connection((host, int(port)), ensemble.DEADLINE) as s:
            s.sendall(word.encode())
            return b"".join(iter(lambda: s.recv(4096), b"")).decode()

    def values(self, folder, key):
        """Returns the value of a setting that each running server reports."""
        return [dict(line.split("=", 1) for line in self.word(s, "conf").splitlines() if "=" in line)[key] for s in self.servers(folder).values()]

    def pids(self, folder):
        return [s["pid"] for s in self.servers(folder).values()]


class Rolling(Case):
    @harness.slow
    def test_one_after_the_other_and_the_leader_last(self):
        folder = self.up()
        self.ok(folder, "stepdown", "--to", "1" if self.leader(folder)["id"] != 1 else "2")
        leader, before = self.leader(folder)["id"], self.pids(folder)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        zk.create("/mine", ephemeral=True)
        *events, end = self.objects(folder, "restart", "all", "--rolling")
        steps = end["steps"]
        self.assertEqual([s["role"] for s in steps], ["follower", "follower", "leader"])
        self.assertEqual(steps[-1]["id"], leader)
        self.assertEqual([s["unavailable_us"] > 0 for s in steps], [False, False, True])
        self.assertEqual(end["unavailable_us"], steps[-1]["unavailable_us"])
        order = [(e["fact"], e["sid"]) for e in events if e["fact"] in ("stopped", "serving")]
        for step, following in zip(steps, steps[1:], strict=False):
            self.assertLess(order.index(("serving", step["id"])), order.index(("stopped", following["id"])))
        self.assertFalse(set(before) & set(self.pids(folder)))
        self.ok(folder, "assert", "znode", "/mine")
        self.assertEqual([bool(incident["outage_us"]) for incident in self.objects(folder, "timeline")[-3:]], [False, False, True])

    def test_servers_that_are_down_come_first(self):
        folder = self.up()
        down = max(s["id"] for s in self.servers(folder).values() if s["role"] == "follower")
        self.ok(folder, "kill", str(down))
        steps = self.done(folder, "restart", "all", "--rolling")["steps"]
        self.assertEqual(steps[0]["id"], down)
        self.assertEqual([s["unavailable_us"] > 0 for s in steps], [False, False, True])

    def test_settings_change_only_the_targets_and_stay(self):
        folder = self.up()
        self.ok(folder, "restart", "all", "--rolling", "--set", "maxClientCnxns=7", "--set", "tickTime=500")
        self.assertEqual(self.status(folder)["sync_limit_ms"], 2500)
        before = self.pids(folder)
        self.ok(folder, "restart", "2", "--set", "maxClientCnxns=9")
        self.assertEqual([a == b for a, b in zip(before, self.pids(folder), strict=False)], [True, False, True])
        self.ok(folder, "restart", "3", "--set", "maxClientCnxns=")
        self.assertEqual(self.values(folder, "maxClientCnxns"), ["7", "9", "60"])
        connect = self.status(folder)["connect"]
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual(self.status(folder)["connect"], connect)
        self.ok(folder, "add")
        self.assertEqual(self.values(folder, "maxClientCnxns")[:3], ["7", "9", "60"])

    def test_a_configuration_of_the_user_is_not_changed(self):
        folder, text = self.cluster(), "dataDir=data/zoo1\nclientPort=%d\n4lw.commands.whitelist=*\nadmin.serverPort=0\n maxClientCnxns : 5\n" % ensemble.ports.take()
        path = os.path.join(folder, "confs", "zoo1.cfg")
        os.mkdir(os.path.dirname(path))
        with open(path, "w") as f:
            f.write(text)
        self.ok(folder, "up")
        self.ok(folder, "restart", "1", "--set", "maxClientCnxns=6")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual(self.values(folder, "maxClientCnxns"), ["6"])
        self.assertEqual(self.servers(folder)["zoo1"]["role"], "standalone")
        with open(path) as f:
            self.assertEqual(f.read(), text)

    @harness.slow
    def test_a_setting_after_a_change_of_the_members(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", "--reconfig")
        self.ok(folder, "add")
        self.ok(folder, "restart", "all", "--rolling", "--set", "maxClientCnxns=7")
        self.ok(folder, "remove", "4")
        self.assertEqual(self.values(folder, "maxClientCnxns"), ["7"] * 3)

    @harness.slow
    def test_a_server_that_fails_stops_the_restart(self):
        folder = self.up()
        before = self.pids(folder)
        end = self.done(folder, "restart", "all", "--rolling", "--set", "client.portUnification=true", "--set", "ssl.keyStore.location=missing.pem", code=1)
        self.assertIn("missing.pem", end["error"])
        self.assertEqual(end["steps"], [])
        self.assertEqual(len(set(before) & set(self.pids(folder))), 2)
        self.write_and_read(folder)
        self.ok(folder, "restart", "all", "--rolling", "--set", "client.portUnification=", "--set", "ssl.keyStore.location=")

    def test_mistakes_stop_no_server(self):
        folder = self.up(1)
        before = self.pids(folder)
        for code, *options in ((4, "--set", "tickTime=soon"), (2, "--set", "tickTime"), (2, "--set", "dataDir=/elsewhere"),
                               (2, "--set", "dataDir =/elsewhere"), (2, "--set", "a=b\ndataDir=/elsewhere"), (2, "--set", "reconfigEnabled=true"),
                               (2, "--engine", "etcd"), (2, "--engine", "apache:2"), (4, "--engine", "apache")):
            self.assertEqual(self.pc(folder, "restart", "all", "--rolling", *options)[0], code, options)
        self.assertEqual(self.pids(folder), before)
        self.assertIn("tickTime", self.done(folder, "restart", "1", "--set", "tickTme=500")["notice"])


@harness.peers
class Upgrade(Case):
    def test_from_zkserver_to_two_releases_and_back(self):
        self.need_apache()
        try:
            ensemble.apache_home(PREVIOUS)
            self.env["ZOOKEEPER_HOME"] = ensemble.apache_home(REFERENCE)
        except ensemble.NotAvailable as e:
            self.skipTest(str(e))
        self.env["XDG_CACHE_HOME"] = os.path.dirname(ensemble.cache_folder())
        self.env.update(jvm.launcher_variables(ensemble.jvm_flags(PREVIOUS)))  # most of the JVMs run this release
        folder, patient = self.cluster(), ("--timeout", "120s")
        self.ok(folder, "up", "3", "--fast", "--tick", "500ms", "--set", "initLimit=60")
        self.ok(folder, "cli", "create", "/a", "kept")

        def releases():
            return [self.word(s, "srvr").split()[2].split("-")[0] if s["engine"] == "apache" else "zkserver" for s in self.servers(folder).values()]

        def assert_data():
            for s in self.servers(folder).values():
                zk = self.kazoo(s["client"], timeout=10.0)
                self.assertEqual(zk.get("/a")[0], b"kept")
                zk.stop()
        self.assertEqual(self.pc(folder, "restart", "all", "--engine", "apache")[0], 4)
        self.ok(folder, "restart", "all", "--rolling", "--engine", "apache@" + PREVIOUS, *patient)
        self.assertEqual(releases(), [PREVIOUS] * 3)
        assert_data()
        # The servers have started at different times, and each link between them must have a relay.
        leader = self.leader(folder)["id"]
        self.assertNotEqual(self.done(folder, "isolate", "leader", *patient)["leader"], leader)
        self.ok(folder, "heal", *patient)
        self.ok(folder, "restart", "1", "--engine", "apache", "--set", "maxClientCnxns=7", *patient)
        self.ok(folder, "restart", "2", "--engine", "zkserver", *patient)
        self.assertEqual(releases(), [REFERENCE, "zkserver", PREVIOUS])
        self.assertEqual(self.values(folder, "maxClientCnxns"), ["7", "60", "60"])
        self.ok(folder, "down")
        self.ok(folder, "up", *patient)
        self.assertEqual(releases(), [REFERENCE, "zkserver", PREVIOUS])
        assert_data()
        self.assertEqual(self.pc(folder, "add", "--engine", "apache:2")[0], 2)
        self.ok(folder, "remove", "3", *patient)
        self.ok(folder, "add", "--engine", "apache@" + PREVIOUS, *patient)
        self.assertEqual(releases(), [REFERENCE, "zkserver", PREVIOUS])
