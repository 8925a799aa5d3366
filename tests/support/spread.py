"""Runs tests in parallel. Each test has its own process; the tests of a class with a setUpClass() share one.

A guard process adopts the servers and supervisors that a test starts and adds up their processor time. It ends those that are still
running LEFT_ALONE seconds after the test."""
import atexit
import collections
import contextlib
import ctypes
import faulthandler
import fcntl
import gc
import os
import random
import re
import shutil
import signal
import sys
import tempfile
import time
import unittest

import ensemble

LIMIT = float(os.environ.get("E2E_LIMIT", "900"))  # time limit in seconds for one test; a test that hangs ends with its stack trace
FAILED = 3  # exit status of a process that has run all of its tests, of which some failed
LEFT_ALONE = 10.0
POLL_S = 0.02
NICE, IDLE, IOWAIT = 1, 3, 4  # columns of /proc/stat
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
LINE = re.compile(r"(ok|not ok) \d+ - (.*)")


class Jobs:
    """Decides whether another process of tests may start.

    `usual` processes always run. Up to `extra` more start one by one while the processors have spare time, which only Linux reports. No
    extra process starts while a test runs whose name begins with one of `timed`. Those tests run first."""

    SAMPLE_S = 0.3
    IDLE_SHARE = 0.1
    SPARE_SHARE = 0.35  # tests that compete for the processors take longer, and meanwhile poll and write more

    def __init__(self, usual, extra=0, timed=()):
        self.usual, self.extra, self.timed = usual, extra, timed
        self.sampled_at, self.ticks = time.monotonic(), processor_ticks()

    def is_timed(self, unit):
        return unit[0].id().startswith(self.timed)

    def may_start(self, unit, running):
        """`running` are the units that have a process."""
        if len(running) < self.usual:
            return True
        if len(running) >= self.usual + self.extra or any(map(self.is_timed, [unit, *running])):
            return False
        return self.sample_shows_spare_time()

    def sample_shows_spare_time(self):
        """Ends the current sample if it is long enough. Each sample permits at most one start."""
        if time.monotonic() - self.sampled_at < self.SAMPLE_S:
            return False
        earlier, self.ticks, self.sampled_at = self.ticks, processor_ticks(), time.monotonic()
        idle, spare, total = (now - before for now, before in zip(self.ticks, earlier, strict=False))
        return idle > self.IDLE_SHARE * total or spare > self.SPARE_SHARE * total


def processor_ticks():
    """Returns the idle time, the spare time and the whole time of the processors that this process may use, or zeros.

    The simulators and the linters have a low priority, and yield to a test. So their time is spare like idle time, unless the tests have a low
    priority themselves."""
    try:
        with open("/proc/stat") as f:
            usable = {"cpu%d" % number for number in os.sched_getaffinity(0)}
            rows = [[int(word) for word in line.split()[1:9]] for line in f if line.split()[0] in usable]
    except OSError:
        return 0, 0, 0
    idle = sum(row[IDLE] + row[IOWAIT] for row in rows)
    yielding = 0 if os.nice(0) > 0 else sum(row[NICE] for row in rows)
    return idle, idle + yielding, sum(map(sum, rows))


def units(tests):
    """Returns lists of tests, each of which needs one process. Long lists come first."""
    together = collections.defaultdict(list)
    for test in tests:
        alone = type(test).setUpClass.__func__ is unittest.TestCase.setUpClass.__func__
        together[test.id() if alone else type(test)].append(test)
    return sorted(together.values(), key=len, reverse=True)


def run(tests, jobs, run_unit):
    """Runs the tests in parallel processes, as many as `jobs` allows. run_unit(tests) runs some of them and prints TAP to standard output.

    Prints one TAP report, which ends with the command that repeats each failure. Returns the numbers of passed, failed and skipped tests."""
    print("1..%d" % len(tests), flush=True)
    count, running, failures = collections.Counter(), {}, []
    waiting = sorted(units(tests), key=jobs.is_timed, reverse=True)
    gc.freeze()  # keeps the memory shared between all processes
    gc.set_threshold(100_000)  # the collector would otherwise run very often while a test builds a large tree or history
    os.environ["E2E_SHARED"] = tempfile.mkdtemp(prefix="pseudo-cluster-e2e-shared-")
    try:
        while waiting or running:
            while waiting and jobs.may_start(waiting[0], [unit for unit, _, _ in running.values()]):
                unit, out = waiting.pop(0), tempfile.TemporaryFile("w+", errors="replace")
                running[start(unit, out, run_unit)] = unit, out, time.monotonic()
            pid, status, used = os.wait4(-1, os.WNOHANG if waiting and jobs.extra else 0)
            if pid in running:
                failures += report(*running.pop(pid), status, used, count)
            elif not pid:
                time.sleep(POLL_S)
    finally:
        for pid in running:
            os.kill(pid, signal.SIGTERM)
        shutil.rmtree(os.environ.pop("E2E_SHARED"), ignore_errors=True)
    for name in dict.fromkeys(failures):
        print("# repeat: %s %s" % (os.path.relpath(sys.argv[0]), name))
    return count["passed"], count["failed"], count["skipped"]


def fill_once(folder, name, fill):
    """Adds the files that fill(folder) creates. Within run(), only the first caller runs fill(), and the others get copies."""
    shared = os.environ.get("E2E_SHARED")
    if not shared:
        fill(folder)
        return
    made = os.path.join(shared, name)
    with open(made + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.isdir(made):
            draft = tempfile.mkdtemp(dir=shared)
            fill(draft)
            os.rename(draft, made)
    shutil.copytree(made, folder, dirs_exist_ok=True)


def report(unit, out, began, status, used, count):
    """Prints the output of one process of tests, with test numbers of the whole run. Returns the names of the failed tests."""
    with out:
        out.seek(0)
        lines = out.read().splitlines()
    seen, failures = 0, []
    for line in lines:
        match = LINE.match(line)
        if match:
            seen += 1
            verdict = "skipped" if " # SKIP" in line else "passed" if match[1] == "ok" else "failed"
            count[verdict] += 1
            line = "%s %d - %s" % (match[1], sum(count.values()), match[2])
            if len(unit) == 1:
                line += " (%.2f s of processor time)" % (used.ru_utime + used.ru_stime) if verdict != "skipped" else ""
            if verdict == "failed":
                failures.append(match[2].split()[0])
        print(line)
    if len(unit) > 1:
        print("# %s: %.2f s of processor time" % (unit[0].id().rpartition(".")[0], used.ru_utime + used.ru_stime))
    if os.waitstatus_to_exitcode(status) not in (0, FAILED) or not seen:
        count["failed"] += 1
        failures.append(unit[0].id() if len(unit) == 1 else unit[0].id().rpartition(".")[0])
        print("not ok %d - %s: its process ended with status %d after %.0f s" % (
            sum(count.values()), unit[0].id(), os.waitstatus_to_exitcode(status), time.monotonic() - began))
        print("".join("# %s\n" % line for line in lines[-100:]), end="")
    sys.stdout.flush()
    return failures


def start(unit, out, run_unit):
    """Starts a guard, which starts the process that runs these tests. Returns the guard's process id."""
    pid = os.fork()
    if pid:
        return pid
    status = 1
    try:
        adopt_orphans()
        status = guard(unit, out, run_unit)
    finally:
        os._exit(status)


def adopt_orphans():
    """Makes orphaned processes children of this process, which ends with its parent. This works only on Linux."""
    with contextlib.suppress(OSError, AttributeError):
        libc = ctypes.CDLL(None)
        libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0)


def guard(unit, out, run_unit):
    """Runs these tests in a child, and waits for all processes that it has started. Returns the child's exit status."""
    child = os.fork()
    if child == 0:
        work(unit, out, run_unit)

    def end(*_):
        os.kill(child, signal.SIGKILL)
        end_rest(0)
        os._exit(1)
    signal.signal(signal.SIGTERM, end)
    pid = 0
    while pid != child:
        pid, status = os.wait()
    for left in end_rest(LEFT_ALONE):
        os.write(out.fileno(), ("# still running after the test: %s\n" % left).encode())
    return abs(os.waitstatus_to_exitcode(status))


def end_rest(patience):
    """Waits for the children that this process has adopted. Returns the command lines of those that it had to end."""
    deadline, ended = time.monotonic() + patience, []
    while True:
        try:
            if os.waitpid(-1, os.WNOHANG)[0]:
                continue
        except ChildProcessError:
            return ended
        if time.monotonic() >= deadline:
            with open("/proc/self/task/%d/children" % os.getpid()) as f:
                for pid in f.read().split():
                    with contextlib.suppress(OSError), open("/proc/%s/cmdline" % pid) as line:
                        ended.append(line.read().replace("\0", " "))
                        os.kill(int(pid), signal.SIGKILL)
        time.sleep(0.005)


def limit_time():
    """Ends this process if the next test, or the preparation of a class, takes too long."""
    faulthandler.dump_traceback_later(LIMIT, exit=True)


def work(unit, out, run_unit):
    """The process that runs the tests."""
    status = 1
    try:
        for stream in (1, 2):
            os.dup2(out.fileno(), stream)
        limit_time()
        ensemble.ports.next = random.SystemRandom().randrange(ensemble.Ports.FIRST, ensemble.Ports.LAST)
        status = run_unit(unit)
        atexit._run_exitfuncs()
        sys.stdout.flush()
    finally:
        os._exit(status)
