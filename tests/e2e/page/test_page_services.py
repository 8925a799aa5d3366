"""Tests the services of `spawn` on the page and in the reports. The scenes are in page_services.cjs."""
import json
import os
import re
import sys
import urllib.parse

import browser
import harness
import needs
import recorded
import sample_service
import ui_case
from ensemble import program, wait_for

MARKUP = "</script><img src=x><marquee>`text`</marquee>"
# It prints its argument in red, and exits with 3 after SIGUSR1.
WORKER = ["sh", "-c", r'trap "exit 3" USR1; printf "\033[31m%s\033[0m\n" "$0"; while :; do sleep 0.1; done', MARKUP]


class Spawning:
    def spawn(self, folder):
        """Starts the service `worker`, and returns its row of the status when it handles SIGUSR1."""
        self.ok(folder, "spawn", "worker", "--lazy", "--", *WORKER)
        wait_for("the output of the service", lambda: "marquee" in self.ok(folder, "logs", "service:worker"))
        return self.status(folder)["services"][0]


class Requests(Spawning, ui_case.Case):
    def post(self, path, body):
        return self.ask(path, "POST", json.dumps(body), Origin="http://" + self.host, Content_Type="application/json")

    def test_no_request_starts_a_command(self):
        folder = self.page()
        worker = self.spawn(folder)
        proof = os.path.join(self.folder, "started")
        command = ["touch", proof]
        line = " ".join(command)

        # Each command of the program gets the command line as its operands, and no other service can be the result.
        for name in [entry["name"] for entry in self.objects(None, "help")] + ["keep"]:
            for words in (f"{name} other -- {line}", f"{name} service:worker -- {line}", f"{name} 1s spawn other -- {line}"):
                status, _, text = self.do({"words": words})
                self.assertTrue(status == 400 or json.loads(text)["exit"] != 0, words)
        for query in ({"of": "spawn"}, {"of": "logs", "target": f"service:worker; {line}"}, {"of": "logs", "target": "--follow"}):
            self.assertEqual(self.ask("read?" + urllib.parse.urlencode(query))[0], 400, query)
        self.assertEqual(self.post("follow", {"words": ["spawn", "other", "--", *command]})[0], 400)
        self.assertEqual(self.post("traffic", {"start": "rate=1 -- " + line})[0], 400)
        self.assertEqual(self.post("learn", {"lesson": 1, "part": line})[0], 400)
        self.assertEqual(self.do({"cmd": "keep", "name": "other", "command": command})[0], 400)
        self.assertNotEqual(json.loads(self.do({"words": "start service:other"})[2])["exit"], 0)

        for words in (f"expire service:worker -C {self.folder}", "expire service:worker --name other", f"expire service:worker -- {line}"):
            self.assertEqual(self.do({"words": words})[0], 400, words)

        # A restart runs the command of `spawn` again, and ignores further fields.
        answer = self.do({"words": "restart service:worker", "command": command, "argv": command})
        self.assertEqual(json.loads(answer[2])["exit"], 0)
        wait_for("the second start", lambda: self.ask("read?of=logs&target=service:worker")[2].count("<marquee>") == 2)
        restarted, = self.status(folder)["services"]
        self.assertEqual((restarted["name"], restarted["state"]), ("worker", "running"))
        self.assertNotEqual(restarted["pid"], worker["pid"])
        self.assertFalse(os.path.exists(proof))


@harness.peers
class Services(Spawning, browser.Browser):
    def test_the_buttons_signal_a_service_and_its_output_stays_text(self):
        folder = self.page(3)
        self.assertFalse(self.see("hasServices")["isShown"])
        worker = self.spawn(folder)
        seen = self.see("serviceButtons")
        self.assertEqual((seen["row"].split(), seen["hidden"]), (["worker", "running", "pid", str(worker["pid"])], []))
        self.assertEqual((seen["output"], seen["markup"]), (MARKUP, 0))

        paused, running = (["Kill", "Stop", "Restart", label, "Expire session"] for label in ("Resume", "Pause"))
        self.assertEqual(seen["buttons"], [paused, running, ["Start"], running])
        self.assertEqual(seen["strip"][2:5], ["#3 pause service:worker", "#4 resume service:worker", "#5 kill service:worker"])
        self.assertRegex(seen["strip"][5], "start.*worker|worker.*start")

        last = self.see("serviceFor", program("pseudo-cluster"), "-C", folder, "pause", "--for", "100ms", "service:worker")["last"]
        self.assertEqual(last, "#7–8 pause --for 100ms service:worker")

    def test_a_crash_is_on_the_top_card_and_in_the_report(self):
        folder = self.page(3)
        worker = self.spawn(folder)
        self.ok(folder, "kill", "leader")
        seen = self.see("serviceCrash", worker["pid"])
        self.assertRegex(seen["card"], "(?si)kill leader.*" + re.escape(recorded.crash_of("worker")))
        self.assertIn(MARKUP, seen["card"])
        self.assertEqual((seen["row"].split(), seen["markup"]), (["worker", "crashed", "(exit", "3)"], 0))
        self.assertEqual((seen["header"], seen["count"]), ("Writes available", "0 of 1 run, 1 crashed"))

        path = os.path.join(self.folder, "incidents.html")
        self.ok(folder, "timeline", "--html", path)
        self.address = "file://" + path
        self.check_report()

    @needs.SOCK_DIAG.required
    def test_a_session_has_its_service_and_a_recovery_has_no_advice(self):
        folder = self.page(1)
        self.ok(folder, "spawn", "a", "--", sys.executable, "-B", sample_service.__file__, "a", "return")
        cards = self.see("serviceSession", program("pseudo-cluster"), "-C", folder)["cards"]
        self.assertEqual([card["remedies"] for card in cards], [0, 0], cards)

    def test_the_report_of_run_shows_a_crashed_service(self):
        path = os.path.join(self.folder, "report.html")
        script = '"$PSEUDO_CLUSTER" spawn worker --ready "znode /never" -- sh -c \'echo "$0"; exit 3\' "$0"'
        self.assertEqual(self.pc(None, "run", "--report", path, "--", "sh", "-c", script, MARKUP)[0], 1)
        self.address = "file://" + path
        self.check_report()

    def test_the_report_of_a_failed_test_shows_a_running_service(self):
        path = os.path.join(self.folder, "report.html")
        script = 'pseudo-cluster spawn worker --lazy -- "$@"; until pseudo-cluster logs service:worker | grep -q marquee; do :; done; false'
        self.assertEqual(self.pc(None, "run", "-n", "1", "--report", path, "--", "sh", "-c", script, "sh", *WORKER)[0], 1)
        self.address = "file://" + path
        seen = self.see("recordedTest")
        self.assertEqual((recorded.block_of("worker") in seen["text"], MARKUP in seen["text"], seen["markup"]), (True, True, 0), seen)

    def check_report(self):
        seen = self.see("recordedService")
        self.assertRegex(seen["text"], r"(?s)started, pid \d+.*exited with 3")
        self.assertIn(MARKUP, seen["text"])
        self.assertEqual(seen["markup"], 0)
