"""Compares the answer of `postmortem --json` with the truth that outage_recorder.py has measured. Times are Unix times in seconds."""
from __future__ import annotations

import dataclasses
import datetime
import itertools
import json
import math
import re
from collections.abc import Iterator
from typing import Any

from outage_recorder import SYNC_LIMIT
from recordings import logs_in, read

Json = dict[str, Any]

SHORTEST_OUTAGE_S = 2
TOLERANCE_S = 1
# A server logs the effect of a fault within this time.
REACTION_S = 2
# The actions that end each kind of fault.
ENDS = {"kill": ("start",), "pause": ("resume", "kill"), "partition": ("heal",), "stall": ("flush",)}
# These causes only repeat a message, which the cited entry of the log must contain.
QUOTATIONS = {
    "elected": "Have quorum of supporters|Follower sid", "error": "ERROR|Exception", "init-limit": "[Ww]aiting for .*quorum",
    "lagging": "transaction timeout", "no-channel": "Cannot open channel", "no-leader-port": "connecting to",
    "no-quorum": "Not sufficient followers", "not-serving": "not running|ZK down",
    "old-epoch": "is less than", "reset": "Connection reset", "sessions": "session",
    "sync-failed": "syncWithLeader|registerWithLeader",
}
# These entries stand among the causes of an outage, but do not explain it.
EFFECTS = ("elected", "sessions")
# The recorder passes the complete log of each server, and damages no data.
ASKS_FOR_SERVER_LOG = re.compile(r"\badd (?!the system log|the logs? of the client)[^.]*\blog|\b(is|are) missing|lack lines")
CLOCK = r"\d\d:\d\d:\d\d\.\d+"
HARMS_DATA = re.compile(r"\b(move|(?<!an )(?<!is )empty|delete|remove)\b[^.]*\b(folders?|files?)\b|trust\.empty")


@dataclasses.dataclass(frozen=True)
class Span:
    since: float
    until: float

    @property
    def length(self) -> float:
        return self.until - self.since

    def widened(self, seconds: float) -> Span:
        return Span(self.since - seconds, self.until + seconds)

    def overlaps(self, other: Span) -> bool:
        return self.since <= other.until and other.since <= self.until

    def contains(self, other: Span) -> bool:
        return self.since <= other.since and other.until <= self.until

    def __str__(self) -> str:
        begin = datetime.datetime.fromtimestamp(self.since, datetime.timezone.utc)
        return f"{self.length:.1f} s from {begin.time().isoformat('milliseconds')}"


@dataclasses.dataclass
class Gap:
    """The time between two commits. Late writers and slow replies move its two bounds apart."""

    shortest: Span
    longest: Span
    has_new_epoch: bool


@dataclasses.dataclass
class Fault:
    kind: str  # a key of ENDS, or "reconfig"
    servers: list[int]
    span: Span


def faults_of(actions: list[Json]) -> Iterator[Fault]:
    for index, action in enumerate(actions):
        kind = action["action"]
        if kind == "reconfig":
            yield Fault(kind, action["servers"], Span(action["began"], action["ended"]))
        if kind not in ENDS:
            continue
        for servers in [action["servers"]] if kind == "partition" else [[server] for server in action["servers"]]:
            ends = (later["ended"] for later in actions[index + 1:] if later["action"] in ENDS[kind] and set(servers) <= set(later["servers"]))
            yield Fault(kind, servers, Span(action["began"], next(ends, math.inf)))


class Log:
    """The timestamps of one server, in milliseconds. It uses no code of `postmortem`."""

    def __init__(self, path: str) -> None:
        entries = [(round(time_of(f"{second}.{ms}Z") * 1000), text)
                   for second, ms, text in re.findall(r"(?m)^(\d{4}-\S+ [\d:]+),(\d{3}) (.*)", read(path))]
        self.stamps = sorted(stamp for stamp, _ in entries)
        self.starts = [stamp for stamp, text in entries if "Reading configuration from" in text]
        # An fsync is logged at its end, with its length.
        self.fsync_begins = [stamp - int(ms) for stamp, text in entries for ms in re.findall(r"fsync-ing .* took (\d+)", text)]


class Truth:
    """The faults and the commits of one recording."""

    def __init__(self, folder: str) -> None:
        recorded = json.loads(read(*logs_in(folder, "truth.json*")))
        self.ended: float = recorded["ended"]
        self.logs = logs_in(folder, "zk*")
        self.log_of = {int(re.findall(r"zk(\d+)\.log", path)[-1]): Log(path) for path in self.logs}
        self.tick_s: float = recorded["tick_ms"] / 1000
        # A leader checks its timeouts once in each tick.
        self.detection_s: float = (SYNC_LIMIT + 1) * recorded["tick_ms"] / 1000 + REACTION_S
        self.faults = list(faults_of(recorded["actions"]))
        self.attempts = [(server, Span(began, ended), zxid) for server, began, ended, zxid in recorded["attempts"]]

        # Writes commit in the order of their zxids. That bounds the commit of a write whose reply was delayed.
        writes = sorted((zxid, span.since, span.until) for _, span, zxid in self.attempts if zxid)
        earliest = itertools.accumulate((since for _, since, _ in writes), max)
        latest = reversed(list(itertools.accumulate((until for _, _, until in reversed(writes)), min)))
        self.commits = list(map(Span, earliest, latest, strict=False))
        self.epochs = [zxid >> 32 for zxid, _, _ in writes]

    def gaps(self) -> Iterator[Gap]:
        """Yields each time without commits in which writers were rejected or waited."""
        commits = list(zip([*self.commits, Span(self.ended, self.ended)], [*self.epochs, self.epochs[-1]], strict=False))
        for (before, old_epoch), (after, new_epoch) in zip(commits, commits[1:], strict=False):
            if after.until - before.until < TOLERANCE_S and old_epoch == new_epoch:
                continue

            # A writer that was not scheduled proves nothing, so only attempts count.
            tried = [(span, zxid) for _, span, zxid in self.attempts if before.until < span.since < after.until]
            since = min((span.since for span, _ in tried), default=after.until)
            rejected = [span.since for span, zxid in tried if not zxid and span.since < after.since]
            until = max(rejected, default=since) if old_epoch != new_epoch else after.until
            yield Gap(Span(since, until), Span(before.since, after.until), old_epoch != new_epoch)

    def outages(self) -> list[Gap]:
        """Returns the gaps that the answer must report. A gap without a fault or an election is a delay of the machine."""
        return [gap for gap in self.gaps() if gap.shortest.length > SHORTEST_OUTAGE_S and (gap.has_new_epoch or self.during(gap.longest))]

    def during(self, span: Span, kind: str | None = None, server: int | None = None) -> list[Fault]:
        """Returns the faults that overlap a span. None selects all kinds or all servers."""
        return [fault for fault in self.faults if fault.span.overlaps(span) and kind in (None, fault.kind) and server in (None, *fault.servers)]

    def unwitnessed_s(self, gap: Gap) -> float:
        """Returns for how long no server had logged a line, if all servers stopped together at the begin of a gap, and otherwise 0.
        No timeout is logged then, so the last line is the only bound."""
        begin = Span(gap.longest.since, gap.shortest.since).widened(TOLERANCE_S)
        stopped = {server for kind in ("kill", "pause") for fault in self.during(begin, kind) for server in fault.servers}
        if len(stopped) < len(self.logs):
            return 0

        return begin.since - max(stamp / 1000 for log in self.log_of.values() for stamp in log.stamps if stamp / 1000 < begin.since)

    def is_logged(self, time: float) -> bool:
        """Returns whether a line has this timestamp, or reports an fsync that began at this time."""
        return any(round(time * 1000) in log.stamps + log.fsync_begins for log in self.log_of.values())

    def precedes_timeout(self, time: float) -> bool:
        """Returns whether a line has been logged exactly syncLimit ticks after this time."""
        return self.is_logged(time + SYNC_LIMIT * self.tick_s)

    def has_served(self, server: int | None, span: Span) -> bool:
        return any(zxid and server in (None, through) and span.contains(attempt) for through, attempt, zxid in self.attempts)


def time_of(text: str) -> float:
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def span_of(outage: Json, truth: Truth) -> Span:
    return Span(time_of(outage["since"]), time_of(outage["until"]) if outage["until"] else truth.ended)


def wrong_lengths(answer: Json, truth: Truth) -> Iterator[str]:
    """A leader can lose its quorum before its first write, so one measured outage can be several in the answer."""
    for gap in truth.outages():
        parts = [outage for outage in answer["outages"] if span_of(outage, truth).overlaps(gap.shortest)]
        if not parts:
            doubts = (time_of(entry["at"]) for entry in answer["undecided"] if "writes may have been unavailable" in entry["text"])
            if not any(gap.longest.widened(truth.tick_s).contains(Span(at, at)) for at in doubts):
                yield f"missed: the outage of {gap.shortest}"
            continue

        stated = sum(span_of(outage, truth).length for outage in parts)
        too_short = stated < gap.shortest.length - TOLERANCE_S and not any(outage["may_be_longer"] for outage in parts)
        too_long = stated > gap.longest.length + TOLERANCE_S and not any(outage["may_be_shorter"] for outage in parts)
        if too_short or too_long:
            yield f"length: the outage of {gap.shortest} (at most {gap.longest.length:.1f} s) is reported as {stated:.1f} s"
        elif stated < gap.shortest.length - truth.detection_s:
            yield f"bound: the outage of {gap.shortest} is reported as at least {stated:.1f} s"


def false_outages(answer: Json, truth: Truth) -> Iterator[str]:
    """An outage of "at most" some length claims only that writes failed somewhere in its span. Timeouts must explain the rest of it."""
    for outage in answer["outages"]:
        span = span_of(outage, truth)
        has_writes = any(span.widened(-TOLERANCE_S).contains(commit) for commit in truth.commits)
        gaps = [gap for gap in truth.gaps() if span.overlaps(gap.longest)]
        if outage["may_be_shorter"] and gaps:
            measured = sum(gap.longest.length for gap in gaps)
            if span.length > measured + truth.detection_s + truth.unwitnessed_s(gaps[0]):
                yield f"bound: an outage of {measured:.1f} s is reported as at most {span}"
        elif has_writes:
            yield f"writes: they were acknowledged during the reported outage of {span}"


def times_in(cause: Json, pattern: str, text: str | None = None) -> list[float]:
    """Returns the times that the one group of a pattern finds in the text of a cause. The text has no dates."""
    since = time_of(cause["since"])
    clocks = re.findall(pattern, text or cause["text"])
    return [since + math.remainder(time_of(f"{cause['since'][:11]}{clock}Z") - since, 86400) for clock in clocks]


def stated_times(cause: Json) -> list[float]:
    """Returns the begin of a cause, and the times in its first sentence."""
    return [time_of(cause["since"]), *times_in(cause, CLOCK, cause["text"].split(". ")[0])]


def cited_entries(cause: Json) -> Iterator[str]:
    """Yields each cited line with the stack trace that follows it."""
    for place in cause["lines"]:
        first, *rest = read(place["file"]).split("\n")[place["line"] - 1:]
        yield "\n".join([first, *itertools.takewhile(lambda line: not line[:1].isdigit(), rest)])


def has_happened(cause: Json, truth: Truth) -> bool:
    """Returns False for a cause that the recorder cannot produce, and for an unknown one."""
    code, server = cause["cause"], cause["server"]
    if code in QUOTATIONS:
        return any(re.search(QUOTATIONS[code], entry) for entry in cited_entries(cause))

    times = stated_times(cause)
    span = Span(times[0], max(times))
    near = span.widened(REACTION_S)
    stops = truth.during(near, "kill", server) + truth.during(near, "pause", server)
    delays = truth.during(near, "stall", server) + truth.during(near, "pause", server)
    kept_running = not any(fault.span.contains(Span(span.since, span.since + REACTION_S)) for fault in stops)
    is_in_gap = any(gap.longest.overlaps(near) for gap in truth.gaps())
    has_failed_write = any(not zxid and server in (None, through) and near.overlaps(attempt) for through, attempt, zxid in truth.attempts)
    return bool({
        "died": any(near.since <= fault.span.since for fault in truth.during(near, "kill", server)),
        "frozen": any(fault.span.widened(REACTION_S).contains(span) for fault in truth.during(near, "pause", server)),
        "disk": any(fault.span.widened(REACTION_S).contains(Span(span.until, span.until)) for fault in delays),
        "cut": truth.during(near, "partition") and kept_running and has_failed_write,
        "partition": truth.during(near, "partition") and not stops,
        "no-votes": truth.during(near) and is_in_gap,
        "stepdown": truth.during(near, "reconfig") and is_in_gap,
        "away": not truth.has_served(server, Span(min(times) + TOLERANCE_S, span.since)),
        "closed": kept_running and has_failed_write,
        "silent": stops or (truth.during(near) and has_failed_write),
        "gone": has_failed_write,
        "unknown": is_in_gap,
    }.get(code))


def wrong_restart(cause: Json, log: Log) -> Iterator[str]:
    starts = [round(time * 1000) for time in times_in(cause, f"(?:started again at|times until) ({CLOCK})")]
    if not set(starts) <= set(log.starts):
        yield "no start is logged at that time"

    # The printed length is rounded to its last digit.
    for bound, minutes, number, unit in re.findall(r"its last line (at most )?(?:(\d+) min )?([\d.]+) (m?s) before", cause["text"]):
        unit_ms = 1 if unit == "ms" else 1000
        stated_ms = int(minutes or 0) * 60000 + float(number) * unit_ms
        rounding_ms = unit_ms / 10 ** len(number.partition(".")[2]) if minutes or float(number) >= 10 else 1
        silent_ms = starts[0] - max(stamp for stamp in log.stamps if stamp < starts[0])
        if silent_ms > stated_ms + rounding_ms or (not bound and silent_ms < stated_ms - rounding_ms):
            yield f"the last line precedes the start by {silent_ms} ms"


def wrong_times(cause: Json, truth: Truth) -> Iterator[str]:
    """Yields the reason for each false time of a cause. Only an estimate may be computed from a timeout."""
    server, since = cause["server"], time_of(cause["since"])
    estimates = times_in(cause, f"(?:about|ensemble since) ({CLOCK})")
    for time in [since, *times_in(cause, CLOCK)]:
        is_estimate = time in estimates or time == since
        if not truth.is_logged(time) and not (is_estimate and truth.precedes_timeout(time)):
            yield "no line has one of its times"

    if server in truth.log_of:
        yield from wrong_restart(cause, truth.log_of[server])

    exits = times_in(cause, f"exited (?:at|between) ({CLOCK})") + times_in(cause, f"exited between {CLOCK} and ({CLOCK})")
    if exits:
        stated = Span(exits[0], exits[-1]).widened(TOLERANCE_S)
        if not any(stated.since <= fault.span.since for fault in truth.during(stated, "kill", server)):
            yield "the server was not killed at that time"

    if "it logged nothing" in cause["text"]:
        begin, end = (round(time * 1000) for time in times_in(cause, CLOCK)[:2])
        if any(begin < stamp < end for stamp in truth.log_of[server].stamps):
            yield "the server has logged a line in that time"

    for time in times_in(cause, f"connected to a leader again at ({CLOCK})"):
        if any(fault.span.widened(-TOLERANCE_S).contains(Span(time, time)) for fault in truth.during(Span(time, time), "kill", server)):
            yield "the server was down at that time"


def explains(cause: Json, outage: Span, truth: Truth) -> bool:
    """Returns False if a cause began after its outage, or if its server acknowledged a write between the cause and the outage."""
    times = stated_times(cause)
    begin, end = min(times), max(times)
    if cause["cause"] == "died" and "started again" in cause["text"]:
        # The last line of a process may be much older than its end.
        started = times_in(cause, f"started again at ({CLOCK})")[0]
        begin = max((fault.span.since for fault in truth.during(Span(begin, started), "kill", cause["server"])), default=begin)
    if cause["cause"] == "disk":
        end += TOLERANCE_S

    has_healed = cause["server"] and truth.has_served(cause["server"], Span(max(begin, end), outage.since))
    return begin <= outage.until and not has_healed


def wrong_causes(part: Json, truth: Truth) -> Iterator[str]:
    """Judges the causes of an outage, or the other problems."""
    for cause in part["causes"]:
        statement = f"{cause['cause']} of server {cause['server']}: {cause['text']}"
        if not has_happened(cause, truth):
            yield f"cause: {statement}"
        elif cause["cause"] not in EFFECTS:
            yield from (f"time: {reason}: {statement}" for reason in wrong_times(cause, truth))
            if "since" in part and not explains(cause, span_of(part, truth), truth):
                yield f"blame: the outage of {span_of(part, truth)} is not due to {statement}"


def failures(answer: Json, truth: Truth) -> Iterator[str]:
    """Yields each wrong or missing statement. Its first word is the kind of failure."""
    yield from wrong_lengths(answer, truth)
    yield from false_outages(answer, truth)

    for outage in answer["outages"]:
        span = span_of(outage, truth)
        has_logged_begin = truth.is_logged(span.since) or truth.precedes_timeout(span.since)
        if not has_logged_begin or (outage["until"] and not truth.is_logged(span.until)):
            yield f"time: no line has a time of the outage of {span}"
        if all(cause["cause"] in EFFECTS for cause in outage["causes"]):
            yield f"cause: the outage of {span} has none"

    # The servers of a recording share one clock.
    yield from (f"time: {note['text']}" for note in answer["notes"] if note["note"] == "clock")

    parts = [*answer["outages"], answer["rest"]]
    for part in parts:
        yield from wrong_causes(part, truth)

    texts = answer["limits"] + [text for part in parts for text in part["unknown"] + part["advice"]]
    texts += [entry["text"] for entry in answer["undecided"] + answer["notes"] + answer["sessions"]]
    texts += [group["meaning"]["check"] or "" for group in answer["explained"] + answer["unexplained"] if group["meaning"]]
    for text in dict.fromkeys(texts):
        if ASKS_FOR_SERVER_LOG.search(text):
            yield f"request: {text}"
        if HARMS_DATA.search(text):
            yield f"advice: {text}"
