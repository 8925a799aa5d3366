"""Tests that `torture` reports a seeded bug for each promise of docs/reference/promises.md, under the rule of that promise."""
import harness
import launcher_case
from ensemble import seeded_program

# Seeds whose first fault is the one that a bug needs. Later faults also depend on timing.
ISOLATES_ZOO1, ISOLATES_THE_LEADER, PAUSES_THE_LEADER = "6", "176", "7"


@harness.nightly
class SeededBugs(launcher_case.Case):
    limit = 400

    def finds(self, bug, *rules, seed="1", options=()):
        self.env.update(PSEUDO_CLUSTER_ZKSERVER=seeded_program(bug, "zkserver"))
        result = self.objects(None, "torture", "--seed", seed, *options, code=1)[-1]
        violated = {violation["rule"] for violation in result["violations"]}
        self.assertLessEqual(set(rules), violated)
        self.assertEqual({rule["rule"] for rule in result["rules"] if rule["violations"]}, violated)

    def test_a_lost_write(self):
        self.finds("minority-commits", "no acknowledged write is lost", seed=ISOLATES_THE_LEADER)

    def test_a_read_at_another_zxid(self):
        self.finds("read-zxid-lags", "a read returns the data as of the zxid in its reply")

    def test_a_read_that_overtakes_a_write(self):
        self.finds("reads-overtake", "replies arrive in order")

    def test_a_session_that_goes_backwards(self):
        self.finds("zxid-of-the-connect", "zxids in a session never go backwards")

    def test_a_stale_sync(self):
        self.finds("sync-stays-here", "a read after sync is up to date", seed=ISOLATES_ZOO1)

    def test_an_ignored_version(self):
        self.finds("set-ignores-version", "a conditional write succeeds exactly if the version matches")

    def test_a_wrong_stat(self):
        self.finds("cversion-omits-deletes", "the Stat of a znode matches its writes")

    def test_a_wrong_timestamp(self):
        self.finds("mtime-is-ctime", "the mtime of a znode is the time of its last write")

    def test_a_late_event(self):
        self.finds("watch-after-data", "a client receives the watch event before it sees the changed data")

    def test_a_lock_that_is_released_without_an_event(self):
        self.finds("session-end-fires-nothing", "a client receives the watch event before it sees the changed data")

    def test_an_event_without_a_change(self):
        self.finds("set-fires-child-watch", "watch events report only real changes")

    def test_an_event_without_a_watch(self):
        self.finds("watch-fires-again", "each watch event consumes a watch")

    def test_watches_that_are_not_restored(self):
        self.finds("set-watches-refused", "servers follow the protocol")

    def test_an_early_expiry(self):
        self.finds("touch-is-dropped", "a session does not expire before its timeout")

    def test_a_late_expiry(self):
        self.finds("sessions-last-three-times", "an abandoned session expires soon after its timeout")

    def test_an_ephemeral_that_stays(self):
        self.finds("ephemeral-flag-lost", "ephemeral znodes live as long as their session")

    def test_a_majority_that_waits_for_the_minority(self):
        self.finds("waits-for-all", "a healthy majority accepts writes", seed=PAUSES_THE_LEADER,
                   options=("--lasting", "--seconds", "60"))

    def test_a_server_that_cannot_restart(self):
        self.finds("log-does-not-load", "the ensemble serves again after the faults are removed", "no server crashes")
