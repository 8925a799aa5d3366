"""Tests that the voter with the highest id is the first leader of servers with equal data."""
import launcher_case


class FirstLeader(launcher_case.Case):
    def votes(self, folder):
        """Returns the voter and the candidate of each vote in the last incident, in order."""
        incident = self.objects(folder, "timeline", "--last", "1")[-1]
        return [(event["sid"], event["leader"]) for event in incident["facts"] if event["fact"] == "vote"]

    def assert_no_other_could_win(self, folder):
        """Of five servers, zoo1 and zoo2 vote only after zoo3 and zoo4 have chosen zoo5. On an idle machine, zoo5 would win anyway."""
        votes = self.votes(folder)
        self.assertEqual(self.status(folder)["leader"], 5)
        chosen = max(votes.index((3, 5)), votes.index((4, 5)))
        self.assertEqual([vote for vote in votes[:chosen] if vote[0] < 3], [])

    def test_a_fresh_ensemble(self):
        folder = self.up(5)
        self.assert_no_other_could_win(folder)
        self.assertEqual(self.status(folder)["epoch"], 1)

    def test_after_a_reset(self):
        folder = self.up(5)
        self.ok(folder, "kill", "leader")
        self.ok(folder, "reset")
        self.assert_no_other_could_win(folder)

    def test_observers_and_weights(self):
        for name, options, leader in (("o", ("3", "--observers", "2"), 3), ("w", ("3", "--weights", "1,1,0"), 2)):
            folder = self.cluster(name)
            self.ok(folder, "up", *options)
            self.assertEqual(self.status(folder)["leader"], leader, options)
