"""Common functions of the end-to-end tests: running tests with TAP as output, clients, and assertions.

tests/run runs them. Its exit status is 0 if all tests passed, 1 if some failed, 77 if kazoo is missing, and 99 if there
is no server to run."""
import contextlib
import difflib
import logging
import os
import re
import signal
import socket
import sys
import threading
import time
import traceback
import unittest

try:
    import kazoo.client
except ImportError:
    # A script that is started directly enters the environment of the tests, as tests/run does.
    if not os.environ.get("TESTS_ENVIRONMENT_READY"):
        os.execv("/bin/sh", ["sh", os.path.join(os.path.dirname(__file__), "../with_python.sh"), *sys.orig_argv[1:]])
    print("1..0 # SKIP the end-to-end tests need kazoo; ./bootstrap tests installs it")
    sys.exit(77)

from kazoo.exceptions import ConnectionLoss, ConnectionClosedError, OperationTimeoutError, SessionExpiredError
from kazoo.handlers.threading import KazooTimeoutError

import ensemble
import needs
import spread
import wire
from ensemble import DEADLINE, ENGINE, wait_for

# After one of these errors, it is unknown whether the request was executed.
UNKNOWN = (ConnectionLoss, ConnectionClosedError, OperationTimeoutError, SessionExpiredError, KazooTimeoutError)

# The probe can take a second, so it runs before the processes of the tests start.
PORTS_REFUSE = needs.REFUSALS.present

logging.getLogger("kazoo").addHandler(logging.NullHandler())
logging.getLogger("kazoo").propagate = False


# -- clients -----------------------------------------------------------------------------------------------------------

class Connection(kazoo.protocol.connection.ConnectionHandler):
    """Continues to count the requests after a reconnect. kazoo begins again at 1, and may then get the reply to an earlier write
    (wrong-reply in docs/reference/weak-guarantees.md)."""

    number = 0

    @property
    def _xid(self):
        return self.number

    @_xid.setter
    def _xid(self, number):
        self.number = number or self.number


def kazoo_client(hosts, timeout=8.0, **kw):
    """Returns a started kazoo client, which reconnects quickly and does not repeat requests or their numbers. Only its method retry()
    repeats a request after a lost connection, until the deadline. An expired session stays an error."""
    zk = kazoo.client.KazooClient(hosts=hosts, timeout=timeout,
                                  connection_retry=dict(max_tries=-1, delay=0.02, backoff=1, max_delay=0.1),
                                  command_retry=dict(max_tries=-1, delay=0.02, backoff=1, deadline=DEADLINE, ignore_expire=False), **kw)
    zk._connection.__class__ = Connection
    if not PORTS_REFUSE:
        # In the profile no-refusal, kazoo would wait at a stopped server until its session expires.
        connect = zk.handler.create_connection
        zk.handler.create_connection = lambda *args, **options: connect(*args, **{**options, "timeout": 1})
    zk.start(timeout=DEADLINE)
    return zk


def end_kazoo(zk):
    with contextlib.suppress(Exception):
        zk.stop()
    with contextlib.suppress(Exception):
        zk.close()


def port_is_closed(address):
    """Returns true if the address refuses a connection. Where no port refuses, a second of silence has the same meaning."""
    try:
        socket.create_connection(address, DEADLINE if PORTS_REFUSE else 1).close()
    except (ConnectionRefusedError, ConnectionResetError):
        return True
    except socket.timeout:
        return not PORTS_REFUSE
    return False


class Watched:
    """A watcher for kazoo that stores its events as (type, path)."""

    def __init__(self):
        self.events = []
        self.changed = threading.Condition()

    def __call__(self, event):
        with self.changed:
            self.events.append((event.type, event.path))
            self.changed.notify_all()

    def wait(self, n=1, timeout=DEADLINE):
        """Waits until n events have arrived in total, and returns them."""
        with self.changed:
            if not self.changed.wait_for(lambda: len(self.events) >= n, timeout):
                raise ensemble.Timeout("waited %.0f s for %d watch events; came: %r" % (timeout, n, self.events))
            return list(self.events)


class Undisturbed:
    """A client that sends requests on its own connection during the block. Any problem is an error: a lost connection, a wrong response, or
    no completed request."""

    def __init__(self, address, path):
        self.address, self.path = address, path
        self.rounds, self.error = 0, None
        self.stop = threading.Event()

    def __enter__(self):
        self.conn = wire.Conn(self.address)
        self.conn.connect(timeout=30000)
        self.conn.create(self.path)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        wait_for("the undisturbed client's first round", lambda: self.rounds or self.error)
        return self

    def run(self):
        try:
            while not self.stop.is_set():
                value = b"%d" % self.rounds
                self.conn.set(self.path, value)
                got = self.conn.get(self.path)[0]
                assert got == value, "read %r after writing %r" % (got, value)
                self.rounds += 1
                self.stop.wait(0.002)
        except BaseException as e:
            self.error = e

    def __exit__(self, kind, *_):
        before = self.rounds
        if kind is None:
            wait_for("a round of the undisturbed client after it all", lambda: self.rounds > before or self.error)
        self.stop.set()
        self.thread.join()
        if kind is None:
            if self.error:
                raise AssertionError("the other client was disturbed in round %d: %r" % (self.rounds, self.error))
            self.conn.close_session()
        self.conn.drop()


# -- marks -------------------------------------------------------------------------------------------------------------

# Each test belongs to one ring, whichever program runs it: `make check` runs quick, and `make check-RING` each of the others.
RINGS = ("quick", "peers", "slow", "nightly")


def peers(test):
    """Marks a test, or all tests of a class and its subclasses, that starts a JVM, a browser or another project's test suite."""
    test.peers = True
    return test


def slow(test):
    """Marks a test, or all tests of a class and its subclasses, that is too long for the rings `quick` and `peers`."""
    test.slow = True
    return test


def nightly(test):
    """Marks an expensive variant of a test. A cheaper test of the same feature must remain in another ring."""
    test.nightly = True
    return test


def ring(test):
    """Returns the ring of a test case. A mark on the test or on its class counts, and a later ring has priority."""
    marked = (getattr(test, test._testMethodName, None), type(test))
    return next((mark for mark in ("nightly", "slow", "peers") if any(getattr(m, mark, False) for m in marked)), "quick")


# -- test cases --------------------------------------------------------------------------------------------------------

class Case(unittest.TestCase):
    """Base class of all tests: clients and ensembles that end with the test, and unique names for its znodes."""

    maxDiff = 4000
    counter = 0

    def fresh(self, name="t"):
        """Returns a path that no other test uses."""
        Case.counter += 1
        return "/%s-%d" % (name, Case.counter)

    def kazoo(self, hosts, **kw):
        zk = kazoo_client(hosts, **kw)
        self.addCleanup(end_kazoo, zk)
        return zk

    def conn(self, address, connect=True, **kw):
        c = wire.Conn(address)
        self.addCleanup(c.drop)
        if connect:
            c.connect(**kw)
        return c

    def ensemble(self, n, **kw):
        ens = ensemble.Ensemble(n, **kw)
        self.addCleanup(ens.close)
        return ens

    def assert_same_trees(self, members, root="/", skip=("/zookeeper",)):
        """Checks that every member has the same znodes with the same data and stat. Returns the tree. A session can expire between two
        reads, so trees that differ are read again."""
        first, differences = members[0], []

        def same():
            trees = {m: wire.read_tree(m.address, root, skip) for m in members}
            differences[:] = [(m, p, trees[first].get(p), trees[m].get(p)) for m in members[1:] for p in sorted(set(trees[m]) | set(trees[first]))
                              if trees[m].get(p) != trees[first].get(p)]
            return not differences and [trees[first]]
        try:
            return wait_for("the same trees", same)[0]
        except ensemble.Timeout:
            shown = "".join("\n  %s: %s=%r %s=%r" % (p, first, ours, m, theirs) for m, p, ours, theirs in differences[:5])
            raise AssertionError("%d znodes differ:%s" % (len(differences), shown)) from None


# -- running -----------------------------------------------------------------------------------------------------------

def name_of(test):
    """Returns the name that selects a test. For a failed setUpClass() it is that of the class, and for a subtest that of its test."""
    name = getattr(test, "test_case", test).id()
    return re.sub(r"^\w+ \((.*)\)$", r"\1", name).removeprefix("__main__.")


class TapResult(unittest.TestResult):
    """Prints a line of TAP for each test with its duration in seconds; the trace of a failure follows as comments."""

    def __init__(self, out, before_each):
        super().__init__()
        self.out, self.before_each, self.n, self.passed = out, before_each, 0, 0
        self.began = time.monotonic()

    def startTest(self, test):
        super().startTest(test)
        self.before_each()
        ensemble.jvm_allowed = ENGINE != "ours" or ring(test) != "quick"
        self.began = time.monotonic()

    def stopTest(self, test):
        super().stopTest(test)
        for part, reason in needs.omitted.items():
            self.skipped.append((test, reason))
            self.line("ok", test, " [%s] # SKIP %s" % (part, reason))
        needs.omitted.clear()

    def line(self, verdict, test, note=""):
        self.n += 1
        print("%s %d - %s (%.2f s)%s" % (verdict, self.n, name_of(test), time.monotonic() - self.began, note),
              file=self.out, flush=True)

    def comment(self, text):
        print("".join("# %s\n" % line for line in text.rstrip().split("\n")), end="", file=self.out, flush=True)

    def addSuccess(self, test):
        self.passed += 1
        self.line("ok", test)

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        self.line("ok", test, " # SKIP " + " ".join(reason.split()))

    def fail(self, test, err):
        self.line("not ok", test)
        self.comment("".join(traceback.format_exception(*err)))
        for ens in list(ensemble.live):
            self.comment(ens.log_tails())

    def addFailure(self, test, err):
        super().addFailure(test, err)
        self.fail(test, err)

    def addError(self, test, err):
        super().addError(test, err)
        self.fail(test, err)

    def addSubTest(self, test, subtest, err):
        if err is not None:
            super().addSubTest(test, subtest, err)
            self.line("not ok", test, " " + subtest._subDescription())
            self.comment("".join(traceback.format_exception(*err)))


def chosen(modules, names=(), rings=RINGS):
    """Returns the tests of `modules` that belong to one of the rings. With names, only those that contain one of them."""
    tests = {t.id(): t for m in modules for t in flatten(unittest.defaultTestLoader.loadTestsFromModule(m))}
    return [t for t in tests.values() if ring(t) in rings and (not names or any(n in t.id() for n in names))]


def chosen_or_exit(modules, names=(), rings=RINGS):
    """Returns chosen(). Exits with 2 if one of the names selects no test, and prints the cause."""
    tests = chosen(modules, names, rings)
    unmatched = [name for name in names if not any(name in t.id() for t in tests)]
    for name in unmatched:
        elsewhere = sorted({ring(t) for t in chosen(modules, [name])})
        if elsewhere:
            print("%s selects only tests of another ring: %s" % (name, ", ".join(elsewhere)), file=sys.stderr)
            continue
        parts = {part for t in chosen(modules) for part in t.id().split(".")}
        similar = difflib.get_close_matches(name.split(".")[-1], parts, 1)
        print("no test has %s in its name%s" % (name, "; did you mean %s?" % similar[0] if similar else ""), file=sys.stderr)
    if unmatched:
        sys.exit(2)
    return tests


def run(tests):
    """Runs these tests in succession. Returns the exit status."""
    print("1..%d" % len(tests), flush=True)
    began, result = time.monotonic(), run_suite(tests)
    bad = len(result.failures) + len(result.errors)
    return summary(result.passed, bad, len(result.skipped), began)


def run_side_by_side(tests, jobs):
    """Runs these tests in parallel processes, as many as the spread.Jobs allow. Returns the exit status."""
    began = time.monotonic()

    def run_unit(unit):
        result = run_suite(unit, spread.limit_time)
        return spread.FAILED if result.failures or result.errors else 0
    return summary(*spread.run(tests, jobs, run_unit), began)


def take_signals():
    """Resets the signals that a shell ignores for a background command, or nohup for its command, because the programs that tests interrupt
    inherit them."""
    signal.signal(signal.SIGINT, signal.default_int_handler)
    for number in (signal.SIGHUP, signal.SIGQUIT, signal.SIGTSTP, signal.SIGTTIN, signal.SIGTTOU):
        signal.signal(number, signal.SIG_DFL)


def run_suite(tests, before_each=lambda: None):
    take_signals()
    ensemble.jvm_allowed = ENGINE != "ours" or any(ring(t) != "quick" for t in tests)  # for setUpClass()
    result = TapResult(sys.stdout, before_each)
    unittest.TestSuite(tests).run(result)
    return result


def summary(passed, failed, skipped, began):
    """Prints the number of tests by result. Returns the exit status."""
    print("# %d passed, %d failed, %d skipped with %s in %.1f s" % (passed, failed, skipped, ENGINE, time.monotonic() - began), flush=True)
    return 1 if failed else 77 if skipped and not passed else 0


def flatten(suite):
    for test in suite:
        if isinstance(test, unittest.TestSuite):
            yield from flatten(test)
        else:
            yield test


def main(*modules):
    """The main function of a test program that tests/run cannot run, such as those of the packages. Arguments are parts of test names."""
    run_and_exit(chosen_or_exit(modules or (sys.modules["__main__"],), sys.argv[1:]))


def run_and_exit(tests, jobs=None):
    """Runs these tests and exits with their status, or with 99 if there is no server to run. With spread.Jobs, they run in parallel."""
    try:
        ensemble.server_command("zoo.cfg")
    except ensemble.NotAvailable as e:
        print("Bail out! %s" % e)
        sys.exit(99)
    sys.exit(run_side_by_side(tests, jobs) if jobs else run(tests))
