"""Other users of the machine can read neither the data of a cluster nor the secrets of its options."""

from __future__ import annotations

import contextlib
import os
import pathlib
import subprocess
import sys

import harness
import launcher_case
import sample_service
from ensemble import program, wait_for

PASSWORD = "ssl.keyStore.password"


def command_lines() -> str:
    """Returns the arguments of all processes. A minimal Linux has no `ps`."""
    if not os.path.exists("/proc/self/cmdline"):
        return subprocess.run(["ps", "-A", "-ww", "-o", "args"], capture_output=True, text=True, errors="replace", check=True).stdout
    lines = []
    for file in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            lines.append((file / "cmdline").read_text(errors="replace").replace("\0", " "))
    return "\n".join(lines)


class Case(launcher_case.Case):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.at = self.cluster()
        self.top = pathlib.Path(self.at)

    def do(self, command: str, *more: str) -> str:
        return self.ok(self.at, *command.split(), *more)

    def assert_modes(self, expected: dict[str, int]) -> None:
        modes = {name: oct((self.top / name).stat().st_mode & 0o777) for name in expected}
        self.assertEqual(modes, {name: oct(mode) for name, mode in expected.items()})


class Modes(Case):
    def test_data_are_private_and_logs_are_not(self) -> None:
        self.do(f"up 1 --fast --set {PASSWORD}=x")
        self.do("save base")
        self.do("spawn a --lazy -- sleep 100")
        self.do("export", str(self.top / "znodes.json"))
        private = {"data/zoo1": 0o700, "saves/base": 0o700, "logs/service-a.log": 0o600, "confs/zoo1.cfg": 0o600}
        self.assert_modes({**private, ".": 0o755, "logs": 0o755, "logs/zoo1.log": 0o644, "znodes.json": 0o644})

        self.do("down")
        for name in private:
            (self.top / name).chmod(0o755)
        self.do("up")
        self.assert_modes(private)

    def test_a_configuration_is_private_as_soon_as_it_has_a_secret(self) -> None:
        self.do("up 1 --fast")
        self.assert_modes({"confs/zoo1.cfg": 0o644})
        self.do(f"restart 1 --set {PASSWORD}=x")
        self.assert_modes({"confs/zoo1.cfg": 0o600})

    def test_folders_of_the_user_keep_their_modes(self) -> None:
        for name in ("confs", "own", "saves"):
            (self.top / name).mkdir()
        (self.top / "confs/zoo1.cfg").write_text(f"dataDir=own\ndataLogDir={self.folder}/outside/log\nclientPort=2181\n")
        self.do("up --ports auto")
        self.do("save base")
        self.assert_modes({"own": 0o755, "saves": 0o755, "confs/zoo1.cfg": 0o644, "saves/base": 0o700, "../outside/log": 0o700})

    def test_replaced_and_added_data_are_private(self) -> None:
        self.do("up 3 --fast")
        self.do("add")
        self.assert_modes({"data/zoo4": 0o700})
        self.do("down")
        self.do("up 1 --fast")
        self.do("down")
        self.do("up 3 --fast")
        names = [f"data/{folder.name}" for folder in (self.top / "data").iterdir()]
        self.assertTrue(any(name.endswith(".previous") for name in names), names)
        self.assert_modes(dict.fromkeys(names, 0o700))

    def test_the_state_folder_is_private(self) -> None:
        self.top = pathlib.Path(self.folder, "state")
        (self.top / "pseudo-cluster").mkdir(parents=True)
        self.env["XDG_STATE_HOME"] = str(self.top)
        self.addCleanup(self.pc, None, "--name", "n", "down")
        self.ok(None, "--name", "n", "up", "1", "--fast")
        self.assert_modes({".": 0o755, "pseudo-cluster": 0o700})


class Secrets(Case):
    def test_no_process_shows_the_values_of_its_options(self) -> None:
        secret = f"secret-of-{os.getpid()}"
        self.do(f"up 1 --fast --set={PASSWORD}={secret}")
        self.do(f"spawn a --lazy --env VALUE={secret} -- sh -c", 'echo "got $VALUE"; exec sleep 100')
        shown = command_lines()
        self.assertIn("--env VALUE=***", shown)
        self.assertNotIn(secret, shown)

        self.assertIn(f"{PASSWORD}={secret}\n", (self.top / "confs/zoo1.cfg").read_text())
        wait_for("the output of the service", lambda: f"got {secret}" in (self.top / "logs/service-a.log").read_text())

    def test_events_and_the_log_of_the_supervisor_are_masked(self) -> None:
        self.do(f"up 3 --fast --set {PASSWORD}=hidden-1")
        self.do("restart 1 --set maxClientCnxns=7 --set", f"{PASSWORD}=hidden 2")
        self.assertEqual(self.pc(self.at, "restart", "2", f"--set={PASSWORD}=hidden-3", "--set", "sslQuorum=true")[0], 1)
        self.do("timeline --html", str(self.top / "page.html"))
        self.assertIn(f"restart --set maxClientCnxns=7 --set {PASSWORD}=***", self.do("timeline --json"))
        self.do("down")
        for file in [self.top / "page.html", *self.top.glob("run/events.db*"), *self.top.glob("logs/*")]:
            self.assertNotRegex(file.read_bytes(), rb"hidden[- ][123]", file)

    def assert_masked(self, code: int, command: str, *more: str) -> str:
        """Runs a tool whose reports contain its command line. Returns its output."""
        tool, *options = command.split()
        xml, html = self.top / "report.xml", self.top / "report.html"
        status, out, err = self.pc(None, tool, "--junit", str(xml), "--report", str(html), "--set", f"{PASSWORD}=a<b 'hush", *options, *more)
        self.assertEqual(status, code, out + err)
        self.assertIn(f"{PASSWORD}=***", html.read_text())
        for file in (xml, html):
            self.assertNotIn("hush", file.read_text())
        return out

    def test_reports_of_run_are_masked(self) -> None:
        script = self.top / "faults.sh"
        script.write_text(f"set -x\nrestart 1 --set {PASSWORD}=hush\\'\nfalse\n")
        self.assert_masked(1, "run --faults", str(script))

    def test_a_mask_keeps_the_error_behind_it(self) -> None:
        html = self.top / "report.html"
        script = """printf "Command 'x --env A=hush' failed\\n"; echo "ENO""SPC"; echo "'b'"; exit 1"""
        self.assertEqual(self.pc(None, "run", "-n", "1", "--report", str(html), "--", "sh", "-c", script)[0], 1)
        self.assertIn("ENOSPC", html.read_text())
        self.assertNotIn("hush", html.read_text())

    @harness.slow
    def test_reports_of_drill_are_masked_and_its_output_is_not(self) -> None:
        service = [sys.executable, "-B", sample_service.__file__, "a", "crash"]
        out = self.assert_masked(1, "drill --only session-expired --within 2s --env URL=hush' --check", "true --env 'A=a hush'", "--", *service)
        self.assertRegex(out, "again: .*URL=hush")

    @harness.slow
    def test_reports_and_the_recording_of_explore_are_masked(self) -> None:
        recording = self.top / "runs.jsonl"
        script = '"$0" -server "$ZOOKEEPER_CONNECT" create /a || { echo wrong; exit 1; }'
        words = ["--env", "URL=it's\nhush", "x --env 'A=a hush'"]
        live = self.assert_masked(1, "explore --record", str(recording), "--", "sh", "-c", script, program("zkcli"), *words)
        self.assertRegex(live, "again: .*hush")
        status, replayed, _ = self.pc(None, "explore", "--replay", str(recording))
        self.assertEqual((status, "hush" in replayed, "URL=***" in replayed), (1, False, True), replayed)
        self.assertIn(f"{PASSWORD}=***", recording.read_text())
        self.assertNotIn("hush", recording.read_text())

    def test_up_prints_each_overwritten_line_without_secrets(self) -> None:
        self.do("up 3 --fast")
        self.do("down")
        lines = [f"my.setting{n}=value{n}" for n in range(20)]
        for server, added in ((1, lines), (2, ["maxSessionTimeout=70001"]), (3, ["maxSessionTimeout=70002", f"{PASSWORD}=hidden"])):
            with (self.top / f"confs/zoo{server}.cfg").open("a") as f:
                f.write("\n".join(added) + "\n")

        status, out, err = self.pc(self.at, "up")
        self.assertEqual(status, 0, err)
        for line in [*lines, "maxSessionTimeout=70001", "maxSessionTimeout=70002", f"{PASSWORD}=***"]:
            self.assertIn(line, out + err)
        self.assertNotIn("hidden", out + err)
