"""Tests that `torture` checks the promises of time (docs/reference/promises.md) on real servers."""
import json
import os

import harness
import launcher_case
from ensemble import seeded_program


class Options(launcher_case.Case):
    def test_lasting_faults_need_a_minority_and_faults_of_one_server(self):
        for wrong, code in (("--faults stepdown", 2), ("--recovery", 2), ("-n 1", 1)):
            self.assertEqual(self.pc(None, "torture", "--lasting", *wrong.split())[0], code, wrong)


class Evidence(launcher_case.Case):
    def test_rules_that_a_history_cannot_violate_are_named(self):
        path = os.path.join(self.folder, "history.jsonl")
        lines = [{"history": 1, "root": "/t"}, {"connected": 0, "id": 7},
                 {"ask": 0, "session": 0, "op": "create", "path": "/t", "value": "a"},
                 {"answer": 0, "result": "ok", "stat": [3, 3, 9, 9, 0, 0, 0, 0, 1, 0, 3]},
                 {"ask": 1, "session": 0, "op": "set", "path": "/t", "value": "b"}, {"answer": 1, "result": "unknown"}, {"end": True}]
        with open(path, "w") as f:
            f.writelines(json.dumps(line) + "\n" for line in lines)

        result = self.objects(None, "torture", "--judge", path)[-1]
        occasions = {rule["rule"]: rule["occasions"] for rule in result["rules"]}
        self.assertEqual((result["verdict"], [n for rule, n in occasions.items() if "Stat" in rule]), ("clean", [1]))
        self.assertEqual({n for rule, n in occasions.items() if "watch" in rule or "conditional" in rule}, {0})
        summary = self.pc(None, "torture", "--judge", path)[1]
        self.assertEqual([rule for rule in occasions if rule in summary], [rule for rule, n in occasions.items() if n == 0])
        self.assertIn("50.0%", summary)


@harness.slow
class Promises(launcher_case.Case):
    limit = 300

    def rules(self, *args, code):
        """Returns the result of a light run, and its violated rules."""
        result = self.objects(None, "torture", "--rate", "50", "--seed", "1", *args, code=code)[-1]
        return result, {v["rule"] for v in result["violations"]}

    def test_a_session_that_expires_early_is_found(self):
        self.env.update(PSEUDO_CLUSTER_ZKSERVER=seeded_program("touch-is-dropped", "zkserver"))
        _, rules = self.rules("-n", "5", "--seconds", "4", "--faults", "clock", code=1)
        self.assertEqual(["timeout" in rule for rule in rules], [True], rules)

    def test_a_trunc_of_applied_transactions_is_found(self):
        """No write is lost, because each learner takes a snapshot instead."""
        self.env.update(PSEUDO_CLUSTER_ZKSERVER=seeded_program("truncates-too-much", "zkserver"))
        result, _ = self.rules("--seconds", "3", "--faults", "stepdown", code=1)
        self.assertEqual(["TRUNC" in json.dumps(v) for v in result["violations"]], [True], result["violations"])

    def test_slow_readers_keep_their_sessions_under_overload(self):
        self.assertEqual(self.rules("--overload", "--seconds", "2", code=0)[1], set())

    def test_back_pressure_that_hides_a_client_is_found(self):
        self.env.update(PSEUDO_CLUSTER_ZKSERVER=seeded_program("paused-clients-expire", "zkserver"))
        _, rules = self.rules("--overload", "--seconds", "1", "--faults", "clock", code=1)
        self.assertEqual(["timeout" in rule for rule in rules], [True], rules)

    def test_a_close_without_a_reply_is_found(self):
        self.env.update(PSEUDO_CLUSTER_ZKSERVER=seeded_program("closes-get-no-share", "zkserver"))
        _, rules = self.rules("--overload", "--seconds", "1", "--faults", "clock", code=1)
        self.assertEqual(["protocol" in rule for rule in rules], [True], rules)

    def test_lasting_faults_stay_on_a_minority(self):
        result, rules = self.rules("-n", "5", "--lasting", "--seconds", "10", "--faults", "pause,kill", code=0)
        self.assertEqual((sum(result["faults"].values()), rules), (2, set()))
