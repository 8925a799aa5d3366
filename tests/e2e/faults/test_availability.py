"""Tests whether the launcher reports the availability of writes correctly: every command must agree with a real client, during faults and
afterwards, and all commands must report the same cause.

TABLE=FILE also writes a row for each pair of faults to that file."""
import json
import os
import signal
import subprocess
import threading
import time

import harness
import timeline_case
import wire
from ensemble import DEADLINE, Timeout, program, wait_for

# While writes are possible, the next acknowledgement must arrive within this time, even on a busy machine.
SILENCE_S = 0.6


class Writers:
    """A client for each server that writes continuously, reconnects immediately, and records the times of the acknowledgements."""

    def __init__(self, addresses):
        self.acks, self.stop = [], threading.Event()
        self.threads = [threading.Thread(target=self.write, args=(a,), daemon=True) for a in addresses]
        for t in self.threads:
            t.start()

    def write(self, address):
        while not self.stop.is_set():
            try:
                with wire.Conn(address, timeout=SILENCE_S) as conn:
                    conn.connect(timeout=4000)
                    while not self.stop.is_set():
                        conn.set("/written", b"x")
                        self.acks.append(time.monotonic())
                        self.stop.wait(0.002)
            except (OSError, AssertionError, wire.Closed):
                self.stop.wait(0.005)

    def available(self):
        return time.monotonic() - self.acks[-1] < SILENCE_S

    def silence(self, since, until):
        """Returns the longest time without an acknowledgement in this interval, in ms."""
        acks = [since, *sorted(t for t in list(self.acks) if since < t < until), until]
        return max(b - a for a, b in zip(acks, acks[1:], strict=False)) * 1000

    def end(self):
        self.stop.set()
        for t in self.threads:
            t.join()


class Case(timeline_case.Case):
    def first_line(self, folder, *args):
        """Returns the first object that a command prints which does not end."""
        with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "--json"] + list(args), env=self.env, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE) as process:
            line = process.stdout.readline()
            process.terminate()
        return json.loads(line)

    def mend(self, folder):
        self.pc(folder, "heal")
        for row in self.servers(folder).values():
            if row["state"] == "paused":
                self.ok(folder, "resume", row["name"])
            elif row["state"] != "serving":
                self.pc(folder, "restart", row["name"])
        self.ok(folder, "wait", "serving")


class OneCause(Case):
    """All commands report the same outage with the same cause."""

    def reported(self, folder, since=None):
        """Returns an outage of the ensemble according to each command, as (start, cause, whether it is over): the one that began at this
        time, by default the last one. On a busy machine, another outage can follow it."""
        status, why, watch = self.status(folder), json.loads(self.ok(folder, "why", "--json")), self.first_line(folder, "watch")
        outages = [(i["t"] + o["since_us"], o) for i in self.incidents(folder, "--last", "9") for o in i["outages"]]
        start, recorded = [o for o in outages if since in (None, o[0])][-1]
        over = recorded["lasted_us"] is not None
        seen = {(start, recorded["cause"], over)}
        for line in (status, watch):
            present = line["stopped_us"] is not None
            seen.add((line["stopped_us"], line["stopped_cause"], False) if present else (start, recorded["cause"], True))
        if why["stopped_cause"] != status["stopped_cause"] or (not over and recorded["text"] not in why["summary"]):
            seen.add((why["summary"], why["stopped_cause"], over))
        return seen

    def wait_agreed(self, folder, cause, ended=None):
        """Waits until all commands report this cause of the present outage, or of the one that began at `ended`. Returns the start of the
        outage."""
        seen = set()

        def agree():
            seen.clear()
            seen.update(self.reported(folder, ended))
            return len(seen) == 1 and next(iter(seen))[1:] == (cause, ended is not None)
        try:
            wait_for("%s from all commands" % cause, agree)
        except Timeout as e:
            self.fail("%s: %r" % (e, seen))
        return seen.pop()[0]

    @harness.slow
    def test_scenes(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "200ms")
        load = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "traffic", "--json", "--quiet", "--rate", "200"], env=self.env,
                                stdout=subprocess.PIPE, text=True)
        self.addCleanup(load.wait)
        self.addCleanup(load.kill)
        wait_for("clients", lambda: self.objects(folder, "sessions"))
        outages = {}
        for cause, fault in (("no-leader", ["kill", "leader", "--outage", "60s"]), ("no-leader", ["partition", "1", "/", "2", "/", "3"]),
                             ("disk", ["disk", "1,2", "full"])):
            command = subprocess.Popen([program("pseudo-cluster"), "-C", folder] + fault, env=self.env, stdout=subprocess.DEVNULL)
            self.addCleanup(command.wait)
            wait_for("the outage", lambda: self.status(folder)["stopped_us"])
            if cause == "disk":
                wait_for("the exit of the servers", lambda: self.status(folder)["running"] == 1)
            since = self.wait_agreed(folder, cause)
            self.mend(folder)
            self.wait_agreed(folder, cause, ended=since)
            outages[since] = cause
        load.send_signal(signal.SIGINT)
        summary = json.loads(load.communicate(timeout=DEADLINE)[0])
        self.assertEqual(outages[summary["ensemble_outage"]["since"]], summary["ensemble_outage"]["cause"])
        self.assertGreater(summary["client_outage"]["lasted_us"], 0)

    def test_two_faults(self):
        """The second fault is injected during the outage, or makes writes unavailable together with the first one."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "200ms")
        for faults, cause in ((("disk 1,2 full", "kill 3"), "disk"), (("kill 3", "disk 1,2 full"), "disk"),
                              (("drop-clients all --refuse", "kill 1,2"), "no-leader"), (("kill 1,2", "drop-clients 3 --refuse"), "no-leader"),
                              (("pause 1", "partition 2 / 3"), "no-leader"), (("drop-clients all --refuse", "disk all eio"), "disk"),
                              (("disk all slow 1ms", "slow-clients all --silent"), "no-clients")):
            with self.subTest(faults):
                for fault in faults:
                    self.pc(folder, *fault.split())
                self.wait_agreed(folder, cause)
                self.mend(folder)


@harness.slow
class TwoFaults(Case):
    def answers(self, folder):
        """Returns for each command whether it reports writes as available."""
        status, why = self.status(folder), json.loads(self.ok(folder, "why", "--json"))
        shown = self.first_line(folder, "watch")  # the page receives the same lines
        return {"status": status["stopped_us"] is None, "why": why["stopped_cause"] is None, "page": shown["stopped_us"] is None,
                "assert": self.pc(folder, "assert", "writes", "=", "available")[0] == 0, "timeline": self.last(folder)["over"]}

    def hold_against_a_client(self, faults, cause):
        """Injects both faults. `cause` is the reason why writes are unavailable, or None if they are available."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "200ms")
        addresses = [self.address(folder, "zoo%d" % i) for i in (1, 2, 3)]
        self.conn(addresses[0]).create("/written")
        writers = Writers(addresses)
        self.addCleanup(writers.end)
        wait_for("the first writes", lambda: len(writers.acks) > 20)
        boot, begun = len(self.incidents(folder)), time.monotonic()
        for fault in faults:
            self.pc(folder, *fault.split())
        # Waits for the effects of the faults: elections, timeouts, and servers that exit at the next write.
        agreed = dict.fromkeys(("status", "why", "page", "assert", "timeline"), cause is None)
        wait_for("the client and all commands to agree", lambda: writers.available() == (cause is None) and self.answers(folder) == agreed)
        wait_for("the cause", lambda: self.status(folder)["stopped_cause"] == cause)
        if cause:
            self.assertEqual(self.pc(folder, "wait", "serving", "--timeout", "0.3")[0], 5)
        self.mend(folder)
        wait_for("the client and all commands to agree", lambda: writers.available() and all(self.answers(folder).values()))
        client = writers.silence(begun, time.monotonic())
        incidents = self.incidents(folder)[boot:]
        longest = max([o["lasted_us"] / 1000 for i in incidents for o in i["outages"]], default=0)
        asserted = max([i["outage_us"] or 0 for i in incidents], default=0) // 1000
        self.ok(folder, "assert", "outage", "<=", "%dms" % (asserted + 1))
        if asserted:
            self.assertEqual(self.pc(folder, "assert", "outage", "<", "%dms" % asserted)[0], 1)
        if os.environ.get("TABLE"):
            with open(os.environ["TABLE"], "a") as table:
                table.write("| %s | %s | %.0f ms | %.0f ms |\n" % ("; ".join(faults), cause or "available", longest, client))
        # The client measures an outage only between its writes, and needs time to reconnect. A delayed reply arrives during the outage.
        delay_ms = sum(int(fault.split()[-1][:-len("ms")]) for fault in faults if "--delay" in fault)
        self.assertLess(longest, client + delay_ms + 50)
        self.assertLess(client, longest + 1000 * (SILENCE_S + 1))


# The faults, and the lasting reason why writes are unavailable during them. A leader without a quorum steps down after syncLimit.
PAIRS = {
    "pause_and_partition": (["pause follower", "isolate follower"], "no-leader"),
    "pause_and_a_full_disk": (["pause follower", "disk follower full"], "no-leader"),
    "pause_and_clock": (["clock leader +30s", "pause leader"], None),
    "pause_and_slow_clients": (["pause follower", "slow-clients all --delay 20ms"], None),
    "partition_and_slow_clients": (["slow-clients leader --delay 50ms", "isolate leader"], None),
    "partition_and_power_loss": (["kill follower --power-loss", "isolate leader"], "no-leader"),
    "slow_disk_and_power_loss": (["disk all slow 5ms", "kill leader --power-loss"], None),
    "disk_and_partition": (["isolate follower", "disk leader eio"], "no-leader"),
    "silent_clients_and_clock": (["clock all -10s", "slow-clients all --silent"], "no-clients"),
    "slow_clients_and_power_loss": (["slow-clients all --rate 20KB/s", "kill follower --power-loss"], None),
}
for name, (faults, cause) in PAIRS.items():
    setattr(TwoFaults, "test_" + name, lambda self, faults=faults, cause=cause: self.hold_against_a_client(faults, cause))
