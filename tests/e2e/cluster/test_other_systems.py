"""Tests the launcher with single properties of other systems and of libraries. tests/systems/run imitates whole systems."""
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import urllib.parse

import harness
import needs
from ensemble import DEADLINE, program, wait_for
from launcher_case import Case
from transcript_player import TOP
from zkserver_case import alive



class WithoutSignalAtParentDeath(Case):
    def test_a_server_exits_when_its_channel_closes(self) -> None:
        if not shutil.which("setpriv"):
            self.skipTest("this machine has no setpriv")
        self.replace_server('exec setpriv --pdeathsig clear %s "$@"\n' % shlex.quote(program("zkserver")))
        folder = self.up(1)
        status = self.status(folder)
        server = status["servers"][0]["pid"]
        self.addCleanup(lambda: alive(server) and os.kill(server, signal.SIGKILL))

        os.kill(status["supervisor"], signal.SIGKILL)
        wait_for("the exit of the server", lambda: not alive(server))
        self.ok(folder, "up", "1")

    @harness.peers
    def test_apache_exits_with_the_supervisor(self) -> None:
        """Java has no channel, so the kernel or a watcher must end it."""
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--engine", "apache")
        status = self.status(folder)
        server = status["servers"][0]["pid"]
        self.addCleanup(lambda: alive(server) and os.kill(server, signal.SIGKILL))

        os.kill(status["supervisor"], signal.SIGKILL)
        wait_for("the exit of the server", lambda: not alive(server))
        self.ok(folder, "up")


class Libraries(Case):
    def head(self, url: str) -> tuple[bytes, bytes]:
        """Returns the headers of the reply to HEAD, and all bytes after them."""
        parts = urllib.parse.urlsplit(url)
        with socket.create_connection((parts.hostname, parts.port), DEADLINE) as s, s.makefile("rb") as reply:
            s.sendall(f"HEAD {parts.path} HTTP/1.1\r\nHost: {parts.netloc}\r\nConnection: close\r\n\r\n".encode())
            headers, _, rest = reply.read().partition(b"\r\n\r\n")
        return headers, rest

    def test_the_reply_to_head_has_no_body(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "1", "--tls")
        url = pathlib.Path(folder, "security/crl.url").read_text().strip()
        size = os.path.getsize(os.path.join(folder, "security/ca.crl"))
        page = self.ok(folder, "ui", "--no-browser").strip()

        for asked, expected in (url, b"Content-Length: %d\r\n" % size), (url + "x", b" 404 "), (page, b" 405 "):
            headers, body = self.head(asked)
            self.assertIn(expected, headers + b"\r\n")
            self.assertEqual(body, b"")

    def test_the_manual_opens_a_log_in_a_folder_that_is_not_writable(self) -> None:
        if not shutil.which("sqlite3"):
            self.skipTest("the program sqlite3 is missing")
        command = re.findall(r"`(sqlite3 -readonly -vfs .*)`", pathlib.Path(TOP, "docs/reference/storage.md").read_text())[0]
        folder = self.up(3)
        self.ok(folder, "cli", "create", "/a")
        killed, stopped = self.leader(folder)["name"], "zoo1"
        wait_for("the write on " + stopped, lambda: self.pc(folder, "cli", "-server", stopped, "get", "/a")[0] == 0)
        self.ok(folder, "kill", killed)
        self.ok(folder, "down")

        user = needs.without_privileges()
        for name in killed, stopped:
            place = shutil.copytree(os.path.join(folder, "data", name), os.path.join(self.public_folder(), name), symlinks=True)
            subprocess.run(["chmod", "-R", "a=rX", place], check=True)
            out = subprocess.check_output([*shlex.split(command), "select path from history where path = '/a'"], cwd=place, text=True, **user)
            self.assertEqual(out.split()[-1], "/a")

    def public_folder(self) -> str:
        """Returns a new folder that each user can reach."""
        folder = tempfile.mkdtemp(dir="/tmp")
        os.chmod(folder, 0o755)
        self.addCleanup(shutil.rmtree, folder)
        self.addCleanup(subprocess.run, ["chmod", "-R", "u+w", folder], check=True)
        return folder


class ProcessesOfClients(Case):
    def test_a_command_finds_the_process_or_names_linux(self) -> None:
        folder = self.up(1)
        zk = self.kazoo(self.status(folder)["connect"])
        word = f"client:{os.getpid()}"
        for words in ("assert", "watches", word, "=", "0"), ("pause", word), ("drop-clients", "--client", str(os.getpid())):
            self.ok(folder, "heal")
            zk.retry(zk.exists, "/")
            status, out, err = self.pc(folder, *words)
            if needs.LINUX.present and needs.PROC.present:
                self.assertEqual(status, 0, out + err)
            else:
                self.assertNotEqual(status, 0, out)
                self.assertIn("only Linux", " ".join((out + err).split()))


class SilentPorts(Case):
    def silent_address(self) -> str:
        """Returns an address that neither accepts nor refuses a connection, because the queue of its listener is full."""
        listener = socket.create_server(("127.0.0.1", 0), backlog=0)
        self.addCleanup(listener.close)
        for _ in range(4):
            filler = socket.socket()
            self.addCleanup(filler.close)
            filler.setblocking(False)
            filler.connect_ex(listener.getsockname())
        return f"127.0.0.1:{listener.getsockname()[1]}"

    def zkcli(self, hosts: str, **env: str) -> int:
        """Returns the exit code of a read. A wait for a share of the session timeout would exceed the limit of the test."""
        command = [program("zkcli"), "-server", hosts, "-timeout", "60m", "ls", "/"]
        return subprocess.run(command, env={**self.env, **env}, capture_output=True, timeout=self.limit, check=False).returncode

    def test_a_client_goes_on_to_the_next_server(self) -> None:
        hosts = [self.status(self.up(1))["connect"], *[self.silent_address()] * 9]
        self.assertEqual(self.zkcli(",".join(hosts)), 0)

    def test_a_client_does_not_wait_for_a_server_that_is_down(self) -> None:
        silent = self.silent_address()
        self.assertEqual(self.zkcli(silent, ZKCLI_SERVERS_DOWN=silent), 3)

    def test_cli_does_not_wait_for_a_server_that_is_down(self) -> None:
        """The profile no-refusal makes the port silent."""
        folder = self.up(1)
        self.ok(folder, "kill", "1")
        self.assertEqual(self.pc(folder, "cli", "-timeout", "60m", "ls", "/")[0], 3)
