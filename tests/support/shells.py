"""Runs zkcli and Apache's ZooKeeperMain with the same commands, to compare their output, and runs programs on a terminal."""
import os
import pty
import re
import select
import shutil
import signal
import subprocess
import time

import ensemble
import jvm
from ensemble import DEADLINE

MARK = "printwatches"  # a command that changes nothing, prints one line, and needs no server
MARKED = re.compile(r"printwatches is on\n")
PREAMBLE = re.compile(r"\AConnecting to .*\nWelcome to ZooKeeper!\nJLine support is disabled\n")
# In Apache's shell, another thread prints these two lines, so a command's output may come between them.
EVENT = re.compile(r"\nWATCHER::\n|\n(WatchedEvent state:\S+ type:\S+ path:.*?)(?: zxid: -?\d+)?\n")


def zkcli(hosts, *words, stdin=None, options=(), env=None, timeout=DEADLINE):
    """Runs zkcli once. Returns (exit status, stdout, stderr)."""
    command = [ensemble.program("zkcli"), "-server", hosts] + list(options) + list(words)
    r = subprocess.run(command, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=timeout,
                       stdin=subprocess.DEVNULL if stdin is None else None, env=dict(os.environ, **(env or {})))
    return r.returncode, r.stdout, r.stderr


def apache_shell(hosts, words=()):
    """Returns the command line of Apache's shell. Raises ensemble.NotAvailable if it is missing on this machine."""
    # jline would print a prompt and echo the input. The archive of classes needs the full class path, so it is not used.
    jars = ":".join(j for j in ensemble.apache_jars() if "jline" not in os.path.basename(j))
    return ["java", *jvm.LIGHT, "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-Dfile.encoding=UTF-8", "-cp", jars,
            "org.apache.zookeeper.ZooKeeperMain", "-server", hosts, *words]


def apache(hosts, *words, stdin=None):
    r = subprocess.run(apache_shell(hosts, words), input=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                       stdin=subprocess.DEVNULL if stdin is None else None, timeout=3 * DEADLINE)
    return r.returncode, r.stdout, r.stderr


def said(command, commands):
    """Returns the output of each of these commands, stdout and stderr together: (exit status, [text], [events])."""
    script = "".join("%s\n%s\n" % (line, MARK) for line in commands) + "quit\n"
    r = subprocess.run(command, input=script, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=3 * DEADLINE)
    text, events = r.stdout, EVENT.findall(r.stdout)
    parts = MARKED.split(PREAMBLE.sub("", EVENT.sub("", text)))[:-1]
    if len(parts) != len(commands):
        raise AssertionError("%s answered %d of %d commands:\n%s" % (command[0], len(parts), len(commands), text[-2000:]))
    return r.returncode, parts, [e for e in events if e and "type:None" not in e]


def normal(text):
    """Removes everything that differs between runs, and Java's names of exceptions."""
    text = re.sub(r"\borg\.apache\.commons\.cli\.\w+: ", "", text)
    text = re.sub(r"(?m)^([mc]time) = .*", r"\1 = DATE", text)
    text = re.sub(r"(?m)^([cmp]Zxid|ephemeralOwner) = 0x[0-9a-f]{2,}$", r"\1 = 0xN", text)
    return re.sub(r"(?m)^([cmp]Zxid) = 0x[1-9a-f]$", r"\1 = 0xN", text)


class Terminal:
    """A program on a separate terminal. Its output is stored; see() waits for a text after the last one that was found."""

    def __init__(self, command, env=None):
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            try:
                os.execve(command[0], command, {**os.environ, "TERM": "vt100", "COLUMNS": "200", **(env or {})})
            finally:
                os._exit(126)
        self.unseen, self.all, self.status = "", "", None
        self.sent = b""  # all bytes that the terminal received

    def type(self, text):
        os.write(self.fd, text.encode())

    def line(self, text):
        self.type(text + "\r")

    def read(self, wait):
        """Returns whether output has arrived."""
        if not select.select([self.fd], [], [], wait)[0]:
            return False
        try:
            piece = os.read(self.fd, 65536)
        except OSError:
            piece = b""
        self.sent += piece
        # Removes cursor movements and other control sequences of the editor; only the text is compared.
        text = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]|[\r\x07\x08]", "", piece.decode("utf-8", "replace"))
        self.unseen += text
        self.all += text
        return piece != b""

    def see(self, pattern, timeout=DEADLINE):
        end = time.monotonic() + timeout
        while True:
            found = re.search(pattern, self.unseen)
            if found:
                self.unseen = self.unseen[found.end():]
                return found
            if time.monotonic() > end or not self.read(0.1) and self.ended():
                raise AssertionError("waited for %r; the terminal shows:\n%s" % (pattern, self.all[-3000:]))

    def ended(self):
        if self.status is None:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            if pid:
                self.status = os.waitstatus_to_exitcode(status)
        return self.status is not None

    def end(self, timeout=DEADLINE):
        """Waits for the end of the program and returns its exit status."""
        end = time.monotonic() + timeout
        while not self.ended():
            if time.monotonic() > end:
                raise AssertionError("it did not end; the terminal shows:\n%s" % self.all[-3000:])
            self.read(0.05)
        return self.status

    def close(self):
        if not self.ended():
            os.kill(self.pid, signal.SIGKILL)
            self.end()
        os.close(self.fd)


class Zsh(Terminal):
    """Runs zsh on a terminal, because it completes only there. ^X prints the completions of the word at the cursor."""
    CAPTURE = """
fpath=(%(folder)s $fpath); autoload -Uz compinit; compinit -u -D
compadd() {
    local -a added
    builtin compadd "$@"; local done=$?
    [[ " $* " == *" -"[AOD]" "* ]] || { builtin compadd -A added "$@"; print -rl -- $added >>%(folder)s/offers }
    return done
}
offers() { : >%(folder)s/offers; zle complete-word; BUFFER=; mv %(folder)s/offers{,.all} }
zle -N offers; bindkey '^X' offers; print READY
"""

    def __init__(self, folder, name, script, env):
        """The script is installed as for users: in a file with this name, in a folder of fpath."""
        self.folder = os.path.join(folder, "zsh")
        os.mkdir(self.folder)
        for file, text in ((name, script), ("capture", self.CAPTURE % {"folder": self.folder})):
            with open(os.path.join(self.folder, file), "w") as f:
                f.write(text)
        super().__init__([shutil.which("zsh"), "-f", "-i"], env=env)
        self.line("source %s/capture" % self.folder)
        self.see("READY")

    def offers(self, line):
        offers = os.path.join(self.folder, "offers.all")
        self.type(line + "\x18")
        ensemble.wait_for("zsh's offers", lambda: os.path.exists(offers) or self.read(0.01) and False)
        with open(offers) as f:
            found = f.read().split("\n")
        os.unlink(offers)
        return [offer for offer in found if offer]
