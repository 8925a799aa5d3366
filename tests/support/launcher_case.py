"""The base class of tests that run `pseudo-cluster` as a user does."""
import json
import os
import shutil
import socket
import subprocess
import tempfile

import harness
import jvm
import needs
from ensemble import ENGINE, NotAvailable, apache_command, package_flags, program


class Case(harness.Case):
    limit = 60  # the time limit of a command, in seconds

    def setUp(self):
        if ENGINE == "apache":
            self.skipTest("our launcher")
        self.folder = tempfile.mkdtemp(prefix="pseudo-cluster-e2e-up-")
        self.addCleanup(shutil.rmtree, self.folder, True)
        # The tests must not use the user's clusters or settings.
        self.env = {k: v for k, v in os.environ.items() if not k.startswith(("PSEUDO_CLUSTER", "ZOOKEEPER_", "MAKE", "PYTHONUNBUFFERED"))}
        self.env.update(HOME=self.folder, XDG_STATE_HOME=self.folder, XDG_RUNTIME_DIR=self.folder, TMPDIR=self.folder,
                        PSEUDO_CLUSTER_ZKSERVER=program("zkserver"))

    def need_apache(self):
        try:
            apache_command("zoo.cfg")
        except NotAvailable as e:
            self.skipTest(str(e))
        self.env.update(jvm.launcher_variables(package_flags()))
        self.limit = 180  # a command may start several JVMs in succession, and each takes 15 s on a busy machine

    def preload(self, library):
        """Loads one of our libraries into all commands. It uses a link, because LD_PRELOAD cannot contain a space."""
        self.env["LD_PRELOAD"] = os.path.join(self.folder, library)
        os.symlink(program(library), self.env["LD_PRELOAD"])

    def replace_server(self, script):
        """Lets the launcher start this shell script instead of zkserver."""
        server = os.path.join(self.folder, "server")
        with open(server, "w") as f:
            f.write("#!/bin/sh\n" + script)
        os.chmod(server, 0o755)
        self.env.update(PSEUDO_CLUSTER_ZKSERVER=server)

    def cluster(self, name="c"):
        """Returns a folder for a cluster, which is stopped at the end of the test."""
        folder = os.path.join(self.folder, name)
        os.makedirs(folder, exist_ok=True)
        self.addCleanup(self.pc, folder, "down")
        return folder

    def pc(self, folder, *args, timeout=None):
        """Runs the launcher and returns (status, stdout, stderr). Processes that it leaves running must not keep our pipes open."""
        where = ["-C", folder] if folder else []
        try:
            done = subprocess.run([program("pseudo-cluster")] + where + list(args), stdin=subprocess.DEVNULL,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, cwd=self.folder, env=self.env,
                                  timeout=timeout or self.limit)
        except subprocess.TimeoutExpired as e:
            printed = ((e.stdout or b"") + (e.stderr or b"")).decode(errors="replace")
            raise AssertionError("`%s` has not ended after %d s. It has printed:\n%s" % (" ".join(args), e.timeout, printed)) from None
        return done.returncode, done.stdout, done.stderr

    def ok(self, folder, *args):
        status, out, err = self.pc(folder, *args)
        self.assertEqual(status, 0, "%s: %s%s" % (" ".join(args), out, err))
        return out

    def objects(self, folder, *args, code=0):
        """Returns the objects that a command prints with --json."""
        status, out, err = self.pc(folder, "--json", *args)
        self.assertEqual(status, code, "%s: %s%s" % (" ".join(args), out, err))
        return [json.loads(line) for line in out.splitlines()]

    def done(self, folder, *args, code=0):
        """Returns the last object of a command with --json. Its field `facts` has the previous ones by their kinds."""
        *facts, end = self.objects(folder, *args, code=code)
        end["facts"] = {f["fact"]: f for f in facts}
        return end

    def status(self, folder):
        return json.loads(self.ok(folder, "status", "--json"))

    def servers(self, folder):
        return {s["name"]: s for s in self.status(folder)["servers"]}

    def leader(self, folder):
        leaders = [s for s in self.status(folder)["servers"] if s["role"] == "leader"]
        if not leaders:
            self.fail("there is no leader:\n" + self.pc(folder, "why")[1] + self.pc(folder, "timeline")[1])
        return leaders[0]

    def up(self, n=3, name="c"):
        folder = self.cluster(name)
        self.out = self.ok(folder, "up", str(n))
        return folder

    def keep_ports(self, folder, *further):
        """Binds the ports of a running cluster until the test ends. Otherwise the kernel can give one to another test while the cluster is
        down, and `up` then chooses new ones. The launcher can still bind them, because these sockets do not listen.
        further: ports of the cluster that `status` does not list."""
        if not needs.LINUX.present:
            return
        addresses = [server[kind] for server in self.status(folder)["servers"] for kind in ("client", "quorum", "election")]
        for address in filter(None, [*addresses, *further]):
            holder = socket.socket()
            self.addCleanup(holder.close)
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
            holder.bind(("127.0.0.1", int(str(address).rpartition(":")[2])))

    def write_and_read(self, folder):
        zk = self.kazoo(self.status(folder)["connect"])
        path = zk.create("/t-", b"x", sequence=True)
        self.assertEqual(zk.get(path)[0], b"x")
        zk.stop()
