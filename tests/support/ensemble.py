"""Ensembles for the end-to-end tests: creates the zoo.cfg files, runs the members as processes, injects faults, and reads their state.

ENGINE=ours (the default) runs zkserver, and ENGINE=apache runs Apache ZooKeeper. A test that fails only with zkserver shows a bug of
zkserver. ENGINE=mixed uses both in the same ensembles: members with an even number are Apache. apache_release() returns the release
of Apache.

No function sleeps for a fixed time: wait_for() polls a condition until a deadline, and its error names the condition."""
import atexit
import contextlib
import fcntl
import functools
import glob
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

import jvm
from releases import PREVIOUS, REFERENCE, cache_folder

ENGINE = os.environ.get("ENGINE", "ours")
DEADLINE = float(os.environ.get("E2E_DEADLINE", "30"))
jvm_allowed = True  # harness.py sets it for each test
PACKAGE_JAR = "/usr/share/java/zookeeper.jar"
JARS = ("zookeeper", "zookeeper-jute", "slf4j-api", "slf4j-simple", "netty-all", "netty-buffer", "netty-codec",
        "netty-common", "netty-handler", "netty-resolver", "netty-transport", "snappy-java", "metrics-core",
        "commons-cli", "commons-io")


class Timeout(AssertionError):
    """A condition was not met before the deadline."""


class NotAvailable(Exception):
    """The engine, or a program that a test needs, is missing on this machine."""


def wait_for(what, condition, timeout=DEADLINE, interval=None):
    """Returns the first true value of condition(). Raises Timeout, which names `what`, after `timeout` seconds. The calls take at most a
    third of the time, because the observed process needs the rest, for example a JVM that starts. Without an `interval`, the pauses grow
    from 10 ms to 100 ms, and are a twentieth of the time so far, so that a long wait needs few calls."""
    first = time.monotonic()
    end = first + timeout
    while True:
        began = time.monotonic()
        value = condition()
        if value:
            return value
        now = time.monotonic()
        if now >= end:
            raise Timeout("waited %.0f s for %s; last value: %r" % (timeout, what, value))
        pause = min(max(0.01, (now - first) / 20), 0.1) if interval is None else interval
        time.sleep(max(pause, min(2 * (now - began), 0.2)))


# -- programs ----------------------------------------------------------------------------------------------------------

def builddir():
    """Returns the root of the build, which contains the programs: $top_builddir, or the working directory."""
    return os.path.abspath(os.environ.get("top_builddir", "."))


def program(name):
    """Returns the path of one of our programs: $NAME (ZKSERVER, PSEUDO_CLUSTER, CLOAD), or the file in the root of the build, tests/e2e,
    tests/helpers or tests/interop."""
    named = os.environ.get(name.upper().replace("-", "_"))
    if named:
        return os.path.abspath(named)
    for folder in ("", "tests/e2e", "tests/helpers", "tests/interop"):
        path = os.path.join(builddir(), folder, name)
        if os.access(path, os.X_OK) and os.path.isfile(path):
            return path
    raise NotAvailable("%s is not in %s (set %s)" % (name, builddir(), name.upper().replace("-", "_")))


def built_with(library):
    """Returns whether configure has found an optional library, such as GSASL. Programs outside a build folder are taken to have all."""
    try:
        with open(os.path.join(builddir(), "config.h")) as f:
            return "#define HAVE_%s 1" % library in f.read()
    except FileNotFoundError:
        return True


def seeded_program(bug, name):
    """Builds one of our programs with a seeded bug of tests/bugs, and returns its path."""
    build = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "bugs", "build")
    return subprocess.run([build, bug, name], env={**os.environ, "top_builddir": builddir()}, check=True, text=True,
                          stdout=subprocess.PIPE).stdout.strip()


def engine_of(sid):
    """Returns the engine of a member according to ENGINE: ours or apache."""
    if ENGINE not in ("ours", "apache", "mixed"):
        raise NotAvailable("ENGINE is ours, apache or mixed, not %s" % ENGINE)
    return ENGINE if ENGINE != "mixed" else "ours" if sid % 2 == 1 else "apache"


def server_command(cfg, engine=None, properties=(), release=None):
    """Returns the command line that runs a member in the foreground. `properties` are those of a JVM, and `release` is that of Apache
    ZooKeeper if it is not apache_release()."""
    if (engine or engine_of(1)) == "ours":
        return [program("zkserver"), "start-foreground", cfg]
    return apache_command(cfg, properties, release)


def apache_command(cfg, properties=(), release=None):
    return java_command("org.apache.zookeeper.server.quorum.QuorumPeerMain", [cfg], properties, release, uses_tls_or_admin(cfg))


def uses_tls_or_admin(cfg):
    with contextlib.suppress(OSError), open(cfg, "rb") as f:
        return bool(re.search(rb"(?m)^(ssl|admin\.enableServer=true)", f.read()))
    return False


@functools.lru_cache(maxsize=None)
def apache_home(release):
    """Returns the folder of a release of Apache ZooKeeper, which the launcher downloads once per user."""
    home = os.path.join(cache_folder(), "apache-zookeeper-" + release)
    with open(os.path.join(ports.folder, "fetching"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests run in parallel
        if os.path.isdir(home):
            return home
        print("# downloading Apache ZooKeeper %s into %s" % (release, cache_folder()), file=sys.stderr, flush=True)
        done = subprocess.run([program("pseudo-cluster"), "run", "-n", "1", "--engine", "apache@" + release, "--", "printenv", "ZOOKEEPER_HOME"],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    if done.returncode != 0:
        raise NotAvailable("Apache ZooKeeper %s: %s" % (release, done.stderr.strip()))
    return done.stdout.strip()


def need_mark():
    """Fails a test that is about to start a JVM although its ring does not allow one."""
    assert jvm_allowed, "this test starts a JVM: mark it with @harness.peers"


@functools.lru_cache(maxsize=None)
def apache_release():
    """Returns the release of the reference Apache ZooKeeper: $APACHE, where `previous` is PREVIOUS and `system` the system's package
    (3.8). The default is REFERENCE, or the system's package if that is not available."""
    need_mark()
    named, in_vain = os.environ.get("APACHE"), os.path.join(ports.folder, "no-" + REFERENCE)
    if named:
        return PREVIOUS if named == "previous" else named
    if os.path.exists(in_vain) and time.time() - os.path.getmtime(in_vain) < 600:
        return "system"  # so that the next test does not wait for Maven again
    try:
        apache_home(REFERENCE)
        return REFERENCE
    except NotAvailable:
        with open(in_vain, "w"):
            return "system"


def apache_since(major, minor):
    """Returns whether Apache ZooKeeper is of this release or a later one."""
    found = re.match(r"(\d+)\.(\d+)", apache_release())
    return bool(found) and (int(found[1]), int(found[2])) >= (major, minor)


def since(major, minor):
    """Returns whether the server under test is zkserver, or Apache of this release or a later one."""
    return ENGINE == "ours" or apache_since(major, minor)


def apache_jars():
    """Returns the class path of Apache ZooKeeper, which the launcher then uses as well."""
    need_mark()
    if not shutil.which("java"):
        raise NotAvailable("Apache ZooKeeper needs java")
    if apache_release() != "system":
        home = apache_home(apache_release())
        os.environ.setdefault("ZOOKEEPER_HOME", home)
        if "SERVER_JVMFLAGS" not in os.environ:
            os.environ.update(jvm.launcher_variables(jvm_flags()))
        return sorted(glob.glob(os.path.join(home, "lib", "*.jar")))
    jars = [os.path.join(os.environ.get("ZOOKEEPER_JARS", "/usr/share/java"), j + ".jar") for j in JARS]
    missing = [j for j in jars if not os.path.exists(j)]
    if missing:
        raise NotAvailable("Apache ZooKeeper needs %s" % " ".join(missing))
    return jars


def class_path(release=None):
    """Returns the class path of the launcher, because an archive of classes is valid only for one class path."""
    release = release or apache_release()
    if release == "system":
        return ":".join(apache_jars())
    return "{0}/conf:{0}/lib/*:{0}/*".format(apache_home(release))


def jvm_flags(release=None, large=False):
    """`large` selects the archive with the classes of TLS and of the admin server. Only the usual release has it."""
    release = release or apache_release()
    if release == "system":
        return jvm.common_options()
    return jvm.flags(class_path(release), os.path.join(ports.folder, "classes-" + release), ports.take, large and release == apache_release())


def package_flags():
    """Returns the same for the system's package, with the class path that the launcher uses."""
    others = ("slf4j-simple", "netty-codec", "netty-resolver", "netty-transport-native-unix-common")
    class_path = ":".join([PACKAGE_JAR, *("/usr/share/java/%s.jar" % name for name in others)])
    return jvm.flags(class_path, os.path.join(ports.folder, "classes-package"), ports.take)


def prepare_apache():
    """Downloads the releases that the rings use, and creates their archives of classes, so that no test spends its time limit on that. If a
    release is not available, its tests report the cause."""
    if not shutil.which("java"):
        return
    if os.path.exists(PACKAGE_JAR):
        package_flags()
    with contextlib.suppress(NotAvailable):
        if apache_release() != "system":
            for release in dict.fromkeys((apache_release(), PREVIOUS)):
                jvm_flags(release)
            jvm_flags(large=True)


def java_command(main, arguments, properties=(), release=None, large=False):
    """Returns the command line that runs a class of Apache ZooKeeper: the server, or the shell org.apache.zookeeper.ZooKeeperMain."""
    apache_jars()
    return ["java"] + jvm_flags(release, large) + ["-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dfile.encoding=UTF-8"] + [
        "-D" + p for p in properties] + ["-cp", class_path(release), main] + arguments


def with_parent(command):
    """Returns `command` so that the kernel ends it together with this process, where that is possible. A killed test run then leaves no
    server running."""
    setpriv = shutil.which("setpriv")
    return [setpriv, "--pdeathsig", "KILL"] + command if setpriv else command


# -- ports -------------------------------------------------------------------------------------------------------------

class Ports:
    """Reserves ports that no parallel run uses. They are below the ephemeral range, and a lock file for each is held while this process
    runs."""

    FIRST, LAST = 11000, 21000  # without Linux, the launcher chooses ports from 22000 on

    def __init__(self):
        self.folder = os.path.join(tempfile.gettempdir(), "pseudo-cluster-e2e-ports-%d" % os.getuid())
        os.makedirs(self.folder, mode=0o700, exist_ok=True)
        self.held = []
        self.next = random.SystemRandom().randrange(self.FIRST, self.LAST)

    def take(self, offsets=(0,)):
        """Returns a port, and reserves the ports at these offsets from it."""
        for _ in range(self.LAST - self.FIRST):
            port, self.next = self.next, self.next + 1
            if self.next >= self.LAST:
                self.next = self.FIRST
            with contextlib.suppress(OSError), contextlib.ExitStack() as locks:
                for offset in offsets:
                    lock = locks.enter_context(open(os.path.join(self.folder, str(port + offset)), "w"))
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    with socket.socket() as s:
                        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                        s.bind(("127.0.0.1", port + offset))
                self.held.append(locks.pop_all())
                return port
        raise NotAvailable("no free port between %d and %d" % (self.FIRST, self.LAST))

    def take_scheme(self, servers):
        """Returns a value for `up --ports`, and reserves the client, quorum and election ports of this number of servers."""
        return self.take([kind + sid for kind in (0, 100, 200) for sid in range(1, servers + 1)])


ports = Ports()


# -- one member --------------------------------------------------------------------------------------------------------

class Member:
    """A server process with its zoo.cfg and ports."""

    def __init__(self, ensemble, sid):
        self.ensemble, self.sid = ensemble, sid
        self.name = "zoo%d" % sid
        self.folder = os.path.join(ensemble.folder, self.name)
        self.cfg = os.path.join(ensemble.folder, self.name + ".cfg")
        self.log = os.path.join(ensemble.folder, self.name + ".log")
        self.client_port, self.quorum_port, self.election_port = ports.take(), ports.take(), ports.take()
        self.address = ("127.0.0.1", self.client_port)
        self.hosts = "127.0.0.1:%d" % self.client_port
        self.process = None
        self.paused = False
        self.observer = False
        self.engine = engine_of(sid)
        self.release = None  # of Apache ZooKeeper; None: apache_release()
        self.boot_log_at = None  # the size of the log at the start of a JVM; None after its boot

    def __repr__(self):
        return self.name

    # control

    def start(self, env=None):
        assert not self.running(), "%s runs already" % self.name
        self.paused = False
        with open(self.log, "ab") as log:
            self.boot_log_at = log.tell() if self.engine == "apache" and self.ensemble.quorum else None
            command = server_command(self.cfg, self.engine, self.ensemble.properties, self.release)
            self.process = subprocess.Popen(with_parent(command), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            cwd=self.ensemble.folder, env=env, start_new_session=True)
        return self

    def kill(self):
        """Kills the process with SIGKILL and waits for its end."""
        return self.end(signal.SIGKILL)

    def stop(self):
        """Stops the process with SIGTERM and returns its exit status."""
        return self.end(signal.SIGTERM)

    def end(self, sig):
        if self.process is None:
            return None
        if self.process.poll() is None:
            self.process.send_signal(sig)
            if self.paused:
                self.process.send_signal(signal.SIGCONT)
        try:
            status = self.process.wait(DEADLINE)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            raise Timeout("%s did not end %.0f s after signal %d" % (self.name, DEADLINE, sig))
        self.process = None
        return status

    def pause(self):
        """Pauses the process with SIGSTOP: its sockets stay open, but it does not respond."""
        self.process.send_signal(signal.SIGSTOP)
        self.paused = True
        if hasattr(os, "waitid"):
            # The threads do not stop at the same time, so wait until the kernel reports all of them as stopped.
            wait_for("%s to be stopped" % self.name,
                     lambda: os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WNOHANG))

    def resume(self):
        self.process.send_signal(signal.SIGCONT)
        self.paused = False

    def restart(self):
        self.stop()
        return self.start()

    def running(self):
        return self.process is not None and self.process.poll() is None

    # state

    def is_booting(self):
        """Returns whether a JVM has started and has not yet opened its election port. Until then, it contacts no other member."""
        at = self.boot_log_at
        if at is None or not self.running() or self.paused:
            return False
        with open(self.log, "rb") as f:
            f.seek(at)
            if b"election bind port" not in f.read():
                return True
        self.boot_log_at = None
        return False

    def word(self, word, timeout=2.0):
        """Returns the response to a four-letter word, or None."""
        if not self.running() or self.paused:
            return None
        try:
            with socket.create_connection(self.address, timeout=timeout) as s:
                s.sendall(word.encode())
                answer = b""
                while True:
                    piece = s.recv(65536)
                    if not piece:
                        return answer.decode("utf-8", "replace")
                    answer += piece
        except OSError:
            return None

    def srvr(self):
        """Returns the fields of `srvr` as a dict, {} if the server does not serve."""
        answer = self.word("srvr") or ""
        return dict(re.findall(r"^([A-Z][^:\n]*): (.*)$", answer, re.M)) if "Mode: " in answer else {}

    def mode(self):
        """Returns leader, follower, observer or standalone, or None if the server does not serve."""
        return self.srvr().get("Mode")

    def zxid(self):
        """Returns the last applied zxid, or None if the server does not serve."""
        zxid = self.srvr().get("Zxid")
        return int(zxid, 16) if zxid else None

    def wait_serving(self, timeout=DEADLINE):
        def serving():
            if not self.running():
                raise AssertionError("%s ended with status %r\n%s"
                                     % (self.name, self.process and self.process.poll(), self.log_tail()))
            return self.mode()
        return wait_for("%s to serve" % self.name, serving, timeout)

    def log_tail(self, lines=20):
        try:
            with open(self.log, errors="replace") as f:
                return "".join("    %s: %s\n" % (self.name, line.rstrip()) for line in f.readlines()[-lines:])
        except OSError:
            return ""


# -- the ensemble ------------------------------------------------------------------------------------------------------

class Ensemble:
    """N members in a temporary folder. `options` are zoo.cfg lines that extend or replace the defaults below.

    Timeouts are short, so that failures are detected quickly: a tick is 200 ms, syncLimit 2 s, initLimit 10 s. Session timeouts can
    be 400 ms to 60 s. With n=1 and without `quorum=True`, the member is standalone. `engines` sets the engine of each member instead
    of ENGINE; `properties` are passed to each JVM."""

    DEFAULTS = {"tickTime": 200, "initLimit": 50, "syncLimit": 10, "minSessionTimeout": 400, "maxSessionTimeout": 60000,
                "maxClientCnxns": 0, "admin.enableServer": "false", "4lw.commands.whitelist": "*"}

    def __init__(self, n, quorum=None, observers=0, options=None, engines=None, properties=()):
        self.folder = tempfile.mkdtemp(prefix="pseudo-cluster-e2e-")
        self.quorum = n + observers > 1 if quorum is None else quorum
        self.options = dict(self.DEFAULTS, **(options or {}))
        self.properties = properties
        self.members = [Member(self, sid) for sid in range(1, n + observers + 1)]
        for m, engine in zip(self.members, engines or ()):
            m.engine = engine
        for m in self.members[n:]:
            m.observer = True
        for m in self.members:
            self.write_cfg(m)
        live.add(self)

    def write_cfg(self, m):
        os.makedirs(m.folder, exist_ok=True)
        lines = ["%s=%s" % (k, v) for k, v in self.options.items() if v is not None]
        lines += ["dataDir=%s" % m.folder, "clientPortAddress=127.0.0.1", "clientPort=%d" % m.client_port]
        if self.quorum:
            if len(self.members) == 1:
                lines.append("standaloneEnabled=false")
            lines += ["server.%d=127.0.0.1:%d:%d%s" % (p.sid, p.quorum_port, p.election_port,
                                                       ":observer" if p.observer else "") for p in self.members]
            with open(os.path.join(m.folder, "myid"), "w") as f:
                f.write("%d\n" % m.sid)
        with open(m.cfg, "w") as f:
            f.write("\n".join(lines) + "\n")

    def __getitem__(self, sid):
        return self.members[sid - 1]

    @property
    def hosts(self):
        """Returns the connect string of all members."""
        return ",".join(m.hosts for m in self.members)

    def start(self):
        """Starts every member and waits until all serve."""
        try:
            for m in self.members:
                if not m.running():
                    m.start()
            return self.wait_serving()
        except BaseException:
            with contextlib.suppress(AssertionError):
                self.close()
            raise

    def wait_serving(self, timeout=DEADLINE):
        """Waits until all members that are running and not paused serve with one leader."""
        have_served = set()

        def settled():
            # Each query costs a JVM milliseconds, so a round ends at the first member that does not serve.
            modes = {}
            for m in sorted((m for m in self.members if m.running() and not m.paused), key=lambda m: m in have_served):
                modes[m] = m.mode()
                if not modes[m]:
                    break
                have_served.add(m)
            if None in modes.values() or not modes:
                dead = [m for m in self.members if m.process is not None and m.process.poll() is not None]
                if dead:
                    raise AssertionError("%s ended by itself\n%s" % (dead, "".join(m.log_tail() for m in dead)))
                return None
            return modes if sum(v in ("leader", "standalone") for v in modes.values()) == 1 else None
        wait_for("all of %s to serve" % [m for m in self.members if m.running() and not m.paused], settled, timeout)
        return self

    def leader(self, timeout=DEADLINE):
        """Waits for a serving leader and returns it."""
        return wait_for("a leader", lambda: next((m for m in self.members if m.mode() in ("leader", "standalone")), None),
                        timeout)

    def followers(self):
        leader = self.leader()
        return [m for m in self.members if m is not leader and m.running() and not m.paused]

    def close(self):
        """Stops all members and deletes the folder, unless E2E_KEEP=1. Raises AssertionError if a member had exited before, or if a
        zkserver member does not exit correctly."""
        bad = ["%s had ended by itself with status %d" % (m, m.process.returncode)
               for m in self.members if m.process is not None and m.process.poll() is not None]
        for m in self.members:
            if m.running() and not m.paused and m.engine == "ours":
                try:
                    status = m.stop()
                    if status:
                        bad.append("%s ended with status %d after SIGTERM" % (m, status))
                except Timeout as e:
                    bad.append(str(e))
            m.kill()
        tails = self.log_tails() if bad else ""
        if not os.environ.get("E2E_KEEP"):
            shutil.rmtree(self.folder, ignore_errors=True)
        live.discard(self)
        if bad:
            raise AssertionError("%s\n%s" % ("; ".join(bad), tails))

    def log_tails(self):
        """A member that has exited by itself comes first, because CI cuts long outputs."""
        return "".join(m.log_tail() for m in sorted(self.members, key=lambda m: m.process is None or m.running()))


live = set()


@atexit.register
def close_all():
    for ensemble in list(live):
        with contextlib.suppress(AssertionError):
            ensemble.close()


