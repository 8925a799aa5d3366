"""Ensembles with members of both zkserver and Apache ZooKeeper, and functions to inspect them: the leader, the content of each member
(data, ACL and Stat of every znode), and problems in Apache's logs.

An ensemble is written as a word: in "ooa", the members 1 and 2 are zkserver, and 3 is Apache; p is Apache of the previous release; a capital letter is an observer."""
import functools
import os
import pathlib
import re
import select
import unittest

import ensemble
import harness
import wire
from ensemble import wait_for
from kazoo.security import ACL, Id

LETTERS = {"o": "ours", "a": "apache", "p": "apache"}
CREATOR_ALL = ACL(31, Id("auth", ""))
# The interval in which Apache checks for empty containers, which zoo.cfg cannot set.
PROPERTIES = ("znode.container.checkIntervalMs=300",)
# Without its two pools of worker threads, Apache needs less processor time for a request. Its quorum protocol stays the same.
NO_WORKERS = ("zookeeper.nio.numWorkerThreads=0", "zookeeper.commitProcessor.numWorkerThreads=0")
OPTIONS = {"znode.container.checkIntervalMs": 300, "preAllocSize": 1024}

# Texts that must never be in Apache's log, in a line or its stack trace, whatever happens to the ensemble.
NEVER = re.compile(r"NullPointer|ClassCast|IndexOutOfBounds|BufferUnderflow|IllegalArgument|IllegalState|Unreasonable|Error while"
                   r"|[Dd]igests? (?:are|do|mis)|[Mm]ismatch|not matching|Severe|unsupported|unrecoverable|OutOfMemory"
                   r"|Follower is ahead|Exiting JVM|NumberFormat|UTFDataFormat")
# Texts that Apache ZooKeeper also logs in an ensemble without zkserver after a member was killed. Threads of a follower or observer use the
# connection to the leader that was just closed. A follower of an Apache leader that gets a COMMIT before UPTODATE retries, logs some
# transactions twice, and misses their digests when it reads the log at its next start.
OWN_FAULTS = re.compile(r'"this.learner.sock" is null|Severe unrecoverable error, from thread : (?:Follower|Observer)RequestProcessor:\d+\n'
                        r'java.net.SocketException: (?:Socket closed|Broken pipe|Connection reset|Connection or outbound has closed)')
OWN_FAULTS_UNDER_APACHE = re.compile(r'"pif" is null|\[main\] (?:WARN|ERROR) .*[Dd]igest')
# A race in Apache ZooKeeper: a client resumes its session while the learner loses its leader. NIOServerCnxn.readConnectRequest() has seen a
# running server, and QuorumPeer.run() then sets the learner to null without a common lock. Before Java 15, the exception has no message.
LEARNER_RACE = re.compile(r'NullPointerException(?:: .*getLearner\(\)" is null)?\n\tat \S+\.LearnerZooKeeperServer\.revalidateSession\(')
# Another race, in 3.10: a learner that leaves its leader applies the rest of its log without waiting for its CommitProcessor. If that thread
# has applied a transaction but not yet cached it, the main thread sees a gap, and the JVM exits with 0.
SHUTDOWN_RACE = re.compile(r"IllegalStateException: Committed proposal cached out of order.*\n(?:\tat .*\n)+?\tat \S+\.fastForwardDataBase\(.*\n"
                           r"\tat \S+\.ZooKeeperServer\.shutdown\(")
# A true gap in the leader's proposals causes one of these entries first.
TRUE_GAP = re.compile(r"Got zxid 0x\w+ expected 0x(?!1\b)|^\d+ \[(?!QuorumPeer).* ERROR .*cached out of order", re.M)
# Warnings that Apache ZooKeeper also logs in an ensemble without zkserver and without faults.
EVERYDAY = re.compile(r"NIOServerCnxn - (?:Unexpected exception|Close of session|CancelledKeyException)|expected 0x|Either no config or no quorum|not recommended"
                      r"|Incorrect password|is not set|maxClientCnxns|fsync-ing the write ahead log"
                      r"|NIOServerCnxnFactory - Ignoring unexpected runtime exception\njava.nio.channels.CancelledKeyException")

def apache():
    """Returns the release of the Apache members as text."""
    release = ensemble.apache_release()
    return "of the system's package" if release == "system" else release


def loses_its_log():
    """Returns whether followers of this release lose the end of their log when they lose the leader (ZOOKEEPER-4712): up to 3.9.2, and all
    of 3.8."""
    return not re.match(r"3\.9\.([3-9]|\d\d)|3\.\d\d", ensemble.apache_release())


def need_apache():
    """Skips the test, or in setUpClass() all tests of a class, if Apache ZooKeeper cannot run."""
    try:
        ensemble.apache_command("zoo.cfg")
    except ensemble.NotAvailable as e:
        raise unittest.SkipTest("%s (Debian: zookeeper, default-jre-headless)" % e) from e


class LearnerRace(AssertionError):
    """The only problem in Apache's logs is LEARNER_RACE."""


class Mixed(ensemble.Ensemble):
    """An ensemble with the members of `word`."""

    def __init__(self, word, options=None, properties=()):
        word_of = word.rstrip("OAP")
        assert word_of.islower(), "observers come last: %s" % word
        super().__init__(len(word_of), quorum=True, observers=len(word) - len(word_of),
                         options=dict(OPTIONS, **(options or {})), engines=[LETTERS[c.lower()] for c in word],
                         properties=PROPERTIES + NO_WORKERS + properties)
        for m, letter in zip(self.members, word.lower()):
            m.release = ensemble.PREVIOUS if letter == "p" else None
        self.word = word
        self.marks = {}

    def of(self, engine):
        return [m for m in self.members if m.engine == engine]

    def voters(self):
        return [m for m in self.members if not m.observer]

    def start_led_by(self, first):
        """Starts an empty ensemble with `first` as its leader: first this member with the lowest other ones that it needs for a majority,
        then the rest."""
        needed = len(self.voters()) // 2
        assert first.sid > needed, "%s cannot win an election on an empty ensemble" % first
        first.start()
        for m in self.voters()[:needed]:
            m.start()
        self.wait_serving()
        assert first.mode() == "leader", "%s leads, not %s" % (self.leader(), first)
        return self.start()

    # the logs

    def mark(self):
        """Starts the part of the logs that log_since() and complaints() read."""
        for m in self.members:
            self.marks[m] = os.path.getsize(m.log) if os.path.exists(m.log) else 0

    def log_since(self, m):
        with open(m.log, errors="replace") as f:
            f.seek(self.marks.get(m, 0))
            return f.read()

    def entries(self, m):
        """Yields the entries of Apache's log since mark(), each with its stack trace as one string."""
        entry = []
        for line in self.log_since(m).splitlines():
            if re.match(r"\d+ \[", line) and entry:
                yield "\n".join(entry)
                entry = []
            entry.append(line)
        if entry:
            yield "\n".join(entry)

    def victims_of_shutdown_race(self):
        logs = {m: pathlib.Path(m.log).read_text(errors="replace") for m in self.of("apache") if os.path.exists(m.log)}
        return [m for m, log in logs.items() if SHUTDOWN_RACE.search(log) and not TRUE_GAP.search(log)]

    def complaints(self, calm=False):
        """Returns the problems in the logs of Apache's members since mark(). If calm is true, no member was killed, so that other warnings,
        for example about lost connections, count as well."""
        found = []
        for m in self.of("apache"):
            for entry in self.entries(m):
                warning = re.search(r" (?:WARN|ERROR) ", entry)
                if not calm and (OWN_FAULTS.search(entry) or (OWN_FAULTS_UNDER_APACHE.search(entry)
                                                              and len(self.of("apache")) > 1)):
                    continue
                if NEVER.search(entry) or (calm and warning and not EVERYDAY.search(entry)):
                    found.append("%s: %.1500s" % (m, entry))
        return found


def mismatches(ens):
    """Returns, for each running member, the number of transactions after which the tree's digest was wrong."""
    found = {m: re.search(r"^zk_digest_mismatches_count\t(\d+)$", m.word("mntr") or "", re.M)
             for m in ens.members if m.running() and not m.paused}
    return {m: int(match.group(1)) for m, match in found.items()}


def on_disk(member, piece):
    """Returns whether a member's log files contain these bytes, committed or not."""
    for folder, _, names in os.walk(member.folder):
        for name in names:
            if name.startswith("log."):
                with open(os.path.join(folder, name), "rb") as f:
                    if piece in f.read():
                        return True
    return False


class Patient(wire.Conn):
    """Sends pings while it waits, like other clients: Apache ZooKeeper 3.8.0 may not answer a read until the next request arrives
    (ZOOKEEPER-4537)."""

    PINGS_MOST = 15

    def fill(self, n):
        for _ in range(self.PINGS_MOST):
            if len(self.pending) >= n or select.select([self.sock], [], [], 1)[0]:
                break
            self.send(wire.PING, xid=wire.PING_XID)
        super().fill(n)

    def reply(self):
        while True:
            reply = super().reply()
            if reply.xid != wire.PING_XID:
                return reply


def read_all(address, auth=(), root="/", skip=("/zookeeper",), window=64):
    """Returns root and all znodes below it on this server after a sync: {path: (data, stat, acl)}. `auth` are digests ("user:password") for
    restricted znodes."""
    tree = {}
    with Patient(address) as c:
        c.connect(timeout=30000)
        for digest in auth:
            c.ok(wire.AUTH, wire.i(0) + wire.buf("digest") + wire.buf(digest), xid=wire.AUTH_XID)
        c.sync(root)
        wave = [root]
        while wave:
            found = []
            for at in range(0, len(wave), window):
                found += read_batch(c, wave[at:at + window], tree)
            wave = [p for p in found if p not in skip]
        c.close_session()
    return tree


def brief(znode):
    """Returns data, Stat and ACL of a znode as text, with long data shortened."""
    return znode and "%.80r %s %s" % znode


def read_batch(c, batch, tree):
    """Reads these paths into tree, and returns the paths of their children."""
    found = []
    # Each request is expensive for a JVM, so one multi reads the data and children. A multi cannot read ACLs.
    reads = wire.multi(*((op, wire.watched(path)) for path in batch for op in (wire.GET, wire.CHILDREN)))
    c.send_batch([(wire.MULTI_READ, reads), *((wire.GET_ACL, wire.buf(path)) for path in batch)])
    reply = c.reply()
    assert not reply.err, (batch, reply)
    results = wire.read_multi(reply.body)
    assert len(results) == 2 * len(batch), (batch, results)
    for path, (_, data_err, data), (_, names_err, names) in zip(batch, results[::2], results[1::2]):
        acls = c.reply()
        errors = data_err, names_err, acls.err
        if wire.NO_NODE in errors:
            continue
        assert not any(errors), (path, errors)
        tree[path] = (*data, sorted(wire.Reader(acls.body).acls()))
        found += [(path if path != "/" else "") + "/" + n for n in names]
    return found


@harness.peers
class MixedCase(harness.Case):
    """Base class for tests of mixed ensembles: at the end the trees must be equal, and the logs without problems."""

    AUTH = ("interop:secret", "other:secret")

    def __init__(self, name="runTest"):
        super().__init__(name)
        self.started = []
        if name.startswith("test"):
            test = getattr(self, name)
            setattr(self, name, functools.wraps(test)(lambda: self.despite_races(test)))

    def setUp(self):
        need_apache()

    def despite_races(self, test):
        """Runs the test, and repeats it once if Apache's log shows LEARNER_RACE or SHUTDOWN_RACE. There is no third attempt."""
        failure = None
        try:
            test()
        except Exception as e:
            failure = e
        victims = [m for ens in self.started for m in ens.victims_of_shutdown_race()]
        if victims or isinstance(failure, LearnerRace):
            print("# %s: Apache ZooKeeper has hit its own race in %s; the test is repeated once"
                  % (self.id(), "shutdown()" if victims else "revalidateSession()"), flush=True)
            for m in victims:
                m.kill()
            self.doCleanups()
            self.setUp()
            test()
        elif failure:
            raise failure

    def mixed(self, word, first=None, options=None, properties=()):
        """Starts an ensemble with the sid `first` as its leader. `properties` are further ones of the JVMs."""
        ens = Mixed(word, options, properties)
        self.started.append(ens)
        self.addCleanup(ens.close)
        if first:
            ens.start_led_by(ens[first])
        else:
            ens.start()
        return ens

    def assert_equal_trees(self, ens, root="/"):
        """Checks that all running members have the same znodes with the same data, Stat and ACL. Returns the tree."""
        members = [m for m in ens.members if m.running() and not m.paused]
        first = members[0]
        tree = read_all(first.address, self.AUTH, root)
        for m in members[1:]:
            other = read_all(m.address, self.AUTH, root)
            paths = [p for p in sorted(set(tree) | set(other)) if tree.get(p) != other.get(p)]
            shown = "".join("\n  %s:\n    %s=%.600s\n    %s=%.600s" % (p, first, brief(tree.get(p)), m, brief(other.get(p))) for p in paths[:5])
            self.assertFalse(paths, "%s (%s) and %s (%s) differ in %d of %d znodes:%s"
                             % (first, first.engine, m, m.engine, len(paths), len(tree), shown))
        return tree

    def assert_all_serve(self, ens, first):
        """Checks that a new ensemble with the leader `first` serves writes and reads through each member, without any warning."""
        self.assertEqual(ens.leader().sid, first)
        ens.mark()
        conns = self.conns(ens)
        root = conns[ens[1]].create(self.fresh())
        for n in range(60):
            m = ens.members[n % len(ens.members)]
            self.sync(m, conns[m])
            conns[m].create("%s/from-%d-%d" % (root, m.sid, n), b"%d" % n)
        for m, c in conns.items():
            self.sync(m, c)
            self.assertEqual(len(c.children(root)), 60)
        self.assert_equal_trees(ens)
        for c in conns.values():
            c.close_session()
        self.assert_equal_trees(ens)
        self.assert_quiet(ens, calm=True)

    def assert_quiet(self, ens, calm=False):
        """Checks Apache's logs since mark() for problems, and that each tree matches its digest. A killed Apache member may report a wrong
        digest of its own (see OWN_FAULTS_UNDER_APACHE)."""
        self.assertEqual({m: n for m, n in mismatches(ens).items() if n and (calm or m.engine == "ours")}, {})
        complaints = ens.complaints(calm)
        if complaints and all(map(LEARNER_RACE.search, complaints)):
            raise LearnerRace(complaints[0])
        self.assertEqual(complaints, [])

    def conns(self, ens, **kw):
        """Returns a connection to each member, as {member: Conn}."""
        return {m: self.conn(m.address, **dict(dict(timeout=20000), **kw)) for m in ens.members if m.running()}

    def sync(self, m, c):
        """Sends a sync. An Apache member may miss the commit until the next request arrives, so another one is sent."""
        if m.engine != "apache":
            c.sync()
            return
        patience, waits = 3, c.sock.gettimeout()
        xids = [c.send(wire.SYNC, wire.buf("/"))]
        c.sock.settimeout(patience)
        try:
            replies = [c.reply()]
        except AssertionError as e:
            if not str(e).startswith("no answer"):
                raise
            c.sock.settimeout(waits)
            xids.append(c.send(wire.SYNC, wire.buf("/")))
            replies = [c.reply(), c.reply()]
        c.sock.settimeout(waits)
        self.assertEqual([(r.xid, r.err) for r in replies], [(x, 0) for x in xids])

    def auth(self, c, digest):
        c.ok(wire.AUTH, wire.i(0) + wire.buf("digest") + wire.buf(digest), xid=wire.AUTH_XID)
        return c
