"""Tests the faults that follow one client, and the owner of a lock, with zkserver and through the relays of Apache ZooKeeper."""
import os
import shlex
import socket
import struct
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import harness
import launcher_case
import needs
from ensemble import DEADLINE, program, wait_for

# Opens a session for each line of its input, and prints the id.
INSTANCE = """
import sys, threading
from kazoo.client import KazooClient

def connect(zk):
    zk.start(timeout=600)
    print(hex(zk.client_id[0]), flush=True)

for line in sys.stdin:
    threading.Thread(target=connect, args=[KazooClient(sys.argv[1], timeout=20)], daemon=True).start()
"""

# Starts a server behind a relay for its control channel: PORT COMMAND... Before the first message of a `drop-clients`, the relay connects to
# PORT, and waits until that connection is closed.
LATE_SERVER = """
import os, re, socket, sys, threading

launcher, (server, inherited) = socket.socket(fileno=3), socket.socketpair()
if os.fork():
    os.dup2(inherited.fileno(), 3)
    os.execv(sys.argv[2], sys.argv[2:])
inherited.close()

def forward(source, target, waits):
    try:
        for line in source.makefile("rb"):
            if waits and re.search(b'"drop":true|"refuse":true|"reset-client"', line):
                waits = False
                with socket.create_connection(("127.0.0.1", int(sys.argv[1]))) as gate:
                    gate.recv(1)
            target.sendall(line)
    finally:
        os._exit(0)

threading.Thread(target=forward, args=[server, launcher, False]).start()
forward(launcher, server, True)
"""


class Attempt:
    """A connection that sends a connect request in two parts, like the C client."""

    def __init__(self, case, address, session=0, password=bytes(16)):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), DEADLINE)
        case.addCleanup(self.socket.close)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        request = struct.pack(">iqiqi16s?", 0, 0, 20000, session, 16, password, False)
        self.socket.sendall(struct.pack(">i", len(request)))
        self.socket.sendall(request)

    def answer(self, seconds=DEADLINE):
        """Returns the session and its password, or None if there is no answer in time."""
        self.socket.settimeout(seconds)
        try:
            data = self.socket.recv(41, socket.MSG_WAITALL)
        except socket.timeout:
            return None
        _, _, _, session, _, password = struct.unpack_from(">iiiqi16s", data)
        return session, password

    def ping(self):
        """Returns true if the server answers, and false if the connection is gone."""
        try:
            self.socket.sendall(struct.pack(">iii", 8, -2, 11))
            return len(self.socket.recv(20, socket.MSG_WAITALL)) == 20
        except ConnectionError:
            return False


class Rules:
    """The tests for both kinds of servers."""

    def addresses(self, folder):
        return [s["client"] for s in self.servers(folder).values()]

    def causes(self, folder):
        return [b["cause"] for b in self.status(folder)["broken"]]

    def instance(self, folder):
        """Starts another process, and returns it with the id of its first session."""
        process = subprocess.Popen([sys.executable, "-c", INSTANCE, self.status(folder)["connect"]], text=True, bufsize=1,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process, self.next_session(process)

    def next_session(self, process):
        process.stdin.write("\n")
        return process.stdout.readline().strip()

    def contenders(self, folder, timeout):
        """Returns the holder of /locks/a, a client that waits for the lock, and the event that this client has got it."""
        holder = self.kazoo(self.status(folder)["connect"], timeout=timeout)
        waiter = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        self.assertTrue(holder.Lock("/locks/a").acquire())
        got = threading.Event()
        threading.Thread(target=lambda: waiter.Lock("/locks/a").acquire() and got.set(), daemon=True).start()
        self.ok(folder, "wait", "children", "/locks/a", "=", "2")
        return holder, waiter, got

    def check_the_holder_of_a_lock_is_cut_off(self, folder):
        holder, waiter, got = self.contenders(folder, 4.0)
        session, states = hex(holder.client_id[0]), []
        waiter.add_listener(states.append)
        end = self.done(folder, "drop-clients", "--cut", "--owner", "/locks/a")
        self.assertEqual(end["sessions"], [session])
        self.assertEqual(self.causes(folder), ["cuts-client"] * len(end["servers"]))
        self.assertEqual(self.servers(folder)["zoo1"]["faults"]["blocked"][0]["spared"], [hex(waiter.client_id[0])])
        self.assertTrue(got.wait(DEADLINE))
        self.assertEqual(states, [])
        self.assertFalse(holder.connected)
        why = self.pc(folder, "why", session)[1]
        self.ok(folder, "heal")
        self.assertEqual(self.causes(folder), [])
        wait_for("the next session", lambda: (holder.client_id or [0])[0] not in (0, int(session, 16)))
        holder.stop()
        waiter.stop()
        return why

    def check_the_fault_follows_the_client(self, folder):
        addresses = self.addresses(folder)
        first, other = Attempt(self, addresses[0]).answer(), Attempt(self, addresses[0]).answer()
        bystander, _ = self.instance(folder)
        self.ok(folder, "drop-clients", "--cut", "--session", hex(first[0]))
        blocked = [Attempt(self, a, *first) for a in addresses] + [Attempt(self, a) for a in addresses]
        # These connections are later than the blocked ones, so the servers would have answered those by now.
        for address in addresses:
            self.assertEqual(Attempt(self, address, *other).answer(), other)
        self.assertTrue(self.next_session(bystander))
        self.assertEqual([a.answer(0.02) for a in blocked], [None] * len(blocked))
        self.ok(folder, "heal")
        self.assertNotEqual(blocked[-1].answer()[0], 0)

    def check_one_process_is_slow(self, folder):
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        bystander, _ = self.instance(folder)
        self.ok(folder, "slow-clients", "--client", str(os.getpid()), "--delay", "200ms")
        for request in (lambda: zk.exists("/"), lambda: Attempt(self, self.addresses(folder)[-1]).answer()):
            began = time.monotonic()
            request()
            self.assertGreaterEqual(time.monotonic() - began, 0.2)
        self.ok(folder, "slow-clients", "--client", str(os.getpid()), "--silent")
        pending = zk.exists_async("/")
        self.assertTrue(self.next_session(bystander))
        self.assertFalse(pending.ready())
        self.ok(folder, "slow-clients", "--client", str(os.getpid()))
        self.assertEqual(self.causes(folder), [])
        self.assertTrue(pending.get(timeout=DEADLINE))
        zk.stop()

    def check_one_client_is_reset_and_refused(self, folder):
        address = self.addresses(folder)[0]
        mine, other = Attempt(self, address), self.kazoo(address, timeout=20.0)
        session, states = mine.answer(), []
        other.add_listener(states.append)
        self.assertEqual(self.done(folder, "drop-clients", "--session", hex(session[0]))["dropped"], 1)
        self.assertRaises(ConnectionResetError, mine.answer)
        self.assertEqual(Attempt(self, address, *session).answer(), session)
        self.ok(folder, "drop-clients", "--refuse", "--session", hex(session[0]))
        self.assertRaises(ConnectionResetError, Attempt(self, address, *session).answer)
        other.exists("/")
        self.assertEqual(states, [])
        self.ok(folder, "heal")
        self.assertEqual(Attempt(self, address, *session).answer(), session)
        other.stop()

    def check_expire_finds_the_holder_of_a_lock(self, folder):
        holder, waiter, got = self.contenders(folder, 20.0)
        first = "/locks/a/" + min(holder.get_children("/locks/a"), key=lambda name: name[-10:])
        status, _, err = self.pc(folder, "expire", "--owner", "/locks")
        self.assertEqual(status, 4)
        self.assertIn(first, err)
        self.ok(folder, "slow-clients", "owner:/locks/a")
        end = self.done(folder, "expire", "--owner", "/locks/a")
        self.assertEqual(end["expired"], 1)
        self.assertIn(first, end["note"])
        self.assertTrue(got.wait(DEADLINE))
        holder.stop()
        waiter.stop()


class OneClient(Rules, launcher_case.Case):
    def setUp(self):
        super().setUp()
        needs.PROC.require()

    def up(self, n=3, name="c"):
        folder = self.cluster(name)
        self.ok(folder, "up", str(n), "--fast", "--tick", "200ms", "--set", "maxSessionTimeout=20000", "--set", "syncLimit=50")
        return folder

    @harness.slow
    def test_the_holder_of_a_lock_is_cut_off(self):
        self.assertIn("`drop-clients --cut --owner /locks/a` blocked", " ".join(self.check_the_holder_of_a_lock_is_cut_off(self.up()).split()))

    @harness.slow
    def test_the_fault_follows_the_client(self):
        self.check_the_fault_follows_the_client(self.up())

    def test_one_process_is_slow(self):
        self.check_one_process_is_slow(self.up())

    def test_one_client_is_reset_and_refused(self):
        self.check_one_client_is_reset_and_refused(self.up(1))

    @harness.slow
    def test_expire_finds_the_holder_of_a_lock(self):
        self.check_expire_finds_the_holder_of_a_lock(self.up())

    def test_a_client_that_has_moved_is_reset_again_only_if_it_is_refused(self):
        """zoo2 gets the command only after the client has moved there from zoo1."""
        gate = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(gate.close)
        gate.settimeout(DEADLINE)
        late = shlex.join([sys.executable, "-c", LATE_SERVER, str(gate.getsockname()[1])])
        server = shlex.quote(program("zkserver"))
        self.replace_server(f'unset PSEUDO_CLUSTER_FORKS\ncase "$*" in *zoo2.cfg*) exec {late} {server} "$@" ;; esac\nexec {server} "$@"\n')
        for i, words in enumerate(("all", "--session SESSION", "all --refuse", "--session SESSION --refuse")):
            with self.subTest(words), ThreadPoolExecutor() as pool:
                folder = self.up(2, str(i))
                first, second = self.addresses(folder)
                old = Attempt(self, first)
                session = old.answer()
                command = pool.submit(self.ok, folder, "drop-clients", *words.replace("SESSION", hex(session[0])).split())
                with gate.accept()[0]:
                    self.assertRaises(ConnectionResetError, old.answer)
                    new = Attempt(self, second, *session)
                    self.assertEqual(new.answer(), session)
                command.result()
                self.assertEqual(new.ping(), "--refuse" not in words)

    def test_a_server_that_was_down_has_the_fault(self):
        folder = self.up()
        down = next(s for s in self.servers(folder).values() if s["role"] == "follower")
        self.ok(folder, "kill", down["name"])
        session = Attempt(self, self.leader(folder)["client"]).answer()
        self.ok(folder, "drop-clients", "--refuse", "--session", hex(session[0]))
        self.ok(folder, "restart", down["name"])
        self.assertRaises(ConnectionResetError, Attempt(self, down["client"], *session).answer)

    @harness.slow
    def test_each_client_has_its_own_duration(self):
        folder = self.up(1)
        (brief, _), (lasting, _) = self.instance(folder), self.instance(folder)
        self.ok(folder, "drop-clients", "--cut", "--client", str(brief.pid), "--for", "300ms")
        self.ok(folder, "drop-clients", "--cut", "--client", str(lasting.pid))
        self.assertTrue(self.next_session(brief))
        self.assertEqual([b["pid"] for b in self.servers(folder)["zoo1"]["faults"]["blocked"]], [lasting.pid])
        self.ok(folder, "reset")
        self.assertEqual(self.causes(folder), [])

    def test_mistakes(self):
        folder = self.up(1)
        for code, verb, *args in ((4, "drop-clients", "--cut", "--session", "0x1"), (4, "drop-clients", "--cut", "--client", "1"),
                                  (4, "slow-clients", "--delay", "1s", "--owner", "/nothing"), (4, "slow-clients", "--session", "0x1"),
                                  (2, "drop-clients", "--cut"), (2, "drop-clients", "--owner", "/a", "--client", "1"),
                                  (2, "drop-clients", "--owner", "/a", "--share", "30%")):
            self.assertEqual(self.pc(folder, verb, *args)[0], code, args)
        self.assertEqual(self.causes(folder), [])
        for words, hint in (("slow leader 50ms", "--delay 50ms"), ("slow-clients all 1s", "--delay 1s"), ("pause leader 5s", "--for 5s"),
                            ("isolate leader in", "unexpected argument 'in'"), ("kill follower 2", "follower,2")):
            status, _, err = self.pc(folder, *words.split())
            self.assertEqual(status, 2)
            self.assertIn(hint, " ".join(err.split()))


@harness.peers
class OneClientOfApache(Rules, launcher_case.Case):
    def test_the_relays_follow_one_client(self):
        self.need_apache()
        needs.PROC.require()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--fast", "--engine", "apache", "--tick", "200ms", "--set", "maxSessionTimeout=20000", "--timeout", "120s")
        self.check_the_holder_of_a_lock_is_cut_off(folder)
        self.check_expire_finds_the_holder_of_a_lock(folder)
        self.check_the_fault_follows_the_client(folder)
        self.check_one_process_is_slow(folder)
        self.check_one_client_is_reset_and_refused(folder)
