"""Tests `run --like`: a command against a temporary twin."""
import json
import subprocess

import compose_case
import harness
import security_case
from compose_case import SERVERS
from ensemble import program

SHOW = ["--", "sh", "-c", '"$0" --json status && cat "$PSEUDO_CLUSTER_DIR/confs/zoo1.cfg"']


class Run(compose_case.Case):
    def run_like(self, *args):
        own = program("pseudo-cluster")
        return subprocess.run([own, "run", *args, *SHOW, own], env=self.env, capture_output=True, text=True, timeout=60)

    def test_the_command_gets_the_members_and_settings(self):
        path = self.write("zoo.cfg", "dataDir=/data\ntickTime=700\nsnapCount=500\n" + SERVERS.replace(" ", "\n") + "\nserver.7=d:1:2:observer\n")
        done = self.run_like("--like", path, "--set", "snapCount=600")
        self.assertEqual(done.returncode, 0, done.stderr)
        status, *lines = done.stdout.splitlines()
        self.assertEqual(self.roles(json.loads(status)), [(1, False), (2, False), (3, False), (7, True)])
        self.assertLessEqual({"tickTime=700", "snapCount=600", "forceSync=no"}, set(lines))
        self.assertIn("dataDir=/data", done.stderr)
        self.assertIn("forceSync=yes", done.stderr)

    def test_quiet_prints_only_unknown_parts(self):
        known = self.write("known.yaml", self.service(environment="{ZOO_TICK_TIME: 700}"))
        self.assertEqual(self.run_like("-q", "--like", known).stderr, "")
        more = self.write("more.yaml", self.service(environment="{ZOO_SNAPCOUNT: '${COUNT}'}"))
        done = self.run_like("-q", "--like", known, "--like", more, "--service", "a")
        self.assertIn("${COUNT}", done.stderr)
        self.assertIn("tickTime=700", done.stdout)

    def test_quiet_warns_if_authentication_is_not_required(self):
        for lines in "sessionRequireClientSASLAuth=true", "zookeeper.enforce.auth.enabled=TRUE\nenforce.auth.schemes=sasl":
            done = self.run_like("-q", "--like", self.write("zoo.cfg", "dataDir=/data\nallowSaslFailedClients=true\n%s\n" % lines))
            self.assertEqual((done.returncode, done.stderr.count("zoo.cfg:")), (0, 1), done.stderr)
            self.assertIn("zoo.cfg:3: " + lines.split("=")[0], done.stderr)
        for lines in "sessionRequireClientSASLAuth=False", "enforce.auth.enabled=false\nenforce.auth.schemes=sasl", "ssl.clientAuth=need":
            self.assertEqual(self.run_like("-q", "--like", self.write("zoo.cfg", "dataDir=/data\n%s\n" % lines)).stderr, "")

    @harness.slow
    def test_the_options_of_the_warning_require_sasl(self):
        if not security_case.have_sasl():
            self.skipTest("built without GNU SASL")
        script = '"$0" create /a 2>/dev/null && ! env -i "$0" -server "$ZOOKEEPER_CONNECT" create /b 2>/dev/null'
        for lines in "sessionRequireClientSASLAuth=true", "enforce.auth.enabled=true\nenforce.auth.schemes=sasl":
            like = ["-q", "--like", self.write("zoo.cfg", "dataDir=/data\n%s\n" % lines)]
            options = self.run_like(*like).stderr.partition(" add ")[2].split()
            done = subprocess.run([program("pseudo-cluster"), "run", *like, *options, "--", "sh", "-c", script, program("zkcli")],
                                  env=self.env, capture_output=True, text=True, timeout=60)
            self.assertEqual((done.returncode, "leaves out" in done.stderr), (0, False), done.stderr)

    def test_errors(self):
        path = self.write("zoo.cfg", "dataDir=/data\n")
        for args, code in ((["--like", path, "-n", "3"], 2), (["--service", "a"], 2), (["--like", path + ".none"], 125)):
            done = self.run_like(*args)
            self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
