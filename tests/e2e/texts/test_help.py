"""Tests the overview and the topics of `help`, and the spelling of options."""
import launcher_case


class Help(launcher_case.Case):
    def test_the_overview_is_short_and_names_each_command(self):
        overview = self.ok(None, "help")
        self.assertLessEqual(len(overview.splitlines()), 36)
        self.assertLessEqual(max(map(len, overview.splitlines())), 80)
        self.assertLessEqual({command["name"] for command in self.objects(None, "help")}, set(overview.split()))

    def test_topics(self):
        whole = self.ok(None, "--help")
        self.assertEqual(self.ok(None, "help", "all"), whole)
        command = self.ok(None, "start", "--help")
        self.assertIn(command, self.ok(None, "help", "start"))  # it is both a topic and a command
        for topic, word in dict(start="up", tests="explore", faults="partition", explain="why", data="export", options="--json", exit="130").items():
            text = self.ok(None, "help", topic).removesuffix(command)
            self.assertIn(word, text.split())
            self.assertIn(text, whole)


class Abbreviations(launcher_case.Case):
    def test_they_are_rejected_with_the_full_name(self):
        for words, full in ((("run", "--observer", "1", "--", "true"), "--observers"), (("kill", "1", "--power"), "--power-loss"),
                            (("wait", "serving", "--time=1s"), "--timeout"), (("--js", "status"), "--json"), (("up", "--tikc", "1s"), "--tick")):
            status, out, err = self.pc(None, *words)
            self.assertEqual((status, out), (2, ""), words)
            self.assertIn(" %s?" % full, err)
