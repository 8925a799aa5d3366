"""Tests what the exit code of `explore` promises, how the plan saves time, and how a CI job accepts findings."""
import json
import os
import shlex
import xml.etree.ElementTree as xml

import explore_case
import harness
from ensemble import program

# `zk` repeats a request after a lost connection, so a create fails after a lost reply. `ensure` accepts that.
FUNCTIONS = """
zk() { "$0" "$@" || "$0" "$@"; }
ensure() { "$0" create "$1" || "$0" create "$1" || zk get "$1"; }
"""


class Case(explore_case.Case):
    def shell(self, script, *options):
        """Explores a shell script with lost replies. Returns exit code, output and errors."""
        return self.pc(None, "explore", "--faults", "reply-lost", *options, "--", "sh", "-ec", FUNCTIONS + script, program("zkcli"), timeout=600)

    def rows(self, script, *options):
        """Returns the exit code, the results by their names, and the summary."""
        status, out, err = self.shell(script, "--json", *options)
        self.assertTrue(out, err)
        *rows, end = map(json.loads, out.splitlines())
        return status, {row["name"]: row for row in rows}, end

    @staticmethod
    def findings(rows):
        return [name for name, row in rows.items() if row["finding"]]

    @staticmethod
    def gaps(end):
        return {gap["reason"]: gap["names"] for gap in end["gaps"]}


class Promise(Case):
    @harness.slow
    def test_a_failure_that_does_not_repeat_has_a_rate(self):
        once = os.path.join(self.folder, "once")
        status, rows, _ = self.rows(f'ensure /a; if [ "$PSEUDO_CLUSTER_FAULT" ] && mkdir {once}; then echo two owners; exit 1; fi')
        row = rows["create /a:reply lost"]
        self.assertEqual((status, row["failures"], row["runs"]), (1, 1, 5))
        self.assertIn("two owners", row["text"])

    @harness.slow
    def test_a_name_with_a_process_id_gets_its_fault(self):
        status, rows, _ = self.rows("zk create /box-$$")
        self.assertEqual((status, self.findings(rows)), (1, ["create /box-*:reply lost"]))
        self.assertEqual(self.shell("zk create /box-$$", "--only", "create /box-*:reply lost")[0], 1)

    @harness.slow
    def test_nothing_was_judged(self):
        self.assertEqual(self.shell("zk create /locks", "--requests", "/lock/*")[0], 4)
        status, rows, end = self.rows('[ "$PSEUDO_CLUSTER_FAULT" ] || zk create /a')
        self.assertEqual((status, rows["create /a:reply lost"]["reason"]), (4, "not-sent"))
        self.assertEqual(self.gaps(end)["not-sent"], ["create /a:reply lost"])
        self.assertIn("killed", self.gaps(end)["not-chosen"])

    @harness.slow
    def test_strict_excuses_no_error(self):
        self.assertEqual(self.rows('"$0" create /a')[1]["create /a:reply lost"]["result"], "reported")
        status, rows, _ = self.rows('"$0" create /a', "--strict")
        self.assertEqual((status, rows["create /a:reply lost"]["cause"]["key"]), (1, "not-caught"))
        self.assertIn("--strict", rows["create /a:reply lost"]["again"])

    def test_colours_do_not_hide_an_error(self):
        error = r"\033[31m____ test_a ____\033[0m\n\033[31mE   kazoo.exceptions.ConnectionLoss\033[0m\n1 failed\n"
        _, rows, _ = self.rows(f'"$0" create /a 2>/dev/null || {{ printf "{error}"; exit 1; }}')
        self.assertEqual(rows["create /a:reply lost"]["result"], "reported")

    @harness.slow
    def test_a_value_that_depends_on_the_time(self):
        """The clock is a file that appears with the first fault, so the first three runs have the same time."""
        later = os.path.join(self.folder, "later")
        status, rows, end = self.rows(f'[ -z "$PSEUDO_CLUSTER_FAULT" ] || echo 1 >{later}; ensure /t; zk set /t "$(cat {later} || echo 0)"')
        self.assertEqual((status, self.findings(rows), self.gaps(end)["unsteady"]), (0, [], ["/t"]))

    @harness.slow
    def test_a_time_that_only_a_fault_leaves(self):
        status, _, end = self.rows('ensure /t; zk set /t "0${PSEUDO_CLUSTER_FAULT:+$(date +%s)}"', "--requests", "set *")
        self.assertEqual((status, self.gaps(end)["time"]), (0, ["/t"]))

    @harness.slow
    def test_an_acl_is_compared(self):
        status, rows, _ = self.rows('ensure /a; "$0" setAcl /a world:anyone:r || true', "--faults", "request-lost", "--requests", "setAcl *")
        self.assertEqual(status, 1, rows)
        self.assertIn("ACL", rows["setAcl /a:request lost"]["text"])

    @harness.slow
    def test_a_znode_that_may_differ(self):
        script = 'ensure /epoch; zk set /epoch "1${PSEUDO_CLUSTER_FAULT:+1}"'
        status, rows, _ = self.rows(script, "--requests", "set *")
        self.assertEqual(status, 1)
        self.assertIn("--ignore /epoch", rows["set /epoch:reply lost"]["text"])
        self.assertEqual(self.rows(script, "--requests", "set *", "--ignore", "/ep*")[0], 0)

    @harness.slow
    def test_a_path_inside_of_a_multi(self):
        status, rows, _ = self.results("""
            import os
            from kazoo.client import KazooClient
            zk = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
            zk.start()
            zk.create("/epoch")
            both = zk.transaction()
            both.check("/epoch", 0)
            both.create("/orders")
            both.create("/orders/1")
            both.commit()
            """, "--faults", "reply-lost", "--requests", "/orders/*")
        self.assertEqual((status, {name: row["result"] for name, row in rows.items()}), (4, {"multi /orders:reply lost": "reported"}))


class Plan(Case):
    @harness.slow
    def test_many_faults_in_one_run(self):
        script = "for name in a b c d e; do ensure /$name; done"
        status, _, end = self.rows(script)
        self.assertEqual((status, end["handled"], end["runs"]), (0, 5, 1))
        self.assertEqual(self.rows(script, "--separately")[2]["runs"], 5)

    @harness.slow
    def test_a_combined_run_is_split(self):
        """The second job is noticed only at the end."""
        status, rows, end = self.rows("ensure /a; zk create -s /job; for name in b c d; do ensure /$name; done")
        self.assertEqual((status, self.findings(rows), end["handled"]), (1, ["create /job#:reply lost"], 4))

    @harness.slow
    def test_a_fault_that_an_earlier_one_has_disarmed(self):
        """After the lost reply for /a, the script does not create /a/b, so its first `create /a/b/c` fails, and can be repeated safely."""
        script = 'if "$0" create /a; then ensure /a/b; fi; "$0" create /a/b/c || { ensure /a/b; "$0" create /a/b/c; }; ensure /d; ensure /e'
        status, rows, _ = self.rows(script)
        self.assertEqual((status, self.findings(rows)), (1, ["create /a/b/c:reply lost"]))

    @harness.slow
    def test_a_fault_that_hits_a_write_of_the_recovery(self):
        """After the lost reply of its create, the script sends a `set` before the one that the plan means."""
        script = """
            "$0" create /n 0 || zk set /n 0
            add() { "$0" set /n $(($(zk get /n) + 1)); }
            add || add
            ensure /b; ensure /c"""
        self.assertEqual(self.findings(self.rows(script)[1]), ["set /n:reply lost"])

    @harness.slow
    def test_a_failure_that_no_part_repeats(self):
        script, once = "for name in a b c d; do ensure /$name; done; ", os.path.join(self.folder, "once")
        status, rows, _ = self.rows(script + f'[ -z "$PSEUDO_CLUSTER_FAULT" ] || ! mkdir {once}')
        self.assertEqual((status, self.findings(rows), rows["create /d:reply lost"]["failures"]), (1, ["create /d:reply lost"], 1))
        status, _, end = self.rows(script + '[ $(echo "$PSEUDO_CLUSTER_FAULT" | wc -l) -lt 4 ]')
        self.assertEqual((status, len(self.gaps(end)["only-combined"])), (0, 1))

    @harness.slow
    def test_a_defect_that_needs_several_faults(self):
        """The script has two retries for all its requests, and then drops a write without a word."""
        script = """
            left=2
            for name in a b c d e f g h; do
                "$0" create /$name || { left=$((left - 1)); [ $left -lt 0 ] || "$0" create /$name; }
            done
            "$0" ls /"""
        options = "--faults", "request-lost", "--requests", "create *"
        for jobs in "1", "8":  # the number of jobs changes how a run is split
            status, rows, end = self.rows(script, *options, "--jobs", jobs)
            self.assertEqual((status, self.findings(rows)), (1, ["create /h:request lost"]))
            self.assertNotIn("only-combined", self.gaps(end))
        row = rows["create /h:request lost"]
        self.assertEqual((row["result"], row["failures"], row["runs"]), ("wrong data", 2, 2))
        self.assertIn('"create /a"', row["text"])
        again = shlex.split(row["again"].partition(" -- ")[0])[2:]
        self.assertEqual((again.count("--with"), self.shell(script, *again)[0]), (7, 1))
        self.assertEqual(self.shell(script, "--only", "create /h:request lost", "--with", "create /a")[0], 0)
        status, _, end = self.rows(script, "--only", "create /h:request lost", "--with", "create /never")
        self.assertEqual((status, self.gaps(end)["not-sent"]), (4, ["create /never:request lost"]))

    @harness.slow
    def test_a_crash_that_needs_several_faults(self):
        script = """
            for name in a b c d; do ensure /$name 2>/dev/null; done
            [ $(echo "$PSEUDO_CLUSTER_FAULT" | wc -l) -lt 4 ] || { printf "Traceback (most recent call last):\\n%s\\n"; exit 1; }"""
        self.assertEqual(self.findings(self.rows(script.replace("%s", "KeyError: 4"))[1]), ["create /d:reply lost"])
        assertion = script.replace("%s", "AssertionError: late")
        self.assertEqual((self.rows(assertion)[0], self.rows(assertion, "--strict")[0]), (0, 1))

    @harness.slow
    def test_quick_and_shards(self):
        script = "ensure /a; ensure /job-1; ensure /job-2"
        _, rows, end = self.rows(script, "--quick")
        self.assertEqual((list(rows), self.gaps(end)["same-kind"]), (["create /a:reply lost", "create /job-1:reply lost"], ["create /job-2"]))
        shards = [self.rows(script, "--shard", f"{part}/2") for part in (1, 2)]
        self.assertEqual([status for status, _, _ in shards], [0, 0])
        self.assertEqual(sorted(name for _, rows, _ in shards for name in rows), [f"create /{name}:reply lost" for name in ("a", "job-1", "job-2")])

    @harness.slow
    def test_quick_tries_the_read_of_a_loop_over_children(self):
        _, rows, end = self.results("""
            import os
            from kazoo.client import KazooClient
            client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
            client.start()
            for n in 1, 2, 3:
                client.retry(client.ensure_path, f"/job-{n}")
            client.retry(client.get, "/job-1")
            client.retry(client.get, "/job-2")
            client.retry(client.get_children, "/")
            client.retry(client.get, "/job-3")
            client.stop()
            """, "--quick", "--faults", "request-lost")
        self.assertEqual(sorted(name for name in rows if name.startswith("get ")), ["get /job-1:request lost", "get /job-3:request lost"])
        self.assertIn("get /job-2", self.gaps(end)["same-kind"])

    def test_wrong_options(self):
        for options in (("--shard", "0/2"), ("--shard", "3/2"), ("--shard", "2"), ("--ignore", "epoch"), ("--junit", "/dev/null/a.xml"),
                        ("--with", "set /a"), ("--only", "set /b:killed", "--with", "set /a"),
                        ("--only", "set /b:reply lost", *["--with", "set /a"] * 32)):
            self.assertEqual(self.shell("true", *options)[0], 2, options)


class InCi(Case):
    @harness.slow
    def test_one_defect_is_one_entry_and_one_line(self):
        script, known = "zk create /job-1; zk create /job-2", os.path.join(self.folder, "known")
        written, junit = os.path.join(self.folder, "a", "known"), os.path.join(self.folder, "b", "c", "zk.xml")
        status, out, err = self.shell(script, "--write-known", written, "--junit", junit)
        self.assertEqual((status, out.count("again: "), xml.parse(junit).find("testsuite").get("failures")), (1, 1, "2"), out + err)
        self.assertIn("    create /job-2, reply lost\n", out)
        self.assertLessEqual(max(len(line) for line in out.partition("again: ")[0].splitlines()), 80)
        with open(written) as f:
            self.assertEqual(len(f.readlines()), 1)
        self.assertEqual(self.rows(script, "--known", written)[2]["known"], 2)
        with open(known, "w") as f:
            f.write(out.splitlines()[2] + "  # the headline\nset /renamed*\n")
        status, _, err = self.shell(script, "--known", known)
        self.assertEqual(status, 0, err)
        self.assertIn("set /renamed*", err)

        # The file keeps its lines, accepts nothing, and gets no line twice.
        with open(written, "w") as f:
            f.write("# ticket 42\nset /visits, killed")
        for more, expected in (([], (1, 3)), ([], (1, 3)), (["--known", known], (0, 5)), (["--known", written], (0, 5))):
            status = self.shell(script, "--write-known", written, *more)[0]
            with open(written) as f:
                lines = f.read().splitlines()
            self.assertEqual((status, len(lines), lines[:2]), (*expected, ["# ticket 42", "set /visits, killed"]), lines)
        self.assertEqual(self.shell(script, "--write-known", junit)[0], 2)

    @harness.slow
    def test_a_known_file_with_a_byte_order_mark(self):
        known = os.path.join(self.folder, "known")
        for encoding in "utf-8-sig", "utf-16":
            with open(known, "w", encoding=encoding) as f:
                f.write("create /job*\r\n")
            status, out, err = self.shell("zk create /job", "--faults", "reply-lost", "--known", known, "--write-known", known)
            self.assertEqual(status, 0, out + err)
            with open(known, encoding="utf-8") as f:
                self.assertEqual(f.read().splitlines(), ["create /job*"])

    @harness.slow
    def test_one_error_without_a_mistake_and_with_two_paths_is_one_entry(self):
        script = 'for name in a b; do "$0" create /$name 2>/dev/null || { echo "error: cannot register /$name"; exit 1; }; done'
        status, out, _ = self.shell(script, "--faults", "reply-lost,request-lost", "--requests", "create *")
        self.assertEqual((status, out.count("again: "), out.count("Another cause")), (1, 1, 0), out)

    @harness.slow
    def test_one_mistake_with_two_checks_is_one_entry(self):
        _, _, end = self.results(explore_case.CLIENT + """
zk = connect()
def check(path):
    zk.create_async(path).wait(60)
    assert zk.retry(zk.exists, path), "missing"
check("/a")
check("/b")
""", "--faults", "request-lost", "--requests", "create *")
        self.assertEqual((end["findings"], end["defects"]), (2, 1))

    @harness.slow
    def test_one_rejected_write_with_two_errors_is_one_entry(self):
        script = """
            fail() { for i in 1 2 3; do "$0" create /a 2>/dev/null || true; done; echo "error: $1"; exit 1; }
            "$0" create /a 2>/dev/null || fail north
            "$0" create /b 2>/dev/null || fail south"""
        status, out, _ = self.shell(script)
        self.assertEqual((status, out.count("again: "), out.count("error: north"), out.count("error: south")), (1, 1, 1, 1), out)

    def test_a_message_below_its_exception_is_printed(self):
        error = r"org.opentest4j.AssertionFailedError: \n\nexpected: 2L\n but was: 3L\n\tat Counter.test(Counter.java:7)\n"
        _, rows, _ = self.rows(f'"$0" create /a 2>/dev/null || {{ printf "{error}"; exit 1; }}')
        self.assertEqual(rows["create /a:reply lost"]["text"].splitlines()[1].split()[1:], "expected: 2L but was: 3L".split())

    def test_run_prints_its_verdict(self):
        scenario, junit = os.path.join(self.folder, "faults.sh"), os.path.join(self.folder, "run.xml")
        with open(scenario, "w") as f:
            f.write("wait znode /b\ndrop-reply --path /b\n")
        # The command writes until the fault hits one of its requests.
        status, _, err = self.pc(None, "run", "-n", "1", "--faults", scenario, "--junit", junit, "--", "sh", "-c",
                                 '"$0" create /b; while "$0" set /b 1; do :; done; exit 1', program("zkcli"))
        failure = xml.parse(junit).find(".//failure").text
        self.assertEqual(status, 1, err)
        for text in (err, failure):
            self.assertIn("to fix: ", text)
