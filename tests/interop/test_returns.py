"""Tests that a member of one engine synchronises with a leader of the other after a restart, in each way: nothing missed, DIFF, SNAP and
TRUNC. Apache's log must show the expected way. Other tests kill members in turn under a load."""

import mixed
import harness  # noqa: E402
import wire  # noqa: E402
from ensemble import wait_for  # noqa: E402
from mixed_load import LoadCase


# An Apache leader that has too few transactions in memory sends a snapshot instead of reading its log.
NO_LOG_SYNC = {"snapshotSizeFactor": "-1"}


class Returns:
    """Tests in which zoo3 leads, zoo1 restarts, and zoo2 keeps running. `word` gives the engine of each."""

    def returns(self, way, missed, data=b"x" * 20, load=0, options=None, ens=None):
        ens = ens or self.mixed(self.word, 3, options)
        leader, learner = ens[3], ens[1]
        root = self.root(leader)
        self.fill(ens[2], root, 30, name="before")
        self.assert_equal_trees(ens)
        learner.kill()
        # After this, the leader's log has the error of the broken connection, which is before mark().
        wait_for("the leader to lose the learner", lambda: "zk_synced_followers\t1" in leader.word("mntr"))
        writers = self.writers(ens, root, load)
        self.fill(ens[2], root, missed, data)
        ens.mark()
        learner.start()
        learner.wait_serving()
        self.assertEqual(leader.mode(), "leader")
        if load:
            self.wait_progress(writers, "after the return", 60)
            self.check_records(ens, root, writers)
        self.assert_equal_trees(ens)
        self.assert_way(ens, leader, learner, way)
        self.clean_return(ens)
        return ens

    def test_nothing_or_a_few_missed(self):
        ens = self.returns("DIFF", 0)
        self.returns("DIFF", 150, ens=ens)
        self.returns("DIFF", 150, load=2, ens=ens)

    @harness.nightly
    def test_very_many_missed(self):
        self.returns("SNAP", 21000, b"", options=NO_LOG_SYNC)

    def test_several_megabytes_missed_under_load(self):
        self.returns("SNAP", 750, bytes(range(256)) * 64, load=4, options=NO_LOG_SYNC)

    @harness.slow
    def test_a_good_many_missed(self):
        """More transactions than an Apache leader has in memory, so it reads its log."""
        self.returns("DIFF", 900)

    def unacknowledged_tail(self, ens, root, count=20):
        """The leader logs proposals that no other member has, and is killed; the others elect a new leader. Returns the old leader."""
        leader, others = ens.leader(), ens.followers()
        c = self.conn(leader.address, timeout=60000)
        for m in others:
            m.pause()
        for n in range(count):
            c.send(wire.CREATE, wire.create("%s/lost-%d" % (root, n)))
        wait_for("%s to have logged them" % leader, lambda: mixed.on_disk(leader, b"%s/lost-%d" % (root.encode(), count - 1)))
        leader.kill()
        for m in others:
            m.kill()
        for m in others:
            m.start()
        ens.wait_serving()
        return leader

    def tail(self, way, writes):
        ens = self.mixed(self.word, 3)
        root = self.root(ens[3])
        self.fill(ens[2], root, 30, name="before")
        old = self.unacknowledged_tail(ens, root)
        if writes:
            self.fill(ens[2], root, writes, name="after")
        new = ens.leader()
        ens.mark()
        old.start()
        old.wait_serving()
        self.assert_way(ens, new, old, way)
        self.clean_return(ens)
        tree = self.assert_equal_trees(ens)
        self.assertEqual([p for p in tree if "/lost-" in p], [])
        self.assertEqual(len([p for p in tree if "/after-" in p]), writes)

    def test_an_unacknowledged_tail_is_cut_off(self):
        self.tail("TRUNC", 0)

    def test_an_unacknowledged_tail_behind_a_new_epoch(self):
        self.tail("SNAP", 25)


class ApacheReturnsToOurs(Returns, LoadCase):
    word = "aoo"


class OursReturnsToApache(Returns, LoadCase):
    word = "oaa"


class OldApacheLeader(LoadCase):
    """The old leader, with additional transactions, is Apache; the new one is zkserver."""
    word = "ooa"
    unacknowledged_tail, tail = Returns.unacknowledged_tail, Returns.tail
    test_an_unacknowledged_tail_is_cut_off = Returns.test_an_unacknowledged_tail_is_cut_off
    test_an_unacknowledged_tail_behind_a_new_epoch = Returns.test_an_unacknowledged_tail_behind_a_new_epoch


class OldLeaderOfOurs(OldApacheLeader):
    """The old leader, with additional transactions, is zkserver; the new one is Apache."""
    word = "aao"


class Kills(LoadCase):
    """Kills and restarts every member in turn under a load."""

    def kills(self, word, first):
        ens = self.mixed(word, first)
        self.assert_all_serve(ens, first)
        ens.marks.clear()  # the last check reads the whole logs
        root = self.root(ens[1])
        writers = self.writers(ens, root, 3)
        for m in ens.members:
            self.wait_progress(writers, "before %s is killed" % m)
            m.kill()
            self.wait_progress(writers, "without %s" % m)
            m.start()
            ens.wait_serving()
        self.wait_progress(writers, "with all of them")
        self.check_records(ens, root, writers)
        self.assert_quiet(ens)

    @harness.slow
    def test_two_ours(self):
        self.kills("oao", 3)

    def test_two_ours_under_apache(self):
        self.kills("ooa", 3)

    @harness.slow
    def test_two_apache(self):
        self.kills("aao", 3)

    @harness.nightly
    def test_two_apache_under_apache(self):
        self.kills("aoa", 3)

    @harness.slow
    def test_five(self):
        self.kills("oaoao", 5)

    @harness.slow
    def test_observers(self):
        self.kills("oaoAO", 3)


class LeaderChangesEngine(LoadCase):
    """One engine must continue the state of the other: sequence numbers, sessions, ephemerals and containers."""

    def changes(self, word, first, second):
        ens = self.mixed(word, first)
        leader, (a, b) = ens.leader(), ens.followers()
        c = self.conn(a.address, timeout=30000)
        root = c.create(self.fresh())
        names = [c.create(root + "/s-", flags=wire.SEQUENTIAL) for _ in range(5)]
        c.ok(wire.DELETE, wire.versioned(names[1]))
        eph = c.create(root + "/eph", flags=wire.EPHEMERAL)
        c.ok(wire.CREATE_CONTAINER, wire.create(root + "/box", b"", wire.CONTAINER))
        c.create(root + "/box/in")
        dies = self.conn(b.address, timeout=4000)
        dies.sync()
        gone = dies.create(root + "/gone", flags=wire.EPHEMERAL)
        dies.drop()
        epoch = leader.zxid() >> 32
        leader.kill()
        new = ens.leader()
        self.assertEqual(new.engine, second)
        ens.wait_serving()
        self.assertGreater(new.zxid() >> 32, epoch)
        d = self.conn(b.address, connect=False)
        self.assertEqual(d.resume(c.session).id, c.session.id)
        # The three znodes created in between count as well.
        names += [d.create(root + "/s-", flags=wire.SEQUENTIAL) for _ in range(5)]
        self.assertEqual([int(n[-10:]) for n in names], [0, 1, 2, 3, 4, 8, 9, 10, 11, 12])
        self.assertEqual(d.exists(eph).ephemeral_owner, c.session.id)
        d.ok(wire.DELETE, wire.versioned(root + "/box/in"))
        wait_for("the emptied container to go", lambda: d.exists(root + "/box") is None, interval=0.1)
        wait_for("the dead session's ephemeral to go", lambda: d.exists(gone) is None, interval=0.1)
        self.assertIsNotNone(d.exists(eph))
        leader.start()
        ens.wait_serving()
        self.assert_equal_trees(ens)
        self.assert_quiet(ens)

    def test_from_ours_to_apache(self):
        self.changes("aao", 3, "apache")

    def test_from_apache_to_ours(self):
        self.changes("ooa", 3, "ours")
