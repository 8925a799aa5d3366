"""One of the two sides: it runs servers of one engine, executes a sequence on them, and records a transcript of the responses.

After each step, every connection sends one more request (a ping for a single server, otherwise a sync, which waits for the leader's
transactions), so that events and closed connections have a definite place in the transcript."""
import base64
import contextlib
import hashlib
import json
import os
import socket
import struct
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "support"))

import diff_look  # noqa: E402
import ensemble  # noqa: E402
import wire  # noqa: E402
from diff_steps import OPEN, Names, encode, show_event, show_reply, options_of, zxid as zxid_of  # noqa: E402

SILENCE = 4.0 * max(1, ensemble.DEADLINE / 30)  # seconds without a response that count as no response
PATIENCE = 60.0  # for connections of this program, which always get a response
SUPER = "super:secret"
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(SUPER.encode()).digest()).decode()
KEPT = ("/", "/zookeeper", "/zookeeper/quota")
RESERVED = ("/zookeeper", "/zookeeper/quota", "/zookeeper/config")
BARRIER_XID = 1000000
# Disables periodic tasks, and sets session timeouts that exceed the duration of a sequence on a busy machine.
OPTIONS = {"tickTime": 1000, "initLimit": 20, "syncLimit": 20, "minSessionTimeout": 600000, "maxSessionTimeout": 1200000,
           "forceSync": "no", "preAllocSize": 1024, "snapCount": 1000000,
           "DigestAuthenticationProvider.superDigest": SUPER_DIGEST, "4lw.commands.whitelist": "*",
           "admin.enableServer": "true", "admin.serverAddress": "127.0.0.1"}
CONTAINER_CHECK = "znode.container.checkIntervalMs"
PROPERTIES = (CONTAINER_CHECK, "jute.maxbuffer", "readonlymode.enabled")


class Broken(Exception):
    """The servers are not usable any more."""


class Gone(Broken):
    """The server closed the connection."""


class Silent(Broken):
    """There was no response within the time limit."""


class Conn:
    """A connection of a sequence, identified by its label."""

    def __init__(self, label, member):
        self.label, self.member = label, member
        self.sock = socket.create_connection(member.address, timeout=SILENCE)
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.pending = b""
        self.xid = label * 100000
        self.barriers = 0
        self.session = self.passwd = None
        self.since = 0
        self.deaf = False
        self.quiet = False  # no requests are sent except those of the steps
        self.nudge = None

    def send(self, data):
        try:
            self.sock.sendall(data)
        except socket.timeout:
            raise Silent()
        except OSError:
            raise Gone()  # after processing the data that it sent before

    def frame(self):
        while True:
            if len(self.pending) >= 4:
                n = struct.unpack(">i", self.pending[:4])[0]
                if not 0 <= n <= 64 << 20:
                    raise Gone("a frame of %d bytes" % n)
                if len(self.pending) >= 4 + n:
                    frame, self.pending = self.pending[4:4 + n], self.pending[4 + n:]
                    return frame
            piece = self.receive()
            if not piece:
                raise Gone("with %d bytes of a frame" % len(self.pending) if self.pending else "")
            self.pending += piece

    def receive(self):
        """Reads more bytes; returns none at the end of the connection."""
        end = time.monotonic() + (PATIENCE if self.label in (7, 9) else SILENCE)
        while True:
            self.sock.settimeout(0.5)
            try:
                return self.sock.recv(262144)
            except socket.timeout:
                if time.monotonic() >= end:
                    raise Silent()
                if self.nudge:
                    self.nudge(self.member)
            except OSError:
                return b""
            finally:
                self.sock.settimeout(SILENCE)

    def close(self):
        """Closes the connection, and waits until the server has closed its end. Apache does that last, after it has removed the
        connection's watches and its entry in the table of sessions. A session that reconnects earlier can lose its new entry."""
        with self.sock, contextlib.suppress(OSError):
            self.sock.shutdown(socket.SHUT_WR)
            while self.sock.recv(262144):
                pass

    def next_xid(self):
        self.xid += 1
        return self.xid


class Side:
    """The servers of one engine."""

    def __init__(self, engine, n, options=None):
        self.engine, self.n = engine, n
        options = dict(OPTIONS, **(options or {}))
        # Settings that zoo.cfg cannot contain in Apache.
        options.setdefault(CONTAINER_CHECK, 100000000)
        properties = ["file.encoding=UTF-8"]
        if engine == "apache":
            properties += ["%s=%s" % (k, options.pop(k)) for k in PROPERTIES if k in options]
        self.ens = ensemble.Ensemble(n, options=options, engines=[engine] * n, properties=properties)
        for m in self.ens.members:
            m.admin_port = ensemble.ports.take()
            with open(m.cfg, "a") as f:
                f.write("admin.serverPort=%d\n" % m.admin_port)
            m.start()
        self.admin = None
        self.own = {}  # one connection to each member of an ensemble
        self.own_packets = {m: [0, 0, 0] for m in self.ens.members}  # packets to and from each member that are not part of the steps, and
                                                                     # bytes to it
        self.dirty = False  # the servers have a state that the next sequence must not get
        self.conns, self.lines = {}, []

    def ready(self):
        self.ens.wait_serving()
        leader = self.ens.leader()
        self.members = [m for m in self.ens.members if m is not leader] + [leader]
        return self

    def close(self):
        if self.admin:
            self.admin.sock.close()
        self.ens.close()

    # -- the tree before a sequence

    def admin_call(self, op, *args):
        xid, _, payload = encode([op, *args], self.admin.next_xid(), 0)
        self.admin.send(wire.i(len(payload)) + payload)
        frame = self.admin.frame()
        got, z, err = struct.unpack_from(">iqi", frame)
        assert got == xid, (op, args, frame)
        return z, err, wire.Reader(frame[16:])

    def admin_connect(self):
        self.admin = self.watched(wire_conn(Conn(9, self.members[-1]), timeout=900000))
        assert self.admin_call("auth", "digest", SUPER)[1] == 0

    def wipe(self):
        """Deletes everything that a new server does not have."""
        wave, found = ["/"], []
        while wave:
            nxt = []
            for path in wave:
                _, err, r = self.admin_call("getChildren", path)
                names = r.strs() if err == 0 else []
                nxt += [(path if path != "/" else "") + "/" + name for name in names]
            found += [p for p in nxt if p not in RESERVED]
            wave = nxt
        for path in reversed(found):
            self.admin_call("delete", path)
        for path in KEPT:
            for op, *args in (("setACL", OPEN), ("setData", "")):
                assert self.admin_call(op, path, *args)[1] == 0

    def counts(self, path):
        """Returns the counters of a znode that exists in all sequences: created children, version, ACL version."""
        _, err, r = self.admin_call("exists", path)
        assert err == 0, (path, err)
        s = r.stat()
        return (s.cversion + s.num_children) // 2, s.version, s.aversion

    def count_up(self, path, counts):
        """Increases the counters of a znode to these values."""
        made, version, aversion = self.counts(path)
        child = (path if path != "/" else "") + "/counted"
        for _ in range(counts[0] - made):
            assert self.admin_call("create", child)[1] == 0
            assert self.admin_call("delete", child)[1] == 0
        for _ in range(counts[1] - version):
            assert self.admin_call("setData", path, "")[1] == 0
        for _ in range(counts[2] - aversion):
            assert self.admin_call("setACL", path, OPEN)[1] == 0

    def watched(self, c):
        """Returns a connection that sends further requests if the server does not respond."""
        if self.engine == "apache" and self.n > 1:
            c.nudge = self.nudge
        return c

    def nudge(self, member):
        """Apache's CommitProcessor may miss a commit until the next request arrives, so this sends one."""
        if member in self.own:
            self.send_own(member, wire.i(-2) + wire.i(wire.PING))
            self.own[member].frame()

    def send_own(self, member, request):
        self.count_own(member, 1, 4 + len(request))
        self.own[member].send(wire.i(len(request)) + request)

    def settle(self):
        """Waits until every member has applied all committed transactions, and keeps our sessions alive."""
        self.admin_call("ping")
        self.count_own(self.members[-1], 1, 12)
        for m, c in self.own.items():
            unanswered = [wire.i(1) + wire.i(wire.SYNC) + wire.buf("/"), wire.i(-2) + wire.i(wire.PING)]
            for request in unanswered:
                self.send_own(m, request)

            def nudge(member, left=unanswered):
                left.append(b"")
                self.send_own(member, wire.i(-2) + wire.i(wire.PING))
            c.nudge = nudge
            while unanswered:
                c.frame()
                unanswered.pop()
            c.nudge = None

    def word(self, member, word):
        answer = member.word(word, PATIENCE) or ""
        # Apache sends the response in pieces of 8192 characters and counts each as a packet.
        self.count_own(member, 1 if self.engine == "ours" else max(1, -(-len(answer) // 8192)), 4)
        return answer

    def count_own(self, member, answers, size):
        self.own_packets[member] = [a + b for a, b in zip(self.own_packets[member], (1, answers, size))]

    def connections(self):
        return [self.admin, *self.own.values(), *self.conns.values()]

    # -- a sequence

    def prepare(self):
        try:
            if self.admin is None:
                raise Gone()
            self.admin_call("ping")
        except Gone:
            self.admin_connect()
        for m in self.members if self.n > 1 else ():
            if m not in self.own:
                self.own[m] = wire_conn(Conn(7, m), timeout=900000)
            self.nudge(m)
        self.wipe()

    def run(self, steps, meeting=None):
        """Executes the sequence and returns its transcript: a list of lines for each step."""
        self.zxid = self.admin_call("sync", "/")[0]
        self.meeting = meeting
        self.names = Names(self.zxid)
        self.names.sessions[self.admin.session] = "admin"
        self.names.sessions.update((c.session, "own") for c in self.own.values())
        if any(step[1] == "look" for step in steps):
            diff_look.begin(self)
        self.conns, self.known, self.made, self.resumed, transcript = {}, {}, {}, [], []
        for step in steps:
            self.lines = []
            self.step(step)
            for label in sorted(self.conns):
                self.barrier(label)
            if step[1] == "until gone":
                self.lines.sort(key=lambda line: line.split(":")[0])  # the connections are polled in turns, so only each one has an order
            if "closeSession" in json.dumps(step):
                self.forget_last_events(step[0])
            self.lines.append("zxid %s" % self.names.zxid(self.zxid))
            transcript.append(self.lines)
        self.end()
        return transcript

    def forget_last_events(self, closer):
        """Removes the events of a connection whose session was closed through another one. Apache queues these events and closes the
        connection immediately, so their number is a race."""
        closed = {line.split(":")[0] for line in self.lines if line.endswith(": closed")} - {str(closer)}
        self.lines = [line for line in self.lines if not (line.split(":")[0] in closed and ": event " in line)]

    def say(self, label, text):
        self.lines.append("%d: %s" % (label, text))

    def step(self, step):
        label, name, *args = step
        if label in self.conns and name != "look":
            self.conns[label].quiet = False
        if name == "look":
            self.lines = diff_look.look(self, self.meeting, *args)
        elif name == "connect":
            self.connect(label, args[0] if args else {})
        elif name == "resume":
            self.resume(label, *args)
        elif label not in self.conns:
            return
        elif name == "drop":
            self.drop(label)
        elif name == "raw":
            self.guard(label, lambda c: c.send(bytes.fromhex(args[0])))
        elif name == "until gone":
            self.guard(label, lambda c: self.until_gone(c, *args))
        elif name == "batch" and not self.is_stolen(label):
            self.guard(label, lambda c: self.requests(c, args))
        elif name == "batch":
            for op in args:
                if label in self.conns:
                    self.guard(label, lambda c: self.requests(c, [op]))
        else:
            self.guard(label, lambda c: self.requests(c, [[name, *args]]))

    def is_stolen(self, label):
        """Returns whether another connection has resumed the session. It is then undefined how much of a batch is executed."""
        c = self.conns[label]
        return any(sid == c.session and since > c.since for sid, since in self.resumed)

    def guard(self, label, fn):
        """Calls fn(connection), and records the end of the connection."""
        c = self.conns[label]
        try:
            fn(c)
        except Silent:
            c.deaf = self.dirty = True
            self.say(label, "silence")
        except Gone as e:
            self.read_rest(c)
            self.say(label, "closed %s" % e if str(e) else "closed")
            self.drop(label)

    def read_rest(self, c):
        """Records the data that arrived before the end if sending has failed."""
        try:
            while True:
                self.show(c, c.frame(), [])
        except (Gone, Silent):
            pass

    def drop(self, label):
        c = self.conns.pop(label, None)
        if c is not None:
            port = ":%d[" % c.sock.getsockname()[1]
            c.close()
            # The watches of the connection are removed at that time.
            ensemble.wait_for("the end of a connection", lambda: port not in (self.word(c.member, "cons") or port)
                              or not c.member.running())

    def connect(self, label, o, sid=0, passwd=bytes(16)):
        self.drop(label)
        member = self.members[o.get("server", 0) % len(self.members)]
        self.conns[label] = self.watched(Conn(label, member))
        self.guard(label, lambda c: self.handshake(c, o, o.get("sid", sid), passwd))

    def handshake(self, c, o, sid, passwd):
        if "passwd" in o:
            passwd = None if o["passwd"] is None else o["passwd"].encode("utf-8", "surrogateescape")
        ro = o.get("read_only", False)
        hello = (wire.i(o.get("protocol", 0)) + wire.q(zxid_of(o.get("zxid", 0), self.names.base)) + wire.i(o.get("timeout", 900000))
                 + wire.q(sid) + wire.buf(passwd) + (b"" if ro is None else wire.b(ro)) + bytes.fromhex(o.get("tail", "")))
        hello = hello[:max(0, len(hello) - o.get("cut", 0))]
        c.quiet = o.get("quiet", False)
        c.send(wire.i(len(hello)) + hello)
        frame = c.frame()
        r = wire.Reader(frame)
        try:
            protocol, timeout, got = r.take("iiq")
            secret = r.buf()
        except (struct.error, AssertionError):
            self.say(c.label, "an answer that is none: %s" % frame.hex())
            return
        if got and got not in self.names.sessions:
            self.names.sessions[got] = "S%d" % c.label
        if got:
            c.session, c.passwd, c.since = got, secret, time.monotonic()
            self.known[c.label] = (got, secret)
            self.made[got] = secret
            self.resumed.append((got, c.since))
        self.say(c.label, "session %s protocol %d timeout %d passwd %s rest %s" % (
            self.names.session(got), protocol, timeout,
            "right" if secret == passwd_of(got) else "other" if secret is None or secret.strip(b"\0") else "zero(%d)" % len(secret),
            frame[r.at:].hex() or "none"))

    def resume(self, label, of, o=None):
        if of in self.known:
            sid, passwd = self.known[of]
            self.connect(label, o or {}, sid, passwd)

    def until_gone(self, c, path, op):
        before = self.zxid
        self.requests(c, [op])
        end = time.monotonic() + ensemble.DEADLINE
        gone = False
        while not gone and time.monotonic() < end:
            c.barriers += 1
            xid, _, payload = encode(["exists", path, {"xid": BARRIER_XID + c.barriers}], 0, 0)
            c.send(wire.i(len(payload)) + payload)
            while True:
                frame = c.frame()
                got, _, err = struct.unpack_from(">iqi", frame)
                if got == xid:
                    break
                self.show(c, frame, [])
            gone = err == wire.NO_NODE
            for other in sorted(self.conns):
                if other != c.label:
                    self.barrier(other)
            time.sleep(0 if gone else 0.02)
        self.say(c.label, "%s %s" % (path, "is gone" if gone else "stays"))
        self.barrier(c.label)
        self.names.deletions.append((before, self.zxid))

    def requests(self, c, ops):
        """Sends the requests together, then reads until all have a reply."""
        waiting, data, self.skipped = [], b"", False
        for op in ops:
            xid, _, payload = encode(op, c.next_xid(), self.names.base)
            data += wire.i(len(payload)) + payload
            waiting.append((op, xid))
        c.send(data)
        while waiting:
            frame = c.frame()
            self.show(c, frame, waiting)
        # A connection that the server is about to close gets no additional request, because the reply to it is undefined.
        err = struct.unpack_from(">iqi", frame)[2]
        if ops[-1][0] == "closeSession" or (ops[-1][0] == "auth" and err) or (ops[-1][0] == "op" and err == wire.UNIMPLEMENTED):
            while True:
                self.show(c, c.frame(), [])

    def show(self, c, frame, waiting):
        """Returns the line for a frame, and removes the answered request from `waiting`."""
        if len(frame) < 16:
            self.say(c.label, "a frame of %d bytes: %s" % (len(frame), frame.hex()))
            return
        xid = struct.unpack_from(">i", frame)[0]
        if xid == wire.NOTIFICATION_XID and len(frame) > 16:
            self.say(c.label, show_event(frame, self.names))
        elif BARRIER_XID <= xid < 2 * BARRIER_XID:
            self.say(c.label, "late")
        elif waiting and xid != waiting[0][1] and xid in [x for _, x in waiting]:
            self.skipped = True  # one request has no reply: the server is about to close the connection, and further output is undefined
        elif waiting:
            if self.skipped:
                return
            op, _ = waiting.pop(0)
            self.say(c.label, "%s: %s" % (op[0], show_reply(options_of(op)[0][0], frame, self.names)))
        else:
            self.say(c.label, "unasked: %s" % frame.hex())

    def barrier(self, label):
        c = self.conns.get(label)
        if c is None or c.deaf or c.quiet:
            return

        def ask(_):
            c.barriers += 1
            xid = -2 if self.n == 1 else BARRIER_XID + c.barriers
            c.send(wire.i(8) + wire.i(xid) + wire.i(wire.PING) if self.n == 1
                   else wire.i(13) + wire.i(xid) + wire.i(wire.SYNC) + wire.buf("/"))
            while True:
                frame = c.frame()
                if len(frame) >= 16 and struct.unpack_from(">i", frame)[0] == xid:
                    _, zxid, err = struct.unpack_from(">iqi", frame)
                    self.zxid = max(self.zxid, zxid)
                    if err:
                        self.say(label, "to a %s: err %d" % ("ping" if self.n == 1 else "sync", err))
                    return
                self.show(c, frame, [])
        self.guard(label, ask)

    def end(self):
        """Closes every session of the sequence."""
        for label in list(self.conns):
            self.conns.pop(label).close()
        for sid, passwd in self.made.items():
            c = self.watched(Conn(8, self.members[-1]))
            try:
                wire_conn(c, sid=sid, passwd=passwd)
                c.send(wire.i(8) + wire.i(c.next_xid()) + wire.i(wire.CLOSE))
                while True:
                    c.frame()
            except (Gone, Silent, AssertionError):
                pass
            finally:
                c.sock.close()


def passwd_of(session):
    """Returns the session password, which ZooKeeper computes with java.util.Random and the session id as its seed."""
    seed = ((session ^ 0xB3415C00) ^ 0x5DEECE66D) & ((1 << 48) - 1)
    out = b""
    for _ in range(4):
        seed = (seed * 0x5DEECE66D + 0xB) & ((1 << 48) - 1)
        out += struct.pack("<I", seed >> 16 & 0xffffffff)
    return out


def wire_conn(c, timeout=900000, sid=0, passwd=bytes(16)):
    """Does the normal handshake."""
    hello = wire.i(0) + wire.q(0) + wire.i(timeout) + wire.q(sid) + wire.buf(passwd) + b"\0"
    c.send(wire.i(len(hello)) + hello)
    r = wire.Reader(c.frame())
    _, negotiated, c.session = r.take("iiq")
    c.passwd = r.buf()
    assert negotiated > 0, "no session"
    return c
