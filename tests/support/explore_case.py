"""The base class of tests of `explore`."""
import json
import os
import sys
import textwrap

import launcher_case

# The start of an explored program that uses kazoo. By default, kazoo repeats a request once, after about 0.1 s, and doubles a random pause between its
# attempts to connect. The requests after a fault would then depend on chance and on the speed of the machine.
CLIENT = """
import gc, os, sys
gc.disable()  # the program is short, and the collector would take a seventh of its time
FAULT = os.environ.get("PSEUDO_CLUSTER_FAULT", "")

def import_at_first_use(name, **known):
    def load(attribute):
        if sys.modules.get(name) is stand_in:
            del sys.modules[name]
        return getattr(__import__(name), attribute)
    stand_in = type(sys)(name)
    vars(stand_in).update(known, __getattr__=load)
    sys.modules.setdefault(name, stand_in)

# kazoo imports these modules at once, but few programs need them. No program needs SASL, which is optional for kazoo.
for module in "hashlib", "ipaddress", "json", "ssl", "textwrap", "uuid":
    import_at_first_use(module)
import_at_first_use("inspect", isclass=lambda value: isinstance(value, type))
sys.modules["puresasl"] = None

def connect(hosts=None, timeout=30, **options):
    from kazoo.client import KazooClient
    gc.freeze()  # the exit then skips the objects of kazoo
    forever = {"max_tries": -1, "max_delay": 0.2}
    zk = KazooClient(hosts or os.environ["ZOOKEEPER_CONNECT"], timeout=timeout, command_retry=forever, connection_retry=forever, **options)
    zk.start(60)
    return zk

def states_of(zk):
    # start() can return before the listeners get the first CONNECTED.
    states = []
    zk.add_listener(lambda state: states.append(state) if states or state != "CONNECTED" else None)
    return states
"""


class Case(launcher_case.Case):
    recordings = 0

    def pc(self, folder, *args, **options):
        """With RECORD=FOLDER, each exploration leaves its recording there. tests/explore/README.md explains their use."""
        if args[:1] == ("explore",) and os.environ.get("RECORD") and not {"--record", "--replay"} & set(args):
            self.recordings += 1
            name = f"{self._testMethodName.removeprefix('test_')}-{self.recordings}.jsonl"
            args = ("explore", "--record", os.path.join(os.environ["RECORD"], name), *args[1:])
        return super().pc(folder, *args, **options)

    def explore(self, text, *options):
        """Explores a Python program. Returns exit code, output and errors."""
        path = os.path.join(self.folder, "command.py")
        with open(path, "w") as f:
            f.write(textwrap.dedent(text))
        return self.pc(None, "explore", *options, "--", sys.executable, path, timeout=600)

    def results(self, text, *options):
        status, out, err = self.explore(text, "--json", *options)
        rows = [json.loads(line) for line in out.splitlines()]
        self.assertTrue(rows, err)
        return status, {row["name"]: row for row in rows[:-1]}, rows[-1]
