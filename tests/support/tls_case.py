"""The base class of tests of secure clusters, and the tests of clients that run in each secure mode."""
import os
import re
import shutil
import subprocess

import ensemble
import harness
import jvm
import launcher_case
import security_case
from kazoo.security import make_acl

WHO = "x509: CN=client"
GO_MODULE = "github.com/go-zookeeper/zk@v1.0.4"
NODE_MODULE = "node-zookeeper-client@1.2.1"


class Case(launcher_case.Case):
    def up(self, *args, name="c"):
        folder = self.cluster(name)
        self.ok(folder, "up", *args)
        return folder

    def up_with_apache(self, n, *args):
        """Starts n servers, of which the last one runs the reference release of Apache ZooKeeper."""
        self.need_apache()
        if ensemble.apache_release() != ensemble.REFERENCE:
            self.skipTest("Apache ZooKeeper %s is not available" % ensemble.REFERENCE)
        self.env.update(jvm.launcher_variables(ensemble.jvm_flags(large=True)))
        self.env["XDG_CACHE_HOME"] = os.path.dirname(ensemble.cache_folder())  # which has the release
        return self.up(str(n), *args, "--engine", "apache@%s:1" % ensemble.REFERENCE)

    def code(self, folder, language):
        return self.objects(folder, "env", "--client", language)[0]["code"]

    def python_client(self, folder, hosts=None):
        """Returns the client that the snippet for Python creates, started."""
        names = {}
        exec(self.code(folder, "python"), names)  # pylint: disable=exec-used
        zk = names["zk"]
        if hosts:
            zk.set_hosts(hosts)
        self.addCleanup(harness.end_kazoo, zk)
        zk.start(timeout=ensemble.DEADLINE)
        return zk

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w") as f:
            f.write(text)
        return path


class ClientTests:
    """Runs what `env` prints for each language, in each mode. The path of the cluster has blanks, quotes and other letters than those of
    English."""

    MODES = {"plain": (), "tls": ("--tls",), "required": ("--tls=required",), "sasl": ("--sasl",), "both": ("--tls", "--sasl")}

    def modes(self):
        return {name: options for name, options in self.MODES.items() if "--sasl" not in options or security_case.have_sasl()}

    def start(self, name, options):
        return self.up("1", *options, name="""it's a "zoo" in Z\u00fcrich, %s""" % name)

    def run_client(self, command, **kw):
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False, **kw)
        self.assertEqual(done.returncode, 0, (done.stdout + done.stderr)[-3000:])
        return done.stdout

    def assert_identities(self, said, options):
        self.assertEqual(WHO in said, any(o.startswith("--tls") for o in options), said)
        self.assertEqual("sasl: client" in said, "--sasl" in options, said)

    @harness.slow
    def test_python(self):
        for name, options in self.modes().items():
            with self.subTest(name):
                folder = self.start(name, options)
                self.assert_identities(self.ok(folder, "cli", "whoami"), options)
                self.assert_identities(self.run_client([ensemble.program("zkcli"), "whoami"], env={**self.env, **self.objects(folder, "env")[0]}), options)
                try:
                    zk = self.python_client(folder)
                except Exception as e:
                    if "puresasl" in str(e):
                        continue  # kazoo needs pure-sasl
                    raise
                scheme, user = ("sasl", "client") if "--sasl" in options else ("world", "anyone")
                zk.create("/python", b"x", acl=[make_acl(scheme, user, all=True)])
                self.assertEqual(zk.get("/python")[0], b"x")

    def test_run_in_a_folder_with_a_blank(self):
        """$CLIENT_JVMFLAGS contains the path of a symlink, which is deleted together with the ensemble."""
        self.env["TMPDIR"] = os.path.join(self.folder, "a b")
        os.mkdir(self.env["TMPDIR"])
        command = 'echo "$CLIENT_JVMFLAGS"; exec "$0" whoami'
        status, out, err = self.pc(None, "run", "-n", "1", "--tls=required", "--", "sh", "-c", command, ensemble.program("zkcli"))
        self.assertEqual(status, 0, err)
        self.assertIn(WHO, out)
        link = re.search(r"trustStore.location=(\S+)/security/ca.pem", out)[1]
        self.assertFalse(os.path.lexists(link), link)

    @harness.peers
    def test_java(self):
        for name, options in self.modes().items():
            with self.subTest(name):
                folder = self.start(name, options)
                try:
                    command = ensemble.java_command("org.apache.zookeeper.ZooKeeperMain", ["-server", self.status(folder)["connect"], "whoami"], large=True)
                except ensemble.NotAvailable as e:
                    self.skipTest(str(e))
                env = {**self.env, "LC_ALL": "C"}
                arguments = "@" + self.write(name + ".args", self.code(folder, "java"))
                self.assert_identities(self.run_client([command[0], arguments, *command[1:]], env=env), options)
        # zkCli.sh passes the variable to java like this, without quotes.
        flags = self.objects(folder, "env")[0].get("CLIENT_JVMFLAGS", "")
        self.assert_identities(self.run_client(["sh", "-c", 'java=$1; shift; exec "$java" $CLIENT_JVMFLAGS "$@"', "sh", *command],
                                               env={**env, "CLIENT_JVMFLAGS": flags}), options)

    @harness.peers
    def test_java_stores(self):
        if not shutil.which("keytool"):
            self.skipTest("there is no keytool")
        folder = self.up("1", "--tls")
        for store, kind in (("ca.p12", "trustedCertEntry"), ("client.p12", "PrivateKeyEntry"), ("ca.jks", "trustedCertEntry"),
                            ("client.jks", "PrivateKeyEntry")):
            path = os.path.join(folder, "security", store)
            self.assertIn(kind, self.run_client([*jvm.KEYTOOL, "-J-Duser.language=en", "-list", "-keystore", path, "-storepass", "changeit"]))

    def install(self, *commands):
        for command in commands:
            if subprocess.run(command, cwd=self.folder, capture_output=True, check=False).returncode:
                self.skipTest("the client cannot be downloaded: " + " ".join(command))

    @harness.slow
    def test_node(self):
        if not shutil.which("npm"):
            self.skipTest("there is no npm")
        self.install(["npm", "install", "--no-audit", "--no-fund", NODE_MODULE])
        ask = """
const client = require('node-zookeeper-client');
connect().then((hosts) => {
  const zk = client.createClient(hosts);
  zk.once('connected', () => zk.getChildren('/', (error, names) => {
    console.log(error || names.join());
    process.exit();
  }));
  zk.connect();
});
"""
        for name, options in self.modes().items():
            with self.subTest(name):
                path = self.write(name + ".js", self.code(self.start(name, options), "node") + ask)
                self.assertEqual(self.run_client(["node", path]), "zookeeper\n")

    @harness.slow
    def test_go(self):
        if not shutil.which("go"):
            self.skipTest("there is no go")
        self.install(["go", "mod", "init", "example.org/client"], ["go", "get", GO_MODULE])
        main = '\nfunc main() {\n\tc, _, err := connect()\n\tif err != nil {\n\t\tpanic(err)\n\t}\n\tnames, _, err := c.Children("/")\n' \
               '\tif err != nil {\n\t\tpanic(err)\n\t}\n\tprint(names[0])\n}\n'
        for name, options in self.modes().items():
            with self.subTest(name):
                os.mkdir(os.path.join(self.folder, name))
                self.write(name + "/main.go", "package main\n\n" + self.code(self.start(name, options), "go") + main)
                self.run_client(["go", "run", "./" + name], cwd=self.folder)
