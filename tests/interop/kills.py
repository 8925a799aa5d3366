"""Random kills under a load, selected by a seed: members of both engines are killed, stopped and restarted while clients of both kinds
write and record the acknowledged writes. At the end every member must have all of them."""
import collections
import json
import os
import random
import time

import holes
import mixed
import ensemble
from ensemble import wait_for
from load import CWriter, check
from quorum_tls_setup import quorum_options  # noqa: E402
from mixed_load import LoadCase


class RandomKills(LoadCase):
    """The caller sets `word`, `seconds`, `seed`, `history` (a file for the sequence of events), and `hung` (members are also stopped for
    some time).

    Stopping members triggers bugs of older Apache releases: see holes.py. Also, if a member up to 3.8.4 or 3.9.1 is stopped directly
    after NEWLEADER, it has the new epoch on disk but not the transactions (ZOOKEEPER-4643). It then wins the next election because of
    that epoch, and makes the others drop acknowledged transactions. zkserver keeps a copy and logs `applied-replaced`."""

    word, seconds, seed, history, hung, tls = "oaoao", 60.0, 1, None, False, False

    def runTest(self):
        self.rnd = random.Random(self.seed)
        self.began = time.monotonic()
        self.events, self.led = [], collections.Counter()
        ens = self.mixed(self.word, options=quorum_options() if self.tls else None)
        root = self.root(ens[1])
        writers = self.writers(ens, root, 3)
        try:
            writers.append(self.c_writer(ens, root))
        except ensemble.NotAvailable:
            self.say("without the Apache C client")
        try:
            while time.monotonic() - self.began < self.seconds:
                self.disturb(ens, writers)
            self.wait_progress(writers, "at the end")
            acked = sum(w.acked() for w in writers)
            records = [w.stop() for w in writers]
            tree = self.compare(ens)
            self.assertEqual(check({p: v[:2] for p, v in tree.items() if p.startswith(root)}, root, records), [])
            # A member with a gap misses the digests of later transactions. If it becomes leader, all other members miss its digests.
            self.assertEqual([c for c in ens.complaints() if not (self.holes and "igest" in c)], [])
        except BaseException:
            self.keep(ens, writers)
            raise
        self.say("%d disturbances, %d writes acknowledged, none lost on %d members; leaders afterwards: %s"
                 % (sum(self.led.values()), acked, len(ens.members), ", ".join("%d %s" % (n, e) for e, n in sorted(self.led.items()))), True)

    def compare(self, ens):
        """Returns the tree, which must be the same on all members except for the gaps of Apache's members."""
        ours = ens.of("ours") or ens.members
        trees = {m: mixed.read_all(m.address, self.AUTH) for m in ours + ens.of("apache")}
        tree = trees[ours[0]]
        found = {m: holes.Holes(m) for m in ens.of("apache") if mixed.loses_its_log()}
        self.holes = {str(m) for m in found if found[m].ranges}
        for m, other in trees.items():
            if other == tree:
                continue
            unexplained, lacks = found[m].unexplained(tree, other) if m in found else (["all"], 0)
            shown = "".join("\n  %s: %.300r, %.300r" % (p, tree.get(p), other.get(p)) for p in unexplained[:5])
            self.assertEqual(unexplained, [], "%s (%s) and %s (%s) differ:%s" % (ours[0], ours[0].engine, m, m.engine, shown))
            self.say("%s (apache) lacks %d znodes: holes in its own log (ZOOKEEPER-4712, see holes.py)" % (m, lacks), True)
        return tree

    def c_writer(self, ens, root):
        w = CWriter(ens.hosts, root, "c")
        self.addCleanup(w.end)
        return w.start()

    def say(self, text, show=False):
        self.events.append("%8.3f %s" % (time.monotonic() - self.began, text))
        if show or os.environ.get("INTEROP_VERBOSE"):
            print("# " + self.events[-1], flush=True)

    def some(self, ens, most):
        """Returns a random minority of the voters, which usually includes the leader, and any observers."""
        leader = ens.leader()
        found = self.rnd.sample(ens.members, self.rnd.randint(1, most))
        if leader not in found and self.rnd.random() < 0.5:
            found[0] = leader
        return found

    def disturb(self, ens, writers):
        minority = max(1, (len(ens.voters()) - 1) // 2)
        what = self.rnd.choices(["kill", "kill all", "restart in a hurry", "hang"], [6, 1, 2, 2 * self.hung])[0]
        members = list(ens.members) if what == "kill all" else self.some(ens, minority)
        self.say("%s %s" % (what, ["%s(%s)" % (m, m.engine) for m in members]))
        if what == "hang":
            self.hang(members)
        else:
            for m in members:
                m.process.kill()
            for m in members:
                m.kill()
            if what == "kill":
                self.wait_progress(writers, "without %s" % members, self.rnd.choice([1, 20, 200]))
            for m in self.rnd.sample(members, len(members)):
                m.start()
        ens.wait_serving()
        self.led[ens.leader().engine] += 1
        self.wait_progress(writers, "after %s %s" % (what, members), self.rnd.choice([1, 20, 100]))

    def hang(self, members):
        """Stops members for a time that is shorter or longer than syncLimit."""
        until = time.monotonic() + self.rnd.uniform(0.1, 4.0)
        for m in members:
            m.pause()
        wait_for("the pause to be over", lambda: time.monotonic() >= until)
        for m in members:
            m.resume()

    def keep(self, ens, writers):
        """Writes the events to `history`, to help in finding the cause."""
        self.say("failed", True)
        if not self.history:
            return
        os.environ["E2E_KEEP"] = "1"
        with open(self.history, "w") as f:
            json.dump({"seed": self.seed, "ensemble": self.word, "folder": ens.folder, "events": self.events,
                       "records": {w.name: vars(w.record) for w in writers}}, f, indent=1, default=list)
        self.say("the history is in %s, data and logs in %s" % (self.history, ens.folder), True)


def case(word, seconds, seed, history=None, hung=False, tls=False):
    """Returns a test with these settings."""
    test = RandomKills()
    test.word, test.seconds, test.seed, test.history = word, seconds, seed, history
    test.hung, test.tls = hung, tls
    return test
