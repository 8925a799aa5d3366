"""Tests dynamic reconfiguration in ensembles of both engines, while clients write and leaders are killed: three members become five and
three again, and all acknowledged writes must exist. Each engine leads, joins and leaves."""
import os
import re
import sys

import mixed
import ensemble  # noqa: E402
import harness  # noqa: E402
from ensemble import Member, ports, wait_for  # noqa: E402
from kazoo.exceptions import ConnectionLoss, NewConfigNoQuorumError, ReconfigInProcessError  # noqa: E402
from mixed_load import LoadCase  # noqa: E402

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "support"))
from reconfig_lines import ON, line, membership  # noqa: E402


def version(m):
    """Returns the version of the member's list of members, or a value of its own if it does not answer."""
    found = re.search(r"version=(\w+)", m.word("conf") or "")
    return found.group(1) if found else m


@harness.slow
class Growing(LoadCase):
    def change(self, ens, joining=None, leaving=None):
        """Changes the members. A new voter must follow the leader first, which may take a moment, and the connection may be lost with a
        killed leader."""
        zk = self.kazoo(",".join(m.hosts for m in ens.members if m.running()))

        def changed():
            try:
                return zk.reconfig_async(joining, leaving, None, -1).get(timeout=ensemble.DEADLINE)
            except (NewConfigNoQuorumError, ReconfigInProcessError, ConnectionLoss):
                return None
        try:
            wait_for("members to change: %s, -%s" % (joining, leaving), changed)
        finally:
            harness.end_kazoo(zk)

    def agree(self, ens, sids):
        for m in ens.members:
            if m.running():
                wait_for("%s to list %s" % (m, sids), lambda m=m: sorted(membership(m)) == sorted(sids))
        # A change whose reply was lost is repeated, which gives the same list a second version. A server of Apache ZooKeeper that has left
        # follows the leader, but may never learn that version.
        wait_for("one version of the list", lambda: len({version(m) for m in ens.members if m.running() and m.sid in sids}) == 1)

    def join(self, ens, engine):
        m = Member(ens, len(ens.members) + 1)
        m.engine = mixed.LETTERS[engine]
        m.release = ensemble.PREVIOUS if engine == "p" else None
        ens.members.append(m)
        ens.write_cfg(m)
        m.start().wait_serving()
        self.change(ens, line(m))
        return m

    def kill_leader(self, ens, writers):
        for w in writers:
            w.zk.set_hosts(ens.hosts)
        m = ens.leader()
        m.kill()
        self.wait_progress(writers, "without %s (%s)" % (m, m.engine))
        m.start()
        ens.wait_serving()

    def grow_and_shrink(self, word, first, joiners):
        ens = self.mixed(word, first, ON)
        root = self.root(ens[1])
        writers = self.writers(ens, root, 3)
        for engine in joiners:
            self.join(ens, engine)
            self.agree(ens, range(1, len(ens.members) + 1))
            self.kill_leader(ens, writers)
        self.wait_progress(writers, "with five members")
        for leaves in (ens.leader(), ens.followers()[0]):
            self.change(ens, leaving=str(leaves.sid))
            self.agree(ens, [m.sid for m in ens.members if m is not leaves])
            wait_for("another to lead", lambda m=leaves: m.mode() != "leader" and ens.leader())
            leaves.kill()
            ens.members.remove(leaves)
            self.wait_progress(writers, "without %s (%s)" % (leaves, leaves.engine))
        self.kill_leader(ens, writers)
        self.check_records(ens, root, writers)

    def secure_ports(self, word, first):
        """Adds an observer with a port for clients with TLS. Members that cannot parse its line would leave for good."""
        if not re.match(r"3\.\d\d", mixed.apache()):
            self.skipTest("new in 3.10")
        ens = self.mixed(word, first, ON)
        for n, clients in enumerate(("127.0.0.1:%d;127.0.0.1:%d", ";127.0.0.1:%d")):
            # Nothing listens there: only the list of members matters.
            port = tuple(ports.take() for _ in range(clients.count("%d")))
            self.change(ens, "server.%d=127.0.0.1:%d:%d:observer;%s" % (7 + n, ports.take(), ports.take(), clients % port))
        self.agree(ens, [1, 2, 3, 7, 8])
        for m in ens.members:
            m.restart()
        ens.wait_serving()
        self.assert_equal_trees(ens)

    def test_secure_ports_led_by_ours(self):
        self.secure_ports("aao", 3)

    def test_secure_ports_led_by_apache(self):
        self.secure_ports("ooa", 3)

    @harness.nightly
    def test_all_releases_led_by_ours(self):
        self.grow_and_shrink("pao", 3, "po")

    def test_led_by_apache(self):
        self.grow_and_shrink("ooa", 3, "ao")
