"""Tests `up --tls` and `up --sasl`: clients of several languages connect with what `env` prints, and the launcher's own commands work if TLS is required."""
import os
import re
import socket
import ssl
import stat
import subprocess
import urllib.request

import ensemble
import harness
import quorum_sasl_setup
import security_case
import wire
from ensemble import wait_for
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl
from tls_case import Case, ClientTests, WHO


def address(server):
    host, port = server["client"].rsplit(":", 1)
    return host, int(port)


class Optional(Case):
    @harness.slow
    def test_clients_with_and_without_tls(self):
        folder = self.up("3", "--tls")
        self.assertEqual(self.status(folder)["tls"], "optional")
        self.python_client(folder).create("/by-tls", b"x")
        self.assertEqual(self.kazoo(self.status(folder)["connect"]).get("/by-tls")[0], b"x")
        self.assertIn(WHO, self.ok(folder, "cli", "whoami"))
        public = {"ca.pem", "ca.p12", "ca.jks", "ca.crl", "ca.crl.pem", "client.crt", "crl.url"}
        keys = [f for f in os.listdir(os.path.join(folder, "security")) if f not in public]
        self.assertLessEqual({"ca.key", "client.key", "client.pem", "client.p12", "client.jks", "zoo1.pem", "zoo3.p12", "zoo3.jks"}, set(keys))
        for name in keys:
            self.assertEqual(stat.S_IMODE(os.stat(os.path.join(folder, "security", name)).st_mode), 0o600, name)

    @harness.slow
    def test_tls_stays(self):
        """Restarts, new servers and the next `up` keep it, and clients keep their certificate."""
        folder = self.up("3", "--tls")
        zk = self.python_client(folder)
        self.ok(folder, "restart", "all")
        self.ok(folder, "add", "--observer")
        self.python_client(folder, self.servers(folder)["zoo4"]["client"]).get("/")
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual(self.status(folder)["tls"], "optional")
        zk.retry(zk.get, "/")
        self.ok(folder, "down")
        self.ok(folder, "up", "3", "--tick", "2000ms")  # other options replace it
        self.assertNotIn("tls", self.status(folder))
        self.assertNotIn("ZOOKEEPER_CA", self.objects(folder, "env")[0])

    @harness.slow
    def test_files_of_a_removed_server(self):
        """The private keys of a server are deleted with it, and all others by `down --clean`."""
        folder = self.up("3", "--tls", "--sasl", "--set", "sslQuorum=true")
        security = os.path.join(folder, "security")
        self.ok(folder, "certificate", "zoo3", "revoked")
        self.ok(folder, "certificate", "zoo3", "expired", "--quorum")
        self.assertIn("zoo3-quorum-fault.pem", os.listdir(security))
        self.ok(folder, "remove", "zoo3")
        self.assertEqual([f for f in os.listdir(security) if f.startswith("zoo3")], [])
        self.ok(folder, "certificate", "zoo1", "revoked")
        listed = subprocess.check_output(["openssl", "crl", "-noout", "-text", "-in", os.path.join(security, "ca.crl.pem")], text=True)
        self.assertEqual(listed.count("Revocation Date:"), 1)
        self.ok(folder, "down")
        self.assertIn("client.key", os.listdir(security))
        self.ok(folder, "down", "--clean")
        self.assertFalse(os.path.exists(security))

    def test_run_passes_the_variables(self):
        command = 'test -r "$ZOOKEEPER_CA" && test -r "$ZOOKEEPER_CERT" && test -r "$ZOOKEEPER_KEY" && "$0" whoami'
        status, out, err = self.pc(None, "run", "-n", "1", "--tls", "--", "sh", "-c", command, ensemble.program("zkcli"))
        self.assertEqual(status, 0, err)
        self.assertIn(WHO, out)

    @harness.peers
    def test_apache_zookeeper(self):
        folder = self.up_with_apache(2, "--tls")
        server = self.servers(folder)["zoo2"]
        self.assertNotEqual(server["engine"], "zkserver")
        self.python_client(folder, server["client"]).create("/by-tls", b"x")
        self.assertEqual(self.kazoo(server["client"]).get("/by-tls")[0], b"x")
        verify = Certificates.verify
        for mode, error in Certificates.FAULTS.items():
            self.ok(folder, "certificate", "zoo2", mode)
            wait_for("the new certificate", lambda: verify(self, folder, "zoo2") == error)  # pylint: disable=cell-var-from-loop
        self.ok(folder, "heal")
        wait_for("the valid certificate", lambda: verify(self, folder, "zoo2") == 0)


class Required(Case):
    def test_only_tls_with_a_certificate(self):
        folder = self.up("3", "--tls=required")
        server = address(self.servers(folder)["zoo1"])
        with self.assertRaises((wire.Closed, ConnectionError)):
            self.conn(server).get("/")
        context = ssl.create_default_context(cafile=os.path.join(folder, "security", "ca.pem"))
        with self.assertRaises((ssl.SSLError, ConnectionError)), socket.create_connection(server) as plain:
            with context.wrap_socket(plain, server_hostname="localhost") as s:
                s.sendall(b"srvr")  # with TLS 1.3, the client detects the rejection after the handshake
                if not s.recv(10):
                    raise ConnectionError
        self.python_client(folder).create("/by-tls", b"x")

    @harness.slow
    def test_the_commands_work(self):
        folder = self.up("3", "--tls=required")
        zk = self.python_client(folder)
        zk.create("/mine", b"x", ephemeral=True)
        self.assertEqual([s["ephemerals"] for s in self.objects(folder, "sessions")], [1])
        self.assertEqual(self.done(folder, "kill", "leader")["outcome"], "write")
        self.ok(folder, "up")
        self.ok(folder, "wait", "serving")
        self.ok(folder, "assert", "znode", "/mine", "=", "x")
        self.assertIn("/mine", [z.get("path") for z in self.objects(folder, "tree")])
        self.assertGreater(self.objects(folder, "traffic", "--for", "2s")[-1]["operations"], 0)
        exported = os.path.join(self.folder, "all.json")
        self.ok(folder, "export", exported)
        self.ok(folder, "import", exported, "--merge")
        self.ok(folder, "add")
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual(self.status(folder)["tls"], "required")
        zk.retry(zk.get, "/")

    def test_what_excludes_it(self):
        folder = self.cluster()
        for args in (("--tls=yes",), ("--tls=required", "--reconfig"), ("--tls=required", "--engine", "apache")):
            self.assertEqual(self.pc(folder, "up", "3", "--dry-run", *args)[0], 2, args)
        self.assertEqual(self.pc(folder, "env", "--client", "cobol")[0], 2)


class Certificates(Case):
    """While a server has a certificate with a fault, clients that verify certificates cannot connect to it."""

    FAULTS = {"expired": 10, "wrong-host": 62, "unknown-ca": 20}  # the mode, and OpenSSL's error (X509_V_ERR_*)
    REVOKED = 23

    def verify(self, folder, name="zoo1", revocation=False):
        """Connects with TLS. Returns the error of the verification, or 0."""
        context = ssl.create_default_context(cafile=os.path.join(folder, "security", "ca.pem"))
        if revocation:
            context.load_verify_locations(os.path.join(folder, "security", "ca.crl.pem"))
            context.verify_flags |= ssl.VERIFY_CRL_CHECK_LEAF
        with socket.create_connection(address(self.servers(folder)[name]), ensemble.DEADLINE) as plain:
            try:
                context.wrap_socket(plain, server_hostname="localhost").close()
            except ssl.SSLCertVerificationError as e:
                return e.verify_code
        return 0

    def failed_handshakes(self, folder):
        with socket.create_connection(address(self.servers(folder)["zoo1"]), ensemble.DEADLINE) as plain:
            plain.sendall(b"mntr")
            return int(re.search(r"zk_unsuccessful_handshake\t(\d+)", plain.makefile().read())[1])

    def test_each_fault(self):
        folder, changes = self.up("2", "--tls"), []
        zk = self.python_client(folder, self.servers(folder)["zoo1"]["client"])
        zk.add_listener(changes.append)
        for mode, error in self.FAULTS.items():
            self.assertEqual(self.done(folder, "certificate", "zoo1", mode)["targets"], [1])
            self.assertEqual((self.verify(folder), self.verify(folder, "zoo2")), (error, 0))
            self.assertEqual(self.servers(folder)["zoo1"]["faults"], {"certificate": mode})
            self.assertEqual([(b["cause"], b["verb"], b["servers"]) for b in self.status(folder)["broken"]], [("certificate", "certificate", [1])])
            for about in ((), ("zoo1",)):
                why = self.objects(folder, "why", *about)[0]
                self.assertEqual([(c["cause"], c["server"]) for c in why["causes"]], [("certificate", 1)])
                self.assertFalse(why["well"])
            self.ok(folder, "heal")
            self.assertEqual((self.verify(folder), self.status(folder)["broken"]), (0, []))
        zk.get("/")
        self.assertEqual(changes, [], "open connections must stay open")

    def served_list(self, folder):
        """Returns the revocation list at the URL in the certificates."""
        with open(os.path.join(folder, "security", "crl.url")) as f, urllib.request.urlopen(f.read().strip(), timeout=ensemble.DEADLINE) as r:
            return r.read()

    @harness.slow
    def test_revoked(self):
        """Only clients that check revocation reject the certificate."""
        folder = self.up("2", "--tls")
        zk, before = self.python_client(folder, self.servers(folder)["zoo1"]["client"]), self.served_list(folder)
        done = self.done(folder, "certificate", "zoo1", "revoked")
        self.assertEqual((done["targets"], done["checking"]), ([1], []))
        self.assertEqual([self.verify(folder, "zoo1"), self.verify(folder, "zoo1", True), self.verify(folder, "zoo2", True)], [0, self.REVOKED, 0])
        self.assertNotEqual(self.served_list(folder), before)
        self.assertEqual(self.servers(folder)["zoo1"]["faults"], {"certificate": "revoked"})
        self.assertEqual([(c["cause"], c["server"]) for c in self.objects(folder, "why", "zoo1")[0]["causes"]], [("certificate", 1)])
        zk.get("/")
        self.ok(folder, "heal")
        self.assertEqual((self.verify(folder, "zoo1", True), self.status(folder)["broken"]), (0, []))

    @harness.slow
    def test_servers_check_the_clients(self):
        folder = self.up("1", "--tls=required", "--set", "ssl.crl=true")
        self.python_client(folder).get("/")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.python_client(folder).get("/")

    @harness.slow
    def test_how_a_fault_ends(self):
        folder = self.up("1", "--tls")
        server, first = address(self.servers(folder)["zoo1"]), None
        self.ok(folder, "certificate", "zoo1", "expired", "--for", "100ms")
        wait_for("the fault to end", lambda: not self.status(folder)["broken"])
        self.assertEqual(self.verify(folder), 0)
        first = ssl.get_server_certificate(server)
        self.ok(folder, "certificate", "zoo1", "unknown-ca")
        self.ok(folder, "restart", "zoo1")
        self.assertEqual(self.verify(folder), self.FAULTS["unknown-ca"])
        self.ok(folder, "certificate", "zoo1", "renewed")
        self.assertEqual((self.verify(folder), self.status(folder)["broken"]), (0, []))
        self.assertNotEqual(ssl.get_server_certificate(server), first)
        self.ok(folder, "certificate", "zoo1", "expired")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual((self.verify(folder), self.status(folder)["broken"]), (0, []))

    @harness.slow
    def test_clients_cannot_reconnect_until_heal(self):
        folder = self.up("1", "--tls")
        zk = self.python_client(folder)
        self.assertGreaterEqual(self.done(folder, "certificate", "all", "expired", "--reconnect")["dropped"], 1)
        wait_for("the client to reject the certificate", lambda: self.failed_handshakes(folder))
        self.assertFalse(zk.connected)
        self.ok(folder, "heal")
        wait_for("the client to reconnect", lambda: zk.connected)
        zk.get("/")

    @harness.slow
    def test_the_launcher_sees_the_servers(self):
        """With required TLS, outages are measured and sessions are listed in spite of the fault."""
        folder = self.up("3", "--tls=required")
        zk = self.python_client(folder)
        self.ok(folder, "certificate", "all", "expired")
        self.assertIn(hex(zk.client_id[0]), [s["session"] for s in self.objects(folder, "sessions")])
        self.assertEqual(self.done(folder, "kill", "leader")["outcome"], "write")
        self.ok(folder, "heal")
        wait_for("the client to reconnect", lambda: zk.connected)

    def test_what_is_refused(self):
        folder = self.up("1")
        for code, args in ((4, ("zoo1", "expired")), (2, ("zoo1", "stolen")), (2, ("zoo1",)), (2, ("zoo1", "renewed", "--for", "1s"))):
            self.assertEqual(self.pc(folder, "certificate", *args)[0], code, args)


class BetweenServers(Case):
    """`certificate --quorum` replaces the certificate that a server sends to other servers."""

    def logs(self, folder, name, text):
        with open(os.path.join(folder, "logs", name + ".log"), errors="replace") as f:
            return text in f.read()

    def serves(self, folder, name):
        return self.servers(folder)[name]["serving"]

    def loses(self, mode, checking, *options):
        folder = self.up("3", "--tls", "--set", "sslQuorum=true", *options)
        self.assertEqual(self.done(folder, "certificate", "zoo1", mode, "--quorum").get("checking"), checking)
        self.assertEqual(self.servers(folder)["zoo1"]["faults"], {"quorum_certificate": mode})
        self.assertTrue(self.serves(folder, "zoo1"), "open connections must stay open")
        self.ok(folder, "certificate", "zoo1", mode, "--quorum", "--reconnect")
        wait_for("zoo1 to be alone", lambda: not self.serves(folder, "zoo1"))
        self.assertEqual([self.serves(folder, name) for name in ("zoo2", "zoo3")], [True, True])
        self.assertIn("quorum-certificate", [c["cause"] for c in self.objects(folder, "why", "zoo1")[0]["causes"]])
        self.ok(folder, "heal")
        self.assertTrue(self.serves(folder, "zoo1"))

    @harness.slow
    def test_expired(self):
        self.loses("expired", None)

    @harness.slow
    def test_revoked(self):
        self.loses("revoked", [2, 3], "--set", "ssl.quorum.crl=true")

    def test_without_tls_between_servers(self):
        folder = self.up("2", "--tls")
        self.assertEqual(self.pc(folder, "certificate", "zoo1", "expired", "--quorum")[0], 4)

    @harness.peers
    def test_apache_zookeeper(self):
        """A member that runs Apache ZooKeeper reads the list at the URL in the certificates, and its own certificate when that changes."""
        folder = self.up_with_apache(2, "--tls", "--set", "sslQuorum=true", "--set", "ssl.quorum.crl=true", "--set", "initLimit=5")
        self.ok(folder, "stop", "zoo2")  # a new JVM has not stored the list
        self.assertEqual(self.done(folder, "certificate", "zoo1", "revoked", "--quorum")["checking"], [2])
        self.pc(folder, "restart", "zoo2", "--timeout", "1s")
        wait_for("zoo2 to reject zoo1", lambda: self.logs(folder, "zoo2", "Certificate has been revoked"))
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")

        def rejected():
            """Repeats the command, because a busy JVM can connect again before it has read the new certificate. It is repeated only
            after zoo1 has rejoined: if it interrupts a handshake, an Apache leader waits until initLimit has passed."""
            if self.serves(folder, "zoo1"):
                self.ok(folder, "certificate", "zoo2", "expired", "--quorum", "--reconnect")
            return self.logs(folder, "zoo1", "certificate has expired")
        wait_for("zoo1 to reject zoo2", rejected, interval=0.2)
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")


class Sasl(Case):
    def setUp(self):
        super().setUp()
        if not security_case.have_sasl():
            self.skipTest("built without GNU SASL")

    def owned(self, folder, server):
        """Creates a znode for the user `client` on this server."""
        try:
            zk = self.python_client(folder, server["client"])
        except Exception as e:
            if "puresasl" in str(e):
                self.skipTest("kazoo needs pure-sasl for this; ./bootstrap tests installs it")
            raise
        path = zk.create(self.fresh(), b"x", acl=[make_acl("sasl", "client", all=True)])
        with self.assertRaises(NoAuthError):
            self.kazoo(server["client"]).get(path)
        return zk, path

    @harness.slow
    def test_a_user_owns_znodes(self):
        folder = self.up("2", "--sasl", "--tls=required")
        self.assertIs(self.status(folder)["sasl"], True)
        password = self.objects(folder, "env")[0]["ZOOKEEPER_PASSWORD"]
        self.assertIn("sasl: client", self.ok(folder, "cli", "whoami"))
        for name in ("jaas.conf", "client-jaas.conf"):
            self.assertEqual(stat.S_IMODE(os.stat(os.path.join(folder, "security", name)).st_mode), 0o600, name)
        self.ok(folder, "down")
        self.ok(folder, "up", "2", "--sasl")
        zk, path = self.owned(folder, self.servers(folder)["zoo2"])
        self.ok(folder, "restart", "all")
        self.assertEqual(zk.retry(zk.get, path)[0], b"x")
        self.assertEqual(self.objects(folder, "env")[0]["ZOOKEEPER_PASSWORD"], password)

    def quorum_login(self, folder):
        """Returns the status with which the leader answers a server with the password of the cluster, and with a wrong one."""
        with open(os.path.join(folder, "security", "jaas.conf")) as f:
            password = re.search(r'user_zoo="(\w+)"', f.read())[1]
        port = self.servers(folder)["zoo%d" % self.status(folder)["leader"]]["quorum"]
        return [quorum_sasl_setup.Peer(port).login("zoo", word)[0] for word in (password, "wrong")]

    @harness.slow
    def test_servers_authenticate(self):
        folder = self.up("3", "--sasl")
        self.assertEqual(self.quorum_login(folder), [quorum_sasl_setup.SUCCESS, quorum_sasl_setup.ERROR])
        self.ok(folder, "add")
        self.assertEqual(self.done(folder, "kill", "leader")["outcome"], "write")
        self.ok(folder, "restart", "all")
        self.ok(folder, "down")
        self.ok(folder, "up", "3", "--sasl", "--set", "quorum.auth.enableSasl=false")
        with self.assertRaises(AssertionError):
            self.quorum_login(folder)

    @harness.slow
    def test_users_of_an_earlier_version(self):
        """A folder without the user for connections between servers gets it, and keeps the others."""
        folder = self.up("3", "--sasl")
        path = os.path.join(folder, "security", "jaas.conf")
        self.ok(folder, "down")
        with open(path) as f:
            before = f.read()
        self.write(path, before[:before.index("QuorumServer")])
        self.ok(folder, "up")
        self.assertEqual(self.quorum_login(folder), [quorum_sasl_setup.SUCCESS, quorum_sasl_setup.ERROR])
        with open(path) as f:
            after = f.read()
        self.assertEqual(after.split("QuorumServer")[0], before.split("QuorumServer")[0])
        self.assertNotEqual(after, before)
        self.assertEqual(stat.S_IMODE(os.stat(path).st_mode), 0o600)

    @harness.slow
    def test_why_a_server_is_rejected(self):
        folder = self.up("3", "--sasl")
        path = os.path.join(folder, "security", "jaas.conf")
        with open(path) as f:
            jaas = f.read()
        for sid in 1, 3:
            name = "zoo%d" % sid
            self.ok(folder, "stop", name)
            self.write(path, re.sub('username="zoo"\n *password="', r"\g<0>x", jaas))
            self.pc(folder, "restart", name, "--timeout", "500ms")
            for about in (), (name,):
                wait_for("the cause", lambda: [("sasl", sid)] == [  # pylint: disable=cell-var-from-loop
                    (c["cause"], c["server"]) for c in self.objects(folder, "why", *about)[0]["causes"]])  # pylint: disable=cell-var-from-loop
            self.write(path, jaas)
            self.ok(folder, "restart", name)
            self.assertTrue(self.objects(folder, "why")[0]["well"])

    @harness.slow
    def test_reconfiguration(self):
        folder = self.up("3", "--sasl", "--reconfig")
        for _ in range(2):
            self.ok(folder, "add")
            self.ok(folder, "remove", "leader")
        self.assertEqual(self.status(folder)["running"], 3)

    @harness.peers
    def test_apache_zookeeper(self):
        self.need_apache()
        folder = self.up("2", "--sasl", "--engine", "apache:1")
        self.owned(folder, self.servers(folder)["zoo2"])
        self.ok(folder, "add", "--engine", "apache")
        self.ok(folder, "add", "--observer")


class Clients(ClientTests, Case):
    """The clients with TLS and with SASL."""
