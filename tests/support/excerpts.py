"""Cuts the recordings in tests/outages as people hand logs over, and compares the answer about such an excerpt with that about all lines."""
import datetime
import functools
import os
import random
import re
import textwrap

from recordings import TOP, logs_in, read

# One end of a connection may log its loss later than the other, and a leader checks its quorum once in each tick.
TOLERANCE_S = 2.5
ZONE_S = 900
# A cause is also true if the truth is one of these, of which it states a part.
PART_OF = {"cut": {"partition"}, "crashed": {"error"}, "frozen": {"jvm-pause"}, "no-votes": {"partition"}, "stepdown": {"crashed"},
           "died": {"crashed"}, "silent": {"frozen", "cut", "partition", "disk", "died"},
           "gone": {"died", "crashed", "closed", "error", "stepdown", "no-quorum", "old-epoch", "sync-failed", "disk"},
           "closed": {"old-epoch", "sync-failed"},
           "away": {"died", "crashed", "frozen", "cut"}}
HEDGES = re.compile(r"(?i)\b(probably|possibly|likely cause|guess)\b")
# These quote a line, or tell what a client has logged about itself.
QUOTING = {"disk", "error", "tls", "sasl", "oversize", "too-many", "digest-mismatch", "client-ahead", "init-limit", "sync-failed", "old-epoch",
           "no-quorum", "no-leader-port", "no-channel", "not-serving", "reset", "lagging", "jvm-pause", "client", "no-connection", "sessions", "unknown", "elected"}


def entries_of(text):
    """Splits a log into its messages, each with its stack trace."""
    return [entry for entry in re.split(r"(?m)^(?=\[?\d{4}-\d\d-\d\d)", text) if entry]


def sampled(share):
    return lambda logs, rng: [[entry for entry in log if rng.random() < share] for log in logs]


def matching(pattern):
    return lambda logs, rng: [[entry for entry in log if re.search(pattern, entry)] for log in logs]


def without_traces(logs, rng):
    return [[entry.splitlines(keepends=True)[0] for entry in log] for log in logs]


def wrapped(logs, rng):
    return [["".join(textwrap.fill(line, 100, expand_tabs=False) + "\n" for line in entry.splitlines()) for entry in log] for log in logs]


def heads(logs, rng):
    return [log[:rng.randint(0, len(log))] for log in logs]


def tails(logs, rng):
    return [log[rng.randint(0, len(log)):] for log in logs]


def with_holes(logs, rng):
    cuts = [sorted(rng.randint(0, len(log)) for _ in range(2)) for log in logs]
    return [log[:begin] + log[end:] for log, (begin, end) in zip(logs, cuts, strict=False)]


def one_file(logs, rng):
    return [rng.choice(logs)]


def all_but_one_file(logs, rng):
    return rng.sample(logs, len(logs) - 1)


def concatenated(logs, rng):
    return [sum(rng.sample(logs, len(logs)), [])]


def without_level(logs, rng):
    """Each log loses one level, or none."""
    levels = [rng.choice(("INFO", "WARN", "ERROR", None)) for _ in logs]
    return [[entry for entry in log if not level or level not in entry[:200]] for log, level in zip(logs, levels, strict=False)]


def some_files(logs, rng):
    return rng.sample(logs, rng.randint(1, len(logs)))


def same_time(logs, rng):
    """All logs begin and end at the same times, as after a rotation or a query."""
    begin, end = sorted(rng.choice(rng.choice(logs))[:24] for _ in range(2))
    return [[entry for entry in log if begin <= entry[:24] <= end] for log in logs]


CLIENT_PORT_CHECKS = ("INFO [NIOWorkerThread-1:NIOServerCnxn@518] - Processing ruok command from ADDRESS",
                      "WARN [NIOWorkerThread-1:NIOServerCnxn@380] - Unable to read additional data from client sessionid 0x0, likely client has closed socket",
                      "WARN [NIOWorkerThread-1:NIOServerCnxn@373] - Close of session 0x0\njava.io.IOException: Connection reset by peer")
ELECTION_PORT_CHECK = ("INFO [ListenerHandler-/0.0.0.0:3888:QuorumCnxManager@1076] - Received connection request from ADDRESS",
                       "WARN [ListenerHandler-/0.0.0.0:3888:QuorumCnxManager@630] - Exception reading or writing challenge\njava.io.EOFException")
QUORUM_PORT_CHECK = ("ERROR [LearnerHandler-ADDRESS:LearnerHandler@720] - Unexpected exception in LearnerHandler: \njava.io.EOFException",
                     "WARN [LearnerHandler-ADDRESS:LearnerHandler@736] - ******* GOODBYE SIDADDRESS ********")


def with_health_checks(logs, rng):
    """A load balancer connects to each open port of the servers, at times at which they have lines."""
    def checked(log):
        text, is_leading = "".join(log), False
        has_ids, has_elections = "GOODBYE sid:" in text or "version=3.10" in text, "New election" in text
        for entry in log:
            yield entry
            is_leading = "Have quorum of" in entry or (is_leading and not re.search("Shutdown called|LOOKING$|Reading configuration", entry, re.M))
            if "Reading configuration" in text and re.match(r"\d{4}-\S+ \S+,\d+ ", entry) and rng.random() < 0.1:
                messages = (rng.choice(CLIENT_PORT_CHECKS),) + ELECTION_PORT_CHECK * has_elections + QUORUM_PORT_CHECK * is_leading
                for message in messages:
                    message = message.replace("SID", "sid:0 " * has_ids).replace("ADDRESS", "/192.0.2.200:%d" % (40000 + len(entry)))
                    yield "%s %s\n" % (entry[:23], message)

    return [list(checked(log)) for log in logs]


def both(first, second):
    return lambda logs, rng: second(first(logs, rng), rng)


FIXED = {"all": lambda logs, rng: logs, "errors": matching("ERROR"), "warnings": matching("WARN|ERROR"), "grep": matching("LOOKING|LEADING|FOLLOWING|Exception"), "no traces": without_traces,
         "wrapped": wrapped}
RANDOM = {"most": sampled(0.9), "half": sampled(0.5), "few": sampled(0.1), "heads": heads, "tails": tails, "holes": with_holes,
          "one file": one_file, "all but one file": all_but_one_file, "concatenated": concatenated, "levels": without_level,
          "some files": some_files, "same time": same_time, "some files at the same time": both(same_time, some_files),
          "health checks": with_health_checks, "health checks in tails": both(with_health_checks, tails),
          "health checks in some files": both(with_health_checks, both(same_time, some_files))}


@functools.lru_cache(maxsize=None)
def recording(name):
    return [entries_of(read(path)) for path in logs_in(os.path.join(TOP, "tests", "outages", name), "*.log*")]


def excerpt(name, kind, seed):
    return {**FIXED, **RANDOM}[kind](recording(name), random.Random("%s, %s, seed %d" % (name, kind, seed)))


def write_logs(folder, logs):
    """Returns the paths."""
    paths = [os.path.join(folder, "part%d.txt" % i) for i in range(len(logs))]
    for path, log in zip(paths, logs, strict=False):
        with open(path, "w", encoding="utf-8") as f:
            f.write("".join(log))
    return paths


def seconds_between(earlier, later):
    """Ignores whole time zones, because an excerpt may lack the events that align the clocks."""
    a, b = (datetime.datetime.fromisoformat(time.rstrip("Z")) for time in (earlier, later))
    return ((b - a).total_seconds() + ZONE_S / 2) % ZONE_S - ZONE_S / 2


def all_causes(answer):
    return [cause for part in answer["outages"] + [answer["rest"]] for cause in part["causes"]]


def fits_outage(outage, true, timeout_s):
    length = true["lasted_us"] / 1e6
    begin = seconds_between(true["since"], outage["since"])
    if outage["assumed_timeout_us"]:  # the answer states this assumption
        begin += outage["assumed_timeout_us"] / 1e6 - timeout_s
    end = seconds_between(true["until"], outage["until"]) if outage["until"] else None
    if outage["leader_before"] not in (None, true["leader_before"]) or outage["leader"] not in (None, true["leader"]):
        return False
    if begin > length + TOLERANCE_S or (end is not None and end < -length - TOLERANCE_S):
        return False
    if true["may_be_shorter"]:
        return True
    too_long = begin < -TOLERANCE_S or (end or 0) > TOLERANCE_S
    too_short = begin > TOLERANCE_S or (end or 0) < -TOLERANCE_S
    return (outage["may_be_shorter"] or not too_long) and (outage["may_be_longer"] or not too_short)


def times_of(logs, words):
    return [re.search(r"\d{4}-\S+ [\d:,]+", entry)[0].replace(",", ".") for log in logs for entry in log if words in entry]


def contradictions(answer, parts, truth, logs):
    """Yields each claim about the parts that the truth about the whole logs contradicts."""
    boot = min(times_of(logs, "Have quorum of") or times_of(logs, "Getting a "), default=None)  # the truth omits the time before the first leader
    # The log of a server with a wrong myid names another server.
    is_named = "no-id" not in [note["note"] for note in answer["notes"]] and "same-myid" not in [cause["cause"] for cause in all_causes(truth)]
    timeout_s = truth["tick_ms"] * truth["sync_limit"] / 1000
    for outage in answer["outages"]:
        named = outage if is_named else {**outage, "leader": None, "leader_before": None}
        is_boot = boot and not outage["leader_before"] and seconds_between(boot, outage["until"] or outage["since"]) < TOLERANCE_S
        if not is_boot and not any(fits_outage(named, true, timeout_s) for true in truth["outages"]):
            yield "%s (leaders %s and %s)" % (outage["summary"], outage["leader_before"], outage["leader"])
    # A new leader after the loss of an old one is an outage, whatever else is missing.
    losses, quorums = times_of(parts, "Exception when following"), times_of(parts, "Have quorum of")
    if not answer["outages"] and not answer["limits"] and re.match("the logs show no (outage|loss)", answer["rest"]["summary"]):
        if any(0 <= seconds_between(true["since"], loss) <= seconds_between(true["since"], quorum) <= true["lasted_us"] / 1e6 + 1
               for true in truth["outages"] for loss in losses for quorum in quorums):
            yield answer["rest"]["summary"]
    for cause in all_causes(answer):
        if cause["guess"] or HEDGES.search(re.sub('".*"', "", cause["text"])):
            yield "a guess: " + cause["text"]
        if cause["cause"] in QUOTING or re.search("found its connection closed|received nothing on its", cause["text"]):
            continue
        # Without its error, a second process on the same port looks like a restart.
        if cause["text"].startswith("was started again") and times_of(logs, "exiting abnormally\njava.net.BindException"):
            continue
        codes = {true["cause"] for true in all_causes(truth) if not is_named or None in (true["server"], cause["server"]) or true["server"] == cause["server"]}
        # Each election closes the connections of the servers that keep running.
        is_effect = cause["cause"] in ("closed", "gone") and truth["outages"] and not codes & {"died", "crashed", "frozen", "cut"}
        # A link has two ends. The answer names the network as one cause of a timeout, or names the link to a leader that was cut off.
        is_of_link = cause["cause"] == "silent" or "between it and the leader" in cause["text"]
        is_effect = is_effect or (is_of_link and "cut" in [true["cause"] for true in all_causes(truth)])
        if not is_effect and not codes & ({cause["cause"]} | PART_OF.get(cause["cause"], set())):
            yield "%s zoo%s: %s" % (cause["cause"], cause["server"], cause["text"])
    blames = {session["session"]: session["blame"] for session in truth["sessions"]}
    for session in answer["sessions"]:
        if session["blame"] not in ("unknown", blames.get(session["session"])):
            yield "%s: %s" % (session["blame"], session["text"])
    if is_named and not {log["server"] for log in answer["logs"]} <= {log["server"] for log in truth["logs"]} | {None}:
        yield "the servers %s" % answer["logs"]


# Abbreviations in tests/outages/written.txt. Each takes the words after it, and returns messages.
STEPS = {
    "starts": lambda me: ["Reading configuration from: zoo.cfg"],
    "alone": lambda me: ["Reading configuration from: zoo.cfg", "WARN running in standalone mode", "tickTime set to 2000"],
    "looks": lambda me, zxid="0x4": ["LOOKING", "New election. My id = %s, proposed zxid=%s" % (me, zxid)],
    "follows": lambda me, sync="diff from the leader": ["FOLLOWING", "FOLLOWING - LEADER ELECTION TOOK - 9", "Getting a %s 0x4" % sync],
    "serves": lambda me: ["Learner received UPTODATE message"],
    "wins": lambda me: ["LEADING", "LEADING - LEADER ELECTION TOOK - 9"],
    "leads": lambda me, ids, epoch: ["Have quorum of supporters%s; starting up and setting last processed zxid: 0x%s00000000"
                                     % ("" if ids == "-" else ", sids: [%s]" % ids, epoch)],
    "admits": lambda me, peer, role="participant": ["[LearnerHandler-/192.0.2.%s:40000] Follower sid: %s : info : zk:2888:3888:%s" % (peer, peer, role)],
    "drops": lambda me, peer, how: ["ERROR [LearnerHandler-/192.0.2.%s:40000] Unexpected exception in LearnerHandler // %s" % (peer, how),
                                    "WARN GOODBYE /192.0.2.%s:40000" % peer],
    "loses": lambda me, how: ["WARN Exception when following the leader // " + how],
    "quits": lambda me: ["Shutdown called. For the reason Not sufficient followers synced"],
    "vote": lambda me, peer, state, leader, epoch: ["Notification: %s (n.leader), 0x4 (n.zxid), 0x%d (n.round), %s (n.state), %s (n.sid), 0x%s (n.peerEpoch)"
                                                    % (leader, int(epoch) + 1, state, peer, epoch)],
    "broken": lambda me, peer: ["WARN Connection broken for id %s, my id = %s // EOF" % (peer, me)],
    "fsync": lambda me, ms: ["WARN fsync-ing the write ahead log in SyncThread:%s took %sms" % (me, ms)],
    "pause": lambda me, ms: ["WARN Detected pause in JVM or host machine (eg GC): pause of approximately %s ms" % ms],
    "expires": lambda me, session, ms: ["Expiring session %s, timeout of %sms exceeded" % (session, ms)],
    "opens": lambda me, n: ["Established session 0x%x with negotiated timeout 6000" % (0x1000 + i) for i in range(int(n))],
    "runs": lambda me: ["Processing ruok command"],
    "tries": lambda me: ["Opening socket connection to server birch:2181"],
    "connects": lambda me, session, ms: ["Session establishment complete on server birch:2181, session id = %s, negotiated timeout = %s" % (session, ms)],
    "waits": lambda me, session, ms: ["WARN Client session timed out, have not heard from server in %sms for session id %s" % (ms, session)],
    "fails": lambda me, session, how: ["WARN Session %s for server birch:2181, Closing socket connection. // %s" % (session, how)],
}
EXCEPTIONS = {"EOF": "java.io.EOFException", "TIMEOUT": "java.net.SocketTimeoutException: Read timed out",
              "REFUSED": "java.net.ConnectException: Connection refused", "RESET": "java.net.SocketException: Connection reset",
              "SYNC_TIMEOUT": "java.net.SocketTimeoutException: Read timed out\n\tat org.apache.zookeeper.server.quorum.Learner.syncWithLeader(Learner.java:1)",
              "NO_HOST": "java.net.UnknownHostException: birch", "NO_ROUTE": "java.net.NoRouteToHostException: No route to host"}
BOOT = ["1,2,3 0 starts; looks", "3 1 wins; admits 1; admits 2", "1,2 1 follows", "3 1.1 leads 1,3 1; syncLimit set to 5", "1,2 1.2 serves"]


def written_logs(script):
    """Returns the logs for lines of the form "AUTHORS SECONDS MESSAGE; MESSAGE". An author is the id of a server, or c for a client."""
    logs = {}
    for line in [step for row in script if not row.startswith("options ") for step in (BOOT if row == "boot" else [row])]:
        authors, seconds, messages = line.split(" ", 2)
        time = "" if seconds == "-" else (datetime.datetime(2026, 3, 2, 10) + datetime.timedelta(seconds=float(seconds))).strftime("%F %T,%f")[:-3]
        for me in authors.split(","):
            for step in messages.split("; "):
                word, *words = step.split()
                for message in STEPS[word](me, *words) if word in STEPS else [step]:
                    message, _, exception = message.partition(" // ")
                    level = "" if message.startswith(("WARN", "ERROR", "- ")) else "INFO "
                    entry = "%s %s%s%s\n" % (time, "" if me == "c" else "[myid:%s] " % me, level, message)
                    logs.setdefault(me, []).append(entry + (EXCEPTIONS.get(exception, exception) + "\n" if exception else ""))
    return [logs[me] for me in sorted(logs)]


def written_options(script):
    """Returns the words of the lines of the form "options WORD..."."""
    return [word for row in script if row.startswith("options ") for word in row.split()[1:]]


def expected_inputs(name):
    """Returns the lines of each input in a file of expected answers. Each paragraph after the first has an input, a line "--", and an outline."""
    return [case.partition("\n--")[0].splitlines() for case in read(TOP, "tests", "outages", name).rstrip("\n").split("\n\n")[1:]]


def outline(answer):
    """Returns the claims of an answer as lines, with their evidence, and the places of the warnings."""
    def cited(claim):
        return " ".join("%s:%d" % (place["file"][-5], place["line"]) for place in claim["lines"])

    def causes(part):
        return ["  %s%s %s [%s] %s" % (c["cause"], " zoo%d" % c["server"] if c["server"] else "", (c["since"] or "")[14:23], cited(c), c["text"])
                for c in part["causes"]] + ["  %s: %.30s" % (key, text) for key in ("unknown", "advice") for text in part[key] if part["causes"]]

    lines = []
    for outage in answer["outages"]:
        lines += ["%s (leaders %s, %s) [%s]" % (outage["summary"], outage["leader_before"], outage["leader"], cited(outage))] + causes(outage)
    lines += ["other problems"] * bool(answer["rest"]["causes"]) + causes(answer["rest"])
    lines += ["session %s: %s, %s [%s]" % (s["session"], s["cause"], s["blame"], cited(s)) for s in answer["sessions"]]
    lines += ["undecided %s: %s [%s]" % (u["question"], u["rule"], cited(u)) for u in answer["undecided"]]
    lines += ["limit: " + limit.split(". ")[0] for limit in answer["limits"] if re.search("seems to lack lines|not supported|last election", limit)]
    lines += ["%s: %s" % (key, ", ".join(cited(group).split()[0] for group in answer[key])) for key in ("unexplained", "explained") if answer[key]]
    lines += ["voters: %d" % answer["voters"]] * (answer["voters"] > 3)
    lines += ["note: " + note["note"] for note in answer["notes"] if note["note"] in ("sync-limit", "end")]
    lines += ["all-clear"] * (answer["rest"]["well"] and not answer["outages"])
    return [re.sub(r"/\S*/part", "part", line).rstrip() for line in lines]
