"""Tests ssl.crl and ssl.ocsp: which clients are rejected because their certificate is revoked, or because nobody says whether it is.

With ENGINE=apache the same tests run with Apache ZooKeeper, except for the texts in the log."""
import ssl

import harness
import revoked
import security_case
import wire
from ensemble import ENGINE, ports, wait_for


class RevocationCase(security_case.SecurityCase):
    @classmethod
    def setUpClass(cls):
        cls.authority = None
        super().setUpClass()
        cls.authority = revoked.Authority()

    @classmethod
    def tearDownClass(cls):
        cls.authority.close()
        super().tearDownClass()

    def accepts(self, name, **kw):
        """Issues a certificate with this name and these properties, and returns whether the server accepts it."""
        self.authority.issue(name, **kw)
        return self.accepts_again(name)

    def accepts_again(self, name):
        try:
            self.tls(name).get("/")
            return True
        except (ssl.SSLError, ConnectionError, wire.Closed):
            return False

    def because(self, cause):
        if ENGINE == "ours":
            wait_for("the cause in the log", lambda: self.logged("certificate verification failed: .*%s" % cause))

    def asked(self, path):
        return self.authority.asked.count(path)


@harness.slow
class TestLists(RevocationCase):
    @staticmethod
    def options():
        return security_case.tls_options(**{"ssl.crl": "true"})

    def test_revoked(self):
        self.assertTrue(self.accepts("valid"))
        self.assertFalse(self.accepts("withdrawn", revoked=True))
        self.because("certificate revoked")

    def test_a_list_is_used_for_a_while(self):
        self.assertTrue(self.accepts("keeps"))
        self.authority.ca("-revoke", self.authority.certs["keeps.crt"])
        self.assertTrue(self.accepts_again("keeps"))
        self.assertEqual(self.asked("/keeps.crl"), 1)

    def test_no_list(self):
        closed = "http://127.0.0.1:%d/x" % ports.take()
        self.assertFalse(self.accepts("unnamed", lists=False))
        self.because("it names no revocation list")
        self.assertFalse(self.accepts("responder", lists=False, responder=True))
        self.assertFalse(self.accepts("unreachable", url=closed))
        self.because(closed + ".crl: cannot connect")
        self.assertFalse(self.accepts("missing"))
        self.assertFalse(self.accepts("nowhere", url="http://nowhere.invalid/x"))
        self.assertFalse(self.accepts("other"))
        self.because("other.crl: the list is for certificates of another CA")

    def test_an_authority_in_between(self):
        """An authority below the trusted one has its own list, and can be revoked."""
        for withdrawn in False, True:
            ca = self.authority.issue("between%d" % withdrawn, revoked=withdrawn, more="basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign,cRLSign\n")
            self.assertEqual(self.accepts(ca + "client", ca=ca), not withdrawn)
        self.because("certificate of its CA revoked")

    def test_formats_and_dates(self):
        """A list that has expired is accepted for 15 minutes, because clocks differ."""
        self.assertTrue(self.accepts("text"))
        self.assertTrue(self.accepts("name", url=self.authority.url.replace("127.0.0.1", "localhost") + "/name"))
        self.assertTrue(self.accepts("expired5"))
        self.assertFalse(self.accepts("expired60"))
        self.because("CRL has expired")

    def test_others_are_served_meanwhile(self):
        """While the list of one client does not arrive, the server serves the others. Clients that need the same list share its download."""
        if ENGINE != "ours":
            self.skipTest("Apache ZooKeeper has no limit for the size of a list, and its thread waits for the download")
        self.assertFalse(self.accepts("large"))
        self.because("larger than 4 MiB")
        self.authority.issue("silent")
        waiting = [self.tls("silent", connect=False) for _ in range(3)]
        with harness.Undisturbed(self.m.address, self.fresh()):
            wait_for("the download", lambda: self.asked("/silent.crl"))
            self.assertTrue(self.accepts("lively"))
        waiting[0].drop()
        self.authority.silent.set()
        for c in waiting[1:]:
            c.connect()
        self.assertEqual(self.asked("/silent.crl"), 1)


class TestOcsp(RevocationCase):
    @staticmethod
    def options():
        return security_case.tls_options(**{"ssl.ocsp": "true"})

    def test_the_responder_decides(self):
        self.assertTrue(self.accepts("valid", lists=False, responder=True))
        self.authority.ca("-revoke", self.authority.certs["valid.crt"])
        self.assertFalse(self.accepts_again("valid"))
        self.because("certificate revoked")

    def test_lists_if_there_is_no_answer(self):
        self.assertTrue(self.accepts("nobody", responder=True))
        self.assertTrue(self.accepts("list"))
        self.assertFalse(self.accepts("revokedlist", revoked=True))
        self.assertFalse(self.accepts("nobodyelse", lists=False, responder=True))
        self.because("/nobodyelse/ocsp: HTTP status 404")
        self.assertFalse(self.accepts("neither", lists=False))
