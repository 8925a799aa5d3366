"""Tests `postmortem` on each folder of tests/outages, and that these folders contain each cause."""
import json
import os
import re
import shlex
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import harness
import launcher_case
from ensemble import program
from recordings import FOLDERS, TOP, logs_in, read

# A client detects an outage before a server logs it.
TOLERANCE_S = 0.75


def expected_of(folder):
    return json.loads(read(folder, "expected.json"))


def causes_of(part):
    return [c["cause"] + (" zoo" + str(c["server"]) if c["server"] else "") for c in part["causes"]]


def summary_of(answer):
    return {"outages": [causes_of(o) for o in answer["outages"]], "rest": causes_of(answer["rest"]),
            "sessions": [s["cause"] for s in answer["sessions"]], "unexplained": len(answer["unexplained"])}


class Outages(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.env["TZ"] = "UTC"

    def answer(self, *args):
        return json.loads(self.ok(None, "postmortem", "--json", *args))

    def assert_evidence(self, answer):
        """Checks that each claim names lines, and that each of these lines begins an entry or an exception."""
        claims = [c for part in answer["outages"] + [answer["rest"]] for c in part["causes"]]
        for claim in claims + answer["outages"] + answer["sessions"] + answer["unexplained"]:
            self.assertTrue(claim["lines"] and not claim.get("guess"), claim)
            for place in claim["lines"]:
                self.assertRegex(read(place["file"]).split("\n")[place["line"] - 1], r"\d\d:\d\d:\d\d|Exception|WatchedEvent", claim)

    def test_each_recording_gets_its_answer(self):
        for folder in FOLDERS:
            expected = expected_of(folder)
            for wanted in expected["answers"]:
                pattern = wanted.pop("logs")
                with self.subTest(os.path.basename(folder) + "/" + pattern):
                    answer = self.answer(*logs_in(folder, pattern))
                    self.assertEqual(summary_of(answer), wanted)
                    self.assert_evidence(answer)
                    if pattern == "*.log*" and "seconds" in expected:
                        self.assertEqual(len(answer["outages"]), len(expected["seconds"]))
                        for outage, seconds in zip(answer["outages"], expected["seconds"], strict=False):
                            self.assertAlmostEqual(outage["lasted_us"] / 1e6, seconds, delta=expected.get("tolerance_s", TOLERANCE_S))

    def test_the_election_of_an_isolated_leader_raises_no_doubt_about_its_successor(self):
        answer = self.answer(*logs_in(os.path.join(TOP, "tests", "outages", "isolate-leader"), "*.log*"))
        self.assertEqual((len(answer["outages"]), answer["undecided"]), (1, []))

    @harness.slow
    def test_no_recording_is_called_incomplete(self):
        for folder in FOLDERS:
            with self.subTest(os.path.basename(folder)):
                answer = self.answer(*logs_in(folder, "*.log*"))
                self.assertNotIn("missing-lines", [question["rule"] for question in answer["undecided"]])
                self.assertNotRegex(" ".join(answer["limits"]), "lack lines")

    @harness.slow
    def test_only_the_recording_with_time_zones_has_clocks_that_differ(self):
        """The servers of each recording shared one clock. The bounds in wiped-folder-3.6.4 contradict each other."""
        shifted = [f for f in FOLDERS if any(note["note"] == "clock" for note in self.answer(*logs_in(f, "*.log*"))["notes"])]
        self.assertEqual([os.path.basename(f) for f in shifted], ["zones-3.6.4"])

    @harness.slow
    def test_the_text_fits_on_two_screens_and_begins_with_what_the_logs_show(self):
        for folder in FOLDERS:
            with self.subTest(os.path.basename(folder)):
                logs = logs_in(folder, "*.log*")
                for text in (self.ok(None, "postmortem", *logs), self.ok(None, "postmortem", logs[-1])):
                    self.assertLessEqual(len(text.splitlines()), 50)
                    self.assertNotIn("cannot show", text.splitlines()[0])

    @harness.slow
    def test_the_text_prefers_another_kind_of_cause_to_a_repeated_one(self):
        logs = logs_in(os.path.join(TOP, "tests", "outages", "initlimit-outage-3.7.2"), "zk*")
        short_paths = [os.path.basename(shutil.copy(path, self.folder)) for path in logs]
        self.assertIn("initLimit", self.ok(None, "postmortem", *short_paths))

    def test_hiding_changes_no_cause_and_leaves_no_address(self):
        for folder in FOLDERS:
            with self.subTest(os.path.basename(folder)):
                logs, wanted = logs_in(folder, "*.log*"), expected_of(folder)["answers"][0]
                hidden = summary_of(self.answer("--hide", *logs))
                for key in ("outages", "rest", "sessions"):
                    self.assertEqual(hidden[key], wanted[key])
                data = re.search(r'id="recorded">(.*?)</script>', self.ok(None, "postmortem", "--hide", "--html", "-", *logs), re.DOTALL)[1]
                self.assertNotRegex(data, r"127\.0\.0\.1|192\.0\.2\.|localhost/|/opt/|\.log\b|0x[1-9]00000?[1-9a-f][0-9a-f]{9}")

    def test_each_cause_has_a_recording_and_a_line_in_the_manual(self):
        table = read(TOP, "launcher", "tools", "postmortem", "infer", "cause_table.c")
        codes = re.findall(r'\[CAUSE_\w+\] = \{(?:\.code = )?"([\w-]+)"', table)
        self.assertEqual(len(codes), table.count("[CAUSE_"))
        self.assertEqual({expected_of(folder)["source"] for folder in FOLDERS}, {"recorded"})
        answers = [a for folder in FOLDERS for a in expected_of(folder)["answers"]]
        recorded = {cause.split()[0] for a in answers for causes in a["outages"] + [a["rest"], a["sessions"]] for cause in causes}
        manual = read(TOP, "launcher", "tools", "postmortem", "README.md")
        self.assertEqual([code for code in codes if code not in recorded], [], "these causes need a folder in tests/outages")
        self.assertEqual([code for code in codes if f"`{code}`" not in manual], [], "these causes need a row in launcher/tools/postmortem/README.md")


@harness.slow
class Scenarios(launcher_case.Case):
    SPEED = 4
    # The event of the supervisor for each cause that begins an outage.
    EVENTS = {"died": "killed", "crashed": "killed", "away": "killed", "frozen": "paused", "silent": "paused", "cut": "fault", "partition": "fault"}

    def replay(self, folder, script):
        """Runs a script at a higher speed, and returns the incidents after the start."""
        def faster(match):
            return "%s%.3f" % (match[1], float(match[2]) / self.SPEED)

        place = os.path.join(self.folder, os.path.basename(folder))
        os.mkdir(place)
        script = re.sub(r"(sleep |--for |--outage )([\d.]+)", faster, script)
        with open(os.path.join(place, "outage.sh"), "w", encoding="utf-8") as f:
            f.write(script.replace("\nfault ", "\ntimeline --json >before\nfault ", 1) + "timeline --json >after\n")
        command = re.sub(r"--tick (\d+)", lambda match: "--tick %d" % (int(match[1]) // self.SPEED), re.search(r"pseudo-cluster (run .*) -- ", script)[1])
        done = subprocess.run([program("pseudo-cluster")] + shlex.split(command), cwd=place, env=self.env, text=True, stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=300)
        self.assertEqual(done.returncode, 0, script + done.stderr)
        return [json.loads(line) for line in read(place, "after").splitlines()[len(read(place, "before").splitlines()):]]

    def test_the_scenario_of_each_recording_causes_the_same_kind_of_outage(self):
        runs = []
        with ThreadPoolExecutor(4) as pool:
            for folder in FOLDERS:
                logs = logs_in(folder, "*.log*")
                answer = json.loads(self.ok(None, "postmortem", "--json", *logs))
                self.assertEqual("--scenario" in self.ok(None, "postmortem", *logs), bool(answer["outages"]), folder)
                if answer["outages"]:
                    runs.append((folder, answer, pool.submit(self.replay, folder, self.ok(None, "postmortem", "--scenario", *logs))))
        self.assertGreater(len(runs), 10)
        for folder, answer, run in runs:
            with self.subTest(os.path.basename(folder)):
                outage, incidents = max(answer["outages"], key=lambda one: one["lasted_us"]), run.result()
                events = {(event["fact"], event["sid"]) for incident in incidents for event in incident["facts"]}
                for cause in outage["causes"]:
                    event = self.EVENTS.get(cause["cause"])
                    self.assertTrue(not event or any(fact == event and (fact == "fault" or sid == cause["server"]) for fact, sid in events), (cause, events))
                stopped = [incident for incident in incidents if incident["writes_stopped"]]
                self.assertTrue(stopped, incidents)
                if answer["voters"] > 1:
                    self.assertEqual(stopped[0]["leader_before"], outage["leader_before"])
