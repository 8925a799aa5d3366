"""Options for JVMs in tests: little memory, only the fast compiler, and an archive of the classes of Apache ZooKeeper (class data sharing),
which saves a third of the start time. The first test that needs the archive creates it."""
from __future__ import annotations

import contextlib
import fcntl
import os
import re
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

import wire

# Most JVMs run only for seconds and would spend a third of that on compiling, so only frequently used code is compiled.
FAST_START = ["-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=3", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
LIGHT = [*FAST_START, "-Xmx128m"]
JAVA = ["java", *FAST_START]
JAVAC = ["javac", *("-J" + flag for flag in FAST_START)]
MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
SECONDS = 60


def flags(class_path: str, archive: str, port: Callable[[], int]) -> list[str]:
    """Returns the options for `java`. While another process creates the archive, it is not used. The JVM silently ignores an archive of
    another Java version or other jars, and then starts slowly."""
    if not os.path.exists(archive):
        with open(archive + ".lock", "w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return LIGHT
            if not os.path.exists(archive):
                make(class_path, archive, port)
    if os.path.getsize(archive) == 0:
        return LIGHT
    return [*LIGHT, "-XX:SharedArchiveFile=" + archive, "-Xlog:cds=off"]


def make(class_path: str, archive: str, port: Callable[[], int]) -> None:
    """Creates the archive. If this fails, an empty file prevents further attempts."""
    draft = Path(archive + ".draft")
    with tempfile.TemporaryDirectory(prefix="pseudo-cluster-e2e-") as folder:
        names = Path(folder, "classes")
        try:
            names.write_text("\n".join(loaded_classes(class_path, Path(folder), port)) + "\n")
            subprocess.run(["java", "-Xshare:dump", "-Xmx128m", f"-XX:SharedClassListFile={names}", f"-XX:SharedArchiveFile={draft}", "-cp", class_path],
                           stdin=subprocess.DEVNULL, capture_output=True, timeout=SECONDS, check=True)
        except (OSError, AssertionError, wire.Closed, subprocess.SubprocessError):
            draft.unlink(missing_ok=True)
    draft.touch()
    draft.rename(archive)


def loaded_classes(class_path: str, folder: Path, port: Callable[[], int]) -> list[str]:
    """Runs a leader and a follower that serve a client and an admin page. Returns the lines of their lists of classes, without the numbers
    that each JVM gives them."""
    clients, admin = (port(), port()), port()
    members = "".join(f"server.{sid}=127.0.0.1:{port()}:{port()};127.0.0.1:{client}\n" for sid, client in enumerate(clients, 1))
    with recording_member(class_path, folder / "1", members + f"admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort={admin}\n") as one, \
            recording_member(class_path, folder / "2", members + "admin.enableServer=false\n") as other:
        for client in clients:
            wait_serving(client, [one, other])
            send_requests(client)
        with contextlib.suppress(OSError):  # a package may lack Jetty
            urllib.request.urlopen(f"http://127.0.0.1:{admin}/commands/monitor", timeout=SECONDS).close()

    lines = (line for path in folder.glob("*/classes") for line in path.read_text().splitlines() if " source: " not in line)
    return list(dict.fromkeys(re.sub(r" id: \d+", "", line) for line in lines))


@contextlib.contextmanager
def recording_member(class_path: str, folder: Path, settings: str) -> Iterator[subprocess.Popen[bytes]]:
    """Runs the member whose id is the name of the folder. It lists the classes that it loads."""
    folder.mkdir()
    (folder / "myid").write_text(folder.name)
    (folder / "zoo.cfg").write_text(f"tickTime=1000\ninitLimit=30\nsyncLimit=30\n4lw.commands.whitelist=*\ndataDir={folder}\n{settings}")
    command = ["java", *LIGHT, "-Xshare:off", f"-XX:DumpLoadedClassList={folder}/classes", "-cp", class_path, MAIN, f"{folder}/zoo.cfg"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            yield server
            server.terminate()
            server.wait(SECONDS)
        finally:
            server.kill()


def wait_serving(port: int, servers: list[subprocess.Popen[bytes]]) -> None:
    end = time.monotonic() + SECONDS
    while "Mode: " not in four_letter_word(port, b"srvr"):
        assert time.monotonic() < end, "the member does not serve"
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
