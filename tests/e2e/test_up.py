"""Tests how `up` combines its options with each other and with the previous start."""
import launcher_case


class Options(launcher_case.Case):
    def test_the_number_as_an_option(self):
        folder = self.cluster()
        self.assertEqual(len(self.objects(folder, "up", "-n", "5", "--dry-run")[0]["servers"]), 5)
        self.assertEqual(self.pc(folder, "up", "-n", "5", "3")[0], 2)

    def test_no_start(self):
        folder = self.cluster()
        self.assertEqual([s["pid"] for s in self.objects(folder, "up", "--no-start", "--fast")[0]["servers"]], [None] * 3)
        self.assertEqual(self.pc(folder, "up", "--no-start")[0], 1)
        self.assertEqual([s["serving"] for s in self.objects(folder, "up")[0]["servers"]], [True] * 3)
