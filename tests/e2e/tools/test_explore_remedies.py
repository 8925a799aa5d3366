"""Tests the remedies of `explore`: a program with a defect gets its remedy, and passes all faults when it is changed as the remedy says.

Each program is correct, unless DEFECT names a cause. test_explore_races.py has the cause `race`, and test_explore_sessions.py `no-takeover`."""
import os
import shlex
import sys

import explore_case
import harness

CONNECT = explore_case.CLIENT + """
import threading, time
from kazoo.exceptions import BadVersionError, ConnectionLoss, NodeExistsError, NoNodeError, SessionExpiredError
from kazoo.handlers.threading import KazooTimeoutError
ME, LOST = os.urandom(16).hex(), (ConnectionLoss, SessionExpiredError)

def again(function, *args, **options):
    while True:
        try:
            return function(*args, **options)
        except LOST:
            if DEFECT == "not-caught":
                raise
            if DEFECT == "broken-handler":
                log.warning("repeating")
            time.sleep(0.02)

zk = connect()
"""

REGISTERS = """
def register():
    while True:
        try:
            return zk.create("/me", ephemeral=True)
        except NodeExistsError:
            if DEFECT == "node-exists":
                raise
        gone = threading.Event()
        stat = zk.exists("/me", watch=lambda event: gone.set())
        if stat and (DEFECT == "old-ephemeral" or stat.ephemeralOwner == (zk.client_id or [0])[0]):
            return None
        if stat:
            gone.wait(1)

expired = threading.Event()
zk.add_listener(lambda state: expired.set() if state == "LOST" else None)
while True:
    again(register)
    if DEFECT == "lost-session" and FAULT:
        expired.wait()
        again(zk.exists, "/")
    time.sleep(0.4)  # the work
    again(zk.exists, "/")
    if not expired.is_set() or DEFECT == "lost-session":
        break
    expired.clear()
"""

READS_WITH_RETRIES = """
again(zk.exists, "/a")
tries = 0
while True:
    try:
        again(lambda: zk.exists_async("/b").get(timeout=0.5))
        break
    except KazooTimeoutError:
        tries += 1
    if DEFECT == "gave-up" and FAULT and tries == 3:
        raise RuntimeError("no answer")
"""

COUNTS = """
def read():
    data, stat = zk.get("/n")
    number, _, writer = data.decode().partition(" ")
    return int(number or 0), writer, stat.version

again(zk.ensure_path, "/n")
expected = again(read)[0] + 1
while True:
    number, writer, version = again(read)
    if writer == ME and DEFECT != "repeated-write":
        break
    write = lambda: zk.set("/n", f"{number + 1} {ME}".encode(), version)
    try:
        again(write) if DEFECT == "bad-version" else write()
        break
    except BadVersionError:
        if DEFECT == "bad-version":
            raise
    except LOST:
        expected -= DEFECT == "unknown-result"  # it treats the write as failed
        if DEFECT in ("unknown-result", "lost-write"):
            break
assert again(read)[0] == expected
"""

ADDS_A_JOB = """
def own_jobs():
    if DEFECT != "late-write":
        zk.sync("/")
    return [name for name in zk.get_children("/") if ME in name]

def add():
    if DEFECT == "sequential-znode" or not own_jobs():
        zk.create(f"/job-{ME}-", sequence=True)

again(add)
assert len(again(own_jobs)) == 1
"""

CONFIGURES = """
def mark():
    try:
        zk.create("/busy", b"mine")
    except NodeExistsError:
        if DEFECT in ("node-exists", "left-behind") or zk.get("/busy")[0] != b"mine":
            raise

def unmark():
    try:
        zk.delete("/busy")
    except NoNodeError:
        if DEFECT == "no-node":
            raise

def fill():
    if zk.exists("/config"):
        return
    writer = zk if DEFECT == "half-written" else zk.transaction()
    for path in ("/config", "/config/a", "/config/b"):
        writer.create(path)
    if writer is not zk:
        writer.commit()

def children():
    try:
        names = zk.get_children("/config")
    except LOST:
        if DEFECT != "failed-read":
            raise
        names = []
    return names if DEFECT == "child-order" else sorted(names)

again(mark)
again(fill)
first = again(children)
assert len(first) == 2 and first == again(children)
again(unmark)
"""

WATCHES = """
def on_event(event):
    if event.type == "CHANGED" or DEFECT != "lost-watch":
        changed.set()

writer, changed = connect(), threading.Event()
again(writer.ensure_path, "/a")
again(writer.ensure_path, "/b")
again(zk.sync, "/")
again(zk.get, "/a", watch=on_event)
began = time.monotonic()
again(writer.set, "/a", ME.encode())
while True:
    assert changed.wait(0.05 if FAULT and DEFECT == "lost-watch" else 60)
    if FAULT and DEFECT == "late-event":
        assert time.monotonic() - began < 0.15  # the fault adds 0.2 s
    changed.clear()
    if again(zk.get, "/a", watch=on_event)[0] == ME.encode():
        break
again(writer.set, "/b", ME.encode())
if DEFECT != "old-read":
    again(zk.sync, "/b")
assert again(zk.get, "/b")[0] == ME.encode()
writer.stop()
"""

LOCKS = """
import concurrent.futures

def work(client, is_first):
    lost = threading.Event()
    client.add_listener(lambda state: lost.set() if state != "CONNECTED" else None)
    lock = client.Lock("/lock")
    again(lock.acquire)
    assert owner.acquire(blocking=False), "two owners"
    second = threads.submit(work, other, False) if is_first else None
    if is_first and DEFECT == "two-owners" and FAULT:
        second.result()
    elif is_first:
        lost.wait(0.3)  # the work
    owner.release()
    again(lock.release)
    return second and second.result()

owner, other, threads = threading.Lock(), connect(), concurrent.futures.ThreadPoolExecutor()
work(zk, True)
other.stop()
"""

RECONNECTS = """
def on_state(state):
    if state == "SUSPENDED" and DEFECT == "slow-reconnect":
        threading.Event().wait(15)  # blocks the thread that reconnects

zk.add_listener(on_state)
for name in "north", "south":
    began = time.monotonic()
    again(zk.exists, "/" + name)
    assert time.monotonic() - began < 14, name
"""

RETRIES_UNDER_A_LOCK = """
def work():
    lock = zk.Lock("/lock")
    lock.acquire()
    try:
        zk.exists("/a")
    except LOST:
        if DEFECT != "own-lock":
            again(lock.release)
        raise
    again(lock.release)

again(work)
"""

RELEASES_A_LOCK = """
def release():
    try:
        zk.delete("/lock")
    except NoNodeError:
        pass

try:
    again(zk.create, "/lock", ephemeral=True)
except NodeExistsError:
    pass  # there is no other client
try:
    zk.exists("/a")
    release()
except LOST:
    if DEFECT != "kept-lock":
        again(release)
again(zk.exists, "/b")
time.sleep(WORK if FAULT else 0)
again(zk.exists, "/c")
"""

SERVES_A_CALL = """
if zk.exists("/order"):
    zk.ensure_path("/order/paid")  # completes the work of a killed process
is_new = not zk.exists("/order")
if is_new:
    zk.create("/order")
    zk.create("/order/paid")
os.symlink("ok" if is_new or DEFECT != "repeated-call" else "exists", os.environ["TMPDIR"] + "/answer")
threading.Event().wait()
"""

AWAITS_THE_ANSWER = """
import os, time
path = os.environ["TMPDIR"] + "/answer"
while not os.path.islink(path):
    time.sleep(0.01)
assert os.readlink(path) == "ok"
"""

COUNTS_RETRIES = """
failures = 0
for name in "abcdef":
    if DEFECT != "several-faults":
        failures = 0
    while failures < 3:
        try:
            zk.ensure_path("/" + name)
            break
        except ConnectionLoss:
            failures += 1
            again(zk.exists, "/")
"""

# All default faults except the long outage, which takes 20 s.
SHORT = "reply-lost,killed,quick-restart,session-expired,event-lost,connections-lost,cut-off,outage,late-event,old-read,request-lost,other-order"


@harness.slow
class Remedies(explore_case.Case):
    def check(self, body, defects, faults=SHORT + ",late-write"):
        """defects: for each cause, the fault that reveals it."""
        for cause, fault in defects.items():
            with self.subTest(cause):
                _, results, _ = self.results(f"DEFECT = {cause!r}" + CONNECT + body + "zk.stop()\n", "--strict", "--only", fault)
                self.assertEqual(results[fault].get("cause", {}).get("key"), cause, results[fault])
        status, results, end = self.results("DEFECT = None" + CONNECT + body + "zk.stop()\n", "--strict", "--quick", "--faults", faults)
        self.assertEqual(status, 0, [row["text"] for row in results.values() if row["finding"]])
        self.assertGreater(end["handled"], end["faults"] / 2)

    def test_a_registration(self):
        self.check(REGISTERS, {"node-exists": "create /me:reply lost", "old-ephemeral": "create /me:quick restart",
                               "lost-session": "create /me:session expired", "not-caught": "create /me:request lost",
                               "broken-handler": "create /me:request lost"})

    def test_retries(self):
        self.check(READS_WITH_RETRIES, {"gave-up": "exists /a:long outage"}, "default")

    def test_a_limit_of_retries(self):
        options = "--faults", "reply-lost,request-lost", "--requests", "create *"
        for defect, defects in ("several-faults", 1), (None, 0):
            _, results, end = self.results(f"DEFECT = {defect!r}" + CONNECT + COUNTS_RETRIES + "zk.stop()\n", *options)
            causes = {row["cause"]["key"] for row in results.values() if row["finding"]}
            self.assertEqual((causes, end["defects"]), ({defect} - {None}, defects), results)

    def test_a_reconnect(self):
        self.check(RECONNECTS, {"slow-reconnect": "exists /north:request lost"}, "request-lost,session-expired")
        _, _, end = self.results("DEFECT = 'slow-reconnect'" + CONNECT + RECONNECTS, "--faults", "request-lost")
        self.assertEqual((end["findings"], end["defects"]), (2, 1))

    def test_a_retry_under_a_lock(self):
        self.check(RETRIES_UNDER_A_LOCK, {"own-lock": "exists /a:request lost"}, "reply-lost,session-expired,request-lost")

    def test_the_release_of_a_lock(self):
        def outcomes(defect, work):
            status, results, _ = self.results(f"DEFECT, WORK = {defect!r}, {work}" + CONNECT + RELEASES_A_LOCK + "zk.stop()\n",
                                              "--faults", "reply-lost,request-lost,late-write")
            return status, {name: row.get("reason") or row["cause"]["key"] for name, row in results.items() if row["result"] != "handled"}
        faults = "exists /a:request lost", "delete /lock:request lost"
        self.assertEqual(outcomes("kept-lock", 10), (1, dict.fromkeys(faults, "kept-lock")))
        self.assertEqual(outcomes(None, 2), (0, {}))

    def test_a_lock_at_the_end_of_a_run(self):
        """The first program keeps its lock for one more request. The second one releases it by closing its session."""
        start = "DEFECT, WORK = 'kept-lock', 0" + CONNECT
        fault = "delete /lock:request lost"
        for body, expected in (RELEASES_A_LOCK, "still-held"), (RELEASES_A_LOCK.partition('again(zk.exists, "/b")')[0], None):
            _, results, _ = self.results(start + body + "zk.stop()\n", "--only", fault)
            self.assertEqual((results[fault]["finding"], results[fault].get("reason")), (False, expected), results)

    def test_a_call_of_a_service(self):
        path = os.path.join(self.folder, "service.py")
        for defect, status in ("repeated-call", 1), (None, 0):
            with open(path, "w") as f:
                f.write(f"DEFECT = {defect!r}" + CONNECT + SERVES_A_CALL)
            got, results, _ = self.results(AWAITS_THE_ANSWER, "--faults", "killed", "--service", shlex.join([sys.executable, path]))
            self.assertEqual((got, results["create /order:killed"].get("cause", {}).get("key")), (status, defect), results)

    def test_a_counter(self):
        self.check(COUNTS, {"repeated-write": "set /n:reply lost", "bad-version": "set /n:reply lost", "unknown-result": "set /n:reply lost",
                            "lost-write": "set /n:request lost"})

    def test_a_job(self):
        self.check(ADDS_A_JOB, {"sequential-znode": "create /job-*-#:late write", "late-write": "create /job-*-#:late write"})

    def test_a_configuration(self):
        self.check(CONFIGURES, {"node-exists": "create /busy:reply lost", "no-node": "delete /busy:reply lost", "left-behind": "create /busy:killed",
                                "half-written": "create /config:killed", "child-order": "list /config:other order",
                                "failed-read": "list /config, 2nd:request lost"})

    def test_a_watch(self):
        self.check(WATCHES, {"lost-watch": "changed /a:event lost", "late-event": "changed /a:late event", "old-read": "get /b:old read"})

    def test_a_lock(self):
        """kazoo's Lock does not survive a late write."""
        self.check(LOCKS, {"two-owners": "list /lock:cut off"}, SHORT)
