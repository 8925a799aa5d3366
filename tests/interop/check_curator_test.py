#!/usr/bin/env python3
"""Runs Apache Curator's own tests, as compiled by Curator, with fixtures/junit5/curator-test in place of curator-test.

Without arguments it runs two short classes. Each class gets its own JVM, and each test runs once. The exit code is 1 if a test fails, unless
its class cannot work with a separate server process and the failure contains the sentence that explains this.

TestRetryLoop.testRetryForeverWithSessionFailed races with a thread of its own client. On a busy machine, it can fail with Apache's
curator-test as well."""
import argparse
import concurrent.futures
import glob
import os
import shutil
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as xml
import zipfile

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
TOP = os.path.dirname(os.path.dirname(HERE))
sys.path.insert(0, os.path.join(TOP, "tests", "support"))

import ensemble  # noqa: E402
import jvm  # noqa: E402
import maven  # noqa: E402

CURATOR = "5.9.0"
FIXTURE = os.path.join(TOP, "fixtures", "junit5", "curator-test")
QUICK = ["TestTransactionsNew", "TestLockACLs"]
# The classes of --suite, by the feature of curator-test that they depend on.
SUITE = {
    "system properties": "TestFramework TestPersistentTtlNode TestTtlNodes",
    "reconfiguration and client addresses in server lines": "TestReconfiguration",
    "read-only mode": "TestReadOnly",
    "limits of the session timeout": "TestEnabledSessionExpiredState TestConnectionStateManager TestSessionFailRetryLoop",
    "helper classes": "TestPathChildrenCache TestWatcherRemovalManager",
    "ensembles": "TestWithCluster TestCuratorCacheEdges TestPathChildrenCacheInCluster TestLeaderLatchCluster TestLeaderSelectorCluster"
                 " TestInterProcessSemaphoreCluster TestLongNetworkPartition",
    "stop and restart of a server": "BasicTests TestRetryLoop TestBlockUntilConnected TestBackgroundStates TestResetConnectionWithBackgroundFailure"
                                    " TestPersistentWatcher TestSharedCount TestDistributedBarrier",
    "a running server": "TestTransactionsNew TestCuratorCache TestPersistentNode TestLockACLs TestLeaderAcls",
    "the objects of a server": "TestLeaderSelectorEdges",
}
IMPOSSIBLE, EXPLANATION = SUITE["the objects of a server"].split(), "needs the Java objects of a server"
CLASS_TIMEOUT_S = 1800
# Curator's build opens the same packages.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-ea", "-Dorg.slf4j.simpleLogger.showDateTime=true",
        *(f"--add-opens=java.base/java.{name}=ALL-UNNAMED" for name in ("lang", "math", "util", "util.concurrent", "net", "text"))]


def libraries():
    """Returns Curator's jars, the jars with its tests, and their dependencies. The list has no curator-test."""
    modules = [f"org.apache.curator:curator-{name}:{CURATOR}" for name in ("client", "framework", "recipes")]
    return maven.jars("curator-tests-" + CURATOR, "org.slf4j:slf4j-simple:1.7.36", *modules, *(module + ":tests" for module in modules),
                      "org.junit.platform:junit-platform-console-standalone:1.9.2", "org.assertj:assertj-core:3.23.1",
                      "org.awaitility:awaitility:4.1.1", "org.apache.commons:commons-math:2.2",
                      "com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.18.1")


def replacement(folder, jars):
    """Compiles our classes, and returns their class path."""
    sources, classes = os.path.join(folder, "sources"), os.path.join(folder, "classes")
    subprocess.run(["sh", os.path.join(FIXTURE, "sources"), sources], check=True)
    subprocess.run([*jvm.JAVAC, "-nowarn", "-cp", ":".join(jars), "-d", classes,
                    *glob.glob(sources + "/**/*.java", recursive=True)], check=True, timeout=300)
    return [classes, os.path.join(FIXTURE, "resources")]


def test_classes(jars):
    """Returns the full name of each test class in the jars, by its simple name."""
    found = {}
    for jar in (jar for jar in jars if jar.endswith("-tests.jar")):
        with zipfile.ZipFile(jar) as archive:
            names = [name.removesuffix(".class").replace("/", ".") for name in archive.namelist() if name.endswith(".class") and "$" not in name]
        found.update({name.rpartition(".")[2]: name for name in names})
    return {simple: name for simple, name in found.items() if simple.startswith("Test") or simple.endswith("Tests")}


def run_class(name, class_path, folder):
    """Returns (test, result, text) for each test of a class. The result is passed, skipped or failed. The output is kept in the folder."""
    simple = name.rpartition(".")[2]
    folder = os.path.join(folder, simple)
    os.makedirs(folder)
    command = [*JAVA, "-Djava.io.tmpdir=" + folder, "-cp", ":".join(class_path), "org.junit.platform.console.ConsoleLauncher", "--disable-banner",
               "--disable-ansi-colors", "--include-engine", "junit-jupiter", "--reports-dir", folder, "-c", name]
    with open(os.path.join(folder, "output"), "w") as output:
        try:
            subprocess.run(ensemble.with_parent(command), stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd=folder, check=False,
                           timeout=CLASS_TIMEOUT_S, env={**os.environ, "PSEUDO_CLUSTER_ZKSERVER": ensemble.program("zkserver")})
        except subprocess.TimeoutExpired:
            return [(simple, "failed", f"it has not ended after {CLASS_TIMEOUT_S} s")]
    report = os.path.join(folder, "TEST-junit-jupiter.xml")
    if not os.path.exists(report):
        return [(simple, "failed", "JUnit has written no report")]
    return [(f"{simple}.{case.get('name')}", *result_of(case)) for case in xml.parse(report).iter("testcase")]


def result_of(case):
    for element in case:
        if element.tag in ("failure", "error", "skipped"):
            return "skipped" if element.tag == "skipped" else "failed", (element.text or "").strip()
    return "passed", ""


def print_results(results):
    """Prints a line of TAP for each test, and the totals. Returns the exit code."""
    counts = dict.fromkeys(("passed", "failed", "impossible", "skipped"), 0)
    for number, (test, result, text) in enumerate(results, 1):
        if result == "failed" and test.partition(".")[0] in IMPOSSIBLE and EXPLANATION in text:
            result = "impossible"
        counts[result] += 1
        remark = {"skipped": " # SKIP disabled by Curator", "impossible": " # TODO it " + EXPLANATION}.get(result, "")
        print(f"{'ok' if result in ('passed', 'skipped') else 'not ok'} {number} - {test}{remark}", flush=True)
        if result == "failed":
            print("\n".join("# " + line for line in text.splitlines()[:12]), flush=True)
    total = sum(counts.values())
    print(f"1..{total}")
    print(f"# {counts['passed']} of {total - counts['skipped']} tests passed; {counts['impossible']} need the objects of a server, "
          f"{counts['failed']} failed otherwise; Curator disables {counts['skipped']} more")
    return 1 if counts["failed"] or not total else 0


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("classes", nargs="*", metavar="CLASS", help="a class without its package, for example TestFramework")
    parser.add_argument("--suite", action="store_true", help="run the 31 classes that this script lists")
    parser.add_argument("--all", action="store_true", help="run all classes of curator-client, curator-framework and curator-recipes")
    parser.add_argument("--apache", action="store_true", help="use Apache's curator-test, for comparison; its servers listen on all interfaces")
    parser.add_argument("--jobs", type=int, default=2, help="classes that run at the same time (default: 2)")
    parser.add_argument("--keep", metavar="FOLDER", help="keep the output of each class in this new folder")
    return parser, parser.parse_args()


def main():
    parser, args = arguments()
    try:
        if not shutil.which("javac"):
            raise ensemble.NotAvailable("no javac (Debian: default-jdk-headless)")
        jars = libraries()
        original = maven.jars("curator-test-" + CURATOR, "org.apache.curator:curator-test:" + CURATOR) if args.apache else None
    except ensemble.NotAvailable as e:
        print(f"1..0 # SKIP {e}")
        return 77
    known = test_classes(jars)
    chosen = sorted(known) if args.all else " ".join(SUITE.values()).split() if args.suite else args.classes or QUICK
    if set(chosen) - set(known):
        parser.error(f"Curator {CURATOR} has no test class {', '.join(sorted(set(chosen) - set(known)))}")
    with tempfile.TemporaryDirectory(prefix="pseudo-cluster-curator-") as folder, concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        class_path = jars + (original or replacement(folder, jars))
        runs = pool.map(lambda name: run_class(known[name], class_path, os.path.abspath(args.keep or folder)), chosen)
        return print_results(result for run in runs for result in run)


if __name__ == "__main__":
    sys.exit(main())
