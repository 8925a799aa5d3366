"""The requirements of tests with Kerberos."""
import shutil

import ensemble

REALM = "PSEUDO-CLUSTER.TEST"
CLIENT = "client@" + REALM
KDC = shutil.which("krb5kdc") or shutil.which("krb5kdc", path="/usr/sbin:/usr/local/sbin:/opt/homebrew/opt/krb5/sbin:/usr/local/opt/krb5/sbin")


def lacks_kerberos():
    """Returns why `up --kerberos` cannot run here, or None."""
    if not KDC:
        return "there is no krb5kdc (Debian: krb5-admin-server)"
    return None if ensemble.built_with("GSSAPI") else "built without Kerberos"


def need_kdc(test):
    if lacks_kerberos():
        test.skipTest(lacks_kerberos())
