"""Tests `explore`: commands that survive each fault, commands that do not, and commands that cannot be explored."""
import contextlib
import json
import os
import re
import shlex
import subprocess
import traceback
import xml.etree.ElementTree as xml

import harness
from ensemble import program
from explore_case import CLIENT, Case

CONNECT = CLIENT + """
import time
client = connect()
"""

# A lost reply makes kazoo repeat the addition.
COUNTER = CONNECT + """
client.Counter("/visits").__add__(1)
assert client.Counter("/visits").value == 1, "counted %d" % client.Counter("/visits").value
client.stop()
"""

# A write with a version, which can be repeated.
SAFE = CONNECT + """
client.retry(client.ensure_path, "/done")
client.retry(client.set, "/done", b"yes")
client.retry(client.exists, "/done")
client.stop()
"""


class Findings(Case):
    @harness.slow
    def test_a_late_write_hits_a_lock_only_on_request(self):
        text = CONNECT + 'client.create("/lock-", ephemeral=True, sequence=True)\nclient.create("/job-", sequence=True)\nclient.stop()\n'
        for faults, hit in (("default", ["create /job-#"]), ("late-write", ["create /job-#", "create /lock-#"])):
            _, results, _ = self.results(text, "--faults", faults, "--requests", "create *")
            self.assertEqual(sorted(name.split(":")[0] for name in results if name.endswith(":late write")), hit)

    @harness.slow
    def test_a_lost_reply_counts_twice(self):
        status, results, end = self.results(COUNTER)
        self.assertEqual(status, 1)
        self.assertEqual([name for name in results if results[name]["finding"]], ["set /visits:reply lost", "set /visits:late write"])
        self.assertIn("counted 2", results["set /visits:reply lost"]["text"])
        self.assertEqual((end["findings"], end["not_tried"], end["not_reached"]), (2, 0, 0))
        self.assertEqual(end["faults"], len(results))
        finding = results["set /visits:reply lost"]
        self.assertEqual(finding["cause"]["key"], "repeated-write")
        self.assertIn(finding["cause"]["remedy"], finding["text"])
        self.assertIn("Traceback", finding["error"])
        self.assertIn("twice", end["no_kills"], "the second start counts 2")
        self.assertEqual(set(end["faults_us"]), {"no fault"} | {name.split(":")[1] for name in results})

    @harness.slow
    def test_a_log_line_does_not_split_the_error_of_the_client(self):
        """__str__() stands for another thread that logs while Python prints the error."""
        self.env["PYTHONUNBUFFERED"] = "1"
        status, results, _ = self.results(CONNECT + """
from kazoo.exceptions import ConnectionLoss
ConnectionLoss.__str__ = lambda error: str(os.write(2, b"Session has expired\\n"))
client.create("/a")
client.stop()
""", "--only", "create /a:request lost")
        self.assertEqual((status, results["create /a:request lost"]["result"]), (0, "reported"))

    @harness.slow
    def test_other_data(self):
        """The command succeeds, but leaves different data than without the fault."""
        status, results, _ = self.results(COUNTER.replace("assert ", "0 and "), "--faults", "reply-lost")
        self.assertEqual(status, 1)
        self.assertEqual(results["set /visits:reply lost"]["result"], "wrong data")

    @harness.slow
    def test_an_undefined_order(self):
        """The command relies on the order of children. An expired session is no finding."""
        status, results, _ = self.results(CONNECT + """
client.create("/me", ephemeral=True)
client.ensure_path("/w/a")
client.ensure_path("/w/b")
assert client.get_children("/w") == client.get_children("/w")
client.stop()
""", "--faults", "other-order,session-expired")
        self.assertEqual(status, 1)
        self.assertEqual(results["list /w:other order"]["result"], "failed")
        # Handled, if the client has a new session before its next request.
        self.assertIn(results["create /me:session expired"]["result"], ("reported", "handled"))

    @harness.slow
    def test_a_command_that_needs_the_order_of_apache(self):
        """Apache ZooKeeper lists c1 before c2. Without `child-order`, the newer c2 is first."""
        text = CONNECT + 'client.ensure_path("/w/c1")\nclient.ensure_path("/w/c2")\nassert client.get_children("/w") == %r\nclient.stop()\n'
        apache, newest_first = ["c1", "c2"], ["c2", "c1"]
        for expected, options, status in ((apache, [], 1), (newest_first, [], 1), ([], [], 4),
                                          (apache, ["--set", "guarantees=apache,-old-write"], 1),
                                          (apache, ["--set", "guarantees=strict"], 4),
                                          (newest_first, ["--set", "guarantees=apache,-old-write"], 1),
                                          (newest_first, ["--set", "guarantees=apache,child-order"], 4)):
            got, out, err = self.explore(text % expected, "--json", "--faults", "other-order", "--jobs", "1", *options)
            self.assertEqual(got, status, (expected, options, out, err))
            if status == 1:
                self.assertEqual(bool(err), expected == apache, err)  # the note about the order
                self.assertEqual(json.loads(out.splitlines()[0])["cause"]["key"], "child-order")
        self.assertEqual(self.explore(text % apache, "--races")[0], 0)

    @harness.slow
    def test_a_late_event(self):
        """The command expects the event soon after the other session has sent its write. A correct one waits for it. The fault delays
        the event by 0.2 s, and a slow machine can only add to that."""
        text = CONNECT + """
import threading
writer, seen = connect(), threading.Event()
client.create("/a")
client.exists("/a", watch=lambda event: seen.set())
began = time.monotonic()
writer.set("/a", b"1")
assert seen.wait(60) and time.monotonic() - began < (SOON if FAULT else 60), "no event"
writer.stop()
client.stop()
"""
        status, results, _ = self.results(text.replace("SOON", "0.15"), "--faults", "late-event")
        self.assertEqual((status, results["changed /a:late event"]["result"]), (1, "failed"))
        status, results, _ = self.results(text.replace("SOON", "60"), "--faults", "late-event")
        self.assertEqual((status, results["changed /a:late event"]["result"]), (0, "handled"))

    @harness.slow
    def test_an_old_read(self):
        """The command expects that each session sees a write when the writer has its reply. `sync` makes that true, and so does
        a watch."""
        text = CONNECT + """
writer = connect()
writer.create("/a", b"0")
writer.set("/a", b"1")
SYNC
assert client.get("/a")[0] == b"1", "old data"
writer.stop()
client.stop()
"""
        status, results, _ = self.results(text.replace("SYNC", ""), "--faults", "old-read,request-lost")
        self.assertEqual((status, results["get /a:old read"]["result"]), (1, "failed"))
        status, results, _ = self.results(text.replace("SYNC", "client.sync('/a')"), "--faults", "old-read,request-lost")
        self.assertEqual(status, 0, results)
        self.assertNotIn("get /a:old read", results)
        text = text.replace("SYNC", "import threading").replace('assert client.get("/a")[0] == b"1", "old data"', """
seen = threading.Event()
client.DataWatch("/a", lambda data, _: seen.set() if data == b"1" else None)
seen.wait()""")
        status, results, _ = self.results(text, "--faults", "old-read")
        self.assertEqual((status, results["get /a:old read"]["result"]), (0, "handled"))

    @harness.slow
    def test_reports_and_known_findings(self):
        known, junit = os.path.join(self.folder, "known"), os.path.join(self.folder, "report.xml")
        status, out, err = self.explore(COUNTER, "--faults", "reply-lost", "--tap", "--junit", junit)
        self.assertEqual(status, 1, err)
        self.assertIn("not ok", out)
        self.assertIn("again: ", err)
        self.assertEqual(xml.parse(junit).getroot().find("testsuite").get("failures"), "1")
        with open(known, "w") as f:
            f.write("# accepted\r\nset /visits:reply lost\r\ncreate /visits:reply lost\r\n")
        status, out, err = self.explore(COUNTER, "--faults", "reply-lost", "--known", known)
        self.assertEqual(status, 0, out + err)
        self.assertIn("1 known", out)
        self.assertIn("create /visits:reply lost", err)

    @harness.slow
    def test_one_finding_with_its_output(self):
        status, out, err = self.explore(COUNTER, "--only", "set /visits:reply lost")
        self.assertEqual(status, 1, err)
        self.assertRegex(out, "--- set /visits:reply lost\n(.*\n)*Traceback")
        status, out, err = self.explore(COUNTER, "--only", "create /visits:request lost")
        self.assertEqual(status, 0, err)
        self.assertTrue(out, "nothing says that the fault is handled")
        status, out, err = self.explore(COUNTER, "--only", "set /other:reply lost")
        self.assertEqual(status, 4, out)


class Handled(Case):
    @harness.slow
    def test_a_command_that_repeats_safely(self):
        status, results, end = self.results(SAFE)
        self.assertEqual(status, 0, results)
        self.assertEqual(end["findings"], 0)

    def test_reported_to_the_command(self):
        """The command ends with ConnectionLoss, which is no finding, but checks nothing."""
        program = CONNECT + 'client.create("/a")\nclient.stop()\n'
        junit, recording = os.path.join(self.folder, "report.xml"), os.path.join(self.folder, "runs.jsonl")
        status, results, _ = self.results(program, "--faults", "reply-lost", "--junit", junit, "--record", recording)
        self.assertEqual(status, 4)
        self.assertEqual(results["create /a:reply lost"]["reported"], "ConnectionLoss")
        with open(junit) as f:
            self.assertIn('tests="1" failures="0" errors="0" skipped="1"', f.read())

        status, out, _ = self.pc(None, "explore", "--replay", recording, "--tap")
        self.assertEqual(status, 4)
        self.assertRegex(out, r"ok 1 - create /a:reply lost # SKIP")

    @harness.slow
    def test_a_selected_fault_may_be_reported(self):
        program, recording = CONNECT + 'client.create("/a")\nclient.stop()\n', os.path.join(self.folder, "runs.jsonl")
        self.assertEqual(self.results(program, "--only", "create /a:reply lost", "--record", recording)[0], 0)
        self.assertEqual(self.pc(None, "explore", "--replay", recording)[0], 0)
        with open(recording, "r+") as f:
            text = f.read()
            self.assertIn(',"only":true', text)
            f.seek(0)
            f.write(text.replace(',"only":true', ""))  # the field is optional
            f.truncate()
        self.assertEqual(self.pc(None, "explore", "--replay", recording)[0], 0)
        for shard in "1/2", "2/2":
            self.assertEqual(self.results(program, "--faults", "reply-lost", "--shard", shard)[0], 0)

    @harness.slow
    def test_an_earlier_message_of_a_go_test_is_a_gap(self):
        status, _, end = self.results(CONNECT + """
try:
    client.exists("/a")
except Exception:
    print("--- FAIL: TestA (0.00s)", "    a_test.go:4: got 2", "    a_test.go:5: zk: connection closed", "FAIL", sep="\\n", flush=True)
    os._exit(1)
client.stop()
""", "--only", "exists /a:request lost")
        self.assertEqual((status, end["reported"]), (0, 1))
        self.assertIn({"reason": "go-message", "count": 1, "names": ["a_test.go:4"]}, end["gaps"])

    @harness.slow
    def test_tls(self):
        status, results, _ = self.results(CLIENT + """
client = connect(use_ssl=True, ca=os.environ["ZOOKEEPER_CA"], certfile=os.environ["ZOOKEEPER_CERT"], keyfile=os.environ["ZOOKEEPER_KEY"])
client.retry(client.ensure_path, "/a")
client.stop()
""", "--tls=required", "--faults", "reply-lost,session-expired,late-write,request-lost")
        self.assertEqual(status, 0, results)
        self.assertIn("create /a:reply lost", results)


class Options(Case):
    @harness.slow
    def test_options_of_the_server(self):
        """Each run has a server with these options. The command that repeats a finding has them, too."""
        options = ("--tick", "200ms", "--set", "maxClientCnxns=7", "--listen", "127.0.0.1", "--sasl")
        status, out, err = self.explore("""
            import os, socket, subprocess
            with socket.create_connection(os.environ["ZOOKEEPER_CONNECT"].split(",")[0].split(":")) as server:
                server.sendall(b"conf")
                assert {"tickTime=200", "maxClientCnxns=7"} <= set(server.makefile().read().splitlines())
            assert os.environ["ZOOKEEPER_PASSWORD"]
            subprocess.run(["ZKCLI", "create", "/a"])  # without a check of its exit code
            """.replace("ZKCLI", program("zkcli")), "--faults", "request-lost", "--requests", "create *", *options)
        self.assertEqual(status, 1, out + err)
        again = shlex.split(re.search(r"again: (.*)", out)[1])
        self.assertEqual(self.pc(None, *again[1:])[0], 1)
        self.assertEqual(self.pc(None, *[word for word in again[1:] if "tick" not in word])[0], 4, "the command fails without the option")

    @harness.slow
    def test_health_checks_as_in_production(self):
        status, results, _ = self.results("""
            import os, socket, subprocess
            with socket.create_connection(os.environ["ZOOKEEPER_CONNECT"].split(",")[0].split(":")) as server:
                server.sendall(b"ruok")
                assert "not in the whitelist" in server.makefile().read()
            subprocess.run(["ZKCLI", "create", "/a"], check=True)
            """.replace("ZKCLI", program("zkcli")), "--faults", "request-lost", "--requests", "create *", "--production")
        self.assertEqual(status, 1, results)
        self.assertIn("create /a:request lost", results)

    def test_options_for_several_servers(self):
        for option in ("--observers=1", "--ports=auto", "--reconfig", "--groups=1", "--weights=1"):
            self.assertEqual(self.explore("pass", option)[0], 2, option)


class Services(Case):
    @harness.slow
    def test_a_service_that_does_not_exit(self):
        """--until ends each run. The web page shows what a naive service does."""
        page = os.path.join(self.folder, "page.html")
        text = SAFE.replace("client.stop()", "time.sleep(1000)")
        status, results, _ = self.results(text, "--until", "znode /done = yes", "--report", page)
        self.assertEqual(status, 0, results)
        self.assertIn("set /done:reply lost", results)
        status, _, _ = self.explore(COUNTER.replace("counted", "<b>counted"), "--faults", "reply-lost", "--report", page)
        with open(page, encoding="utf-8") as f:
            shown = f.read()
        self.assertEqual(status, 1)
        self.assertIn('"faulty":[{', shown)
        self.assertNotIn("<b>", shown)


class Refused(Case):
    @harness.slow
    def test_a_command_that_cannot_be_explored(self):
        status, _, err = self.explore("raise SystemExit('no database')")
        self.assertEqual(status, 4)
        self.assertIn("no database", err)
        status, _, err = self.explore("pass")
        self.assertEqual(status, 4)
        self.assertIn("ZOOKEEPER_CONNECT", err)

    @harness.slow
    def test_the_advice_for_a_command_that_accepts_one_address(self):
        command = '; case $ADDRESS in *,*) exit 1;; esac; %s -server "$ADDRESS" ls /' % shlex.quote(program("zkcli"))
        status, _, err = self.pc(None, "explore", "--", "sh", "-c", "ADDRESS=$ZOOKEEPER_CONNECT" + command)
        self.assertEqual(status, 4)
        advised, = re.findall(r"\$\{ZOOKEEPER_CONNECT\S*\}", err)
        status, out, err = self.pc(None, "explore", "--faults", "request-lost", "--", "sh", "-c", "ADDRESS=" + advised + command)
        self.assertIn(status, (0, 1), out + err)

    def test_wrong_options(self):
        for options in (("--engine", "apache"), ("--only", "set /a"), ("--faults", "replylost"), ("--jobs", "0"),
                        ("--until", "znod /a"), ("--for", "-1")):
            self.assertEqual(self.explore("pass", *options)[0], 2, options)


class AtOneRequest(Case):
    """The same faults as commands, for scenarios."""

    def test_each_fault(self):
        folder = self.cluster()
        self.ok(folder, "up", "1")
        client = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        client.create("/a", b"0")
        watched = harness.Watched()
        for n, (verb, request, applied) in enumerate((
                ("drop-request", lambda: client.set("/a", b"1"), False), ("drop-reply", lambda: client.set("/a", b"2"), True),
                ("delay-write", lambda: client.set("/a", b"3"), True), ("drop-event", lambda: client.set("/a", b"4"), True))):
            if verb == "drop-event":
                client.exists("/a", watch=watched)
            with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "--json", verb, "--path", "/a"], stdout=subprocess.PIPE, text=True,
                                  env=self.env) as command:
                command.stdout.readline()
                self.status(folder)  # before it answers, the supervisor has sent the fault to the server
                with contextlib.suppress(harness.ConnectionLoss):
                    request()
                end = json.loads(command.stdout.readlines()[-1])
            self.assertEqual((command.returncode, end["outcome"]), (0, "done"), end)
            client.retry(client.sync, "/a")
            self.assertEqual(client.retry(client.get, "/a")[0] == b"%d" % (n + 1), applied, verb)
        watched.wait()  # kazoo reports the lost connection to its watches

    def test_without_a_request(self):
        folder = self.cluster()
        self.ok(folder, "up", "1")
        self.assertEqual(self.pc(folder, "drop-reply", "--timeout", "10ms")[0], 5)
        self.assertEqual(self.pc(folder, "drop-reply", "--session", "x")[0], 2)


class Steps(Case):
    @harness.slow
    def test_another_program_runs_the_test(self):
        """A fixture gets the ensembles and faults, and reports errors. A finding is repeated at once."""
        command = [program("pseudo-cluster"), "explore", "--steps", "--requests", "set *", "--faults", "reply-lost,killed,request-lost"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as steps:
            names, results = [], {}
            for line in map(json.loads, steps.stdout):
                if "run" in line:
                    names.append(line["name"])
                    steps.stdin.write(json.dumps({"error": self.count(line["connect"])}) + "\n")
                    steps.stdin.flush()
                elif "end" not in line:
                    results[line["name"]] = line["result"]
            steps.stdin.close()
        self.assertEqual(names, [None] * 3 + ["set /visits:reply lost"] * 2 + ["set /visits:request lost"])
        self.assertEqual(results, {"set /visits:reply lost": "failed", "set /visits:request lost": "handled"})
        self.assertEqual((line["findings"], line["exit"], steps.returncode), (1, 1, 1))
        self.assertIn("--service", line["end"], "a fixture cannot be killed")

    @staticmethod
    def count(connect):
        client = harness.kazoo.client.KazooClient(connect, timeout=30, command_retry={"max_tries": -1, "max_delay": 0.2})
        client.start()
        try:
            counter = client.Counter("/visits")
            counter += 1
            assert counter.value == 1
        except (AssertionError, *harness.UNKNOWN):
            return traceback.format_exc()
        finally:
            harness.end_kazoo(client)
