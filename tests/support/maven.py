"""Downloads programs and libraries of other projects from Maven Central. Each is downloaded once and stored beside the releases of Apache
ZooKeeper."""
import contextlib
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile

import ensemble

COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
<modelVersion>4.0.0</modelVersion>
<groupId>pseudo-cluster</groupId><artifactId>interop</artifactId><version>1</version><packaging>pom</packaging>
<dependencies>%s</dependencies>
</project>
"""
DEPENDENCY = "\n<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>%s</dependency>"


def jars(name, *artifacts, without=None):
    """Returns the jars of these artifacts ("group:artifact:version[:classifier]") and their dependencies, except files whose names contain
    `without`. `name`, with its version, is the name of the folder. Raises ensemble.NotAvailable with the reason if they cannot be downloaded."""
    home = os.path.join(ensemble.cache_folder(), name)
    if not os.path.isdir(home):
        if not shutil.which("mvn"):
            raise ensemble.NotAvailable(f"{name} is fetched by Maven, and there is no mvn in $PATH (Debian: maven)")
        fetch(name, artifacts, home)
    found = sorted(glob.glob(os.path.join(home, "lib", "*.jar")))
    return [j for j in found if not without or without not in os.path.basename(j)]


def uses(*artifacts):
    """Marks a test with the artifacts that it needs, so that tests/run downloads them before the first test."""
    def mark(method):
        method.artifacts = artifacts
        return method
    return mark


def artifacts_of(test):
    return getattr(getattr(test, test.id().rpartition(".")[2]), "artifacts", ())


def jars_of(test, without=None):
    """Returns the jars for the mark of this test, as jars() does."""
    artifacts = artifacts_of(test)
    return jars("-".join(artifact.partition(":")[2].replace(":", "-") for artifact in artifacts), *artifacts, without=without)


def prepare(tests):
    """Downloads the jars of these tests. If that fails, the test reports the cause."""
    for test in filter(artifacts_of, tests):
        with contextlib.suppress(ensemble.NotAvailable):
            jars_of(test)


def dependency(artifact):
    group, name, version, *classifier = artifact.split(":")
    return DEPENDENCY % (group, name, version, "".join(f"<classifier>{c}</classifier>" for c in classifier))


def fetch(name, artifacts, home):
    """Downloads to a temporary folder, which is renamed when it is complete."""
    os.makedirs(os.path.dirname(home), exist_ok=True)
    print(f"# fetching {name} with Maven; this is done once", file=sys.stderr, flush=True)
    with tempfile.TemporaryDirectory(prefix=".fetching-", dir=os.path.dirname(home)) as folder:
        draft = os.path.join(folder, "draft")
        os.mkdir(draft)
        with open(os.path.join(draft, "pom.xml"), "w") as f:
            f.write(POM % "".join(map(dependency, artifacts)))
        done = subprocess.run(["mvn", "-B", COPY, "-DoutputDirectory=" + os.path.join(draft, "lib")], cwd=draft, text=True, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0:
            said = re.search(r"(?m)^\[ERROR\] (.*?)(?: -> \[Help.*)?$", done.stdout)
            raise ensemble.NotAvailable(f"Maven could not fetch {name}: {said.group(1) if said else done.stdout[-300:]}")
        try:
            os.rename(draft, home)
        except OSError:
            if not os.path.isdir(home):  # otherwise another process was faster and has created the same
                raise
