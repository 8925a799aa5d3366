"""Judges `postmortem` by the recordings in tests/outages/seeds, and tests that the judge detects each kind of wrong answer."""
import copy
import datetime
import json
import os

import launcher_case
from outage_judge import Truth, failures, time_of
from recordings import TOP, logs_in

SEEDS = os.path.join(TOP, "tests", "outages", "seeds")


class Judge(launcher_case.Case):
    def answer_and_truth(self, seed):
        self.env["TZ"] = "UTC"
        folder = os.path.join(SEEDS, seed)
        return json.loads(self.ok(None, "postmortem", "--json", *logs_in(folder, "zk*"))), Truth(folder)

    def test_each_recording_passes(self):
        for seed in os.listdir(SEEDS):
            with self.subTest(seed):
                answer, truth = self.answer_and_truth(seed)
                self.assertTrue(truth.outages())
                self.assertEqual(list(failures(answer, truth)), [])

    def test_a_lower_bound_that_no_timeout_explains_fails(self):
        """In this recording, all disks have stalled, and writes failed for 21 s."""
        answer, truth = self.answer_and_truth("181")
        outage, = answer["outages"]
        until = datetime.datetime.fromtimestamp(time_of(outage["since"]) + 5, datetime.timezone.utc)
        outage.update(until=until.isoformat(), may_be_longer=True)
        self.assertEqual([failure.split(":")[0] for failure in failures(answer, truth)], ["bound"])

    def test_each_kind_of_wrong_answer_fails(self):
        """In this recording, the leader zoo3 was frozen, and writes failed from 13:24:59.5 to 13:25:05.5."""
        right, truth = self.answer_and_truth("37")
        frozen, day = right["outages"][0]["causes"][0], right["outages"][0]["since"][:11]
        for change, kinds in (
            ({"since": day + "13:25:02Z"}, ["length"]),
            ({"until": day + "13:25:08Z"}, ["length", "writes"]),
            ({"since": day + "13:25:10Z", "until": day + "13:25:20Z", "may_be_shorter": True}, ["missed", "writes"]),
            ({"since": "2020-01-01T00:00:00Z", "may_be_shorter": True, "causes": []}, ["bound", "cause"]),
            ({"since": day + "13:24:45Z", "may_be_shorter": True}, ["bound"]),
            ({"since": day + "13:24:55Z", "may_be_shorter": True}, []),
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
                self.assertEqual([failure.split(":")[0] for failure in failures(answer, truth)], kinds)
