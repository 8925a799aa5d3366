"""Tests `up --kerberos` and the verb `kerberos`: clients connect with what `env` prints, the KDC belongs to the cluster, and its faults affect only new
tickets. Then the settings that map principals to users, with zkserver and Apache ZooKeeper."""
import importlib.util
import os
import re
import shutil
import signal
import stat
import subprocess
import tempfile
import threading

import ensemble
import harness
import needs
import quorum_sasl_setup
import security_case
import tls_case
from ensemble import wait_for
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl
from kerberos_setup import CLIENT, KDC, REALM, need_kdc


class Case(tls_case.Case):
    def setUp(self):
        super().setUp()
        need_kdc(self)

    def kdc_port(self, folder):
        with open(os.path.join(folder, "security", "krb5.conf")) as f:
            return int(re.search(r"kdc = 127\.0\.0\.1:(\d+)", f.read())[1])

    def kdc_answers(self, folder):
        return not harness.port_is_closed(("127.0.0.1", self.kdc_port(folder)))

    def python_client(self, folder, hosts=None):
        if not importlib.util.find_spec("kerberos") or not importlib.util.find_spec("puresasl"):
            self.skipTest("kazoo needs pure-sasl and kerberos for this; ./bootstrap tests installs them into a new .venv-tests")
        return super().python_client(folder, hosts)


class Kerberos(Case):
    @harness.slow
    def test_a_principal_owns_znodes(self):
        folder = self.up("3", "--kerberos")
        self.assertIs(self.status(folder)["kerberos"], True)
        self.assertIn("sasl: " + CLIENT, self.ok(folder, "cli", "whoami"))
        for place, folders, files in os.walk(os.path.join(folder, "security")):
            for name in folders + files:
                mode = stat.S_IMODE(os.stat(os.path.join(place, name)).st_mode)
                self.assertEqual(mode, 0o700 if name in folders else 0o600, name)
        zk = self.python_client(folder)
        path = zk.create(self.fresh(), b"x", acl=[make_acl("sasl", CLIENT, all=True)])
        with self.assertRaises(NoAuthError):
            self.kazoo(self.status(folder)["connect"]).get(path)
        port = self.kdc_port(folder)
        self.keep_ports(folder, port)

        # kazoo gives up if a stopping server closes its connection during SASL. This listener blocks the thread that reconnects.
        is_up_again = threading.Event()
        self.addCleanup(is_up_again.set)
        zk.add_listener(lambda _: is_up_again.wait())
        self.ok(folder, "down")
        self.assertFalse(self.kdc_answers(folder))
        self.ok(folder, "up")
        is_up_again.set()
        self.assertEqual(self.kdc_port(folder), port)
        self.assertEqual(zk.retry(zk.get, path)[0], b"x")
        self.assertEqual(self.python_client(folder).get(path)[0], b"x")

    def test_run(self):
        command = 'test -r "$KRB5_CONFIG" && test -r "$ZOOKEEPER_KEYTAB" && "$0" whoami'
        status, out, err = self.pc(None, "run", "-n", "1", "--kerberos", "--", "sh", "-c", command, ensemble.program("zkcli"))
        self.assertEqual(status, 0, err)
        self.assertIn("sasl: " + CLIENT, out)

    @harness.slow
    def test_explore(self):
        """Each run has a KDC of its own."""
        command = '"$0" whoami | grep -q "sasl: $1" && "$0" create /a'
        *faults, end = self.objects(None, "explore", "--kerberos", "--faults", "request-lost", "--requests", "create *", "--", "sh", "-c", command,
                                    ensemble.program("zkcli"), CLIENT, code=4)
        self.assertEqual([(f["name"], f["result"]) for f in faults], [("create /a:request lost", "reported")])
        self.assertEqual(end["findings"], 0)

    def test_the_kdc_ends_with_the_supervisor(self):
        folder = self.up("1", "--kerberos")
        os.kill(self.status(folder)["supervisor"], signal.SIGKILL)
        wait_for("the end of the KDC", lambda: not self.kdc_answers(folder))
        self.ok(folder, "up")
        self.assertIn("sasl: " + CLIENT, self.ok(folder, "cli", "whoami"))

    def test_faults(self):
        folder = self.up("1", "--kerberos")
        zk = self.python_client(folder)
        zk.get("/")  # kazoo reports the connection before the authentication
        for fault in [("down",), ("clock", "+10m")] if needs.LINUX.allows("the clock") else [("down",)]:
            self.assertEqual(self.done(folder, "kerberos", *fault)["outcome"], "done")
            self.assertNotEqual(self.pc(folder, "cli", "whoami")[0], 0, fault)
            self.assertTrue(zk.exists("/"))  # the connection is open
            why = self.objects(folder, "why")[0]
            self.assertEqual([c["cause"] for c in why["causes"]], ["kerberos"])
            self.ok(folder, *why["remedies"][0].split()[-1:])
            self.assertIn("sasl: " + CLIENT, self.ok(folder, "cli", "whoami"))
        self.ok(folder, "kerberos", "down")
        self.ok(folder, "kerberos", "up")
        self.assertTrue(self.kdc_answers(folder))
        if needs.LINUX.present:
            session = zk.client_id
            self.ok(folder, "kerberos", "clock", "+10m", "--reconnect")
            wait_for("the end of the connection", lambda: not zk.connected)
            self.ok(folder, "heal")
            wait_for("the connection", lambda: zk.connected)
            self.assertEqual(zk.client_id, session)
        else:
            self.assertIn("Linux", self.pc(folder, "kerberos", "clock", "+10m")[2])
        kdc = subprocess.run(["pgrep", "-P", str(self.status(folder)["supervisor"]), "krb5kdc"], stdout=subprocess.PIPE, check=True).stdout
        os.kill(int(kdc), signal.SIGKILL)
        wait_for("the crash of the KDC", lambda: self.status(folder)["broken"])
        self.assertEqual([(f["cause"], f["verb"]) for f in self.status(folder)["broken"]], [("kerberos", "")])
        self.ok(folder, "heal")
        self.assertTrue(self.kdc_answers(folder))
        self.ok(folder, "kerberos", "down", "--for", "200ms")
        wait_for("the end of the fault", lambda: self.kdc_answers(folder))

    @harness.slow
    def test_servers_need_tickets(self):
        folder = self.up("3", "--kerberos")
        follower = next(n for n, s in self.servers(folder).items() if s["role"] == "follower")
        self.ok(folder, "kerberos", "down")
        self.assertEqual(self.done(folder, "kill", "leader")["outcome"], "write")  # the others have tickets
        self.assertEqual(self.pc(folder, "restart", "--timeout", "2s", follower)[0], 5)
        causes = self.objects(folder, "why")[0]["causes"]
        self.assertLessEqual({("sasl", int(follower[3:])), ("kerberos", None)}, {(c["cause"], c["server"]) for c in causes})
        self.ok(folder, "heal")
        self.ok(folder, "restart", "all")

    @harness.slow
    def test_a_server_that_is_not_listed(self):
        """The host in the principal of a server must be in the list of servers."""
        folder = self.up("3", "--kerberos")
        sid = self.status(folder)["leader"] % 3 + 1
        keys, jaas = (os.path.join(folder, "security", name) for name in ("quorum.keytab", "kerberos-jaas.conf"))
        kadmin = shutil.which("kadmin.local", path=os.path.dirname(KDC))
        stranger = "zkquorum/stranger@" + REALM
        subprocess.run([kadmin], input="addprinc -randkey %s\nktadd -k %s %s\n" % (stranger, keys, stranger), cwd=folder, text=True, check=True,
                       capture_output=True, env={**os.environ, "KRB5_CONFIG": "security/krb5.conf", "KRB5_KDC_PROFILE": "security/kdc/kdc.conf"})
        with open(jaas) as f:
            before = f.read()
        head, learner = before.split("QuorumLearner")
        self.write(jaas, head + "QuorumLearner" + learner.replace("zkquorum/127.0.0.1", "zkquorum/stranger"))
        self.assertEqual(self.pc(folder, "restart", "--timeout", "2s", str(sid))[0], 5)
        self.assertEqual([("sasl", sid)], [(c["cause"], c["server"]) for c in self.objects(folder, "why")[0]["causes"]])
        self.write(jaas, before)
        self.ok(folder, "restart", str(sid))

    def test_messages_name_the_cause(self):
        """The messages contain the file or the principal that is wrong."""
        folder = self.up("1", "--kerberos")
        env, security = self.objects(folder, "env")[0], os.path.join(folder, "security")
        jaas, absent, other = self.write("jaas.conf", ""), os.path.join(self.folder, "absent"), "other@" + REALM
        flags = env["CLIENT_JVMFLAGS"].replace(os.path.join(security, "client-kerberos-jaas.conf"), jaas)
        keys = 'useKeyTab=true keyTab="%s" principal="%s"'
        own = keys % (env["ZOOKEEPER_KEYTAB"], CLIENT)
        for options, flags, names in ((keys % (absent, CLIENT), flags, (jaas, absent)),
                                      (keys % (env["ZOOKEEPER_KEYTAB"], other), flags, (jaas, env["ZOOKEEPER_KEYTAB"], other)),
                                      ('useTicketCache=true ticketCache="%s" principal="%s"' % (absent, other), flags, (absent,)),
                                      (own, re.sub("principal=[^ ]*", "principal=" + other, flags), (other, "zookeeper.server.principal")),
                                      (own, re.sub("krb5.conf=[^ ]*", "krb5.conf=" + absent, flags), (absent, "java.security.krb5.conf"))):
            with self.subTest(options, flags=flags):
                self.write("jaas.conf", "Client { com.sun.security.auth.module.Krb5LoginModule required %s; };" % options)
                status, _, err = security_case.zkcli(env["ZOOKEEPER_CONNECT"], "whoami", flags=flags)
                self.assertNotEqual(status, 0)
                for name in names:
                    self.assertIn(name, err)

    def test_what_is_refused(self):
        self.assertEqual(self.pc(self.cluster("both"), "up", "--sasl", "--kerberos")[0], 2)
        folder = self.up("1")
        for code, args in ((4, ("down",)), (2, ()), (2, ("away",)), (2, ("clock",)), (2, ("clock", "10m")), (2, ("up", "now"))):
            self.assertEqual(self.pc(folder, "kerberos", *args)[0], code, args)

    @harness.peers
    def test_apache_zookeeper(self):
        self.need_apache()
        folder = self.up("3", "--kerberos", "--engine", "apache:1")
        zk = self.python_client(folder, self.servers(folder)["zoo3"]["client"])
        path = zk.create(self.fresh(), b"x", acl=[make_acl("sasl", CLIENT, all=True)])
        led = set()
        for _ in range(4):  # the server with the highest id wins, so both kinds lead
            killed = self.leader(folder)
            led.add(killed["engine"])
            self.assertEqual(self.done(folder, "kill", "leader")["outcome"], "write")
            self.ok(folder, "restart", killed["name"])
            if len(led) == 2:
                break
        self.assertEqual(led, {"zkserver", "apache"})
        zk = self.python_client(folder, self.servers(folder)["zoo1"]["client"])
        self.assertEqual(zk.get(path)[0], b"x")


class Clients(tls_case.ClientTests, tls_case.Case):
    """The same clients with Kerberos. Those for Go and Node.js connect without a user."""

    MODES = {"kerberos": ("--kerberos",), "kerberos-tls": ("--kerberos", "--tls=required")}
    test_java_stores = test_run_in_a_folder_with_a_blank = None  # these do not depend on the mode

    def setUp(self):
        super().setUp()
        need_kdc(self)

    def assert_identities(self, said, options):
        self.assertIn("sasl: " + CLIENT, said)
        self.assertEqual(tls_case.WHO in said, "--tls=required" in options, said)

    def test_clients_without_kerberos(self):
        folder = self.start("kerberos", self.MODES["kerberos"])
        for language in "go", "node":
            with self.subTest(language):
                note = self.code(folder, language).splitlines()[0]
                for word in "//", "Kerberos", "Java", "Python", "digest":
                    self.assertIn(word, note)


class Settings(harness.Case):
    """The client is the principal of the servers, which has a host. The realm is that of a cluster."""

    def setUp(self):
        super().setUp()
        need_kdc(self)
        self.folder = tempfile.mkdtemp(prefix="pseudo-cluster-")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def realm(self):
        """Starts the cluster and returns its folder."""
        command = [ensemble.program("pseudo-cluster"), "-C", os.path.join(self.folder, "c")]
        subprocess.run(command + ["up", "1", "--kerberos"], check=True, stdout=subprocess.DEVNULL)
        self.addCleanup(subprocess.run, command + ["down"], check=True, stdout=subprocess.DEVNULL)
        return command[-1]

    def user(self, engine, zoo, jaas, **options):
        """Returns the SASL user in the ACL of a znode that the client creates on a server with these settings."""
        conf = os.path.join(zoo, "security", "krb5.conf")
        properties = {"java.security.krb5.conf": conf, "java.security.auth.login.config": jaas}
        options = {k.replace("__", "."): v for k, v in options.items()}
        options["authProvider.1"] = security_case.PROVIDER
        ens = ensemble.Ensemble(1, options=options | (properties if engine == "ours" else {}), engines=[engine],
                                properties=["%s=%s" % p for p in properties.items()]).start()
        self.addCleanup(ens.close)
        principal = re.search('principal="(.*)"', open(jaas).read())[1]
        flags = " ".join("-D%s=%s" % p for p in dict(properties, **{"zookeeper.server.principal": principal}).items())
        for words in ("create", "/a", "x", "auth::cdrwa"), ("getAcl", "/a"):
            status, out, err = security_case.zkcli(ens.members[0].hosts, *words, flags=flags)
            self.assertEqual(status, 0, err)
        return re.search("(?m)^'sasl,'(.*)$", out)[1]

    def check_users(self, engine):
        zoo = self.realm()
        with open(os.path.join(zoo, "security", "kerberos-jaas.conf")) as f:
            server = f.read().split("QuorumServer")[0]
        server = server.replace('"security', '"%s/security' % zoo)
        jaas = os.path.join(self.folder, "jaas.conf")
        with open(jaas, "w") as f:
            f.write(server + server.replace("Server", "Client").replace("isInitiator=false", ""))
        host = re.search("zookeeper/(.*)@", server)[1]
        rule = r"RULE:[2:$1-$2](zookeeper-.*)s/zoo(k)eeper/zo$1/"
        for options, user in (({}, f"zookeeper/{host}@{REALM}"),
                              ({"kerberos__removeHostFromPrincipal": "true"}, f"zookeeper@{REALM}"),
                              ({"kerberos__removeRealmFromPrincipal": "true"}, f"zookeeper/{host}"),
                              ({"kerberos__removeHostFromPrincipal": "true", "kerberos__removeRealmFromPrincipal": "true",
                                "security__auth_to_local": rule}, f"zok-{host}"),
                              ({"kerberos__removeHostFromPrincipal": "true", "security__auth_to_local": "RULE:[1:x]"}, f"zookeeper/{host}@{REALM}")):
            with self.subTest(**options):
                self.assertEqual(self.user(engine, zoo, jaas, **options), user)

    @harness.slow
    def test_users_of_principals(self):
        self.check_users("ours")

    @harness.peers
    def test_users_of_principals_with_apache_zookeeper(self):
        self.check_users("apache")


class CanonicalHosts(Settings):
    """The servers are listed as 127.0.0.1, and their principal contains the name of this address."""

    test_users_of_principals = test_users_of_principals_with_apache_zookeeper = None

    def serves(self, *engines):
        zoo = self.realm()
        with open(os.path.join(zoo, "security", "kerberos-jaas.conf")) as f:
            section = f.read().split("QuorumServer")[0].replace('"security', '"%s/security' % zoo)
        if "zookeeper/127.0.0.1@" in section:
            self.skipTest("127.0.0.1 has no name")
        jaas = os.path.join(self.folder, "jaas.conf")
        with open(jaas, "w") as f:
            f.write(section.replace("Server", "QuorumServer") + section.replace("Server", "QuorumLearner").replace("isInitiator=false", ""))
        properties = {"java.security.krb5.conf": os.path.join(zoo, "security", "krb5.conf"), "java.security.auth.login.config": jaas}
        options = {key: "true" for key in (quorum_sasl_setup.ENABLE, quorum_sasl_setup.LEARNER, quorum_sasl_setup.SERVER, "kerberos.canonicalizeHostNames")}
        options["quorum.auth.kerberos.servicePrincipal"] = "zookeeper/_HOST"
        ens = self.ensemble(len(engines), options=options | properties, engines=engines, properties=["%s=%s" % p for p in properties.items()]).start()
        killed = ens.leader()
        killed.kill()
        ens.wait_serving()
        self.conn(ens.leader().address).create("/a", b"x")

    @harness.slow
    def test_servers(self):
        self.serves("ours", "ours", "ours")

    @harness.peers
    def test_with_apache_zookeeper(self):
        self.serves("ours", "apache", "ours")
