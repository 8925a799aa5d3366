"""Settings, connections and the base class for tests of authenticated clients."""
import atexit
import os
import re
import socket
import ssl
import subprocess
import tempfile
import unittest

import certs
import ensemble
import harness
import wire
from ensemble import ENGINE, Ensemble, ports
from wire import buf, i

PROVIDER = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
# No log and no response to a four-letter word may contain any of these.
SECRETS = [certs.PASSWORD, "bobsecret", "adminsecret", "supersecret", "digestsecret"]
JAAS = """/* users */
Server {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    user_super="adminsecret"
    user_bob="bobsecret"
    user_root="supersecret"; // not the super user by himself
};
Client {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    username="bob"
    password="bobsecret";
};
"""


def need_openssl():
    if not certs.have_openssl():
        raise unittest.SkipTest("the openssl command is not here")


def opens(port):
    try:
        socket.create_connection(port).close()
        return True
    except OSError:
        return False


def zkcli(hosts, *words, flags=None):
    """Returns the output of zkcli for one command: (status, stdout, stderr)."""
    env = dict(os.environ, CLIENT_JVMFLAGS=flags or "")
    done = subprocess.run([ensemble.program("zkcli"), "-server", hosts] + list(words), stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, stdin=subprocess.DEVNULL, timeout=60, env=env)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def auth(conn, scheme, data=b""):
    """Sends an auth packet and returns the error of its reply."""
    return conn.call(wire.AUTH, i(0) + buf(scheme) + buf(data), xid=wire.AUTH_XID).err


class TlsConn(wire.Conn):
    """A connection through TLS, with the certificate of this name."""

    def __init__(self, address, name=None, context=None, **kw):
        super().__init__(address, **kw)
        context = context or self.context(name)
        try:
            self.sock = context.wrap_socket(self.sock, server_hostname="localhost")
        except BaseException:
            self.sock.close()
            raise

    @staticmethod
    def context(name=None, **kw):
        context = ssl.create_default_context(cafile=certs.certs()["ca.pem"])
        context.verify_flags |= ssl.VERIFY_X509_STRICT  # the default of Python 3.13
        if name:
            context.load_cert_chain(certs.certs()[name + ".crt"], certs.certs()[name + ".key"])
        return context


class SecurityCase(harness.Case):
    """Base class with one server for all tests of the class, with the settings of options(). At the end its output must contain no
    secret."""

    @staticmethod
    def options():
        return None

    @classmethod
    def setUpClass(cls):
        options = cls.options()
        if options is None:
            raise unittest.SkipTest("abstract")
        cls.ens = cls.started(options)
        cls.m = cls.ens.members[0]
        cls.secure = ("127.0.0.1", int(options.get("secureClientPort", cls.m.client_port)))

    @staticmethod
    def started(options):
        properties = []
        if "java.security.auth.login.config" in options:
            properties += ["java.security.auth.login.config=" + options["java.security.auth.login.config"], "zookeeper.fips-mode=false"]
        if any(k.startswith("ssl.") for k in options):
            options = dict(options, serverCnxnFactory="org.apache.zookeeper.server.NettyServerCnxnFactory")
        return Ensemble(1, options=options, properties=properties).start()

    @classmethod
    def tearDownClass(cls):
        said = "".join(cls.m.word(w) or "" for w in ("conf", "envi", "srvr", "stat", "cons", "mntr", "dump"))
        with open(cls.m.log, errors="replace") as f:
            said += f.read()
        cls.ens.close()
        leaked = [s for s in SECRETS if s in said]
        assert not leaked, "%s shows in the log or in a word's answer" % leaked

    def tls(self, name=None, connect=True, **kw):
        c = TlsConn(self.secure, name, **kw)
        self.addCleanup(c.drop)
        if connect:
            c.connect()
        return c

    def logged(self, pattern):
        with open(self.m.log, errors="replace") as f:
            return re.findall(pattern, f.read())


def tls_options(**more):
    need_openssl()
    c = certs.certs()
    return dict({"secureClientPort": ports.take(), "secureClientPortAddress": "127.0.0.1",
                 "ssl.keyStore.location": c["server.pem"], "ssl.trustStore.location": c["ca.pem"]}, **more)


def jaas_file(suffix="", text=JAAS):
    path = os.path.join(tempfile.gettempdir(), "pseudo-cluster-jaas-%d.conf%s" % (os.getpid(), suffix))
    if not os.path.exists(path):
        with open(path, "w") as f:
            f.write(text)
        atexit.register(os.remove, path)
    return path


def have_sasl():
    """Returns whether zkserver was built with SASL."""
    return ENGINE == "apache" or ensemble.built_with("GSASL")
