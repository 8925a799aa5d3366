"""Compares the output for operators during a sequence: the words and admin pages of every member, without values that depend on time and
place. Both sides are compared repeatedly until they are equal or a deadline has passed, because a connection and its watches are removed a
moment after the client has disconnected.

Paths are compared in their order. Sessions and connections are sorted, because Apache's order depends on their ids and addresses."""
import http.client
import json
import re
import threading
import time

from ensemble import apache_since
from admin_metrics import APACHES_OWN

WORDS = ("cons", "wchs", "wchc", "wchp", "dump", "mntr")
PAGES = ("connections", "watch_summary", "watches", "watches_by_path", "dump", "monitor")
PATIENCE = 20  # seconds until a difference counts: a server that waits for a processor still lists closed connections
PATIENCE_AGAIN = 3  # the same for each run that reduces a difference
TIMED = re.compile(r"(?!cnt_)\w*(time|latency|_ms|_us)|cnt_fsynctime|\w+_sync_processor_\w+|cnt_request_throttle_\w+")
# Values that depend on the machine or the program, on caches that only Apache has, and pending changes, which a closed session counts
# differently on both sides.
PLACED = {"version", "open_file_descriptor_count", "max_file_descriptor_count",
          "response_packet_cache_misses", "response_packet_cache_hits", "response_packet_get_children_cache_misses",
          "response_packet_get_children_cache_hits", "outstanding_changes_queued", "outstanding_changes_removed",
          # These include requests of this program.
          "op_count_total", "op_count_ping", "op_count_sync"}
# A client that watches a znode and its children gets one event for its deletion, which Apache counts as two.
TWICE = re.compile(r"\w+_node_deleted_watch_count")
# Omitted from "states": events and requests of connections that are closed immediately, which are a race; the requests that Apache
# miscounts after a rejection; and the size of data, which Apache counts in characters and zkserver in bytes.
COUNTED = re.compile(r"packets_\w+|bytes_received_count|response_bytes|watch_bytes|\w+_request_queued|cnt_\w+|digest_mismatches_count|approximate_data_size|stale_(?:replies|requests)"
                     r"|op_count_\w+")
OWN = ("packets_received", "packets_sent", "bytes_received_count")


class Meeting:
    """The point at which the two sides compare their output.

    Each comparison sends requests, which increase the counters of the servers. A repetition of a sequence therefore gets the meeting of
    the first run, and compares as often as that run did."""

    def __init__(self, patience, first_run=None):
        self.seen, self.over, self.patience = {}, False, patience
        self.comparisons = 0
        self.totals = []  # the number of comparisons at the end of each "look"
        self.minimums = first_run.totals if first_run else []
        self.barrier = threading.Barrier(2, self.compare, timeout=300)

    def compare(self):
        one, other = self.seen.values()
        self.comparisons += 1
        if self.minimums and self.comparisons < self.minimums[len(self.totals)]:
            self.over, self.until = False, time.monotonic() + self.patience
            return
        self.over = one == other or time.monotonic() > self.until
        if self.over:
            self.totals.append(self.comparisons)
        if one != other and self.over:
            self.patience = 0  # output after the first difference is not compared

    def agree(self, side, lines):
        """Returns whether the other side has the same output, after waiting for it until the deadline."""
        self.seen[side] = lines
        self.barrier.wait()
        return self.over


def begin(side):
    """Resets the counters after every member has applied all earlier transactions, so that both sides count the same operations.
    Apache counts a request after it has passed it to the next thread, so it sometimes counts an answered request after the reset."""
    side.settle()
    for m in side.members:
        m.word("srst")
        side.own_packets[m] = [0, 0, 0]


def look(side, meeting, what="all"):
    """Returns the final output of each member, with one value per line."""
    meeting.until = time.monotonic() + meeting.patience
    while True:
        side.settle()
        for label in sorted(side.conns):
            side.barrier(label)  # otherwise a session could expire while it waits
        lines = ["member %d, %s" % (k, line) for k, m in enumerate(side.members) for line in Looker(side, m, what).lines()]
        if meeting.agree(side, lines):
            return side.lines + lines


class Looker:
    """The output of one member at one time."""

    def __init__(self, side, member, what):
        self.side, self.member = side, member
        self.states = what == "states"
        self.names = {sid & 0xffffffffffffffff: name for sid, name in side.names.sessions.items()}
        self.ports = {c.sock.getsockname()[1]: "connection %d" % c.label if c.label < 7 else "own connection" for c in side.connections()}

    def lines(self):
        for word in WORDS:
            self.own = tuple(self.side.own_packets[self.member])  # read before the request, which changes them
            yield from ("%s: %s" % (word, line) for line in getattr(self, word)(self.side.word(self.member, word)))
        c = http.client.HTTPConnection("127.0.0.1", self.member.admin_port, timeout=60)
        self.own = tuple(self.side.own_packets[self.member])
        for page in PAGES:
            c.request("GET", "/commands/" + page)
            got = json.loads(c.getresponse().read())
            yield from ("%s: %s" % (page, line) for line in flat(self.field("", got)))
        c.close()

    # -- removing variable parts of a value

    def session(self, sid):
        return self.names.get(sid & 0xffffffffffffffff, "0x%x" % sid)

    def port(self, text):
        return self.ports.get(int(text), "one that asks")

    def named(self, text):
        """Replaces sessions and connections by their names in the sequence."""
        text = re.sub(r"/?127\.0\.0\.1:(\d+)", lambda m: self.port(m.group(1)), text)
        return re.sub(r"0x([0-9a-f]+)", lambda m: self.session(int(m.group(1), 16)), text)

    def figure(self, name, value):
        """Returns a metric, or None if the other side has no equivalent."""
        own = name.endswith(("_read_per_namespace", "_write_per_namespace"))
        if own or APACHES_OWN.fullmatch(name) or TIMED.match(name) or name in PLACED or TWICE.fullmatch(name):
            return None
        if self.states and COUNTED.fullmatch(name):
            return None
        if re.match(r"(?:op_count|ttl_node)_|num_connections$", name) and not apache_since(3, 10):
            return None
        if name in OWN:
            return str(int(value) - self.own[OWN.index(name)])
        return str(value)

    # -- words

    def cons(self, text):
        text = re.sub(r"(lzxid)=0x([0-9a-f]+)", lambda m: "%s=%s" % (m.group(1), self.zxid(int(m.group(2), 16))), text)
        text = re.sub(r"(lcxid)=0x", r"\1=", text)
        return sorted(self.without_counts(line) for line in self.named(re.sub(r",(est|lresp|\w*lat)=[-\d]+", "", text)).splitlines())

    def zxid(self, z):
        return self.side.names.zxid(z - (1 << 64) if z >> 63 == 1 else z)

    def without_counts(self, line):
        """For the connections of this program, only their existence is compared."""
        return re.sub(r"\[.*", "", line) if "own connection" in line else line

    def wchs(self, text):
        """Up to 3.9.6, Apache counts connections whose last watch has fired, and lists them without paths."""
        return text.splitlines() if apache_since(3, 10) else re.sub(r"^\d+ connections", "", text).splitlines()

    def groups(self, text):
        """Returns each line that is not indented, with the list of the indented lines below it."""
        found = re.findall(r"^(\S.*)\n((?:\t.*\n)*)", text, re.M)
        return [(self.named(head), self.named(rest).splitlines()) for head, rest in found if rest or apache_since(3, 10)]

    def wchc(self, text):
        return sorted("%s %s" % (session, watched(paths)) for session, paths in self.groups(text))

    def wchp(self, text):
        return ["%s %s" % (path, sorted(sessions)) for path, sessions in self.groups(text)]

    def dump(self, text):
        """The bucket of an entry depends on the time."""
        if self.side.engine == "apache":
            text = self.without_closed(text)
        text = re.sub(r"Sets \(\d+\)", "Sets", re.sub(r"^\d+ expire at .*\n", "", text, flags=re.M))
        groups = self.groups(re.sub(r"(Connections Sets)/\(\d+\)", r"\1", text))
        return sorted("%s %s" % (head, rest if all(line.startswith("\t/") for line in rest) else sorted(rest)) for head, rest in groups)

    def without_closed(self, text):
        """Apache sometimes lists a closed connection until it would have expired. A newer connection can have its port or its session."""
        expected = {(c.sock.getsockname()[1], (c.session or 0) & 0xffffffffffffffff) for c in self.side.connections()}
        expected.add((None, 0))  # the connection that asks

        def if_open(entry):
            port = int(entry[1])
            key = port if port in self.ports else None, int(entry[2], 16)
            if key not in expected:
                return ""
            expected.remove(key)
            return entry[0]
        return re.sub(r"^\tip: .*:(\d+) sessionId: 0x(\w+)\n", if_open, text, flags=re.M)

    def mntr(self, text):
        figures = re.findall(r"^zk_(\S+)\t(.*)$", text, re.M)
        return sorted("%s %s" % (name, self.figure(name, value)) for name, value in figures if self.figure(name, value) is not None)

    # -- pages

    def field(self, key, value):
        if isinstance(value, dict):
            if key == "expiry_time_to_session_ids":
                return sorted(self.session(sid) for sids in value.values() for sid in sids)
            if key in ("session_id_to_ephemeral_paths", "session_id_to_watched_paths"):
                order = watched if key == "session_id_to_watched_paths" else list
                return sorted("%s %s" % (self.session(int(sid)), order(paths)) for sid, paths in value.items() if paths or apache_since(3, 10))
            if key == "path_to_session_ids":
                return ["%s %s" % (path, sorted(map(self.session, sids))) for path, sids in value.items()]
            if "remote_socket_address" in value:
                return self.connection(value)
            return {k: self.field(k, v) for k, v in value.items() if k in ("error", "command") or isinstance(v, (dict, list))
                    or self.figure(k, v) is not None}
        if isinstance(value, list):
            return sorted((self.field(key, v) for v in value), key=str)
        return value if value is None or isinstance(value, bool) else self.figure(key, value)

    def connection(self, value):
        name = self.named(value["remote_socket_address"])
        if name == "own connection":
            return name
        return {"of": name, "session_id": self.session(value["session_id"]), "last_zxid": self.zxid(value["last_zxid"]),
                **{k: v for k, v in value.items() if k not in ("remote_socket_address", "session_id", "last_zxid", "established")
                   and not TIMED.match(k)}, "session_timeout": value["session_timeout"]}


def watched(paths):
    """Up to 3.9.6, Apache keeps the table of a connection whose last watch has fired, so the order of its later watches can differ."""
    return paths if apache_since(3, 10) else sorted(paths)


def flat(value, path=""):
    """Returns a page as lines."""
    if isinstance(value, dict) and value:
        for k in sorted(value):
            yield from flat(value[k], "%s.%s" % (path, k))
    elif isinstance(value, list) and value:
        for v in value:
            yield from flat(v, path + "[]")
    else:
        yield "%s = %s" % (path, value)
