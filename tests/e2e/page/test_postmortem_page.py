"""Tests the report of `postmortem` in a browser. The scene is in page_outage.cjs."""
import glob
import os
import re

import browser
import harness

RECORDING = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "outages", "pause-leader")


def milliseconds(text: str) -> float:
    """Returns the sum of the durations in a text."""
    return sum(float(number) * (1 if unit == "ms" else 1000) for number, unit in re.findall(r"([\d.]+) (m?s)\b", text))


@harness.peers
class OutageReport(browser.Browser):
    def report(self, recording: str) -> None:
        path = os.path.join(self.folder, "report.html")
        self.ok(None, "postmortem", "--html", path, *sorted(glob.glob(os.path.join(glob.escape(os.path.dirname(RECORDING)), recording, "*.gz"))))
        self.address = "file://" + path

    def test_the_incidents_have_the_clock_and_the_outage_of_the_headline(self) -> None:
        self.report("kill-leader")
        seen = self.see("outageElsewhere")
        outages = [incident for incident in seen["incidents"] if incident["length"]]
        self.assertEqual(len(outages), 1, "the election with which the logs begin is no outage")
        self.assertIn(f"from {outages[0]['time'][-8:]}.", seen["headline"])
        self.assertAlmostEqual(milliseconds(outages[0]["phases"]), milliseconds(outages[0]["length"]), delta=100)
        self.assertEqual(sorted(re.search("leader|follower", server)[0] for server in seen["servers"]), ["follower", "follower", "leader"], seen)

    def test_a_report_without_an_outage_has_the_conclusions_of_the_text(self) -> None:
        self.report("disk-slow")
        self.check_recorded("no-outage", [line for line in self.see("verdictText")["lines"] if line.startswith("The logs")])

    def test_the_report_has_a_timeline_for_each_log_and_a_click_shows_the_lines(self):
        path = os.path.join(self.folder, "report.html")
        self.ok(None, "postmortem", "--html", path, *sorted(glob.glob(os.path.join(glob.escape(RECORDING), "*.gz"))))
        self.address = "file://" + path
        seen = self.see("outage", "frozen")
        self.assertIn("10.5 s", seen["headline"])
        self.assertEqual(seen["timelines"], ["ensemble", "zoo1", "zoo2", "zoo3", "client 1"])
        self.assertTrue(seen["hiddenAtFirst"])
        self.assertTrue([line for line in seen["claimed"] if "SocketTimeoutException" in line], seen)
        self.assertEqual(seen["marked"], seen["claimed"])
        self.assertEqual(sum("lost its connection to the leader" in meaning for meaning in seen["meanings"]), 1)

    def test_an_upper_bound_is_not_drawn_as_a_measured_outage_and_several_days_have_dates(self):
        start = "2026-03-0%d 10:00:00,000 INFO Reading configuration from: zoo.cfg\n2026-03-0%d 10:00:00,500 WARN running in standalone mode\n"
        restart = os.path.join(self.folder, "restart.log")
        with open(restart, "w", encoding="utf-8") as f:
            f.write(start % (1, 1) + "2026-03-04 09:59:50,000 INFO Processing ruok command\n" + start % (4, 4))
        seen = []
        for name, logs in (("measured", sorted(glob.glob(os.path.join(glob.escape(RECORDING), "*.gz")))), ("bound", [restart])):
            path = os.path.join(self.folder, name + ".html")
            self.ok(None, "postmortem", "--report", path, *logs)
            self.address = "file://" + path
            seen.append(self.see("outageMark"))
        self.assertEqual([(one["label"], one["border"], "03-04" in one["axis"][0]) for one in seen],
                         [("outage", "solid", False), ("outage (at most)", "dashed", True)])
