"""Tests name lookups: servers whose addresses change, name servers that do not respond, and the meaning of localhost. Each test has an
isolated machine."""
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

import harness
from ensemble import DEADLINE, NotAvailable, apache_command, program, wait_for, with_parent
from harness import ENGINE, Case, peers
from machine import Machine

LOCAL = "127.0.0.1 localhost\n::1 localhost\n"


@unittest.skipUnless(ENGINE == "ours", "about zkserver and its launcher")
class Machines(Case):
    def machine(self, hosts):
        try:
            m = Machine(hosts)
        except NotAvailable as e:
            self.skipTest(str(e))
        self.addCleanup(m.close)
        return m

    def folder(self):
        folder = tempfile.mkdtemp(prefix="pseudo-cluster-names-")
        self.addCleanup(shutil.rmtree, folder, True)
        return folder


class Containers(Machines):
    """Three servers like in containers: each has a name and the usual ports."""

    def setUp(self):
        self.dir, self.processes = self.folder(), {}

    def conf(self, sid, *lines):
        data = os.path.join(self.dir, "zoo%d" % sid)
        os.makedirs(data, exist_ok=True)
        with open(os.path.join(data, "myid"), "w") as f:
            f.write("%d\n" % sid)
        with open(data + ".cfg", "w") as f:
            f.write("\n".join(("tickTime=200", "initLimit=20", "syncLimit=10", "dataDir=%s" % data, "clientPort=2181",
                               "clientPortAddress=zoo%d" % sid, "admin.enableServer=false", "cnxTimeout=500") + lines) + "\n")
        return data + ".cfg"

    def members(self):
        for sid in 1, 2, 3:
            self.conf(sid, *("server.%d=zoo%d:2888:3888" % (n, n) for n in (1, 2, 3)))

    def start(self, machine, sid):
        path = os.path.join(self.dir, "zoo%d" % sid)
        with open(path + ".log", "ab") as log:
            p = subprocess.Popen(with_parent(machine.command([program("zkserver"), "start-foreground", path + ".cfg"])),
                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.processes[sid] = p
        self.addCleanup(self.kill, sid)

    def kill(self, sid):
        self.processes[sid].kill()
        self.processes[sid].wait()

    def log(self, sid):
        with open(os.path.join(self.dir, "zoo%d.log" % sid)) as f:
            return f.read()

    def mode(self, machine, sid):
        status, said = machine.run([program("zkserver"), "status", os.path.join(self.dir, "zoo%d.cfg" % sid)])
        return said.split("Mode: ")[1].strip() if status == 0 else None

    def wait_modes(self, machine, **modes):
        for name, mode in modes.items():
            wait_for("%s to be %s" % (name, mode), lambda name=name, mode=mode: self.mode(machine, int(name[3:])) == mode)

    @harness.slow
    def test_a_member_comes_back_with_another_address(self):
        hosts = "127.0.1.1 zoo1\n127.0.1.2 zoo2\n127.0.1.%d zoo3\n"
        m = self.machine(hosts % 3)
        self.members()
        for sid in 1, 2, 3:
            self.start(m, sid)
        # Otherwise a server could lack the epoch, and lose the election that follows.
        wait_for("all servers", lambda: all(self.mode(m, sid) for sid in (1, 2, 3)))
        self.kill(3)
        self.wait_modes(m, zoo1="follower", zoo2="leader")
        m.set_hosts(hosts % 33)
        self.start(m, 3)
        self.wait_modes(m, zoo3="follower")
        self.kill(2)  # zoo1 must find zoo3 at its new address
        self.wait_modes(m, zoo1="follower", zoo3="leader")

    @harness.slow
    def test_a_name_server_that_does_not_answer(self):
        m = self.machine("127.0.1.1 zoo1\n127.0.1.2 zoo2\n")
        m.silence_names()
        self.members()
        self.start(m, 1)
        self.start(m, 2)
        self.wait_modes(m, zoo1="follower", zoo2="leader")
        wait_for("the cause in the log", lambda: re.search(r"WARN .*\bzoo3\b", self.log(1)))

    @harness.slow
    def test_the_shell_and_a_name_server_that_does_not_answer(self):
        m = self.machine("127.0.1.1 zoo1\n")
        m.silence_names()
        self.conf(1)
        self.start(m, 1)
        self.wait_modes(m, zoo1="standalone")
        status, said = m.run([program("zkcli"), "-timeout", "2000", "-server", "zoo1:2181,zoo3:2181", "ls", "/"])
        self.assertEqual((status, "zookeeper" in said), (0, True), said)
        status, said = m.run([program("zkcli"), "-timeout", "500", "-server", "zoo3:2181", "ls", "/"])
        self.assertNotEqual(status, 0)
        self.assertIn("zoo3: ", said)

    @harness.slow
    def test_a_server_that_waits_for_its_own_name_can_be_stopped(self):
        m = self.machine(LOCAL)
        m.silence_names()
        self.members()
        self.start(m, 1)
        wait_for("the cause in the log", lambda: re.search("WARN .*: zoo1", self.log(1)))
        self.processes[1].terminate()
        self.assertEqual(self.processes[1].wait(DEADLINE), 0)

    def test_a_server_whose_own_name_is_unknown(self):
        m = self.machine(LOCAL)
        m.write("nsswitch.conf", "hosts: files\n")
        self.members()
        status, said = m.run([program("zkserver"), "start-foreground", os.path.join(self.dir, "zoo1.cfg")])
        self.assertNotEqual(status, 0)
        # The static program asks name servers regardless of nsswitch.conf; there is none here.
        self.assertIn(": zoo1: ", said)


class Launcher(Machines):
    """The servers of the launcher can be reached by the names in their configurations, and by other names only if these allow it."""

    def setUp(self):
        self.dir = self.folder()

    def confs(self, n, host, *lines):
        """Writes configurations of a user, in which all servers have the address `host`."""
        os.makedirs(os.path.join(self.dir, "confs"))
        for sid in range(1, n + 1):
            text = ["tickTime=200", "initLimit=50", "syncLimit=10", "dataDir=data/zoo%d" % sid, "4lw.commands.whitelist=*"] + list(lines)
            text += ["clientPort=%d" % (2181 + sid)]
            if n > 1:
                text += ["server.%d=%s:%d:%d" % (k, host, 2665 + k, 3665 + k) for k in range(1, n + 1)]
            with open(os.path.join(self.dir, "confs", "zoo%d.cfg" % sid), "w") as f:
                f.write("\n".join(text) + "\n")

    def pc(self, machine, *args, **kw):
        status, said = machine.run([program("pseudo-cluster"), "-C", self.dir] + list(args), **kw)
        self.assertEqual(status, 0, said)
        return said

    def up(self, machine, *args, **kw):
        self.addCleanup(machine.run, [program("pseudo-cluster"), "-C", self.dir, "down"])
        return self.pc(machine, "up", *args, **kw)

    def listeners(self, machine):
        """Returns the addresses on which servers listen, such as "127.0.0.1:2182"."""
        found = []
        for table, family, size in ("tcp", socket.AF_INET, 4), ("tcp6", socket.AF_INET6, 16):
            for line in machine.run(["cat", "/proc/net/" + table])[1].splitlines()[1:]:
                address, state = line.split()[1], line.split()[3]
                host, port = address.split(":")
                if state == "0A":
                    words = [bytes.fromhex(host[i:i + 8])[::-1 if sys.byteorder == "little" else 1] for i in range(0, 2 * size, 8)]
                    found.append("%s:%d" % (socket.inet_ntop(family, b"".join(words)), int(port, 16)))
        return sorted(found)

    def serves(self, machine, *servers):
        for server in servers:
            status, said = machine.run([program("zkcli"), "-server", server, "ls", "/"])
            self.assertEqual((status, "zookeeper" in said), (0, True), (server, said))

    def test_localhost_is_ipv6_first(self):
        m = self.machine("::1 localhost\n127.0.0.1 localhost\n")
        self.confs(3, "localhost", "clientPortAddress=localhost")
        self.up(m, "3")
        self.serves(m, "localhost:2182", "127.0.0.1:2183", "[::1]:2184")
        self.pc(m, "kill", "leader")
        self.pc(m, "wait", "serving")

    def test_localhost_is_ipv6_alone(self):
        m = self.machine("::1 localhost\n")
        self.confs(3, "localhost", "clientPortAddress=localhost")
        self.up(m, "3")
        self.serves(m, "localhost:2182", "[::1]:2184")

    def test_without_an_address_localhost_is_served(self):
        m = self.machine(LOCAL)
        self.up(m, "1", "--ports", "2181")
        self.serves(m, "127.0.0.1:2182", "[::1]:2182", "localhost:2182")
        self.assertEqual(m.run([program("zkcli"), "-server", "127.0.0.2:2182", "ls", "/"])[0] == 0, False)

    def test_the_environment_opens_it_to_others(self):
        m = self.machine(LOCAL)
        self.up(m, "1", "--ports", "2181", env=dict(os.environ, ZOO_LISTEN="0.0.0.0"))
        self.serves(m, "127.0.0.2:2182", "[::1]:2182")
        self.assertIn("0.0.0.0:2182", self.listeners(m))
        self.assertIn(":::2182", self.listeners(m))

    @peers
    def test_apache_listens_on_loopback_alone(self):
        try:
            apache_command("zoo.cfg")
        except NotAvailable as e:
            self.skipTest(str(e))
        m = self.machine(LOCAL)
        self.confs(3, "127.0.0.1")
        self.up(m, "3", "--engine", "apache:2")
        found = self.listeners(m)
        self.assertEqual([a for a in found if not a.startswith(("127.0.0.1:", "::1:", "::ffff:127.0.0.1:"))], [])
        self.assertIn("127.0.0.1:2184", found)
        self.serves(m, "127.0.0.1:2182", "127.0.0.1:2183", "[::1]:2184")
