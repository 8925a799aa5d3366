"""Tests words that users carry over from one command to another: a time without a unit, `--server`, and `all`."""
import launcher_case

NOTE = "has no unit, so it means milliseconds"


class TypedWords(launcher_case.Case):
    def test_a_number_that_means_milliseconds_gets_a_note(self):
        folder = self.up(3)
        for line in ("kill leader --outage 3{}", "slow all --delay 1{}", "slow all -d 1{}", "slow-clients all --late-end 1{}", "disk all slow 1{}",
                     "assert outage < 900000{}", "up --dry-run --tick 200{}", "cli --timeout 9000{} ls /"):
            for unit in "", "ms":
                with self.subTest(line.format(unit)):
                    status, _, err = self.pc(folder, *line.format(unit).split())
                    self.assertEqual((status, err.count(NOTE)), (0, 0 if unit else 1), err)
                    if line.startswith("kill"):
                        self.ok(folder, "start", "down")

        for line in "slow all --delay 0", "slow all --delay 1ms --for 100 --timeout 30", "cli -timeout 9000 ls /":
            self.assertEqual(self.pc(folder, *line.split())[::2], (0, ""), line)

    def test_cli_selects_a_server_as_tree_does(self):
        folder = self.up(3)
        for words in ["--server", "2"], ["--server=2"], ["-r", "--server", "zoo2"], ["--server", "leader"]:
            self.assertIn("zookeeper", self.ok(folder, "cli", *words, "ls", "/"))
        self.assertEqual(self.pc(folder, "cli", "--server", "7", "ls", "/")[0], 4)

        # Only the options before the command are rewritten.
        self.ok(folder, "cli", "create", "/a", "--", "--server=2")
        self.assertEqual(self.ok(folder, "cli", "get", "/a"), "--server=2\n")

        self.ok(folder, "stop", "2")
        self.assertNotEqual(self.pc(folder, "cli", "--server", "2", "ls", "/")[0], 0)

    def test_expire_all(self):
        folder = self.up(1)
        self.kazoo(self.status(folder)["connect"])
        self.assertEqual(self.done(folder, "expire", "all")["expired"], 1)
        self.assertEqual(self.pc(folder, "expire", "all", "--owner", "/a")[0], 2)
