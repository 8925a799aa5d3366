"""Tests SASL between servers (quorum.auth.*): elections, wrong passwords, servers without SASL, malformed data, and the upgrade of a running ensemble.

With ENGINE=apache the same tests run with Apache ZooKeeper, except for the texts in the log."""
import os
import re

import harness
import quorum_tls_setup
from ensemble import ENGINE, wait_for
from wire import buf, i, q
from quorum_sasl_setup import ERROR, IN_PROGRESS, JAAS, LEARNER, LOGIN, MAGIC, Peer, SERVER, SUCCESS, USERS, properties, quorum_sasl

SECRETS = re.findall(r'"(\w+secret)"', JAAS)


class Case(harness.Case):
    def sasl_ensemble(self, n, options=None, **kw):
        return self.ensemble(n, options=quorum_sasl() if options is None else options, properties=properties(), **kw)

    def lines(self, m, pattern):
        with open(m.log, errors="replace") as f:
            return re.findall("^.*%s.*$" % pattern, f.read(), re.M)

    def reconfigure(self, ens, m, **options):
        """Restarts a member with these settings instead of all earlier ones for connections between servers."""
        kept = {k: v for k, v in ens.options.items() if "quorum" not in k and "login" not in k}
        everyone, ens.options = ens.options, dict(kept, **options)
        ens.write_cfg(m)
        ens.options = everyone
        if m.running():
            m.restart()

    def peer(self, port, sid=None):
        p = Peer(port, sid)
        self.addCleanup(p.sock.close)
        return p


class QuorumSasl(Case):
    def survives(self, **options):
        ens = self.sasl_ensemble(3, observers=1, options=quorum_sasl(**options)).start()
        self.conn(ens[1].address).create("/kept", b"1")
        for n in range(2):
            killed = ens.leader()
            killed.kill()
            ens.wait_serving()
            self.conn(ens.leader().address).create("/kept/%d" % n, b"x" * 300000)
            killed.start()
            ens.wait_serving()
        self.assertEqual(len(self.assert_same_trees(ens.members, "/kept")), 3)
        for m in ens.members:
            for secret in SECRETS:
                self.assertEqual(self.lines(m, secret), [])
        return ens

    @harness.slow
    def test_survives_the_leader(self):
        self.survives()

    @harness.slow
    def test_inside_tls(self):
        ens = self.survives(**quorum_tls_setup.quorum_options())
        self.assertEqual(quorum_tls_setup.subject_at(ens.leader().quorum_port), "localhost")

    def test_other_sections(self):
        self.sasl_ensemble(3, options=quorum_sasl(**{LOGIN: "OtherLearner", USERS: "OtherServer"})).start()

    def kept_out(self, sid, at_others, at_itself=None, others_have=None, **options):
        """Checks that a member with these settings cannot join, and that each server reports the reason in at most one line."""
        normal = quorum_sasl() if others_have is None else others_have
        ens = self.sasl_ensemble(3, options=normal)
        out, others = ens[sid], [m for m in ens.members if m.sid != sid]
        self.reconfigure(ens, out, **options)
        for m in others:
            m.start()
        ens.wait_serving()
        out.start()
        if ENGINE == "ours":
            wait_for("a line with the cause", lambda: any(self.lines(m, at_others) for m in others))
        with self.assertRaises(AssertionError):
            out.wait_serving(timeout=3)
        self.assertEqual(sorted(m.mode() for m in others), ["follower", "leader"])
        if ENGINE == "ours":
            for m in others:
                self.assertLessEqual(len(self.lines(m, "SASL")), 1)
            self.assertEqual(bool(self.lines(out, "SASL")), bool(at_itself))
            self.assertTrue(self.lines(out, at_itself or ""))
        self.reconfigure(ens, out, **normal)
        ens.wait_serving()

    @harness.slow
    def test_wrong_password(self):
        for sid in 1, 3:
            with self.subTest(sid=sid):
                self.kept_out(sid, r"rejecting server\.%d at 127.0.0.1: SASL authentication failed" % sid, "rejects the SASL user or password",
                              **quorum_sasl(**{LOGIN: "WrongLearner"}))

    def test_unknown_user(self):
        self.kept_out(3, r"rejecting server\.3 at 127.0.0.1: SASL authentication failed", "rejects the SASL user or password",
                      **quorum_sasl(**{LOGIN: "UnknownLearner"}))

    @harness.slow
    def test_a_member_without_sasl(self):
        for sid in 1, 3:
            with self.subTest(sid=sid):
                self.kept_out(sid, r"rejecting server\.%d at 127.0.0.1: the connecting server does not authenticate" % sid)

    def test_the_only_member_with_sasl(self):
        self.kept_out(3, r"rejecting server\.3 at 127.0.0.1: the connecting server authenticates with SASL",
                      "closes connections during the SASL authentication",
                      others_have={}, **quorum_sasl())

    def test_fips_mode(self):
        """With fips-mode=true, servers cannot authenticate with DIGEST-MD5."""
        ens = self.sasl_ensemble(3, options=quorum_sasl(**{"fips-mode": "true"}))
        for m in ens.members:
            m.start()
        cause = "fips-mode=true disables DIGEST-MD5" if ENGINE == "ours" else "will not use DIGEST-MD5 as SASL mechanism"
        wait_for("a line with the cause", lambda: self.lines(ens[3], cause))
        with self.assertRaises(AssertionError):
            ens[3].wait_serving(timeout=3)

    @harness.slow
    def test_rolling_upgrade(self):
        """The steps of Apache's manual: members that can authenticate, then do, and then must."""
        ens = self.sasl_ensemble(3, options={}).start()
        self.conn(ens[1].address).create("/kept", b"1")
        steps = {SERVER: "false", LEARNER: "false"}, {SERVER: "false"}, {}
        for n, step in enumerate(steps):
            for m in ens.members:
                self.reconfigure(ens, m, **quorum_sasl(**step))
                ens.wait_serving()
                self.conn(m.address).create("/kept/%d-%d" % (n, m.sid))
        self.assertEqual(len(self.assert_same_trees(ens.members, "/kept")), 10)
        self.assertEqual(self.peer(ens.leader().quorum_port).login("learner", "wrongsecret")[0], ERROR)


class Exchange(Case):
    """The packets of the authentication, and malformed ones."""

    def ports(self, ens):
        """Yields each port, and the sid for the hello message."""
        yield ens.leader().quorum_port, None
        yield ens[1].election_port, 9

    def test_users(self):
        ens = self.sasl_ensemble(3).start()
        for port, sid in self.ports(ens):
            for user, password, change, expected in (("learner", "learnersecret", {}, (SUCCESS, True)),
                                                     ("learner", "wrongsecret", {}, (ERROR, False)),
                                                     ("nobody", "learnersecret", {}, (ERROR, False)),
                                                     ("learner", "learnersecret", {"digest_uri": "zookeeper/zk-sasl-md5"}, (ERROR, False))):
                with self.subTest(port=port, user=user, password=password, **change):
                    self.assertEqual(self.peer(port, sid).login(user, password, **change), expected)

    @harness.slow
    def test_malformed_data(self):
        """Malformed packets end the connection, and the ensemble is not disturbed. Silent connections are closed after cnxTimeout."""
        ens = self.sasl_ensemble(3, options=quorum_sasl(cnxTimeout=1000)).start()
        begin = q(MAGIC) + i(IN_PROGRESS)
        with harness.Undisturbed(ens.followers()[0].address, self.fresh()):
            for port, sid in self.ports(ens):
                for data in (begin + i(1 << 30), begin + i(-2), begin + buf(b"") + begin + buf(os.urandom(5000)), q(MAGIC + 1) + buf(b"x" * 100),
                             begin + buf(b"") + b"GET / HTTP/1.1\r\n\r\n", begin[:9], b""):
                    with self.subTest(port=port, data=data[:40]):
                        p = self.peer(port, sid)
                        p.send(data)
                        if ENGINE == "ours":
                            self.assertTrue(p.ends())
        self.assertEqual(sorted(m.mode() for m in ens.members), ["follower", "follower", "leader"])
