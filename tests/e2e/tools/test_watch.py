"""Tests the command `watch` on a real terminal: its screen, its keys, the restored terminal settings, and the lines that it prints without
a terminal."""
import contextlib
import fcntl
import itertools
import os
import pty
import re
import select
import shlex
import shutil
import signal
import struct
import subprocess
import sys
import termios
import time

import harness
import needs
import network_case
import recorded
import sample_service
from ensemble import DEADLINE, Timeout, built_with, program, wait_for


COUNT = itertools.count()


class Terminal:
    """A program in a separate tmux server."""

    def __init__(self, case, folder, width=80, height=24, env=()):
        self.case, self.socket = case, os.path.join(folder, "tmux%d" % next(COUNT))
        command = "exec env %s %s -C %s watch" % (" ".join(env), shlex.quote(program("pseudo-cluster")), folder)
        # The output after its end and the terminal's settings stay visible.
        shell = "trap : INT HUP; stty -a > before; (%s); echo exit=$?; stty -a > after; echo over; exec cat" % command
        self.folder = folder
        self.tmux("-f", "/dev/null", "new-session", "-d", "-x", str(width), "-y", str(height), "-c", folder, "sh", "-c", shell)
        case.addCleanup(self.end)

    def tmux(self, *args):
        env = dict(self.case.env, LC_ALL="C.UTF-8", TERM="xterm-256color")
        done = subprocess.run(["tmux", "-u", "-S", self.socket] + list(args), env=env, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, timeout=60)
        self.case.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def end(self):
        with contextlib.suppress(AssertionError):
            self.tmux("kill-server")

    def screen(self):
        return self.tmux("capture-pane", "-p")

    def keys(self, *keys):
        self.tmux("send-keys", *keys)

    def see(self, pattern, what=None):
        """Waits until the screen shows the pattern, and returns the screen."""
        def shown():
            self.last = self.screen()
            return re.search(pattern, self.last)
        try:
            wait_for(what or pattern, shown, interval=0.03)
        except Timeout as e:
            raise AssertionError("%s; the screen:\n%s" % (e, self.last))
        return self.last

    def pid(self):
        """Returns the process id of `watch`."""
        tty = self.tmux("display-message", "-p", "#{pane_tty}").strip()
        out = subprocess.run(["ps", "-t", tty, "-o", "pid=,comm="], stdout=subprocess.PIPE, text=True).stdout
        return next(int(line.split()[0]) for line in out.splitlines() if "pseudo-cluster" in line)

    def settings(self):
        with open(os.path.join(self.folder, "before")) as b, open(os.path.join(self.folder, "after")) as a:
            return b.read(), a.read()


class Case(network_case.Case):
    def setUp(self):
        super().setUp()
        # The name of the folder is part of a socket's path.
        self.env["LC_ALL"] = "C.UTF-8"

    def watch(self, folder, **kw):
        if not shutil.which("tmux"):
            self.skipTest("tmux is not here")
        if not built_with("NCURSES"):
            self.skipTest("the build has no ncurses")
        t = Terminal(self, folder, **kw)
        t.see("TIMELINE")
        return t


class Screen(Case):
    FAULTLESS = r"(?m)^ FAULTS +(?!.*zoo)\S"

    def heading(self, leader, epoch):
        """Returns the pattern of the first line when this server leads this epoch."""
        return r"\A[^\n]*\b%s\b\D*\b%d\b" % (leader, epoch)

    def see_writes(self, folder):
        """Waits until writes are available."""
        wait_for("writes", lambda: self.status(folder)["stopped_us"] is None)

    @needs.SOCK_DIAG.required
    def test_it_shows_the_connections_of_a_service(self):
        folder = self.up(1)
        self.ok(folder, "spawn", "a", "--", sys.executable, "-B", sample_service.__file__, "a", "return")
        terminal = self.watch(folder, height=40)
        self.ok(folder, "drop-clients", "all")
        terminal.see("(?s)" + recorded.connection_changes("lost", "reconnected"))

    @harness.slow
    def test_it_shows_what_status_says(self):
        for n, width, height in ((3, 80, 24), (5, 80, 24), (7, 80, 24), (3, 140, 45)):
            folder = self.up(n, "c%d%d" % (n, width))
            wait_for("equal zxids", lambda folder=folder: len({s["zxid"] for s in self.servers(folder).values()}) == 1)
            t = self.watch(folder, width=width, height=height)
            screen = t.see(self.heading(self.leader(folder)["name"], self.status(folder)["epoch"]))
            lines = screen.splitlines()
            self.assertLessEqual(len(lines), height)
            self.assertLessEqual(max(map(len, lines)), width)
            for s in self.servers(folder).values():
                self.assertIn(s["name"], screen)
                self.assertIn(str(s["pid"]), screen)
                t.see(r" %s " % s["zxid"])
            self.assertEqual(len(re.findall("serving", screen)), n)
            self.assertRegex(screen, self.FAULTLESS)
            self.assertRegex(lines[-1], r"\bk .* r .* q ")
            t.keys("q")
            t.see("exit=0")
            self.ok(folder, "down")

    def test_it_shows_an_earlier_election(self):
        folder = self.up(3)
        self.ok(folder, "kill", "leader")
        screen = self.watch(folder).see("leads epoch 2")
        self.assertEqual(screen.count("leads epoch 2"), 1)

    def test_the_keys(self):
        folder = self.up(3)
        t = self.watch(folder, height=29)  # the maximal height with one row per server
        old = self.leader(folder)["name"]
        t.see(self.heading(old, 1))
        t.keys("?")
        t.see(r"(?m)^ .*\be  \S")
        t.keys("?")
        t.see(r"TIMELINE")
        t.keys("k")
        t.see(self.heading(r"zoo\d", 2))
        t.see(r"(?m)\bk: kill \w+$")
        t.see(r"(?m)^ ▾ \d\d:\d\d:\d\d  %s \(leader\) killed.*  zoo\d leads epoch 2, outage [\d.]+ m?s$" % old)
        t.see(r"Election .* 2: zoo\d (won because|was elected)")
        screen = t.see(r"(?m)^ %s +- +down" % old)
        t.keys("r")
        t.see(r"\br: restart %s" % old[3:])
        t.see(r"(?m)^ %s +follower +serving" % old)
        t.keys("p")
        t.see(r"(?m)^ zoo\d +\w+ +paused")
        t.see(self.heading(r"zoo\d", 3))
        self.see_writes(folder)
        t.keys("p")
        t.see(r"\bp: resume \d")
        wait_for("all to serve", lambda: all(s["state"] == "serving" for s in self.servers(folder).values()))
        t.keys("i")
        t.see(r"FAULTS +zoo\d\W")
        t.keys("h")
        t.see(self.FAULTLESS)
        before = wait_for("a leader", lambda: self.status(folder)["epoch"])
        t.keys("s")
        wait_for("another epoch", lambda: (self.status(folder)["epoch"] or 0) > before)
        t.see(self.heading(r"zoo\d", before + 1))
        t.keys("q")
        t.see("exit=0")
        # After `watch` has ended, the cluster keeps running.
        self.assertEqual(len(self.servers(folder)), 3)

    def test_the_key_for_one_write(self):
        folder = self.up(3)
        t = self.watch(folder)
        t.see(r"w write  t traffic .* q quit")
        t.keys("w")
        t.see(r"Created /watch-\d+")
        t.see(r"(?m)^ zoo\d .* serving .* [\d.]+ (us|ms|s) +\d+$", "a latency")
        wait_for("the end of the write's session", lambda: "watch-" not in self.ok(folder, "cli", "ls", "/"))

    def start_traffic(self, t, folder):
        """Presses the key, and returns the process id of the traffic."""
        t.keys("t")
        t.see(r"TRAFFIC +[1-9]\d* operations/s")
        return int(re.search(r"traffic-(\d+)", self.ok(folder, "cli", "ls", "/"))[1])

    @harness.slow
    def test_traffic_ends_with_its_key_and_with_watch(self):
        folder = self.up(3)
        for end in ("t", "q", "C-c", signal.SIGHUP):
            t = self.watch(folder)
            pid = self.start_traffic(t, folder)
            if end == "t":
                # A key that is repeated at once has no effect, unless another one is in between.
                t.keys("x", "t")
                t.see(r"\d+ operations in ")
                t.see(r"\A(?![\s\S]*TRAFFIC)")
            elif isinstance(end, str):
                t.keys(end)
                t.see("exit=0")
            else:
                os.kill(t.pid(), end)
                t.see("exit=0")
            self.assertRaises(ProcessLookupError, os.kill, pid, 0)
            self.assertNotIn("traffic-", self.ok(folder, "cli", "ls", "/"))
            t.end()

    @harness.slow
    def test_it_exits_while_its_clients_wait_for_a_quorum(self):
        folder = self.up(3)
        t = self.watch(folder)
        pid = self.start_traffic(t, folder)
        self.ok(folder, "kill", "1,2")
        t.keys("w")
        t.see(r"warning: .*no quorum")
        t.keys("C-c")
        t.see("exit=0")
        self.assertRaises(ProcessLookupError, os.kill, pid, 0)

    @harness.slow
    def test_a_key_that_is_pressed_twice_acts_once(self):
        folder = self.up(5)
        t = self.watch(folder, height=40)
        t.keys("k", "k", "k")
        t.see(self.heading(r"zoo\d", 2))
        t.keys("p", "p")
        t.see(self.heading(r"zoo\d", 3))
        facts = [fact["fact"] for incident in self.objects(folder, "timeline", "--last", "9") for fact in incident["facts"]]
        self.assertEqual((facts.count("killed"), facts.count("paused"), facts.count("resumed")), (1, 1, 0))

    @harness.slow
    def test_time_runs_while_writes_are_stopped(self):
        folder = self.up(3)
        t = self.watch(folder)
        self.ok(folder, "kill", "1,2")
        since = r"\A[^\n]* ([\d.]+) m?s\b"
        first = re.search(since, t.see(since)).group(1)
        t.see(r"\A[^\n]* (?!%s )[\d.]+ m?s\b" % re.escape(first))
        t.keys("r")
        t.see(r"\A(?![^\n]* [\d.]+ m?s\b)")
        self.see_writes(folder)

    @harness.slow
    def test_other_people_s_faults_are_seen(self):
        folder = self.up(3)
        t = self.watch(folder, width=140, height=40)
        self.ok(folder, "slow", "zoo1", "--delay", "30ms")
        self.ok(folder, "partition", "1", "/", "2")
        t.see(r"FAULTS .*\bzoo1 \| zoo2\b.*\n +zoo1\b.*\b30 ms")
        t.see(r"LINKS +cut 2,[^\n]* \+30 ms +cut 1")

    @harness.slow
    def test_another_size(self):
        folder = self.up(3)
        t = self.watch(folder)
        t.see(r"(?m)^ SERVER  ROLE")
        t.tmux("resize-window", "-x", "130", "-y", "40")
        t.see(r"(?m)^ SERVER   zoo1[^─]*^ PID")  # the screen may be incomplete
        t.tmux("resize-window", "-x", "40", "-y", "8")
        t.see(r"(?m)^ SERVER  ROLE +STATE")
        t.tmux("resize-window", "-x", "80", "-y", "24")
        t.see(r"\bq \w+\n*$")

    def test_the_end_of_the_cluster(self):
        folder = self.up(3)
        t = self.watch(folder)
        self.ok(folder, "down")
        t.see("exit=0")

    @harness.slow
    def test_the_terminal_is_as_before(self):
        folder = self.up(3)
        for end in ("q", "C-c", signal.SIGTERM, signal.SIGHUP):
            t = self.watch(folder)
            t.see("TIMELINE")
            if isinstance(end, str):
                t.keys(end)
            else:
                os.kill(t.pid(), end)
            screen = t.see(r"(?m)^over$")
            self.assertIn("exit=0", screen)
            self.assertNotIn("TIMELINE", screen, "the screen that was there before is there again")
            before, after = wait_for("the settings", t.settings)
            self.assertEqual(before, after, end)
            t.end()


class Teaching(Case):
    """The election on the screen, and the keys that select."""

    def selected(self, text):
        """Returns the pattern of the selected incident."""
        return r"(?m)^>[▸▾] \d\d:\d\d:\d\d  %s" % text

    def see_election(self, t, folder):
        """Waits until the screen has the last election of `timeline`: its reason, the time of each step, and each server's last vote."""
        def missing():
            incident, screen = self.objects(folder, "timeline", "--last", "1")[0], t.screen()
            reason = next((text for text in incident["says"] if " was elected" in text), "no reason yet").replace(" was elected: ", " won because ")
            patterns = [r"\s+".join(map(re.escape, ("Election of epoch %d: %s." % (incident["epoch"], reason)).split()))]
            for step, mark in ("Elect", "elected"), ("Discover", "established"), ("Synchronise", "synchronised"), ("First write", "written"):
                ms = incident["marks"][mark + "_us"] / 1000
                patterns.append(r"\+(%.1f|%.0f) ms  %s " % (ms, ms, step))
            votes = {event["sid"]: event["leader"] for event in incident["facts"] if event["fact"] == "vote"}
            patterns += [r"zoo%d\s+(\([^)]*\)\s+)?(votes\s+)?for\s+((zoo)?\d\s*→\s*)*(zoo)?%d\b" % vote for vote in votes.items()]
            return [pattern for pattern in patterns if not re.search(pattern, screen)]
        try:
            wait_for("the election on the screen", lambda: not missing(), interval=0.1)
        except Timeout:
            self.fail("%s is not on the screen:\n%s" % (missing(), t.screen()))

    def kill_leader(self, t, folder):
        old = self.leader(folder)
        t.keys("k")
        t.see(r"leads epoch %d, outage" % (old["epoch"] + 1))
        self.see_election(t, folder)
        return old["name"]

    def select_server(self, t, folder, name):
        """Selects a server with Right, after Left has wrapped around to the last one."""
        t.keys("Left")
        t.see(r"(?m)^ zoo%d: k " % len(self.servers(folder)))
        t.keys(*["Right"] * int(name[3:]))
        t.see(r"(?m)^ %s: k \w+  r restart  p pause  i isolate  h heal " % name)
        t.see(">" + name)

    def escape(self, t):
        t.keys("Escape")
        t.see(r"\A[^>]*↑↓[^>]*\n k \w+ leader .* h heal ")

    def try_all_keys(self, t, folder):
        old = self.kill_leader(t, folder)
        t.keys("r")
        t.see(r"Recovery of %s: [\s\S]* Serve +%s" % (old, old))
        t.see(r"(?m)^ ▸ .* %s \(leader\) killed.* leads epoch 2" % old)

        t.keys("Up")
        t.see(self.selected(old + " restarted"))
        t.keys("Up", "Enter")
        t.see(self.selected(old + r" \(leader\) killed.*\n +Election of epoch 2"))
        t.keys("Enter")
        t.see(r"\A(?![\s\S]*Election of)[\s\S]*\n>▸")
        t.keys("Down")
        t.see(self.selected(old + " restarted"))
        t.keys("PPage", "PPage")
        t.see(self.selected("boot"))
        t.keys("NPage", "NPage")
        t.see(self.selected(old + " restarted"))
        self.escape(t)

        self.select_server(t, folder, old)
        for key, state in ("p", "paused"), ("p", "serving"), ("k", "down"), ("r", "serving"):
            t.keys("x", key)  # a key that is repeated at once has no effect, unless another one is in between
            wait_for(state, lambda state=state: self.servers(folder)[old]["state"] == state)
            t.see(r"(?m)^ %s: .* p %s " % (old, "resume" if state == "paused" else "pause"))
        t.keys("i")
        t.see(r"FAULTS +%s: isolated" % old)
        t.keys("h")
        t.see(r"FAULTS +none")
        self.escape(t)

    def test_three_servers_on_a_small_terminal(self):
        folder = self.up(3)
        self.try_all_keys(self.watch(folder), folder)

    @harness.slow
    def test_other_sizes(self):
        for n, width, height in (5, 80, 24), (3, 120, 40), (5, 120, 40):
            folder = self.up(n, "c%d%d" % (n, width))
            self.try_all_keys(self.watch(folder, width=width, height=height), folder)
            self.ok(folder, "down")

    @harness.slow
    def test_after_a_resize(self):
        folder = self.up(3)
        t = self.watch(folder, width=120, height=40)
        t.see("LOGS")
        t.tmux("resize-window", "-x", "80", "-y", "24")
        t.see(r"\A(?![\s\S]*LOGS)[\s\S]*\bq quit\n*$")
        self.try_all_keys(t, folder)

        t.keys("Up", "Right")
        t.see(self.selected("healed"))
        for width, height in (120, 40), (60, 14), (80, 24):
            t.tmux("resize-window", "-x", str(width), "-y", str(height))
            t.see(r"\A(.*\n){%d} zoo1: k kill .* q quit\n\Z" % (height - 1))
            t.see(self.selected("healed"))

    @harness.peers
    def test_apache_members(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache")
        t = self.watch(folder)
        self.try_all_keys(t, folder)
        t.tmux("resize-window", "-x", "120", "-y", "40")
        t.see(r"LOGS[\s\S]*\n 0x2\w+ +\+ +\+ +\+ ")

    def test_services(self):
        def state():
            return {service["name"]: service["state"] for service in self.status(folder)["services"]}

        folder = self.up(3)
        t = self.watch(folder)
        self.assertNotIn("SERVICES", t.screen())
        for name in "a", "b":
            self.ok(folder, "spawn", name, "--lazy", "--", "sleep", "600")
        t.see(r"SERVICES +a running \(pid %d\) +b running" % self.status(folder)["services"][0]["pid"])
        self.kill_leader(t, folder)

        t.keys("Left")
        t.see(r"(?m)>b running[\s\S]*^ service:b: k \w+  r restart  p pause  h heal ")
        t.keys("i")
        t.see(r"\s+".join(map(re.escape, recorded.service_text("key i").split())))
        for key, expected in ("p", "paused"), ("p", "running"), ("k", "down"), ("r", "running"):
            t.keys("x", key)
            t.see(">b " + expected)
            self.assertEqual(state(), {"a": "running", "b": expected})
        t.see(r"service b \w*started")
        self.assertEqual(self.status(folder)["faults"], [])

        t.keys("Right")
        t.see(r"(?m)^ zoo1: .* i isolate ")

    def test_new_events_do_not_move_the_selection(self):
        folder = self.up(3)
        for seconds in range(1, 4):
            self.ok(folder, "clock", "1", "+%ds" % seconds)
        t = self.watch(folder)
        t.keys("Up", "Up")
        rows = t.see(self.selected(r".*\+2 s")).splitlines()
        row = next(i for i, text in enumerate(rows) if text.startswith(">"))
        self.ok(folder, "stepdown")
        self.assertEqual(t.see(r"\A.*epoch 2 +writes available").splitlines()[row], rows[row])
        t.keys("Escape")
        t.see("Election .* 2:")

    def test_the_votes_without_a_leader(self):
        folder = self.up(5)
        t = self.watch(folder)
        self.ok(folder, "kill", "3,4,5")
        t.see(r"(?m) VOTE .*\n zoo1 .* electing .* zoo2 .*\n zoo2 .* electing .* zoo2 .*\n zoo3 (?!.*zoo)")

    @harness.slow
    def test_the_countdown(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "1s")
        t = self.watch(folder)
        t.keys("i")
        countdown = r"ELECTION within ([\d.]+) s, when the followers time out \(syncLimit: 5 s\)"
        first = re.search(countdown, t.see(countdown))[1]
        later = re.search(countdown, t.see(r"ELECTION within (?!%s )" % re.escape(first)))[1]
        self.assertTrue(5 >= float(first) > float(later), (first, later))
        t.see(r"\A(?![\s\S]*ELECTION)[\s\S]*leads epoch 2")
        self.see_election(t, folder)

    def test_the_ends_of_the_logs(self):
        folder = self.up(3)
        t = self.watch(folder, width=120, height=40)
        self.ok(folder, "kill", "1")
        self.ok(folder, "cli", "create", "/paid", "100")
        t.see(r"LOGS .* - missing.*\n zxid +zoo1  zoo2  zoo3  transaction\n[\s\S]* -     \+     \+    create2 /paid '100'")
        self.ok(folder, "restart", "1")
        t.see(r" \+     \+     \+    create2 /paid '100'")

    def test_a_paused_server_has_the_zxid_of_its_log(self):
        def logged(name):
            return self.objects(folder, "log", "--server", name, "-n", "1")[0]["zxid"]

        folder = self.up(3)
        for name in "zoo1", self.leader(folder)["name"]:
            self.ok(folder, "cli", "create", "/" + name)
            wait_for("equal logs", lambda: len({logged(one) for one in ("zoo1", "zoo2", "zoo3")}) == 1)
            self.ok(folder, "pause", name)
            self.assertEqual(self.servers(folder)[name]["zxid"], logged(name))
            self.watch(folder).see(r"(?m)^ %s .* paused .* %s " % (name, logged(name)))
            self.ok(folder, "resume", name)

        # After the pause, the reports of the server count again.
        self.ok(folder, "cli", "create", "/later")
        wait_for("the new zxid", lambda: {s["zxid"] for s in self.servers(folder).values()} == {logged("zoo1")})


class Lines(Case):
    KILLED = r"(?m)^\d\d:\d\d:\d\d\.\d{3}  zoo\d    .*\bSIGKILL\b"

    def follow(self, folder, *args, env=(), tty=False, until=(rb"SIGKILL[^\0]*\n\S+  zoo\d    \S",)):
        """Runs watch while the leader is killed, until it has printed all these texts in any order. Returns its output."""
        main, slave = pty.openpty() if tty else os.pipe()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0)) if tty else None
        p = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "watch"] + list(args), stdin=slave if tty else subprocess.DEVNULL,
                             stdout=slave, env=dict(self.env, **dict(env)))
        os.close(slave)
        self.addCleanup(p.wait)
        self.addCleanup(p.terminate)
        said, end = b"", time.monotonic() + DEADLINE
        hit = False
        while not all(re.search(pattern, said) for pattern in until):
            self.assertLess(time.monotonic(), end, said)
            if not select.select([main], [], [], 0.1)[0]:
                continue
            said += os.read(main, 65536)
            if not hit:
                hit = True
                self.ok(folder, "kill", "leader")
        os.close(main)
        return said.decode()

    def test_through_a_pipe(self):
        folder = self.up(3)
        said = self.follow(folder)
        self.assertNotIn("\x1b", said)
        self.assertRegex(said, self.KILLED)

    @harness.slow
    def test_on_a_terminal_that_cannot(self):
        for args, env in (((), {"TERM": "dumb"}), (("--lines",), {"TERM": "xterm"})):
            folder = self.up(3, "c" + str(len(args)))
            said = self.follow(folder, *args, env=env, tty=True)
            self.assertNotIn("\x1b", said)
            self.assertRegex(said, self.KILLED)

    def test_for_programs(self):
        folder = self.up(3)
        said = self.follow(folder, "--json", until=(b'"fact":"session-opened"', b'"fact":"write"'))
        self.assertIn('"fact":"killed"', said)
