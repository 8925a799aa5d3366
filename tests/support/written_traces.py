"""Converts the written traces in tests/explore/traces into recordings for `explore --replay`, and checks their results.

tests/explore/README.md describes the notation. A small model of the server computes the replies and the data at the end of each run."""
from __future__ import annotations

import base64
import collections
import copy
import dataclasses
import glob
import json
import os
import re
import struct

FOLDER = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "explore", "traces")

# The numbers of control/request_trace.h and of ZooKeeper's protocol.
CONNECT, REQUEST, REPLY, LOST, LATE, CLOSED, _, OPENED, EXPIRED, SEEN, CUT, HEALED, COMMITTED = range(13)
OPCODES = {"create": 1, "delete": 2, "exists": 3, "get": 4, "set": 5, "list": 8, "sync": 9, "multi": 14, "close": -11}
EVENTS = {"created": 1, "deleted": 2, "changed": 3, "children": 4}
NO_NODE, BAD_VERSION, NODE_EXISTS = -101, -103, -110
CLIENT_TEST, CLIENT_SERVICE = 2, 3

EARLY, SERVICE = "ABCS", "ST"  # the sessions that are open from the start, and those of the service
EXPIRES = ("session expired", "second expiry", "cut off", "killed")
KILLS = ("killed", "quick restart")
KEEPS_CONNECTION = ("old read", "late event", "other order", "late")
TIME_DIGITS = 10  # data of this length are the Unix time of their write
UUID = "0a1b2c3d-0a1b-4c3d-8a1b-0a1b2c3d4e%02x"


def text(value):
    return struct.pack(">i", len(value)) + value.encode()


def stat(version):
    return bytes(32) + struct.pack(">i", version) + bytes(32)


def pattern_of(path):
    return re.sub(r"\d{10}", "#", re.sub(UUID[:-4] + "..", "*", path))


@dataclasses.dataclass
class Znode:
    data: str
    owner: str | None
    version: int = 0


class Operation:
    """Parses `create -e /a 1`, `set /a 2 @0` or `get -w /a`."""

    def __init__(self, words):
        self.word, *rest = words.split()
        self.flags = [word for word in rest if word.startswith("-")]
        self.version = next((int(word[1:]) for word in rest if word.startswith("@")), -1)
        self.path, self.data, *_ = [word for word in rest if word[0] not in "-@"] + ["", ""]
        self.path = re.sub(r"#(\d)", lambda m: m[1].zfill(10), re.sub(r"\*(\d)", lambda m: UUID % int(m[1]), self.path))

    def name(self):
        return f"{self.word} {pattern_of(self.path)}{'#' * ('-s' in self.flags)}".strip()

    def request(self):
        if self.word == "create":
            acl = struct.pack(">ii", 1, 31) + text("world") + text("anyone")
            return text(self.path) + text(self.data) + acl + struct.pack(">i", ("-e" in self.flags) + 2 * ("-s" in self.flags))
        version, watch = struct.pack(">i", self.version), bytes(["-w" in self.flags])
        return b"" if self.word == "close" else text(self.path) + {"set": text(self.data) + version, "delete": version, "sync": b""}.get(self.word, watch)


class Run:
    """Executes the steps of one run."""

    def __init__(self, steps, fault=None):
        self.fault, self.point, self.delayed = fault, None, None
        self.record, self.now_us, self.restart = b"", 1000000, 0
        self.sessions, self.expired, self.connections, self.n_connections = [], set(), {}, 0
        self.tree, self.sequence, self.names = {}, collections.Counter(), collections.Counter()
        self.tests = []  # the tree at the end of each test
        self.end = {"exit": 0, "hung": False, "killed": False, "of_service": False, "output": ""}

        steps = [re.fullmatch(r"(?:([A-Z]) )?(.*?)( !)?", step).groups() for step in steps]
        self.has_service = any(who in SERVICE for who, _, _ in steps if who)
        for who in sorted({who or "A" for who, _, _ in steps} & set(EARLY)):
            self.connect(who)
        for who, words, is_hit in steps:
            self.now_us += 1000
            self.step(who or "A", words, is_hit)

    def put(self, kind, who=None, frame=b"", conn=None):
        conn = self.connections.get(who, -1) if conn is None else conn
        body = struct.pack(">qiiqi", self.now_us, kind, conn, ord(who) if who else 0, len(frame)) + frame
        self.record += struct.pack(">i", len(body)) + body
        if who and conn >= 0 and who not in self.sessions and (kind != OPENED or self.point):
            self.sessions.append(who)

    def connect(self, who):
        self.n_connections += 1
        self.put(CONNECT, conn=self.n_connections)
        if who:
            self.connections[who] = self.n_connections
            self.put(OPENED, who)

    def end_session(self, who):
        self.tree = {path: znode for path, znode in self.tree.items() if znode.owner != who}

    def expire(self, who):
        self.put(EXPIRED, who, conn=-1)
        self.expired.add(who)
        self.end_session(who)

    def apply(self, who, op):
        """Returns the error and the body of the reply."""
        znode = self.tree.get(op.path)
        if op.word == "close":
            self.end_session(who)
            return 0, b""
        if op.word == "create" and not znode:
            path = op.path + (f"{self.sequence[op.path]:010}" if "-s" in op.flags else "")
            self.sequence[op.path] += 1
            self.tree[path] = Znode(op.data, who if "-e" in op.flags else None)
            return 0, text(path)
        if op.word in ("list", "sync"):
            children = [os.path.basename(path) for path in self.tree if os.path.dirname(path) == op.path]
            return 0, text(op.path) if op.word == "sync" else struct.pack(">i", len(children)) + b"".join(map(text, children))
        if op.word == "create" or not znode:
            return NODE_EXISTS if znode else NO_NODE, b""
        if op.version not in (-1, znode.version):
            return BAD_VERSION, b""
        if op.word == "delete":
            del self.tree[op.path]
            return 0, b""
        if op.word == "set":
            znode.data, znode.version = op.data, znode.version + 1
        return 0, (text(znode.data) if op.word == "get" else b"") + stat(znode.version)

    def apply_all(self, who, word, ops):
        if word != "multi":
            return self.apply(who, ops[0])
        body, before = b"", {path: dataclasses.replace(znode) for path, znode in self.tree.items()}
        for op in ops:
            error, result = self.apply(who, op)
            if error:
                self.tree = before
                return error, b""
            body += struct.pack(">i?i", OPCODES[op.word], False, 0) + result
        return 0, body + struct.pack(">i?i", -1, True, -1)

    def note(self, who, name, is_hit):
        """Counts a request or an event, and names the fault after the first one that it hits."""
        if who not in self.connections:
            self.connect(who)
        self.names[name] += 1
        if is_hit and not self.point:
            self.point = name + {1: "", 2: ", 2nd", 3: ", 3rd"}[self.names[name]] + ":" + self.fault

    def after_hit(self, who):
        if self.fault not in KEEPS_CONNECTION:
            self.put(CLOSED, who)
            del self.connections[who]
        if self.fault in EXPIRES:
            self.expire(who)
        self.end["killed"] = self.fault in KILLS

    def send(self, who, words, is_hit):
        word, is_open = words.split()[0], words.endswith(" ?")
        ops = [Operation(part) for part in words.removeprefix("multi ").removesuffix(" ?").split(", ")]
        body = ops[0].request()
        if word == "multi":
            body = b"".join(struct.pack(">i?i", OPCODES[op.word], False, -1) + op.request() for op in ops) + struct.pack(">i?i", -1, True, -1)
        self.note(who, ops[0].name().replace(ops[0].word, word, 1), is_hit)
        xid = self.names.total()
        frame = struct.pack(">ii", xid, OPCODES[word]) + body

        if is_hit and self.fault == "late":
            self.put(LATE, who)
        self.put(REQUEST, who, frame)
        if is_hit and self.fault != "late":
            self.put(LOST, who, frame)
        if is_hit and self.fault == "late write":
            self.delayed = (who, word, ops)
        elif not (is_hit and self.fault == "request lost"):
            error, reply = self.apply_all(who, word, ops)
            if not is_open:
                self.put(REPLY, who, struct.pack(">iqi", xid, xid, error) + reply)

    def step(self, who, words, is_hit):
        word, _, rest = words.partition(" ")
        if word in OPCODES:
            self.send(who, words, is_hit)
        elif word in EVENTS:
            op = Operation(words)
            self.note(who, op.name(), is_hit)
            self.put(LOST if is_hit else REPLY, who, struct.pack(">iqiii", -1, -1, 0, EVENTS[word], 3) + text(op.path))
        elif word.startswith("+"):
            self.now_us += int(float(word) * 1000000)
        elif word in ("connect", "attempt"):
            self.connect(who if word == "connect" else None)
        elif word == "expires":
            self.expire(who)
        elif word == "seen":
            self.put(SEEN, who, conn=-1)
        elif word in ("cut", "heal"):
            self.put(CUT if word == "cut" else HEALED)
        elif word == "commit":
            self.put(COMMITTED)
            self.apply_all(*self.delayed)
        elif word in ("setup", "test", "teardown"):
            self.record += word.encode() + b"\n"
            if word == "teardown":
                self.tests.append(copy.deepcopy(self.tree))
        elif word == "restart":
            self.restart = self.names.total()
        else:
            self.finish(who, word, rest)
        if is_hit:
            self.after_hit(who)

    def finish(self, who, word, rest):
        """Adds an error to the output, in the form that Python prints."""
        message, place, line = re.fullmatch(r"(.*?)(?: ?in (test|fixture))?(?: ?at (\d+))?", rest).groups()
        frames = {"test": [("test_it.py", "test")], "fixture": [("test_it.py", "setUp")], None: [("test_it.py", "test"), ("store.py", "work")]}[place]
        frames = [("lib/python3/unittest/case.py", "run"), *frames]
        trace = "Traceback (most recent call last):\n" + "".join(f'  File "/src/{file}", line {line or 1}, in {name}\n    call()\n' for file, name in frames)
        lost = trace + "kazoo.exceptions.ConnectionLoss\n"
        self.end["output"] += {"fails": f"{trace}AssertionError: {message}\n", "raises": f"{trace}{message}\n", "stops": lost, "logs": lost,
                               "mishandles": f"{lost}\nDuring handling of the above exception, another exception occurred:\n\n{trace}{message}\n",
                               "exits": message.replace("\\n", "\n") + "\n", "hangs": ""}[word]
        self.end.update(exit={"hangs": -1, "logs": 0}.get(word, 1), hung=word == "hangs", of_service=who in SERVICE)

    def log(self, has_service):
        clients = [[(CLIENT_SERVICE if who in SERVICE else CLIENT_TEST) * has_service, who in self.expired] for who in self.sessions]
        return {"record": base64.b64encode(self.record).decode(), "sessions": clients, "nth_most": 4, "restart": self.restart, "ended_us": self.now_us}

    def znodes(self):
        trees = [self.tree, *self.tests] if self.end["exit"] == 0 or self.tests else []
        return [[path, base64.b64encode(znode.data.encode()).decode(), 0, False, len(znode.data) == TIME_DIGITS, test]
                for test, tree in enumerate(trees) for path, znode in tree.items() if not znode.owner]

    def evidence(self, kind, has_service):
        return {"is": kind, "fault": self.point or "", **self.end, "has_service": has_service, "znodes": self.znodes(), "log": self.log(has_service)}


def split_steps(line):
    return [step.strip() for step in line.split(";")]


def fill_in(steps, usual):
    """Replaces `...` by the usual steps before or after the one that the fault hits."""
    if "..." not in steps:
        return steps
    at = usual.index(next(step for step in steps if step.endswith(" !")).removesuffix(" !"))
    return [part for i, step in enumerate(steps) for part in ([step] if step != "..." else usual[at + 1:] if i else usual[:at])]


class Trace:
    """One paragraph of a file: the runs without a fault, and runs with a fault and their expected results."""

    def __init__(self, file, lines):
        self.place = f"{file}:{lines[0][0]}"
        self.usual, self.runs, self.expected = [], [], []
        self.settings = {"options": "", "uncompared": "", "twice": ""}
        for number, line in lines:
            key, _, value = (part.strip() for part in line.partition(":"))
            if key == "usual":
                self.usual.append(split_steps(value))
            elif key in self.settings:
                self.settings[key] = value
            else:
                steps, expected = value.split(" => ")
                self.runs.append(Run(fill_in(split_steps(steps), self.usual[0]), key))
                self.expected.append((f"{file}:{number}", re.findall(r'(?:not )?"[^"]*"|[^, ][^,]*', expected)))

    def write(self, path):
        usual = [Run(self.usual[i % len(self.usual)]) for i in range(3)]
        options, has_service = self.settings["options"].split(), usual[0].has_service
        lines = [{"is": "recording", "format": 2, "command": ["true"], "options": "", "races": "races" in options, "strict": "strict" in options,
                  "test": "test" in options, "ignored": "".join(word + "\n" for word in options if word.startswith("/")), "aliases": "",
                  "pause_most_us": 0 if "races" in options else 5000000, "requests": 1}]
        lines += [{"is": "usual", "log": run.log(has_service)} for run in usual] + [{"is": "znodes", "znodes": run.znodes()} for run in usual]
        if self.settings["twice"]:
            lines.append(Run(split_steps(self.settings["twice"])).evidence("twice", has_service))
        lines += [run.evidence("run", has_service) for run in self.runs]
        lines += [{"is": "fault", "fault": run.point or "sync /:" + run.fault, "run": number, "shared": False, "several": False, "runs": 1, "failures": 1,
                   "with": [], "took_us": 0} for number, run in enumerate(self.runs, 1)]
        with open(path, "w", encoding="utf-8") as f:
            f.writelines(json.dumps({**line, "fault": line["fault"] or "sync /:reply lost"} if line["is"] == "run" else line) + "\n" for line in lines)

    def mismatches(self, output):
        """Takes the output of `explore --json --replay`. Returns a line for each result that is not the expected one."""
        *rows, end = map(json.loads, output.splitlines())
        wrong = []
        assert len(rows) == len(self.expected), output
        for (place, expected), row in zip(self.expected, rows, strict=False):
            facts = [row["result"], row.get("reason")]
            if row["finding"]:
                facts += [row.get("rule", "no mistake"), "cause " + row["cause"]["key"], f"defect {row['defect']}"]
            words = " ".join(row.get("text", "").split())
            for fact in expected:
                quoted = re.fullmatch(r'(not )?"(.*)"', fact)
                if not (bool(quoted[1]) != (quoted[2] in words) if quoted else fact in facts):
                    wrong.append(f"{place}: expected {fact}, but got {', '.join(filter(None, facts))}")

        reasons = {row.get("reason") for row in rows} | {"unmarked"}
        gaps = "; ".join(f"{gap['reason']} {' '.join(gap['names'])}" for gap in end["gaps"] if gap["reason"] not in reasons)
        if gaps != self.settings["uncompared"]:
            wrong.append(f"{self.place}: expected uncompared: {self.settings['uncompared']}, but got {gaps}")
        return wrong


def read_all():
    """Returns the traces of all files."""
    traces = []
    for path in sorted(glob.glob(os.path.join(FOLDER, "*.txt"))):
        paragraphs = [[]]
        with open(path, encoding="utf-8") as f:
            for number, line in enumerate(f, 1):
                if not line.strip():
                    paragraphs.append([])
                elif not line.startswith("#"):
                    paragraphs[-1].append((number, line.strip()))
        traces += [Trace(os.path.basename(path), lines) for lines in paragraphs if lines]
    return traces
