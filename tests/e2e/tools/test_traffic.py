"""Tests traffic: clients beside the faults, the samples of what they experience, and the outages in the summary."""
import json
import os
import shlex
import signal
import socket
import sqlite3
import subprocess
import threading
import time

import data_case
import harness
from ensemble import DEADLINE, program, wait_for


class Traffic(data_case.Case):
    def traffic(self, folder, *args, code=0):
        """Returns the samples and the summary."""
        status, out, err = self.pc(folder, "traffic", "--json", *args)
        self.assertEqual(status, code, out + err)
        lines = [json.loads(line) for line in out.splitlines()]
        self.assertEqual([line["fact"] for line in lines], ["sample"] * (len(lines) - 1) + ["traffic"])
        return lines[:-1], lines[-1]

    def recorded(self, folder, client):
        """Returns the rows of the event log for this process as objects."""
        self.ok(folder, "timeline")  # writes the log first
        with sqlite3.connect(os.path.join(folder, "run", "events.db")) as db:
            db.row_factory = sqlite3.Row
            return [dict(row) for row in db.execute("select * from sample where client = ? order by id", (client,))]

    def follow(self, folder, *args):
        """Starts the launcher. Returns its process, and a list that gets its objects."""
        process = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "--json"] + list(args), env=self.env, stdout=subprocess.PIPE, text=True)
        seen = []

        def read():
            for line in process.stdout:
                seen.append(json.loads(line))
        thread = threading.Thread(target=read, daemon=True)
        thread.start()

        def end():
            process.kill()
            process.wait()
            thread.join()
            process.stdout.close()
        self.addCleanup(end)
        return process, seen

    @harness.slow
    def test_a_pause_of_the_clients_is_in_no_sample(self):
        """Several busy processes are paused, so that some of them are between two polls."""
        pause_s = 6
        folder = self.up(1)
        loads = [self.follow(folder, "traffic", "--sessions", "6", "--reads", "100") for _ in range(8)]
        wait_for("operations", lambda: all(any(s["operations"] for s in seen) for _, seen in loads))

        for process, _ in loads:
            process.send_signal(signal.SIGSTOP)
        time.sleep(pause_s)  # The length of the pause is the input of this test.

        for process, seen in loads:
            before = len(seen)
            process.send_signal(signal.SIGCONT)
            wait_for("more samples", lambda seen=seen, before=before: len(seen) > before + 2)
            process.send_signal(signal.SIGINT)
            wait_for("the summary", lambda seen=seen: seen[-1]["fact"] == "traffic")
            *samples, summary = seen
            self.assertGreater(summary["slept_us"], 0)
            self.assertEqual([s for s in samples if not 0 < s["span_us"] < (pause_s - 1) * 1e6], [])
            self.assertLess(summary["max_us"], (pause_s - 1) * 1e6)

    def test_a_client_of_the_lock_has_an_outage_without_a_connection(self):
        """At this rate, the kill rarely meets a pending request, which would fail."""
        folder = self.up(1)
        process, seen = self.follow(folder, "traffic", "--lock", "--rate", "5", "--sessions", "1")
        wait_for("operations", lambda: any(s["operations"] for s in seen))
        self.ok(folder, "kill", "all")
        before = len(seen)
        wait_for("a long wait", lambda: any(s["waiting_us"] > 500000 for s in seen[before:]))

        process.send_signal(signal.SIGINT)
        wait_for("the summary", lambda: seen[-1]["fact"] == "traffic")
        self.assertIs(seen[-1]["client_outage"]["over"], False)

    @harness.slow
    def test_a_killed_leader(self):
        """The clients' outage and that of the ensemble have the same cause and are both in the summary and in the event log."""
        folder = self.up(3)
        _, watched = self.follow(folder, "watch")
        process, seen = self.follow(folder, "traffic", "--sessions", "6")
        wait_for("operations", lambda: any(s["operations"] for s in seen))
        self.ok(folder, "kill", "leader", "--outage", "1s")
        wait_for("the end of an outage", lambda: any(s["outage_until"] for s in seen))
        upto = len(seen)
        wait_for("all clients to go on", lambda: len(seen) > upto and seen[-1]["operations"] > 0 and seen[-1]["waiting_us"] < 100000)
        wait_for("the samples in watch", lambda: any(e["fact"] == "sample" and e["outage_until"] for e in watched))
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(DEADLINE), 0)
        wait_for("the summary", lambda: seen[-1]["fact"] == "traffic")
        summary, samples = seen[-1], seen[:-1]
        outage = summary["client_outage"]
        self.assertTrue(outage["over"])
        self.assertEqual(outage["lasted_us"], max(s["outage_until"] - s["outage_since"] for s in samples if s["outage_until"]))
        ensemble = summary["ensemble_outage"]
        self.assertEqual((ensemble["cause"], ensemble["over"]), ("no-leader", True))
        # Both happened at the same time.
        self.assertLess(ensemble["since"], outage["since"] + outage["lasted_us"])
        self.assertGreater(ensemble["since"] + ensemble["lasted_us"], outage["since"])
        # A request that was not sent before the connection broke is sent later, without an error.
        self.assertLessEqual(set(summary["errors"]), {"ConnectionLoss"})
        rows = self.recorded(folder, process.pid)
        self.assertEqual([(r["t"], r["operations"], r["max_us"], r["outage_until"], json.loads(r["errors"])) for r in rows],
                         [(s["t"], s["operations"], s["max_us"], s["outage_until"], s["errors"]) for s in samples])
        later = self.objects(folder, "timeline", "--samples", "10m")
        self.assertEqual([(r["t"], r["operations"], r.get("errors", {})) for r in later], [(s["t"], s["operations"], s["errors"]) for s in samples])
        self.assertEqual(self.pc(folder, "timeline", "--samples", "10m")[0], 2)
        self.assertEqual([z["path"] for z in self.lines(folder, "tree")[1:] if z["path"].startswith("/traffic")], [])

    def test_without_a_quorum_the_wait_grows(self):
        folder = self.up(3)
        self.ok(folder, "kill", "1")
        self.ok(folder, "kill", "2")
        samples, summary = self.traffic(folder, "--for", "2s", "--session-timeout", "4s", code=1)
        self.assertEqual((summary["operations"], summary["median_us"]), (0, None))
        self.assertGreater(samples[-1]["waiting_us"], samples[1]["waiting_us"])
        self.assertFalse(summary["client_outage"]["over"])
        self.assertFalse(summary["ensemble_outage"]["over"])
        self.assertIn(summary["ensemble_outage"]["cause"], ("no-leader", "no-quorum"))

    @harness.slow
    def test_kinds_of_load(self):
        folder = self.up(1)
        for args, some, none in ((("--reads", "100"), "reads", "writes"), (("--reads", "0"), "writes", "reads"),
                                 (("--watch", "--reads", "50"), "notifications", "locks"), (("--lock", "--sessions", "3"), "locks", "writes")):
            samples, summary = self.traffic(folder, "--for", "500ms", *args)
            self.assertGreater(summary[some], 0, args)
            self.assertEqual((summary[none], summary["errors"]), (0, {}), args)
            self.assertEqual(sum(s["operations"] for s in samples) <= summary["operations"], True)
        self.assertEqual(self.traffic(folder, "--quiet", "--for", "200ms")[0], [])
        samples, summary = self.traffic(folder, "--rate", "50", "--for", "1s")
        self.assertIn(summary["operations"], range(10, 56))
        self.assertLessEqual(summary["median_us"], summary["p99_us"])
        self.assertLessEqual(summary["p99_us"], summary["max_us"])

    def test_expired_sessions_are_replaced(self):
        folder = self.up(1)
        for kind in ((), ("--lock",)):
            process, seen = self.follow(folder, "traffic", *kind)
            wait_for("operations", lambda: any(s["operations"] for s in seen))
            self.ok(folder, "expire", "--all")
            wait_for("the error", lambda: any("Session expired" in s["errors"] for s in seen))
            upto = len(seen)
            wait_for("operations afterwards", lambda: sum(s["operations"] for s in seen[upto:]) > 0)
            process.send_signal(signal.SIGTERM)
            self.assertEqual(process.wait(DEADLINE), 0)

    def test_beside_a_command(self):
        env = {k: v for k, v in self.env.items() if k != "PSEUDO_CLUSTER_DIR"}

        def run(*args):
            return subprocess.run([program("pseudo-cluster"), "run"] + list(args), env=env, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                  text=True, timeout=DEADLINE)
        script = '%s kill leader >&2 && %s traffic --for 2s --json' % ((shlex.quote(program("pseudo-cluster")),) * 2)
        done = run("--traffic", "rate=200,sessions=3", "--", "sh", "-c", script)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(json.loads(done.stdout.splitlines()[-1])["fact"], "traffic")
        self.assertRegex(done.stderr, r"\b[1-9]\d* operations in ")
        for wrong in ("rate=x", "speed=1", "lock,reads=1"):
            self.assertEqual(run("--traffic", wrong, "--", "true").returncode, 2, wrong)

    @harness.slow
    def test_a_failed_command_leaves_a_report(self):
        path = os.path.join(self.folder, "reports", "failed.html")
        env = {k: v for k, v in self.env.items() if k != "PSEUDO_CLUSTER_DIR"}

        def run(path, script):
            return subprocess.run([program("pseudo-cluster"), "run", "-q", "--traffic", "rate=200", "--report", path, "--", "sh", "-c", script], env=env,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
        done = run(path, "(%s kill leader; %s traffic --for 300ms) >&2; exit 3" % ((shlex.quote(program("pseudo-cluster")),) * 2))
        self.assertEqual((done.returncode, done.stdout), (3, ""), done.stderr)
        with open(path, encoding="utf-8") as page:
            recorded, _ = json.JSONDecoder().raw_decode(next(line for line in page if line.startswith('{"name"')))
        self.assertEqual([i["kind"] for i in recorded["incidents"]], ["boot", "kill"])
        self.assertGreater(sum(s["operations"] for s in recorded["samples"]), 0)
        self.assertEqual(run("/dev/null/failed.html", "true").returncode, 2)

    def ask(self, folder, request):
        """Sends a request like the web page does. Returns the last line of the response."""
        here = os.getcwd()
        with socket.socket(socket.AF_UNIX) as s:
            s.settimeout(DEADLINE)
            os.chdir(folder)  # the path of a socket has a maximal length
            try:
                s.connect("run/control.sock")
            finally:
                os.chdir(here)
            s.sendall(json.dumps(request).encode() + b"\n")
            with s.makefile() as lines:
                return next(e for e in map(json.loads, lines) if "end" in e)

    def test_in_the_background(self):
        folder = self.up(1)
        _, seen = self.follow(folder, "watch")
        self.assertEqual(self.ask(folder, {"cmd": "traffic", "start": "reads=100,sessions=2"}), {"end": "traffic", "exit": 0})
        wait_for("reads", lambda: any(e["fact"] == "sample" and e["reads"] for e in seen))
        self.assertTrue(all(e["writes"] == 0 for e in seen if e["fact"] == "sample"))
        self.assertEqual(self.ask(folder, {"cmd": "traffic", "stop": True}), {"end": "traffic", "exit": 0})
        log = os.path.join(folder, "logs", "traffic.log")
        wait_for("the summary", lambda: os.path.exists(log) and os.path.getsize(log) > 0)
        wait_for("the sessions to end", lambda: not self.lines(folder, "sessions"))

    def test_mistakes(self):
        folder = self.up(1)
        for args in (("--reads", "101"), ("--rate", "0"), ("--sessions", "0"), ("--lock", "--watch"), ("--for", "x"), ("x",)):
            self.assertEqual(self.pc(folder, "traffic", *args)[0], 2, args)
        self.ok(folder, "down")
        self.assertEqual(self.pc(folder, "traffic")[0], 3)
