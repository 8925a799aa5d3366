"""Tests TLS between servers: elections, certificates, servers without TLS, and the upgrade of a running ensemble.

With ENGINE=apache the same tests run with Apache ZooKeeper, except for the texts in the log."""
import itertools
import re
import shutil
import unittest

import certs
import harness
import needs
import revoked
from ensemble import ENGINE, since, wait_for
from load import check, start_writer
from quorum_tls_setup import handshake, quorum_options, subject_at


class TestQuorumTls(harness.Case):
    def lines(self, m, pattern):
        with open(m.log, errors="replace") as f:
            return re.findall("^.*%s.*$" % pattern, f.read(), re.M)

    def reconfigure(self, ens, m, **options):
        """Restarts a member with these settings instead of all earlier ones for TLS."""
        kept = {k: v for k, v in ens.options.items() if "uorum" not in k and k != "portUnification"}
        everyone, ens.options = ens.options, dict(kept, **options)
        ens.write_cfg(m)
        ens.options = everyone
        if m.running():
            m.restart()

    @harness.slow
    @unittest.skipUnless(since(3, 10), "new in 3.10")
    def test_other_stores_for_one_direction(self):
        """Servers present one certificate to those that connect, and another one, of another authority, when they connect themselves."""
        usual, c = quorum_options(), certs.certs()
        c.issue("calls", "/CN=calls", "otherca", "subjectAltName=DNS:localhost,IP:127.0.0.1")
        ens = self.ensemble(3, options=dict(usual, **{"ssl.quorum.client.keyStore.location": c["calls.pem"],
                                                      "ssl.quorum.server.trustStore.location": c["otherca.pem"]})).start()
        self.assertEqual((handshake(ens[1].election_port, "calls") or [None])[0], "localhost")

    @harness.slow
    def test_survives_the_leader(self):
        ens = self.ensemble(3, observers=1, options=quorum_options()).start()
        self.conn(ens[1].address).create("/kept", b"1")
        for m in ens.members[:3]:
            self.assertEqual(subject_at(m.election_port), "localhost")
        self.assertEqual(subject_at(ens.leader().quorum_port), "localhost")
        for n in range(2):
            killed = ens.leader()
            killed.kill()
            ens.wait_serving()
            self.conn(ens.leader().address).create("/kept/%d" % n, b"x" * 300000)
            killed.start()
            ens.wait_serving()
        for m in ens.members:
            c = self.conn(m.address)
            c.sync()
            self.assertEqual(sorted(c.children("/kept")), ["0", "1"])
        self.assert_same_trees(ens.members)

    @harness.slow
    def test_suites_of_one_version(self):
        ens = self.ensemble(3, options=quorum_options(**{"ssl.quorum.ciphersuites": "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"})).start()
        self.assertEqual(handshake(ens.leader().quorum_port)[1], "TLSv1.2")

    @harness.slow
    def test_an_authority_that_has_expired(self):
        quorum_options()
        c = certs.certs()
        c.expired_authority("expired-ca")
        c.issue("late-server", "/CN=localhost", "expired-ca", "subjectAltName=DNS:localhost,IP:127.0.0.1")
        ens = self.ensemble(3, options=quorum_options("late-server", **{"ssl.quorum.trustStore.location": c["expired-ca.pem"]})).start()
        self.conn(ens.leader().address).create("/a", b"x")

    def kept_out(self, sid, cause, usual=None, **options):
        """Checks that a member with these settings cannot join, and that one line in the log of another member contains the cause. usual: the
        settings of the others."""
        usual = usual or quorum_options()
        ens = self.ensemble(3, options=usual)
        out, others = ens[sid], [m for m in ens.members if m.sid != sid]
        self.reconfigure(ens, out, **options)
        for m in others:
            m.start()
        ens.wait_serving()
        out.start()
        if ENGINE == "ours":
            wait_for("a line with the cause", lambda: any(self.lines(m, cause) for m in others))
        with self.assertRaises(AssertionError):
            out.wait_serving(timeout=3)
        self.assertEqual(sorted(m.mode() for m in others), ["follower", "leader"])
        for m in others if ENGINE == "ours" else ():
            # Without refusals, a connection attempt from before the start can arrive, which gives a line for the other direction.
            self.assertLessEqual(len(self.lines(m, cause)), 1 if needs.REFUSALS.present else 2)
        self.reconfigure(ens, out, **usual)
        ens.wait_serving()

    @harness.slow
    def test_a_member_without_tls(self):
        for sid in 1, 3:
            with self.subTest(sid=sid):
                self.kept_out(sid, "it does not use TLS")

    @harness.slow
    def test_a_certificate_of_another_authority(self):
        for sid in 1, 3:
            with self.subTest(sid=sid):
                self.kept_out(sid, "TLS failed: certificate verification failed", **quorum_options("stranger"))

    @harness.slow
    def test_revoked_certificates(self):
        """With ssl.quorum.crl and ssl.quorum.ocsp, a revoked member can neither connect to the others nor accept them."""
        authority = revoked.Authority()
        self.addCleanup(authority.close)
        host = "subjectAltName=DNS:localhost,IP:127.0.0.1\n"
        for sid, key in (1, "ssl.quorum.crl"), (3, "ssl.quorum.ocsp"):
            with self.subTest(sid=sid, key=key):
                responder = key.endswith("ocsp")
                member = authority.issue("member%d" % responder, responder=responder, more=host)
                out = authority.issue("out%d%d" % (sid, responder), lists=not responder, responder=responder, revoked=True, more=host)
                more = {key: "true"}
                self.kept_out(sid, "certificate revoked", quorum_options(member, **more), **quorum_options(out, **more))

    def test_host_names(self):
        self.kept_out(3, "TLS failed: certificate verification failed: IP address mismatch", **quorum_options("alice"))
        self.ensemble(3, options=quorum_options("alice", **{"ssl.quorum.hostnameVerification": "false"})).start()

    def members_with_names(self, **options):
        """Returns an ensemble whose certificates contain the members' host name, but not their address."""
        usual, c = quorum_options(), certs.certs()
        c.issue("named", "/CN=named", "ca", "subjectAltName=DNS:localhost")
        ens = self.ensemble(3, options=dict(usual, **{"ssl.quorum.keyStore.location": c["named.pem"]}, **options))
        for m in ens.members:
            with open(m.cfg) as f:
                text = re.sub(r"^(server\.\d=)127.0.0.1", r"\1localhost", f.read(), flags=re.M)
            with open(m.cfg, "w") as f:
                f.write(text)
        return ens

    @harness.slow
    def test_certificates_with_the_name_of_a_member(self):
        if ENGINE != "ours":
            self.skipTest("Apache 3.9.6 requires the IP address of a server that connects")
        self.members_with_names().start()

    @harness.slow
    def test_certificates_without_an_address(self):
        """With allowReverseDnsLookup=false, a server that connects needs a certificate with its address."""
        ens = self.members_with_names(**{"ssl.quorum.allowReverseDnsLookup": "false"})
        for m in ens.members:
            m.start()
        if ENGINE == "ours":
            cause = "TLS failed: certificate verification failed: IP address mismatch"
            wait_for("a line with the cause", lambda: any(self.lines(m, cause) for m in ens.members))
        with self.assertRaises(AssertionError):
            ens.wait_serving(timeout=3)

    @harness.slow
    def test_silent_connections(self):
        """After ssl.quorum.handshakeDetectionTimeoutMillis, TLS can no longer begin on a connection."""
        for unified in "false", "true":
            with self.subTest(portUnification=unified):
                ens = self.ensemble(3, options=quorum_options(portUnification=unified, **{
                    "ssl.quorum.handshakeDetectionTimeoutMillis": "100"})).start()
                # A busy machine may need more than 100 ms for the first bytes.
                wait_for("TLS in time", lambda ens=ens: subject_at(ens[1].election_port) == "localhost")
                silence = itertools.count(1)
                wait_for("TLS to be too late", lambda: handshake(ens[1].election_port, silence=next(silence) / 4) is None)
                ens = self.ensemble(3, options=quorum_options(portUnification=unified)).start()
                self.assertEqual(handshake(ens[1].election_port, silence=0.5)[0], "localhost")

    @harness.slow
    def test_clients_without_host_names(self):
        """With clientHostnameVerification=false, only the servers to which others connect need a certificate with their address."""
        usual = quorum_options(**{"ssl.quorum.clientHostnameVerification": "false"})
        ens = self.ensemble(3, options=usual)
        self.reconfigure(ens, ens[3], **dict(usual, **{"ssl.quorum.keyStore.location": certs.certs()["alice.pem"]}))
        for sid in 1, 2:
            ens[sid].start()
        ens.wait_serving()
        ens[3].start().wait_serving()
        self.assertEqual(ens[3].mode(), "follower")

    @harness.slow
    def test_stores_with_passwords(self):
        c, key, trust = certs.certs(), "ssl.quorum.keyStore.", "ssl.quorum.trustStore."
        files = {key + "location": c["server.p12"], key + "type": "PKCS12", trust + "location": c["ca.p12"], trust + "type": "PKCS12"}
        for passwords in ({key + "passwordPath": c["password"], trust + "password": certs.PASSWORD},
                          {key + "password": certs.PASSWORD, trust + "passwordPath": c["password"]}):
            with self.subTest(passwords):
                ens = self.ensemble(3, options=quorum_options(**dict(files, **passwords))).start()
                self.assertEqual(subject_at(ens[1].election_port), "localhost")

    @harness.slow
    def test_versions_suites_and_clients(self):
        """With TLS 1.2, a missing certificate ends the handshake of the client. With TLS 1.3, it ends the connection later."""
        options = quorum_options(**{"ssl.quorum.protocol": "TLSv1.2", "ssl.quorum.enabledProtocols": "TLSv1.2",
                                    "ssl.quorum.ciphersuites": "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"})
        expected = "localhost", "TLSv1.2", "ECDHE-ECDSA-AES256-GCM-SHA384"
        for auth, stranger in ("need", None), ("want", expected), ("none", expected):
            with self.subTest(auth):
                ens = self.ensemble(3, options=dict(options, **{"ssl.quorum.clientAuth": auth})).start()
                self.assertEqual(handshake(ens[1].election_port), expected)
                self.assertEqual(handshake(ens[1].election_port, certificate=None), stranger)

    @harness.slow
    def test_rolling_upgrade(self):
        """The steps of Apache's manual: a plain ensemble, both kinds of connections, connections with TLS, and only those. A client writes all
        the time: no acknowledged write is lost, and the restart of a follower interrupts no other server."""
        unified, ens, root = {"portUnification": "true"}, self.ensemble(3).start(), self.fresh("load")
        writer = start_writer(self, ens, root)
        for step in quorum_options(sslQuorum="false", **unified), quorum_options(**unified), quorum_options():
            leader = ens.leader()
            for m in sorted(ens.members, key=lambda m: m is leader):  # pylint: disable=cell-var-from-loop
                self.reconfigure(ens, m, **step)
                ens.wait_serving()
                self.assertEqual(subject_at(m.election_port), "localhost")
                self.assertEqual(ens.leader() is leader, m is not leader)
                at = writer.acked()
                wait_for("more writes", lambda: writer.acked() >= at + 20)  # pylint: disable=cell-var-from-loop
        record = writer.stop()
        self.assertEqual(check(self.assert_same_trees(ens.members, root), root, [record]), [])

    @harness.slow
    def test_new_certificate(self):
        options = quorum_options(sslQuorumReloadCertFiles="true")
        c = certs.certs()
        own = options["ssl.quorum.keyStore.location"] = shutil.copy(c["server.pem"], c["own.pem"])
        ens = self.ensemble(3, options=options).start()
        c.issue("renewed", "/CN=renewed", "ca", "subjectAltName=DNS:localhost,IP:127.0.0.1")
        shutil.copy(c["renewed.pem"], own + ".new")
        shutil.move(own + ".new", own)
        for m in ens.members:
            wait_for("the new certificate", lambda: subject_at(m.election_port) == "renewed")  # pylint: disable=cell-var-from-loop
        ens.leader().restart()
        ens.wait_serving()
