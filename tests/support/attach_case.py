"""The base class of tests of `attach`."""
import contextlib
import json
import os
import socket
import subprocess
import threading

import launcher_case
from ensemble import program, wait_for

from kazoo.security import make_digest_acl  # found by harness

SECRET = "joes-secret"


class Fake:
    """A server that responds to each connection as the test demands, and records every four-letter word."""

    def __init__(self, answer):
        self.answer, self.words, self.held = answer, [], []
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.hosts = "127.0.0.1:%d" % self.listener.getsockname()[1]
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        with contextlib.suppress(OSError):
            while True:
                s, _ = self.listener.accept()
                word = s.recv(4)
                self.words.append(word)
                answer = self.answer(word)
                if answer is None:
                    self.held.append(s)
                    continue
                s.sendall(answer)
                s.close()

    def close(self):
        self.listener.close()
        for s in self.held:
            s.close()


class Case(launcher_case.Case):
    engines = None

    def foreign(self, n=3, **kw):
        ens = self.ensemble(n, engines=self.engines, **kw)
        return ens.start()

    def fake(self, answer):
        fake = Fake(answer)
        self.addCleanup(fake.close)
        return fake

    def attach(self, hosts, *args, status=0):
        folder = self.cluster("a")
        code, self.out, self.err = self.pc(folder, "attach", hosts, *args)
        self.assertEqual(code, status, self.out + self.err)
        return folder

    def zxids(self, ens):
        return [m.zxid() for m in ens.members]

    def names(self, ens):
        """Returns the names of the servers in attach, which gets their ids from the command conf."""
        return [m.name for m in ens.members]

    def watch(self, folder, *args):
        """Starts watch, and returns a function that returns its output up to that time."""
        path = os.path.join(self.folder, "watched%s" % "".join(args))
        with open(path, "w") as out:
            p = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "watch"] + list(args), stdout=out, env=self.env,
                                 stdin=subprocess.DEVNULL)
        self.addCleanup(p.wait)
        self.addCleanup(p.terminate)

        def so_far():
            with open(path) as f:
                return f.read()
        wait_for("watch to begin", so_far)
        return so_far

    def incidents(self, folder):
        return [json.loads(line) for line in self.ok(folder, "timeline", "--json").splitlines()]

    def tree(self, folder, *args):
        lines = [json.loads(line) for line in self.ok(folder, "tree", "--json", *args).splitlines()]
        return lines[0], {z["path"]: z for z in lines[1:]}

    def fill(self, ens):
        zk = self.kazoo(ens.hosts)
        zk.add_auth("digest", "joe:" + SECRET)
        zk.create("/app", b"text")
        zk.create("/app/binary", b"\x00\xff")
        zk.create("/app/passing", b"e", ephemeral=True)
        zk.create("/private", b"hidden", acl=[make_digest_acl("joe", SECRET, all=True)])
        zk.create("/private/below", b"deep", acl=[make_digest_acl("joe", SECRET, all=True)])
        many = zk.transaction()
        for i in range(300):
            many.create("/app/n%03d" % i, b"x" * i)
        self.assertEqual(many.commit()[-1], "/app/n299")
        for m in ens.members:
            at = self.kazoo(m.hosts)
            at.sync("/")
            wait_for("all at " + m.name, lambda at=at: at.exists("/app/n299"))
            at.stop()
        return zk
