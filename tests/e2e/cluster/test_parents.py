"""Tests that the programs do not depend on inherited signals and descriptors: blocked or ignored signals, closed descriptors, non-blocking
pipes, and signals from outside the PID namespace."""
import ctypes
import errno
import fcntl
import os
import resource
import select
import signal
import socket
import struct
import subprocess

import harness
import launcher_case
import needs
from ensemble import DEADLINE, ports, program, wait_for
from zkserver_case import alive

ZNODES = 2500  # their names exceed the 64 KiB of a pipe


def block_all():
    signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())


def ignore_child():
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)


def close_standard():
    for fd in range(3):
        os.close(fd)


def reject(call):
    """Makes a system call fail with EPERM from here on, as the seccomp profile of an older container engine does if it does not know it."""
    equal, load, answer, allow, errno_is = 0x15, 0x20, 0x06, 0x7fff0000, 0x00050000
    program = b"".join(struct.pack("HBBI", *line) for line in (
        (load, 0, 0, 0), (equal, 0, 1, call), (answer, 0, 0, errno_is | errno.EPERM), (answer, 0, 0, allow)))
    buffer = ctypes.create_string_buffer(program)
    filtered = struct.pack("HL", len(program) // 8, ctypes.addressof(buffer))
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(38, 1, 0, 0, 0) or libc.prctl(22, 2, filtered, 0, 0):  # PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP
        os._exit(99)


class Case(launcher_case.Case):
    def start(self, name, *args, **kw):
        """Starts a program, which is ended with the test."""
        p = subprocess.Popen([program(name)] + list(args), cwd=self.folder, env=self.env, **kw)
        self.addCleanup(p.wait)
        self.addCleanup(p.kill)
        return p

    def run_with(self, preexec, *command, options=()):
        """Returns the exit code of `run` with this command."""
        return self.start("pseudo-cluster", "run", "-q", "-n", "1", *options, "--", *command, preexec_fn=preexec,
                          stderr=subprocess.DEVNULL).wait(DEADLINE)

    def zoo_cfg(self, data="data", clientPort=0):
        path = os.path.join(self.folder, "zoo.cfg")
        with open(path, "w") as f:
            f.write("dataDir=%s/%s\nclientPort=%d\nadmin.enableServer=false\n" % (self.folder, data, clientPort))
        self.addCleanup(subprocess.run, [program("zkserver"), "stop", path], stdout=subprocess.DEVNULL,
                        stderr=subprocess.DEVNULL)
        return path

    def serves(self, cfg):
        return b"Mode: standalone" in subprocess.run([program("zkserver"), "status", cfg], stdout=subprocess.PIPE,
                                                     stderr=subprocess.DEVNULL).stdout

    def log(self):
        with open(os.path.join(self.folder, "data", "zkserver.log")) as f:
            return f.read()

    def server_pid(self):
        with open(os.path.join(self.folder, "data", "zookeeper_server.pid")) as f:
            return int(f.read())


class Signals(Case):
    def test_a_server_ends_though_its_parent_blocked_all_signals(self):
        cfg = self.zoo_cfg()
        self.assertEqual(self.start("zkserver", "start", cfg, preexec_fn=block_all, stdout=subprocess.DEVNULL,
                                    stderr=subprocess.DEVNULL).wait(DEADLINE), 0)
        pid = self.server_pid()
        os.kill(pid, signal.SIGTERM)
        wait_for("the server to exit", lambda: not alive(pid))

    def test_a_server_in_the_background_continues_after_sighup_and_sigquit(self):
        cfg = self.zoo_cfg(clientPort=ports.take())
        self.assertEqual(self.start("zkserver", "start", cfg, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).wait(DEADLINE), 0)
        for number in (signal.SIGHUP, signal.SIGQUIT):
            os.kill(self.server_pid(), number)
        wait_for("the line about the second signal", lambda: "SIGQUIT" in self.log())
        self.assertTrue(self.serves(cfg))

    def test_a_server_in_the_foreground_continues_after_sigquit_and_stops_at_sighup(self):
        cfg = self.zoo_cfg(clientPort=ports.take())
        p = self.start("zkserver", "start-foreground", cfg, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.addCleanup(p.stderr.close)
        wait_for("the server", lambda: self.serves(cfg))
        p.send_signal(signal.SIGQUIT)
        while "SIGQUIT" not in p.stderr.readline():
            pass
        self.assertTrue(self.serves(cfg))
        p.send_signal(signal.SIGHUP)
        self.assertEqual(p.wait(DEADLINE), 0)
        self.assertIn("shutting down", p.stderr.read())

    def test_a_limit_of_a_files_size_is_an_error_and_no_signal(self):
        p = self.start("zkserver", "start-foreground", self.zoo_cfg(), preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (4096, 4096)),
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.assertGreater(p.wait(DEADLINE), 0)

    def test_run_passes_a_signal_on_though_its_parent_blocked_all(self):
        ready = os.path.join(self.folder, "ready")
        p = self.start("pseudo-cluster", "run", "-q", "-n", "1", "--", "sh", "-c",
                       "trap 'exit 3' TERM; touch %s; while :; do sleep 0.05; done" % ready, preexec_fn=block_all)
        wait_for("the command", lambda: os.path.exists(ready))
        p.terminate()
        self.assertEqual(p.wait(DEADLINE), 3)

    def test_a_signal_during_the_start_reaches_the_script(self):
        # `run` starts the command, copies a script with CRLF, and then starts the script. The long comment delays that start.
        script = os.path.join(self.folder, "faults.sh")
        with open(script, "wb") as f:
            f.write(b"exec tail -f /dev/null\r\n" + (b"#" * 1000 + b"\r\n") * 1000)
        for _ in range(3):
            self.assertEqual(self.run_with(None, "sh", "-c", "kill $PPID; exec tail -f /dev/null", options=("--faults", script)), 128 + signal.SIGTERM)

    @needs.PROC_SIGNALS.required
    def test_the_command_of_run_begins_with_the_usual_signals(self):
        mask = "grep -Eq '^SigBlk:[[:space:]]*0+$' /proc/self/status"
        self.assertEqual(self.run_with(block_all, "sh", "-c", mask), 0)

    def test_exit_codes_though_the_parent_ignores_sigchld(self):
        script = os.path.join(self.folder, "faults.sh")
        with open(script, "w") as f:
            f.write("assert serving = 2\n")
        self.assertEqual(self.run_with(ignore_child, "sh", "-c", "exit 7"), 7)
        self.assertEqual(self.run_with(ignore_child, "sh", "-c", "kill -9 $$"), 128 + signal.SIGKILL)
        self.assertEqual(self.run_with(ignore_child, "true", options=("--faults", script)), 1)

    def test_a_failure_of_what_every_repeats_though_the_parent_ignores_sigchld(self):
        folder = self.up(1)
        p = self.start("pseudo-cluster", "-C", folder, "every", "100ms", "--times", "1", "kill", "--nonsense", preexec_fn=ignore_child,
                       stderr=subprocess.DEVNULL)
        self.assertEqual(p.wait(DEADLINE), 2)

    @needs.LINUX.required
    def test_a_signal_from_outside_the_container_reaches_the_command(self):
        ready = os.path.join(self.folder, "ready")
        p = subprocess.Popen(needs.PID_NAMESPACE.command(program("pseudo-cluster"), "run", "-q", "-n", "1", "--", "sh", "-c",
                                                         "trap 'exit 3' TERM; touch %s; while :; do sleep 0.05; done" % ready),
                             cwd=self.folder, env=self.env, stderr=subprocess.PIPE, text=True)
        self.addCleanup(p.stderr.close)
        self.addCleanup(p.wait)
        self.addCleanup(p.kill)
        wait_for("the command, or an error", lambda: os.path.exists(ready) or p.poll() is not None)
        if p.poll() is not None:
            self.fail(p.stderr.read())
        with open("/proc/%d/task/%d/children" % (p.pid, p.pid)) as f:
            os.kill(int(f.read().split()[0]), signal.SIGTERM)
        self.assertEqual(p.wait(DEADLINE), 3)


@needs.PROC.required
class Containers(Case):
    def test_a_system_call_that_an_older_engine_does_not_know(self):
        clone3 = 435  # the same number on all architectures
        p = self.start("zkserver", "start", self.zoo_cfg(), preexec_fn=lambda: reject(clone3), stdout=subprocess.DEVNULL,
                       stderr=subprocess.PIPE, text=True)
        error = p.communicate(timeout=DEADLINE)[1]
        if p.returncode != 0:  # a C library that does not fall back to clone()
            self.assertIn("clone3", error)

    def test_without_proc(self):
        p = subprocess.run(needs.HIDDEN_PROC.command("sh", "-c", 'umount -l /proc && "$0" run -q -n 3 -- "$0" cli ls /', program("pseudo-cluster")),
                           cwd=self.folder, env=self.env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.assertEqual((p.returncode, p.stdout), (0, "[zookeeper]\n"), p.stderr)


class Descriptors(Case):
    def test_a_server_in_the_background_keeps_no_lock_and_no_pipe(self):
        read, write = os.pipe()
        self.addCleanup(os.close, read)
        with open(os.path.join(self.folder, "lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            p = self.start("zkserver", "start", self.zoo_cfg(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                           pass_fds=(lock.fileno(), write))
            self.assertEqual(p.wait(DEADLINE), 0)
        os.close(write)
        self.assertTrue(alive(self.server_pid()))
        with open(os.path.join(self.folder, "lock")) as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        self.assertEqual(select.select([read], [], [], DEADLINE)[0], [read])
        self.assertEqual(os.read(read, 1), b"")

    def test_all_closed(self):
        cfg = self.zoo_cfg()
        self.assertEqual(self.start("zkserver", "start", cfg, preexec_fn=close_standard).wait(DEADLINE), 0)
        self.assertTrue(alive(self.server_pid()))
        folder = self.cluster()
        self.assertEqual(self.start("pseudo-cluster", "-C", folder, "up", "3", preexec_fn=close_standard).wait(DEADLINE), 0)
        self.assertEqual(len(self.servers(folder)), 3)
        connect = self.status(folder)["connect"]
        self.assertEqual(self.start("zkcli", "-server", connect, "create", "/closed", preexec_fn=close_standard).wait(DEADLINE), 0)
        p = self.start("pseudo-cluster", "run", "-n", "1", "--", "sh", "-c", "exit 7", preexec_fn=close_standard)
        self.assertEqual(p.wait(DEADLINE), 7)

    def read_slowly(self, read, write, command, spoil=lambda: None):
        """Returns the number of bytes that arrive. The reader begins when the pipe is full, and calls spoil() after the first bytes."""
        p = self.start(*command, stdout=write, stderr=subprocess.DEVNULL)
        wait_for("a full pipe", lambda: not select.select([], [write], [], 0)[1])
        got = os.read(read, 1)
        spoil()
        os.close(write)
        while part := os.read(read, 1 << 16):
            got += part
        os.close(read)
        self.assertEqual(p.wait(DEADLINE), 0)
        return len(got)

    def large(self):
        """Tests commands whose output is larger than a pipe."""
        folder = self.cluster()
        self.ok(folder, "up", "1", "--fast")
        connect = self.status(folder)["connect"]
        subprocess.run([program("zkcli"), "-server", connect], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True,
                       input="".join("create /a-name-that-is-not-so-short-%d\n" % i for i in range(ZNODES)).encode())
        return [["pseudo-cluster", "-C", folder, "--json", "log"], ["pseudo-cluster", "-C", folder, "tree", "/"],
                ["pseudo-cluster", "-C", folder, "export", "-"], ["zkcli", "-server", connect, "ls", "-R", "/"]]

    @harness.slow
    def test_large_output_into_what_does_not_block(self):
        def pipe():
            return os.pipe()

        def pair():
            return tuple(s.detach() for s in socket.socketpair())
        for command in self.large():
            whole = len(subprocess.run([program(command[0])] + command[1:], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                       env=self.env).stdout)
            self.assertGreater(whole, 1 << 16)
            for make in (pipe, pair):
                read, write = make()
                os.set_blocking(write, False)
                self.assertEqual(self.read_slowly(read, write, command), whole, "%s into a %s" % (command, make.__name__))
            read, write = os.pipe()
            if needs.PROC.allows("a pipe that another process changes"):
                # Node.js does this to a pipe that it shares with its children.
                got = self.read_slowly(read, write, command, lambda: os.set_blocking(write, False))
                self.assertEqual(got, whole, "%s, while another process changes the pipe" % command)

    @needs.PROC.required
    def test_slow_input_from_what_does_not_block(self):
        connect = self.status(self.up(1))["connect"]
        for i, make in enumerate((os.pipe, lambda: tuple(s.detach() for s in socket.socketpair()))):
            read, write = make()
            os.set_blocking(read, False)
            p = self.start("zkcli", "-server", connect, "create", "/read-%d" % i, "-", stdin=read, stderr=subprocess.DEVNULL)
            os.close(read)
            for part in (b"first ", b"second"):
                wait_for("the program to wait for more", lambda: self.sleeps(p.pid))
                os.write(write, part)
            os.close(write)
            self.assertEqual(p.wait(DEADLINE), 0)
            self.assertEqual(self.kazoo(connect).get("/read-%d" % i)[0], b"first second")

    def sleeps(self, pid):
        with open("/proc/%d/stat" % pid) as f:
            return f.read().rsplit(")", 1)[1].split()[0] in "SZ"

    @needs.DEV_FULL.required
    def test_lost_output_is_a_failure(self):
        folder = self.up(1)
        with open("/dev/full", "w") as full:
            for args in (["status"], ["--json", "status"], ["log"], ["cli", "ls", "/"]):
                p = self.start("pseudo-cluster", "-C", folder, *args, stdout=full, stderr=subprocess.PIPE)
                self.assertNotEqual(p.communicate(timeout=DEADLINE)[1], b"")
                self.assertEqual(p.returncode, 1, args)
