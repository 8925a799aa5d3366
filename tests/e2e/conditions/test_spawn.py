"""Tests `spawn`, the target service:NAME, and the verdict of `wait services`, `run` and `heal --armed`."""
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys

import harness
import launcher_case
import needs
import recorded
from ensemble import program, wait_for
from on_apache import OnApache
from service_case import IDLE, Case, behind_pipe, is_running, sample

SEND = """
import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect("control.sock")
s.sendall(sys.argv[1].encode() + b"\\n")
print(s.makefile().readline())
"""


class Start(Case):
    def test_it_returns_when_the_service_has_registered(self):
        service = self.spawn("a", sample("a"))
        self.assertEqual((service["state"], os.getpgid(service["pid"])), ("running", service["pid"]))
        self.do("assert znode /a")
        self.assertRegex(self.do("status"), rf"a +running +{service['pid']}")
        self.assertIn("service", [incident["kind"] for incident in self.objects(self.at, "timeline")])
        self.assert_green()

    def test_a_cluster_without_services_shows_none(self):
        self.assertNotIn("services", self.status(self.at))
        self.assertNotIn("SERVICE", self.do("status"))
        self.fails(4, "wait services service:a")
        self.fails(4, "kill service:a")
        self.fails(4, "logs service:a")

    def test_the_folder_and_the_variables(self):
        self.env["OF_CALLER"] = "1"
        script = 'echo "$OF_CALLER $MORE $ZOOKEEPER_CONNECT"; printf %s "${PWD##*/}"'
        self.spawn("a", ("sh", "-c", script), "--lazy", "--cwd", self.at, "--env", "MORE=x y")
        self.await_state("a", "exited")
        self.assertEqual(self.do("logs service:a").splitlines(), ["1 x y " + self.status(self.at)["connect"], "c"])

    def test_a_condition_replaces_the_session(self):
        creates = f"{shlex.quote(program('pseudo-cluster'))} cli create /late && exec tail -f /dev/null"
        self.spawn("a", ("sh", "-c", creates), "--ready", "znode /late")
        self.do("assert znode /late")
        self.fails(2, "spawn b --ready nonsense -- true")

    def test_a_timeout_kills_the_service(self):
        self.assertIn("--lazy", self.fails(5, "spawn a --timeout 200ms --", *IDLE))
        self.assertEqual(self.services()["a"]["state"], "down")

    def test_an_exit_ends_the_wait(self):
        self.assertIn("| no config", self.fails(1, "spawn a -- sh -c", "echo no config; exit 7"))
        self.assertIn("exited with 7", self.fails(1, "wait services"))

        # The corrected command replaces the mistyped one.
        self.spawn("a", sample("a"))
        self.assert_green()

    @needs.SOCK_DIAG.required
    def test_an_exit_with_0_before_any_session_fails(self):
        message = self.fails(1, "spawn a -- echo usage")
        self.assertIn("| usage", message)
        self.assertIn("--lazy", message)
        for options in ["--lazy"], ["--check", "true"], ["--ready", "znode /"]:
            self.spawn("a" + options[0], ["true"], *options)
        self.spawn("b", (program("pseudo-cluster"), "cli", "ls", "/"))
        self.assert_green()

    @needs.SOCK_DIAG.required
    def test_a_session_outside_the_service_turns_that_failure_into_a_warning(self):
        pathlib.Path(self.folder, "seed.json").write_text('{"/a": "x"}')
        self.assertIn("--lazy", self.fails(0, "spawn seed --", program("pseudo-cluster"), "import", "seed.json"))
        self.fails(1, "spawn a -- true")  # the session of `import` is older

        job = "touch began; until test -e ended; do sleep 0.02; done"
        with subprocess.Popen([program("pseudo-cluster"), "-C", self.at, "spawn", "b", "--", "sh", "-c", job], cwd=self.folder,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as spawn:
            wait_for("the job", pathlib.Path(self.folder, "began").exists)
            self.do("cli ls /")
            pathlib.Path(self.folder, "ended").touch()
            self.assertEqual(("--lazy" in spawn.communicate()[1], spawn.returncode), (True, 0))

    def test_wrong_commands(self):
        pathlib.Path(self.folder, "plain").write_text("")
        for code, words in ((127, "a -- no-such-program"), (127, "a --lazy -- ./none"), (126, "a -- ./plain"), (2, "a/b -- true"), (2, "a true"),
                            (2, "a --"), (2, "a --env X -- true"), (2, "a --cwd none -- true")):
            self.fails(code, "spawn " + words)
        self.assertEqual(self.services(), {})

    def test_a_script_with_line_ends_of_windows(self):
        script = pathlib.Path(self.folder, "start.sh")
        script.write_bytes(b"#!/bin/sh\r\nexit 0\r\n")
        script.chmod(0o755)
        for message in self.fails(127, "spawn a -- ./start.sh"), self.fails(1, "wait services"):
            self.assertEqual(("CRLF" in message, "--restart" in message), (True, False), message)

        script.write_bytes(b"#!/bin/sh\nexit 0\n")
        self.do("spawn a --lazy -- ./start.sh")

    def test_names_and_the_limit(self):
        for number in range(32):
            self.spawn(f"s{number}", IDLE, "--lazy")
        self.assertIn("limit", self.fails(4, "spawn more --lazy --", *IDLE))
        advice = self.fails(4, "spawn s0 --lazy --", *IDLE).strip().rpartition(": ")[2]
        subprocess.run(advice, shell=True, check=True, env=self.env, cwd=self.folder, capture_output=True)

        self.spawn("more", IDLE, "--lazy")
        self.fails(4, "start service:s0")
        self.assert_green()

    def test_the_supervisor_executes_no_command(self):
        trace = pathlib.Path(self.folder, "executed")
        command = ["touch", str(trace)]
        for cmd in "spawn", "keep":
            request = {"cmd": cmd, "name": cmd, "command": command, "argv": command, "line": f"spawn x -- touch {trace}"}
            done = subprocess.run([sys.executable, "-c", SEND, json.dumps(request)], cwd=os.path.join(self.at, "run"), capture_output=True, check=True)
            answer = json.loads(done.stdout)

            # The supervisor only asks the sender to start what it has registered.
            self.assertEqual(answer.get("order") or answer["exit"], "start" if cmd == "keep" else 2)

        self.await_state("keep", "crashed")
        self.fails(4, "start service:keep")
        self.assertFalse(trace.exists())

    def test_the_log_keeps_its_end(self):
        script = "import sys; sys.stdout.write(('x' * 999 + '\\n') * 30000 + 'the end')"
        log = pathlib.Path(self.spawn("a", (sys.executable, "-c", script), "--lazy")["log"])
        self.await_state("a", "exited")
        self.assertTrue(10_000_000 <= log.stat().st_size <= 12_000_000, log.stat().st_size)
        self.assertEqual(self.do("logs service:a -n 1"), "the end\n")

        self.do("down --clean")
        self.assertFalse(log.exists())


class Commands(Case):
    def test_no_exit_that_a_command_causes_fails(self):
        pids = {self.spawn("a", IDLE, "--lazy")["pid"]}
        self.spawn("b", IDLE, "--lazy")
        for command, state in (("pause", "paused"), ("stop", "down"), ("start", "running"), ("restart", "running"), ("kill", "down")):
            self.do(f"{command} service:a")
            self.assertEqual({name: s["state"] for name, s in self.services().items()}, {"a": state, "b": "running"}, command)
            pids.add(self.services()["a"]["pid"])
        self.assertEqual(len(pids - {None}), 3)
        self.assert_green()

    def test_the_words_for_servers_omit_services(self):
        self.spawn("a", IDLE, "--lazy")
        self.do("restart all")
        self.do("kill service:a")
        self.do("start down")
        self.assertEqual(self.services()["a"]["state"], "down")
        self.fails(4, "resume service:a")
        self.fails(2, "start service:a,1")
        self.fails(2, "restart service:a --rolling")

    def test_the_verdict_waits_for_the_end_of_a_fault(self):
        self.spawn("a", IDLE, "--lazy")
        self.spawn("b", IDLE, "--lazy")
        self.do("every --times 1 1s kill service:a --for 300ms")
        self.do("pause service:b --for 300ms")
        self.assert_green()
        self.assertEqual([s["state"] for s in self.services().values()], ["running"] * 2)

        self.do("pause service:a,service:b --for 1h")
        self.assertIn("--for", self.fails(5, "wait services --timeout 100ms"))

    def test_a_restart_does_not_erase_a_crash(self):
        os.kill(self.spawn("a", IDLE, "--lazy")["pid"], signal.SIGTERM)
        self.assertEqual(self.await_state("a", "crashed")["signal"], "SIGTERM")
        self.do("restart service:a")
        self.do("restart service:a")
        self.assertIn("SIGTERM", self.fails(1, "wait services"))

        self.do("kill service:a")
        self.spawn("a", IDLE, "--lazy")
        self.fails(1, "wait services service:a")

    @needs.SOCK_DIAG.required
    def test_the_name_selects_the_sessions(self):
        self.spawn("a", behind_pipe(sample("a")))
        self.spawn("b", sample("b", "crash"))
        self.do("assert ephemerals service:a = 1")
        self.assertEqual(self.done(self.at, "drop-clients", "--client", "service:a")["dropped"], 1)
        self.do("wait clients service:a")
        self.fails(4, "drop-clients --client service:c")
        self.assertEqual(self.services()["b"]["state"], "running")


class Exits(Case):
    servers = 3

    def test_a_crash_after_a_fault(self):
        self.spawn("a", sample("a", "crash"))
        self.do("kill leader")
        message = self.fails(1, "wait services")
        for part in recorded.crash_of("a"), "`kill leader`", "| warning: my last words \\x1b[2J", "--restart":
            self.assertIn(part, message)

    def test_a_crash_and_its_restart_belong_to_the_incident_of_the_fault(self):
        self.spawn("a", sample("a", "crash"), "--restart")
        self.do("drop-clients all")
        wait_for("the restart", lambda: [s for s in [self.services()["a"]] if s["restarts"] and s["pid"]])

        last = self.objects(self.at, "timeline")[-1]
        changes = [event["change"] for event in last["facts"] if event["fact"] == "service"]
        self.assertEqual((last["kind"], changes), ("drop-clients", ["exited", "started"]))
        self.assertIn(recorded.crash_of("a"), self.do("timeline"))

    @harness.slow
    def test_a_crash_soon_after_a_reset(self):
        self.spawn("a", sample("a", "late"))
        self.do("reset")
        self.assertIn(recorded.crash_of("a"), self.fails(1, "wait services"))

    @harness.slow
    def test_a_crash_after_a_fault_that_the_servers_detect_late(self):
        self.at = self.cluster("short")
        self.do("up 3 --fast --tick 200ms")
        self.spawn("a", sample("a", "crash"))
        self.do("pause leader")
        self.assertIn(recorded.crash_of("a"), self.fails(1, "wait services"))

    @harness.slow
    def test_a_crash_after_the_return(self):
        self.spawn("a", sample("a", "late"))
        self.do("drop-clients all")
        self.assertIn(recorded.crash_of("a"), self.fails(1, "wait services"))

    @needs.SOCK_DIAG.required
    def test_an_exit_with_0_while_disconnected(self):
        self.spawn("a", behind_pipe(sample("a", "crash")))
        self.spawn("b", sample("b", "finish"), "--lazy", "--ready", "znode /b")
        self.do("expire --all")
        self.await_state("b", "exited")
        self.assertIn("--lazy", self.fails(1, "wait services service:a"))
        self.do("wait services service:b")

    @needs.LINUX.required
    def test_a_script_can_leave_the_service_running(self):
        self.spawn("a", ("sh", "-c", '"$@" & false & exit 0', "sh", *sample("a", "crash")))
        self.assert_green()
        self.do("kill leader")
        self.assertIn(recorded.crash_of("a"), self.fails(1, "wait services"))

    @harness.slow
    def test_the_option_restart_accepts_three_exits(self):
        command = behind_pipe(sample("a", "crash")) if needs.SOCK_DIAG.present else sample("a", "crash")
        self.spawn("a", command, "--restart")
        for restarts in 1, 2, 3:
            self.do("expire --all")
            self.assert_green()
            self.assertEqual(self.services()["a"]["restarts"], restarts)
        self.do("expire --all")
        self.fails(1, "wait services")


class ExitsOnApache(OnApache, Exits, without=("test_a_crash_soon_after_a_reset",)):
    """`reset` needs zkserver."""


@needs.SOCK_DIAG.required
class Sessions(Case):
    servers = 3

    def test_a_cut_session_must_be_back(self):
        self.spawn("a", sample("a"))
        self.spawn("b", sample("b", "give-up"))
        self.do("kill leader")
        self.assertIn("`kill leader`", self.fails(5, "wait services service:b --timeout 300ms"))
        self.do("wait services service:a")

        self.do("kill service:b")
        self.assert_green()

    @harness.slow
    def test_a_session_gets_30_seconds(self):
        self.spawn("a", sample("a", "give-up"))
        self.do("expire --all")
        self.assertIn("--lazy", self.fails(1, "wait services"))

    def test_a_lasting_fault_leaves_only_exits(self):
        self.spawn("a", sample("a"))
        self.do("pause service:a")
        self.assertIn("warning", self.fails(0, "wait services"))

        self.do("resume service:a")
        self.do("drop-clients all --cut")
        self.assertIn("heal --all", self.fails(0, "wait services --timeout 15s"))
        self.assertTrue(self.status(self.at)["faults"])

    @harness.slow
    def test_a_fault_that_only_the_client_detects_also_blocks_it(self):
        self.at = self.cluster("tls")
        self.do("up 1 --fast --tls")
        self.spawn("a", sample("a", "give-up"))
        self.do("drop-clients all")
        for number, fault in enumerate(("certificate all expired", "slow-clients all --break-after 10")):
            self.do(fault)
            self.spawn(f"new{number}", IDLE, "--timeout", "5s")
            self.assertIn("heal --all", self.fails(0, "wait services service:a --timeout 10s"))
            self.do("heal --all")
        self.fails(5, "wait services service:a --timeout 200ms")

    @harness.slow
    def test_an_exit_with_0_because_replies_are_late_fails_after_the_repair(self):
        for name, option in ("a", "--silent"), ("b", "--delay 5s"):
            self.spawn(name, sample(name, "timeout"))
            self.do("slow-clients all " + option)
            self.await_state(name, "exited")
            self.do("heal")
            self.assertIn("slow-clients", self.fails(1, "wait services service:" + name))

    @harness.slow
    def test_a_former_leader_is_no_server_for_a_service(self):
        self.spawn("a", sample("a"))
        self.do("kill followers")
        self.assertIn(recorded.service_text("no server"), self.fails(0, "wait services"))

    def test_a_start_during_an_outage_owes_a_session(self):
        self.do("kill 1,2")
        self.spawn("a", sample("a"))
        self.spawn("b", IDLE)
        self.do("heal --all")
        self.do("wait services service:a")
        self.do("assert znode /a")
        self.fails(5, "wait services service:b --timeout 200ms")


class SessionsOnApache(OnApache, Sessions, without=("test_a_fault_that_only_the_client_detects_also_blocks_it",)):
    """The relay cannot read TLS."""


class Ends(Case):
    def stubborn_family(self, name):
        """Spawns a script whose child ignores SIGTERM. Returns the pids of the keeper, the script and the child."""
        script = 'trap "" TERM; tail -f /dev/null & echo $!; wait'
        service = self.spawn(name, ("sh", "-c", script), "--lazy")
        child = wait_for("the pid of the child", lambda: self.do(f"logs service:{name}"))
        return service["keeper"], service["pid"], int(child)

    def assert_gone(self, pids):
        wait_for("the end of the processes", lambda: not any(map(is_running, pids)))

    def test_down_leaves_no_process(self):
        pids = self.stubborn_family("a")
        self.do("pause service:a")
        self.do("down")
        self.assertEqual([pid for pid in pids[1:] if is_running(pid)], [])
        self.assert_gone(pids)

    def test_a_killed_supervisor_leaves_no_process(self):
        pids = self.stubborn_family("a")
        os.kill(self.status(self.at)["supervisor"], signal.SIGKILL)
        self.assert_gone(pids)

    def test_a_killed_keeper_is_a_failure(self):
        pids = self.stubborn_family("a")
        os.kill(pids[0], signal.SIGKILL)
        self.assert_gone(pids)
        self.assertIn("unknown", self.fails(1, "wait services"))

    @needs.LINUX.required
    @needs.PROC.required
    def test_a_process_outside_the_group_ends_as_well(self):
        script = "import os, signal\nif os.fork() == 0:\n os.setsid(); print(os.getpid(), flush=True); signal.pause()"
        self.spawn("a", (sys.executable, "-c", script), "--lazy")
        pid = int(wait_for("its pid", lambda: self.do("logs service:a")))
        self.do("stop service:a")
        self.assertFalse(is_running(pid))

    def test_a_service_ends_with_its_owner(self):
        self.spawn("of-setup", IDLE, "--lazy")
        self.do("heal --armed --defer class")
        for test in "one", "two":
            self.env["PSEUDO_CLUSTER_TEST"] = test
            self.spawn(test, ("sh", "-c", "exit 4") if test == "two" else IDLE, "--lazy")
        del self.env["PSEUDO_CLUSTER_TEST"]
        self.spawn("of-test", IDLE, "--lazy")
        self.await_state("two", "crashed")

        self.do("heal --armed")
        self.assertEqual(set(self.services()), {"of-setup", "one", "two"})
        self.env["PSEUDO_CLUSTER_TEST"] = "two"
        self.assertIn("exited with 4", self.fails(1, "heal --armed --own --allow-missed-faults"))
        self.env["PSEUDO_CLUSTER_TEST"] = "one"
        self.do("heal --armed --own")
        self.assertEqual(set(self.services()), {"of-setup"})
        self.do("heal --armed --scope class")
        self.assertEqual(self.services(), {})


class Run(launcher_case.Case):
    def run_script(self, mode, end, *options):
        script = f"pseudo-cluster spawn a -- {shlex.join(sample('a', mode))} && pseudo-cluster drop-clients all >&2 && {end}"
        return self.pc(None, "run", "-q", "-n", "1", *options, "--", "sh", "-c", script)

    def test_a_crash_fails_the_run_and_its_reports(self):
        pathlib.Path(self.folder, "faults.sh").write_text("true\n")
        status, _, err = self.run_script("crash", "true", "--faults", "faults.sh", "--junit", "result.xml", "--report", "result.html")
        self.assertEqual(status, 1, err)
        for text in err, pathlib.Path(self.folder, "result.xml").read_text(), pathlib.Path(self.folder, "result.html").read_text():
            self.assertIn(recorded.crash_of("a"), text)
            self.assertNotIn("\x1b[2J", text)

    def test_a_failed_command_keeps_its_code_and_waits_for_no_session(self):
        status, _, err = self.run_script("give-up", "exit 9")
        self.assertEqual((status, recorded.block_of("a") in err, "service a" in err), (9, True, False), err)

    def test_a_killed_test_leaves_no_process(self):
        script = "pseudo-cluster --json spawn a --lazy -- tail -f /dev/null; read never"
        command = [program("pseudo-cluster"), "run", "-q", "-n", "1", "--", "sh", "-c", script]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=self.env, start_new_session=True) as run:
            service = json.loads(run.stdout.readline())["service"]
            os.killpg(run.pid, signal.SIGKILL)
        wait_for("the end of the service", lambda: not is_running(service["pid"]) and not is_running(service["keeper"]))

    @harness.peers
    def test_a_late_crash_fails_with_apache(self):
        self.need_apache()
        script = f"""
            pseudo-cluster spawn a -- {shlex.join(sample('a', 'late'))}
            pseudo-cluster wait services >&2
            pseudo-cluster drop-clients all"""
        status, _, err = self.pc(None, "run", "-q", "-n", "1", "--engine", "apache", "--", "sh", "-ec", script)
        self.assertEqual((status, "statuses" in err, "warning" in err), (1, not needs.SOCK_DIAG.present, False), err)
        self.assertIn(recorded.crash_of("a"), err)
