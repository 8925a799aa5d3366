"""Tests how `drill` makes a service work, how it judges the results, and what it reports."""
import functools
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import xml.etree.ElementTree
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import harness
import launcher_case
import needs
from ensemble import program, wait_for
from service_case import IDLE
from transcript_player import TOP


def service(kind: str) -> list[str]:
    return ["--", sys.executable, "-B", os.path.join(TOP, "tests", "support", "drill_work.py"), kind]


class Case(launcher_case.Case):
    limit = 300

    def drill(self, faults: str, *args: str, code: int = 0) -> dict[str, Any]:
        """Returns the lines of --json: the results by their faults, the last "routine", and "end"."""
        lines = self.objects(None, "drill", "--only", faults, "--within", "3s", *args, code=code)
        return {line.get("fault") or ("end" if "end" in line else "routine"): line for line in lines}


class Testbed(Case):
    def test_an_empty_load_is_refused(self) -> None:
        for args in (["--load", " "], ["--load", "true", "--instances", "32"]):
            self.assertEqual(self.pc(None, "drill", *args, "--", "true")[0], 2, args)

    def test_only_the_user_limits_the_connections(self) -> None:
        for options, limit in (([], 0), (["--set", "maxClientCnxns=7"], 7)):
            error = self.drill("frozen", *options, "--setup", "grep maxClientCnxns $PSEUDO_CLUSTER_DIR/confs/zoo1.cfg; false", "--", "true", code=4)["end"]["error"]
            self.assertIn(f"| maxClientCnxns={limit}", error)

    def test_a_crashed_server_is_not_the_fault_of_the_service(self) -> None:
        crash = "kill -9 $(pseudo-cluster --json status | grep -o '\"pid\": *[0-9]*' | tail -n 1 | tr -dc 0-9); pseudo-cluster wait serving = 2"
        error = self.drill("leader-dies", "--lazy", "--setup", crash, "--", *IDLE, code=125)["end"]["error"]
        self.assertIn("zoo3 has crashed", error)

    def test_the_folders_lie_outside_the_private_one_and_a_kept_one_contains_them(self) -> None:
        look = ('import json, os, pathlib as p, sys; sys.exit(json.dumps([not os.listdir(os.environ["PSEUDO_CLUSTER_SHARED"]), '
                '*(f.stat().st_mode & 1 for v in ("TMPDIR", "PSEUDO_CLUSTER_SHARED") for f in (p.Path(os.environ[v]), *list(p.Path(os.environ[v]).parents)[:2]))]))')
        error = self.drill("frozen", "--keep", "--", sys.executable, "-c", look, code=4)["end"]["error"]
        self.assertIn("| " + json.dumps([True] + [int(os.geteuid() == 0)] * 6), error)
        (kept,) = pathlib.Path(self.folder).glob("pseudo-cluster-*")
        self.assertEqual(sorted(os.listdir(kept / "tmp")), ["1", "shared"])

    def test_the_instances_are_awaited_together(self) -> None:
        # The first instance is never ready, so only a wait for both finds the exit of the second one.
        error = self.drill("frozen", "--instances", "2", "--", "sh", "-c", "[ $PSEUDO_CLUSTER_INSTANCE = 1 ] && read -r _", code=4)["end"]["error"]
        self.assertIn("instance-2 exited", error)

    def test_an_instance_that_exits_after_it_was_ready_ends_the_start(self) -> None:
        # The check of the second instance never succeeds. Its third run makes the first instance exit.
        os.mkfifo(os.path.join(self.folder, "exit"))
        check = "[ $PSEUDO_CLUSTER_INSTANCE = 1 ] && exit; echo >>checks; [ $(wc -l <checks) != 3 ] || echo >exit; false"
        command = "[ $PSEUDO_CLUSTER_INSTANCE = 2 ] || exec <exit; read -r _; exit 3"
        error = self.drill("frozen", "--instances", "2", "--lazy", "--timeout", "1h", "--check", check, "--", "sh", "-c", command, code=4)["end"]["error"]
        self.assertIn("instance-1 exited with 3", error)

    def test_the_folders_outlast_the_service_if_the_supervisor_is_killed(self) -> None:
        started, saved = (pathlib.Path(self.folder, name) for name in ("started", "saved"))
        command = """trap 'sleep 0.5; touch "$TMPDIR/state" && touch saved; exit' TERM; echo "$PSEUDO_CLUSTER_DIR" >part; mv part started; read -r _"""
        drill = subprocess.Popen([program("pseudo-cluster"), "drill", "--lazy", "--", "sh", "-c", command], cwd=self.folder, env=self.env,
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(drill.kill)
        wait_for("the service", started.exists)
        os.kill(self.status(started.read_text().strip())["supervisor"], signal.SIGKILL)

        self.assertNotEqual(drill.wait(self.limit), 0)
        self.assertEqual((saved.exists(), list(pathlib.Path(self.folder).glob("pseudo-cluster-*"))), (True, []))


@harness.slow
class Judgement(Case):
    def side_by_side(self, *trials: Any) -> list[Any]:
        """A drill mostly waits, so several of them share the time of one."""
        with ThreadPoolExecutor(len(trials)) as pool:
            return list(pool.map(lambda trial: trial(), trials))

    def test_results_count_and_not_attempts(self) -> None:
        refused, orphan, idle, empty, emptied = self.side_by_side(
            lambda: self.drill("session-expired", "--within", "6s", *service("loses-password"), code=1)["session-expired"],
            lambda: self.drill("leader-dies", *service("lacks-parent")),
            lambda: self.ok(None, "drill", "--only", "leader-dies", *service("on-demand")).splitlines(),
            lambda: self.drill("session-expired", *service("forgets-address"), code=1)["session-expired"],
            lambda: self.drill("session-expired", *service("lists-shards"))["session-expired"])
        self.assertEqual((emptied["result"], emptied["dropped"]), ("survived", []))
        self.assertEqual([(d["rule"], d["path"]) for d in empty["differences"]], [("data", "/worker")])
        self.assertEqual([(d["rule"], d["path"]) for d in refused["differences"]], [("results", "set /offsets")])
        self.assertIn("NoAuth", refused["summary"])
        self.assertIn("`multi /app/member`", orphan["routine"]["idle"])
        self.assertIn("NoNode", orphan["routine"]["idle"])
        self.assertEqual(orphan["end"]["idle"], orphan["routine"]["notes"][0])
        self.assertEqual(["--load and --check" in line for line in (idle[1], idle[-1])], [True, True])

    @needs.SOCK_DIAG.required
    def test_each_instance_has_its_own_load_and_its_own_watches(self) -> None:
        load = shlex.join(service("load")[1:])
        loaded, lost = self.side_by_side(
            lambda: self.drill("leader-dies", "--instances", "2", "--load", load, "--check", 'test -e "$PSEUDO_CLUSTER_SHARED/$PORT"', *service("on-demand")),
            lambda: self.drill("frozen", "--instances", "2", *service("watches-once"), code=1)["frozen"])
        self.assertEqual([loaded["routine"].get(key) for key in ("sessions", "ephemerals", "watches", "idle")], [2, 0, 2, None])
        self.assertNotIn("load", loaded["routine"]["routine"])
        self.assertEqual([(d["rule"], d["expected"], d["found"]) for d in lost["differences"]], [("watchers", 2, 1)])

    @needs.SOCK_DIAG.required
    def test_the_load_does_not_use_up_a_fault_and_again_strikes_the_same_instance(self) -> None:
        load = shlex.quote(program("zkcli")) + " -server $ZOOKEEPER_CONNECT ls /"
        loaded, spared = self.side_by_side(
            lambda: self.drill("second-outage", "--within", "2s", "--load", load, *service("hesitates"), code=1)["second-outage"],
            lambda: self.drill("frozen", "--instances", "2", "--skip", "outage,frozen:1", *service("watches-once"), code=1)["frozen"])
        self.assertEqual([(d["rule"], d["found"]) for d in loaded["differences"]], [("ephemerals", 0)])
        self.assertEqual((spared["instance"], shlex.split(spared["again"])[2:6]), (2, ["--only", "frozen", "--skip", "frozen:1"]))

    def test_each_format_has_the_notes(self) -> None:
        faults = "session-expired,reply-lost,request-lost,new-addresses"
        reports = ["--junit", "j.xml", "--report", "r.html", "--load", "echo refused; exit 7", *service("noisy")]
        others = ("leader-dies,session-expired,quick-restart,rolling-restart,server-down,outage,cut-off,frozen,start-in-outage,second-outage,"
                  "start-without-name,znode-changes,read-lost")
        lines, tap, idle, idle_text, unstarted = self.side_by_side(
            lambda: self.drill(faults, *reports), lambda: self.pc(None, "drill", "--tap", "--only", "leader-dies", *service("noisy")),
            lambda: self.objects(None, "drill", "--skip", others, "--lazy", "--load", "true", "--", *IDLE),
            lambda: self.ok(None, "drill", "--skip", others, "--lazy", "--", *IDLE),
            lambda: self.drill("leader-dies", "--lazy", "--load", "./missing", "--", *IDLE, code=4))

        notes = lines["end"]["notes"]
        for note, pattern in zip(notes, ["reply-lost.*request-lost.*--load.*new-addresses.*--hostnames", r"/config/\* had 1 ", "LookupError", "7: refused"], strict=True):
            self.assertRegex(note, pattern)
        self.assertEqual([lines["end"][key] for key in ("faults", "survived", "omitted")], [4, 1, 3])
        self.assertEqual(xml.etree.ElementTree.parse(os.path.join(self.folder, "j.xml")).findtext(".//system-out"), "".join(f"note: {note}\n" for note in notes))
        self.assertRegex(pathlib.Path(self.folder, "r.html").read_text(encoding="utf-8"), r"not tried: .*new-addresses.*LookupError")
        self.assertRegex(tap[1], "\n# note: .*LookupError: eth0\n$")
        self.assertRegex(tap[2], "(?s)LookupError.*\n1 of 1 fault survived\n$")

        # The service has survived the reset, so the exit code is 0 without a tried fault.
        self.assertEqual([(line["trial"], line["result"]) for line in idle if "trial" in line], [("reply-lost", "omitted")])
        self.assertEqual([re.findall(r"\w+-lost|new-addresses", note) for note in idle[-1]["notes"]], [["reply-lost", "request-lost", "new-addresses"]])
        self.assertEqual(re.findall(r"reply.lost|request.lost|new.addresses", idle_text), ["reply lost", "request-lost"])
        self.assertIn("127", unstarted["end"]["error"])

    def test_unknown_requests_are_not_taken_for_idleness(self) -> None:
        # Apache ZooKeeper has the same file.
        uncounted = ["--setup", "touch $PSEUDO_CLUSTER_DIR/run/usage/1.uncounted", *service("lacks-parent")]
        plain, checked = self.side_by_side(lambda: self.drill("leader-dies", *uncounted), lambda: self.drill("leader-dies", "--check", "true", *uncounted))
        self.assertIn("--check", plain["end"]["idle"])
        self.assertNotIn("--load", plain["end"]["idle"])
        self.assertNotIn("idle", checked["end"])
        self.assertEqual(len(checked["end"]["notes"]), 1)

    def test_a_slow_start_or_check_gets_its_time(self) -> None:
        late_znode, late_session, _, _ = self.side_by_side(
            lambda: self.drill("session-expired", "--within", "5s", *service("late-znode"), code=1),
            lambda: self.drill("session-expired", "--within", "9s", *service("late-session"), code=1),
            lambda: self.drill("session-expired", "--restart", *service("slow-start")),
            lambda: self.drill("leader-dies", "--within", "5s", "--lazy", "--check", "sleep 2.5", "--", *IDLE))
        for lines in (late_znode, late_session):
            self.assertEqual((lines["routine"]["ephemerals"], lines["session-expired"]["differences"][0]["found"]), (1, 0))

    def test_an_exit_soon_after_the_check_is_a_result_of_a_trial(self) -> None:
        args = ["--check", 'echo >>"$TMPDIR/checks"', *service("exits-after-next-check")]
        last, before_restart, before_omitted = self.side_by_side(*(
            functools.partial(self.drill, "session-expired" + more, *args, code=1) for more in ("", ",quick-restart", ",read-lost")))
        for line in (last["session-expired"], before_restart["session-expired"], before_omitted["read-lost"]):
            self.assertEqual(line["result"], "failed")
            self.assertIn("exited with 1", line["summary"])
        self.assertEqual(before_restart["quick-restart"]["result"], "survived")
        self.assertIn("--only session-expired,read-lost", before_omitted["read-lost"]["again"])

    def test_an_exit_soon_after_the_check_follows_the_usual_rules(self) -> None:
        finishes = ["--", "sh", "-c", 'STATUS=0 "$@"; touch "$TMPDIR/ended"', "sh", *service("exits-late")[1:]]
        lazy, by_age = self.side_by_side(
            lambda: self.drill("session-expired", "--lazy", "--check", '! test -e "$TMPDIR/ended"', *finishes, code=1),
            lambda: self.drill("leader-dies", "--check", "true", "--", "timeout", "11", *service("watches-once")[1:], code=4))
        self.assertIn("check", lazy["session-expired"]["summary"])
        self.assertEqual(by_age["leader-dies"]["result"], "omitted")

    def test_both_runs_are_watched_after_the_check_and_a_new_process_is_judged(self) -> None:
        args = ["--check", 'echo >>"$TMPDIR/checks"', *service("exits-checked")]
        alone, restarted = self.side_by_side(lambda: self.drill("leader-dies", *args, code=4), lambda: self.drill("leader-dies", "--restart", *args, code=1))
        self.assertEqual(alone["leader-dies"]["result"], "omitted")
        self.assertEqual(restarted["leader-dies"]["differences"][0]["rule"], "ephemerals")

    def test_damage_that_the_check_causes_after_a_fault_is_a_difference(self) -> None:
        check = 'cd "$TMPDIR"; echo >>checks; [ $(wc -l <checks) = 1 ] || test -e served'
        line = self.drill("leader-dies", "--within", "6s", "--check", check, *service("leaves-checked"), code=1)["leader-dies"]
        self.assertEqual([(d["rule"], d["found"]) for d in line["differences"]], [("ephemerals", 0)])

    def test_any_reply_is_lost_if_the_writes_of_the_start_do_not_come_again(self) -> None:
        text, whole, one, spared = self.side_by_side(lambda: self.pc(None, "drill", "--within", "3s", "--only", "reply-lost", *service("warms-up"))[1], *(
            functools.partial(self.objects, None, "drill", "--within", "3s", *options, *service("warms-up"), code=code)
            for code, *options in ((1, "--only", "reply-lost"), (4, "--only", "reply-lost:create /shard-1"),
                                   (4, "--only", "reply-lost", "--skip", "reply-lost:set /offset"))))
        results = [[(line["trial"], line["result"]) for line in lines if "trial" in line] for lines in (whole, one, spared)]
        omitted = ("reply-lost:create /shard-*", "omitted")
        self.assertEqual(results, [[omitted, ("reply-lost", "failed")], [omitted], [omitted]])
        for end in (whole[-1], spared[-1]):
            self.assertEqual((end["omitted"], [note.endswith(omitted[0]) for note in end["notes"]]), (1, [True]))
        self.assertEqual(text.count("/shard-*", text.index("\n\n")), 1)

    def test_only_a_poll_of_its_own_path_replaces_a_watch(self) -> None:
        shards, jobs = self.side_by_side(lambda: self.drill("znode-changes", *service("polls-another"), code=1),
                                         lambda: self.drill("read-lost:/jobs", *service("follows-jobs"), code=1))
        self.assertEqual([line["differences"][0]["rule"] for line in (shards["znode-changes"], jobs["read-lost"])], ["watch", "watch"])

    def test_a_change_keeps_the_counters_spares_a_poller_and_names_no_earlier_fault(self) -> None:
        # The check appends to both parents after the events.
        append = '! test -e "$TMPDIR/changed" || for parent in log queue; do pseudo-cluster cli create -s /$parent/entry- >>numbers 2>&1; done'
        log, poller, members = self.side_by_side(
            lambda: self.drill("znode-changes", "--check", append, *service("follows-log")),
            lambda: self.drill("znode-changes", *service("polls")),
            lambda: self.drill("leader-dies,znode-changes", "--check", '! test -e "$TMPDIR/changed"', *service("follows-log"), code=1))
        self.assertEqual([lines["znode-changes"]["result"] for lines in (log, poller, members)], ["survived", "survived", "failed"])
        self.assertIsNone(poller["znode-changes"]["back_us"])
        self.assertEqual(re.findall(r"\d{10}", pathlib.Path(self.folder, "numbers").read_text()), ["0000000001", "0000000000"])
        self.assertNotIn("kill", members["znode-changes"]["summary"])

    def test_the_explanation_fits_the_failure(self) -> None:
        degraded = "pseudo-cluster assert serving = 3 || { echo first; echo degraded; exit 7; }"
        # The first process is the oldest at its judgement, so the run without a fault is long enough for the second one.
        slow_at_first = ["--", "sh", "-c", 'mkdir first && sleep 6; exec "$@"', "sh", *service("watches-once")[1:]]
        again, exists, owned, replaced, check, shared = self.side_by_side(
            lambda: self.drill("session-expired,frozen", *service("twice"), code=1)["frozen"],
            lambda: self.drill("start-in-outage", "--within", "20s", *service("creates-once"), code=1)["start-in-outage"],
            lambda: self.drill("quick-restart", *service("forgets-address"), code=1)["quick-restart"],
            lambda: self.drill("quick-restart", "--env", "TIMEOUT=11", "--", "sh", "-c", 'mkdir data && exec "$@"', "sh", *service("watches-once")[1:], code=4)["end"]["error"],
            lambda: self.drill("leader-dies", "--lazy", "--check", degraded, "--", *IDLE, code=1)["leader-dies"],
            lambda: self.pc(None, "drill", "--only", "leader-dies,session-expired", "--within", "1s", "--setup", "echo >>setups", *slow_at_first)[1])
        self.assertIn("session-expired,frozen", shlex.split(again["again"]))
        self.assertNotIn("--ignore", again["remedy"])
        self.assertEqual(["NodeExists" in exists["remedy"], "ephemeralOwner" in exists["remedy"], "ephemeralOwner" in owned["remedy"]], [True, False, True])
        self.assertNotIn("`", check["evidence"])
        self.assertRegex(replaced, r"quick-restart.*\$TMPDIR")
        self.assertRegex(check["summary"], ": degraded$")
        self.assertEqual([shared.count(text) for text in ("FAIL", "--ignore /packages\n", "again:")], [2, 1, 1])
        self.assertEqual(pathlib.Path(self.folder, "setups").read_text(), "\n" * 3)  # one run without a fault serves both


@harness.slow
class Manual(Case):
    def example(self, option: str, programs: dict[str, str], code: int, fault: str = "session-expired", within: str = "8s") -> list[dict[str, Any]]:
        """Runs the manual's example with this option and one fault. `programs` has the kind of service for each of its files."""
        manual = pathlib.Path(TOP, "docs", "tools", "drill.md").read_text(encoding="utf-8")
        (example,) = (block for block in re.findall(r"```sh\n(.*?)```", manual, re.S) if option in block)
        for name, kind in programs.items():
            path = pathlib.Path(self.folder, name)
            path.write_text(f"#!/bin/sh\nexec {shlex.join(service(kind)[1:])}\n")
            path.chmod(0o755)

        line = example.replace("pseudo-cluster drill", shlex.quote(program("pseudo-cluster")) + f" --json drill --only {fault} --within {within}")
        done = subprocess.run(["sh", "-c", line], cwd=self.folder, env={**self.env, "no_proxy": "*"}, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=self.limit, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return [json.loads(row) for row in done.stdout.splitlines()]

    @needs.program("curl").required
    def test_the_check_finds_a_number_that_was_issued_twice(self) -> None:
        self.assertIn("/counter", self.example("--load", {"start.sh": "counter"}, code=0)[0]["routine"])
        self.assertRegex(self.example("--load", {"start.sh": "repeats-numbers"}, code=1)[-2]["summary"], r"check.*: \d+$")

    @needs.SOCK_DIAG.required
    def test_the_check_finds_two_leaders(self) -> None:
        self.assertEqual(self.example("terms", {"start.sh": "leader"}, 0, "cut-off")[-1]["survived"], 1)
        result = self.example("terms", {"start.sh": "stale-leader"}, 1, "cut-off", "1s")[-2]
        self.assertEqual(("sort:" in result["summary"], result["differences"]), (True, []))

    def test_two_programs_share_a_chroot(self) -> None:
        routine, result = self.example("--setup", {"master": "twice", "worker": "watches-once"}, code=1)[:2]
        self.assertIn("/app/worker", routine["routine"])
        self.assertEqual([(d["rule"], d["path"]) for d in result["differences"]], [("watch", "/app/packages")])
