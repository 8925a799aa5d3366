"""The base class of tests that work in a checkout with the shipped confs/, or follow the remedies of `why`."""
import glob
import os
import re
import socket

import advice
import launcher_case
from ensemble import DEADLINE, ports

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")


def read(*path):
    with open(os.path.join(*path)) as f:
        return f.read()


class Case(launcher_case.Case):
    def checkout(self, more=""):
        """Returns a folder with the shipped configurations, on ports that no other test uses."""
        folder, taken = self.cluster("checkout"), {}
        os.mkdir(os.path.join(folder, "confs"))
        for name in ("zoo1.cfg", "zoo2.cfg", "zoo3.cfg"):
            text = re.sub(r"\b(218\d|[23]66\d)\b", lambda m: taken.setdefault(m[0], str(ports.take())), read(ROOT, "confs", name))
            with open(os.path.join(folder, "confs", name), "w") as f:
                f.write(text + more.replace("$N", name[3]))
        return folder

    def own_files(self, folder):
        return {path: read(path) for path in glob.glob(os.path.join(folder, "confs", "*"))}

    def settings(self, folder, name="zoo1"):
        """Returns the settings that the running server reports."""
        host, port = self.servers(folder)[name]["client"].rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=DEADLINE) as s, s.makefile() as answer:
            s.sendall(b"conf")
            return dict(line.split("=", 1) for line in answer.read().splitlines() if "=" in line)

    def znodes(self, folder):
        return set(self.kazoo(self.status(folder)["connect"]).get_children("/")) - {"zookeeper"}

    def repair(self, folder, *about):
        """Pastes the remedies of `why` into a shell, and checks that they have helped."""
        why = self.objects(folder, "why", *about)[0]
        if why["remedies"]:
            advice.follow(why, self.env)
        self.assertTrue(self.objects(folder, "why")[0]["well"])

    def fast(self, *options):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", "--tick", "200ms", "--set", "syncLimit=50", "--set", "initLimit=50", *options)
        return folder

    def states(self, folder):
        return [s["state"] for s in self.status(folder)["servers"]]
