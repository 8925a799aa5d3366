"""Judges `postmortem` by the recordings in tests/outages/seeds, and tests that the judge detects each kind of wrong answer."""
import copy
import datetime
import json
import os

import launcher_case
from outage_judge import Truth, failures, time_of
from recordings import TOP, logs_in

SEEDS = os.path.join(TOP, "tests", "outages", "seeds")


def kinds_of(answer, truth):
    return [failure.split(":")[0] for failure in failures(answer, truth)]


class Judge(launcher_case.Case):
    def answer_and_truth(self, seed):
        self.env["TZ"] = "UTC"
        folder = os.path.join(SEEDS, seed)
        return json.loads(self.ok(None, "postmortem", "--json", *logs_in(folder, "zk*"))), Truth(folder)

    def test_each_recording_passes(self):
        for seed in os.listdir(SEEDS):
            with self.subTest(seed):
                answer, truth = self.answer_and_truth(seed)
                self.assertTrue(truth.outages() or answer["outages"])
                self.assertEqual(list(failures(answer, truth)), [])

    def test_a_lower_bound_that_no_timeout_explains_fails(self):
        """In this recording, all disks have stalled, and writes failed for 21 s."""
        answer, truth = self.answer_and_truth("181")
        outage, = answer["outages"]
        until = datetime.datetime.fromtimestamp(time_of(outage["since"]) + 5, datetime.timezone.utc)
        outage.update(until=until.isoformat(), may_be_longer=True)
        self.assertEqual(kinds_of(answer, truth)[:2], ["bound", "time"])

    def test_each_kind_of_wrong_answer_fails(self):
        """In this recording, the leader zoo3 was frozen, and writes failed from 13:24:59.5 to 13:25:05.5."""
        right, truth = self.answer_and_truth("37")
        frozen, day = right["outages"][0]["causes"][0], right["outages"][0]["since"][:11]
        for change, kinds in (
            ({"since": day + "13:25:02Z"}, ["length", "time"]),
            ({"until": day + "13:25:08Z"}, ["length", "writes", "time"]),
            ({"since": day + "13:25:10Z", "until": day + "13:25:20Z", "may_be_shorter": True}, ["missed", "writes", "time"]),
            ({"since": "2020-01-01T00:00:00Z", "may_be_shorter": True, "causes": []}, ["bound", "time", "cause"]),
            ({"since": day + "13:24:45Z", "may_be_shorter": True}, ["bound", "time"]),
            ({"since": day + "13:24:55Z", "may_be_shorter": True}, ["time"]),
            ({"causes": [{**frozen, "cause": "disk", "server": 1}]}, ["cause"]),
            ({"causes": [{**frozen, "server": 1}]}, ["cause"]),
            ({"causes": [{**frozen, "cause": code} for code in ("died", "cut", "closed", "no-quorum", "no-data")]}, ["cause"] * 5),
            ({"causes": [{**frozen, "cause": "away", "text": "13:24:55.000"}]}, ["cause"]),
            ({"unknown": ["why. To find out, add the logs of the other servers"]}, ["request"]),
            ({"advice": ["move it out of the folder"]}, ["advice"]),
        ):
            with self.subTest(change):
                answer = copy.deepcopy(right)
                answer["outages"][0].update(change)
                self.assertEqual(kinds_of(answer, truth), kinds)

    def test_each_false_time_and_a_healed_cause_fail(self):
        """In this rolling restart, zoo2 fails to synchronise once, zoo1 exits at 15:01:25.369, and the leader 8 s later."""
        right, truth = self.answer_and_truth("5005")
        for true, false in (("7.325 s before", "9.325 s before"), ("7.325 s before", "at most 5 s before"), ("again at 15:01:21.591", "again at 15:01:21.817"),
                            ("exited at 15:01:25.369", "exited at 15:01:25.300"), ("exited at 15:01:25.369", "exited at 15:01:28.415"),
                            ("leader again at 15:01:28.666", "leader again at 15:01:28.300")):
            with self.subTest(false):
                self.assertEqual(set(kinds_of(json.loads(json.dumps(right).replace(true, false)), truth)), {"time"})

        right["outages"][0]["causes"] += right["rest"]["causes"]
        self.assertEqual(kinds_of(right, truth), ["blame"] * len(right["rest"]["causes"]))

    def test_a_difference_between_the_clocks_fails(self):
        answer, truth = self.answer_and_truth("37")
        self.assertEqual(kinds_of({**answer, "notes": [{"note": "clock", "text": "zoo1 was 300 ms ahead"}]}, truth), ["time"])

    def test_only_a_doubt_at_the_right_time_excuses_a_missed_outage(self):
        answer, truth = self.answer_and_truth("37")
        since = answer["outages"].pop()["since"]
        doubt = "writes may have been unavailable"
        for at, text, kinds in ((since, doubt, []), (since, "a server was lost", ["missed"]), ("2020-01-01T00:00:00Z", doubt, ["missed"])):
            self.assertEqual(kinds_of({**answer, "undecided": [{"at": at, "text": text}]}, truth), kinds)
