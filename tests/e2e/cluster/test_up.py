"""Tests how `up` combines its options with each other and with the previous start."""
import pathlib

import harness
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

    def planned(self, *options):
        return [s["line"] for s in self.objects(self.folder, "up", "--dry-run", *options)[0]["settings"]]

    def test_set_wins_in_any_spelling_and_order(self):
        for option, line, key, value in [(["--fast"], " forceSync = yes ", "forceSync", "yes"), (["--fast"], r"force\u0053ync=yes", "forceSync", "yes"),
                                         (["--tick", "1s"], "tickTime\t=70", "tickTime", "70"),
                                         (["--reconfig"], "reconfigEnabled=false", "reconfigEnabled", "false"),
                                         (["--production"], "zookeeper.4lw.commands.whitelist=ruok", "whitelist", "ruok")]:
            for words in [*option, "--set", line], ["--set", line, *option]:
                self.assertEqual([s.split("=")[1] for s in self.planned(*words) if key in s], [value], words)

    def test_escapes_keep_their_meaning(self):
        line = r"a\:b=c\\d\ndataDir=\u00e9"
        self.assertIn(line, self.planned("--set", line))

    def test_managed_keys_in_any_spelling(self):
        for line in "dataDir = x", " server.1=a:1:2", "clientPort:1=", " # a=b", r"a=\u12":
            self.assertEqual(self.pc(self.folder, "up", "--dry-run", "--set", line)[0], 2, line)

    def test_restart_replaces_another_spelling(self):
        folder = self.cluster()
        self.ok(folder, "up", "1", "--fast", "--set", "zookeeper.snapCount = 500")
        self.ok(folder, "restart", "1", "--set", "snapCount = 600")
        self.assertEqual([line for line in pathlib.Path(folder, "confs/zoo1.cfg").read_text().split() if "snapCount" in line], ["snapCount=600"])

    @harness.slow
    def test_options_keep_the_voters(self):
        folder = self.up(4)
        self.ok(folder, "remove", "2")
        self.ok(folder, "cli", "create", "/a", "kept")
        self.ok(folder, "down")
        for options, ids in [(["3", "--fast"], [1, 3, 4]), (["--engine", "zkserver"], [1, 3, 4]), (["--observers", "1"], [1, 3, 4, 5]),
                             (["--groups", "1:3,4"], [1, 3, 4]), (["4", "--fast"], [1, 2, 3, 4]), (["--defaults"], [1, 2, 3])]:
            self.assertEqual([s["id"] for s in self.objects(folder, "up", "--dry-run", *options)[0]["servers"]], ids, options)
        self.assertEqual(self.pc(folder, "up", "--weights", "2=3")[0], 2)

        servers = self.objects(folder, "up", "--fast")[0]["servers"]
        self.assertEqual([(s["id"], s["force_sync"]) for s in servers], [(1, False), (3, False), (4, False)])
        self.assertEqual(self.ok(folder, "cli", "get", "/a").strip(), "kept")

        self.ok(folder, "add", "--observer")
        self.ok(folder, "down")
        self.assertRegex(self.pc(folder, "up", "2")[2], "kept[^;]*--observers 1")
