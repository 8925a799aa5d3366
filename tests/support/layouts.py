"""Generates the folders of an ensemble as its owner might arrange them, and compares `up` with `zkserver start`.

The owner's start is the judge: after it, `up` must run the same servers with the same settings and znodes. At the end, `down --clean` must
keep each file of the owner, and all data that no command was asked to delete."""
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import shlex
import shutil
import socket
import sqlite3
import subprocess
import tempfile

from ensemble import DEADLINE, ports, program, wait_for

# The path of each server's file, and the folders in which owners start such a server. {} is the server's id.
SHAPES = {"flat": ("conf/zoo{}.cfg", [".", "conf", "bin", "node{}"]),
          "top": ("zk-{}.cfg", ["."]),
          "nested": ("conf/zk{}/zoo.cfg", [".", "conf", "conf/zk{}"]),
          "folders": ("z{0}/z{0}.cfg", [".", "z{}"]),
          "installations": ("zk{}/conf/zoo.cfg", [".", "zk{}", "zk{}/bin", "zk{}/conf"])}


class Violation(AssertionError):
    pass


def expect(is_true, text):
    if not is_true:
        raise Violation(text)


@dataclasses.dataclass
class Server:
    sid: int
    cfg: pathlib.Path
    folder: pathlib.Path  # in which the owner starts it
    data: pathlib.Path
    log: pathlib.Path
    port: int


class Layout:
    """The files of one ensemble. `files` contains the text of each file that the owner has written."""

    def __init__(self, rng, top):
        self.project, self.files = top / "my project", {}
        self.shape = rng.choice(list(SHAPES))
        self.pattern, folders = SHAPES[self.shape]
        self.folder = rng.choice(folders)
        self.data_dir = rng.choice(self.data_dirs(top))
        self.log_dir = self.data_dir + rng.choice(["", "", "-log", "/log"])
        self.dynamic = rng.choice([None, None, "relative", "absolute"])
        self.reconfigures = rng.random() < (0.6 if self.dynamic else 0.15)
        self.env_file = rng.choice([None, "java.env", "zookeeper-env.sh"])
        self.template = rng.choice([None, None, "no dataDir", "placeholders"])

        self.n_observers = rng.choice([0, 0, 1])
        n = 3 + self.n_observers
        self.ids = rng.choice([list(range(1, n + 1)), list(range(n)), sorted(rng.sample(range(40), n))])
        self.observers = rng.sample(self.ids, self.n_observers)
        self.servers = [self.server(sid) for sid in self.ids]

    def __str__(self):
        names = "pattern", "folder", "data_dir", "log_dir", "ids", "observers", "dynamic", "reconfigures", "env_file", "template"
        return ", ".join(f"{name} {getattr(self, name)}" for name in names)

    def data_dirs(self, top):
        choices = ["data/zk{}", "./d{}", f"{self.project}/data/zk{{}}", f"{top}/elsewhere/{{}}"]
        if "{" in self.folder:
            choices += ["./data", "data"]
        if self.folder.endswith(("bin", "conf")):
            choices.append("../data" if "{" in self.folder else "../d{}")
        return choices

    def server(self, sid):
        folder = self.project / self.folder.format(sid)
        data, log = (pathlib.Path(os.path.normpath(folder / path.format(sid))) for path in (self.data_dir, self.log_dir))
        return Server(sid, self.project / self.pattern.format(sid), folder, data, log, ports.take())

    def write(self, path, text):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        self.files[path] = text

    def settings(self, s, members):
        text = (f"tickTime=500\ninitLimit=20\nsyncLimit={10 + s.sid}\ndataDir={self.data_dir.format(s.sid)}\nforceSync=no\n"
                "admin.enableServer=false\n4lw.commands.whitelist=*\n")
        if self.log_dir != self.data_dir:
            text += f"dataLogDir={self.log_dir.format(s.sid)}\n"
        if self.reconfigures:
            text += "reconfigEnabled=true\nstandaloneEnabled=false\n"
        if not self.dynamic:
            return text + f"clientPort={s.port}\n" + members

        path = s.cfg.with_name(f"members-{s.sid}.dynamic")
        self.write(path, members)
        return text + f"dynamicConfigFile={path if self.dynamic == 'absolute' else os.path.relpath(path, s.folder)}\n"

    def create(self):
        members = ""
        for s in self.servers:
            role = "observer" if s.sid in self.observers else "participant"
            client = f";127.0.0.1:{s.port}" if self.dynamic else ""
            members += f"server.{s.sid}=127.0.0.1:{ports.take()}:{ports.take()}:{role}{client}\n"

        for s in self.servers:
            s.folder.mkdir(parents=True, exist_ok=True)
            self.write(s.cfg, self.settings(s, members))
            self.write(s.data / "myid", f"{s.sid}\n")
            self.write(s.data / "notes.txt", "the owner's notes\n")
            if self.env_file:
                self.write(s.cfg.with_name(self.env_file), f'N={100 + s.sid}\nexport SERVER_JVMFLAGS="-Dzookeeper.maxClientCnxns=$N"\n')

        self.write(self.project / "logs/notes.txt", "the owner's notes\n")
        if self.template:
            paths = "dataDir=@DATA@\nclientPort=@PORT@\n" if self.template == "placeholders" else ""
            self.write(self.project / "zoo-template.cfg", "tickTime=500\ninitLimit=20\nsyncLimit=10\n" + paths + members)


def word(port, text):
    """Returns the answer to a four-letter word, or "" if there is none."""
    try:
        with socket.create_connection(("127.0.0.1", port), DEADLINE) as connection:
            connection.sendall(text.encode())
            return connection.makefile().read()
    except OSError:
        return ""


def settings_of(server):
    """Returns the answer to `conf` without the sizes of the folders, and with one spelling for each folder."""
    wait_for(f"server {server.sid} to serve", lambda: "Mode:" in word(server.port, "srvr"))
    lines = []
    for line in word(server.port, "conf").splitlines():
        key, _, value = line.partition("=")
        if key not in ("dataDirSize", "dataLogSize"):
            lines.append(f"{key}={os.path.realpath(value)}" if key in ("dataDir", "dataLogDir") else line)
    expect(f"serverId={server.sid}" in lines, f"server {server.sid} answers `conf` with {lines}")
    return lines


def stores(server, path):
    """Returns whether the files of a stopped server contain the znode. It reads them without a program of this project."""
    tables = [(file, "log") for file in server.log.glob("log.db")] + [(file, "znode") for file in server.data.glob("version-2/snapshot.*.db")]
    for file, table in tables:
        with contextlib.closing(sqlite3.connect(file)) as db:
            if db.execute(f"select count(*) from {table} where cast(path as text) = ?", (path,)).fetchone()[0]:
                return True
    return False


class Trial:
    def __init__(self, seed, top):
        self.rng = random.Random(seed)
        self.layout = Layout(self.rng, top)
        self.servers = list(self.layout.servers)  # those that no command has removed
        self.ending = [step for step in ("add", "remove", "reset") if self.rng.random() < 0.4]
        self.rng.shuffle(self.ending)

        # Without an option, `add` would take the fixed ports of a project, which tests must not share.
        self.cluster = self.rng.choice([["-C", "."], ["--name", "mine"]] + 3 * [[]] * ("add" not in self.ending))
        self.env = {k: v for k, v in os.environ.items() if not k.startswith(("PSEUDO_CLUSTER", "ZOO")) and not k.endswith("JVMFLAGS")}
        self.env.update(HOME=str(top), XDG_STATE_HOME=str(top), XDG_RUNTIME_DIR=str(top), TMPDIR=str(top),
                        PSEUDO_CLUSTER_ZKSERVER=program("zkserver"))
        self.has_generated_data = False
        self.story = [str(self.layout)]

    def run(self, name, *words, cwd=None, check=True, code=0):
        cwd = cwd or self.layout.project
        done = subprocess.run([program(name), *words], cwd=cwd, env=self.env, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=6 * DEADLINE, check=False)
        if check:
            self.story.append(f"{os.path.relpath(cwd, self.layout.project)}$ {shlex.join([name, *words])}\n{done.stderr}".rstrip())
            expect(done.returncode == code, f"the exit code is {done.returncode}: {done.stdout}")
        return done.stdout

    def pc(self, *words, **options):
        return self.run("pseudo-cluster", *self.cluster, *words, **options)

    def by_hand(self, verb, check=True):
        for s in self.layout.servers:
            if s.folder.exists():
                self.run("zkserver", verb, os.path.relpath(s.cfg, s.folder), cwd=s.folder, check=check)

    def create(self, path):
        self.run("zkcli", "-server", ",".join(f"127.0.0.1:{s.port}" for s in self.servers), "create", path, "kept")

    def expect_everywhere(self, path):
        for s in self.servers:
            wait_for(f"{path} on server {s.sid}",
                     lambda s=s: self.run("zkcli", "-server", f"127.0.0.1:{s.port}", "get", path, check=False).strip() == "kept")

    def plain_up(self):
        """Leaves generated configurations and their data in the cluster's folder."""
        self.layout.project.mkdir(exist_ok=True)
        self.has_generated_data = True
        for words in ["up", "3", "--fast", "--ports", "auto"], ["down"]:
            self.run("pseudo-cluster", *(self.cluster or ["-C", "."]), *words)

    def start_as_owner(self):
        """Returns the settings of each server."""
        try:
            self.by_hand("start")
            settings = [settings_of(s) for s in self.servers]
            self.create("/mine")
            self.expect_everywhere("/mine")
            return settings
        finally:
            self.by_hand("stop", check=False)

    def operands(self):
        files = [os.path.relpath(s.cfg, self.layout.project) for s in self.servers]
        self.rng.shuffle(files)
        return self.rng.choice([["."], [os.path.commonpath(files) or "."], [str(self.layout.project)], files])

    def has_data_inside(self):
        return "--name" not in self.cluster and self.layout.project in self.layout.servers[0].data.parents

    def compare(self, settings):
        self.pc("up", *self.operands())
        ids = sorted(s["id"] for s in json.loads(self.pc("status", "--json"))["servers"])
        expect(ids == self.layout.ids, f"the ids are {ids}")
        for s, wanted in zip(self.servers, settings, strict=False):
            found = settings_of(s)
            expect(found == wanted, f"server {s.sid} has {set(found) - set(wanted)} instead of {set(wanted) - set(found)}")
        self.expect_everywhere("/mine")

        self.pc("kill", "leader")
        self.pc("restart", "down")

        # `lose-data` is documented to refuse (exit code 4) if the data are outside the cluster's folder.
        self.pc("lose-data", "follower", code=0 if self.has_data_inside() else 4)
        self.expect_everywhere("/mine")

    def add(self):
        """`add` takes the id after the highest one, and is documented to refuse if an earlier server with that id has left data."""
        sid = self.servers[-1].sid + 1
        if sid in self.layout.ids:
            is_taken = not self.has_data_inside()
        else:
            is_taken = self.has_generated_data and sid <= 3
        self.pc("add", code=4 if is_taken else 0)

    def end(self):
        for step in self.ending:
            if step == "remove":
                self.pc("remove", str(self.servers.pop(self.rng.randrange(len(self.servers))).sid))
            elif step == "add":
                self.add()
            else:
                self.pc(step)
        znodes = ["/last"] if "reset" in self.ending else ["/mine", "/last"]
        self.create("/last")
        self.expect_everywhere("/last")
        self.pc("down", "--clean")

        # With reconfigEnabled=true, the servers rewrite their configurations.
        rewritten = [s.cfg for s in self.layout.servers if self.layout.reconfigures]
        for path, text in self.layout.files.items():
            expect(path.exists(), f"{path} is deleted")
            expect(path in rewritten or path.read_text() == text, f"{path} is changed")
        for s in self.servers:
            for path in znodes:
                expect(stores(s, path), f"{path} is not in {s.data}")

    def judge(self):
        plain_up = self.rng.choice([None, None, "first", "after the owner's start"])
        if plain_up == "first":
            self.plain_up()
        self.layout.create()
        settings = self.start_as_owner()
        if plain_up == "after the owner's start":
            self.plain_up()
        self.compare(settings)
        self.end()


def run(seed, keep=False):
    """Returns None, or the report of a violation. keep: the folder of such a seed is not deleted."""
    top = pathlib.Path(tempfile.mkdtemp(prefix="pseudo-cluster-layout-")).resolve()
    trial, report = Trial(seed, top), None
    try:
        trial.judge()
    except (AssertionError, subprocess.TimeoutExpired) as violation:
        report = "\n".join([f"seed {seed}" + (f", in {top}" if keep else ""), *trial.story, f"VIOLATION: {violation}"])
    finally:
        if trial.layout.project.exists():
            trial.pc("down", check=False)
        if not (keep and report):
            shutil.rmtree(top)
    return report
