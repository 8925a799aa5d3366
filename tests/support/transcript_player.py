"""Runs the commands of a transcript or a page, and compares or rewrites their output."""
import difflib
import json
import os
import re
import subprocess
import time

import launcher_case
import needs
from ensemble import DEADLINE, ports, program

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
WIDTH = 80  # the width at which the launcher breaks lines
PROGRESS = re.compile(r"(?m)^pseudo-cluster: (found after |\d+ of \d+ tried).*\n(  \S.*\n)*")  # only a slow `explore` prints it
STORY = re.compile(r" *\+TIME  ")
# A measured time can equal a time in the command by chance, so it is always masked.
MEASURED = re.compile(r"(?m)(^ *\+|\b(?:up|down) in |\bconnected after |\bunavailable for )\d+(\.\d+)? (us|ms|s)\b")
# Values that differ between runs, in this order. A time or number that is part of the command is not masked.
MASKS = (
    (r"(slowest recovery: .*, in ).*", r"\1TRIAL"),
    (r"\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d([.,]\d+)?Z?", "DATE"),
    (r"\b[A-Z][a-z]{2} [A-Z][a-z]{2} +\d+ \d\d:\d\d:\d\d \w+ \d{4}", "DATE"),
    (r"\b\d\d:\d\d:\d\d(\.\d+)?", "CLOCK"),
    (r"\b0x[0-9a-f]{7,}|(?<=Zxid = )0x[0-9a-f]+", "0xN"),
    (r"\b(pid|process) \d+", r"\1 PID"),
    (r"(127\.0\.0\.1|localhost):\d+", r"\1:PORT"),
    (r"(?<![\w.])\d+(\.\d+)? (us|ms|s|min|h)\b", "TIME"),
)


def without_order(lines):
    """Sorts successive lines of a timeline, because their order depends on the scheduling of the servers' processes."""
    sorted_lines, story = [], []
    for line in lines + [""]:
        if STORY.match(line):
            story.append(line)
            continue
        sorted_lines += sorted(set(story)) + [line]
        story = []
    return sorted_lines


def singular(verb):
    """Returns the form for one server: it depends on the time whether two servers share a line."""
    return "is" if verb == "are" else verb if verb == "lost" or verb.endswith("ed") else verb + "s"


def story_line(found):
    """Masks which server was the first, and the progress of the others at that time."""
    line = re.sub(r"^ *\+TIME +", "    +TIME  ", found[0])
    line = line.replace("connection reset", "connection closed")  # the kernel sends a reset if a process exits with unread data
    line = re.sub(r"(zoo\d+[,-].*?\d  +)(\w+)(?=\s)", lambda m: m[1] + singular(m[2]), line, count=1)
    line = re.sub(r"zoo\d+((, zoo|,|-)\d+)*", "zooN", line)
    return re.sub(r"\b(epoch|elected by) \d+|\b\d+(?= transactions?)", lambda m: (m[1] + " N") if m[1] else "N", line)


def story_until(lines, end):
    """Returns the earlier lines of the same timeline."""
    begin = end
    while begin and STORY.match(lines[begin - 1]):
        begin -= 1
    return lines[begin:end]


def unwrapped(text):
    """Joins lines that were broken for their length, because times of another length change the breaks."""
    lines, last = [], ""
    for line in text.split("\n"):
        if line.startswith(" " * 6) and line.strip() and last and len(last) <= WIDTH <= len(last) + len(line.split()[0]):
            lines[-1] += " " + line.strip()
        else:
            lines.append(line)
        last = line.rstrip()
    return "\n".join(lines)


class Player(launcher_case.Case):
    """Runs the commands of a file in a new folder, and compares or rewrites their output. tests/e2e/texts/test_docs.py uses this class as
    well."""

    def play_file(self, path, read, write):
        """`read` converts the text of the file to steps, and `write` converts steps to text."""
        with open(path, encoding="utf-8") as f:
            text = f.read()
        played = write(self.play_steps(read(text)))
        if played == text:
            return
        if os.environ.get("UPDATE"):
            with open(path, "w", encoding="utf-8") as f:
                f.write(played)
            return
        diff = difflib.unified_diff(text.splitlines(), played.splitlines(), os.path.relpath(path, TOP), "played", lineterm="")
        test = "tests/run " + self.id()
        self.fail("another output; if it is meant: UPDATE=1 %s\n%s" % (test, "\n".join(diff)))

    def play_steps(self, steps):
        """Returns the steps with their current output."""
        self.place = os.path.join(self.folder, str(time.monotonic_ns()))
        self.zoo = os.path.join(self.place, "zoo")
        os.makedirs(self.zoo)
        self.shell_env = dict(self.env, HOME=self.place, PSEUDO_CLUSTER_DIR=self.zoo, LC_ALL="C.UTF-8", TZ="UTC",
                              PATH=os.path.dirname(program("pseudo-cluster")) + ":" + os.environ["PATH"],
                              **{"PORT%d" % i: str(ports.take()) for i in range(1, 10)})
        self.numbers = {}
        self.prepare()
        try:
            return [[sign, command, self.step(sign, "\n".join(command), output)] for sign, command, output in steps]
        finally:
            self.shell("""for folder in */; do pseudo-cluster -C "$folder" down; done
                          test ! -e zoo.cfg || zkserver stop; test ! -e tmux || tmux -S tmux kill-server""")

    def prepare(self):
        """Creates the files that the commands need in the new folder."""

    def shell(self, command):
        done = subprocess.run(["sh", "-c", command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, cwd=self.place, env=self.shell_env, timeout=6 * DEADLINE)  # an `explore` waits for many timeouts
        return done.returncode, done.stdout

    def step(self, sign, command, expected):
        """Returns the output as lines. If only the order of a timeline differs, returns the expected lines."""
        if not sign:
            return expected
        if needs.IMPOSSIBLE_FOLDER in command and not needs.ENOENT_FOR_MKDIR.allows("a folder in /dev/fd"):
            return expected
        self.settle()
        status, out = self.shell(command)
        if sign == "%":
            if status == 77:
                self.skipTest(out.strip() or command)
            self.assertEqual(status, 0, "%s: %s" % (command, out))
            return expected
        self.look()
        if not needs.REFUSALS.present and any("Connection refused" in line for line in expected):
            out = out.replace(": no answer", ": Connection refused")
        if any("had cut its connection. Its output" in line for line in expected) and not needs.SOCK_DIAG.present:
            out = out.replace("`. Its output", "` had cut its connection. Its output")  # such a system cannot tell whose connection it was
        return self.compare(command, expected, status, out)

    def compare(self, command, expected, status, out):
        """Returns the expected lines if the output differs only in masked values, otherwise the lines of the output."""
        lines = (self.masked(command, out) if out.strip() else []) + (["exit code %d" % status] if status else [])
        blank = len(expected) - len("\n".join(expected).rstrip("\n").split("\n")) if any(expected) else len(expected)
        if without_order(lines) == without_order(expected[:len(expected) - blank]):
            return expected
        return lines + [""] * (blank or 1)

    def look(self):
        """Returns the ensemble according to `status`, or None. Records its processes and ports."""
        done = subprocess.run([program("pseudo-cluster"), "--json", "status"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                              text=True, env=self.shell_env)
        if done.returncode:
            return None
        status = json.loads(done.stdout)
        self.shell_env["ZOOKEEPER_CONNECT"] = status["connect"]
        self.numbers[str(status["supervisor"])] = "PID"
        for s in status["servers"]:
            self.numbers[str(s["pid"])] = "PID"
            self.numbers.update((str(s[k]).rsplit(":", 1)[-1], "PORT") for k in ("client", "quorum", "election", "admin", "metrics"))
        return status

    def settle(self):
        """Waits until all serving servers have the same transactions and sessions have ended, so that the next command always finds the
        same state."""
        end = time.monotonic() + 1
        while time.monotonic() < end:
            status = self.look()
            serving = [s for s in status["servers"] if s["serving"]] if status else []
            if len({s["zxid"] for s in serving}) < 2 and not any(s["sessions"] for s in serving):
                return

    def masked(self, command, out):
        if re.search(r"\bhelp\b", command):
            return out.rstrip("\n").split("\n")
        text = unwrapped(PROGRESS.sub("", out)).replace(self.place, "HERE")
        for i in range(1, 10):
            text = re.sub(r"\b%s\b" % self.shell_env["PORT%d" % i], "PORT%d" % i, text)
        text = MEASURED.sub(r"\1TIME", text)
        for pattern, mask in MASKS:
            text = re.sub(pattern, lambda m: m[0] if m[0].replace(" ", "") in command else m.expand(mask), text)
        text = re.sub(r"\b\d+\b", lambda m: self.numbers.get(m[0], m[0]) if len(m[0]) > 1 else m[0], text)
        # The times and names in a timeline depend on which server was first, and the columns of a table on the widths of masked values.
        text = re.sub(r"(?m)^ *\+TIME.*", story_line, text)
        text = re.sub(r"(?m)^( +\d+  CLOCK.*?)((  +([\d.]+s?|-|none))+)$", lambda m: m[1] + re.sub(r"[\d.]+s?", "N", m[2]), text)
        if text != out:
            text = re.sub(r"(?m)(?<=\S)  +", "  ", text)
        lines = [line.rstrip() for line in text.rstrip("\n").split("\n")]
        return [line for i, line in enumerate(lines) if not STORY.match(line) or line not in story_until(lines, i)]
