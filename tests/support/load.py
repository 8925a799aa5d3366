"""Write loads that record the responses of the servers, and the check of these records.

There are two kinds of writers: KazooWriter, a thread with kazoo's client, and CWriter, a process with the Apache C client (cload).
Both do the same operations below one root. check() writes their records and the final content of a server as a history
(docs/tools/history.md), which `pseudo-cluster torture --judge` checks."""
import collections
import json
import subprocess
import tempfile
import threading
import time

import ensemble
import wire
from ensemble import DEADLINE, wait_for
from harness import UNKNOWN, end_kazoo, kazoo_client
from kazoo.exceptions import NoNodeError


def has_c_client():
    """Returns False if cload was not built because the Apache C client is missing."""
    try:
        return bool(ensemble.program("cload"))
    except ensemble.NotAvailable:
        return False


def need_c_client(case):
    """Skips the test without the C client."""
    if not has_c_client():
        case.skipTest("there is no cload: the Apache C client's library is missing or too old")


ERRORS = {wire.NO_NODE: "NONODE", wire.NODE_EXISTS: "NODEEXISTS"}


class Record:
    """The requests of a writer and their responses. `acked` is the number of acknowledged operations."""

    def __init__(self):
        self.acked = self.unanswered = 0
        self.sessions = []    # ids of the sessions, one for each connection
        self.held = []        # ephemerals of this writer, which are not part of the history
        self.operations = []

    def take(self, asked, ended, result, op, path, value=None, stat=None, made=None, mode=None):
        """Adds an operation. Times are in ns of the monotonic clock: `asked` before it was sent, `ended` after its reply."""
        self.acked += result == "ok"
        self.unanswered += result == "unknown"
        ask = {"op": op, "path": path}
        answer = {"result": result}
        if op != "delete":
            ask["value"] = value
        if mode:
            ask["mode"] = mode
        if result == "ok" and op != "delete":
            answer.update(stat=list(stat), zxid=stat[1])  # the zxid of a write is that of its reply
        if made and result == "ok":
            answer["made"] = made
        self.operations.append((asked, ended, ask, answer))


class KazooWriter:
    """A thread that writes one operation after the other, without retries. It writes slowly while may_rest() is true."""

    PAUSE_AT_REST = 0.05

    def __init__(self, hosts, root, name, pause=0.002, may_rest=lambda: False):
        self.hosts, self.root, self.name, self.pause, self.may_rest = hosts, root, name, pause, may_rest
        self.record = Record()
        self.stopping = threading.Event()
        self.error = None
        self.thread = threading.Thread(target=self.run, daemon=True)

    def start(self):
        self.zk = kazoo_client(self.hosts, timeout=10.0)
        self.register = "%s/reg-%s" % (self.root, self.name)
        alive = "%s/alive-%s" % (self.root, self.name)
        self.write("create", self.register, self.name)
        self.zk.create(alive, ephemeral=True)
        self.record.held.append(alive)
        self.record.sessions.append(self.zk.client_id[0])
        self.thread.start()
        return self

    def run(self):
        n = 0
        try:
            while not self.stopping.wait(self.PAUSE_AT_REST if self.may_rest() else self.pause):
                self.step(n)
                n += 1
        except BaseException as e:
            self.error = e

    def step(self, n):
        kind = ("create", "set", "sequential", "delete")[n % 4]
        token = "%s-%d" % (self.name, n)
        if kind == "create":
            self.write(kind, "%s/node-%s" % (self.root, token), token)
        elif kind == "set":
            self.write(kind, self.register, token)
        elif kind == "sequential":
            self.write("create", self.root + "/seq/s-", token, kind)
        elif n % 8 == 7:
            self.write(kind, "%s/node-%s-%d" % (self.root, self.name, n - 3))

    def write(self, op, path, value=None, mode=None):
        stat = made = None
        asked = time.monotonic_ns()
        try:
            if op == "create":
                made, stat = self.zk.create(path, value.encode(), sequence=mode is not None, include_data=True)
            elif op == "set":
                stat = self.zk.set(path, value.encode())
            else:
                self.zk.delete(path)
            result = "ok"
        except UNKNOWN:
            result = "unknown"
        except NoNodeError:
            result = "NONODE"
        self.record.take(asked, time.monotonic_ns(), result, op, path, value, stat, made, mode)

    def acked(self):
        if self.error:
            raise AssertionError("writer %s: %r" % (self.name, self.error))
        return self.record.acked

    def stop(self):
        """Stops writing. The session stays open until end()."""
        self.stopping.set()
        self.thread.join()
        self.acked()
        return self.record

    def end(self):
        self.stopping.set()
        end_kazoo(self.zk)


def start_writer(case, ens, root):
    """Starts a KazooWriter below a new znode, which ends with the test at the latest. Returns it."""
    c = case.conn(ens[1].address)
    c.create(root)
    c.create(root + "/seq")
    writer = KazooWriter(ens.hosts, root, "w")
    case.addCleanup(writer.end)
    return writer.start()


class CProcess:
    """A cload process, whose output a thread reads."""

    def __init__(self, *args):
        # The library's messages go to a file, because a full pipe without a reader would block the process.
        self.complaints = tempfile.TemporaryFile("w+", errors="replace")
        self.process = subprocess.Popen(ensemble.with_parent([ensemble.program("cload")] + [str(a) for a in args]),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.complaints, text=True)
        self.lines = collections.deque()
        self.ended = None
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.line(line.rstrip("\n"))

    def line(self, line):
        self.lines.append(line)

    def wait_line(self, prefix):
        """Waits for a line that begins with this prefix, and returns it."""
        return wait_for("cload to say '%s'" % prefix, lambda: next((x for x in list(self.lines) if x.startswith(prefix)), None))

    def finish(self):
        """Lets the process end normally, and returns its exit status."""
        try:
            self.process.stdin.close()
            status = self.process.wait(DEADLINE)
            self.reader.join(DEADLINE)
            return status
        except subprocess.TimeoutExpired:
            raise ensemble.Timeout("cload did not end; last lines: %r" % list(self.lines)[-5:])

    def kill(self):
        self.process.kill()
        self.process.wait()

    def end(self):
        self.kill()
        self.reader.join()
        for f in (self.process.stdin, self.process.stdout, self.complaints):
            try:
                f.close()
            except OSError:
                pass


class CWriter(CProcess):
    """A writer that runs cload in write mode. stop() closes its session, which deletes its ephemerals."""

    def __init__(self, hosts, root, name, rate=300):
        self.name = name
        self.record = Record()
        super().__init__("write", hosts, root, name, rate)

    def start(self):
        self.wait_line("held")
        return self

    def line(self, line):
        words = line.split(" ")
        r = self.record
        if words[0] == "did":
            rc, asked, ended = (int(w) for w in words[1:4])
            op, path, value, made = (None if w == "-" else w for w in words[4:8])
            result = {0: "ok", 1: "unknown"}.get(rc) or ERRORS.get(rc, "SYSTEMERROR")
            r.take(asked, ended, result, "create" if op == "sequential" else op, path, value, [int(w) for w in words[8:]],
                   made, op if op == "sequential" else None)
        elif words[0] == "session":
            r.sessions.append(int(words[1]))
        elif words[0] == "held":
            r.held.append(words[1])
        self.lines.append(line)

    def acked(self):
        if self.process.poll() is not None and self.process.returncode != 0:
            raise AssertionError("cload ended with %d: %s" % (self.process.returncode, list(self.lines)[-3:]))
        return self.record.acked

    def stop(self):
        status = self.finish()
        assert status == 0, "cload ended with %d: %s" % (status, list(self.lines)[-3:])
        assert self.lines[-1].startswith("end "), self.lines[-1]
        return self.record


def history(tree, root, records):
    """Yields the lines of a history with all records, and with the content of one server below root."""
    yield {"history": 1, "root": root, "complete": True}
    for n, _ in enumerate(records):
        yield {"connected": n, "id": n + 1}  # ephemerals are not recorded, so the ids of other sessions are not needed
    events = []
    for session, r in enumerate(records):
        for asked, ended, ask, answer in r.operations:
            events += [(asked, 0, session, ask, answer), (ended, 1, session, ask, answer)]
    numbers = {}
    for at, is_answer, session, ask, answer in sorted(events, key=lambda e: e[:2]):
        if is_answer:
            yield dict(answer=numbers[id(ask)], us=at // 1000, **answer)
        else:
            numbers[id(ask)] = len(numbers)
            yield dict(ask=numbers[id(ask)], session=session, us=at // 1000, **ask)
    for path, (data, stat) in sorted(tree.items()):
        if path.startswith(tuple(root + "/" + name for name in ("node-", "reg-", "seq/"))):
            yield {"tree": 1, "path": path, "value": data.decode(), "stat": list(stat)}
    yield {"end": True}


def judge(lines):
    """Returns the violations in a history as `rule: text`. A history that is rejected is an error of the test."""
    with tempfile.NamedTemporaryFile("w", suffix=".jsonl") as f:
        f.writelines(json.dumps(line) + "\n" for line in lines)
        f.flush()
        done = subprocess.run([ensemble.program("pseudo-cluster"), "torture", "--judge", f.name, "--json"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
        report = json.loads(done.stdout)
        assert report["verdict"] != "none", report["why"]
        assert done.returncode == (report["verdict"] == "violated"), done
    return ["%s: %s" % (v["rule"], v["text"]) for v in report["violations"]]


def check(tree, root, records):
    """Compares the records with the content of one server below root. Returns a list of violations."""
    return judge(history(tree, root, records))
