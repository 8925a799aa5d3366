"""Tests the page of `ui` in a real browser: Debian's chromium, controlled by playwright-core. Exits with 77 if they are missing."""
import json
import os
import pty
import re
import subprocess

import harness
import kerberos_setup
from ensemble import DEADLINE, program, wait_for
from browser import Browser


@harness.peers
class Page(Browser):
    def test_a_leader_is_killed_by_a_click_and_the_new_one_is_seen(self):
        folder = self.page(3)
        old = self.leader(folder)["id"]
        seen = self.see("kill", old)
        new = self.leader(folder)["id"]
        self.assertNotEqual(new, old)
        self.assertEqual(seen["leader"], new)
        self.assertLessEqual(seen["below"], 0, "the result is not in view")
        self.assertRegex(seen["command"], rf"pseudo-cluster'? -C \S+ kill {old}$")
        self.assertRegex(seen["incident"], rf"zoo{old} \(leader\) .*SIGKILL")

    def test_the_first_minute_of_a_newcomer(self):
        folder = self.page(3)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        seen = self.see("minute", hex(zk.client_id[0]))
        self.assertIn("kill leader", seen["actions"])
        self.assertIn("process %d" % os.getpid(), seen["session"])
        self.assertLess(seen["tabs"], 5, "presses of Tab to the first server")
        killed = next(i for i in self.objects(folder, "timeline", "--last", "9") if i["kind"] == "kill")
        self.assertEqual(seen["captions"][-1], killed["says"][0])
        self.assertEqual(len(seen["captions"]), len(set(seen["captions"])), "a step without an event")
        self.assertEqual(seen["back"], seen["captions"][-2])
        self.assertRegex(seen["figures"], r"\b1\b.*\b3\b.*\b2\b")
        self.assertRegex(seen["title"], "^No writes")

    def test_the_page_tells_what_became_of_a_write(self):
        """Only the isolated leader had it. The replay shows it as not committed."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "400ms")
        self.open(folder)
        seen = self.see("lostWrite", self.folder, program("zkcli"), program("pseudo-cluster"), "-C", folder)
        self.assertEqual(seen["boxes"], 1)
        self.assertRegex(seen["text"], r"/orders/lost .*discarded")

    def test_everything_fits_on_small_screens(self):
        self.page(3)
        seen = self.see("places")
        self.assertAlmostEqual(seen["wide"]["header"]["left"], seen["wide"]["title"]["left"], delta=2)
        self.assertLessEqual(seen["audience"]["caption"]["bottom"], seen["audience"]["command"]["top"])
        self.assertGreater(seen["audience"]["panel"]["width"], 300)
        self.assertLessEqual(seen["replay"]["caption"]["bottom"], 720)
        self.assertGreater(seen["phone"]["slider"]["width"], 250)
        self.assertLess(seen["landscape"]["button"]["bottom"], 390)

    def test_buttons_can_be_clicked_while_clients_write(self):
        self.page(3)
        seen = self.see("underLoad")
        self.assertTrue(seen["kept"], "the buttons were replaced")
        self.assertEqual(seen["views"], [True, True], "actions or status are not in view")

    def test_lessons_have_an_ensemble_of_their_own(self):
        folder = self.page(3)
        before = self.status(folder)
        seen = self.see("learn")
        self.assertEqual(seen["results"], [{"alerts": 0, "decides": 0, "right": 0}, {"alerts": 0, "decides": 1, "right": 1}])
        self.assertFalse(seen["faults"])
        self.assertEqual(seen["titles"], ["Lessons – pseudo-cluster", "pseudo-cluster Lessons"])
        self.assertEqual([s["pid"] for s in self.status(folder)["servers"]], [s["pid"] for s in before["servers"]])
        wait_for("the ensemble of the lessons to be deleted",
                 lambda: not [name for name in os.listdir(self.folder) if name.startswith("pseudo-cluster-")])
        self.assertEqual(self.pc(folder, "learn", "1", "--part", "act")[0], 4)

    def test_a_past_incident_plays_again(self):
        folder = self.page(3)
        old = self.leader(folder)["id"]
        self.ok(folder, "kill", "leader")
        seen = self.see("replay")
        self.assertEqual(seen["first"], old)
        self.assertTrue(seen["leaderless"])
        self.assertEqual(seen["last"], self.leader(folder)["id"])

    def test_the_chart_of_clients_shows_a_fault_and_its_outages(self):
        """The live chart and that of the report have the same cause and the same outages as the incident."""
        folder = self.page(3)
        seen = self.see("traffic", program("pseudo-cluster"), "-C", folder)
        incident = self.objects(folder, "timeline", "--last", "1")[0]
        self.assertEqual(seen["faults"][-1], incident["what"])
        self.assertEqual((len(seen["outages"]), seen["bands"]), (1, 1))
        ms = incident["outage_us"] / 1000
        self.assertAlmostEqual(float(seen["outages"][0].replace(" ms", "")), ms, delta=0.51)
        self.assertRegex(seen["failed"][0], r"^Session expired [1-9]")
        path = os.path.join(self.folder, "clients.html")
        self.ok(folder, "timeline", "--html", path)
        self.address = "file://" + path
        recorded = self.see("chart")
        self.assertEqual({k: recorded[k] for k in ("outages", "failed", "bands")}, {k: seen[k] for k in ("outages", "failed", "bands")})
        self.assertIn(incident["what"], recorded["faults"])
        self.assertEqual(recorded["waits"][0], seen["waits"][0])
        self.assertEqual({k: seen["reloaded"][k] for k in ("outages", "failed", "bands", "causes", "waits")},
                         {k: seen[k] for k in ("outages", "failed", "bands", "causes", "waits")})

    @harness.nightly
    def test_the_page_and_the_commands_name_the_same_cause(self):
        """In each picture of docs/pictures/make."""
        folder = self.cluster()
        self.ok(folder, "up", "5", "--set", "syncLimit=200")  # the leader does not step down during the partition
        self.open(folder)
        told = self.see("clients", self.folder, 700, 1000, program("pseudo-cluster"), "-C", folder)["told"]
        causes = {"leader-killed": "there is no leader", "partition": "the leader has no quorum", "full-disk": "too few voters can write to their disks"}
        self.assertEqual({name: seen["cause"] for name, seen in told.items()}, {"steady-load": None, **causes, "recovery": None})
        for name, seen in told.items():
            self.assertEqual(seen["differences"], [], name)
            self.assertEqual(seen["status"] == "None.", not seen["cause"], name)
        self.assertEqual((told["steady-load"]["outages"], len(told["recovery"]["outages"])), ([], 3))

    def test_the_status_is_current_while_there_are_many_events(self):
        folder = self.page(3)
        self.assertTrue(self.see("often", program("pseudo-cluster"), "-C", folder)["named"])

    def test_a_machine_that_slept(self):
        """Whatever happens after the sleep is explained by it, and neither the chart nor the log has an outage as long as the sleep."""
        sleep_s = 8
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "200ms")
        self.open(folder)
        seen = self.see("sleep", self.status(folder)["supervisor"], 1000 * sleep_s)
        self.assertGreater(seen["gap"], 0.1)
        self.assertEqual((seen["leader"], "not running" in seen["status"]), (self.leader(folder)["id"], False))
        for length in seen["outages"] + seen["waits"]:
            number, unit = length.split()[:2]
            self.assertLess(float(number) / (1000 if unit == "ms" else 1), sleep_s / 2, seen)
        boot, *incidents = self.objects(folder, "timeline", "--last", "100")
        self.assertEqual([i["kind"] for i in incidents], ["sleep"])
        slept = next(f for f in incidents[0]["facts"] if f["fact"] == "slept")
        self.assertAlmostEqual(slept["lasted_us"] / 1e6, sleep_s, delta=3)
        self.assertLess(sum(o["lasted_us"] for o in incidents[0]["outages"]), sleep_s * 1e6 / 2)

    def test_a_report_needs_no_network(self):
        folder = self.up(3, name="<img src=x onerror=document.title='harmed'>")
        old = self.leader(folder)["id"]
        self.ok(folder, "kill", "leader")
        path = os.path.join(self.folder, "report.html")
        self.ok(folder, "timeline", "--html", path)
        self.address = "file://" + path
        seen = self.see("report")
        self.assertIn(os.path.basename(folder), seen["name"])
        self.assertEqual((seen["images"], seen["requests"], "harmed" in seen["title"]), (0, 0, True))
        self.assertEqual(seen["incidents"], 2)
        self.assertEqual(seen["lanes"], ["zoo1", "zoo2", "zoo3", "no writes"])
        self.assertTrue([mark for mark in seen["marks"] if re.match(rf"\+0\.000 ms  zoo{old} .*SIGKILL", mark)], seen["marks"])
        self.assertRegex(seen["log"], rf"zoo{old}\s.*SIGKILL")
        self.assertEqual((seen["first"], seen["last"]), (old, self.leader(folder)["id"]))
        self.assertEqual(len(set(seen["grounds"])), 2)

    def test_the_report_of_a_test_opens_at_its_result(self):
        path = os.path.join(self.folder, "test.html")
        self.assertEqual(self.pc(None, "run", "--report", path, "--", "sh", "-c", "seq 99; exit 3")[0], 3)
        self.address = "file://" + path
        seen = self.see("opened")
        self.assertEqual(seen["scrolled"], 0)
        self.assertIn("exit code 3", seen["heading"])

    def test_by_keyboard_a_link_is_cut_and_healed(self):
        folder = self.page(3)
        self.see("cut")
        self.assertEqual(self.status(folder)["broken"], [])
        self.assertIn("partition", self.ok(folder, "timeline", "--json"))

    def test_the_actions_of_a_server_stay_as_the_user_has_left_them(self):
        folder = self.page(3)
        seen = self.see("groups", program("pseudo-cluster"), "-C", folder)
        self.assertIn("kill 3", seen["offered"])
        self.assertEqual((seen["isOpen"], "heal 3" in seen["offered"]), (True, False))

    def test_znodes_at_a_past_zxid_are_text_whatever_they_say(self):
        folder = self.page(3)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        evil = "<img src=x onerror=document.title='harmed'>"
        zk.create("/" + evil.replace("/", ""), evil.encode())
        zk.create("/a", b"first")
        zk.create("/binary", b"\0\xff")
        zk.create("/zeros", b"\0\0\0")
        zk.set("/a", b"second")
        zk.get("/a", watch=print)
        seen = self.see("tree")
        self.assertEqual((seen["then"], seen["now"]), ("first", "second"))
        self.assertRegex(" ".join(seen["tags"]), r"\b1\b")
        self.assertIn(evil, seen["text"])
        self.assertIn("2 bytes: 00 ff", seen["text"])
        self.assertIn("3 bytes: 00 00 00", seen["text"])
        self.assertEqual((seen["images"], "harmed" in seen["title"]), (0, False))

    def test_znodes_are_searched_and_loaded_while_scrolling(self):
        folder = self.page(1)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        zk.create("/many")
        for made in [zk.create_async("/many/n%04d" % i) for i in range(2300)]:
            made.get(DEADLINE)
        seen = self.see("search", "/many/n2299", "N1234")
        self.assertLessEqual(seen["first"], 1001)
        self.assertEqual(seen["found"], ["/many/n1234"])
        self.assertEqual(seen["none"], 0)

    def test_large_text_for_an_audience(self):
        folder = self.page(3)
        seen = self.see("present", program("pseudo-cluster"), "-C", folder, "kill", "leader")
        self.assertEqual(seen["ran"], "$ pseudo-cluster kill leader")
        self.assertGreater(seen["larger"], 1.4)
        self.assertEqual(seen["below"], 0)
        self.assertEqual(seen["panels"], 0)

    def test_an_audience_sees_the_chart_beside_the_servers(self):
        self.page(3)
        servers, chart = self.see("presentTraffic", 1280, 800)["places"]
        self.assertLess(servers["right"], chart["left"])
        self.assertLess(max(servers["bottom"], chart["bottom"]), 800)

    def test_labels_of_thirty_servers_do_not_overlap(self):
        self.page(1)
        sizes = [(30, 1280, 800), (30, 390, 844), (9, 1280, 800), (5, 390, 844), (3, 1280, 800), (3, 1280, 800, True), (4, 1280, 800, True), (5, 1240, 900, True)]
        for size, seen in zip(sizes, self.see("labels", json.dumps(sizes))["seen"], strict=False):
            for view in seen:
                self.assertEqual(view, {"overlapping": [], "outside": [], "crashes": size[0], "covered": [], "crossing": 0}, size)

    def test_the_legend_of_the_chart_has_different_colours(self):
        self.page(1)
        colours = self.see("colours")["colours"]
        self.assertEqual((len(colours), len(set(colours))), (10, 10), colours)

    def test_on_a_phone_the_picture_stays_in_view(self):
        folder = self.page(3)
        seen = self.see("phone", 390, 844)
        self.assertGreaterEqual(seen["top"], 0)
        self.assertLessEqual(seen["bottom"], seen["sheet"])
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving", "paused"})

    def test_the_browser_gets_a_file_outside_of_hidden_folders(self):
        folder = self.up(1, name=".hidden")
        home, opened = os.path.join(self.folder, "home"), os.path.join(self.folder, "opened")
        os.makedirs(os.path.join(home, "bin"))
        with open(os.path.join(home, "bin", "xdg-open"), "w", opener=lambda path, flags: os.open(path, flags, 0o755)) as f:
            f.write("#!/bin/sh\nprintf %s \"$1\" >\"$OPENED.part\" && mv \"$OPENED.part\" \"$OPENED\"\n")
        env = dict(self.env, HOME=home, DISPLAY=":0", OPENED=opened, PATH=os.path.join(home, "bin") + ":" + os.environ["PATH"])
        ends = pty.openpty()
        for end in ends:
            self.addCleanup(os.close, end)
        subprocess.run([program("pseudo-cluster"), "-C", folder, "ui"], env=env, stdin=subprocess.DEVNULL, stdout=ends[1], check=True, timeout=DEADLINE)
        wait_for("the program that opens files", lambda: os.path.exists(opened))
        with open(opened) as f:
            path = f.read()
        self.assertEqual((os.path.dirname(path), os.stat(path).st_mode & 0o777), (home, 0o600))
        self.address = "file://" + path
        self.see("labels", "[]")
        self.assertFalse(os.path.exists(path), "the file remains after the page was opened")

    def test_a_tab_reconnects_after_down_and_up(self):
        folder = self.page(3)
        seen = self.see("again", program("pseudo-cluster"), "-C", folder)
        self.assertRegex(seen["told"], r"pseudo-cluster'? -C \S+ up$")
        self.assertEqual(seen["before"], self.address)
        self.assertEqual(seen["after"], self.ok(folder, "ui", "--no-browser").strip())

    def test_an_open_tab_shows_added_and_removed_servers(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--reconfig")
        self.open(folder)
        self.assertEqual(self.see("members", program("pseudo-cluster"), "-C", folder)["seen"], [[1, 2, 3, 4], [2, 3, 4]])

    def test_a_session_is_expired_by_a_click(self):
        folder = self.page(3)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        zk.create("/mine", ephemeral=True)
        mine = hex(zk.client_id[0])
        seen = self.see("expire", mine)
        self.assertRegex(seen["told"], r"\bzoo[123]\b")
        facts = self.objects(folder, "timeline", "--last", "1")[0]["facts"]
        self.assertIn(mine, [f["session"] for f in facts if f["fact"] == "session-expired"])

    def test_a_servers_clients_feel_a_click(self):
        folder = self.page(3)
        follower = next(s["id"] for s in self.servers(folder).values() if s["role"] == "follower")
        self.see("slowClients", follower)
        self.assertEqual([(f["verb"], f["servers"]) for f in self.status(folder)["broken"]], [("slow-clients", [follower])])
        self.assertTrue(self.servers(folder)["zoo%d" % follower]["faults"]["clients"]["silent"])

    def test_a_certificate_is_revoked_by_a_click(self):
        folder = self.cluster()
        self.ok(folder, "up", "1", "--tls")
        self.open(folder)
        self.see("revoke", 1)
        self.assertEqual(self.servers(folder)["zoo1"]["faults"], {"certificate": "revoked"})

    def test_the_kdc_is_stopped_and_healed_by_a_click(self):
        kerberos_setup.need_kdc(self)
        folder = self.cluster()
        self.ok(folder, "up", "1", "--kerberos")
        self.open(folder)
        self.see("kerberos", 1)
        self.assertIn("sasl: " + kerberos_setup.CLIENT, self.ok(folder, "cli", "whoami"))

    def test_somebody_elses_ensemble_is_only_looked_at(self):
        connect = self.status(self.up(3))["connect"]
        folder = self.cluster("attached")
        self.ok(folder, "attach", connect)
        self.address = self.ok(folder, "ui").strip()
        seen = self.see("look")
        self.assertEqual(seen["buttons"], 0)
        self.assertTrue(seen["told"])

    def test_the_page_of_an_attached_ensemble_writes_nothing_without_a_click(self):
        """The source gets the transactions of four other clients, and those of one session that reads the znodes after a click."""
        source = self.up(3)
        before = int(self.leader(source)["zxid"], 16)
        folder = self.cluster("attached")
        self.ok(folder, "attach", self.status(source)["connect"])
        self.open(folder)
        seen = self.see("attached", program("pseudo-cluster"), "-C", source, "cli")
        log = self.objects(source, "log", "--since", hex(before))
        kinds = [entry["type"] for entry in log if int(entry["zxid"], 16) > before]
        self.assertEqual({kind: kinds.count(kind) for kind in set(kinds)}, {"createSession": 5, "create2": 4, "closeSession": 5})
        self.assertIn("two transactions", seen["told"])
        self.assertEqual(seen["before"], "")
        self.assertIn("/two", seen["after"])
        self.assertFalse(seen["traffic"], "the button for clients that write")

    def test_a_second_click_injects_no_other_fault(self):
        folder = self.page(3)
        server = next(s["id"] for s in self.servers(folder).values() if s["role"] == "follower")
        actions = [f"{verb} {server}{how}" for verb, how in (("stop", ""), ("pause", ""), ("disk", " full"), ("kill", ""))]
        seen = self.see("twice", server, *actions)
        self.assertTrue(seen["moved"], "no other button was under the pointer")
        self.assertEqual([words for words in seen["sent"] if not re.match("heal|restart|resume", words)], actions)

    def test_the_page_asks_before_data_are_deleted(self):
        folder = self.page(3)
        server = next(s["id"] for s in self.servers(folder).values() if s["role"] == "follower")
        seen = self.see("deletes", server)
        self.assertIn("lose-data %d" % server, seen["question"])
        self.assertEqual((seen["before"], seen["sent"]), ([], ["lose-data %d" % server]))

    def test_any_number_of_tabs(self):
        self.page(3)
        self.assertEqual(self.see("tabs", 7)["tabs"], 6)

    def test_clicks_that_wait_hold_up_no_other(self):
        folder = self.page(3)
        self.see("busy")
        self.assertEqual(self.servers(folder)["zoo3"]["faults"]["disk"], "slow")

    def test_after_down(self):
        folder = self.page(3)
        seen = self.see("down", program("pseudo-cluster"), "-C", folder, "down")
        self.assertEqual({s.partition(": ")[2] for s in seen["servers"]}, {"down"})
        self.assertRegex(seen["figures"], r"^0 of 3")
        self.assertNotIn("fetch", seen["incidents"])
