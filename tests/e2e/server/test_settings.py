"""Tests the ways to configure a server: a separate file with the list of servers, the variables of zkServer.sh, and files from common
editors.

With ENGINE=apache the same tests run with Apache ZooKeeper, except for those of zkserver's programs."""
import base64
import contextlib
import hashlib
import http.client
import json
import os
import re
import socket
import ssl
import subprocess
import tempfile
import unittest
import unittest.mock
import urllib.request

import certs
import ensemble
import harness
import needs
import security_case
import wire
from ensemble import ENGINE, Ensemble, NotAvailable, apache_jars, ports, program

MARK = b"\xef\xbb\xbf"
LOOPBACK = socket.if_indextoname(1)


def as_windows_saves(path):
    with open(path, "rb") as f:
        text = f.read()
    with open(path, "wb") as f:
        f.write(MARK + text.replace(b"\n", b"\r\n"))


def run(*command, given=b"", **env):
    """Runs one of our programs. Returns (status, stdout, stderr)."""
    done = subprocess.run([program(command[0])] + list(command[1:]), input=given, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=60,
                          env=dict(os.environ, **env))
    return done.returncode, done.stdout.decode(), done.stderr.decode()


class TestDynamicFile(harness.Case):
    """Tests dynamicConfigFile, which Apache writes after a reconfiguration."""

    def test_an_ensemble(self):
        ens = Ensemble(3, options={"reconfigEnabled": "true"})
        self.addCleanup(ens.close)
        for m in ens.members:
            with open(m.cfg) as f:
                text = f.read()
            dynamic = m.cfg + ".dynamic.100000000"
            servers = re.findall("^server.*\n", text, re.M)
            with open(dynamic, "w") as f:
                f.write("".join("%s:participant;127.0.0.1:%d\n" % (line.strip(), p.client_port) for line, p in zip(servers, ens.members, strict=False)))
            with open(m.cfg, "w") as f:
                f.write(re.sub("(?m)^(server|clientPort).*\n", "", text) + "dynamicConfigFile=%s\n" % dynamic)
        ens.start()
        for m in ens.members:
            text = self.kazoo(m.hosts).get("/zookeeper/config")[0].decode().split("\n")
            self.assertEqual(text[-1], "version=100000000")
            self.assertEqual(sorted(text[:-1]), ["server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d"
                                                 % (p.sid, p.quorum_port, p.election_port, p.client_port) for p in ens.members])


class TestValues(harness.Case):
    """Values that Apache ZooKeeper accepts, although they are outside the range of the option."""

    def single(self, *lines, **kw):
        """Returns a running standalone server with these additional lines in its zoo.cfg."""
        ens = self.ensemble(1, **kw)
        with open(ens[1].cfg, "a") as f:
            f.write("".join(line + "\n" for line in lines))
        ens.start()
        return ens[1]

    def create(self, m, size):
        """Returns whether the server accepts a znode with so many bytes of data."""
        try:
            self.conn(m.address).create(self.fresh(), b"x" * size)
            return True
        except (OSError, wire.Closed):
            return False

    def test_outside_the_range(self):
        m = self.single("maxClientCnxns=-1", "maxCnxns=-1", "snapCount=0", "globalOutstandingLimit=0", "znode.container.checkIntervalMs=-1",
                        "initLimit=0", "syncLimit=-1", "request_throttle_max_requests=-1", "throttled_op_wait_time=-1",
                        "connection_throttle_drop_increase=1.5", "minSessionTimeout=-5")
        for _ in range(5):
            self.assertTrue(self.create(m, 10))

    def test_not_of_the_type(self):
        m = self.single("snapCount=many", "maxCnxns=", "globalOutstandingLimit=0x3E8", "enforceQuota=yes", "digest.enabled=on", "ssl.clientAuth=",
                        "ssl.protocol=SSL")
        self.assertTrue(self.create(m, 10))

    def large(self, value):
        return self.single("jute.maxbuffer=" + value, properties=["jute.maxbuffer=" + value])

    @harness.slow
    def test_large_requests(self):
        m = self.large("0x9fffff")
        self.assertTrue(self.create(m, 0x9fff00))
        self.assertFalse(self.create(m, 0x9fffff))

    def test_small_requests_only(self):
        m = self.large("100")
        self.assertTrue(self.create(m, 10))
        self.assertFalse(self.create(m, 100))

    def test_size_of_a_multi_read(self):
        """New in 3.10 and 3.9.7. An error for the size of the data is behind the results so far."""
        if not ensemble.since(3, 10):
            self.skipTest("3.9.6 has no limit")
        c = self.conn(self.single("multiRead.maxOps=2", "multiRead.maxResponseBytes=10").address)
        c.create("/a", b"123456")

        def read(n):
            c.send(wire.MULTI_READ, wire.multi(*[(wire.GET, wire.watched("/a"))] * n))
            reply = c.reply()
            return reply.err, len(reply.body) > 0
        self.assertEqual([read(n) for n in (1, 2, 3)], [(0, True), (wire.BAD_ARGUMENTS, True), (wire.BAD_ARGUMENTS, False)])

    def test_negative_myid(self):
        ens = self.ensemble(1)
        with open(os.path.join(ens[1].folder, "myid"), "w") as f:
            f.write("-1\n")
        ens.start()
        self.assertTrue(self.create(ens[1], 10))

    def test_two_names_of_the_client_address(self):
        ens = self.ensemble(1)
        with open(ens[1].cfg, "a") as f:
            f.write("clientPortAddress=localhost\nserver.1=127.0.0.1:%d:%d;127.0.0.1:%d\n"
                    % (ens[1].quorum_port, ens[1].election_port, ens[1].client_port))
        with open(os.path.join(ens[1].folder, "myid"), "w") as f:
            f.write("1\n")
        ens.start()
        self.assertTrue(self.create(ens[1], 10))

    def test_folder_of_the_shell(self):
        m = self.single("dataDir=~/zk")
        self.assertTrue(os.path.isdir(os.path.join(m.ensemble.folder, "~", "zk")))
        with open(m.log) as f:
            self.assertIn("~/zk", f.read())

    def test_address_in_brackets(self):
        needs.IPV6.require()
        for address in "[::1]", "::1%%%s" % LOOPBACK:
            ens = self.ensemble(1, options={"4lw.commands.whitelist": "*"})
            m = ens[1]
            with open(m.cfg, "a") as f:
                f.write("clientPortAddress=%s\n" % address)
            m.address = ("::1", m.client_port)
            ens.start()
            self.assertTrue(self.create(m, 10))


class TestDigest(harness.Case):
    """Tests the scheme digest with each hash function, and without the scheme."""

    ALGORITHMS = {"SHA1": "sha1", "sha-1": "sha1", "SHA": "sha1", "MD5": "md5", "SHA-224": "sha224", "SHA-256": "sha256", "SHA-384": "sha384",
                  "SHA-512": "sha512", "SHA512": "sha512", "SHA-512/224": "sha512_224", "SHA-512/256": "sha512_256", "SHA3-224": "sha3_224", "SHA3-256": "sha3_256",
                  "SHA3-384": "sha3_384", "SHA3-512": "sha3_512"}

    def server(self, **options):
        return self.ensemble(1, options={"DigestAuthenticationProvider." + key: value for key, value in options.items()}).start()[1]

    def client(self, m, user=None):
        c = self.conn(m.address)
        if user:
            self.assertEqual(security_case.auth(c, "digest", user), 0)
        return c

    @harness.slow
    def test_algorithms(self):
        for algorithm, name in self.ALGORITHMS.items():
            with self.subTest(algorithm):
                joe, admin = (user.split(b":")[0].decode() + ":" + base64.b64encode(hashlib.new(name, user).digest()).decode()
                              for user in (b"joe:secret", b"super:secret"))
                m = self.server(digestAlg=algorithm, superDigest=admin)
                owner = self.client(m, b"joe:secret")
                owner.create("/a", b"x", entries=[(wire.ALL, "digest", joe)])
                self.assertEqual(owner.get("/a")[0], b"x")
                self.assertEqual(self.client(m, b"joe:other").err(wire.GET, wire.watched("/a")), wire.NO_AUTH)
                self.assertEqual(self.client(m, b"super:secret").get("/a")[0], b"x")
                if ENGINE == "ours":
                    self.assertEqual(run("zkcli", "digest", "-a", algorithm, "joe:secret")[:2], (0, joe + "\n"))

    def disabled(self, **options):
        m = self.server(enabled="false", superDigest="super:xQJmxLMiHGwaqBvst5y6rkB6HQs=", **options)
        c = self.client(m)
        self.assertEqual(security_case.auth(c, "digest", b"super:admin"), wire.AUTH_FAILED)
        c.expect_close()
        return self.client(m).err(wire.CREATE, wire.create("/a", b"x", entries=[(wire.ALL, "digest", "joe:x")]))

    def test_disabled(self):
        self.assertEqual(self.disabled(), wire.INVALID_ACL)

    def test_skip_acl(self):
        """Without checks of ACLs, clients can still authenticate, and ACLs must be valid."""
        ens = self.ensemble(1, options={"skipACL": "yes", "DigestAuthenticationProvider.digestAlg": "SHA-256"}).start()
        c = self.client(ens[1], b"joe:secret")
        c.create("/a", b"x", entries=[(wire.ALL, "auth", "")])
        self.assertEqual(self.client(ens[1]).get("/a")[0], b"x")
        self.assertEqual(c.err(wire.CREATE, wire.create("/b", b"x", entries=[(wire.ALL, "digest", "joe")])), wire.INVALID_ACL)

    def test_unknown_algorithm(self):
        ens = self.ensemble(1, options={"DigestAuthenticationProvider.digestAlg": "SHA-7"})
        process = ens[1].start().process
        self.assertNotEqual(process.wait(ensemble.DEADLINE), 0)
        ens[1].process = None


class TestHttps(harness.Case):
    """Tests the admin pages over HTTPS, which uses the key store for TLS between servers."""

    def pages(self, **options):
        """Returns the port of the admin pages of a server with admin.KEY=true for each of these options."""
        if not certs.have_openssl():
            self.skipTest("the openssl command is not here")
        c, port = certs.certs(), ports.take()
        options = {"admin." + key: value for key, value in {"enableServer": "true", "serverAddress": "127.0.0.1", "serverPort": port,
                                                            "rateLimiterIntervalInMS": "0", **options}.items()}
        self.server = self.ensemble(1, options={"ssl.quorum.keyStore.location": c["server.pem"], "ssl.quorum.trustStore.location": c["ca.pem"],
                                                **options}).start()[1]
        return port

    def get(self, scheme, port, certificate=None, page="ruok", **headers):
        context = security_case.TlsConn.context(certificate) if scheme == "https" else None
        request = urllib.request.Request("%s://localhost:%d/commands/%s" % (scheme, port, page), headers=headers)
        with urllib.request.urlopen(request, timeout=ensemble.DEADLINE, context=context) as response:
            return response.read()

    def refused(self, *args):
        with self.assertRaises((OSError, http.client.HTTPException)):
            self.get(*args)

    def test_one_port_for_both(self):
        port = self.pages(portUnification="true")
        for scheme in "http", "https":
            self.assertEqual(json.loads(self.get(scheme, port))["command"], "ruok")

    def test_closed_connections_leave_no_timer(self):
        """With these variables, the C library overwrites freed memory, so that a timer in it expires at once."""
        with unittest.mock.patch.dict(os.environ, MALLOC_PERTURB_="165", GLIBC_TUNABLES="glibc.malloc.tcache_count=0"):
            port = self.pages(portUnification="true")
        for scheme in ("http", "https") * 5:
            self.assertEqual(json.loads(self.get(scheme, port))["command"], "ruok")

    def test_https_only(self):
        port = self.pages(forceHttps="true")
        self.assertEqual(json.loads(self.get("https", port, "alice"))["command"], "ruok")
        self.refused("http", port)

    def test_close_notify_is_answered(self):
        port = self.pages(forceHttps="true")
        self.get("https", port)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.options &= ~getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)  # it would take a plain close for the answer
        with context.wrap_socket(socket.create_connection(("127.0.0.1", port), timeout=15)) as s:
            self.assertEqual(s.unwrap().recv(1), b"")

    def test_client_certificates(self):
        port = self.pages(forceHttps="true", needClientAuth="true")
        self.assertEqual(json.loads(self.get("https", port, "alice"))["command"], "ruok")
        self.refused("https", port)
        self.refused("https", port, "stranger")

    def test_http_needs_no_certificate(self):
        port = self.pages(portUnification="true", needClientAuth="true")
        self.assertEqual(json.loads(self.get("http", port))["command"], "ruok")
        self.refused("https", port)

    def test_without_a_key_store(self):
        port = ports.take()
        ens = self.ensemble(1, options={"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": port,
                                        "admin.forceHttps": "true"}).start()
        self.assertEqual(self.conn(ens[1].address).get("/")[0], b"")
        self.assertTrue(harness.port_is_closed(("127.0.0.1", port)))

    @harness.slow
    def test_large_pages(self):
        port = self.pages(portUnification="true")
        c = self.conn(self.server.address)
        for n in range(5):
            c.create("/large%d" % n, os.urandom(1000 * 1000))
        for scheme in "http", "https":
            snapshot = self.get(scheme, port, page="snapshot?streaming=true", Authorization="digest a:b")
            self.assertGreater(len(snapshot), 5 * 1000 * 1000)

    @unittest.skipIf(ENGINE == "apache", "Jetty's timeout begins again with each byte")
    def test_a_slow_handshake(self):
        port = self.pages(portUnification="true", idleTimeout="500")
        hello = b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + bytes(506)
        with socket.create_connection(("127.0.0.1", port)) as s:
            s.settimeout(0.05)
            with self.assertRaises((ConnectionError, EOFError)):
                for byte in hello:
                    s.send(bytes([byte]))
                    with contextlib.suppress(TimeoutError, socket.timeout):
                        if not s.recv(1):
                            raise EOFError


@unittest.skipIf(ENGINE == "apache", "our own programs")
class TestAsSaved(harness.Case):
    """A byte-order mark and Windows line ends are accepted. The variables of zkServer.sh and --config have the same effect as there."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="pseudo-cluster-settings-")
        self.addCleanup(folder.cleanup)
        self.folder, self.port = folder.name, ports.take()
        self.write("zoo.cfg", "dataDir=%s/data\nclientPort=%d\nadmin.enableServer=false\n" % (self.folder, self.port))
        os.mkdir(os.path.join(self.folder, "data"))
        as_windows_saves(self.write("data/myid", "7\n"))

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w") as f:
            f.write(text)
        return path

    def verb(self, verb, **env):
        return run("zkserver", "--config", self.folder, verb, **env)

    def started(self, **env):
        status, out, err = self.verb("start", **env)
        self.assertEqual((status, out), (0, "Starting zookeeper ... STARTED\n"), err)
        self.addCleanup(self.verb, "stop")

    def test_server_and_shell(self):
        as_windows_saves(os.path.join(self.folder, "zoo.cfg"))
        self.started(SERVER_JVMFLAGS="-Xmx1g -Dzookeeper.4lw.commands.whitelist=srvr,conf", JVMFLAGS="-Dzookeeper.maxCnxns=9")
        zk = self.kazoo("127.0.0.1:%d" % self.port)
        said = zk.command(b"conf")
        self.assertIn("dataDir=%s/data" % self.folder, said)
        self.assertIn("Mode: standalone", self.verb("status")[1])
        script = MARK + b"create /a b\r\nget /a\r\n"
        status, out, err = run("zkcli", "-server", "127.0.0.1:%d" % self.port, given=script)
        self.assertEqual((status, out, err), (0, "b\n", "Created /a\n"))
        self.assertEqual(zk.get("/a")[0], b"b")
        status, out, err = run("zkcli", "-server", "127.0.0.1:%d" % self.port, given="create /b c\n".encode("utf-16"))
        self.assertEqual((status, "UTF-16" in err), (2, True), err)

    def test_forms_of_an_address(self):
        """The shell and the launcher accept the same addresses."""
        needs.IPV6.require()
        with open(os.path.join(self.folder, "zoo.cfg"), "a") as f:
            f.write("clientPortAddress=[::1]\n4lw.commands.whitelist=*\n")
        self.started()
        for host in "[::1]", "::1", "[::1%%%s]" % LOOPBACK, "::1%%%s" % LOOPBACK:
            address = "%s:%d" % (host, self.port)
            self.assertEqual(run("zkcli", "-server", address, "ls", "/")[:2], (0, "[zookeeper]\n"))
            status, _, err = run("pseudo-cluster", "-C", os.path.join(self.folder, "twin"), "up", "--like", address, "--dry-run")
            self.assertEqual(status, 0, err)

    def test_utf_16(self):
        path = os.path.join(self.folder, "zoo.cfg")
        with open(path, encoding="utf-8") as f:
            text = f.read()
        for encoding in "utf-16", "utf-16-le", "utf-16-be":
            for name, content in ("zoo.cfg", text), ("data/myid", "7\r\n"):
                with open(os.path.join(self.folder, name), "w", encoding=encoding, newline="") as f:
                    f.write(content)
            self.assertEqual(self.verb("start")[:2], (0, "Starting zookeeper ... STARTED\n"))
            self.assertEqual(self.verb("stop")[0], 0)

    def test_the_key_that_was_meant(self):
        for wrong, right in ("datadir", "dataDir"), ("DATADIR", "dataDir"), ("clientport", "clientPort"), ("clientPrt", "clientPort"):
            text = "dataDir=%s/data\nclientPort=%d\n" % (self.folder, self.port)
            self.write("zoo.cfg", text.replace(right, wrong))
            status, _, err = self.verb("start")
            self.assertEqual(status, 2)
            self.assertIn("%s?" % right, err)

    def test_status_of_a_server_with_tls_alone(self):
        """The server accepts only clients of an authority that has not issued the server's own certificate."""
        if not certs.have_openssl():
            self.skipTest("the openssl command is not here")
        c = certs.certs()
        self.write("zoo.cfg", "dataDir=%s/data\nsecureClientPort=%d\nadmin.enableServer=false\nssl.keyStore.location=%s\n"
                   "ssl.trustStore.location=%s\n" % (self.folder, self.port, c["server.pem"], c["otherca.pem"]))
        self.started()
        self.assertEqual(self.verb("status")[0], 1)
        status, out, err = self.verb("status", CLIENT_JVMFLAGS="-Dzookeeper.ssl.keyStore.location=%s -Dzookeeper.ssl.trustStore.location=%s"
                                     % (c["stranger.pem"], c["ca.pem"]))
        self.assertEqual(status, 0, err)
        self.assertIn("Client SSL: true.\nMode: standalone\n", out)

    @harness.peers
    def test_confs_of_ones_own_for_both_engines(self):
        """The launcher gives Apache's process another client port, and the same list of servers with the same version."""
        try:
            apache_jars()
        except NotAvailable as e:
            self.skipTest(str(e))
        numbers = [[ports.take() for _ in range(3)] for _ in range(3)]
        os.mkdir(os.path.join(self.folder, "confs"))
        self.write("list.dynamic.100000000", "".join("server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d\n" % (i + 1, *n) for i, n in enumerate(numbers)))
        for i in 1, 2, 3:
            self.write("confs/zoo%d.cfg" % i, "tickTime=200\ninitLimit=50\nsyncLimit=10\ndataDir=%s/data/zoo%d\nadmin.enableServer=false\n"
                       "4lw.commands.whitelist=*\ndynamicConfigFile=%s/list.dynamic.100000000\n" % (self.folder, i, self.folder))
        os.remove(os.path.join(self.folder, "zoo.cfg"))
        status, _, err = run("pseudo-cluster", "-C", self.folder, "up", "3", "--engine", "apache:1")
        self.addCleanup(run, "pseudo-cluster", "-C", self.folder, "down")
        self.assertEqual(status, 0, err)
        for n in numbers:
            self.assertIn("version=100000000", self.kazoo("127.0.0.1:%d" % n[2]).get("/zookeeper/config")[0].decode())

    def test_any_port(self):
        c = certs.certs()
        self.write("zoo.cfg", "dataDir=%s/data\nclientPort=0\nsecureClientPort=0\nadmin.enableServer=false\n4lw.commands.whitelist=*\n"
                   "ssl.keyStore.location=%s\nssl.trustStore.location=%s\n" % (self.folder, c["server.pem"], c["ca.pem"]))
        self.started()
        with open(os.path.join(self.folder, "data/zkserver.log")) as f:
            secure, plain = re.findall(r" 127\.0\.0\.1:([0-9]+)", f.read())
        answer = self.kazoo("127.0.0.1:" + plain).command(b"conf")
        self.assertIn("clientPort=%s\nsecureClientPort=%s\n" % (plain, secure), answer)
        self.assertEqual(self.verb("status")[0], 1)

    def test_scenario(self):
        script = self.write("broken.sh", "if true\nthen\n  wait serving\nfi\ntry assert 'leader exists' || true\necho fine\n")
        as_windows_saves(script)
        status, _, err = run("pseudo-cluster", "run", "-n", "1", "--faults", script)
        self.assertEqual(status, 0, err)
        self.assertIn("fine\n", err)


@unittest.skipIf(ENGINE == "apache", "our own programs")
class TestDeployment(harness.Case):
    """The folders of an installed Apache ZooKeeper: bin/, and conf/ with zoo.cfg and the files that set variables."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="pseudo-cluster-deployment-")
        self.addCleanup(folder.cleanup)
        self.folder, self.port = folder.name, ports.take()
        for name in "bin", "conf", "elsewhere":
            os.mkdir(os.path.join(self.folder, name))
        for link, name in ("zkServer.sh", "zkserver"), ("zkCli.sh", "zkcli"):
            os.symlink(program(name), os.path.join(self.folder, "bin", link))
        for name in "zoo.cfg", "zoo1.cfg":
            self.write("conf/" + name, "tickTime=200\ndataDir=%s/data\nclientPort=%d\nadmin.enableServer=false\n" % (self.folder, self.port))

    def write(self, name, text):
        with open(os.path.join(self.folder, name), "w") as f:
            f.write(text)

    def call(self, *command, cwd=".", **env):
        env = dict(os.environ, **env)
        env.pop("PWD", None)
        done = subprocess.run(command, cwd=os.path.join(self.folder, cwd), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, timeout=60, env=env, text=True)
        return done.returncode, done.stdout, done.stderr

    def started(self, *command, **kw):
        self.assertEqual(self.call(*command, **kw)[:2], (0, "Starting zookeeper ... STARTED\n"))
        self.addCleanup(self.call, "bin/zkServer.sh", "stop")

    def test_commands_of_tutorials(self):
        self.started("bin/zkServer.sh", "start", "zoo1.cfg")
        status, out, _ = self.call("./zkServer.sh", "status", "zoo1.cfg", cwd="bin")
        self.assertEqual((status, out.split("\n")[1]), (0, "Mode: standalone"))
        self.assertEqual(self.call("bin/zkServer.sh", "start", "conf/zoo1.cfg")[0], 1)
        server = "127.0.0.1:%d" % self.port
        greeting = "Connecting to %s\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null zxid: -1\n" % server
        self.assertEqual(self.call("bin/zkCli.sh", "-server", server, "create", "/a", "b"), (0, greeting, "Created /a\n"))
        self.assertEqual(self.call("bin/zkCli.sh", "-server", server, "get", "/a")[:2], (0, greeting + "b\n"))
        self.assertEqual(self.call("bin/zkCli.sh", "-server", server, "get", "/b")[0], 1)
        self.assertEqual(self.call("bin/zkServer.sh", "stop", "zoo1.cfg")[:2], (0, "Stopping zookeeper ... STOPPED\n"))
        self.assertEqual(self.call("bin/zkServer.sh", "status")[0], 1)
        self.assertEqual(self.call("bin/zkServer.sh", "start", "none.cfg")[0], 1)
        self.assertEqual(len(os.listdir(os.path.join(self.folder, "logs"))), 1)

    def test_programs_in_the_path(self):
        """The configuration is in conf/ of the current folder, because there is none next to the programs."""
        os.mkdir(os.path.join(self.folder, "elsewhere/bin"))
        os.rename(os.path.join(self.folder, "bin/zkServer.sh"), os.path.join(self.folder, "elsewhere/bin/zkServer.sh"))
        path = {"PATH": os.path.join(self.folder, "elsewhere/bin") + ":" + os.environ["PATH"]}
        self.assertEqual(self.call("sh", "-c", "zkServer.sh start zoo1.cfg", **path)[0], 0)
        self.addCleanup(self.call, "sh", "-c", "zkServer.sh stop", **path)
        self.assertEqual(len(os.listdir(os.path.join(self.folder, "logs"))), 1)
        self.assertEqual(os.listdir(os.path.join(self.folder, "elsewhere")), ["bin"])

    def test_variables_of_a_container(self):
        """The files are those that the entry point of the image `zookeeper` writes."""
        folders = {name: os.path.join(self.folder, "in", name) for name in ("ZOO_CONF_DIR", "ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR")}
        extra = "clientPortAddress=127.0.0.1\tsnapCount=7\nadmin.serverPort=0"
        env = dict(folders, ZOO_MY_ID="3", ZOO_TICK_TIME="200", ZOO_4LW_COMMANDS_WHITELIST="srvr, conf", ZOO_CFG_EXTRA=extra,
                   ZOO_SERVERS="  server.3=localhost:2888:3888;%d " % self.port, ZOO_MAX_CLIENT_CNXNS="")
        self.assertEqual(self.call(program("zkserver"), "--from-env", "/bin/echo", "a b", **env)[:2], (0, "a b\n"))
        with open(os.path.join(folders["ZOO_CONF_DIR"], "zoo.cfg")) as f:
            text = f.read()
        self.assertEqual(text, "dataDir=%s\ndataLogDir=%s\ntickTime=200\ninitLimit=5\nsyncLimit=2\nautopurge.snapRetainCount=3\n"
                         "autopurge.purgeInterval=0\nmaxClientCnxns=\nstandaloneEnabled=true\nadmin.enableServer=true\n"
                         "server.3=localhost:2888:3888;%d\n4lw.commands.whitelist=srvr, conf\nclientPortAddress=127.0.0.1\nsnapCount=7\n"
                         "admin.serverPort=0\n" % (folders["ZOO_DATA_DIR"], folders["ZOO_DATA_LOG_DIR"], self.port))
        with open(os.path.join(folders["ZOO_DATA_DIR"], "myid")) as f:
            self.assertEqual(f.read(), "3\n")
        self.write("in/ZOO_CONF_DIR/zoo.cfg", text.replace("maxClientCnxns=\n", ""))
        self.assertEqual(self.call(program("zkserver"), "--from-env", "version", **env)[0], 0)
        self.assertEqual(self.call(program("zkserver"), "--from-env", "no-such-program", **env)[0], 127)
        server = subprocess.Popen([program("zkserver"), "--from-env", "start-foreground"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL, env=dict(os.environ, **dict(env, ZOO_MY_ID="4")))
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.assertEqual(self.kazoo("localhost:%d" % self.port).command(b"srvr").count("Mode: standalone"), 1)

    def test_lines_that_test_suites_wait_for(self):
        """Public test suites wait for these lines on the standard output of the image `zookeeper`, and then connect."""
        admin = ports.take()
        awaited = ["binding to port 127.0.0.1/127.0.0.1:%d" % self.port, "binding to port /127.0.0.1:%d" % self.port,
                   "Started AdminServer on address 127.0.0.1, port %d and command URL /commands" % admin,
                   "PrepRequestProcessor (sid:0) started", "ZooKeeper audit is disabled."]
        env = {name: os.path.join(self.folder, "in", name) for name in ("ZOO_CONF_DIR", "ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR")}
        env.update(os.environ, ZOO_SERVERS="server.1=localhost:2888:3888;127.0.0.1:%d" % self.port, ZOO_CFG_EXTRA="admin.serverPort=%d" % admin)
        log = os.path.join(self.folder, "stdout")
        with open(log, "w") as out:
            server = subprocess.Popen([program("zkserver"), "--from-env", os.path.join(self.folder, "bin/zkServer.sh"), "start-foreground"],
                                      stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.DEVNULL, env=env)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def logged(line):
            with open(log) as f:
                return "INFO  " + line in f.read()
        ensemble.wait_for(awaited[0], lambda: logged(awaited[0]))
        self.assertEqual(self.conn(("127.0.0.1", self.port)).get("/")[0], b"")
        self.assertEqual([line for line in awaited if not logged(line)], [])

    def restart(self):
        """Returns what `zkServer.sh restart` prints on standard error."""
        self.addCleanup(self.call, "bin/zkServer.sh", "stop")
        return self.call("bin/zkServer.sh", "restart", ZOO_LOG_FILE="zk.log")[2]

    def write_member(self, settings="", role="", myid="1"):
        lines = [f"server.{i}=127.0.0.1:{ports.take()}:{ports.take()}{role if i == 1 else ''}\n" for i in (1, 2, 3)]
        self.write("conf/zoo.cfg", f"{settings}\ninitLimit=5\nsyncLimit=2\ntickTime=200\ndataDir=elsewhere\nclientPort={self.port}\n"
                   "admin.enableServer=false\n" + "".join(lines))
        self.write("elsewhere/myid", myid)

    def test_a_log_folder_in_zkenv_gets_a_warning(self):
        self.write("bin/zkEnv.sh", 'if [ "x${ZOO_LOG_DIR}" = "x" ]\nthen\n  ZOO_LOG_DIR="$ZOOKEEPER_PREFIX/logs"\r\n  ZOO_LOG_DIR="/a b"\nfi\n'
                   '# ZOO_LOG_DIR=/c\nexport ZOO_LOG_DIR=$ZOOKEEPER_PREFIX/logs/1\n: "${ZOO_LOG_DIR:=${ZOOKEEPER_PREFIX}/logs}"\n')
        self.assertEqual(re.findall(r"zkEnv.sh:(\d+): ZOO_LOG_DIR", self.restart()), ["4", "7"])

    def test_a_peer_type_that_differs_from_the_server_line(self):
        for setting, role, warns in (("peerType=observer", "", True), ("peerType=participant", ":observer", True),
                                     ("peerType=observer", ":observer", False), ("", ":observer", False)):
            self.write_member(setting, role)
            self.assertEqual("zoo.cfg:1: peerType" in self.restart(), warns, (setting, role))

    def test_an_empty_myid(self):
        for myid in "", " \r\n", "\n1\n":
            self.write_member(myid=myid)
            self.assertRegex(self.restart(), "myid: .* is empty")

    @harness.slow
    def test_the_line_of_the_read_only_mode(self):
        self.write_member("readonlymode.enabled=true")
        self.restart()
        ensemble.wait_for("the line", lambda: "INFO  Read-only server started" in self.call("cat", "logs/zk.log")[1])

    def test_variables(self):
        self.write("conf/zookeeper-env.sh", "#!/bin/sh\nZOO_LOG_DIR=\"$ZOOCFGDIR/../log files\"\nif true; then\n  ZOO_LOG_DIR=/nowhere\nfi\n"
                   "ZOO_LOG_FILE=zk.log\n")
        self.write("conf/java.env", "export SERVER_JVMFLAGS=\"-Xmx512m -Dzookeeper.4lw.commands.whitelist=conf,srvr $SERVER_JVMFLAGS\"\n"
                   "export JVMFLAGS='-Dzookeeper.maxCnxns=7'\n")
        self.write("elsewhere/zoo.cfg", "dataDir=/dev/null\nclientPort=1\n")
        env = {"ZOOCFGDIR": os.path.join(self.folder, "conf"), "ZOOCFG": "zoo1.cfg", "ZOOPIDFILE": os.path.join(self.folder, "run", "zk.pid")}
        status, out, err = self.call(program("zkserver"), "start", cwd="elsewhere", **env)
        self.addCleanup(self.call, program("zkserver"), "stop", **env)
        self.assertEqual((status, out), (0, "Starting zookeeper ... STARTED\n"), err)
        self.assertIn("zookeeper-env.sh:3: ", err)
        self.assertTrue(os.path.getsize(os.path.join(self.folder, "log files", "zk.log")) > 0)
        with open(env["ZOOPIDFILE"]) as f:
            os.kill(int(f.read()), 0)
        with socket.create_connection(("127.0.0.1", self.port), timeout=10) as s:
            s.sendall(b"conf")
            self.assertIn(b"clientPort=%d" % self.port, s.recv(4096))

    def test_the_log_names_each_way_to_monitor_a_jvm(self):
        self.write("conf/zoo1.cfg", "dataDir=%s/data\nclientPort=%d\nadmin.enableServer=false\n" % (self.folder, self.port))
        cfg = os.path.join(self.folder, "conf", "zoo1.cfg")
        self.addCleanup(self.call, program("zkserver"), "stop", cfg)
        self.assertEqual(self.call(program("zkserver"), "start", cfg, JMXPORT="9999", JVMFLAGS="-Xmx1g -agentpath:/a.so=secret",
                                   SERVER_JVMFLAGS="-javaagent:/x.jar=9404 -Dcom.sun.management.jmxremote.port=9")[0], 0)
        with open(os.path.join(self.folder, "data", "zkserver.log")) as f:
            warnings = [line for line in f if " WARN " in line]
        self.assertEqual(len(warnings), 4, warnings)
        for word, line in zip(("JMXPORT", "-javaagent", "-Dcom.sun.management.jmxremote.port", "-agentpath"), warnings, strict=False):
            self.assertIn(word, line)
            self.assertNotIn("secret", line)
