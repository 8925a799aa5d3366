"""Tests ensembles of zkserver and Apache ZooKeeper with TLS between the servers."""
import mixed
from quorum_tls_setup import quorum_options  # noqa: E402
from mixed_load import LoadCase  # noqa: E402


class MixedTls(LoadCase):
    def check(self, word, first):
        """Checks that all members serve under this leader, and after its death under another one."""
        ens = self.mixed(word, first, options=quorum_options())
        for n in range(2):
            ens.mark()
            root = self.conn(ens.leader().address, timeout=20000).create(self.fresh(), b"x" * 100000)
            for m, c in self.conns(ens).items():
                c.create("%s/%d" % (root, m.sid))
            self.assert_equal_trees(ens)
            if n == 0:
                killed = ens.leader()
                killed.kill()
                ens.wait_serving()
                killed.start()
                ens.wait_serving()
        self.assert_quiet(ens)

    def test_led_by_ours(self):
        self.check("oao", 3)

    def test_led_by_apache(self):
        self.check("ooa", 3)

    def test_all_releases(self):
        self.check("apo", 3)

    def test_rolling_upgrade(self):
        """The steps of Apache's manual: a plain ensemble, both kinds of connections, connections with TLS, and only those. Clients write all
        the time, and no acknowledged write is lost."""
        ens, plain = self.mixed("oao"), mixed.OPTIONS
        root = self.root(ens[1])
        writers = self.writers(ens, root, 2)
        unified = {"portUnification": "true"}
        for step in quorum_options(sslQuorum="false", **unified), quorum_options(**unified), quorum_options():
            ens.options = dict(ens.DEFAULTS, **plain, **step)
            for m in ens.members:
                ens.write_cfg(m)
                m.restart()
                ens.wait_serving()
                self.wait_progress(writers, "after the restart of %s" % m)
        self.check_records(ens, root, writers)
