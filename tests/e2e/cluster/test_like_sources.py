"""Tests that each setting of a twin has a source: a file, java.env, the image, the operator or ZooKeeper's default. Also tests pipes."""
import json
import shutil
import subprocess

import like_case
from ensemble import program

THREE = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
ALONE = "dataDir=/data\nclientPort=2181\n"
PACE = ("tickTime", "initLimit", "syncLimit")


class Case(like_case.Case):
    def planned(self, *paths, stdin=""):
        """Returns the settings of the twin, and its differences."""
        words = [word for path in paths for word in ("--like", path)]
        done = subprocess.run([program("pseudo-cluster"), "-C", self.cluster(), "--json", "up", "--dry-run", *words], input=stdin,
                              capture_output=True, text=True, env=self.env, cwd=self.folder, timeout=self.limit)
        self.assertEqual(done.returncode, 0, done.stderr)
        plan = json.loads(done.stdout)
        # The plan gives this reason for a default of the launcher. A standalone server uses only tickTime.
        effective = PACE if len(plan["servers"]) > 1 else PACE[:1]
        self.assertEqual([s["line"] for s in plan["settings"] if s["reason"] == "default" and s["line"].startswith(effective)], [])
        return dict(s["line"].split("=", 1) for s in plan["settings"]), plan["like"]

    def service(self, **service):
        return self.planned(self.write("compose.yaml", json.dumps({"services": {"zk": service}})))

    def unknown(self, like):
        return [row["line"] for row in like["changes"] if row["unknown"]]


class Defaults(Case):
    def test_of_zookeeper(self):
        settings, like = self.planned(self.write("zookeeper.properties", ALONE))
        self.assertEqual((settings["tickTime"], settings["globalOutstandingLimit"]), ("3000", "1000"))
        self.assertEqual((like["defaults"], like["unknown"]), (["tickTime=3000", "globalOutstandingLimit=1000"], 0))
        self.assert_differs(like, "admin.serverPort=8080", "0")
        self.assert_differs(like, "4lw.commands.whitelist=srvr", "srvr,cons,dump,wchc")

    def test_an_ensemble_without_its_limits(self):
        self.assertEqual(self.unknown(self.planned(self.write("zoo.cfg", ALONE + THREE + "syncLimit=2\n"))[1]), ["initLimit"])

    def test_of_images(self):
        servers = {"ZOO_SERVERS": THREE.replace("\n", " ")}
        for service, expected in (({"image": "zookeeper:3.9", "environment": servers}, ["2000", "5", "2"]),
                                  ({"image": "bitnami/zookeeper", "environment": servers}, ["2000", "10", "5"]),
                                  ({"image": "kubernetes-zookeeper", "command": "start-zookeeper --servers=3 --sync_limit=7"}, ["2000", "10", "7"])):
            settings, like = self.service(**service)
            self.assertEqual(([settings[key] for key in PACE], self.unknown(like)), (expected, []), service)
        settings, like = self.service(image="confluentinc/cp-zookeeper:7.8.0", environment={"ZOOKEEPER_CLIENT_PORT": "2181"})
        self.assertEqual((settings["tickTime"], self.unknown(like)), ("3000", []))

    def test_of_the_operator(self):
        cluster = {"kind": "ZookeeperCluster", "metadata": {"name": "zk"}, "spec": {"config": {"initLimit": 7}}}
        settings, _ = self.planned(self.write("zk.yaml", json.dumps(cluster)))
        self.assertEqual([settings[key] for key in PACE + ("skipACL",)], ["2000", "7", "2", "yes"])

    def test_of_an_operator_with_role_groups(self):
        servers = {"config": {"tickTime": 1000}, "configOverrides": {"zoo.cfg": {"snapCount": "900"}},
                   "roleGroups": {"east": {"replicas": 3}, "west": {"replicas": 2}}}
        path = self.write("zk.yaml", json.dumps({"kind": "ZookeeperCluster", "metadata": {"name": "zk"}, "spec": {"servers": servers}}))
        plan, = self.objects(self.cluster(), "up", "--dry-run", "--like", path)
        self.assertEqual(len(plan["servers"]), 5)
        self.assertLessEqual({"tickTime=1000", "snapCount=900"}, {s["line"] for s in plan["settings"]})
        self.assertGreater(plan["like"]["unknown"], 0)

    def test_of_files_that_end_with_a_number(self):
        for name in ("zoo.cfg.2191", "zoo.cfg.2192", "zoo.cfg.2193"):
            self.write(name, ALONE + THREE + "tickTime=700\ninitLimit=4\nsyncLimit=2\n")
        self.write("zoo.cfg.bak", ALONE)
        self.assertEqual(self.planned(self.folder)[0]["tickTime"], "700")


class DroppedLines(Case):
    def test_a_key_twice(self):
        settings, like = self.planned(self.write("zoo.cfg", ALONE + "tickTime=500\nserver.1=a:1:2\nserver.1=b:1:2\ntickTime=900\n"
                                                                    "ssl.keyStore.password=first\nssl.keyStore.password=second\n"))
        self.assertEqual(settings["tickTime"], "900")
        self.assert_differs(like, "tickTime=500", None)
        self.assert_differs(like, "server.1=a:1:2", None)
        self.assertNotIn("=first", json.dumps(like))

    def test_an_id_twice_in_a_variable(self):
        _, like = self.service(image="zookeeper", environment={"ZOO_SERVERS": "server.1=a:1:2 server.2=b:1:2 server.2=c:1:2"})
        self.assert_differs(like, "server.2=b:1:2", None)

    def test_options_of_the_jvm_without_an_effect(self):
        self.write("java.env", 'JVMFLAGS="-Dzookeeper.tickTime=100 -Dzookeeper.snapCount=7"\n')
        settings, like = self.planned(self.write("zoo.cfg", ALONE + "snapCount=500\n"))
        self.assertEqual((settings["tickTime"], settings["snapCount"]), ("3000", "500"))
        self.assert_differs(like, "tickTime=100", None)
        self.assert_differs(like, "snapCount=7", None)


class JavaEnv(Case):
    SCRIPTS = ('export SERVER_JVMFLAGS="-Xmx1g \\\n  -Djute.maxbuffer=4096"\n',
               'LIMITS=-Djute.maxbuffer=4096\nSERVER_JVMFLAGS="-Xmx1g $LIMITS"\n',
               'export CLIENT_JVMFLAGS="-Djute.maxbuffer=4096"\n',
               'JVMFLAGS=-Djute.maxbuffer=4096\nJVMFLAGS=-Xmx1g\n',
               'JVMFLAGS=-Djute.maxbuffer=4096\nSERVER_JVMFLAGS=-Djute.maxbuffer=8192 # -Djute.maxbuffer=1\n',
               'JVMFLAGS=-Djute.maxbuffer=4096; JVMFLAGS+=" -Djute.maxbuffer=${LIMIT:-8192}"\n')

    def test_the_twin_has_what_bash_gives_to_the_jvm(self):
        if not shutil.which("bash"):
            self.skipTest("no bash")
        conf = self.write("conf/zoo.cfg", ALONE)
        self.env["LIMIT"] = "5"  # the environment of the launcher is not that of the original
        for script in self.SCRIPTS:
            path = self.write("conf/java.env", script)
            flags = subprocess.check_output([shutil.which("bash"), "-c", '. "$0"; echo $SERVER_JVMFLAGS $JVMFLAGS', path], text=True, env={})
            expected = dict(word.partition("=")[::2] for word in flags.split()).get("-Djute.maxbuffer")
            mounted = self.service(image="zookeeper", volumes=["./conf/java.env:/conf/java.env"])
            for settings, like in (self.planned(conf), mounted):
                self.assertEqual((settings.get("jute.maxbuffer"), self.unknown(like)), (expected, []), script)

    def test_a_file_that_is_not_mounted_has_no_effect(self):
        self.write("conf/zoo.cfg", ALONE)
        self.write("conf/java.env", "JVMFLAGS=-Djute.maxbuffer=4096\n")
        self.assertNotIn("jute.maxbuffer", self.service(image="zookeeper", volumes=["./conf/zoo.cfg:/conf/zoo.cfg"])[0])

    def test_a_line_for_a_shell_is_unknown(self):
        self.write("java.env", '\nJVMFLAGS="-Dzookeeper.ssl.keyStore.password=hidden -Djute.maxbuffer=$(cat /limit)"\n')
        _, like = self.planned(self.write("zoo.cfg", ALONE))
        self.assertEqual([row["place"] for row in like["changes"] if row["unknown"]], ["java.env:2"])
        self.assertNotIn("hidden", json.dumps(like))

    def test_variables_that_double(self):
        self.write("java.env", "A=x\n" + "A=$A$A\n" * 60)
        self.assertGreater(self.planned(self.write("zoo.cfg", ALONE))[1]["unknown"], 0)


class Pipes(Case):
    COMPOSE = "services:\n  zk:\n    image: zookeeper\n    environment: {ZOO_TICK_TIME: 700}\n"
    CHART = ("---\n# Source: a chart\nkind: StatefulSet\nspec:\n  template:\n    spec:\n      containers:\n"
             "      - {name: zk, image: zookeeper, env: [{name: ZOO_TICK_TIME, value: '700'}]}\n")

    def test_each_format(self):
        for text in (ALONE + "tickTime=700\n", self.COMPOSE, self.CHART):
            for path in ("-", "/dev/stdin", self.write("rendered.txt", text)):
                self.assertEqual(self.planned(path, stdin=text)[0]["tickTime"], "700", (path, text))

    def test_an_override_from_a_pipe(self):
        settings, _ = self.planned(self.write("compose.yaml", self.COMPOSE), "-", stdin="services: {zk: {environment: {ZOO_SYNC_LIMIT: 9}}}\n")
        self.assertEqual((settings["tickTime"], settings["syncLimit"]), ("700", "9"))

    def test_a_command_that_has_printed_nothing(self):
        self.assertIn("empty", self.refused(4, "--like", "-"))
