"""Tests the launcher with single properties of macOS and WSL2. tests/systems/run imitates whole systems."""
import os
import shlex
import shutil
import signal

from ensemble import program, wait_for
from launcher_case import Case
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
