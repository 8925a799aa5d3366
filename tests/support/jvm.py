"""Options for JVMs in tests: little memory, only the fast compiler, and an AOT cache of the classes of Apache ZooKeeper, which saves most
of the time for loading and linking them. If CI is set, the first test that needs this archive creates it. Java loads the whole archive at each start, so the
classes of TLS and of the admin server are only in a second archive, the large one."""
from __future__ import annotations

import contextlib
import fcntl
import os
import shutil
import subprocess
import tempfile
import time
import urllib.request
import zipfile
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path

import wire

# Most JVMs run only for seconds and would spend a third of that on compiling. So they use only the fast compiler, which inlines only tiny
# methods.
FAST_COMPILER = ["-XX:TieredStopAtLevel=1", "-XX:C1MaxInlineSize=10"]
FAST_START = [*FAST_COMPILER, "-XX:+UseSerialGC", "-XX:-UsePerfData"]
# A server or a shell often exits after a few requests, so it compiles only frequently used code.
LIGHT = [*FAST_START, "-XX:CompileThresholdScaling=3", "-Xmx128m"]
JAVA = ["java", *FAST_START]
FAST_TOOL = ["-J" + flag for flag in FAST_START]
JAVAC = ["javac", *FAST_TOOL]
KEYTOOL = ["keytool", *FAST_TOOL]
MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
SECONDS = 60

# Without these options, Java warns about libraries that use native code or sun.misc.Unsafe.
NO_WARNINGS = ["--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"]
# By default, Java compiles the methods of the training run at each start, and moves the archive to a random address. These options turn
# both off, which saves a fifth of the start time.
AOT_QUICK_START = ["-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTReplayTraining", "-XX:ArchiveRelocationMode=0"]


def launcher_variables(options: list[str]) -> dict[str, str]:
    """Returns the environment variables with which the launcher starts Apache's servers with these options."""
    return {"SERVER_JVMFLAGS": " ".join(options)}


def flags(class_path: str, stem: str, port: Callable[[], int], large: bool = False) -> list[str]:
    """Returns the options for a server's JVM. `stem` begins the path of the archive, and each class path gets its own. While another process
    creates the archive, it is not used. The JVM silently ignores an archive of another Java version or other jars, and then starts slowly."""
    archive = Path(f"{stem}-{zlib.crc32(class_path.encode()):08x}-{'large' if large else 'small'}.aot")
    if not archive.exists():
        # The archives take a minute to create, which only a run of all rings regains.
        if not os.environ.get("CI"):
            return common_options()
        with open(f"{archive}.lock", "w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return common_options()
            if not archive.exists():
                make(class_path, archive, port, large)
    if archive.stat().st_size == 0:
        return common_options()
    return [*common_options(archive), *AOT_QUICK_START, f"-XX:AOTCache={archive}", "-Xlog:aot=off"]


def common_options(archive: Path | None = None) -> list[str]:
    """Returns the options that must be the same when the archive is created and when it is used."""
    options = [*LIGHT, *NO_WARNINGS]
    if archive and os.path.exists(f"{archive}.jar"):
        options += [f"-Xbootclasspath/a:{archive}.jar", "-Djavax.management.builder.initial=OnlyOwnBeans"]
    return options


def run(*command: str | Path) -> None:
    subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=SECONDS, check=True)


def make(class_path: str, archive: Path, port: Callable[[], int], large: bool) -> None:
    """Creates the archive. If this fails, an empty file prevents further attempts."""
    draft = Path(f"{archive}.draft")
    with tempfile.TemporaryDirectory(prefix="pseudo-cluster-e2e-") as name:
        folder, record = Path(name), Path(name, "record")
        with contextlib.suppress(OSError, subprocess.SubprocessError):  # without javac, the servers keep the JVM's beans
            make_jar(folder, Path(f"{archive}.jar"))
        try:
            java = ["java", *common_options(archive), "-cp", class_path]
            train(java, ["-XX:AOTMode=record", f"-XX:AOTConfiguration={record}"], folder, port, large)
            # This step must load a new class from the jars. Otherwise Java 25.0.2 accepts the archive with any class path (JDK-8377932).
            (folder / "more").write_text("org/apache/zookeeper/version/VersionInfoMain\n")
            run(*java, "-XX:AOTMode=create", f"-XX:AOTConfiguration={record}", f"-XX:AOTCache={draft}", f"-XX:ExtraSharedClassListFile={folder}/more")

            # The JVM must refuse the archive with other jars, or a member of another release would run the classes of this one.
            assert is_accepted(draft, archive, class_path) and not is_accepted(draft, archive, f"{folder}:{class_path}")
        except (OSError, AssertionError, wire.Closed, subprocess.SubprocessError):
            draft.unlink(missing_ok=True)
    draft.touch()
    draft.rename(archive)


def is_accepted(draft: Path, archive: Path, class_path: str) -> bool:
    """Returns whether the JVM uses `draft`, the future `archive`, with this class path."""
    try:
        run("java", *common_options(archive), "-XX:AOTMode=on", f"-XX:AOTCache={draft}", "-cp", class_path, "-version")
    except subprocess.CalledProcessError:
        return False
    return True


def make_jar(folder: Path, path: Path) -> None:
    run(*JAVAC, "--release", "25", "-d", folder, Path(__file__).with_name("OnlyOwnBeans.java"))
    with zipfile.ZipFile(path, "w") as jar:
        jar.write(folder / "OnlyOwnBeans.class", "OnlyOwnBeans.class")


def train(java: list[str], recording: list[str], folder: Path, port: Callable[[], int], large: bool) -> None:
    """Lets one member load the usual classes: it follows and then leads, and serves a client. For the large archive, it also uses TLS and
    serves an admin page. Only this member gets the JVM options in `recording`."""
    clients, admin = (port(), port()), port()
    settings = "".join(f"server.{sid}=127.0.0.1:{port()}:{port()};127.0.0.1:{client}\n" for sid, client in enumerate(clients, 1))
    settings += quorum_tls(folder) if large else ""
    with_admin = f"admin.enableServer={str(large).lower()}\nadmin.serverAddress=127.0.0.1\nadmin.serverPort={admin}\n"

    with member([*java, *recording], 1, folder / "recorded", settings + with_admin) as recorded:
        # The other member wins the first election by its id. It loses the second, because it returns without data.
        for name, mode in ("first", "follower"), ("second", "leader"):
            with member(java, 2, folder / name, settings + "admin.enableServer=false\n") as other:
                wait_for_mode(clients[0], mode, [recorded, other])
                send_requests(clients[0])
                if large:  # the page needs a quorum
                    urllib.request.urlopen(f"http://127.0.0.1:{admin}/commands/monitor", timeout=SECONDS).close()


def quorum_tls(folder: Path) -> str:
    """Returns the lines of zoo.cfg for TLS between the members, with a new certificate."""
    if not shutil.which("openssl"):
        return ""
    key, certificate, both = folder / "key", folder / "certificate", folder / "both.pem"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=localhost",
        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate)
    both.write_text(key.read_text() + certificate.read_text())
    return f"sslQuorum=true\nssl.quorum.keyStore.location={both}\nssl.quorum.trustStore.location={both}\n"


@contextlib.contextmanager
def member(java: list[str], sid: int, folder: Path, settings: str) -> Iterator[subprocess.Popen[bytes]]:
    folder.mkdir()
    (folder / "myid").write_text(str(sid))
    (folder / "zoo.cfg").write_text(f"tickTime=1000\ninitLimit=30\nsyncLimit=30\n4lw.commands.whitelist=*\ndataDir={folder}\n{settings}")
    with subprocess.Popen([*java, MAIN, f"{folder}/zoo.cfg"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            yield server
            server.terminate()
            server.wait(SECONDS)
        finally:
            server.kill()


def wait_for_mode(port: int, mode: str, servers: list[subprocess.Popen[bytes]]) -> None:
    end = time.monotonic() + SECONDS
    while f"Mode: {mode}" not in four_letter_word(port, b"srvr"):
        assert time.monotonic() < end, f"the member has not become a {mode}"
        assert all(server.poll() is None for server in servers), "a member has exited"
        time.sleep(0.2)


def send_requests(port: int) -> None:
    """Sends the most frequent kinds of requests."""
    with wire.Conn(("127.0.0.1", port)) as c:
        c.connect()
        path = c.create("/a-", flags=wire.EPHEMERAL_SEQUENTIAL)
        c.get(path, watch=True)
        c.multi((wire.SET, wire.set_data(path, b"x")), (wire.CREATE2, wire.create("/b")))
        c.sync()
        c.children("/")
        c.ok(wire.GET_ACL, wire.buf(path))
        c.ok(wire.DELETE, wire.versioned("/b"))
        c.close_session()
    four_letter_word(port, b"mntr")


def four_letter_word(port: int, word: bytes) -> str:
    """Returns the answer to a four-letter word, or an empty text if the member does not listen yet."""
    try:
        with wire.Conn(("127.0.0.1", port)) as c:
            c.send_raw(word)
            return b"".join(iter(lambda: c.sock.recv(65536), b"")).decode()
    except OSError:
        return ""
