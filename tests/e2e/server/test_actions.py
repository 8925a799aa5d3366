"""Tests the admin pages that require authentication: snapshot, restore and shed_connections, and the Authorization header.

With ENGINE=apache the same tests run with Apache ZooKeeper, except for features of later versions."""
import http.client
import json
import os
import re
import unittest

import ensemble
import harness
from ensemble import ENGINE, Ensemble, NotAvailable, ports, wait_for
from kazoo.security import make_acl, make_digest_acl

IP = {"Authorization": "ip"}


def ask(member, name, method="GET", body=None, headers=()):
    """Returns (status, headers, body) of an admin page."""
    port = int(member.ensemble.options["admin.serverPort"])
    if port == 0:
        with open(member.log) as f:
            port = int(re.findall(r" http://127.0.0.1:(\d+)/commands", f.read())[-1])
    c = http.client.HTTPConnection("127.0.0.1", port, timeout=ensemble.DEADLINE)
    try:
        c.request(method, "/commands/" + name, body=body, headers=dict(headers))
        answer = c.getresponse()
        return answer.status, answer.headers, answer.read()
    finally:
        c.close()


class ActionCase(harness.Case):
    """Tests with servers that have admin pages without a rate limit."""

    def started(self, engine=None, **options):
        ens = Ensemble(1, options=dict({"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": ports.take(),
                                        "admin.rateLimiterIntervalInMS": 0}, **options), engines=[engine or ensemble.engine_of(1)])
        self.addCleanup(ens.close)
        ens.start()
        wait_for("the admin port", lambda: self.opens(ens[1]))
        return ens[1]

    def opens(self, member):
        try:
            return ask(member, "ruok")[0] == 200
        except OSError:
            return False

    def says(self, member, name, status, error, command=None, **kw):
        got, _, body = ask(member, name, **kw)
        self.assertEqual((got, json.loads(body)), (status, {"command": command or name, "error": error}))


class TestAuthority(ActionCase):
    """Requests without authentication, or without ALL permissions on /, are rejected."""

    def test_who_may(self):
        m = self.started()
        for name in "snapshot", "snap":
            self.says(m, name, 401, "Auth info is missing for the command")
            for header in "magic", "magic x", "ip 1 2":
                self.says(m, name, 401, "Not authenticated", headers={"Authorization": header})
        self.says(m, "snap?streaming=false", 200, None, "snapshot", headers=IP)
        self.says(m, "nonsense", 200, "Unknown command: nonsense")
        self.says(m, "nonsense", 200, "Unknown command: nonsense", method="POST")
        zk = self.kazoo(m.hosts)
        zk.add_auth("digest", "op:secret")
        parts = [make_digest_acl("op", "secret", read=True, write=True, create=True), make_digest_acl("op", "secret", delete=True, admin=True)]
        zk.set_acls("/", parts)
        self.says(m, "snapshot", 403, "Not authorized", headers=IP)
        self.says(m, "snapshot", 403, "Not authorized", headers={"Authorization": "digest op:wrong"})
        self.assertEqual(ask(m, "snapshot", headers={"Authorization": "digest op:secret"})[0], 200)
        zk.set_acls("/", parts[:1])
        self.says(m, "snapshot", 403, "Not authorized", headers={"Authorization": "digest op:secret"})


    def test_behind_a_proxy(self):
        m = self.started(**{"IPAuthenticationProvider.usexforwardedfor": "true"})
        self.kazoo(m.hosts).set_acls("/", [make_acl("ip", "10.1.2.3", all=True), make_acl("world", "anyone", read=True)])
        blank = "" if ENGINE == "apache" else " "  # Apache takes a blank as part of the address
        for way, status in ("10.1.2.3", 200), ("10.9.9.9,%s10.1.2.3" % blank, 200), ("10.1.2.3,%s10.9.9.9" % blank, 403):
            self.assertEqual(ask(m, "snapshot", headers=dict(IP, **{"X-Forwarded-For": way}))[0], status, way)


class TestSnapshot(ActionCase):
    def fill(self, member):
        zk = self.kazoo(member.hosts)
        path = self.fresh()
        zk.create(path, b"\x00\xffdata")
        zk.create(path + "/\u00e4", b"x" * 100000, acl=[make_digest_acl("bob", "x", all=True), make_acl("world", "anyone", read=True)])
        zk.create(path + "/gone", ephemeral=True)
        for i in range(500):
            zk.create(path + "/n%d" % i, b"%d" % i)
        return zk, path

    @harness.peers
    def test_what_it_holds(self):
        """A real Apache ZooKeeper can start from the snapshot, with all data."""
        m = self.started()
        zk, path = self.fill(m)
        status, headers, body = ask(m, "snapshot", headers=IP)
        self.assertEqual((status, headers["Content-Type"], int(headers["snapshot_size"])), (200, "application/octet-stream", len(body)))
        self.assertEqual(int(headers["last_zxid"], 16), m.zxid())
        self.assertEqual(body[:8], b"ZKSN\0\0\0\2")
        self.assertEqual(body[-5:], b"\0\0\0\1/")
        try:
            ensemble.apache_jars()
        except NotAvailable as e:
            self.skipTest(str(e))
        other = Ensemble(1, engines=["apache"])
        self.addCleanup(other.close)
        os.mkdir(os.path.join(other[1].folder, "version-2"))
        with open(os.path.join(other[1].folder, "version-2", "snapshot." + headers["last_zxid"][2:]), "wb") as f:
            f.write(body)
        other.start()
        copy = self.kazoo(other[1].hosts)
        self.assertEqual(sorted(copy.get_children(path)), sorted(zk.get_children(path)))
        for name in "", "/n499", "/gone":
            self.assertEqual(copy.get(path + name), zk.get(path + name))
        self.assertEqual(copy.get_acls(path + "/\u00e4"), zk.get_acls(path + "/\u00e4"))

    @unittest.skipIf(ENGINE == "apache", "our files and figures")
    def test_files_and_limits(self):
        m = self.started(**{"admin.rateLimiterIntervalInMS": 2000000000})
        ask(m, "snapshot", headers=IP)
        self.assertEqual([f for f in os.listdir(m.folder) if f.startswith("snapshot.") and not f.endswith(".db")], [])
        self.says(m, "snapshot", 429, None, headers=IP)
        figures = json.loads(ask(m, "monitor")[2])
        self.assertEqual((figures["snapshot_rate_limited_count"], figures["snapshot_error_count"]), (1, 0))
        self.assertEqual(ask(m, "snapshot", method="POST", headers=IP)[0], 405)
        self.says(self.started(**{"admin.snapshot.enabled": "false"}), "snapshot", 503, None, headers=IP)
        self.says(self.started(**{"serializeLastProcessedZxid.enabled": "false"}), "snapshot", 500, None, headers=IP)

    def restored(self, member, stream):
        status, _, body = ask(member, "restore", "POST", stream, IP)
        self.assertEqual(status, 200, body)
        return json.loads(body)

    @harness.slow
    def test_restore(self):
        """Restores the tree and the sessions of the snapshot. They also survive a restart if the state is persisted."""
        m = self.started()
        zk, path = self.fill(m)
        status, headers, stream = ask(m, "snapshot", headers=IP)
        self.assertEqual(status, 200)
        session = zk.client_id[0]
        zk.delete(path + "/n1")
        zk.set(path, b"later")
        zk.create(path + "/later", b"")
        self.assertEqual(self.restored(m, stream), {"last_zxid": int(headers["last_zxid"], 16), "command": "restore", "error": None})
        for _ in range(2 if ENGINE == "ours" else 1):
            again = self.kazoo(m.hosts)
            self.assertEqual(again.get(path)[0], b"\x00\xffdata")
            self.assertEqual(len(again.get_children(path)), 502)
            self.assertIsNone(again.exists(path + "/later"))
            self.assertEqual(again.exists(path + "/gone").ephemeralOwner, session)
            again.create(path + "/after", ephemeral=True)  # writes are accepted
            self.assertEqual(zk.retry(zk.get, path + "/n1")[0], b"1")  # the session is still valid
            again.stop()
            if ENGINE == "ours":
                m.restart().wait_serving()

    def test_what_is_no_snapshot(self):
        m = self.started()
        stream = ask(m, "snapshot", headers=IP)[2]
        for bad in b"", b"x", stream[:-1], stream[:40] + b"x" + stream[41:]:
            self.assertEqual(ask(m, "restore", "POST", bad, IP)[0], 500)
        self.says(m, "rest", 401, "Auth info is missing for the command", method="POST", body=stream)
        self.assertIsNotNone(self.kazoo(m.hosts).exists("/zookeeper"))

    @harness.peers
    def test_between_both_kinds(self):
        if not ensemble.apache_since(3, 9):
            self.skipTest("Apache ZooKeeper 3.9 or later cannot be had")
        ours, apache = self.started("ours"), self.started("apache")
        for source, target in (ours, apache), (apache, ours):
            zk, path = self.fill(source)
            status, headers, stream = ask(source, "snapshot", headers=IP)
            self.assertEqual((status, self.restored(target, stream)["last_zxid"]), (200, int(headers["last_zxid"], 16)))
            copy = self.kazoo(target.hosts)
            self.assertEqual(sorted(copy.get_children(path)), sorted(zk.get_children(path)))
            self.assertEqual(copy.get(path + "/n7"), zk.get(path + "/n7"))
            copy.create(path + "/new", b"")

    @unittest.skipIf(ENGINE == "apache", "of 3.10")
    def test_shed_connections(self):
        m = self.started()
        conns = [self.conn(m.address) for _ in range(40)]
        for body, error in ((None, "Request body is required"), ("{}", "Missing required field: percentage"),
                            ('{"percentage": 101}', "Percentage must be between 0 and 100"), ('{"percentage": "x"}', "Invalid JSON"),
                            ("[1]", "Invalid JSON")):
            status, _, said = ask(m, "shed_connections", "POST", body, IP)
            self.assertEqual(status, 400)
            self.assertIn(error, json.loads(said)["error"])
        self.says(m, "shed", 401, "Auth info is missing for the command", method="POST", body='{"percentage": 1}')
        for percent, least, most in ((0, 0, 0), (50, 1, 39), (100, 1, 39)):
            said = json.loads(ask(m, "shed", "POST", '{"percentage": %d}' % percent, IP)[2])
            self.assertEqual((said["percentage_requested"], said["command"], said["error"]), (percent, "shed_connections", None))
            self.assertTrue(least <= said["connections_shed"] <= most, said)
        for c in conns:
            c.expect_close()


@unittest.skipIf(ENGINE != "ours", "an admin port each, named in the log")
class TestRestoredEnsemble(ActionCase):
    def start(self):
        ens = Ensemble(3, options={"admin.enableServer": "true", "admin.serverPort": 0, "admin.rateLimiterIntervalInMS": 0})
        self.addCleanup(ens.close)
        return ens.start()

    @harness.slow
    def test_each_member(self):
        """Restores an older state on one member after the other, without writes. Later writes work, and restarts keep the state."""
        ens = self.start()
        zk = self.kazoo(ens.hosts)
        zk.create("/a", b"then")
        stream = ask(ens.leader(), "snapshot", headers=IP)[2]
        zk.set("/a", b"later")
        zk.create("/b")
        for m in ens.members:
            self.assertEqual(ask(m, "restore", "POST", stream, IP)[0], 200)
            ens.wait_serving()
        self.kazoo(ens.hosts).create("/c", b"new")
        for m in ens.members:
            m.restart()
            ens.wait_serving()
        for m in ens.members:
            copy = self.kazoo(m.hosts)
            copy.sync("/")
            self.assertEqual((copy.get("/a")[0], copy.exists("/b"), copy.get("/c")[0]), (b"then", None, b"new"), m)
        self.assert_same_trees(ens.members)

    @harness.slow
    def test_a_fresh_ensemble(self):
        """If one member is restored to a state that is newer than that of the others, all members get it, whatever its epoch was."""
        for later in 0, 2:
            with self.subTest(later=later):
                self.check_fresh_ensemble(later)

    def check_fresh_ensemble(self, later):
        old = self.start()
        for _ in range(later):
            old.leader().restart()
            old.wait_serving()
        self.kazoo(old.hosts).create("/a", b"saved")
        stream = ask(old.leader(), "snapshot", headers=IP)[2]
        ens = self.start()
        self.assertEqual(ask(ens.leader(), "restore", "POST", stream, IP)[0], 200)
        ens.wait_serving()
        for m in ens.members:
            copy = self.kazoo(m.hosts)
            copy.sync("/")
            self.assertEqual(copy.get("/a")[0], b"saved", m)
