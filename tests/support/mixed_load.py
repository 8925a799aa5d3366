"""The base class of tests that put a mixed ensemble under load."""
import re

import mixed
import wire
from ensemble import wait_for
from load import KazooWriter, check

# Apache's log messages, as the learner, for each way of synchronisation. zkserver logs it as leader and as learner.
LEARNER_SAYS = {"DIFF": "Getting a diff from the leader", "SNAP": "Getting a snapshot from leader",
                "TRUNC": "Truncating log to get in sync with the leader"}


class LoadCase(mixed.MixedCase):
    def root(self, member):
        """Creates the root of a load, with its folder for sequential znodes."""
        c = self.conn(member.address)
        root = c.create(self.fresh("load"))
        c.create(root + "/seq")
        c.close_session()
        return root

    def fill(self, member, root, count, data=b"x" * 20, name="f", window=100):
        """Creates `count` znodes below root through one member, pipelined. Returns when all are acknowledged."""
        done, fine = 0, {0}
        while done < count:
            with wire.Conn(member.address) as c:
                c.connect(timeout=60000)
                try:
                    while done < count:
                        batch = range(done, min(done + window, count))
                        c.send_batch((wire.CREATE, wire.create("%s/%s-%d" % (root, name, n), data)) for n in batch)
                        self.assertEqual({c.reply().err for _ in batch} - fine, set())
                        done = batch[-1] + 1
                    c.close_session()
                except AssertionError as e:
                    # In ensembles with only Apache members, a pipelining client sometimes gets no reply.
                    ours = [m for m in member.ensemble.members if m.running() and m.engine == "ours"]
                    if ours or not str(e).startswith("no answer"):
                        raise
                    fine = {0, wire.NODE_EXISTS}

    def writers(self, ens, root, n):
        """Starts n writers. They write slowly while a JVM boots, and at full speed when it joins the ensemble."""
        found = []
        for k in range(n):
            w = KazooWriter(ens.hosts, root, "w%d" % k, may_rest=lambda: any(m.is_booting() for m in ens.members))
            self.addCleanup(w.end)
            found.append(w.start())
        return found

    def wait_progress(self, writers, what, count=20):
        before = [w.acked() for w in writers]
        for w, at in zip(writers, before):
            wait_for("writer %s to have %d more answers %s" % (w.name, count, what), lambda: w.acked() >= at + count)

    def check_records(self, ens, root, writers):
        records = [w.stop() for w in writers]
        tree = self.assert_equal_trees(ens)
        self.assertEqual(check({p: v[:2] for p, v in tree.items() if p.startswith(root)}, root, records), [])

    def assert_way(self, ens, leader, learner, way):
        """Checks that the learner was synchronised once in this way, according to all logs that report it."""
        said = {}
        if learner.engine == "apache":
            log = ens.log_since(learner)
            said[learner] = [w for w in sorted(LEARNER_SAYS) for _ in range(log.count(LEARNER_SAYS[w]))]
        else:
            said[learner] = re.findall(r"synced leader=%d mode=(\w+)" % leader.sid, ens.log_since(learner))
        if leader.engine == "ours":
            said[leader] = re.findall(r"sync-sent peer=%d mode=(\w+)" % learner.sid, ens.log_since(leader))
        self.assertEqual(said, dict.fromkeys(said, [way]))

    def clean_return(self, ens):
        """Checks that Apache's logs since mark() have no failed attempt."""
        self.assert_quiet(ens)
        for m in ens.of("apache"):
            failed = [e for e in ens.entries(m) if "Exception when following" in e or " ERROR " in e.split(" - ")[0]]
            # Apache logs this when a learner has transactions that the leader lacks, and another epoch has begun since.
            failed = [e for e in failed if "fall back to use snapshot" not in e]
            self.assertEqual(failed, [], m)
