"""Tests `postmortem` on parts of the recordings in tests/outages, as people hand them over. The answer from all lines is the truth, which
test_postmortem_outages checks. An answer from fewer lines may contain less, but no claim may contradict the truth.

EXCERPT_SEEDS=N tries N random excerpts of each kind, from the seed EXCERPT_FIRST on. UPDATE=1 rewrites the expected answers."""
import json
import os
import pathlib
import re

import harness
import launcher_case
from excerpts import FIXED, RANDOM, contradictions, excerpt, expected_inputs, outline, recording, write_logs, written_logs, written_options
from recordings import FOLDERS, TOP, read

FIRST = int(os.environ.get("EXCERPT_FIRST", "0"))
SEEDS = range(FIRST, FIRST + int(os.environ.get("EXCERPT_SEEDS", "2")))


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.env["TZ"] = "UTC"

    def answer_to(self, logs, options=()):
        """Returns None if the lines are too few to be recognised."""
        status, out, err = self.pc(None, "postmortem", "--json", *options, *write_logs(self.folder, logs))
        self.assertIn(status, (0, 1), err)
        return json.loads(out) if status == 0 else None


class ExpectedAnswers(Case):
    def assert_answers(self, name, answer_for):
        path = os.path.join(TOP, "tests", "outages", name)
        head, *cases = read(path).rstrip("\n").split("\n\n")
        found = ["\n".join(lines + ["--"] + outline(answer_for(lines))) for lines in expected_inputs(name)]
        if os.environ.get("UPDATE"):
            with open(path, "w", encoding="utf-8") as f:
                f.write("\n\n".join([head] + found) + "\n")
            return
        self.maxDiff = None
        for case, answer in zip(cases, found, strict=False):
            self.assertEqual(answer, case)

    @harness.slow
    def test_excerpts_of_the_recordings(self):
        truths = {}

        def answer_for(lines):
            name, kind, seed = lines[0].split(", ")
            if name not in truths:
                truths[name] = self.answer_to(recording(name))
            parts = excerpt(name, kind, int(seed))
            answer = truths[name] if kind == "all" else self.answer_to(parts)
            self.assertEqual(list(contradictions(answer, parts, truths[name], recording(name))), [], lines)
            return answer

        self.assert_answers("excerpts.txt", answer_for)

    @harness.slow
    def test_written_logs(self):
        self.assert_answers("written.txt", lambda lines: self.answer_to(written_logs(lines[1:]), written_options(lines[1:])))

    def test_each_rule_has_an_input_and_a_line_in_the_manual(self):
        rules = re.findall(r'\{"([\w-]+)", CLAIM_', read(TOP, "launcher", "tools", "postmortem", "infer", "claims.c"))
        answers, manual = read(TOP, "tests", "outages", "excerpts.txt") + read(TOP, "tests", "outages", "written.txt"), read(TOP, "launcher", "tools", "postmortem", "README.md")
        self.assertGreater(len(rules), 10)
        self.assertEqual([rule for rule in rules if ": %s [" % rule not in answers or "`%s`" % rule not in manual], [])

    def test_the_loss_of_the_leader_is_denied_only_if_its_log_covers_each_problem(self):
        for parts, denies in ((written_logs(["boot", "1 30 fsync 2000", "3 60 runs"]), True), (written_logs(["boot", "1 30 fsync 2000"]), False),
                              (written_logs(["boot", "1 30 fsync 2000", "3 35 runs"]), False), (written_logs(["boot", "3 60 expires 0x11 4000", "3 64 runs"]), False),
                              (excerpt("initlimit-outage-3.7.2", "tails", 6010), False)):
            self.assertEqual("no loss" in self.answer_to(parts)["rest"]["summary"], denies)

    def test_the_list_of_outages_does_not_call_a_leader_silent_that_has_logged_the_timeout(self):
        script = ["3 0 starts; looks; wins; admits 1; admits 2; leads 1,3 1"]
        for epoch, at in ((2, 100), (3, 200)):
            script += ["3 %d drops 1 TIMEOUT; drops 2 TIMEOUT" % at, "3 %d.5 quits; looks; wins; admits 1; admits 2; leads 1,3 %d" % (at, epoch)]
        text = self.ok(None, "postmortem", *write_logs(self.folder, written_logs(script)))
        self.assertEqual(re.findall(r"(?m)zoo3 \(leader\) .*?(\w+)$", text), ["contact"] * 2)

    def test_a_text_that_is_cut_keeps_the_longest_delay_of_each_kind(self):
        script = ["1 %d fsync %d; pause %d" % (600 * n, 25000 if n == 27 else 1100, 31000 if n == 29 else 1200) for n in range(30)]
        text = " ".join(self.ok(None, "postmortem", *write_logs(self.folder, written_logs(script))).split())
        self.assertRegex(text, "took 25 s.*paused for 31 s.*omits details")

    def test_the_scenario_of_a_bounded_outage_lasts_as_long_as_the_bound_or_its_limit(self):
        for back, seconds in ((90, 30), (9000, 72)):
            script = ["boot", "3 60 runs", "1,2,3 %d starts; looks" % back, "3 %d wins; admits 1; admits 2; leads 1,3 2" % back, "1,2 %d follows; serves" % back]
            scenario = self.ok(None, "postmortem", "--scenario", *write_logs(self.folder, written_logs(script)))
            self.assertEqual({round(float(length)) for length in re.findall(r"--for ([\d.]+)", scenario)}, {seconds})

    def test_no_heading_denies_an_outage_at_the_time_of_a_problem(self):
        answer = self.answer_to(written_logs(["1 0 alone", "c 1 connects 0x11 6000", "c 900 fails 0x11 EOF", "1 1800 alone"]))
        self.assertEqual((len(answer["outages"]), answer["rest"]["summary"]), (1, "other problems"))

    def test_two_words_and_a_colon_after_the_time_of_a_collector_are_no_host(self):
        reason = "Caused by: java.lang.IllegalArgumentException: myid file is missing"
        log, = written_logs(["1 0 starts; ERROR Invalid config, exiting abnormally // java.io.IOException: odd\n" + reason])
        for time, first in (("00.123456789Z", ["Using config: zoo.cfg"]), ("00.123+00:00", [])):
            answer = self.answer_to([["2026-03-02T10:00:%s %s\n" % (time, line) for line in first + "".join(log).splitlines()]])
            self.assertEqual((len(answer["logs"]), answer["notes"]), (1, []))
            self.assertIn("myid file is missing", answer["rest"]["causes"][0]["text"])

    def test_an_outage_that_a_new_epoch_proves_is_not_doubted(self):
        script = ["1 0 starts; looks; vote 1 LOOKING 3 0; follows; serves", "1 60 loses EOF; looks", "1 160 wins", "1 165 admits 2; leads 1,2 2"]
        limit, = (text for text in self.answer_to(written_logs(script))["limits"] if "unavailable" in text)
        self.assertNotIn("whether", limit)

    def test_only_the_extension_of_a_file_shows_a_rotation(self):
        named, = written_logs(["1 60 loses EOF"])
        unnamed, = written_logs(["c 70 WARN [LearnerHandler-/192.0.2.1:40000] ******* GOODBYE /192.0.2.1:40000 ********"])
        for names, servers in ((("prod.log/a.log", "prod.log/b.log"), 2), (("zk.outage-a.txt", "zk.outage-b.txt"), 2),
                               (("zk.log.a.log", "zk.log.b.log"), 2), (("prod.log/a.log", "prod.log/a.log.1"), 1)):
            paths = [pathlib.Path(self.folder, name) for name in names]
            for path, log in zip(paths, (named, unnamed), strict=False):
                path.parent.mkdir(exist_ok=True)
                path.write_text("".join(log), encoding="utf-8")
            self.assertEqual(len(json.loads(self.ok(None, "postmortem", "--json", *map(str, paths)))["logs"]), servers, names)

    def test_an_outage_within_one_timestamp_is_reported(self):
        logs = written_logs(["boot", "1,2 60 loses EOF; looks", "2 60.3 wins; admits 1; leads 1,2 2", "1 60.3 follows; serves",
                             "3 90 starts; looks; follows; serves", "2 90 admits 3"])
        outage, = self.answer_to([[re.sub(r",\d{3} ", " ", entry, count=1) for entry in log] for log in logs])["outages"]
        self.assertEqual((outage["causes"][0]["cause"], "than 1 s" in outage["summary"]), ("died", True))

    @harness.slow
    def test_a_long_log_keeps_the_sessions_with_a_problem_and_the_one_that_is_asked_for(self):
        script = ["1 0 alone"] + ["1 60 Established session 0x%x with negotiated timeout 6000" % (0x1000 + i) for i in range(20001)]
        script += ["1 90 expires 0x1001 6000; Invalid session 0x1002 for client", "c 90 Unable to reconnect to ZooKeeper service, session 0x1003 has expired"]
        paths = write_logs(self.folder, written_logs(script))
        self.assertEqual({session["session"] for session in self.answer_to(written_logs(script))["sessions"]}, {"0x1001", "0x1002", "0x1003"})
        self.ok(None, "postmortem", "--into", "events", "0x1004", *paths)
        self.assertEqual([self.pc("events", "why", session)[0] == 4 for session in ("0x1004", "0x1005")], [False, True])


class ListOfOutages(Case):
    def test_it_names_both_causes_of_a_long_fsync(self):
        logs = written_logs(["boot", "3 53 drops 1 EOF", "2 62 fsync 6000", "2 82 fsync 6000", "1 90 starts; looks", "2,3 90 runs"])
        rows = re.findall(r"zoo2: .*disk.*pause", self.ok(None, "postmortem", *write_logs(self.folder, logs)))
        self.assertEqual(len(rows), 2)


@harness.slow
class PartialLogs(Case):
    def test_no_claim_contradicts_the_recording(self):
        found, answered = [], 0
        for name in map(os.path.basename, FOLDERS):
            truth = self.answer_to(recording(name))
            for kind, seed in [(kind, 0) for kind in FIXED] + [(kind, seed) for kind in RANDOM for seed in SEEDS]:
                parts = excerpt(name, kind, seed)
                answer = self.answer_to(parts) if parts else None
                if answer:
                    answered += 1
                    found += ["%s, %s, %d: %s" % (name, kind, seed, claim) for claim in contradictions(answer, parts, truth, recording(name))]
        self.assertGreater(answered, len(FOLDERS) * len(RANDOM))
        self.assertFalse(found, "\n" + "\n".join(found))
