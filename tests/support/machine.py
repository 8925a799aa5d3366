"""An isolated machine for a test: a network with only loopback, and its own /etc/hosts, nsswitch.conf and resolv.conf.

command() and run() run programs in it; other files and users are those of the system. It needs Linux and permission to create
namespaces."""
import os
import shutil
import subprocess
import tempfile

import needs
from ensemble import DEADLINE, NotAvailable, with_parent

BEGIN = """
set -e
ip link set lo up
for name in hosts nsswitch.conf resolv.conf; do mount --bind "$0/$name" "/etc/$name"; done
echo ready
exec cat
"""
# Receives queries and never responds.
SILENT_NAME_SERVER = """
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("127.0.0.1", 53))
print("ready", flush=True)
while True:
    s.recv(4096)
"""


class Machine:
    def __init__(self, hosts):
        """`hosts` is the content of /etc/hosts."""
        for feature in needs.PROC, needs.NETWORK:
            if not feature.present:
                raise NotAvailable(feature.reason)
        self.folder = tempfile.mkdtemp(prefix="pseudo-cluster-machine-")
        self.helpers = []
        self.set_hosts(hosts)
        self.write("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n")
        # A query waits longer than any test runs.
        self.write("resolv.conf", "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
        if not shutil.which("nsenter") or not shutil.which("ip"):
            self.close()
            raise NotAvailable("a machine of one's own needs nsenter and ip (Debian: util-linux, iproute2)")
        self.process = subprocess.Popen(with_parent(needs.NETWORK.command("sh", "-c", BEGIN, self.folder)),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.helpers.append(self.process)
        if self.process.stdout.readline() != "ready\n":
            why = self.process.stderr.read().strip()
            self.close()
            raise NotAvailable("no namespaces here: %s" % why)

    def write(self, name, text):
        with open(os.path.join(self.folder, name), "w") as f:  # overwrites the file, because its inode is mounted
            f.write(text)

    def set_hosts(self, text):
        self.write("hosts", text)

    def silence_names(self):
        """Starts a name server that receives all queries and answers none."""
        server = subprocess.Popen(with_parent(self.command(["python3", "-c", SILENT_NAME_SERVER])), stdout=subprocess.PIPE, text=True)
        self.helpers.append(server)
        assert server.stdout.readline() == "ready\n"

    def command(self, argv):
        """Returns the command that runs argv on the machine; the process is that of the program itself."""
        as_root = ["--user", "--preserve-credentials"] if needs.NETWORK.maps_root else []
        return ["nsenter", "--target", str(self.process.pid), "--mount", "--net"] + as_root + ["--"] + argv

    def run(self, argv, **kw):
        """Returns the exit status and the output on stdout and stderr."""
        done = subprocess.run(self.command(argv), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True,
                              timeout=2 * DEADLINE, **kw)
        return done.returncode, done.stdout

    def close(self):
        for p in reversed(self.helpers):
            p.kill()
            p.communicate()
        shutil.rmtree(self.folder, ignore_errors=True)
