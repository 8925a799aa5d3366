"""Tests `drill` with real services. In tests/unit/launcher/tools, check_routine.c has the rules of the routine, and check_drill_lane.c those of time."""
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import xml.etree.ElementTree
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import harness
import kerberos_setup
import launcher_case
import needs
from ensemble import ports, program, wait_for
from service_case import IDLE, is_running
from transcript_player import TOP

FAULTS = ["leader-dies", "session-expired", "quick-restart", "rolling-restart", "reply-lost", "server-down", "outage", "cut-off", "frozen", "start-in-outage"]
LATER_FAULTS = ["request-lost", "second-outage", "znode-changes", "read-lost"]
CONFIG = ["--setup", "pseudo-cluster cli create /config 1"]
REPETITIONS = 10
STATUS = "pseudo-cluster --json status >status.json; cp $PSEUDO_CLUSTER_DIR/confs/zoo1.cfg .; false"


def service(defect: str = "") -> list[str]:
    return ["--", sys.executable, "-B", os.path.join(TOP, "tests", "support", "drill_service.py"), defect]


class Case(launcher_case.Case):
    limit = 300

    def drill(self, *args: str, code: int = 0) -> dict[str, Any]:
        """Returns the lines of --json: the results by their trials, "routine" and "end"."""
        lines = self.objects(None, "drill", *args, code=code)
        self.assertEqual(lines[-1]["exit"], code)
        return {line.get("trial") or ("end" if "end" in line else "routine"): line for line in lines}

    def failure(self, fault: str, *args: str) -> dict[str, Any]:
        result = self.drill("--only", fault, "--within", "6s", *args, code=1)[fault]
        self.assertEqual(result["result"], "failed")
        return result

    def differences(self, fault: str, *args: str) -> list[tuple[str, str, int, int]]:
        return [(d["rule"], d["path"], d["expected"], d["found"]) for d in self.failure(fault, *args)["differences"]]

    def folders(self) -> list[pathlib.Path]:
        return list(pathlib.Path(self.folder).glob("pseudo-cluster-*"))


class CommandLine(Case):
    def test_mistakes_are_refused_before_anything_starts(self) -> None:
        for args in (["--only", "leader"], ["--skip", ",".join(FAULTS + LATER_FAULTS)], ["--instances", "33"], ["-j", "2", "--port", "2181"], ["--jobs", "2", "--ports", "9000"],
                     ["--only", "frozen:2"], ["--skip", "frozen:0"], ["--only", "outage:1"], ["--only", "reply-lost:get /a"], ["--only", "request-lost:/a"],
                     ["--only", "read-lost:a"], ["--only", "outage,"],
                     ["--ignore", "cache"], ["--ready", "nonsense"], ["--check", ""], ["--tap", "--json"], ["--report", "/dev/null/page.html"]):
            self.assertEqual(self.pc(None, "drill", *args, "--", "touch", "started")[0], 2, args)
        self.assertEqual(self.pc(None, "drill")[0], 2)
        self.assertEqual(os.listdir(self.folder), [])

    def test_a_service_that_does_not_keep_running_is_sent_to_explore(self) -> None:
        for command in (["true"], ["sh", "-c", "echo farewell; exit 3"], ["no-such-program"]):
            end = self.drill("--", *command, code=4)["end"]
            self.assertIn("`explore`", end["error"])
            self.assertEqual((end["survived"], end["failed"]), (0, 0))
        self.assertIn("| farewell", self.drill("--timeout", "300ms", "--", "sh", "-c", "echo farewell; exec tail -f /dev/null", code=4)["end"]["error"])
        self.assertEqual(self.folders(), [])

    def test_a_failed_setup_fails_each_report(self) -> None:
        status, out, err = self.pc(None, "drill", "--setup", "echo farewell; exit 7", "--tap", "--junit", "j.xml", "-k", "--", "touch", "started")
        self.assertEqual(status, 4)
        self.assertIn("| farewell", err)
        self.assertIn("not ok 11 - drill", out)
        suite = xml.etree.ElementTree.parse(os.path.join(self.folder, "j.xml")).getroot()[0]
        self.assertEqual((suite.get("failures"), suite.get("skipped")), ("1", "10"))
        self.assertFalse(os.path.exists(os.path.join(self.folder, "started")))
        self.assertIn(str(self.folders()[0].name), err)

    def test_the_name_of_a_trial_can_contain_commas_and_a_real_path(self) -> None:
        out = self.pc(None, "drill", "--tap", "--only", "request-lost:get /rs/host,16020,a,frozen:2,frozen:1,outage", "--skip", "frozen:1", "--instances", "2",
                      "--", "false")[1]
        self.assertEqual(re.findall(r"^ok \d+ - (.*) # SKIP", out, re.M), ["request-lost:get /rs/host,*,a", "outage", "frozen:2"])

    def test_each_instance_and_its_check_get_their_own_variables(self) -> None:
        # The first check can succeed only after the second instance has started. The second check never succeeds.
        record = 'echo "$TMPDIR $PORT $PYTHONUNBUFFERED $MORE" >{0}.part$PSEUDO_CLUSTER_INSTANCE; mv {0}.part$PSEUDO_CLUSTER_INSTANCE {0}$PSEUDO_CLUSTER_INSTANCE'
        check = record.format("check") + '; test -e service2 -a "$PSEUDO_CLUSTER_INSTANCE" = 1'
        work = pathlib.Path(self.cluster("work"))
        end = self.drill("--instances", "2", "--lazy", "--stdin", "--cwd", str(work), "--env", "MORE=x", "--timeout", "2s", "--check", check,
                         "--", "sh", "-c", record.format("service") + "; read -r _", code=4)["end"]
        self.assertIn("instance-2", end["error"])

        first, second = ((work / f"service{n}").read_text().split() for n in (1, 2))
        self.assertEqual([(work / f"check{n}").read_text().split() for n in (1, 2)], [first, second])
        self.assertNotEqual(first[0], second[0])
        self.assertGreaterEqual(abs(int(first[1]) - int(second[1])), 10)
        self.assertLess(int(first[1]) + 10, 32768)
        self.assertEqual(first[2:], ["1", "x"])

    def test_env_overrides_the_port(self) -> None:
        self.assertIn("| 81", self.drill("--env", "PORT=81", "--", "sh", "-c", "echo $PORT; exit 1", code=4)["end"]["error"])

    def ensemble_of(self, *options: str) -> tuple[dict[str, Any], list[str]]:
        """Returns the status and the lines of a configuration, which --setup records before it fails."""
        self.drill(*options, "--setup", STATUS, "--", "true", code=4)
        folder = pathlib.Path(self.folder)
        return json.loads((folder / "status.json").read_text()), (folder / "zoo1.cfg").read_text().splitlines()

    def test_the_options_of_the_ensemble_apply(self) -> None:
        status, lines = self.ensemble_of()
        self.assertEqual(len(status["servers"]), 3)
        self.assertIn("tickTime=500", lines)

        port = ports.take((0, 2))
        status, lines = self.ensemble_of("-n", "2", "--port", str(port), "--port-step", "2", "--tick", "300ms", "--set", "snapCount=77", "--reconfig", "--production",
                                         "--listen", "127.0.0.1", "--engine", "zkserver", "--start-timeout", "1m")
        self.assertEqual(status["connect"], f"127.0.0.1:{port},127.0.0.1:{port + 2}")
        self.assertLessEqual({"tickTime=300", "snapCount=77", "reconfigEnabled=true"}, set(lines))

        status, lines = self.ensemble_of("--observers", "1", "--groups", "1:2:3", "--weights", "2,1,1", "--tls")
        self.assertEqual((len(status["servers"]), status["servers"][0]["weight"], status["tls"]), (4, 2, "optional"))

        pathlib.Path(self.folder, "zoo.cfg").write_text("tickTime=700\ndataDir=/data\nclientPort=2181\n")
        status, lines = self.ensemble_of("--like", "zoo.cfg")
        self.assertEqual((len(status["servers"]), "tickTime=700" in lines), (1, True))
        self.assertEqual(self.pc(None, "drill", "--service", "zk", "--", "true")[0], 2)

    @needs.SASL.required
    def test_the_service_gets_the_credentials(self) -> None:
        self.assertTrue(self.ensemble_of("--sasl")[0]["sasl"])

    def test_a_script_does_not_shadow_the_dns_tool(self) -> None:
        pathlib.Path(self.folder, "s.sh").write_text("drill\n")
        pathlib.Path(self.folder, "drill").write_text("#!/bin/sh\necho the tool >ran\n")
        os.chmod(os.path.join(self.folder, "drill"), 0o755)
        self.env["PATH"] = self.folder + os.pathsep + self.env["PATH"]
        self.ok(None, "run", "-n", "1", "--faults", "s.sh")
        self.assertEqual(pathlib.Path(self.folder, "ran").read_text(), "the tool\n")

    def test_keep_names_each_folder(self) -> None:
        # The first failure ends the other lanes at any point of their work.
        for _ in range(REPETITIONS):
            error = self.drill("-j", "8", "--keep", "--", "false", code=4)["end"]["error"]
            folders = self.folders()
            self.assertNotEqual(folders, [])
            self.assertEqual({folder.name for folder in folders}, set(re.findall(r"was kept: .*/(.*)", error)))
            for folder in folders:
                shutil.rmtree(folder)

    def test_ctrl_c_during_the_start_leaves_no_folder(self) -> None:
        for _ in range(REPETITIONS):
            drill = subprocess.Popen([program("pseudo-cluster"), "drill", "-j", "8", "--", "tail", "-f", "/dev/null"],
                                     cwd=self.folder, env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                     preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
            self.addCleanup(drill.kill)
            wait_for("the first folder", self.folders)
            drill.send_signal(signal.SIGINT)
            self.assertEqual(drill.wait(self.limit), 130)
            self.assertEqual(self.folders(), [])

    def test_keep_names_a_folder_whose_path_is_not_utf8(self) -> None:
        parent = pathlib.Path(self.folder, os.fsdecode(b"caf\xe9"))
        try:
            parent.mkdir()
        except OSError:
            self.skipTest("this file system accepts only UTF-8")
        self.env["TMPDIR"] = str(parent)
        error = self.drill("--keep", "--", "false", code=4)["end"]["error"]
        self.assertEqual([folder.name for folder in parent.iterdir()], re.findall(r"was kept: .*/(.*)", error))

    def test_nohup_protects_the_setup(self) -> None:
        drill = subprocess.run(["nohup", program("pseudo-cluster"), "drill", "--setup", "kill -HUP $$; touch survived; false", "--", "true"],
                               cwd=self.folder, env=self.env, capture_output=True, timeout=self.limit, check=False)
        self.assertEqual((drill.returncode, pathlib.Path(self.folder, "survived").exists()), (4, True))

    @needs.PROC.required
    def test_ctrl_c_ends_a_lane_that_is_stopped_and_inherits_ignored_signals(self) -> None:
        def set_signals() -> None:
            for number in signal.SIGHUP, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2:
                signal.signal(number, signal.SIG_IGN)
            signal.signal(signal.SIGINT, signal.SIG_DFL)

        drill = subprocess.Popen([program("pseudo-cluster"), "drill", "--timeout", "1h", "--", "tail", "-f", "/dev/null"],
                                 cwd=self.folder, env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, preexec_fn=set_signals)
        self.addCleanup(drill.kill)
        wait_for("the first folder", self.folders)
        os.kill(int(pathlib.Path(f"/proc/{drill.pid}/task/{drill.pid}/children").read_text()), signal.SIGSTOP)
        drill.send_signal(signal.SIGINT)
        self.assertEqual((drill.wait(self.limit), self.folders()), (130, []))

    def test_ctrl_c_leaves_no_process_and_no_folder(self) -> None:
        self.interrupt(signal.SIGINT)

    def test_a_closed_terminal_leaves_no_process_and_no_folder(self) -> None:
        self.interrupt(signal.SIGHUP)

    def interrupt(self, number: int) -> None:
        pids = pathlib.Path(self.folder, "pids")
        pids.touch()
        helper = "tail -f /dev/null & echo $! >>pids"
        drill = subprocess.Popen([program("pseudo-cluster"), "drill", "-j", "2", "--lazy", "--setup", helper, "--", "sh", "-c", helper + "; wait"],
                                 cwd=self.folder, env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                 preexec_fn=lambda: signal.signal(number, signal.SIG_DFL))
        self.addCleanup(drill.kill)
        wait_for("four processes", lambda: len(pids.read_text().split()) == 4)
        drill.send_signal(number)
        self.assertEqual(drill.wait(self.limit), 130)
        self.assertEqual(self.folders(), [])
        wait_for("the end of the killed processes", lambda: not any(is_running(int(pid)) for pid in pids.read_text().split()))


@harness.slow
class Faults(Case):
    def side_by_side(self, *trials: Any) -> list[Any]:
        """A drill mostly waits, so several of them share the time of one."""
        with ThreadPoolExecutor(len(trials)) as pool:
            return list(pool.map(lambda trial: trial(), trials))

    def test_a_correct_service_survives_each_fault(self) -> None:
        lines = self.drill("-j", "8", "--instances", "2", "--junit", "j.xml", *CONFIG, *service())
        routine = lines["routine"]
        self.assertEqual((routine["sessions"], routine["ephemerals"], routine["watches"]), (2, 4, 2))

        trials = [*FAULTS[:4], "reply-lost:set /orders", "request-lost:set /orders", "request-lost:list /lock", *FAULTS[5:], "second-outage", "znode-changes",
                  "read-lost:/config"]
        expected = dict.fromkeys(trials, "survived")
        if not needs.SOCK_DIAG.allows("the fault cut-off for one of two instances"):
            del expected["cut-off"]
        self.assertEqual({fault: lines[fault]["result"] for fault in expected}, expected)
        suite = xml.etree.ElementTree.parse(os.path.join(self.folder, "j.xml")).getroot()[0]
        self.assertEqual(([case.get("name") for case in suite], suite.get("failures")), (trials, "0"))
        self.assertGreater(lines["outage"]["took_us"], (4 * 4 / 3 + 2 + 4) * 1e6)
        self.assertGreater(lines["frozen"]["took_us"], (3 + 4 + 4) * 1e6)  # the expiry, the takeover, and a routine
        self.assertEqual(self.folders(), [])

    def test_each_rule_of_the_routine_finds_its_defect(self) -> None:
        *found, once = self.side_by_side(lambda: self.differences("session-expired", *service("registers-once")),
                                         lambda: self.differences("quick-restart", *service("adopts")),
                                         lambda: self.differences("leader-dies", *service("watches-once")),
                                         lambda: self.differences("session-expired", "--within", "2s", *service("leaks")),
                                         lambda: self.differences("reply-lost:set /orders", *service("dead-thread")),
                                         lambda: self.drill("--only", "session-expired", "--within", "2s", *service("opens-once")))
        self.assertRegex(once["end"]["notes"][0], "further session.*0x")
        self.assertEqual(found, [[("ephemerals", "/members", 1, 0)], [("ephemerals", "/members", 1, 0)], [("watch", "/config", 1, 0)],
                                 [("sessions", None, 1, 2)], [("writers", "/orders", 1, 0), ("senders", None, 1, 0)]])

    def test_each_aimed_fault_finds_its_defect(self) -> None:
        setup = "; ".join("pseudo-cluster cli " + line for line in ["create /config 0", "set /config 1", "create -c /container", "create /readonly 1 world:anyone:r"])
        *found, jobs, cache, _ = self.side_by_side(
            lambda: self.differences("reply-lost:create /job", *service("disowns-job")),
            lambda: self.differences("request-lost:delete /job", *service("keeps-job")),
            lambda: self.differences("znode-changes", *CONFIG, *service("one-shot")),
            lambda: self.differences("read-lost:/config", *CONFIG, *service("drops-read")),
            lambda: self.differences("second-outage", "--within", "3s", *service("tries-once")),
            lambda: self.drill("--only", "reply-lost:create /job,request-lost:delete /job", *service("jobs"))["end"],
            lambda: self.drill("--only", "znode-changes,read-lost", *CONFIG, *service("lazy-cache")),
            lambda: self.drill("--only", "znode-changes", "--setup", setup, *service("observes")))
        for differences, expected in zip(found, [("results", "create /job")] * 2 + [("watch", "/config")] * 2 + [("ephemerals", "/members")], strict=False):
            self.assertIn(expected, [difference[:2] for difference in differences])
        self.assertEqual((jobs["survived"], cache["znode-changes"]["result"], cache["read-lost:/config"]["result"]), (2, "survived", "omitted"))
        self.assertEqual(sorted(pathlib.Path(self.folder, "events").read_text().splitlines()), ["CHANGED /config b'1'", "CHILD /lock []"])

    def test_trials_are_limited_selected_and_omitted(self) -> None:
        skipped = ",".join(f"request-lost:exists /items/{letter}" for letter in "bcdefghijklmnopqr")
        drill = subprocess.Popen([program("pseudo-cluster"), "drill", "--tap", "--only", "request-lost", *service("many-kinds")], cwd=self.folder, env=self.env,
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(drill.kill)

        def list_all() -> str:
            assert drill.stderr
            next(line for line in drill.stderr if line.startswith("ok"))
            drill.send_signal(signal.SIGTERM)
            return drill.communicate(timeout=self.limit)[0]

        tap, chosen, absent, repeated, long_session = self.side_by_side(
            list_all, lambda: self.drill("--only", "request-lost", "--skip", skipped, *service("many-kinds")),
            lambda: self.drill("--only", "request-lost:get /none,new-addresses,read-lost,frozen:2", "--instances", "2", *service()),
            lambda: self.drill("--only", "session-expired,second-outage", "--within", "1s", *service("exits"), code=1),
            lambda: self.drill("--only", "quick-restart", "--env", "TIMEOUT=11", "--setup", "grep ^maxSession $PSEUDO_CLUSTER_DIR/confs/zoo1.cfg >>limits; true",
                               *service()))
        self.assertEqual(re.findall(r"^ok \d+ - request-lost(?::exists /items/)?(\w?)", tap, re.M), [*"abcdefghijklmnop", ""])
        self.assertIn("2 more trials", tap)
        self.assertEqual(list(chosen), ["routine", "request-lost:exists /items/a", "end"])
        self.assertEqual((absent["end"]["omitted"], absent["frozen:2"]["instance"], absent["frozen:2"]["result"]), (3, 2, "survived"))
        self.assertEqual(repeated["second-outage"]["result"], "omitted")
        self.assertEqual(long_session["end"]["survived"], 1)
        self.assertEqual(pathlib.Path(self.folder, "limits").read_text().splitlines()[-1], "maxSessionTimeout=40000")

    @needs.SOCK_DIAG.required
    def test_a_fault_of_one_instance_strikes_the_master(self) -> None:
        # The first instance starts late, so the second one gets the lock.
        late = ["--instances", "2", "--", "sh", "-c", '[ $PSEUDO_CLUSTER_INSTANCE = 2 ] || pseudo-cluster wait children /lock = 1; exec "$@"', "sh",
                *service("stale-master")[1:]]
        for result in self.side_by_side(lambda: self.failure("frozen", *late), lambda: self.failure("cut-off", *late)):
            self.assertEqual((result["instance"], [(d["rule"], d["path"]) for d in result["differences"]]), (2, [("turns", "/orders")]))

    def test_an_exit_or_a_missing_connection_fails(self) -> None:
        exits, finishes, impatient, one_host, hangs = self.side_by_side(
            lambda: self.failure("session-expired", *service("exits")), lambda: self.failure("session-expired", *service("finishes")),
            lambda: self.failure("start-in-outage", *service("impatient")), lambda: self.failure("server-down", *service("one-host")),
            lambda: self.failure("leader-dies", *service("hangs")))
        self.assertIn("exited with 3", exits["summary"])
        self.assertIn("--restart", exits["remedy"])
        self.assertNotIn("PYTHONUNBUFFERED", exits["evidence"])
        self.assertIn("exited with 0", finishes["summary"])
        self.assertIn("KazooTimeoutError", impatient["evidence"])
        self.assertIn("$ZOOKEEPER_CONNECT", one_host["remedy"])
        self.assertIn("connect", hangs["summary"])
        self.assertIn("listener", hangs["remedy"])

    def test_lazy_excuses_no_hang_and_an_outage_uses_up_no_restart(self) -> None:
        # Each process exits within a second if it has no connection, and the outage lasts for 11 s.
        fails_fast = ["--restart", "--only", "outage", "--env", "TIMEOUT=10", *service("fails-fast")]
        hangs, restarted = self.side_by_side(lambda: self.failure("leader-dies", "--lazy", *service("hangs")), lambda: self.drill(*fails_fast))
        self.assertIn("listener", hangs["remedy"])
        self.assertEqual(restarted["outage"]["result"], "survived")

    def test_the_options_that_the_remedies_name_make_the_service_pass(self) -> None:
        def follow_remedy() -> dict[str, Any]:
            result = self.failure("leader-dies", "-j", "3", "--junit=j.xml", *service("watches-once"))
            again = shlex.split(result["again"])
            self.assertEqual(again[1:], ["drill", "--only", "leader-dies", "--within", "6s", *service("watches-once")])
            return self.drill("--ignore", shlex.split(result["remedy"].rstrip("."))[-1], *again[2:])["leader-dies"]

        # Four expiries need more than the three restarts of one fault.
        twice = ["--restart", "--only", "session-expired,cut-off,frozen", "--", "sh", "-c",
                 'if [ -e "$TMPDIR/ran" ]; then rm "$TMPDIR/ran"; exit 9; fi; touch "$TMPDIR/ran"; exec "$@"', "sh", *service("exits")[1:]]
        ignored, restarted, lazy = self.side_by_side(follow_remedy, lambda: self.drill(*twice)["end"],
                                                     lambda: self.drill("--lazy", "--only", "session-expired", *service("finishes"))["end"])
        self.assertEqual((ignored["result"], restarted["survived"], lazy["survived"]), ("survived", 3, 1))

    def test_what_also_happens_without_a_fault_is_no_failure(self) -> None:
        once = ["--lazy", "--only", "leader-dies", "--within", "1s", "--check", 'mkdir "$TMPDIR/once"', "--", *IDLE]
        warm, unrepeatable = self.side_by_side(
            lambda: self.drill("--only", "leader-dies", "--within", "6s", *service("warms-up"))["leader-dies"],
            lambda: self.drill(*once, code=4))
        self.assertEqual((warm["result"], warm["dropped"][0]["path"]), ("survived", "/cache"))
        self.assertIn("`explore`", unrepeatable["end"]["error"])
        self.assertEqual(unrepeatable["leader-dies"]["result"], "omitted")

    def test_the_check_decides_and_a_failure_gets_a_fresh_start(self) -> None:
        # The check fails while a server is down. The service refuses a folder that it has used before.
        check = "pseudo-cluster assert serving = 3 || { echo degraded; exit 7; }"
        options = ["--lazy", "--within", "2s", "--only", "leader-dies,rolling-restart", "--check", check]
        fresh, stuck = self.side_by_side(
            lambda: self.drill(*options, "--keep", "--setup", "echo >>setups", "--", "sh", "-c", 'mkdir "$TMPDIR/data" && echo $PORT >>ports && read -r _', code=1),
            lambda: self.drill(*options, "--", "sh", "-c", "mkdir data && read -r _", code=4))
        self.assertIn("| degraded", fresh["leader-dies"]["evidence"])
        self.assertEqual(fresh["rolling-restart"]["result"], "survived")
        self.assertEqual([os.path.realpath(folder) for folder in self.folders()], [os.path.realpath(fresh["leader-dies"]["kept"])])
        self.assertEqual(pathlib.Path(self.folder, "setups").read_text(), "\n\n\n")  # the second one is for the run without a fault
        self.assertEqual(len(set(pathlib.Path(self.folder, "ports").read_text().split())), 1)
        self.assertEqual(stuck["leader-dies"]["result"], "failed")
        self.assertIn("$TMPDIR", stuck["end"]["error"])

    def test_the_first_lines_name_what_is_not_checked(self) -> None:
        empty, shortened, exact = self.side_by_side(
            lambda: self.drill("--lazy", "--only", "session-expired", "--", *IDLE, code=4),
            lambda: self.drill("--only", "leader-dies", "--env", "TIMEOUT=30", *service()),
            lambda: self.drill("--only", "leader-dies", "--env", "TIMEOUT=10", "--ready", "znode /members/m1", *service()))
        self.assertEqual((len(empty["routine"]["notes"]), empty["session-expired"]["result"], empty["end"]["survived"]), (1, "omitted", 0))
        self.assertIn("--tick", shortened["routine"]["notes"][0])
        self.assertEqual(exact["routine"]["notes"], [])

    def test_a_large_routine_is_printed_briefly(self) -> None:
        lines = self.ok(None, "drill", "--only", "leader-dies", "--ready", "children /members >= 1001", *service("crowded")).splitlines()
        self.assertLessEqual(lines.index(""), 10)
        self.assertIn("10000 watches", " ".join(line.strip() for line in lines))

    @needs.LINUX.required
    @needs.SECOND_LOOPBACK.required
    def test_faults_behind_host_names(self) -> None:
        correct, moved, nameless = self.side_by_side(
            lambda: self.drill("--hostnames", "-j", "3", "--only", "start-in-outage,new-addresses,start-without-name", "--within", "200s", *service()),
            lambda: self.failure("new-addresses", "--hostnames", *service("resolves-once")),
            lambda: self.failure("start-without-name", "--hostnames", *service("resolves-once")))
        self.assertEqual(correct["end"]["survived"], 3)
        self.assertLess(correct["start-in-outage"]["took_us"], 200e6)  # the first attempt has ended the outage
        self.assertIn("go-zookeeper", moved["remedy"])
        self.assertIn("gaierror", nameless["evidence"])


@harness.peers
class OtherPrograms(Case):
    def test_apache_zookeeper_omits_what_it_cannot_show(self) -> None:
        self.need_apache()
        self.limit = 600
        lines = self.drill("--engine", "apache", "--only", "session-expired,reply-lost,request-lost", "--within", "6s", "--env", "TIMEOUT=8", *service("registers-once"), code=1)
        self.assertEqual((lines["session-expired"]["differences"][0]["path"], lines["reply-lost"]["result"]), ("/members", "omitted"))
        self.assertEqual((lines["end"]["survived"], lines["end"]["omitted"], len(lines["routine"]["notes"])), (0, 2, 1))

    def test_the_service_gets_a_realm(self) -> None:
        kerberos_setup.need_kdc(self)
        self.assertIn("| KRB5_CONFIG", self.drill("--kerberos", "--", "sh", "-c", "echo ${KRB5_CONFIG:+KRB5_CONFIG}; exit 1", code=4)["end"]["error"])
