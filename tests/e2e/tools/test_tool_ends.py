"""Tests what `run`, `explore`, `torture` and `drill` share: their ends, and the line after `again:`."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import harness
import launcher_case
import needs
import shells
from ensemble import program, wait_for

FOREVER = "touch started; exec tail -f /dev/null"
DAEMONS = "tail -f /dev/null & setsid tail -f /dev/null &"

# The arguments for the signals, and those with which the tool soon writes to its output. `run` shares the terminal's process group with
# its command, so it leaves the command's own children alone.
TOOLS = {
    "run": (["run", "--traffic", "rate=10", "--faults", "script.sh", "--", "sh", "-c", FOREVER],
            ["run", "--traffic", "rate=10", "--", "yes"]),
    "explore": (["explore", "--service", DAEMONS + FOREVER, "--", "sh", "-c", DAEMONS + FOREVER],
                ["--json", "explore", "-j", "2", "--", "sh", "-c", DAEMONS + '"$0" -server "$ZOOKEEPER_CONNECT" create /a', program("zkcli")]),
    "torture": (["torture", "--seconds", "10m"], ["--json", "torture", "--seconds", "10m", "--round", "1"]),
    "torture --recovery": (["--json", "torture", "--recovery", "--jobs", "2"],) * 2,
    "drill": (["drill", "-j", "2", "--lazy", "--setup", DAEMONS, "--", "sh", "-c", DAEMONS + FOREVER],) * 2,
}
CLOSED_PIPE = signal.SIGPIPE
ENDS = (signal.SIGINT, signal.SIGTERM, signal.SIGKILL, CLOSED_PIPE)


def processes_in(folder: pathlib.Path) -> dict[int, bytes]:
    """Returns the command lines of the processes that have inherited this HOME. A zombie has no variables."""
    found = {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if b"HOME=" + bytes(folder) in (process / "environ").read_bytes().split(b"\0"):
                found[int(process.name)] = (process / "cmdline").read_bytes()
    return found


def restore_signals() -> None:
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_DFL)


class Ends(launcher_case.Case):
    def end(self, tool: str, how: signal.Signals) -> None:
        folder = pathlib.Path(self.folder, f"{list(TOOLS).index(tool)}-{how.value}")
        folder.mkdir()
        (folder / "script.sh").write_text("exec tail -f /dev/null\n")
        env = {**self.env, "HOME": str(folder), "TMPDIR": str(folder), "XDG_STATE_HOME": str(folder)}
        with subprocess.Popen([program("pseudo-cluster"), *TOOLS[tool][how == CLOSED_PIPE]], cwd=folder, env=env, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, preexec_fn=restore_signals) as process:
            try:
                if how == CLOSED_PIPE and process.stdout:
                    process.stdout.close()
                    self.assertIn(process.wait(self.limit), (-CLOSED_PIPE, 128 + CLOSED_PIPE))
                else:
                    wait_for("the start", lambda: len(processes_in(folder)) >= 5 if "torture" in tool else (folder / "started").exists(), self.limit)
                    process.send_signal(how)
                    process.wait(self.limit)

                with contextlib.suppress(AssertionError):
                    wait_for("the end of all processes", lambda: not processes_in(folder))
                self.assertEqual(processes_in(folder), {})
                self.assertEqual(list(folder.glob("pseudo-cluster-??????")), [])
            finally:
                for pid in processes_in(folder):
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)

    @harness.slow
    @needs.LINUX.required
    @needs.PROC.required
    def test_no_end_leaves_a_process_or_a_folder(self) -> None:
        for tool in TOOLS:
            with ThreadPoolExecutor(len(ENDS)) as pool:
                results = {how: pool.submit(self.end, tool, how) for how in ENDS}
            for how, result in results.items():
                with self.subTest(tool=tool, end=how.name):
                    result.result()

    def test_an_interrupt_at_the_start_leaves_no_folder(self) -> None:
        def folders() -> list[pathlib.Path]:
            return list(pathlib.Path(self.folder).glob("pseudo-cluster-??????"))

        for how in (signal.SIGINT, signal.SIGTERM) * 3:
            with subprocess.Popen([program("pseudo-cluster"), "run", "-n", "1", "--", "tail", "-f", "/dev/null"], env=self.env, process_group=0,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, preexec_fn=restore_signals) as process:
                while process.poll() is None and not folders():
                    os.sched_yield()
                os.killpg(process.pid, how)
                process.wait(self.limit)
            wait_for("the deletion of the folder", lambda: not folders())

    def test_a_worker_can_print_on_a_terminal_with_tostop(self) -> None:
        terminal = shells.Terminal(["/bin/sh", "-c", 'stty tostop && exec "$0" explore -j 1 --set tickTime=x -- true', program("pseudo-cluster")], self.env)
        self.addCleanup(terminal.close)
        terminal.see("tickTime")
        self.assertEqual(terminal.end(), 125)

    def test_a_read_only_folder_is_deleted(self) -> None:
        os.chmod(self.folder, 0o777)
        script = 'cd "$PSEUDO_CLUSTER_DIR"; mkdir -p a/b/c; touch a/b/c/file; chmod 500 a/b/c; chmod 0 a/b; chmod 400 a'
        # The other user may have no access to the build folder.
        launcher, server = (shutil.copy(program(name), self.folder) for name in ("pseudo-cluster", "zkserver"))
        self.env["PSEUDO_CLUSTER_ZKSERVER"] = server
        subprocess.run([launcher, "run", "-q", "-n", "1", "--", "sh", "-ec", script], env=self.env, cwd=self.folder, check=True,
                       timeout=self.limit, **needs.without_privileges())
        self.assertEqual(list(pathlib.Path(self.folder).glob("pseudo-cluster-??????")), [])


class Texts(launcher_case.Case):
    def test_each_shell_repeats_the_words(self) -> None:
        words = ["a\tb", "-%s\\n 'c' \"$d\" `e`!\nf\n\n", "\n", "caf\udce9\x1b"]
        self.assertEqual(self.pc(None, "run", "-n", "1", "--report", "page.html", "--", "false", *words)[0], 1)
        again = json.loads(re.findall(r'"again":("(?:\\.|[^"\\])*")', pathlib.Path(self.folder, "page.html").read_text())[-1])
        self.assertNotIn("\n", again)
        for shell in filter(shutil.which, ("sh", "dash", "bash")):
            printed = subprocess.check_output([shell, "-c", "printf '%s|' " + again.partition(" -- false ")[2]])
            self.assertEqual(os.fsdecode(printed), "|".join([*words, ""]), shell)

    def test_drill_keeps_the_output_of_a_service(self) -> None:
        line = "then, spawn it with --force: for Python, set PYTHONUNBUFFERED=1"
        error = self.objects(None, "drill", "--", "sh", "-c", f"echo '{line}'; exit 3", code=4)[-1]["error"]
        self.assertIn("| " + line, error)
        self.assertIn(", use --restart", error)
