"""Tests that `status` and `down` name the servers that the user has started from the cluster's configurations."""
import os
import re
import socket
import subprocess
from pathlib import Path

import advice
import harness
import launcher_case
import needs
from ensemble import apache_command, program, wait_for
from zkserver_case import alive, zkserver


class ByHand(launcher_case.Case):
    def start(self, folder, sid):
        """Starts a server as a tutorial does, and returns its pid."""
        cfg = f"confs/zoo{sid}.cfg"
        self.addCleanup(zkserver, "stop", cfg, cwd=folder)
        status, out, err = zkserver("start", cfg, cwd=folder)
        self.assertEqual(status, 0, out + err)
        return int(Path(folder, f"data/zoo{sid}/zookeeper_server.pid").read_text())

    def advice_of(self, folder, command, names, code):
        status, out, err = self.pc(folder, *command.split())
        self.assertEqual(status, code, out + err)
        self.assertRegex(err, f"(but|warning:) {names} .*by hand")
        self.assertNotRegex(out + err, r"(?m) up( 3)?$")
        return re.search(r"kill [\d ]+$", err, re.M).group()

    def stopped_cluster(self):
        folder = self.up(3)
        self.keep_ports(folder)
        self.ok(folder, "down")
        return folder

    def test_without_a_supervisor(self):
        folder = self.stopped_cluster()
        pids = [self.start(folder, sid) for sid in (1, 3)]

        lines = {self.advice_of(folder, command, "zoo1, zoo3", code) for command, code in (("status", 3), ("down", 0), ("down --json", 0))}
        self.assertEqual(lines, {f"kill {pids[0]} {pids[1]}"})
        self.assertTrue(all(map(alive, pids)))

        self.assertEqual(advice.paste(lines.pop()).returncode, 0)
        wait_for("the exit of the servers", lambda: not any(map(alive, pids)))
        advice.follow(self.pc(folder, "status")[2], self.env)

    def test_in_the_foreground(self):
        folder = self.stopped_cluster()
        with subprocess.Popen([program("zkserver"), "start-foreground", "confs/zoo2.cfg"], cwd=folder, stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
            try:
                wait_for("its pid", lambda: f"kill {server.pid}" in self.pc(folder, "status")[2])
            finally:
                server.kill()

    def test_a_pid_file_without_a_lock_needs_a_listener(self):
        """Apache's zkServer.sh leaves only such a file. This process takes the place of the JVM."""
        needs.LINUX.require()
        needs.PROC.require()
        folder = self.stopped_cluster()
        port = int(re.search(r"(?m)^clientPort=(\d+)", Path(folder, "confs/zoo1.cfg").read_text()).group(1))
        Path(folder, "data/zoo1/zookeeper_server.pid").write_text(str(os.getpid()))
        self.assertNotIn("by hand", self.pc(folder, "status")[2])

        with socket.create_server(("127.0.0.1", port)):
            self.assertEqual(self.advice_of(folder, "status", "zoo1", 3), f"kill {os.getpid()}")

    @harness.peers
    def test_up_starts_no_second_apache_server_on_the_same_data(self):
        """Apache ZooKeeper locks no file, and writes no pid file in the foreground. `up` would otherwise move to free ports."""
        self.need_apache()
        needs.LINUX.require()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--engine", "apache")
        self.ok(folder, "cli", "create", "/kept")
        self.ok(folder, "down")

        cfg = os.path.join(folder, "confs/zoo1.cfg")
        command = [*apache_command(cfg)[:-1], "confs/zoo1.cfg"]
        with subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
            try:
                wait_for("its pid", lambda: f"kill {server.pid}" in self.pc(folder, "status")[2])
                status, out, err = self.pc(folder, "up")
                self.assertEqual(status, 6, out + err)
                self.assertIn(f"kill {server.pid}", err)
            finally:
                server.kill()
        self.ok(folder, "up")
        self.ok(folder, "cli", "get", "/kept")
