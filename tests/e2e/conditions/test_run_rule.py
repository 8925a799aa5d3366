"""Tests the rule that decides whether a scenario has failed, the failure that `run` reports, and the `heal` after it."""
import json
import os
import pathlib
import re
import shutil
import subprocess

import harness
import launcher_case
from ensemble import DEADLINE, program

BASH, DASH, ZSH = "", "#!/bin/dash\n", "#!/bin/zsh\n"
WAIT, ASSERT = "wait znode /none --timeout 10ms", "assert serving 9"
EVERY_UNTIL_DOWN = "every 100ms restart 1 &\nread <hangs\ndown\nwait $!"
OPPOSITE = "write `!=` or `= absent`"


class Case(launcher_case.Case):
    def write(self, name: str, text: str) -> str:
        path = pathlib.Path(self.folder, name)
        path.write_text(text)
        return str(path)

    def run_script(self, text: str, first: str = BASH, *options: str) -> tuple[int, list[str], str]:
        """Returns the exit code, the lines of TAP after the plan, and the messages. The text begins at line 2."""
        if first and not shutil.which(first[2:-1]):
            self.skipTest(first[7:-1] + " is not installed")
        self.write("scenario.sh", (first or "\n") + text + "\n")
        status, out, err = self.pc(None, "run", "-n", "1", "--tap", "--faults", "scenario.sh", *options)
        return status, [line.strip() for line in out.splitlines()[2:]], " ".join(err.split())

    def each_shell(self, expected: int, *texts: str) -> None:
        for first in BASH, DASH, ZSH:
            with self.subTest(first):
                for text in texts:
                    status, _, err = self.run_script(text + "\ntrue", first)
                    self.assertEqual(status, expected, f"{text}: {err}")

    def assert_failure(self, text: str, failure: str, first: str = BASH) -> None:
        status, tap, err = self.run_script(text, first)
        self.assertEqual(status, 1, err)
        self.assertIn(f'message: "exit code {failure}"', tap)
        self.assertIn(f"exit code {failure}", err.partition("verdict:")[2])


class Rule(Case):
    @harness.slow
    def test_a_failure_fails_the_run_in_each_place(self) -> None:
        self.each_shell(1, f"{WAIT} && kill 1", f"f() {{\n  {ASSERT}\n  true\n}}\nf && true", f"if {ASSERT}; then :; fi", f"! {ASSERT}",
                        f"{WAIT} || true", f"set +e\n{ASSERT}", f'echo "$({ASSERT})"', "assert servng 1 && true", "drop-clients 7 && true",
                        "spawn a -- false && true", f"every 100ms {ASSERT} && true", f"pseudo-cluster {WAIT} && true",
                        f"pseudo-cluster --json {ASSERT} | cat", "pseudo-cluster kill 7 &\nwait")

    @harness.slow
    def test_try_records_nothing(self) -> None:
        self.each_shell(0, f"try {WAIT} || true\ntry drop-clients 7 || true\ntry pseudo-cluster {ASSERT} || true\n"
                           f"ask() {{\n  try true\n  pseudo-cluster {WAIT}\n  {ASSERT}\n}}\ntry ask || true\ntry slow-clients 1 --delay 1ms\n"
                           "until try assert znode /late; do cli create /late; done")

    @harness.slow
    def test_try_changes_nothing_else(self) -> None:
        self.each_shell(1, f"try {ASSERT}", "f() { false; true; }\ntry f", f"try {WAIT} || true\n{WAIT} || true")
        self.each_shell(0, 'f() { seen=$2; return 7; }\ntry f a "b c" || test "$? $seen" = "7 b c"')

    @harness.slow
    def test_other_commands_follow_the_shell(self) -> None:
        self.each_shell(0, f'restart 1 && false && true\ncli get /none && true\n"$PSEUDO_CLUSTER" {WAIT} && true\n'
                           f"sh -c '! pseudo-cluster {ASSERT}'\nkill || true\nkill '' || true\nwait '' || true\n"
                           "trap 'kill $(jobs -p) || true' EXIT")

    @harness.slow
    def test_the_job_of_the_program_is_the_program(self) -> None:
        """`every` exits with 0 after SIGTERM, and a subshell would not."""
        self.each_shell(0, "pseudo-cluster every 100ms cli create -s /n &\nwait children / '>' 2\nkill $!\nwait $!")

    @harness.slow
    def test_kill_ends_the_program_after_try(self) -> None:
        """cat ends when the last process has closed the pipe."""
        self.each_shell(0, "rm -f pipe; mkfifo pipe\ntry pseudo-cluster every 100ms status >pipe &\n"
                           "{ read -r line; kill $!; cat >/dev/null; } <pipe")

    def test_the_shell_runs_the_file_as_it_is(self) -> None:
        text = ('test "${BASH_SOURCE[0]}" -ef scenario.sh\ntest -z "$(trap -p ERR EXIT)"\n[[ $- != *E* ]]\n'
                'exit() { builtin exit "$@"; }\nwait leader && false | cat\nexit $((PIPESTATUS[0] - 1))')
        status, _, err = self.run_script(text, "#!/bin/bash\n")
        self.assertEqual(status, 0, err)

    def test_only_an_assertion_without_try_is_a_test(self) -> None:
        status, tap, _ = self.run_script("try assert serving 7 || :\ntry assert running 1\nassert serving 8 || :\nassert serving 1")
        tests = [line for line in tap if " - " in line]
        self.assertEqual((status, tests), (1, ["not ok 1 - serving = 8", "ok 2 - serving = 1", "not ok 3 - scenario.sh"]))

    def test_a_failure_outlasts_down(self) -> None:
        """`down` deletes the folder of the ensemble."""
        status, tap, err = self.run_script(f"trap down EXIT\n{ASSERT} && restart 1\ntrue")
        self.assertEqual((status, tap[0]), (1, "not ok 1 - serving = 9"), err)

    def test_a_failure_after_down_fails_the_run(self) -> None:
        self.assertEqual(self.run_script("down\nwait serving --timeout 10ms && kill 1\ntrue")[0], 1)
        self.assertEqual(self.run_script("down\ntry wait serving --timeout 10ms && kill 1\ntrue")[0], 0)

    def hang_at_start(self, number: int) -> None:
        """Lets the server hang at this start, and report that through the pipe `hangs`."""
        hang = f'echo >>"$at/starts"; [ $(wc -l <"$at/starts") -lt {number} ] || {{ echo >"$at/hangs"; exec sleep 100; }}'
        os.mkfifo(pathlib.Path(self.folder, "hangs"))
        self.replace_server(f'at="{self.folder}"\n{hang}\nexec "{program("zkserver")}" "$@"')

    def test_down_is_the_normal_end_of_every(self) -> None:
        self.hang_at_start(3)
        status, _, err = self.run_script(EVERY_UNTIL_DOWN)
        self.assertEqual(status, 0, err)

    def test_every_fails_if_down_interrupts_its_first_run(self) -> None:
        """The fault has never finished, so nothing was tested."""
        self.hang_at_start(2)
        self.assertEqual(self.run_script(EVERY_UNTIL_DOWN)[0], 1)

    def test_a_failure_after_down_fails_the_run_with_few_descriptors(self) -> None:
        script = self.write("few.sh", f"down\n{WAIT} && true\ntrue\n")
        command = ["sh", "-c", 'ulimit -n 50; exec "$@"', "sh", program("pseudo-cluster"), "run", "-n", "1", "--faults", script]
        done = subprocess.run(command, env=self.env, capture_output=True, text=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)

    def test_a_file_of_the_script_gets_no_record(self) -> None:
        self.assertEqual(self.run_script(f"exec 10>lock\ndown\n{WAIT} && true\ntrue")[0], 1)
        self.run_script(f'number=${{PSEUDO_CLUSTER_REPORT_FD%% *}}\neval "exec $number<>mine"\nrm mine\ndown\n{WAIT} || cat /dev/fd/$number >seen')
        self.assertEqual(pathlib.Path(self.folder, "seen").read_text(), "")


class Failure(Case):
    def test_the_first_one_is_named_with_its_line(self) -> None:
        self.assert_failure(f"f() {{\n  {WAIT}\n}}\nf || true\n{ASSERT}", f"5 (line 3: {WAIT})")

    @harness.slow
    def test_each_shell_names_what_it_can(self) -> None:
        self.write("library.sh", f"check() {{\n  {ASSERT}\n}}\n")
        self.assert_failure(f"true\npseudo-cluster {WAIT}", f"5 (line 3: {WAIT})")
        self.assert_failure(". ./library.sh\ncheck", f"1 (line 2 of library.sh: {ASSERT})")
        self.assert_failure(f"true\r\n{ASSERT}\r", f"1 (line 3: {ASSERT})")
        self.assert_failure("cli get /none", "1")
        self.assert_failure(WAIT, f"5 ({WAIT})", DASH)

    def test_reports_omit_the_arguments_of_other_commands(self) -> None:
        page, junit = pathlib.Path(self.folder, "report.html"), pathlib.Path(self.folder, "report.xml")
        _, tap, err = self.run_script("spawn a --bad hunter2 2>/dev/null", BASH, "--report", str(page), "--junit", str(junit))
        for report in "".join(tap), err, page.read_text(), junit.read_text():
            self.assertIn("exit code 2 (line 2: spawn)", report)
            self.assertNotIn("hunter2", report)

    def test_a_script_that_has_continued_gets_advice(self) -> None:
        for text, names_try, names_opposite in ((f"! {ASSERT}", True, True), (f"{WAIT} || true", True, False), (ASSERT, False, False)):
            status, _, err = self.run_script(text, BASH, "-q")
            self.assertEqual((status, "`try`" in err, OPPOSITE in err), (1, names_try, names_opposite), err)
        self.assertEqual(self.run_script(f"assert serving != 9\nassert znode /none = absent\ntry {WAIT} || true")[0], 0)


class Heal(Case):
    # Writes after the script has removed the quorum, and retries as a correct client does.
    CLIENT = ("--", "sh", "-c", "pseudo-cluster wait serving = 0; touch seen; until pseudo-cluster cli -timeout 1s set / done; do :; done")
    AWAIT_CLIENT = "until [ -e seen ]; do sleep 0.01; done"

    def test_the_command_gets_its_quorum_and_the_reports_omit_that(self) -> None:
        page = pathlib.Path(self.folder, "report.html")
        status, tap, err = self.run_script(f"kill 1\n{self.AWAIT_CLIENT}\n{ASSERT}\nstart 1", BASH, "--report", str(page), *self.CLIENT)
        self.assertEqual((status, tap[-1]), (1, "ok 3 - sh"), err)
        self.assertRegex(err, "`heal --all`.*`spawn`")

        recorded = re.search(r'id="recorded">\n(.*?)</script>', page.read_text(), re.DOTALL)
        assert recorded
        data = json.loads(recorded[1])
        self.assertEqual([incident["kind"] for incident in data["incidents"]], ["boot", "kill"])
        self.assertNotIn('"heal"', json.dumps(data["incidents"]))
        self.assertNotIn("started", data["verdict"]["text"])
        self.assertIn("restart 1", data["test"]["why"])

    def test_a_script_that_has_continued_is_followed_by_it(self) -> None:
        status, tap, err = self.run_script(f"kill 1\n{self.AWAIT_CLIENT}\n{ASSERT} && start 1\ntrue", BASH, *self.CLIENT)
        self.assertEqual((status, tap[-1]), (1, "ok 3 - sh"), err)

    def test_it_does_not_count_as_the_cancellation_of_a_fault(self) -> None:
        _, tap, err = self.run_script(f"drop-reply --no-wait --path /never\nstop 1\n{self.AWAIT_CLIENT}\nfalse", BASH, *self.CLIENT)
        self.assertIn("not ok 3 - drop-reply --no-wait --path /never", tap)
        self.assertNotIn("cancelled", err)

    def test_the_faults_of_a_script_that_has_succeeded_stay(self) -> None:
        command = "until [ -s pid ]; do sleep 0.01; done; while kill -0 $(cat pid); do sleep 0.01; done; pseudo-cluster assert running 0"
        status, _, err = self.run_script("kill 1\necho $$ >pid", BASH, "--", "sh", "-c", command)
        self.assertEqual((status, "heal" in err), (0, False), err)

    def test_a_service_does_not_delay_a_failed_run(self) -> None:
        self.assert_failure(f"spawn a --lazy -- sleep 1000\n{ASSERT}", f"1 (line 3: {ASSERT})")
