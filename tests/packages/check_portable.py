#!/usr/bin/env python3
"""Tests `make portable`: the programs of its archive run in a folder with no other files, without a shell."""

from __future__ import annotations

import glob
import os
import shutil
import socket
import subprocess
import tempfile
import threading

import machine

machine.enter(target="portable")

import harness
from ensemble import builddir


class NameServer(threading.Thread):
    """Answers on 127.0.0.1:53 for the given names, and reports all others as not existing."""

    def __init__(self, names: dict[str, str]) -> None:
        super().__init__(daemon=True)
        self.names = names
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 53))

    def run(self) -> None:
        while True:
            query, sender = self.socket.recvfrom(512)
            self.socket.sendto(self.answer(query), sender)

    def answer(self, query: bytes) -> bytes:
        words, at = [], 12
        while query[at]:
            words.append(query[at + 1:at + 1 + query[at]].decode())
            at += 1 + query[at]
        question, address = query[12:at + 5], self.names.get(".".join(words))
        flags = b"\x81\x80" if address else b"\x81\x83"
        record = b""
        if address and question[-4:-2] == b"\0\1":  # asked for an A record
            record = b"\xc0\x0c\0\1\0\1\0\0\0\x3c\0\4" + socket.inet_aton(address)
        return query[:2] + flags + b"\0\1\0" + bytes([bool(record)]) + b"\0\0\0\0" + question + record


class Portable(harness.Case):
    archive = ""

    @classmethod
    def setUpClass(cls) -> None:
        cls.archive, = glob.glob(builddir() + "/pseudo-cluster-*-linux-*.tar.gz")

    def setUp(self) -> None:
        root = tempfile.mkdtemp(prefix="pseudo-cluster-portable-")
        self.addCleanup(shutil.rmtree, root)
        subprocess.run(["tar", "-C", root, "--strip-components=1", "-xf", self.archive], check=True)
        self.machine = machine.Machine(root)
        self.addCleanup(self.machine.close)

    def test_ensemble_where_nothing_else_is(self) -> None:
        machine.boot_kill_and_write(self.machine, "/bin/")

    def test_programs_are_found_through_links_from_elsewhere(self) -> None:
        os.makedirs(self.machine.path("/usr/local/bin"))
        for name in ("pseudo-cluster", "zkcli"):
            os.symlink("/bin/" + name, self.machine.path("/usr/local/bin/" + name))
        machine.boot_kill_and_write(self.machine, "/usr/local/bin/")

    def test_first_argument_names_the_program_where_links_are_lost(self) -> None:
        for name in ("zkserver", "zkcli"):
            as_link = self.machine.run("/bin/" + name, "version")
            os.unlink(self.machine.path("/bin/" + name))
            self.assertEqual(self.machine.run("/bin/pseudo-cluster", name, "version"), as_link)
        out = self.machine.run("/bin/pseudo-cluster", "-C", "/tmp/cluster", "up", "3", status=1)
        self.assertIn("zkserver", out)

    def test_names_come_from_hosts_and_dns_whatever_nsswitch_says(self) -> None:
        NameServer({"zoo.example": "127.0.0.7"}).start()
        self.machine.write("/etc/hosts", "127.0.0.9 in-hosts\n")
        self.machine.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        for sources in (None, "files dns", "files mymachines mdns4_minimal [NOTFOUND=return] resolve [!UNAVAIL=return] myhostname"):
            if sources:
                self.machine.write("/etc/nsswitch.conf", f"passwd: files systemd sss\nhosts: {sources}\n")
            for name, said in (("in-hosts", "Connection refused"), ("zoo.example", "Connection refused"),
                               ("nowhere.example", "unknown host name")):
                with self.subTest(sources=sources, name=name):
                    out = self.machine.run("/bin/zkcli", "-server", name + ":2181", "-timeout", "1000", "ls", "/", status=3)
                    self.assertIn(said, out)

    def test_kerberos_is_built_in(self) -> None:
        """The KDC is a program of this machine. The static programs must not need its libraries."""
        if not shutil.which("krb5kdc", path="/usr/sbin:" + os.environ["PATH"]):
            self.skipTest("no KDC: apt-get install krb5-admin-server")
        launcher = [self.machine.path("/bin/pseudo-cluster"), "-C", self.machine.path("/tmp/cluster")]
        subprocess.run([*launcher, "up", "3", "--kerberos"], check=True, stdout=subprocess.DEVNULL)
        try:
            who = subprocess.run([*launcher, "cli", "whoami"], check=True, stdout=subprocess.PIPE, text=True).stdout
            self.assertIn("sasl: client@PSEUDO-CLUSTER.TEST", who)
        finally:
            subprocess.run([*launcher, "down"], check=True, stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    harness.main()
