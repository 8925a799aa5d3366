"""Tests dynamic reconfiguration while the ensemble runs: members join, leave, and change their roles and ports, and each restarted member
finds the current configuration in its files."""
import base64
import contextlib
import glob
import hashlib
import json
import os
import random
import re
import shutil
import socket
import threading
import unittest
import urllib.request

import certs
import harness
import security_case
import wire
from kazoo.exceptions import (BadArgumentsError, BadVersionError, ConnectionLoss, KazooException, MarshallingError, NewConfigNoQuorumError,
                              NoAuthError)
from kazoo.handlers.threading import KazooTimeoutError

from ensemble import ENGINE, Member, NotAvailable, apache_jars, ports, wait_for
from load import check, start_writer
from reconfig_lines import ON, line, membership


class ReconfigCase(harness.Case):
    def start(self, n, **kw):
        options = dict(ON, **kw.pop("options", {}))
        return self.ensemble(n, options=options, **kw).start()

    def joiner(self, ens, sid, role="participant"):
        """Returns a new server that is in no configuration yet. Its own zoo.cfg lists it and all members."""
        m = Member(ens, sid)
        m.observer = role == "observer"
        ens.members.append(m)
        ens.write_cfg(m)
        m.start().wait_serving()
        return m

    def change(self, m, joining=None, leaving=None, members=None, version=-1):
        zk = self.kazoo(m.hosts)
        before = zk.get("/zookeeper/config")[0]
        try:
            return zk.reconfig(joining, leaving, members, version)[0].decode()
        except ConnectionLoss:
            if ENGINE == "ours":
                raise
            # Apache closes its clients' connections when the leader is lost, including that of this request
            wait_for("another configuration", lambda: zk.retry(zk.get, "/zookeeper/config")[0] != before)
            return zk.retry(zk.get, "/zookeeper/config")[0].decode()
        finally:
            harness.end_kazoo(zk)

    def agree(self, members, sids):
        """Waits until each of these members lists exactly these servers."""
        for m in members:
            wait_for("%s to list %s" % (m, sids), lambda m=m: sorted(membership(m)) == sorted(sids))

    def write(self, *members):
        for m in members:
            self.conn(m.address).create(self.fresh("written"))

    def restart_all(self, members):
        """Restarts the members in succession from their files."""
        for m in members:
            m.stop()
            m.start().wait_serving()
            self.write(m)


class Growing(ReconfigCase):
    def test_from_three_to_five_and_back(self):
        ens = self.start(3)
        with harness.Undisturbed(ens.followers()[0].address, self.fresh()):
            for sid in (4, 5):
                m = self.joiner(ens, sid)
                text = self.change(ens[1], line(m))
                self.assertIn(line(m), text.split("\n"))
                self.agree(ens.members, range(1, sid + 1))
        self.assertEqual({m.mode() for m in ens.members}, {"leader", "follower"})
        self.write(*ens.members)
        self.restart_all(ens.members)
        self.agree(ens.members, range(1, 6))
        # Three of five are needed, because the configuration has more members than the initial files.
        for m in ens.members[:3]:
            m.kill()
        wait_for("two of five to stop serving", lambda: ens[4].mode() is None and ens[5].mode() is None)
        for m in ens.members[:3]:
            m.start()
        ens.wait_serving()
        for sid in (5, 4):
            self.change(ens[1], leaving=str(sid))
            self.agree(ens.members[:3], range(1, sid))
        for m in ens.members[3:]:
            m.stop()
        ens[3].kill()
        self.write(ens[1], ens[2])


class Leaving(ReconfigCase):
    def test_a_follower_serves_on_and_finds_the_others_again(self):
        ens = self.start(3)
        leader, left = ens.leader(), ens.followers()[0]
        stays = [m for m in ens.members if m is not left]
        with harness.Undisturbed(left.address, self.fresh()):
            self.change(leader, leaving=str(left.sid))
            self.agree(ens.members, [m.sid for m in stays])
        self.assertIn("quorum_size\t2\n", leader.word("mntr"))
        self.assertIn("synced_non_voting_followers\t1\n", leader.word("mntr"))
        if ENGINE == "ours":  # Apache exits, because its file does not list it any more
            self.restart_all([left])
            self.agree(ens.members, [m.sid for m in stays])
            # It has no vote, so without the others it finds no leader.
            stays[0].kill()
            wait_for("one of two to stop serving", lambda: stays[1].mode() is None)
            stays[0].start()
            ens.wait_serving()
        self.change(leader, line(left))
        self.agree(ens.members, [1, 2, 3])
        stays[0].kill()
        self.write(left, stays[1])

    def test_the_leader_hands_over(self):
        ens = self.start(3)
        leader = ens.leader()
        zk = self.kazoo(ens.hosts)
        zk.create("/before", b"x")
        self.change(ens.followers()[0], leaving=str(leader.sid))
        stays = [m for m in ens.members if m is not leader]
        self.agree(stays, [m.sid for m in stays])
        wait_for("another to lead", lambda: [m for m in stays if m.mode() == "leader"])
        wait_for("the former leader to follow", lambda: leader.mode() == "follower")
        self.assertEqual(zk.retry(zk.get, "/before")[0], b"x")
        leader.stop()
        self.write(*stays)
        self.restart_all(stays)


class Shown(ReconfigCase):
    def test_pages_show_who_holds(self):
        port = ports.take()
        ens = self.ensemble(3, options=dict(ON, **{"admin.enableServer": "true", "admin.serverPort": 0}))
        with open(ens[1].cfg, "a") as f:
            f.write("admin.serverPort=%d\nadmin.serverAddress=127.0.0.1\n" % port)
        ens.start()

        def page(name):
            with urllib.request.urlopen("http://127.0.0.1:%d/commands/%s" % (port, name), timeout=10) as answer:
                return json.load(answer)

        self.assertEqual(sorted(page("voting_view")["current_config"]), ["1", "2", "3"])
        self.assertTrue(page("zabstate")["voting"])
        self.change(ens[2], line(ens[3], "observer"))
        self.agree(ens.members[:1], [1, 2, 3])
        self.assertEqual(sorted(page("voting_view")["current_config"]), ["1", "2"])
        self.assertEqual(page("monitor")["quorum_size"], 2)
        ens.wait_serving()
        self.change(ens[2], line(ens[3]))
        ens.wait_serving()
        self.change(ens[2], leaving="1")
        self.agree(ens.members, [2, 3])
        wait_for("it to follow without a vote", lambda: ens[1].mode() == "follower")
        self.assertEqual(sorted(page("voting_view")["current_config"]), ["2", "3"])
        self.assertFalse(page("zabstate")["voting"])


class Roles(ReconfigCase):
    @harness.slow
    def test_a_follower_observes_and_votes_again(self):
        ens = self.start(4)
        m = ens.followers()[0]
        self.change(ens.leader(), line(m, "observer"))
        wait_for("it to observe", lambda: m.mode() == "observer")
        self.restart_all([m])
        self.assertEqual(m.mode(), "observer")
        self.change(ens.leader(), line(m))
        wait_for("it to follow", lambda: m.mode() == "follower")
        ens.wait_serving()
        self.write(*ens.members)

    def test_the_leader_becomes_an_observer(self):
        ens = self.start(3)
        leader = ens.leader()
        self.change(leader, line(leader, "observer"))
        wait_for("it to observe", lambda: leader.mode() == "observer")
        ens.wait_serving()
        self.write(*ens.members)

    def test_an_ensemble_of_one_grows_and_shrinks(self):
        ens = self.start(1, quorum=True, options={"standaloneEnabled": "false"})
        for sid in (2, 3):
            self.change(ens[1], line(self.joiner(ens, sid)))
            self.agree(ens.members, range(1, sid + 1))
        ens.leader().kill()
        ens.wait_serving()
        last = ens.leader()
        self.change(last, leaving=",".join(str(m.sid) for m in ens.members if m is not last))
        for m in ens.members:
            if m is not last and m.running():
                m.kill()
        self.write(last)
        self.restart_all([last])
        with self.assertRaises(BadArgumentsError):
            self.change(last, leaving=str(last.sid))


class Moving(ReconfigCase):
    """Tests ports that change while the server runs."""

    def refuses(self, port):
        return harness.port_is_closed(("127.0.0.1", port))

    def test_a_client_port(self):
        ens = self.start(3)
        for m in (ens.leader(), ens.followers()[0]):
            conn, old = self.conn(m.address, timeout=30000), m.client_port
            m.client_port = ports.take()
            m.address, m.hosts = ("127.0.0.1", m.client_port), "127.0.0.1:%d" % m.client_port
            other = next(o for o in ens.members if o is not m)
            self.change(other, line(m))
            wait_for("%s to serve at its new port" % m, m.mode)
            wait_for("the old port to be closed", lambda old=old: self.refuses(old))
            conn.create(self.fresh())  # existing connections stay open
            self.restart_all([m])

    @unittest.skipIf(ENGINE == "apache", "extraClientPort is a key of zkserver")
    def test_an_extra_client_port_stays(self):
        ens, extra = self.start(3), ports.take()
        m = ens.followers()[0]
        with open(m.cfg, "a") as f:
            f.write("extraClientPort=%d\n" % extra)
        m.restart().wait_serving()
        old, m.client_port = m.client_port, ports.take()
        self.change(ens.leader(), line(m))
        wait_for("the old port to be closed", lambda: self.refuses(old))
        for port in m.client_port, extra:
            self.conn(("127.0.0.1", port)).create(self.fresh())

    @harness.slow
    @unittest.skipIf(ENGINE == "apache", "Apache's first port with TLS rejects clients until the server finds a leader again")
    def test_a_client_port_with_tls(self):
        """Tests that a reconfiguration opens, moves and closes the port for clients with TLS, also without another port."""
        security_case.need_openssl()
        c = certs.certs()
        ens = self.start(3, options={"ssl.keyStore.location": c["server.pem"], "ssl.trustStore.location": c["ca.pem"]})
        m, one, other = ens.followers()[0], ("127.0.0.1", ports.take()), ("127.0.0.1", ports.take())

        def closed(port):
            wait_for("port %d to be closed" % port, lambda: self.refuses(port))

        def served(address):
            with security_case.TlsConn(address, "alice") as conn:
                conn.connect()
                conn.create(self.fresh())
                conn.close_session()
        prefix = "server.%d=127.0.0.1:%d:%d:participant;" % (m.sid, m.quorum_port, m.election_port)
        lines = [prefix + "127.0.0.1:%d;127.0.0.1:%d" % (m.client_port, port) for port in (one[1], other[1])]
        for joining, port in zip(lines, (one, other), strict=False):
            self.assertIn(joining, self.change(ens.leader(), joining).split("\n"))
            wait_for("%s to serve at %s" % (m, port), lambda port=port: security_case.opens(port))
            served(port)
        closed(one[1])
        self.change(ens.leader(), prefix + ";127.0.0.1:%d" % other[1])
        served(other)
        closed(m.client_port)
        m.stop()
        m.start()

        def serves():  # the port opens before the server follows a leader
            with contextlib.suppress(OSError, wire.Closed):
                served(other)
                return True
        wait_for("%s to serve again" % m, serves)
        closed(m.client_port)
        self.change(ens.leader(), line(m))
        m.wait_serving()
        closed(other[1])

    @unittest.skipIf(ENGINE == "apache", "Apache's has no client port then")
    def test_a_client_port_that_is_taken(self):
        ens = self.start(3)
        m = ens.followers()[0]
        with socket.socket() as taken:
            taken.bind(("127.0.0.1", 0))
            taken.listen()
            port = taken.getsockname()[1]
            self.change(ens.leader(), line(m).rpartition(":")[0] + ":%d" % port)
            wait_for("a warning", lambda: re.search("WARN .*%d.* 127.0.0.1:%d" % (port, m.client_port), m.log_tail()))
            self.write(m)
        self.change(ens.leader(), line(m))
        self.restart_all([m])

    @harness.slow
    def test_all_ports_between_servers(self):
        ens = self.start(3)
        for kind in ("election_port", "quorum_port"):
            old = [getattr(m, kind) for m in ens.members]
            for m in ens.members:
                setattr(m, kind, ports.take())
            self.change(ens.leader(), members=",".join(map(line, ens.members)))
            ens.wait_serving()
            for port in old:
                wait_for("port %d to be closed" % port, lambda port=port: self.refuses(port))
            self.write(*ens.members)
            ens.leader().kill()
            ens.wait_serving()
            for m in ens.members:
                if not m.running():
                    m.start()
            ens.wait_serving()
        self.restart_all(ens.members)

    @harness.slow
    def test_who_slept_through_it_finds_one_that_stayed(self):
        ens = self.start(3)
        asleep = ens.followers()[0]
        asleep.kill()
        m = ens.leader()
        m.election_port, m.quorum_port = ports.take(), ports.take()
        self.change(m, line(m))
        asleep.start().wait_serving()
        ens.wait_serving()
        self.write(*ens.members)
        self.restart_all(ens.members)


class Groups(ReconfigCase):
    @harness.slow
    def test_a_majority_becomes_groups_and_a_majority_again(self):
        ens = self.start(4)
        lines = ",".join(map(line, ens.members))
        # Servers 1 and 2 are a majority of the only group with weight.
        text = self.change(ens[3], members=lines + ",group.1=1:2:3,group.2=4,weight.3=0,weight.4=0")
        self.assertIn("\nweight.4=0\n", text)
        ens[3].kill()
        ens[4].kill()
        wait_for("two to serve", lambda: ens[1].mode() and ens[2].mode())
        ens[3].start()
        ens[4].start()
        ens.wait_serving()
        with self.assertRaises(BadArgumentsError):
            self.change(ens[1], leaving="4")
        self.assertNotIn("group", self.change(ens[1], members=lines))
        self.restart_all(ens.members)


class Joining(ReconfigCase):
    @unittest.skipIf(ENGINE == "apache", "Apache's ends when it is started again: its files do not list it")
    def test_a_joiner_that_is_started_again(self):
        ens = self.start(3)
        m = self.joiner(ens, 4)
        self.assertEqual(sorted(membership(m)), [1, 2, 3])
        m.kill()
        m.start().wait_serving()
        self.change(m, line(m))
        self.agree(ens.members, [1, 2, 3, 4])
        self.restart_all([m])

    @harness.slow
    def test_one_whose_id_is_the_smallest(self):
        """The server with the higher sid connects, but the others do not have its address."""
        ens = self.start(4)
        self.change(ens[2], leaving="1")
        ens[1].stop()
        with open(ens[1].cfg, "w") as f:
            f.write("")
        for path in glob.glob(ens[1].cfg + ".*"):
            os.remove(path)
        ens[1].election_port, ens[1].quorum_port = ports.take(), ports.take()
        ens.write_cfg(ens[1])
        ens[1].start().wait_serving()
        self.change(ens[1], line(ens[1]))
        self.agree(ens.members, [1, 2, 3, 4])

    def test_malformed_requests(self):
        """A number that Java cannot parse is answered with MARSHALLINGERROR, other mistakes with BADARGUMENTS."""
        ens = self.start(3)
        zk, whole = self.kazoo(ens.hosts), ",".join(map(line, ens.members))
        for error, requests in (
                (MarshallingError, [dict(leaving="x"), dict(leaving="9999999999999999999"), dict(joining="server.x=h9:1:2;3"), dict(joining="server.9=127.0.0.1:70000:2;3"),
                                    dict(members=whole + ",server.x=127.0.0.1:1:2:observer;3"), dict(members=whole + ",version=zz"),
                                    dict(members=whole + ",group.x=1:2:3"), dict(members=whole + ",group.1=1:x:3"), dict(members=whole + ",weight.1=x"),
                                    dict(members=whole.replace("participant", "observer")),
                                    dict(members=whole.replace("participant", "observer", 2))]),
                (BadArgumentsError, [dict(joining="server.9=h9:x:2;3"), dict(joining="server.9=h9:1:2"), dict(joining="server.9"),
                                     dict(members=whole + ",foo=1"), dict(members=whole + ",foo=1,version=zz"),
                                     dict(members=whole + ",server.9=127.0.0.1:1:2:boss;3"), dict(members=line(ens[1]))])):
            for request in requests:
                with self.subTest(request), self.assertRaises(error):
                    zk.reconfig(request.get("joining"), request.get("leaving"), request.get("members"))
        self.agree(ens.members, [1, 2, 3])

    def test_who_may(self):
        digest = "super:" + base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
        ens = self.start(3, options={"skipACL": None, "DigestAuthenticationProvider.superDigest": digest})
        with self.assertRaises(NoAuthError):
            self.change(ens[1], leaving="3")
        zk = self.kazoo(ens.hosts, auth_data=[("digest", "super:secret")])
        with self.assertRaises(BadVersionError):
            zk.reconfig(None, "3", None, 5)
        with self.assertRaises(NewConfigNoQuorumError):
            zk.reconfig("server.4=127.0.0.1:%d:%d;%d,server.5=127.0.0.1:%d:%d;%d" % tuple(ports.take() for _ in range(6)), "3", None)
        version = re.search("version=(.*)", zk.get("/zookeeper/config")[0].decode()).group(1)
        self.assertEqual(version, "100000000")
        gone = ens.followers()[0].sid
        text = zk.reconfig(None, str(gone), None, int(version, 16))[0].decode()
        self.assertNotIn("server.%d" % gone, text)


@unittest.skipIf(ENGINE == "apache", "Apache's ends when it is started again after it has left")
class Kills(ReconfigCase):
    """Tests crashes during changes: no data may be lost, and all members must agree."""

    STEPS = 12

    def one_change(self, ens, rnd, joiner):
        """Requests a change from a random member, while one or all members are killed."""
        kind = rnd.choice(("leave", "observer", "participant", "election_port", "quorum_port"))
        dying = rnd.choice(([], [rnd.choice(ens.members)], ens.members))
        asked = rnd.choice(ens.members)
        if kind.endswith("_port"):
            setattr(joiner, kind, ports.take())
        killer = threading.Timer(rnd.random() * 0.1, lambda: [m.kill() for m in dying])
        zk = self.kazoo(asked.hosts)
        killer.start()
        with contextlib.suppress(KazooException, KazooTimeoutError):
            joining = None if kind == "leave" else line(joiner, "observer" if kind == "observer" else "participant")
            # Without a limit, kazoo waits for a killed server, which is started only after this request.
            zk.reconfig_async(joining, None if joining else str(joiner.sid), None, -1).get(timeout=10)
        killer.join()
        harness.end_kazoo(zk)
        for m in dying:
            m.start()
        ens.wait_serving()

    @harness.slow
    def test_while_members_change(self):
        rnd = random.Random(self.STEPS)
        ens = self.start(5)
        root = self.fresh("load")
        writer = start_writer(self, ens, root)
        for _ in range(self.STEPS):
            self.one_change(ens, rnd, rnd.choice(ens.members))
            for sid, text in membership(ens.leader()).items():  # the result of the change
                ens[sid].quorum_port, ens[sid].election_port = map(int, text.split(":")[1:3])
        self.change(ens.leader(), ",".join(map(line, ens.members)))
        ens.wait_serving()
        self.agree(ens.members, range(1, 6))
        at = writer.acked()
        wait_for("the writer to go on", lambda: writer.acked() > at)
        writer.end()
        self.assertEqual(check(self.assert_same_trees(ens.members, root), root, [writer.record]), [])


@unittest.skipIf(ENGINE == "apache", "our own files")
class Files(ReconfigCase):
    def test_what_a_person_wrote_stays(self):
        ens = self.start(3)
        with open(ens[1].cfg) as f:
            text = f.read()
        self.assertNotIn("server.", text)
        with open(ens[1].cfg, "w") as f:
            f.write("# ours\r\n" + text + "\n# the end")
        os.chmod(ens[1].cfg, 0o600)
        self.change(ens[1], leaving="3")
        self.agree(ens.members[:2], [1, 2])
        with open(ens[1].cfg, newline="") as f:
            now = f.read()
        self.assertTrue(now.startswith("# ours\r\ntickTime="), now)
        self.assertRegex(now, "\n# the end\ndynamicConfigFile=/.*/zoo1.cfg.dynamic.[0-9a-f]+\n$")
        self.assertEqual(os.stat(ens[1].cfg).st_mode & 0o777, 0o600)
        with open(ens[1].cfg + ".bak") as f:
            self.assertIn("server.3=", f.read())
        self.restart_all(ens.members[:2])


    @harness.slow
    def test_a_zoo_cfg_that_cannot_be_written(self):
        ens = self.start(3)
        m = ens.followers()[0]
        os.mkdir(m.cfg + ".tmp")
        for _ in range(2):
            m.election_port = ports.take()
            self.change(m, line(m))
            self.write(m)
        with open(m.log) as f:
            warnings = [text for text in f if " WARN " in text]
        self.assertEqual(len(warnings), 1, warnings)
        self.assertIn("%s.cfg: " % m.name, warnings[0])
        self.restart_all([m])  # it finds the others, and its own new address
        os.rmdir(m.cfg + ".tmp")
        self.change(m, line(m))
        self.restart_all(ens.members)

    @harness.peers
    def test_apache_goes_on_with_them_and_we_with_its(self):
        try:
            apache_jars()
        except NotAvailable as e:
            self.skipTest(str(e))
        ens = self.start(3)
        m = ens.followers()[0]
        self.change(ens[1], line(m))
        for engine in ("apache", "ours"):
            m.stop()
            shutil.rmtree(os.path.join(m.folder, "version-2"))  # an engine does not start on the data of the other one
            m.engine = engine
            m.start().wait_serving()
            for role in ("observer", "participant"):  # its files must follow each change
                self.change(ens.leader(), line(m, role))
                wait_for("%s to be %s" % (m, role), lambda role=role: m.mode() == {"observer": role, "participant": "follower"}[role])
        self.restart_all(ens.members)
        self.agree(ens.members, [1, 2, 3])
