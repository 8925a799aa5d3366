#!/usr/bin/env python3
"""Tests Apache Curator's framework and recipes (CuratorFlows.java) on an ensemble of three. ENGINE=apache verifies the flows themselves.

CURATOR=5.9.0 in the environment selects that release from Maven Central instead of the system's package."""
import glob
import os
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "support"))

import ensemble  # noqa: E402
import jvm  # noqa: E402
import maven  # noqa: E402

JARS = ensemble.JARS + ("curator-client", "curator-framework", "curator-recipes", "guava")


def class_path():
    """Returns the class path of Curator and its dependencies. Raises ensemble.NotAvailable with the missing package."""
    if not shutil.which("javac"):
        raise ensemble.NotAvailable("no javac (Debian: default-jdk-headless)")
    release = os.environ.get("CURATOR")
    if release:
        return maven.jars("curator-" + release, "org.apache.curator:curator-recipes:" + release, "org.slf4j:slf4j-simple:1.7.36")
    names = [n for n in JARS if not os.path.exists(jar(n))]
    if names:
        raise ensemble.NotAvailable("no %s in %s (Debian: libcurator-recipes-java, zookeeper)" % (" ".join(names), os.path.dirname(jar(""))))
    return [jar(n) for n in JARS] + glob.glob(jar("failureaccess"))


def jar(name):
    return os.path.join(os.environ.get("ZOOKEEPER_JARS", "/usr/share/java"), name + ".jar")


def run(folder, servers, jars):
    classes = ":".join(jars + [folder])
    subprocess.run([*jvm.JAVAC, "-cp", classes, "-d", folder, os.path.join(HERE, "CuratorFlows.java")], check=True, timeout=240)
    servers.start()
    return subprocess.run(ensemble.with_parent([*jvm.JAVA, "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
                                                "-cp", classes, "CuratorFlows", servers.hosts]), timeout=240).returncode


def main():
    try:
        jars = class_path()
    except ensemble.NotAvailable as e:
        print("1..0 # SKIP %s" % e)
        return 77
    servers = ensemble.Ensemble(3, options={"extendedTypesEnabled": "true"}, properties=["zookeeper.extendedTypesEnabled=true"])
    try:
        with tempfile.TemporaryDirectory(prefix="pseudo-cluster-curator-") as folder:
            return run(folder, servers, jars)
    finally:
        servers.close()


if __name__ == "__main__":
    sys.exit(main())
