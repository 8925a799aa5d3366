"""Tests that a list with && fails a scenario, and that `run` names the command that has ended it."""
import pathlib
import shutil

import harness
import launcher_case

BASH, DASH, ZSH = "", "#!/bin/dash\n", "#!/bin/zsh\n"


class Case(launcher_case.Case):
    def run_script(self, text: str, first: str = BASH, *options: str) -> tuple[int, list[str], str]:
        """Returns the exit code, the lines of TAP after the plan, and the messages. The text begins at line 2."""
        if first and not shutil.which(first[2:-1]):
            self.skipTest(first[7:-1] + " is not installed")
        path = pathlib.Path(self.folder, "scenario.sh")
        path.write_text((first or "\n") + text)
        status, out, err = self.pc(None, "run", "-n", "1", "--tap", "--faults", str(path), *options)
        return status, [line.strip() for line in out.splitlines()[2:]], err


class AndLists(Case):
    @harness.slow
    def test_a_failure_ends_the_script(self) -> None:
        for first in BASH, DASH, ZSH:
            with self.subTest(first):
                status, tap, _ = self.run_script("assert serving 9 && assert serving 1\nassert running 1\n", first)
                self.assertEqual((status, tap[0]), (1, "not ok 1 - serving = 9"))
                self.assertNotIn("running", "".join(tap))

                for text in ("wait znode /none --timeout 10ms && kill 1\n", "assert serving 1 && false && true\n",
                             "assert serving 1 && false && true &\nwait\n", "f() { false; true; }\nassert serving 1 && f\n"):
                    self.assertNotEqual(self.run_script(text + "true\n", first)[0], 0, text)

    def test_a_tested_list_does_not_fail(self) -> None:
        text = ("assert serving 1 && assert running 1\n"
                "if\nassert serving 9 && true\nthen false; fi\n"
                "for i in 1 2; do\nassert serving 9 && break\ndone\n"
                "f() {\nassert serving 9 && false\ntrue\n}\nf\n"
                'test "$(dirname "$0")" = "$(dirname "${BASH_SOURCE[0]}")"\n')
        status, _, err = self.run_script(text)
        self.assertEqual(status, 0, err)

    @harness.slow
    def test_only_the_kill_of_a_server_is_a_fault(self) -> None:
        gone = "true &\npid=$!\nwait $pid\n"
        for first in BASH, DASH, ZSH:
            with self.subTest(first):
                text = gone + 'kill $pid && false\nkill -9 "$pid" && false\nset +e\nkill $pid && true\ntest $? = 1\n'
                status, _, err = self.run_script(text, first)
                self.assertEqual(status, 0, err)
                self.assertEqual(self.run_script(gone + "id=1\nkill $id && kill $pid && true\ntrue\n", first)[0], 1)

    def test_a_function_finds_its_caller(self) -> None:
        status, _, err = self.run_script('set -u\nf() { test "${BASH_SOURCE[1]}"; }\nassert serving 1 && f\n')
        self.assertEqual(status, 0, err)


class End(Case):
    HANDLED = "if assert serving 9; then :; fi\n"

    def assert_ends(self, text: str, end: str, first: str = BASH) -> None:
        status, tap, err = self.run_script(text, first)
        self.assertEqual((status, " # SKIP " in tap[0]), (1, True))
        self.assertIn(f'message: "exit code {end}"', tap)
        self.assertIn(f"exit code {end}", " ".join(err.split()))

    def test_a_handled_assertion_is_not_the_cause(self) -> None:
        self.assert_ends(self.HANDLED + "false\n", "1 (line 3: false)")

    def test_an_exit_is_named(self) -> None:
        status, tap, err = self.run_script(self.HANDLED + "(exit 3) || exit\n")
        self.assertEqual(status, 1)
        self.assertIn('message: "exit code 3 (line 3: exit)"', tap)
        self.assertIn("exit code 3 (line 3: exit)", " ".join(err.split()))

    def test_a_command_that_has_not_failed_is_not_named(self) -> None:
        ends = {"true; false": "1 (line 3: false)", "set -o pipefail; false | true": "1 (line 3)", "f() { return 3; }; f": "3 (line 3)"}
        for line, end in ends.items():
            self.assert_ends(f"{self.HANDLED}{line}\n", end)

    @harness.slow
    def test_the_variables_of_the_script_have_no_effect(self) -> None:
        for first in BASH, ZSH:
            for variables in "readonly name=hunter2 place=hunter2 i=7\n", "IFS=0\n", "printf() { echo hunter2; }\n":
                self.assert_no_secret(variables + "false\n", first)
                status, _, err = self.run_script(variables + "true\nexit\n", first)
                self.assertEqual(status, 0, err)

    @harness.slow
    def test_an_indirect_assertion_that_ends_the_script_fails(self) -> None:
        library = pathlib.Path(self.folder, "library.sh")
        library.write_text("check() { pseudo-cluster assert serving 8; }\n")
        texts = ('pc() { pseudo-cluster "$@"; }\npc assert serving 8', "out=$(assert serving 8)", f". '{library}'\ncheck",
                 "set +e\nassert serving 8\nexit $?", "set +e\npseudo-cluster assert serving 8\nexit $?",
                 "pseudo-cluster \\\nassert serving 8", "P=pseudo-cluster V=assert\n$P $V serving 8",
                 "set +o errexit\npseudo-cluster assert serving 8\nstatus=$?\nexit $status",
                 "(\n  pseudo-cluster assert serving 8\n)\ntrue", "f() {\n  assert serving 8 && true\n}\nf\ntrue",
                 "alias check='pseudo-cluster assert'\ncheck serving 8", "trap 'assert serving 1' EXIT\npseudo-cluster assert serving 8",
                 "f() {\n  assert serving 8\n}\nf || exit 1", "set +xe\npseudo-cluster assert serving 8\nrc=$?\nassert serving 1\nexit $rc")
        for first in BASH, "#!/bin/bash\n", DASH, ZSH:
            for text in texts:
                status, tap, _ = self.run_script(text + "\n", first)
                self.assertEqual((status, tap[0]), (1, "not ok 1 - serving = 8"), first + text)

    def test_a_condition_hides_no_other_assertion(self) -> None:
        other = pathlib.Path(self.folder, "other.sh")
        other.write_text("pseudo-cluster assert serving 8\n")
        library = pathlib.Path(self.folder, "library.sh")
        library.write_text("assert serving 8 || exit 1\n")
        waits = "n=1\nuntil assert serving $n; do :; done\n"
        for text in (f"{waits}sh '{other}'", f"{waits}. '{library}'", f"{waits}(\nassert serving 8\n) || exit 1",
                     f"{waits}case x in x). '{library}';; esac", f"{waits}source\t'{library}'",
                     f"{waits}eval \"$(cat '{library}')\"", f"{waits}check=assert\n$check serving 8 || false",
                     "if ! assert serving 8; then\n  false\nfi", f"until assert serving '>' 0; do :; done\n$(head -c 16 '{library}')",
                     'check() {\n  if assert "$@"; then :; else f=1; fi\n}\ncheck serving 8\nexit $f'):
            status, tap, _ = self.run_script(text + "\n")
            self.assertEqual((status, [line[:6] for line in tap if "serving = 8" in line]), (1, ["not ok"]), text)

        for last in f". '{library}'", f"sh '{other}'", f"exec sh '{other}'":
            status, tap, _ = self.run_script(f"if assert serving 8; then :; fi\n{last}\n")
            self.assertEqual((status, [line[:6] for line in tap if "serving = 8" in line][-1]), (1, "not ok"), last)

    def test_a_condition_to_which_the_script_reacts_with_a_failure_is_not_skipped(self) -> None:
        for text in ("f() {\nif assert serving 8; then return; fi\nfalse\n}\nf", "f() {\nuntil assert serving 8; do return 1; done\n}\nf",
                     "i=0\nuntil assert serving 8; do i=$((i+1)); [ $i -lt 2 ]; done", "if assert serving 8; then :; else false; fi",
                     "f=0\nif assert serving 8; then :; else f=1; fi\n[ $f = 0 ]", "ok=0\nif assert serving 8; then ok=1; fi\n[ $ok = 1 ]"):
            status, tap, _ = self.run_script(text + "\n")
            self.assertEqual((status, {line[:6] for line in tap if "- serving = 8" in line}), (1, {"not ok"}), text)

    def test_the_condition_of_a_loop_is_skipped_if_it_has_become_true(self) -> None:
        text = "until assert znode /a; do pseudo-cluster cli create /a; done\nfalse\n"
        self.assert_ends(text, "1 (line 3: false)")

    def test_only_a_literal_condition_of_the_function_is_skipped(self) -> None:
        child, table = pathlib.Path(self.folder, "child.sh"), pathlib.Path(self.folder, "table")
        child.write_text("exec pseudo-cluster assert serving 8\n")
        table.write_text("assert serving 8\n")
        for text in (f"if pseudo-cluster assert serving 8; then :; fi\nsh '{child}'",
                     f"n=1\nuntil assert serving $n; do :; done\nread -r line <'{table}'\n$line || false"):
            status, tap, _ = self.run_script(text + "\n")
            self.assertEqual((status, [line[:6] for line in tap if "serving = 8" in line][-1]), (1, "not ok"), text)

    def test_a_condition_that_can_lead_to_an_exit_is_a_failure(self) -> None:
        for text in ("if assert serving 8; then :; else exit 1; fi", "until assert serving 8; do\n  exit 1\ndone"):
            status, tap, _ = self.run_script(text + "\n")
            self.assertEqual((status, tap[0]), (1, "not ok 1 - serving = 8"), text)

    def assert_no_secret(self, text: str, first: str) -> None:
        page, junit = pathlib.Path(self.folder, "report.html"), pathlib.Path(self.folder, "report.xml")
        status, tap, err = self.run_script(text, first, "--report", str(page), "--junit", str(junit))
        self.assertEqual(status, 1, text)
        for report in "".join(tap), err, page.read_text(), junit.read_text():
            self.assertIn("(line ", " ".join(report.split()), text)
            self.assertFalse("hunter2" in report, text)

    def test_reports_omit_the_secrets_of_the_line(self) -> None:
        for text in ("P=hunter2; false\n", "P=hunter2 false\n", "false -u me:hunter2\n", "false \\\nhunter2\n",
                     "false 'a\nhunter2 b'\n", "P=$(echo hunter2; false)\n", "false<<<hunter2\n", "exit 1 # hunter2\n",
                     f"cd '{self.folder}'; mkdir hunter2; echo false >hunter2/a.sh; . ./hunter2/a.sh\n"):
            self.assert_no_secret(text, BASH)

    def test_reports_omit_a_name_that_is_data(self) -> None:
        self.assert_no_secret("exec 2>/dev/null\ntrue token \\ \n  hunter2\n", BASH)
        self.assert_no_secret(f"cd '{self.folder}'; T=hunter2; echo false >$T.env; . ./$T.env\n", BASH)
        self.assert_no_secret("hunter2() { return 1; }; T=hunter2; eval $T\n", BASH)
        self.assert_no_secret(f"cd '{self.folder}'; ln -s {shutil.which('false')} hunter2; T=./hunter2; eval $T\n", BASH)

    @harness.slow
    def test_reports_omit_the_secrets_of_a_line_of_zsh(self) -> None:
        self.assert_no_secret("P=hunter2; false -u me:hunter2\n", ZSH)

    @harness.slow
    def test_each_shell_names_what_it_can(self) -> None:
        wait = "wait znode /none --timeout 10ms"
        for first in BASH, ZSH:
            with self.subTest(first):
                self.assert_ends(f"{self.HANDLED}f() {{\n  {wait}\n}}\nf\n", "5 (line 4: wait)", first)
                self.assert_ends(f"{self.HANDLED}{wait} && true\ntrue\n", "5 (line 3: wait)", first)
                self.assert_ends(f"{self.HANDLED}assert serving 1 && false && true\ntrue\n", "1 (line 3)", first)
                self.assert_ends(f"{self.HANDLED}cli get /none\n", "1 (line 3: cli)", first)
        self.assert_ends(f"{self.HANDLED}false\n", "1 (line 3)", ZSH)
        self.assert_ends(f"{self.HANDLED}{wait}\n", "5 (wait)", DASH)
        self.assert_ends(f"{self.HANDLED}false\n", "1", DASH)

    @harness.slow
    def test_a_trap_of_the_script_keeps_the_status(self) -> None:
        for first in BASH, DASH:
            for text, expected in (("trap 'true; exit' EXIT\nexit 4\n", 1), ("trap 'true; exit' EXIT\nfalse\n", 1),
                                   ("trap 'set +e; false; exit' EXIT\ntrue\n", 0), ("true && exit\nfalse\n", 0),
                                   ("false || exit $?\ntrue\n", 1)):
                self.assertEqual(self.run_script(text, first)[0], expected, first + text)

    def test_the_trap_of_another_file_does_not_run_in_substitutions(self) -> None:
        library = pathlib.Path(self.folder, "library.sh")
        library.write_text("trap 'exit 9' ERR\n")
        status, _, err = self.run_script(f". '{library}'\nx=$(false; true)\n", "#!/bin/bash\n")
        self.assertEqual(status, 0, err)

    def test_collected_failures_stay_failures(self) -> None:
        text = "assert serving 8 || failed=1\nassert serving 1 || failed=1\nexit ${failed:-0}\n"
        for first in BASH, DASH:
            status, tap, _ = self.run_script(text, first)
            results = [line.split(" - ")[0] for line in tap if line.startswith(("ok", "not ok"))]
            self.assertEqual((status, results), (1, ["not ok 1", "ok 2", "not ok 3"]), first)

    def test_only_the_last_assertion_fails(self) -> None:
        for last in ("assert serving 8", "assert serving 8 || false", "pseudo-cluster assert serving 8",
                     "sh -ec 'pseudo-cluster \"$0\"ert serving 8' ass"):
            status, tap, _ = self.run_script(f"{self.HANDLED}{last}\n")
            self.assertEqual((status, " # SKIP " in tap[0], tap[1]), (1, True, "not ok 2 - serving = 8"), last)
