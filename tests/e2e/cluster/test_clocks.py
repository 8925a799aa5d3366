"""Tests ages, durations and the order of lines after a sleep of the machine and after a change of the local time."""
import os
import pathlib
import re
import subprocess
import time

import ensemble
import launcher_case
from ensemble import DEADLINE, program, wait_for

HOUR_S = 3600


class Sleep(launcher_case.Case):
    def test_an_age_includes_the_sleep(self):
        try:
            self.preload("long_sleep.so")
        except ensemble.NotAvailable as e:
            self.skipTest(str(e))
        has_slept = pathlib.Path(self.folder, "has-slept")
        self.env.update(HAS_SLEPT=str(has_slept), ASAN_OPTIONS="verify_asan_link_order=0")
        folder = self.up(3)
        self.ok(folder, "kill", "1,2")
        wait_for("the outage", lambda: self.status(folder)["stopped_us"])

        has_slept.touch()
        why, = self.objects(folder, "why")
        hours = [round(cause["ago_us"] / 1e6 / HOUR_S) for cause in why["causes"] if cause["cause"] == "killed"]
        self.assertEqual(hours, [14, 14])
        self.assertIn("unavailable for 14 h", self.pc(folder, "status")[1])

        self.ok(folder, "up")
        self.assertNotIn("stopped_slept_us", self.status(folder))
        self.assertNotIn("14 h", self.ok(folder, "why", "leader"))


class SummerTimeEnds(launcher_case.Case):
    """The local time goes back from 03:00 to 02:00. Each line has its position in the true order."""

    def merge(self, logs, *options):
        """logs: for each server, the minutes from 02:00 of summer time to its last line, and its lines."""
        folder = self.cluster()
        os.makedirs(os.path.join(folder, "logs"), exist_ok=True)
        for sid, (minutes, lines) in enumerate(logs, 1):
            path = pathlib.Path(folder, "logs", f"zoo{sid}.log")
            path.write_text("".join(f"2026-10-25 {clock}:00.000 INFO  {place}\n" for clock, place in lines))
            os.utime(path, (1e9 + minutes * 60,) * 2)
        return [int(line.split()[-1]) for line in self.ok(folder, "logs", *options).splitlines()]

    def test_the_lines_keep_their_order(self):
        first = (80, [("02:10", 1), ("02:50", 4), ("02:05", 5), ("02:20", 7)])
        second = (70, [("02:20", 2), ("02:10", 6)])
        stopped_before = (30, [("02:30", 3)])
        self.assertEqual(self.merge([first, second, stopped_before]), [1, 2, 3, 4, 5, 6, 7])
        self.assertEqual(self.merge([first, second, stopped_before], "-n", "1"), [3, 6, 7])

    def test_the_times_of_copied_files_change_nothing(self):
        self.assertEqual(self.merge([(0, [("02:10", 1), ("02:20", 3)]), (0, [("02:15", 2), ("02:50", 4)])]), [1, 2, 3, 4])


class Foreground(launcher_case.Case):
    def test_the_duration_of_the_stop_excludes_the_run(self):
        folder = self.cluster()
        with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "up", "1", "--foreground"], stdout=subprocess.PIPE, text=True,
                              env=self.env) as process:
            self.addCleanup(process.kill)
            wait_for("the start", lambda: self.pc(folder, "cli", "create", "/a")[0] == 0)
            self.ok(folder, "restart", "all")

            began = time.monotonic()
            process.terminate()
            out = process.communicate(timeout=DEADLINE)[0]
            took_ms = (time.monotonic() - began) * 1000

        number, unit = re.search(r"(?m)^down in ([\d.]+) (\S+)", out).groups()
        rounding_ms, scale = (50, 1000) if unit == "s" else (1, 1 if unit == "ms" else 0.001)
        self.assertLessEqual(float(number) * scale, took_ms + rounding_ms)
