"""Tests in a browser what a speaker and the reader of a report do. The scenes are in page_reports.cjs."""
import os
import sys

import harness
import needs
import browser
import report_program
from ensemble import DEADLINE, program


@harness.peers
class Sharing(browser.Browser):
    @harness.nightly
    def test_a_speaker_repeats_an_election_twice_without_the_mouse(self):
        folder = self.page(5)
        seen = self.see("speaker", program("pseudo-cluster"), "-C", folder)
        killed = next(i for i in self.objects(folder, "timeline", "--last", "9") if i["kind"] == "kill")
        self.assertEqual([one["captions"][-1] for one in seen["rounds"]], [killed["says"][0]] * 2)
        self.assertEqual((seen["hidden"], seen["scrolled"]), ([], 0))
        self.assertLess(seen["chart"], 1280 / 3)
        states = seen["rounds"][0]["states"]
        leading = {state for state in states if f"zoo{killed['leader']} leads," in state}
        leaderless = {state for state in states if "no leader" in state}
        self.assertTrue(leading and leaderless, states)
        self.assertEqual(leading & leaderless, set(), "the header contradicts the diagram")

    def test_space_pauses_a_replay_and_the_keys_are_listed(self):
        self.ok(self.page(3), "kill", "leader")
        seen = self.see("keys")
        self.assertTrue(200 <= seen["before"] <= seen["paused"] < 1000, seen)
        self.assertEqual(seen["speeds"], ["0.25", "4"])
        self.assertRegex(seen["list"], r"Space\s+Pause")
        self.assertTrue(seen["replays"], "Esc has closed the replay with the list")
        self.assertLess(self.see("pace", 25)["length"], 75000, "milliseconds for an election of 25 servers")

    def test_the_saved_file_has_links_to_events_and_is_readable_on_a_phone(self):
        self.ok(self.page(3), "kill", "leader")
        path = os.path.join(self.folder, "saved.html")
        seen = self.see("share", path)
        self.assertIn("SIGKILL", seen["first"])
        self.assertRegex(seen["link"], r"#i2@\d+\.\d+ms(,\d+)?$")
        self.assertEqual(seen["opened"], seen["shown"])
        with open(path) as f:
            self.assertNotIn(self.token.strip("/"), f.read() + seen["origin"])
        self.address = "file://" + path
        seen = self.see("onPhone")
        self.assertGreaterEqual(seen["least"], 12)
        self.assertLessEqual(seen["width"], 390)
        self.assertIn("quorum-acked", seen["terms"])

    def test_no_button_moves_when_writes_become_unavailable(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--set", "syncLimit=100")  # the leader does not step down
        self.open(folder)
        seen = self.see("steady")
        self.assertEqual(seen["after"], seen["before"])

    def test_many_and_large_znodes_hold_up_nobody(self):
        zk = self.kazoo(self.status(self.page(1))["connect"], timeout=20.0)
        zk.create("/large", b"x" * 1000000)
        for made in [zk.create_async("/n%03d" % i) for i in range(200)]:
            made.get(DEADLINE)
        seen = self.see("large", "/large")
        self.assertEqual((seen["first"], seen["all"]), (10240, 1000000))
        self.assertLess(seen["tabs"], 10, "presses of Tab to the first action")


@harness.peers
class Verdicts(browser.Browser):
    def answer(self, scene="change"):
        """Returns what the page shows, after checking that its remedy is on the first screen, and that no text is cut or markup."""
        seen = self.see(scene)
        self.assertLess(seen["bottom"], 720)
        self.assertEqual((seen["cut"], seen["marked"]), ([], 0))
        return seen

    def report(self, verb, *words):
        path = os.path.join(self.folder, "report.html")
        status, _, err = self.pc(None, verb, "--report", path, *words)
        self.assertEqual(status, 1, err)
        self.address = "file://" + path
        return self.answer()

    def test_what_must_i_change_after_run_and_after_explore(self):
        pay = report_program.write_pay(self)
        for words in (("run", "--", *pay, program("pseudo-cluster"), "drop-reply"), ("explore", "--only", "set /visits:reply lost", "--", *pay)):
            with self.subTest(words[0]):
                seen = self.report(*words)
                self.assertIn("repeat", seen["remedy"].lower())
                self.assertRegex(seen["card"], r"(?s)4 instead of 3.*pay.py, line %d.*pseudo-cluster %s " % (report_program.PAY_LINE, words[0]))
                # Only `explore` has recorded a run without the fault.
                usual = ["set /visits = 1 ok"] if words[0] == "explore" else []
                self.assertIn([*usual, "set /visits = 1 ok reply lost"], seen["rows"])
                self.assertEqual("Without the" in seen["card"], bool(usual))

    def test_a_report_of_explore_with_a_finding_lists_the_faults_that_were_left_out(self) -> None:
        pay = report_program.write_pay(self)
        path = os.path.join(self.folder, "report.html")
        status, out, err = self.pc(None, "explore", "--report", path, "--faults", "reply lost", "--", *pay)
        self.assertEqual(status, 1, err)
        self.address = "file://" + path
        left_out, = (line for line in self.see("unchecked")["text"].splitlines() if "--faults" in line)
        self.assertIn(left_out, " ".join((out + err).split()))

    def test_a_drill_has_its_table_and_both_routines(self):
        path = os.path.join(self.folder, "report.html")
        program_text = "import os, signal, kazoo.client as k; c = k.KazooClient(os.environ['ZOOKEEPER_CONNECT'], 4); c.start(60)\n" \
                       "c.create('/<i>worker', ephemeral=True); signal.pause()"
        self.objects(None, "drill", "--only", "session-expired", "--within", "1s", "--report", path, "--", sys.executable, "-c", program_text, code=1)
        self.address = "file://" + path
        seen = self.see("drill")
        self.assertEqual((seen["rows"], seen["marked"]), (["session expired"], 0))
        self.assertEqual([["/<i>worker" in line for line in routine] for routine in seen["routines"]], [[False, True], [False]])

    def test_each_cell_of_torture_has_its_replay(self):
        path = os.path.join(self.folder, "report.html")
        self.ok(None, "torture", "--recovery", "--only", "SNAP kill history-stored sync-sent", "--report", path)
        self.address = "file://" + path
        seen = self.see("recoveryCell", "SNAP leader sync-sent kill")
        self.assertEqual((seen["cells"], seen["columns"][1:], seen["replays"]), (2, ["SNAP"], True))
        self.assertIn("--only 'SNAP ", seen["opened"])
        self.assertIn("--only 'SNAP leader sync-sent kill'", seen["chosen"])
        self.assertEqual(seen["linked"], seen["chosen"])
        self.assertNotEqual(seen["linked"], seen["opened"])
        self.assertEqual((seen["keepsLink"], seen["reloaded"]), (True, seen["opened"]))
        self.assertIn("step sync-sent", seen["incidents"])
        self.assertNotIn("history-stored", seen["incidents"])

    def assert_excludes_traffic(self, load: str, *command: str) -> None:
        path = os.path.join(self.folder, "report.html")
        self.ok(None, "run", "--traffic", load, "--report", path, "--", *command)
        self.address = "file://" + path
        self.check_recorded("run-with-traffic", [line for line in self.see("verdictText")["lines"] if "SIGKILL" in line])

    def test_the_report_of_run_excludes_the_clients_of_traffic(self) -> None:
        self.assert_excludes_traffic("rate=200", program("pseudo-cluster"), "kill", "leader")

    @needs.SOCK_DIAG.required
    def test_it_excludes_them_before_their_first_request(self) -> None:
        script = '"$0" wait sessions zoo1 ">" 0 && "$0" kill leader && "$0" wait clients'
        self.assert_excludes_traffic("rate=1,sessions=50", "sh", "-c", script, program("pseudo-cluster"))

    def test_the_report_of_run_states_an_interrupted_write_once(self):
        program_text = "import os, subprocess, sys, kazoo.client as k; c = k.KazooClient(os.environ['ZOOKEEPER_CONNECT']); c.start(60)\n" \
                       "subprocess.run([sys.argv[1], 'kill', 'leader', '--at', 'quorum-acked'], check=True); c.create('/paid')"
        seen = self.report("run", "--", sys.executable, "-c", program_text, program("pseudo-cluster"))
        self.assertEqual(seen["card"].count("got ConnectionLoss"), 1, seen["card"])

    def test_a_late_write_has_its_commit_and_a_long_path_its_end(self):
        path = "/" + "<i>long" * 30 + "-end"
        program_text = "import os, kazoo.client as k; c = k.KazooClient(os.environ['ZOOKEEPER_CONNECT']); c.start(60); p = %r\n" \
                       "k.KazooRetry(max_tries=-1)(lambda: c.exists(p) or c.create(p))" % path
        rows = self.report("explore", "--only", "create %s:late write" % path, "--", sys.executable, "-c", program_text)["rows"]
        faulty = [row[1] for row in rows if "-end" in row[1] or "committed" in row[1]]
        self.assertEqual([text.split()[0] for text in faulty], ["exists", "create", "exists", "the", "create"], rows)

    def test_the_live_page_begins_with_a_verdict(self):
        folder = self.page(1)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        session = hex(zk.client_id[0])
        seen = self.answer("changeLive")
        self.assertIn(session, seen["card"])
        self.assertIn("new session", seen["remedy"])
        self.assertEqual(self.objects(folder, "timeline", "--last", "1")[0]["verdict"]["cause"], "lost-session")
