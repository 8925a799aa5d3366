"""Tests the lessons of `learn`: each one must have the result that its text describes."""
import fcntl
import json
import os
import pty
import signal
import struct
import subprocess
import termios
import urllib.request

import harness
import launcher_case
from ensemble import program, wait_for


class Learn(launcher_case.Case):
    def start(self):
        """Starts the lessons on a terminal of their own. Returns the process id and the terminal."""
        own = program("pseudo-cluster")
        pid, terminal = pty.fork()
        if pid == 0:
            os.chdir(self.folder)
            os.execve(own, ["pseudo-cluster", "learn"], self.env)
        self.addCleanup(os.close, terminal)
        return pid, terminal

    def read(self, terminal, word):
        """Returns what the terminal shows up to a word."""
        seen = b""
        while word not in seen:
            seen += os.read(terminal, 4096)
        return seen

    def ended(self, pid):
        """Returns the wait status of the process in a list, or nothing if it runs."""
        done, status = os.waitpid(pid, os.WNOHANG)
        return [status] if done else None

    def nothing_is_left(self):
        return not [name for name in os.listdir(self.folder) if name.startswith("pseudo-cluster-")]

    @harness.slow
    def test_each_result_is_that_of_the_text(self):
        told = [json.loads(line) for line in self.ok(None, "--json", "learn").splitlines()]
        self.assertEqual([(lesson["lesson"], lesson["as_described"]) for lesson in told], [(n, True) for n in range(1, 8)], told)
        for lesson in told:
            self.assertTrue(lesson["steps"])
            self.assertNotRegex(json.dumps(lesson["steps"]), "pseudo-cluster|to fix")
        self.assertEqual([lesson["table"].get("decides") for lesson in told], [None, 2, 1, None, None, 1, None])
        self.assertEqual([row[1:] for lesson in told[:6] for row in lesson["table"]["rows"] if "decides" not in lesson["table"]],
                         [["success", "stored"], ["ConnectionLoss", "not there"], ["ConnectionLoss", "not there"], ["ConnectionLoss", "stored"]])
        self.assertEqual([(name, int(snapshot, 16) > 0, replayed > 0) for name, snapshot, replayed in told[6]["table"]["rows"]],
                         [(f"zoo{i}", True, True) for i in (1, 2, 3)])
        self.assertEqual(told[4]["way"]["killed_at"], "quorum-acked")
        self.assertTrue(self.nothing_is_left())

    @harness.slow
    def test_a_prediction_on_a_terminal(self):
        pid, terminal = self.start()
        self.read(terminal, b"(Enter: 1, q: quit): ")
        os.write(terminal, b"\n")
        self.read(terminal, b"(1 to 3): ")
        os.write(terminal, b"7\n")
        self.read(terminal, b"(1 to 3): ")
        os.write(terminal, b"2\n")
        self.assertRegex(self.read(terminal, b"(Enter: 2, q: quit): "), rb"(?s)/two-missing.* right")
        os.write(terminal, b"5\n")
        self.read(terminal, b"(1 to 3): ")
        os.write(terminal, b"1\n")
        self.assertRegex(self.read(terminal, b"(Enter: 6, q: quit): "), rb"(?s) quorum .* crash .* elect .* wrong")
        os.write(terminal, b"\x03")
        self.assertEqual(os.waitstatus_to_exitcode(*wait_for("the command to end", lambda: self.ended(pid))), -2)
        wait_for("the ensemble to be deleted", self.nothing_is_left)

    @harness.slow
    def test_no_line_leaves_a_small_screen_before_a_prompt(self):
        pid, terminal = self.start()
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        self.read(terminal, b"quit): ")
        os.write(terminal, b"5\n")
        self.read(terminal, b"(1 to 3): ")
        os.write(terminal, b"3\n")
        pages = [self.read(terminal, b"quit): ")]
        while b"Choose a lesson" not in pages[-1]:
            os.write(terminal, b"\n")
            pages.append(self.read(terminal, b"quit): "))
        os.write(terminal, b"q\n")
        self.assertEqual(wait_for("the command to end", lambda: self.ended(pid)), [0])
        self.assertLessEqual(max(page.count(b"\n") for page in pages), 24)
        self.assertIn(b"twice", b"".join(pages))  # the end of the explanation
        self.assertNotRegex(b"".join(pages), rb"\n +[a-z]+\r\n +[a-z]+ [a-z]")  # a single word in the middle of a sentence

    def test_the_lines_fit_80_columns_and_have_no_command_to_paste(self):
        lines = self.ok(None, "learn").splitlines()
        self.assertEqual([line for line in lines if len(line) > 80], [])
        self.assertIn(["stop", "zoo1"], [line.split()[-2:] for line in lines])
        self.assertEqual([line for line in lines if "pseudo-cluster" in line or "to fix" in line], [])

    def test_the_number_of_a_lesson(self):
        only = json.loads(self.ok(None, "--json", "learn", "2"))
        self.assertEqual(only["lesson"], 2)
        for wrong in (["0"], ["8"], ["x"], ["1", "2"]):
            self.assertEqual(self.pc(None, "learn", *wrong)[0], 2)

    def test_the_page_has_an_ensemble_until_the_command_ends(self):
        self.assertEqual(self.pc(None, "learn", "1", "--page")[0], 2)
        with subprocess.Popen([program("pseudo-cluster"), "--json", "learn", "--page"], stdout=subprocess.PIPE, text=True, env=self.env) as learn:
            address = json.loads(learn.stdout.readline())["address"]
            with urllib.request.urlopen(address + "lessons.js") as answer:
                self.assertEqual(answer.status, 200)
            self.assertFalse(self.nothing_is_left())
            learn.send_signal(signal.SIGINT)
        wait_for("the ensemble to be deleted", self.nothing_is_left)
