"""Tests the host names of servers: lookups in each language, a restart at another address, and a name that is removed."""
import os
import re
import shutil
import socket
import subprocess
import sys

import harness
import hostnames_case
from ensemble import program, wait_for
from hostnames_case import name_of

PYTHON = """
import socket, sys
try:
    print(socket.getaddrinfo(sys.argv[1], 1)[0][4][0])
except socket.gaierror as e:
    print("unknown" if e.errno == socket.EAI_NONAME else e)
"""
OTHER_FUNCTIONS = """
import socket
print(socket.gethostbyname_ex("ZOO2.pseudo-cluster.test.")[2][0], socket.getnameinfo(("127.1.0.2", 1), socket.NI_NUMERICSERV)[0],
      socket.getnameinfo(("127.1.9.2", 1), 0)[0], socket.getfqdn("zoo2.pseudo-cluster.test"), socket.gethostbyname("localhost"))
"""
KAZOO = """
import os, subprocess, sys, threading
from kazoo.client import KazooClient
zk, back = KazooClient(os.environ["ZOOKEEPER_CONNECT"], timeout=20), threading.Event()
zk.start()
session = zk.client_id
zk.add_listener(lambda state: state == "CONNECTED" and back.set())
subprocess.run([sys.argv[1], "restart", "all", "--new-address", *sys.argv[2:]], check=True, stdout=subprocess.DEVNULL)
print(os.environ["ZOOKEEPER_CONNECT"].split(":")[0], back.wait(30) and zk.retry(zk.sync, "/") and zk.client_id == session)
"""
ALL_ADDRESSES = """
import os, socket
name, port = os.environ["ZOOKEEPER_HEADLESS"].split(":")
try:
    found = [a[4] for a in socket.getaddrinfo(name, port, type=socket.SOCK_STREAM)]
except socket.gaierror:
    found = []
assert not found or socket.gethostbyname_ex(name)[2] == [host for host, _ in found]
for address in found:
    socket.create_connection(address).close()
print(*[host for host, _ in found])
"""
JAVA = """
import java.net.InetAddress;
public class Lookup {
    static int count() { try { return InetAddress.getAllByName("zoo.pseudo-cluster.test").length; } catch (Exception e) { return 0; } }
    public static void main(String[] program) throws Exception {
        for (String[] words : new String[][] {{"drop-name", "all"}, {"heal", "all"}, {"kill", "1"}}) {
            new ProcessBuilder(program[0], words[0], words[1]).start().waitFor();
            System.out.println(count());
        }
    }
}
"""
NODE = "require('dns').lookup(process.argv[1], (error, address) => console.log(error ? error.code : address))"
GO = """package main

import ("fmt"; "net"; "os")

func main() {
	if found, err := net.LookupHost(os.Args[1]); err == nil {
		fmt.Println(found[0])
	} else {
		fmt.Println(err.(*net.DNSError).IsNotFound)
	}
}
"""


class Hostnames(hostnames_case.Case):
    @harness.slow
    def test_python_resolves_the_present_address(self):
        folder, env = self.named("3")
        self.assertEqual([server.split(":")[0] for server in env["ZOOKEEPER_CONNECT"].split(",")], [name_of(i) for i in (1, 2, 3)])
        self.assertEqual([self.status(folder)[key] for key in ("hostnames", "connect")], [env["ZOOKEEPER_CONNECT"], env["ZOOKEEPER_ADDRESSES"]])
        self.assert_follows(folder, env, "unknown", sys.executable, "-c", PYTHON)
        self.assertEqual(self.output(env, sys.executable, "-c", PYTHON, name_of(9)), "unknown")
        self.assertEqual(self.output(env, sys.executable, "-c", OTHER_FUNCTIONS).split(),
                         ["127.1.0.2", name_of(2), "127.1.9.2", name_of(2), "127.0.0.1"])

    @harness.slow
    def test_a_client_in_c_follows_a_server_with_tls(self):
        folder, env = self.named("1", "--tls=required")
        old = self.servers(folder)["zoo1"]["client"].split(":")
        self.output(env, program("zkcli"), "create", "/a", "kept")
        self.ok(folder, "restart", "1", "--new-address")
        self.assertEqual(self.output(env, program("zkcli"), "get", "/a"), "kept")
        self.assertEqual(self.ok(folder, "cli", "get", "/a"), "kept\n")
        self.assertRaises(ConnectionRefusedError, socket.create_connection, (old[0], int(old[1])))

    def test_kazoo_keeps_its_session_under_run(self):
        out = self.ok(None, "run", "-q", "-n", "1", "--hostnames", "--", sys.executable, "-c", KAZOO, program("pseudo-cluster"))
        self.assertEqual(out.split(), [name_of(1), "True"])

    @harness.slow
    def test_one_name_follows_all_servers(self):
        folder, env = self.named("3")
        self.assertEqual(self.status(folder)["headless"], env["ZOOKEEPER_HEADLESS"])
        for command, expected in (("status", "0.1 0.2 0.3"), ("kill 1", "0.2 0.3"), ("restart 1,2 --new-address", "1.1 1.2 0.3"), ("add", "1.1 1.2 0.3 0.4"),
                                  ("remove 1", "1.2 0.3 0.4"), ("drop-name 3", "1.2 0.4"), ("stop all", ""), ("heal", ""), ("up", "1.2 0.3 0.4")):
            self.ok(folder, *command.split())
            self.assertEqual(self.output(env, sys.executable, "-c", ALL_ADDRESSES).split(), ["127.1." + end for end in expected.split()], command)

    def test_a_new_server_gets_the_address_of_a_removed_one(self):
        folder, env = self.named("3")
        self.ok(folder, "remove", "3")
        self.ok(folder, "add")
        self.assertEqual(self.output(env, sys.executable, "-c", ALL_ADDRESSES).split(), ["127.1.0.1", "127.1.0.2", "127.1.0.3"])

    def test_the_port_of_the_name_for_all_is_free_at_each_address(self):
        folder, env = self.named("3")
        port = int(env["ZOOKEEPER_HEADLESS"].split(":")[1])
        self.ok(folder, "down")
        with socket.create_server(("127.1.0.2", port)):
            self.ok(folder, "up")
        self.assertNotEqual(self.status(folder)["headless"], env["ZOOKEEPER_HEADLESS"])

    @harness.slow
    def test_the_certificates_contain_the_name_for_all(self):
        folder, env = self.named("3", "--tls=required")
        self.ok(folder, "kill", "1")
        env["ZOOKEEPER_CONNECT"] = env["ZOOKEEPER_HEADLESS"]
        self.assertIn("zookeeper", self.output(env, program("zkcli"), "ls", "/"))

    @harness.slow
    def test_kazoo_keeps_its_session_with_the_name_for_all(self):
        """The restart is rolling, because kazoo stops reconnecting if the name has no address."""
        out = self.ok(None, "run", "-q", "-n", "3", "--hostnames", "--", "sh", "-c", 'ZOOKEEPER_CONNECT=$ZOOKEEPER_HEADLESS exec "$@"', "sh",
                      sys.executable, "-c", KAZOO, program("pseudo-cluster"), "--rolling")
        self.assertEqual(out.split(), ["zoo.pseudo-cluster.test", "True"])

    @harness.peers
    def test_the_manual_turns_off_the_caches_of_java(self):
        if not shutil.which("javac"):
            self.skipTest("there is no JDK")
        with open(os.path.join(os.path.dirname(__file__), "..", "..", "..", "docs", "reference", "recipes.md")) as f:
            manual = f.read()
        for name, text in ("Lookup.java", JAVA), ("no-cache", "\n".join(re.findall(r"`(networkaddress\S*)`", manual))):
            with open(os.path.join(self.folder, name), "w") as f:
                f.write(text)
        option = re.search(r"`(-Djava.security.properties=)FILE`", manual)[1] + "no-cache"
        out = self.ok(None, "run", "-q", "-n", "3", "--hostnames", "--", "java", "-XX:TieredStopAtLevel=1", option, "Lookup.java", program("pseudo-cluster"))
        self.assertEqual(out.split(), ["0", "3", "2"])

    def test_the_fault_lasts_like_the_others(self):
        folder, env = self.named("3")
        zk = self.kazoo(self.servers(folder)["zoo2"]["client"])
        self.ok(folder, "drop-name", "2")
        zk.create("/still-connected")
        self.ok(folder, "restart", "2")
        self.assertEqual([(b["cause"], b["servers"]) for b in self.status(folder)["broken"]], [("no-name", [2])])
        self.assertIn("drop-name", self.pc(folder, "why", "2")[1])
        self.assertEqual(self.output(env, sys.executable, "-c", PYTHON, name_of(2)), "unknown")
        self.ok(folder, "add")
        self.assertEqual(self.output(env, sys.executable, "-c", PYTHON, name_of(4)), "127.1.0.4")
        self.ok(folder, "reset")
        self.assertEqual(self.output(env, sys.executable, "-c", PYTHON, name_of(2)), "127.1.0.2")
        self.ok(folder, "drop-name", "all", "--for", "50ms")
        wait_for("the end of the fault", lambda: not self.status(folder)["broken"])
        self.assertEqual(self.output(env, sys.executable, "-c", PYTHON, name_of(3)), "127.1.0.3")

    def test_the_variables_of_the_user_stay(self):
        folder, env = self.named("1")
        self.env.update(GODEBUG="http2client=0", LD_PRELOAD=env["LD_PRELOAD"])
        again = self.objects(folder, "env")[0]
        self.assertEqual([again["GODEBUG"], again["LD_PRELOAD"]], ["http2client=0,netdns=cgo", env["LD_PRELOAD"]])

    def test_mistakes(self):
        for option in ("--reconfig", "--listen=0.0.0.0"):
            self.assertEqual(self.pc(self.cluster(), "up", "3", "--hostnames", option)[0], 2)
        folder = self.up(1, "plain")
        for words in (["drop-name", "1"], ["restart", "1", "--new-address"]):
            status, _, err = self.pc(folder, *words)
            self.assertEqual(status, 4)
            self.assertIn("--hostnames", err)

    @harness.peers
    def test_node_resolves_the_present_address(self):
        if not shutil.which("node"):
            self.skipTest("there is no node")
        self.assert_follows(*self.named("1"), "ENOTFOUND", "node", "-e", NODE)

    @harness.peers
    def test_go_resolves_the_present_address(self):
        if not shutil.which("go"):
            self.skipTest("there is no go")
        with open(os.path.join(self.folder, "lookup.go"), "w") as f:
            f.write(GO)
        # Without cgo, the program would send the name to a name server.
        subprocess.run(["go", "build", "lookup.go"], cwd=self.folder, env=dict(os.environ, CGO_ENABLED="1"), check=True)
        self.assert_follows(*self.named("1"), "true", os.path.join(self.folder, "lookup"))

    @harness.peers
    def test_apache_zookeeper_has_the_name_for_all(self):
        self.need_apache()
        folder, env = self.named("2", "--engine", "apache:1", "--timeout", "120s")
        self.assertEqual(self.output(env, sys.executable, "-c", ALL_ADDRESSES), "127.1.0.1 127.1.0.2")

    @harness.peers
    def test_the_relay_of_apache_zookeeper_moves(self):
        self.need_apache()
        folder, env = self.named("1", "--engine", "apache", "--timeout", "120s")
        self.ok(folder, "restart", "1", "--new-address", "--timeout", "120s")
        self.assertTrue(self.servers(folder)["zoo1"]["client"].startswith("127.1.1.1:"))
        self.assertIn("zookeeper", self.output(env, program("zkcli"), "ls", "/"))
