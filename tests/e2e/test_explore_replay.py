"""Tests the judge of `explore` with the recordings and the written traces in tests/explore, and tests --record and --replay. UPDATE=1 rewrites the expected results."""
import glob
import json
import os
import re
import sys

import explore_case
import harness
import written_traces
from ensemble import program

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
RECORDINGS = os.path.join(TESTS, "explore", "recordings")
EXPECTED = os.path.join(TESTS, "explore", "expected.txt")
RULES = os.path.join(os.path.dirname(TESTS), "launcher", "tools", "explore", "judge", "mistake.c")


def read(path):
    with open(path, encoding="utf-8") as f:
        return f.read()


class Case(explore_case.Case):
    def replay(self, path, *options):
        """Returns the exit code, the results and the summary."""
        status, out, err = self.pc(None, "explore", "--json", "--replay", path, *options)
        self.assertTrue(out, err)
        *rows, end = map(json.loads, out.splitlines())
        return status, rows, end


class Corpus(Case):
    def test_each_recording_has_its_results(self):
        lines = []
        for path in sorted(glob.glob(os.path.join(RECORDINGS, "*.jsonl"))):
            name = os.path.basename(path).removesuffix(".jsonl")
            status, rows, end = self.replay(path)
            if name.endswith(("-faulty", "-correct")):
                self.assertEqual(status == 1, name.endswith("-faulty"), name)
            lines.append(name)
            for row in rows:
                defect = f"defect {row['defect']}, rule {row.get('rule', 'none')}, {row['cause']['key']}" if row["finding"] else row.get("reason")
                lines.append(f"    {row['name']}: {row['result']}" + (f" ({defect})" if defect else ""))
            reasons = {row.get("reason") for row in rows} | {"unmarked"}
            lines += [f"    {gap['reason']}: {'; '.join(gap['names'])}" for gap in end["gaps"] if gap["reason"] not in reasons]
        if os.environ.get("UPDATE"):
            with open(EXPECTED, "w", encoding="utf-8") as f:
                f.write("\n".join(lines) + "\n")
        self.maxDiff = None
        self.assertEqual("\n".join(lines) + "\n", read(EXPECTED))

    @harness.slow
    def test_each_written_trace_has_its_results(self):
        path, wrong = os.path.join(self.folder, "trace.jsonl"), []
        for trace in written_traces.read_all():
            trace.write(path)
            _, out, err = self.pc(None, "explore", "--json", "--replay", path)
            self.assertTrue(out, f"{trace.place}: {err}")
            wrong += trace.mismatches(out)
        self.assertFalse(wrong, "\n".join(wrong))

    @harness.slow
    def test_a_failure_for_another_reason_gets_no_mistake(self):
        """Each run that a correct program has survived gets a failed assertion."""
        path, named = os.path.join(self.folder, "failed.jsonl"), []
        for recording in sorted(glob.glob(os.path.join(RECORDINGS, "*-correct.jsonl"))):
            survived = {row["name"] for row in self.replay(recording)[1] if row["result"] == "handled"}
            head, *lines = map(json.loads, read(recording).splitlines())
            failure = {"exit": 1, "output": 'Traceback (most recent call last):\n  File "a.py", line 1, in main\nAssertionError\n'}
            with open(path, "w", encoding="utf-8") as f:
                for line in [{**head, "test": False}, *lines]:
                    print(json.dumps({**line, **failure} if line["is"] == "run" else line), file=f)
            named += [(os.path.basename(recording), row["rule"]) for row in self.replay(path)[1]
                      if row["name"] in survived and "rule" in row]
        # In these runs, the correct client sends the same requests as a faulty one.
        self.assertEqual(named, [("broker-correct.jsonl", "lost-watch"), ("register-correct.jsonl", "old-ephemeral"), ("release-correct.jsonl", "two-owners")])

    def test_each_rule_has_a_recording(self):
        rules = set(re.findall(r'\{"([a-z-]+)", MISTAKE_', read(RULES)))
        self.assertEqual(set(re.findall(r"rule ([a-z-]+),", read(EXPECTED))), rules | {"none"})


class Files(Case):
    @harness.slow
    def test_a_replay_has_the_results_of_its_exploration(self):
        path, page = os.path.join(self.folder, "new", "runs.jsonl"), os.path.join(self.folder, "page.html")
        script = '"$0" create -s /job || "$0" create -s /job; "$0" create "/b, 2nd"'
        status, out, err = self.pc(None, "explore", "--json", "--record", path, "--faults", "reply-lost", "--", "sh", "-c", script, program("zkcli"))
        *rows, end = map(json.loads, out.splitlines())
        self.assertEqual((status, [(row["name"], row.get("mistake")) for row in rows]),
                         (1, [("create /job#:reply lost", "double-write"), ("create /b, 2nd, 1st:reply lost", None)]), err)
        again = self.replay(path, "--html", page)
        self.assertEqual((again[0], again[1], again[2]["gaps"]), (status, rows, end["gaps"]))
        self.assertIn("/job0000000001", read(page))
        self.assertEqual(self.replay(path, "--ignore", "/job*")[0], 0)
        self.assertEqual(self.replay(path, "--strict")[2]["findings"], 2)

    def test_a_file_that_cannot_be_replayed(self):
        lines, path = read(os.path.join(RECORDINGS, "stock-faulty.jsonl")).splitlines(True), os.path.join(self.folder, "runs.jsonl")
        self.assertEqual(self.pc(None, "explore", "--replay", path)[0], 2)
        whole = "".join(lines)
        for text in ("", "{}\n", lines[0], whole[:-20], whole.replace('"format":1', '"format":3'), whole.replace('"restart":0', '"restart":999'),
                     whole.replace('"record":"AAAA', '"record":"////'), "".join(line for line in lines if '"is":"run"' not in line)):
            with open(path, "w", encoding="utf-8") as f:
                f.write(text)
            status, _, err = self.pc(None, "explore", "--replay", path)
            self.assertEqual((status, path in err.replace("\n  ", "")), (2, True), err)

    def test_a_replay_runs_nothing(self):
        for options in ("--", "true"), ("--steps",), ("--only", "set /a:killed"), ("--quick",):
            self.assertEqual(self.pc(None, "explore", "--replay", os.path.join(RECORDINGS, "stock-faulty.jsonl"), *options)[0], 2, options)


CONNECT = explore_case.CLIENT + """
import contextlib, time, unittest
from kazoo.exceptions import ConnectionLoss, NodeExistsError

@contextlib.contextmanager
def ignoring_loss(zk):
    states = states_of(zk)
    try:
        yield
    except ConnectionLoss:
        while not states:  # until kazoo calls its listeners, it fails new requests with the same error
            time.sleep(0.01)

zk = connect()
"""


@harness.slow
class Patterns(Case):
    """Small programs with the requests of known defects. Their recordings are part of the corpus."""

    def rule(self, text, fault, *options):
        _, results, _ = self.results(CONNECT + text + "zk.stop()\n", "--only", fault, *options)
        return results[fault].get("rule") or results[fault].get("reason") or results[fault]["result"]

    def test_a_teardown_hides_a_duplicate(self):
        text = 'zk.create("/orders")\nzk.retry(zk.create, "/orders/o-", b"book", sequence=True)\n%s\nzk.delete("/orders", recursive=True)\n'
        for work, expected in (("", "hidden-duplicate"), ('{zk.get("/orders/" + name)[0] for name in zk.get_children("/orders")}', "handled"),
                               ('[zk.delete("/orders/" + name) for name in sorted(zk.get_children("/orders"))[1:]]; zk.set("/orders", b"1")', "handled")):
            self.assertEqual(self.rule(text % work, "create /orders/o-#:reply lost"), expected, work)
        self.assertEqual(self.rule(text % "", "create /orders/o-#:reply lost", "--ignore", "/orders/*"), "handled")

    def test_a_teardown_hides_an_increment(self):
        text = 'zk.create("/n", b"0")\nzk.retry(lambda: zk.set("/n", b"%d" % (int(zk.get("/n")[0]) + 1)))\n'
        self.assertEqual(self.rule(text + 'zk.delete("/n")\n', "set /n:reply lost"), "hidden-increment")
        self.assertEqual(self.rule(text + 'zk.set("/n", b"0")\nzk.delete("/n")\n', "set /n:reply lost"), "handled")

    def test_a_teardown_hides_a_delete(self):
        text = """
zk.create("/users/ann", b"admin", makepath=True)
try:
    zk.get("/users/ann")
except ConnectionLoss:
    zk.retry(zk.delete, "/users/ann")  # it takes the znode for corrupt
    %s
%s
zk.delete("/users", recursive=True)
"""
        work = 'zk.set("/users", b"checked")'
        for parts, expected in (("", work), "hidden-delete"), (('zk.create("/users/ann", b"admin")', work), "handled"), (("", ""), "handled"):
            self.assertEqual(self.rule(text % parts, "get /users/ann:request lost"), expected, parts)

    def test_a_delete_of_its_own_is_no_lost_data(self):
        """The program checks the delete, or has stored the data before it."""
        start = 'zk.create("/a", b"1")\nzk.get("/a")\n'
        for steps, expected in (('zk.delete("/a")', "lost-data"), ('zk.delete("/a"); zk.exists("/a")', "reported"),
                                ('zk.create("/copy", b"1"); zk.delete("/a")', "reported"), ('zk.delete("/a"); zk.get_children("/")', "reported")):
            self.assertEqual(self.rule(start + steps + '\nzk.create("/b", b"1")\n', "create /b:request lost"), expected, steps)

    def test_an_error_at_a_parent_is_ignored(self):
        text = 'with contextlib.suppress(ConnectionLoss):\n    zk.create("/a")\n    zk.create("/a/b")\nassert zk.retry(zk.exists, "/a/b")\n'
        self.assertEqual(self.rule(text, "create /a:reply lost"), "skipped-writes")

    def test_one_write_of_a_loop_is_ignored(self):
        text = """
zk.create("/n", b"0")
for step in 1, 2:
    with ignoring_loss(zk):
        zk.set("/n", b"%%d" %% (%s))
%s
"""
        for parts in ('int(zk.retry(zk.get, "/n")[0]) + 1', ""), ("step", 'assert zk.get("/n")[1].version == 2'):
            self.assertEqual(self.rule(text % parts, "set /n:request lost"), "ignored-write", parts)

    def test_a_node_waits_for_its_own_key(self):
        """Like Patroni, it takes its own key for that of another node, and waits for that node."""
        text = """
try:
    zk.retry(zk.create, "/initialize")
    zk.create("/leader")
except NodeExistsError:
    for _ in range(5):
        zk.exists("/leader")
        time.sleep(0.05)
"""
        self.assertEqual(self.rule(text, "create /initialize:reply lost"), "own-write")

    def test_a_replica_exists_already(self):
        """Like ClickHouse, it repeats the whole operation, which begins with a check."""
        text = """
def create_table():
    if zk.exists("/replica"):
        raise RuntimeError("Replica already exists")
    both = zk.transaction()
    both.create("/replica")
    both.create("/replica/parts")
    both.commit()
    zk.create("/replica/ready")
zk.retry(create_table)
"""
        self.assertEqual(self.rule(text, "multi /replica:reply lost"), "denied-write")

    def test_no_new_session(self):
        text = f"""
import os, sys, time
sys.path.insert(0, {os.path.dirname(harness.__file__)!r})
import wire
host, port = os.environ["ZOOKEEPER_CONNECT"].split(",")[0].split(":")
c = wire.Conn((host, int(port)))
c.connect()
c.exists("/a")
if os.environ["PSEUDO_CLUSTER_FAULT"]:
    c.sock.recv(1)
    time.sleep(1000)
"""
        _, results, _ = self.results(text, "--only", "exists /a:session expired")
        self.assertEqual(results["exists /a:session expired"]["rule"], "no-new-session")

    def test_a_killed_proxy(self):
        """The command reaches the server through its own child, and waits for that child."""
        text = """
import os, subprocess, sys, time
if subprocess.run([%r, "set", "/", "1"]).returncode != 0:
    time.sleep(1000)
""" % program("zkcli")
        self.assertEqual(self.results(text, "--only", "set /:killed")[1]["set /:killed"]["result"], "handled")

    def reasons(self, text, *options):
        """Explores a test of unittest. Returns the reason or the rule of each fault that has one."""
        path = os.path.join(self.folder, "test_it.py")
        with open(path, "w") as f:
            f.write(CONNECT + text)
        command = ["sh", "-c", 'cd "$0" && exec "$1" -B -m unittest test_it', self.folder, sys.executable]
        _, out, err = self.pc(None, "explore", "--json", *options, "--", *command, timeout=600)
        self.assertTrue(out, err)
        rows = [json.loads(line) for line in out.splitlines()[:-1]]
        return {row["name"]: row.get("reason") or row.get("rule", "none") for row in rows if row["finding"] or "reason" in row}

    def test_the_writes_of_a_test(self):
        text = """
def store(path):
    zk.retry(zk.create, path)

class Test(unittest.TestCase):
    def setUp(self):
        zk.retry(zk.create, "/setup")

    def test(self):
        zk.retry(zk.create, "/test")
        store("/application")

    def tearDown(self):
        for path in "/setup", "/test", "/application":
            with ignoring_loss(zk):
                zk.delete(path)
        zk.stop()
"""
        self.assertEqual(self.reasons(text, "--faults", "reply-lost,request-lost", "--separately"),
                         {"create /test:reply lost": "test-code", "create /application:reply lost": "own-write"})

    def test_the_ephemeral_znode_of_a_test(self):
        """The test stands in for a member. Only the run with the lost request shows that the znode is its own."""
        text = """
def members():
    return zk.retry(zk.get_children, "/")

class Test(unittest.TestCase):
    def test(self):
        zk.create("/member", ephemeral=True)
        self.assertIn("member", members())
        zk.stop()
"""
        options = "--requests", "/member", "--faults"
        self.assertEqual(self.reasons(text, *options, "session-expired,request-lost"),
                         {"create /member:request lost": "test-code", "create /member:session expired": "test-code"})
        self.assertEqual(self.reasons(text, *options, "session-expired"), {"create /member:session expired": "lost-ephemeral"})

    def test_a_killed_test(self):
        text = """
def configure():
    if not zk.exists("/config"):
        zk.create("/config")
        zk.create("/config/db")
    zk.get("/config/db")

class Test(unittest.TestCase):
    def test(self):
        configure()
        zk.create("/old")
        zk.delete("/old")
        zk.stop()
"""
        self.assertEqual(self.reasons(text, "--faults", "killed"), {"create /config:killed": "half-written", "create /old:killed": "test-killed"})

    def test_a_teardown_that_crashes(self):
        text = """
class Test(unittest.TestCase):
    def test(self):
        zk.retry(zk.exists, "/a")

    def tearDown(self):
        zk.stop()
        {"": 0}[FAULT]
"""
        self.assertEqual(self.reasons(text, "--only", "exists /a:request lost"), {"exists /a:request lost": "test-code"})
