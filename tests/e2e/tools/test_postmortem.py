"""Tests `postmortem` on the logs in docs/outage, which Apache ZooKeeper has written while its leader was paused, on other forms of these
logs, and on members that run here."""
import bz2
import csv
import datetime
import gzip
import io
import json
import lzma
import os
import re
import shutil
import subprocess
import textwrap

import harness
import launcher_case
from ensemble import program
from recordings import TOP, read

OUTAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "outage")
STAMP = re.compile(r"(?m)^(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3})")
SESSION = "0x100a5c2f3e80007"


def example(i):
    with open(os.path.join(OUTAGE, "zk%d.log" % i)) as f:
        return f.read()


def time_of(stamp):
    return datetime.datetime.strptime(stamp, "%Y-%m-%d %H:%M:%S,%f")


def shifted(text, seconds):
    return STAMP.sub(lambda m: (time_of(m[1]) + datetime.timedelta(seconds=seconds)).strftime("%Y-%m-%d %H:%M:%S,%f")[:-3], text)


def timed_lines(text):
    """Yields each line with its time in UTC. The line of an exception has the time of its message."""
    at = None
    for line in text.splitlines():
        at = time_of(line[:23]).isoformat(timespec="microseconds") + "Z" if STAMP.match(line) else at
        yield at, line


def causes(answer):
    return [(c["cause"], c["server"]) for c in answer["causes"]]


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.env["TZ"] = "UTC"
        self.logs = [os.path.join(OUTAGE, "zk%d.log" % i) for i in (1, 2, 3)]

    def write(self, name, content):
        path = os.path.join(self.folder, name)
        with open(path, "wb") as f:
            f.write(content if isinstance(content, bytes) else content.encode())
        return path

    def answer(self, *args):
        return json.loads(self.ok(None, "postmortem", "--json", *args))

    def assert_frozen_leader(self, *paths):
        """Checks that these files give the answer of the example, and returns the codes of their notes."""
        answer = self.answer(*paths)
        self.assertEqual([causes(o) for o in answer["outages"]], [[("frozen", 3), ("elected", None)]], answer)
        self.assertEqual(answer["outages"][0]["leader"], 2)
        self.assertAlmostEqual(answer["outages"][0]["lasted_us"], 10866000, delta=100000)
        return [n["note"] for n in answer["notes"]]


class Forms(Case):
    def test_the_example(self):
        self.assertEqual(self.assert_frozen_leader(*self.logs), [])

    @harness.slow
    def test_each_form_gives_the_same_answer(self):
        forms = {
            "gzip": lambda i, t: gzip.compress(t.encode()),
            "windows": lambda i, t: t.replace("\n", "\r\n").encode("utf-16"),
            "mark": lambda i, t: t.encode("utf-8-sig"),
            "kubectl": lambda i, t: "".join("%s %s\n" % pair for pair in timed_lines(t)),
            "docker": lambda i, t: "".join(json.dumps({"log": line + "\n", "time": at}) + "\n" for at, line in timed_lines(t)),
            "journald": lambda i, t: "".join("Dec 25 %s zk%d java[811]: %s\n" % (at[11:19], i, line) for at, line in timed_lines(t)),
            "kafka": lambda i, t: re.sub(r"(?m)^(.{23}) \[.*\] (INFO|WARN|ERROR) (\S+) - (.*)", r"[\1] \2 \4 (\3)", t),
            "glued": lambda i, t: re.sub(r"(?m)^(.{23}) (\[.*\]) (INFO|WARN|ERROR) ", r"\1 \3 \2 ", t).replace("\n", " ") + "\n",
            "wrapped": lambda i, t: t.replace(" n.round", "\nn.round"),
            "grep": lambda i, t: "".join("zk%d.log:%d:%s\n" % (i, n, line) for n, line in enumerate(t.splitlines(), 1)),
            "monotonic": lambda i, t: re.sub(r"(?m)^(?=.)", "[ 1234.567890] zk%d java[811]: " % i, t),
            "weekday": lambda i, t: "".join("Fri %s %s UTC zk%d java[811]: %s\n" % (at[:10], at[11:19], i, line) for at, line in timed_lines(t)),
            "any prefix": lambda i, t: re.sub(r"(?m)^(?=.)", "<14> [east] (rack 7) {zk} ", t),
            "compact": lambda i, t: STAMP.sub(lambda m: re.sub(r"\D", "", m[1]), t),
            "millis": lambda i, t: STAMP.sub(lambda m: "%d" % ((time_of(m[1]) - datetime.datetime(1970, 1, 1)).total_seconds() * 1000 + 0.5), t),
            "american": lambda i, t: STAMP.sub(lambda m: time_of(m[1]).strftime("%m/%d/%Y %I:%M:%S.%f %p"), t),
            "newest first": lambda i, t: "".join(reversed(t.splitlines(True))),
            "newest entry first": lambda i, t: "".join(reversed(re.split(r"(?m)^(?=\d{4}-)", t))),
            "undated": lambda i, t: re.sub(r"(?m)^\d{4}-\d\d-\d\d ", "", t),
        }
        for name, form in forms.items():
            with self.subTest(name):
                self.assert_frozen_leader(*[self.write("%s%d" % (name, i), form(i, example(i))) for i in (1, 2, 3)])

    @harness.slow
    def test_exports_give_the_same_answer_in_both_orders(self):
        def as_csv(rows):
            text = io.StringIO()
            csv.writer(text).writerows([("@timestamp", "kubernetes.pod_name", "message")] + [("Dec 25, 2026 @ " + at[11:23], *rest) for at, *rest in rows])
            return text.getvalue()

        def loki_stream(rows, pod):
            return {"stream": {"pod": pod}, "values": [["%d" % (datetime.datetime.fromisoformat(at[:-1] + "+00:00").timestamp() * 1e9), line]
                                                       for at, own, line in rows if own == pod]}

        exports = {
            "csv": as_csv,
            "array": lambda rows: json.dumps([{"line": line, "timestamp": at, "fields": {"pod": pod}} for at, pod, line in rows]),
            "kibana": lambda rows: json.dumps({"hits": {"hits": [{"_source": {"@timestamp": at, "message": line, "kubernetes": {"pod": {"name": pod}}}}
                                                                 for at, pod, line in rows]}}, indent=2),
            "cloudwatch": lambda rows: json.dumps({"events": [{"logStreamName": pod, "message": line} for _, pod, line in rows]}, indent=4),
            "insights": lambda rows: json.dumps({"results": [[{"field": "@logStream", "value": pod}, {"field": "@message", "value": line}]
                                                             for _, pod, line in rows]}, indent=4),
            "splunk": lambda rows: "".join(json.dumps({"result": {"_raw": line, "_time": at, "host": pod}}) + "\n" for at, pod, line in rows),
            "loki": lambda rows: json.dumps({"data": {"result": [loki_stream(rows, "zk-%d" % i) for i in (1, 2, 3)]}}),
            "nested": lambda rows: "".join(json.dumps({"pod": pod, "log": json.dumps({"message": line})}) + "\n" for _, pod, line in rows),
        }
        lines = [(at, "zk-%d" % i, line) for i in (1, 2, 3) for at, line in timed_lines(example(i))]
        entries = [(next(timed_lines(entry))[0], "zk-%d" % i, entry) for i in (1, 2, 3) for entry in re.split(r"(?m)^(?=\d{4}-)", example(i))[1:]]
        for name, export in exports.items():
            for unit, rows in (("lines", sorted(lines, key=lambda row: row[0])), ("entries", sorted(entries, key=lambda row: row[0]))):
                for step in (1, -1):
                    with self.subTest("%s, %s, step %d" % (name, unit, step)):
                        self.assertEqual(self.assert_frozen_leader(self.write(name, export(rows[::step]))), [])

    def test_folders_and_archives(self):
        os.makedirs(os.path.join(self.folder, "all", "old"))
        paths = [self.write("all/zk1.log", example(1)), self.write("all/old/zk2.log.gz", gzip.compress(example(2).encode())),
                 self.write("all/zk3.log", example(3))]
        self.assertEqual(self.assert_frozen_leader("all"), [])
        packed = [shutil.make_archive(os.path.join(self.folder, "logs"), form, self.folder, "all") for form in ("tar", "gztar", "xztar", "zip")]
        status, _, err = self.pc(None, "postmortem", packed[0])
        if status == 1 and "cannot load" in err:
            self.assertIn("tar -xf", err)
            self.skipTest("libarchive is missing")
        for path in packed:
            self.assertEqual(self.assert_frozen_leader(path), [])
        self.assertRegex(self.answer(packed[0])["outages"][0]["lines"][0]["file"], r"logs.tar/all/")
        self.assert_frozen_leader(self.write("1.xz", lzma.compress(example(1).encode())), paths[1], self.write("3.bz2", bz2.compress(example(3).encode())))

    def test_zstd_and_lz4(self):
        for command, packer in (("zstd -c", "zstd"), ("pzstd -c", "zstd"), ("lz4 -c", "lz4"), ("lz4 -c -l", "lz4")):
            if not shutil.which(command.split()[0]):
                self.skipTest(command.split()[0] + " is missing")
            packed = subprocess.run(command.split(), input=example(1).encode(), stdout=subprocess.PIPE, check=True).stdout
            path = self.write("packed", packed)
            if "un" + packer in self.pc(None, "postmortem", path)[2]:
                self.skipTest("libarchive is missing, or lacks " + packer)
            self.assertEqual(self.assert_frozen_leader(path, *self.logs[1:]), [])

    def test_a_window_of_zstd_that_is_too_large_is_no_damage(self):
        # A frame without data, whose header asks for a window of 2^28 bytes.
        status, _, err = self.pc(None, "postmortem", self.write("packed", bytes.fromhex("28b52ffd0090010000")))
        self.assertEqual((status, "--long" in err, "damaged" in err), (1, True, False), err)

    def test_an_ambiguous_date_is_named_or_read_as_given(self):
        logs = [self.write("zk%d.log" % i, example(i).replace("2026-12-25", "25/12/26")) for i in (1, 2, 3)]
        self.assertEqual(self.assert_frozen_leader(*logs), ["dates"] * 3)
        for order, day in (("dmy", "2026-12-25"), ("ymd", "2025-12-26")):
            answer = self.answer("--dates", order, *logs)
            self.assertEqual((answer["outages"][0]["since"][:10], answer["notes"]), (day, []))
        self.assertEqual(self.pc(None, "postmortem", "--dates", "ydm", *logs)[0], 2)

    def test_several_servers_in_one_file_and_on_standard_input(self):
        mixed = sorted(((at, "\x1b[36mzoo%d-1  |\x1b[0m %s\n" % (i, line)) for i in (1, 2, 3) for at, line in timed_lines(example(i))),
                       key=lambda pair: pair[0])
        self.assert_frozen_leader(self.write("compose", "".join(line for _, line in mixed)))
        done = subprocess.run([program("pseudo-cluster"), "postmortem", "--json"], input="".join(map(example, (1, 2, 3))), text=True,
                              stdout=subprocess.PIPE, env=self.env, check=True)
        self.assertEqual(causes(json.loads(done.stdout)["outages"][0])[0], ("frozen", 3))

    def test_rotated_files_in_any_order_and_a_file_given_twice(self):
        lines = example(2).splitlines(True)
        old, new = self.write("zk2.log.1.gz", gzip.compress("".join(lines[:15]).encode())), self.write("zk2.log", "".join(lines[15:]))
        self.assertEqual(self.assert_frozen_leader(new, self.logs[0], old, self.logs[2], self.logs[0]), [])

    def test_clocks_are_aligned(self):
        for seconds in (4, -3600):
            paths = [self.write("early.log", shifted(example(1), seconds))] + self.logs[1:]
            self.assertEqual(self.assert_frozen_leader(*paths), ["clock"])
            note = self.answer(*paths)["notes"][0]
            self.assertEqual(note["server"], 1)
            self.assertAlmostEqual(note["ahead_us"], seconds * 1000000, delta=100000)

    def test_an_observer_is_aligned_by_a_log_that_is_shifted_itself(self):
        ahead = {1: -3600, 2: -120, 6: -0.3}
        folder = os.path.join(TOP, "tests", "outages", "seeds", "9085")
        paths = [self.write(f"ahead{i}.log", shifted(read(folder, f"zk{i}.log.gz"), seconds)) for i, seconds in ahead.items()]
        shifts = {note["server"]: note["ahead_us"] / 1e6 for note in self.answer(*paths)["notes"] if note["note"] == "clock"}
        errors = [seconds - shifts.get(i, 0) for i, seconds in ahead.items()]
        self.assertLess(max(errors) - min(errors), 0.5)

    def test_files_that_do_not_fit_are_named(self):
        other_day = shifted(example(1), 3 * 86400).replace("myid=1", "myid=4").replace("y id = 1", "y id = 4")
        files = {"no-log": "Dear colleague,\nthe service was down at 12:00:01.\n", "empty": "",
                 "open-line": example(1)[:-20], "damaged": gzip.compress(example(1).encode())[:-30],
                 "other-day": "".join(line for line in other_day.splitlines(True) if "Reading" in line or "Starting" in line),
                 "other-ensemble": shifted(example(1), 0.5)}
        for code, content in files.items():
            with self.subTest(code):
                answer = self.answer(*self.logs, self.write(code, content))
                self.assertEqual([(n["note"], code in n["text"]) for n in answer["notes"]], [(code, True)])
                is_conflict = code.startswith("other")
                self.assertEqual([causes(o)[0] for o in answer["outages"]], [] if is_conflict else [("frozen", 3)])
                if is_conflict:
                    self.assertIn(code, {os.path.basename(step["lines"][0]["file"]) for step in answer["timeline"]})

    def test_wrapped_lines_get_no_conclusion(self):
        for name, wrap in (("terminal", lambda line: re.findall(".{1,120}", line)), ("mail", lambda line: ["> " + part for part in textwrap.wrap(line, 100)])):
            with self.subTest(name):
                answer = self.answer(*[self.write("%s%d" % (name, i), "".join(part + "\n" for line in example(i).splitlines() for part in wrap(line)))
                                       for i in (1, 2, 3)])
                self.assertEqual((answer["outages"], sum("wrapped" in limit for limit in answer["limits"])), ([], 3))

    def test_hiding_keeps_rotated_files_together(self):
        session = "2026-03-02 %s,000 INFO Established session 0x1000000aaaa000%d with negotiated timeout 30000\n"
        logs = [self.write("server.log", session % ("10:10:00", 2)), self.write("server.log.1", session % ("09:10:00", 1))]
        self.assertEqual([[log["server"] for log in self.answer(*option, *logs)["logs"]] for option in ([], ["--hide"])], [[1], [1]])

    def test_errors(self):
        for args, code in (([self.write("text", "hello\n")], 1), ([self.folder], 1), (["missing.log"], 1), ([self.write("xz", b"\xfd7zXZ\0")], 1),
                           (["--since", "noon"] + self.logs, 2), (["--scenario", "--json"] + self.logs, 2),
                           ([SESSION] + self.logs, 4), (["--since", "2031-01-01"] + self.logs, 4)):
            status, out, err = self.pc(None, "postmortem", *args)
            self.assertEqual((status, out, bool(err)), (code, "", True), args)


class Answers(Case):
    def with_expiry(self, more=""):
        """Returns the example with a session that the new leader expires a minute after its last line, and keeps running."""
        later = STAMP.findall(shifted(example(2), 60))[-1]
        lines = "%s INFO Expiring session %s, timeout of 30000ms exceeded\n" % (later, SESSION) + more.replace("TIME", later)
        lines += "%s INFO Processing ruok command\n" % STAMP.findall(shifted(example(2), 70))[-1]
        return [self.logs[0], self.write("secret-name.log", example(2) + lines), self.logs[2]]

    def test_without_the_log_of_the_lost_server_the_merged_lines_replace_a_cause(self):
        for logs in (self.logs[:2], self.logs[:1]):
            outage, = self.answer(*logs)["outages"]
            self.assertEqual(causes(outage)[0], ("silent", 3))
            self.assertNotRegex(outage["causes"][0]["text"], "frozen|network")
            steps = self.answer(*logs)["timeline"]
            self.assertIn("Read timed out", steps[0]["text"])
            self.assertEqual(steps, sorted(steps, key=lambda step: step["first"]))
            self.assertIn("zoo3", outage["unknown"][0])

    def test_an_unproven_outage_gets_a_timeline_and_the_log_that_would_decide_it(self):
        answer = self.answer(self.logs[2])
        self.assertEqual((answer["outages"], answer["rest"]["causes"], answer["undecided"][0]["question"]), ([], [], "outage"))
        self.assertIn(answer["undecided"][0]["text"], answer["limits"][-1])
        lines = example(3).splitlines()
        steps = [lines[step["lines"][0]["line"] - 1] for step in answer["timeline"]]
        self.assertRegex("\n".join(steps), "(?s)GOODBYE.*LOOKING.*FOLLOWING")
        self.assertIn(answer["timeline"][0]["text"], self.ok(None, "postmortem", self.logs[2]))

    def test_the_summary_has_dates_if_the_logs_cover_several_days(self):
        earlier = self.write("zk1.log", shifted(example(1).splitlines(True)[0], -3 * 86400) + example(1))
        self.assertEqual(["2026-12-25" in self.answer(first, *self.logs[1:])["outages"][0]["summary"] for first in (earlier, self.logs[0])], [True, False])

    def test_a_server_keeps_the_id_of_its_log(self):
        for first in (0, 999):
            with self.subTest(first):
                def renamed(text, first=first):
                    text = re.sub(r"(myid=|y id = |for id |n.sid:|n.leader:|sid: |channel to )([123])\b", lambda m: m[1] + str(int(m[2]) - 1 + first), text)
                    return re.sub(r"(?<=sids: ).*?;", lambda ids: re.sub(r"\d", lambda m: str(int(m[0]) - 1 + first), ids[0]), text)

                logs = [self.write("zk%d.log" % i, renamed(example(i))) for i in (1, 2, 3)]
                answer = self.answer(*logs)
                outage, = answer["outages"]
                self.assertEqual((causes(outage)[0], outage["leader"]), (("frozen", first + 2), first + 1))
                self.assertEqual({log["server"]: log["files"] for log in answer["logs"]}, {first + i: logs[i] for i in range(3)})
                self.assertRegex(outage["causes"][1]["text"], "^zoo%d [^:]*elected: .*highest id" % (first + 1))
                self.assertEqual(set(re.findall(r"zoo(\d+)", self.ok(None, "postmortem", *logs))), {str(first + i) for i in range(3)})

    def test_a_duration_is_not_finer_than_the_timestamps(self):
        logs = [self.write("zk%d.log" % i, STAMP.sub(lambda m: m[1][:-4], example(i))) for i in (1, 2, 3)]
        self.assertIn("about 11 s,", self.answer(*logs)["outages"][0]["summary"])
        client = self.write("app.log", "".join("2026-03-02 10:00:05 %s\n" % line for line in (Excerpts.REFUSED, Excerpts.CONNECTED % SESSION)))
        self.assertIn("than 1 s", self.answer(client)["rest"]["causes"][0]["text"])

    def test_a_line_without_an_id_has_no_author_if_several_servers_write_to_its_file(self):
        line = "2026-03-02 10:00:%02d,000 %s\n"
        log = "".join(line % (i, "[myid:%d] INFO Processing ruok command" % (i % 2 + 1)) for i in range(30))
        log += line % (40, "WARN Too many connections from /192.0.2.7 - max is 60") + line % (41, "[myid:2] WARN Too busy to snap")
        answer = self.answer(self.write("all.log", log))
        self.assertEqual((answer["rest"]["causes"], [w["server"] for w in answer["unexplained"]]), ([], [None, 2]))

    def test_report_is_another_name_for_html(self):
        self.assertEqual(*[self.ok(None, "postmortem", option, "-", *self.logs) for option in ("--report", "--html")])

    def test_warnings_without_a_cause_prevent_the_all_clear(self):
        line = "2026-03-01 12:00:%02d,000 [myid:1] - %s [main:QuorumPeer@1] - %s\n"
        calm = line % (0, "INFO", "options: -XX:+ExitOnOutOfMemoryError") + line % (1, "WARN", "maxCnxns is not configured")
        self.assertTrue(self.answer(self.write("calm.log", calm))["rest"]["well"])
        trace = "\njava.lang.IllegalStateException: outer\n\tat a.B.c(B.java:1)\nCaused by: java.io.IOException: inner"
        odd = "".join(line % (s, "WARN", "odd port %d" % s) for s in (2, 2, 9)) + line % (5, "ERROR", "worse" + trace)
        answer = self.answer(self.write("odd.log", calm + odd))
        self.assertFalse(answer["rest"]["well"])
        self.assertEqual([(w["level"], w["text"], w["caused_by"], w["count"], w["first"][17:19], w["last"][17:19], [at["line"] for at in w["lines"]])
                          for w in answer["unexplained"]],
                         [("error", "worse", "java.io.IOException: inner", 1, "05", "05", [6]), ("warning", "odd port 2", None, 3, "02", "09", [3, 5])])
        self.assertNotRegex(self.ok(None, "postmortem", "--hide", "odd.log"), "worse|inner|odd")

    def test_an_excerpt_without_times_gets_causes_but_no_times(self):
        path = self.write("paste", "WARN [myid=1] Cannot open channel to 2 at election address birch:3888\njava.net.UnknownHostException: birch\n")
        answer = self.answer(path)
        self.assertEqual([(c["cause"], c["server"], c["since"]) for c in answer["rest"]["causes"]], [("no-channel", 2, None)])
        self.assertEqual(len(answer["limits"]), 2)
        self.assertNotRegex(self.ok(None, "postmortem", path), r"1971|\d\d:\d\d:\d\d")
        self.assertEqual(self.assert_frozen_leader(path, *self.logs), ["no-times"])
        warning, = self.answer(path, *self.logs)["unexplained"]
        self.assertEqual((warning["lines"], warning["first"]), ([{"file": path, "line": 1}], None))

    def test_other_clients_and_the_fault_that_has_the_same_effect(self):
        clients = {
            "go": ("2026/03/02 10:00:00 authenticated: id=72057594037927937, timeout=4000\n2026/03/02 10:00:01 recv loop terminated: EOF\n"
                   "2026/03/02 10:00:09 authentication failed: zk: session has been expired by the server\n", "client", "expire --all"),
            "go, refused": ("2026/03/02 10:00:00 failed to connect to 192.0.2.7:2181: dial tcp 192.0.2.7:2181: connect: connection refused\n",
                            "no-connection", "drop_clients all --refuse"),
            "clickhouse": ("2026.03.02 10:00:31.000000 [ 71 ] {} <Error> ZooKeeperClient: Coordination::Exception: Operation timeout\n",
                           "client", "drop_clients all --cut"),
            "hbase": ("2026-03-02 10:01:00,500 INFO ClientCnxn: Client session timed out, have not heard from server in 55000ms for sessionid 0x2\n"
                      "2026-03-02 10:01:00,501 WARN Sleeper: We slept 51000ms instead of 3000ms\n", "client-frozen", "drop_clients all --cut"),
        }
        for name, (text, cause, fault) in clients.items():
            with self.subTest(name):
                answer = self.answer(self.write("app.log", text))
                self.assertEqual((causes(answer["rest"]), answer["outages"], len(answer["limits"])), ([(cause, None)], [], 1))
                self.assertIn("fault " + fault, self.ok(None, "postmortem", "--scenario", "app.log"))
        self.write("app.log", clients["go, refused"][0])
        script = self.ok(None, "postmortem", "--scenario", "app.log").replace("sleep 2 ", ": ")
        self.ok(None, "run", "-n", "3", "--faults", self.write("outage.sh", script), "--", "true")

    def test_settings_and_the_interval(self):
        outage, = self.answer("--tick", "1s", "--sync-limit", "7", *self.logs[:2])["outages"]
        self.assertAlmostEqual(outage["lasted_us"], 7866000, delta=100000)
        since, until = outage["since"][11:19], outage["until"][11:19]
        self.assertEqual(len(self.answer("--since", since, "--until", until, *self.logs)["outages"]), 1)
        self.assertEqual(self.answer("--until", STAMP.findall(example(1))[0][11:], *self.logs[1:], self.write("before.log", shifted(
            example(1).splitlines(True)[0], -5)))["outages"], [])

    def test_sessions(self):
        logs = self.with_expiry()
        self.assertEqual([(s["session"], s["blame"], s["cause"]) for s in self.answer(*logs)["sessions"]], [(SESSION, "client", "client-silent")])
        self.assertEqual(causes(self.answer(SESSION, *logs)), [("client-silent", None)])
        self.assertRegex(self.ok(None, "postmortem", "--sessions", *logs), r"(?m)^%s .* client +client-silent$" % SESSION)

    def test_timeline_and_why_read_the_events(self):
        folder = os.path.join(self.folder, "events")
        for _ in range(2):
            self.ok(None, "postmortem", "--into", folder, *self.with_expiry())
        incidents = [json.loads(line) for line in self.ok(folder, "timeline", "--json").splitlines()]
        pause, = [i for i in incidents if i["kind"] == "pause"]
        self.assertEqual((pause["leader_before"], pause["leader"], pause["outage_us"]), (3, 2, self.answer(*self.logs)["outages"][0]["lasted_us"]))
        self.assertLessEqual({"vote", "elected", "lost-leader"}, {f["fact"] for f in pause["facts"]})

        def why(*args):
            return causes(json.loads(self.ok(folder, "why", "--json", *args)))

        self.assertEqual((why()[0], why("zoo3"), why(SESSION)), (("frozen", 3), [("frozen", 3)], [("client-silent", None)]))

    def test_a_leader_that_is_killed_right_after_its_start(self):
        """Its start and its election precede the loss of the connections, and do not show that it has kept running."""
        def log(i, *lines):
            first = [(0, "QuorumPeerConfig - Reading configuration from: zoo.cfg"), (50, "QuorumPeer - LOOKING"),
                     (51, "FastLeaderElection - New election. My id = %d, proposed zxid=0x0" % i)]
            form = "2026-03-01 12:00:00,%03d [QuorumPeer[myid=%d]] INFO org.apache.zookeeper.server.quorum.%s\n"
            return self.write("zoo%d.log" % i, "2026-03-01 11:59:59,000 INFO the JVM starts\n" + "".join(form % (ms, i, text) for ms, text in first + list(lines)))

        def joins(ms, role):
            synchronised = "Leader - Have quorum of supporters; starting up and setting last processed zxid: 0x%d00000000" % (ms // 250)
            return (ms, "QuorumPeer - " + role), (ms, "QuorumPeer - %s - LEADER ELECTION TOOK - 200" % role), \
                (ms + 40, synchronised if role == "LEADING" else "Learner - Getting a diff from the leader 0x0"), (ms + 50, "QuorumPeer - Peer state changed: %s - broadcast" % role.lower())

        def loses(i):
            return (400, "Learner - Exception when following the leader\njava.io.EOFException"), (410, "QuorumPeer - LOOKING"), \
                (411, "FastLeaderElection - New election. My id = %d, proposed zxid=0x100000000" % i), \
                (420, "QuorumCnxManager - Cannot open channel to 3 at election address zk3:3888\njava.net.ConnectException: Connection refused")

        answer = self.answer(log(1, *joins(260, "FOLLOWING"), *loses(1), *joins(620, "FOLLOWING")),
                             log(2, *joins(260, "FOLLOWING"), *loses(2), *joins(620, "LEADING")), log(3, *joins(260, "LEADING")))
        self.assertEqual(causes(answer["outages"][0])[0], ("died", 3), answer)

    def test_the_events_of_a_cluster_are_not_replaced(self):
        folder = self.up(1)
        self.ok(folder, "timeline")
        self.assertEqual(self.pc(None, "postmortem", "--into", folder, *self.logs)[0], 1)

    def test_text_from_a_log_stays_text_and_can_be_hidden(self):
        logs = self.with_expiry("TIME WARN Too many connections from db7.example.org/</script>\x07$(id) - max is 60\n")
        text, page = self.ok(None, "postmortem", *logs), self.ok(None, "postmortem", "--html", "-", *logs)
        self.assertIn("</script>\\x07$(id)", text)
        self.assertIn("db7.example.org/\\u003c/script>", page)
        self.assertNotIn("$(id)", self.ok(None, "postmortem", "--scenario", *logs))
        path = os.path.join(self.folder, "ticket.html")
        self.ok(None, "postmortem", "--hide", "--html", path, *logs)
        with open(path, encoding="utf-8") as f:
            hidden = f.read()
        for secret in ("db7.example", SESSION[2:], "secret-name"):
            self.assertIn(secret, page)
            self.assertNotIn(secret, hidden)

    def test_a_scenario_moves_the_leadership_without_failing(self):
        """The first leader is zoo3, as in the logs. So the test moves the leadership away before the script does."""
        head = self.ok(None, "postmortem", "--scenario", *self.logs).partition("\nsleep 2")[0]
        self.ok(None, "run", "--faults", self.write("outage.sh", f"stepdown --to 1\n{head}\nassert leader = zoo3\n"))

    def test_a_scenario_is_offered_only_for_a_proven_outage(self):
        fsync = "2026-03-02 %s,000 [myid:1] - WARN fsync-ing the write ahead log in SyncThread:1 took 4000ms\n"
        slow_disk = self.write("disk.log", fsync % "03:00:00" + fsync % "15:00:00")
        self.assertEqual(["--scenario" in self.ok(None, "postmortem", *logs) for logs in (self.logs, self.logs[2:], [slow_disk])], [True, False, False])
        self.assertLess(sum(map(float, re.findall(r"(?m)^sleep ([\d.]+)", self.ok(None, "postmortem", "--scenario", slow_disk)))), 10)


class Excerpts(Case):
    """Logs that suggest a wrong conclusion."""
    START = ("INFO Reading configuration from: zoo.cfg (org.apache.zookeeper.server.quorum.QuorumPeerConfig)",
             "WARN no quorum defined in config, running in standalone mode", "INFO tickTime set to 2000")
    REFUSED = "INFO Socket error occurred: birch:2181: Connection refused (org.apache.zookeeper.ClientCnxn)"
    CONNECTED = "INFO Session establishment complete on server birch:2181, session id = %s, negotiated timeout = 6000"
    SILENCE = "WARN Client session timed out, have not heard from server in %dms for session id " + SESSION
    EXPIRING = "INFO Expiring session %s, timeout of 6000ms exceeded"

    def answer_to(self, *moments):
        """Each moment is a number of seconds, and the messages of that time."""
        first = datetime.datetime(2026, 3, 2, 10)
        return self.answer(self.write("one.log", "".join("%s,000 %s\n" % (first + datetime.timedelta(seconds=seconds), message)
                                                         for seconds, *messages in moments for message in messages)))

    def test_each_restart_of_a_standalone_server_is_the_cause_of_its_outage(self):
        answer = self.answer_to(*[(seconds, *self.START) for seconds in (0, 60, 120)])
        self.assertEqual([causes(o) for o in answer["outages"]], [[("died", 1)]] * 2)
        self.assertNotIn("leader", self.ok(None, "postmortem", "one.log").split("again on")[0])

    def test_a_standalone_server_gets_no_advice_about_a_majority(self):
        rejected = "WARN Exception causing close of session 0x0 due to java.io.IOException: ZooKeeperServer not running"
        for start, is_advised in (self.START, False), (self.START[:1], True):
            self.answer_to((0, *start), (1, "INFO binding to port 0.0.0.0/0.0.0.0:2181"), (2, rejected))
            self.assertEqual("majority" in self.ok(None, "postmortem", "one.log"), is_advised)

    def test_a_failed_start_neither_begins_nor_ends_an_outage(self):
        failure = "ERROR Unexpected exception, exiting abnormally\n"
        second = self.answer_to((0, *self.START), (60, *self.START, failure + "java.net.BindException: Address already in use"))
        self.assertEqual((second["outages"], ("error", 1) in causes(second["rest"])), ([], True))
        outage, = self.answer_to((0, *self.START), (60, *self.START, failure + "java.io.IOException: odd"), (120, *self.START))["outages"]
        self.assertAlmostEqual(outage["lasted_us"], 120000000, delta=1000)

    def test_the_lines_of_a_client_in_the_file_of_a_server_stay_its_own(self):
        answer = self.answer_to((0, self.REFUSED, "ERROR the broker gives up (kafka.Kafka)"),
                                (40, *self.START, "WARN odd (org.apache.zookeeper.server.DataTree)"))
        self.assertEqual(causes(answer["rest"]), [("no-connection", None)])
        self.assertEqual([(w["level"], w["server"], w["client"]) for w in answer["unexplained"]], [("error", None, 1), ("warning", 1, None)])

    def test_the_error_of_a_broker_that_never_connects_is_not_that_of_the_server_in_its_file(self):
        answer = self.answer_to((0, *self.START), (40, "ERROR the broker has a wrong setting (kafka.Kafka)"))
        self.assertEqual([(w["server"], w["client"]) for w in answer["unexplained"]], [(None, 1)])

    def test_a_warning_without_a_logger_has_no_author_in_the_file_of_a_server_and_a_client(self):
        answer = self.answer_to((0, *self.START[1:], self.CONNECTED % SESSION), (40, "WARN odd"))
        self.assertEqual([(w["server"], w["client"]) for w in answer["unexplained"]], [(None, None)])

    def test_a_client_that_writes_to_a_rotated_file_is_no_second_server(self):
        self.answer_to((0, *self.START), (100, self.REFUSED), (110, self.REFUSED))
        os.rename(os.path.join(self.folder, "one.log"), os.path.join(self.folder, "one.log.1"))
        self.answer_to((90, *self.START), (105, self.EXPIRING % SESSION), (120, "INFO Processing ruok command"))
        answer = self.answer("one.log", "one.log.1")
        self.assertEqual(([causes(o)[0] for o in answer["outages"]], [n["note"] for n in answer["notes"]]), ([("died", 1)], ["no-id"]))

    def test_the_last_line_before_a_restart_is_no_part_of_that_outage(self):
        for restart_s in (615, 9000):
            answer = self.answer_to((0, *self.START), (600, *self.START), (607, self.EXPIRING % "0x11"), (restart_s, *self.START))
            self.assertEqual([causes(o) for o in answer["outages"]], [[("died", 1), ("sessions", None)], [("died", 1)]])
        answer = self.answer_to((0, *self.START), (60, "WARN fsync-ing the write ahead log in SyncThread:0 took 2000ms"), (9000, *self.START))
        self.assertEqual((causes(answer["outages"][0]), causes(answer["rest"])), ([("died", 1)], [("disk", 1)]))

    def test_a_client_that_loads_the_classes_of_the_server_is_no_server(self):
        answer = self.answer_to((0, "INFO ZooKeeperServer Server environment:zookeeper.version=3.4.6", self.CONNECTED % SESSION))
        self.assertEqual([log["server"] for log in answer["logs"]], [None])

    def test_a_follower_has_not_joined_itself(self):
        vote = "INFO [myid=1] Notification: %d (n.leader), 0x0 (n.zxid), %s (n.round), %s (n.state), %d (n.sid), 0x1 (n.peerEpoch)"
        own, of_leader = vote % (1, "0x1", "LOOKING", 1), vote % (3, "0x" + "f" * 16, "LEADING", 3)
        for votes, leader in (([own, of_leader], 3), ([own], None)):
            answer = self.answer_to((0, *votes, "INFO Getting a diff from the leader 0x0"),
                                    (60, "WARN Exception when following the leader\njava.io.EOFException"))
            self.assertEqual(answer["undecided"][0]["server"], leader)

    def test_the_warnings_during_an_unproven_outage_are_listed(self):
        answer = self.answer_to((0, "INFO Notification time out: 60000", "WARN Connection broken for id 1, my id = 2\njava.io.EOFException"))
        self.assertEqual((answer["outages"], len(answer["unexplained"])), ([], 1))

    def test_a_server_with_the_address_of_another_machine(self):
        rest = self.answer_to((0, "ERROR [myid=1] no port\njava.net.BindException: Cannot assign requested address"))["rest"]
        self.assertEqual(causes(rest), [("error", 1)])
        self.assertIn("quorumListenOnAllIPs", rest["advice"][0])

    def test_a_client_is_not_blamed_for_a_session_from_before_the_start(self):
        answer = self.answer_to((0, *self.START), (6, "INFO Processing ruok command"), (8, self.EXPIRING % "0x11"),
                                (88, "INFO Processing ruok command"), (90, self.EXPIRING % "0x12"))
        self.assertEqual([(s["cause"], s["blame"]) for s in answer["sessions"]], [("unknown", "unknown"), ("client-silent", "client")])

    def test_a_client_is_blamed_only_if_its_server_was_running(self):
        for lines, blame in (([], "unknown"), (["INFO Processing ruok command"], "client")):
            answer = self.answer_to((0, *self.START), (88, *lines), (90, self.EXPIRING % "0x12"))
            self.assertEqual([(s["cause"], s["blame"]) for s in answer["sessions"]], [("client-silent" if blame == "client" else "unknown", blame)])

    def test_a_session_long_after_the_last_attempt_is_of_another_process(self):
        for seconds, cited in ((2, [1, 2]), (100, [1])):
            cause, = self.answer_to((0, self.REFUSED), (seconds, self.CONNECTED % SESSION))["rest"]["causes"]
            self.assertEqual([at["line"] for at in cause["lines"]], cited)

    def test_a_timeout_that_is_logged_twice_is_one_loss(self):
        self.assertEqual(causes(self.answer_to((0, self.SILENCE % 4002), (300, self.SILENCE % 4002))["rest"]), [("client", None)])

    def test_only_the_timeout_of_its_own_session_shows_that_a_client_was_frozen(self):
        for session, silence_ms, cause in ((SESSION, 4002, "client"), (SESSION, 50000, "client-frozen"), ("0x12", 50000, "client")):
            answer = self.answer_to((0, self.CONNECTED % session), (60, self.SILENCE % silence_ms))
            self.assertEqual(causes(answer["rest"]), [(cause, None)])

    def test_the_advice_and_the_cause_for_a_failed_connection(self):
        of_c = "ZOO_ERROR@handle_socket_error_msg@1: Socket [192.0.2.7:2181] zk retcode=-4, errno=%s: failed"
        expiry = ("WARN Session %s for server birch:2181, Closing socket connection.\norg.apache.zookeeper.ClientCnxn$SessionExpiredException: "
                  "Unable to reconnect to ZooKeeper service, session %s has expired" % (SESSION, SESSION))
        for messages, cause, word in (
                ([of_c % "111(Verbindungsaufbau abgelehnt)"], "no-connection", "localhost"),
                (["ZOO_INFO@check_events@1: initiated connection to server [192.0.2.7:2181]", of_c % "104(?)"], "no-connection", "srvr"),
                (["authentication failed: write tcp 192.0.2.1:40001->192.0.2.7:2181: i/o timeout"], "no-connection", "nanoseconds")):
            with self.subTest(word):
                rest = self.answer_to((0, *messages))["rest"]
                self.assertEqual(causes(rest), [(cause, None)])
                self.assertIn(word, rest["advice"][0])

        rest = self.answer_to((0, expiry))["rest"]
        self.assertEqual((causes(rest), rest["advice"]), ([("client", None)], []))
        self.assertIn("GC", self.ok(None, "postmortem", "one.log"))

    def test_a_client_that_closes_its_session_has_no_problem(self):
        closing = ("WARN An exception was thrown while closing send thread for session %s.\n"
                   "EndOfStreamException: Unable to read additional data from server sessionid %s, likely server has closed socket")
        self.assertTrue(self.answer_to((0, self.CONNECTED % SESSION), (60, closing % (SESSION, SESSION)))["rest"]["well"])

    def test_a_later_connection_that_may_be_of_another_process_is_neither_claimed_nor_denied(self):
        alone, followed = (self.answer_to((0, self.REFUSED), *later)["rest"]["causes"] for later in ([], [(100, self.CONNECTED % SESSION)]))
        self.assertEqual(alone, followed)

    def test_a_delay_that_ends_after_an_expiry_is_its_cause(self):
        fsync = "WARN fsync-ing the write ahead log in SyncThread:0 took %dms"
        for took_ms, cause in ((30000, "server-slow"), (5000, "unknown")):
            answer = self.answer_to((0, *self.START), (90, self.EXPIRING % SESSION), (110, fsync % took_ms))
            self.assertEqual([s["cause"] for s in answer["sessions"]], [cause])

    def test_a_client_is_not_blamed_if_its_server_has_slept_with_it(self):
        for expired_s, blame in ((3600, "unknown"), (106, "client")):
            moments = [(0, *self.START), (50, self.CONNECTED % SESSION), (expired_s, self.EXPIRING % SESSION), (3600, self.SILENCE % 3500000)]
            self.assertEqual([s["blame"] for s in self.answer_to(*moments)["sessions"]], [blame])

    def test_the_lines_of_a_client_do_not_prove_that_the_server_in_its_file_was_running(self):
        outage, = self.answer_to((0, *self.START), (50, self.REFUSED), (55, self.REFUSED), (60, *self.START))["outages"]
        self.assertAlmostEqual(outage["lasted_us"], 60000000, delta=1000)

    def test_errors_of_applications_that_concern_zookeeper_get_advice(self):
        for message, word in (("ERROR Error while creating ephemeral at /brokers/ids/1, node already exists and owner '17' is another", "expired"),
                              ("ERROR CuratorFrameworkImpl - Watcher exception\njava.lang.IllegalStateException: odd", "watcher"),
                              ("ERROR Error while calling watcher\njava.io.EOFException", "watcher")):
            rest = self.answer_to((0, message, "ERROR the broker has no port\njava.net.BindException: Address already in use"))["rest"]
            self.assertEqual(causes(rest), [("error", None)])
            self.assertEqual([word in advice for advice in rest["advice"]], [True])

    def test_a_log_that_lacks_lines_gets_no_conclusion(self):
        for removed, is_open in (("no such line", False), ("New election", True), (" INFO ", True), ("SocketTimeoutException", True)):
            with self.subTest(removed):
                kept = "".join(line for line in example(1).splitlines(True) if removed not in line)
                answer = self.answer(self.write("zk1.log", kept), *self.logs[1:])
                self.assertEqual((not answer["outages"], bool(answer["undecided"]), bool(answer["limits"]), bool(answer["timeline"])), (is_open,) * 4)

    def test_the_loss_of_the_leader_at_the_end_of_all_logs_is_not_denied(self):
        logs = [self.write("zk%d.log" % i, "".join(line for at, text in timed_lines(example(i)) if at < "2026-12-25T19:12:06" for line in (text, "\n")) +
                           "2026-12-25 19:12:07,000 WARN Exception when following the leader\njava.io.EOFException\n" * (i < 3)) for i in (1, 2, 3)]
        answer = self.answer(*logs)
        self.assertEqual((answer["outages"], [note["note"] for note in answer["notes"]]), ([], ["end"]))
        self.assertRegex(answer["rest"]["summary"], "^apart from the lost connections")

    def test_a_new_leader_soon_after_the_begin_of_an_excerpt_is_not_its_first(self):
        leads = "INFO [myid=3] Have quorum of supporters, sids: [ 1,3 ]; starting up and setting last processed zxid: 0x200000000"
        answer = self.answer_to((0, "INFO [myid=3] Learner received UPTODATE message"),
                                (10, "WARN Exception when following the leader\njava.io.EOFException"), (11, leads))
        self.assertEqual((answer["undecided"][0]["question"], answer["undecided"][0]["at"][17:19]), ("outage", "10"))

    def test_a_go_client_that_does_not_try_again_may_have_closed_its_session(self):
        lines = (0, "authenticated: id=17, timeout=4000"), (5, "recv loop terminated: EOF")
        answers = [self.answer_to(*moments)["rest"] for moments in (lines, lines + ((6, lines[0][1]),))]
        self.assertEqual([bool(answer["unknown"]) for answer in answers], [False, True])


class SlowLinks(Case):
    def test_links_that_are_slower_than_clients_wait_are_an_outage(self):
        folder = self.up(3)

        def cause():
            return self.status(folder).get("stopped_cause")

        self.ok(folder, "slow", "follower", "--delay", "4s")
        self.assertIsNone(cause())
        self.ok(folder, "heal")
        self.ok(folder, "slow", "leader", "--delay", "4s")
        self.assertEqual(cause(), "unanswered")
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")
        incidents = [json.loads(line) for line in self.ok(folder, "timeline", "--json").splitlines()]
        self.assertEqual([i["kind"] for i in incidents for o in i["outages"] if o["cause"] == "unanswered" and o["lasted_us"]][-1:], ["slow"])


@harness.peers
class ApacheMembers(Case):
    def test_the_logs_alone_give_the_cause_that_the_event_log_has(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache")
        self.ok(folder, "kill", "leader", "--timeout", "55s")
        kill, = [i for i in map(json.loads, self.ok(folder, "timeline", "--json").splitlines()) if i["kind"] == "kill"]
        self.assertLessEqual({"vote", "elected"}, {f["fact"] for f in kill["facts"]})
        answer = self.answer(*[os.path.join(folder, "logs", "zoo%d.log" % i) for i in (1, 2, 3)])
        outage = next(o for o in answer["outages"] if o["leader_before"])
        self.assertIn(("died", kill["leader_before"]), causes(outage), answer)
        self.assertEqual(answer["outages"][-1]["leader"], kill["leader"])
        self.assertNotIn("no-dates", [n["note"] for n in answer["notes"]])
