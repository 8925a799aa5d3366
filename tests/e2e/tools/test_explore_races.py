"""Tests `pseudo-cluster explore --races`: services with a race are found without any fault, and their corrected versions pass."""
import harness
import explore_case

# The command starts two members of the service at the same time. main() is the service; `me` is 1 or 2.
# The next session gets its turn after three times the longest usual pause. The pause in run() raises that time from 30 ms to its limit of 0.5 s, so that
# a busy machine does not cause the race in the runs without a fault.
TWO_MEMBERS = explore_case.CLIENT + """
import sys, threading, time
from kazoo.exceptions import BadVersionError, NodeExistsError, NoNodeError, NotEmptyError

def create_once(zk, path):
    try:
        zk.create(path)
    except NodeExistsError:
        pass

def member(me):
    zk = connect()
    zk.exists("/zookeeper")
    time.sleep(0 if FAULT else 0.35)
    main(zk, me)
    zk.stop()

def run():
    import kazoo.client  # once for both members, because it takes most of their time
    gc.freeze()
    for me in 1, 2:
        if os.fork() == 0:
            return member(me)
    sys.exit(any([os.wait()[1], os.wait()[1]]))
"""
RUN = "\nrun()\n"

# Another member can write between the read and the write.
COUNTS = """
def main(zk, me):
    zk.ensure_path("/starts")
    data, stat = zk.get("/starts")
    zk.set("/starts", b"%d" % (int(data or 0) + 1))
"""
COUNTS_WITH_VERSION = """
def main(zk, me):
    zk.ensure_path("/starts")
    while True:
        data, stat = zk.get("/starts")
        try:
            return zk.set("/starts", b"%d" % (int(data or 0) + 1), stat.version)
        except BadVersionError:
            pass
"""

# Another member can become the leader between the question and the answer.
LEADS = """
def main(zk, me):
    if not zk.exists("/leader"):
        zk.create("/leader")
"""
LEADS_IF_POSSIBLE = """
def main(zk, me):
    create_once(zk, "/leader")
"""

# The other member can arrive between the look and the watch.
WATCHES_LATE = """
def main(zk, me):
    arrived = threading.Event()
    zk.create("/members/m-", sequence=True, makepath=True)
    count = len(zk.get_children("/members"))
    if count < 2:
        zk.get_children("/members", watch=lambda event: arrived.set())
        if arrived.wait(5):
            count = len(zk.get_children("/members"))
    zk.create("/seen-", b"%d" % count, sequence=True)
"""
# The wait must outlast a late request (6 s) and a slow start of the other member.
WATCHES_AT_ONCE = """
def main(zk, me):
    arrived = threading.Event()
    zk.create("/members/m-", sequence=True, makepath=True)
    count = len(zk.get_children("/members", watch=lambda event: arrived.set()))
    if count < 2:
        arrived.wait(60)
        count = len(zk.get_children("/members"))
    zk.create("/seen-", b"%d" % count, sequence=True)
"""

# Both members can take the same job.
TAKES_A_JOB = """
def main(zk, me):
    zk.create("/jobs/job-", sequence=True, makepath=True)
    zk.delete("/jobs/" + min(zk.get_children("/jobs")))
"""
TAKES_ANOTHER_JOB = """
def main(zk, me):
    zk.create("/jobs/job-", sequence=True, makepath=True)
    while True:
        for job in sorted(zk.get_children("/jobs")):
            try:
                return zk.delete("/jobs/" + job)
            except NoNodeError:
                pass
"""

# A guest can enter between the look into the room and its removal.
CLEANS_UP = """
def main(zk, me):
    guest = zk.create("/room/guest-", sequence=True, makepath=True)
    zk.delete(guest)
    if not zk.get_children("/room"):
        zk.delete("/room")
"""
CLEANS_UP_IF_EMPTY = """
def main(zk, me):
    guest = zk.create("/room/guest-", sequence=True, makepath=True)
    zk.delete(guest)
    try:
        if not zk.get_children("/room"):
            zk.delete("/room")
    except (NoNodeError, NotEmptyError):
        pass
"""


class Races(explore_case.Case):
    def assert_race(self, naive, corrected, result):
        status, results, end = self.results(TWO_MEMBERS + naive + RUN, "--races")
        self.assertEqual(status, 1, results)
        self.assertGreaterEqual(end["findings"], 1)
        self.assertIn(result, [r["result"] for r in results.values() if r["finding"]])
        status, results, _ = self.results(TWO_MEMBERS + corrected + RUN, "--races")
        self.assertEqual(status, 0, results)

    @harness.slow
    def test_a_lost_update(self):
        self.assert_race(COUNTS, COUNTS_WITH_VERSION, "wrong data")

    @harness.slow
    def test_two_leaders(self):
        self.assert_race(LEADS, LEADS_IF_POSSIBLE, "failed")

    @harness.slow
    def test_a_change_before_the_watch(self):
        self.assert_race(WATCHES_LATE, WATCHES_AT_ONCE, "wrong data")

    @harness.nightly
    def test_the_same_job_twice(self):
        self.assert_race(TAKES_A_JOB, TAKES_ANOTHER_JOB, "failed")

    @harness.nightly
    def test_a_guest_in_an_empty_room(self):
        self.assert_race(CLEANS_UP, CLEANS_UP_IF_EMPTY, "failed")

    @harness.slow
    def test_sessions_that_cannot_overlap(self):
        """Both clients are used by one thread, so no request can arrive earlier."""
        status, out, err = self.explore("""
            import os
            from kazoo.client import KazooClient
            for number in b"1", b"2":
                client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
                client.start()
                client.ensure_path("/a")
                client.set("/a", number)
                client.stop()
            """, "--races")
        self.assertEqual(status, 0, err)
        self.assertIn("0 survived, 0 broken", out)

    def test_the_name_of_a_race(self):
        for wrong in (["--races", "--only", "set /a:reply lost"], ["--only", "set /a:late"]):
            self.assertEqual(self.explore("", *wrong)[0], 2)
