"""Creates certificates for the tests with the openssl command: an authority, a server, several clients, and a certificate of another
authority. They are created once per run, in a folder that is deleted at its end."""
import atexit
import functools
import os
import shutil
import subprocess
import tempfile
import unittest

import ensemble
import jvm
from spread import fill_once

PASSWORD = "storesecret"  # for every PKCS #12 store and for server-locked.pem

# The subject for openssl, and the client's id in the format of Java's X500Principal.getName().
CLIENTS = {
    "alice": ("/C=US/O=Example, Inc/OU=ops+CN=alice", "OU=ops+CN=alice,O=Example\\, Inc,C=US"),
    "bob": ("/DC=org/DC=example/UID=b1/CN=bob", "CN=bob,UID=b1,DC=example,DC=org"),
    "mail": ("/CN=mail/emailAddress=m@example.org/serialNumber=7",
             "2.5.4.5=#130137,1.2.840.113549.1.9.1=#160d6d406578616d706c652e6f7267,CN=mail"),
    "odd": ("/L=Z\u00fcrich/CN= #a\\=b <c>;\"d\\\\e\" ", "CN=\\ \\#a\\=b \\<c\\>\\;\\\"d\\\\e\\\"\\ ,L=Z\u00fcrich"),
    "root": ("/O=Example/CN=root", "CN=root,O=Example"),
}


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
    assert done.returncode == 0, "%s: %s" % (" ".join(command), done.stdout.decode("utf-8", "replace"))


def openssl(*args):
    if not have_openssl():
        raise unittest.SkipTest("the openssl command is not here")
    run("openssl", *args)


def have_openssl():
    return shutil.which("openssl") is not None


class Certs:
    """The files in a folder: ca.pem, and NAME.crt, NAME.key, NAME.pem (both) and NAME.p12 for server, stranger and each of CLIENTS."""

    def __init__(self, folder):
        self.folder = folder

    def make(self):
        self.authority("ca")
        self.authority("otherca")
        self.issue("server", "/CN=localhost", "ca", "subjectAltName=DNS:localhost,IP:127.0.0.1")
        for name, (subject, _) in CLIENTS.items():
            self.issue(name, subject, "ca")
        self.issue("stranger", "/CN=stranger", "otherca")
        openssl("pkcs12", "-export", "-nokeys", "-in", self["ca.pem"], "-out", self["ca.p12"], "-passout", "pass:" + PASSWORD)
        openssl("pkcs8", "-topk8", "-v1", "PBE-SHA1-3DES", "-in", self["server.key"], "-out", self["locked.key"], "-passout", "pass:" + PASSWORD)
        self.write("server-locked.pem", self.read("locked.key") + self.read("server.crt"))
        self.write("password", PASSWORD + "\n")
        return self

    def make_for_java(self):
        """Replaces the trust store, because Java needs an attribute that only keytool adds."""
        if os.path.exists(self["ca.jks"]):
            return

        def make_stores(folder):
            for kind, name in ("PKCS12", "ca.p12"), ("JKS", "ca.jks"):
                run(*jvm.KEYTOOL, "-importcert", "-noprompt", "-alias", "ca", "-file", self["ca.pem"], "-storetype", kind,
                    "-keystore", os.path.join(folder, name), "-storepass", PASSWORD)
        os.remove(self["ca.p12"])
        fill_once(self.folder, "java-stores", make_stores)

    def __getitem__(self, name):
        return os.path.join(self.folder, name)

    def read(self, name):
        with open(self[name]) as f:
            return f.read()

    def write(self, name, text):
        with open(self[name], "w") as f:
            f.write(text)
        return self[name]

    def authority(self, name):
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "30", "-subj", "/CN=" + name,
                "-addext", "keyUsage=critical,keyCertSign,cRLSign", "-keyout", self[name + ".key"], "-out", self[name + ".pem"])

    def expired_authority(self, name):
        openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=" + name,
                "-keyout", self[name + ".key"], "-out", self[name + ".csr"])
        openssl("x509", "-req", "-in", self[name + ".csr"], "-signkey", self[name + ".key"], "-days", "-1",
                "-extfile", self.write(name + ".ext", "basicConstraints=critical,CA:TRUE\n"), "-out", self[name + ".pem"])

    def issue(self, name, subject, ca, extension=None):
        openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-utf8", "-subj", subject, "-multivalue-rdn",
                "-keyout", self[name + ".key"], "-out", self[name + ".csr"])
        args = ["x509", "-req", "-in", self[name + ".csr"], "-CA", self[ca + ".pem"], "-CAkey", self[ca + ".key"],
                "-CAcreateserial", "-days", "30", "-out", self[name + ".crt"]]
        if extension:
            args += ["-extfile", self.write(name + ".ext", extension + "\nauthorityKeyIdentifier=keyid\n")]
        openssl(*args)
        self.write(name + ".pem", self.read(name + ".key") + self.read(name + ".crt"))
        openssl("pkcs12", "-export", "-in", self[name + ".crt"], "-inkey", self[name + ".key"], "-certfile", self[ca + ".pem"],
                "-name", name, "-out", self[name + ".p12"], "-passout", "pass:" + PASSWORD)


def certs():
    """Returns the certificates of this process. A test that may start a JVM also gets stores of keytool."""
    c = made_once()
    if ensemble.jvm_allowed and shutil.which("keytool"):
        c.make_for_java()
    return c


@functools.lru_cache(None)
def made_once():
    """Returns the certificates in a temporary folder."""
    folder = tempfile.mkdtemp(prefix="pseudo-cluster-certs-")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    fill_once(folder, "certs", lambda empty: Certs(empty).make())
    return Certs(folder)
