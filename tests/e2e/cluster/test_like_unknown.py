"""Tests that a twin is right, or names what it does not know: start scripts, Dockerfiles, several files and ensembles, and hostile files."""
import json
import os
import subprocess

import compose_case
import harness
from compose_case import SERVERS
from ensemble import program

# The commands that a user must be able to copy from the output.
COPY_FROM_COMPOSE = "`docker compose exec z cat /conf/zoo.cfg > zoo.cfg`"
COPY_FROM_POD = "`kubectl exec statefulset/zk -c zk -- cat /conf/zoo.cfg > zoo.cfg`"
WRITE = "\nprintf 'dataDir=/data\\ntickTime=%s\\n' \"$T\" > /conf/zoo.cfg\nexec zkServer.sh start-foreground\n"


class Case(compose_case.Case):
    def compose(self, *options, **services):
        path = self.write("compose.yaml", json.dumps({"services": services}))
        return self.planned("--like", path, *options)

    def planned(self, *options):
        """Returns the number of servers, the settings and the rows of the unknown parts."""
        plan = self.objects(self.cluster(), "up", "--dry-run", *options)[0]
        unknown = [row for row in plan["like"]["changes"] if row["unknown"]]
        self.assertEqual(plan["like"]["unknown"], len(unknown))
        return len(plan["servers"]), dict(s["line"].split("=", 1) for s in plan["settings"]), unknown

    def message(self, *options):
        return " ".join(self.refused(4, "--dry-run", *options).split())


class Scripts(Case):
    def script(self, text, **service):
        self.write("start.sh", text)
        return self.compose(z=dict({"image": "zookeeper:3.9", "entrypoint": "bash /start.sh", "volumes": ["./start.sh:/start.sh"]}, **service))

    def test_listed_constructs_are_exact(self):
        for text in ("T=777; f() { local T=888; }; f", "f() { T=777; return; T=888; }; f", "f() { shift; T=$1; }; f 888 777", "for T in 777 888; do break; done",
                     "T=888; unset T; T=${T:-777}", "T=777; x=$(T=888; echo a)", "T=777; T=888 true", "T=777; (T=888); echo | T=888",
                     "T=888; sh -c 'echo ${T:-777}' > /t; T=$(cat /t)", "T=777; until nslookup zk; do sleep 1; done",
                     "if [[ $(hostname) =~ -[0-9]$ ]]; then T=777; else exit 1; fi", "T=$((ZOO_TICK_TIME - 1223))"):
            _, settings, unknown = self.script(text + WRITE)
            self.assertEqual((settings.get("tickTime"), unknown), ("777", []), text)

    def test_anything_else_names_its_line_and_the_remedy(self):
        for text in ("eval T=777", "cat <(echo a)", "source /opt/env.sh", "python3 /opt/edit.py", "trap 'T=7' EXIT", "T=$(nproc)00", "[ -d /fast ] && T=777",
                     "for x in $(ls /); do T=$((T + 1)); done", "echo a > $UNDEFINED", "declare -i T=7+7"):
            unknown = self.script("T=888\n" + text + WRITE)[2]
            self.assertTrue(any(row["line"].startswith("tickTime=") for row in unknown), (text, unknown))
            self.assertTrue(any(row["place"].endswith("start.sh:2") for row in unknown), (text, unknown))
            self.assertIn(COPY_FROM_COMPOSE, unknown[0]["reason"])

    def test_the_text_keeps_commands_whole(self):
        self.script("T=$(nproc)" + WRITE)
        out = self.pc(self.cluster(), "up", "--dry-run", "--like", self.source)[1]
        self.assertIn("1 unknown", out)
        self.assertIn(COPY_FROM_COMPOSE, out)
        self.assertEqual([line for line in out.splitlines() if line.endswith(":") and len(line) > 80 and self.folder not in line], [])

    @harness.slow
    def test_limits_are_named(self):
        for text in "if true; then " * 100 + ":" + "; fi" * 100, "".join("[ -d /%d ] && :\n" % i for i in range(12)):
            self.assertNotEqual(self.script("echo server.1=a:1:2 > /conf/zoo.cfg\n" + text + "\nzkServer.sh start")[2], [])

    def test_a_condition_affects_only_its_settings(self):
        text = "echo dataDir=/d > /conf/zoo.cfg; echo tickTime=700 >> /conf/zoo.cfg\n[ -d /big ] && echo snapCount=9 >> /conf/zoo.cfg\nzkServer.sh start"
        self.assertEqual([row["line"].split()[-1] for row in self.script(text)[2]], ["snapCount=9", "`[`"])

    def test_the_server_gets_exported_variables_and_options(self):
        text = "ZOO_TICK_TIME=700; ZOO_CFG_EXTRA=snapCount=9; export ZOO_SYNC_LIMIT=3; /docker-entrypoint.sh zkServer.sh start-foreground; export ZOO_SYNC_LIMIT=4"
        settings = self.script(text)[1]
        self.assertEqual([settings.get(key) for key in ("tickTime", "snapCount", "syncLimit")], ["700", None, "3"])
        text = "echo dataDir=/d > /a.cfg; echo dataDir=/d > /b.cfg; echo tickTime=9 >> /b.cfg; java -Dzookeeper.snapCount=7 x.QuorumPeerMain /a.cfg"
        _, settings, unknown = self.script(text)
        self.assertEqual((settings["snapCount"], settings["tickTime"], unknown), ("7", "3000", []))
        _, settings, unknown = self.script("printf 'dataDir=/d\\ntickTime=600\\n' > /etc/zk/zoo.cfg; zkServer.sh --config /etc/zk start-foreground")
        self.assertEqual((settings["tickTime"], unknown), ("600", []))

    def test_a_command_follows_the_entrypoint_of_the_image(self):
        command = ["sh", "-c", "sed -i s/^syncLimit=.*/syncLimit=9/ /conf/zoo.cfg; export ZOO_TICK_TIME=1; zkServer.sh start-foreground"]
        servers, settings, unknown = self.compose(z={"image": "zookeeper", "command": command, "environment": {"ZOO_SERVERS": SERVERS, "ZOO_TICK_TIME": 700}})
        self.assertEqual((servers, settings["syncLimit"], settings["tickTime"], unknown), (3, "9", "700", []))


class Projects(Case):
    def test_a_dockerfile(self):
        self.write("zk/zoo.cfg", "dataDir=/data\ntickTime=700\n")
        for lines, tick, places in (("COPY zoo.cfg /conf/zoo.cfg", "700", []), ("copy --chown=a zoo.cfg \\\n  /conf/", "700", []), ("COPY . /conf", "700", []),
                                    ("ENV A=1 ZOO_TICK_TIME=600", "600", []), ("ENV ZOO_TICK_TIME 600\nRUN edit", "600", ["Dockerfile:3"]),
                                    ("COPY --from=other /zoo.cfg /conf/", "2000", ["Dockerfile:2"])):
            self.write("zk/Dockerfile", "FROM zookeeper:3.9\n%s\n" % lines)
            _, settings, unknown = self.compose(z={"build": "./zk"}, web={"build": "./web"})
            self.assertEqual((settings.get("tickTime", "2000"), [row["place"] for row in unknown]), (tick, places), lines)

    def test_files_that_cannot_be_read(self):
        for service in ({"build": {"context": "missing"}}, {"image": "shop/zookeeper:dev"}, {"volumes_from": ["conf"]}, {"command": "/opt/start"},
                        {"entrypoint": "/opt/prepare zkServer.sh start-foreground"}):
            self.assertNotEqual(self.compose(z=dict({"image": "zookeeper"}, **service))[2], [], service)
        self.write("compose.yaml", json.dumps({"services": {"z": {"image": "zookeeper", "secrets": [{"source": "hidden", "target": "/conf/zoo.cfg"}]}}}))
        self.assertIn("hidden", self.message("--like", self.source))

    def test_several_files(self):
        base, more = (self.write(name, self.service(environment=variables)) for name, variables in
                      (("base.yml", "{ZOO_TICK_TIME: 700, ZOO_SYNC_LIMIT: 3}"), ("prod.yml", "{ZOO_SYNC_LIMIT: 4}")))
        settings = self.planned("--like", base, "--like", more)[1]
        self.assertEqual((settings["tickTime"], settings["syncLimit"]), ("700", "4"))
        self.assertIn("zoo.cfg", self.message("--like", base, "--like", self.write("zoo.cfg", "dataDir=/d\n")))
        self.assertIn("none.yml", self.message("--like", base, "--like", "none.yml"))

    def test_a_script_that_only_computes_the_id(self):
        script = """if [[ -f /data/myid ]]; then export ZOO_SERVER_ID="$(cat /data/myid)"
                    elif [[ $HOSTNAME =~ -([0-9]+)$ ]]; then export ZOO_SERVER_ID="$((${BASH_REMATCH[1]} + 1))"; else exit 1; fi
                    exec /entrypoint.sh /run.sh"""
        service = {"image": "bitnami/zookeeper", "entrypoint": ["bash", "-ec", script.replace("$", "$$")], "environment": {"ZOO_TICK_TIME": 700}}
        _, settings, unknown = self.compose(z=service)
        self.assertEqual((settings["tickTime"], unknown), ("700", []))

    def test_a_config_map_in_another_file(self):
        pod = {"containers": [{"name": "zk", "image": "zookeeper", "command": ["sh", "/s/run"], "volumeMounts": [{"name": "s", "mountPath": "/s"}]}],
               "volumes": [{"name": "s", "configMap": {"name": "s"}}]}
        workload = self.write("set.yaml", json.dumps({"kind": "StatefulSet", "metadata": {"name": "zk"}, "spec": {"template": {"spec": pod}}}))
        scripts = self.write("map.yaml", json.dumps({"kind": "ConfigMap", "metadata": {"name": "s"}, "data": {"run": "T=700" + WRITE}}))
        for options in ["--like", self.source], ["--like", workload, "--like", scripts]:
            _, settings, unknown = self.planned(*options)
            self.assertEqual((settings["tickTime"], unknown), ("700", []))
        self.assertIn(COPY_FROM_POD, self.planned("--like", workload)[2][0]["reason"])

    def test_helpers_are_no_servers(self):
        server = {"image": "zookeeper", "environment": {"ZOO_TICK_TIME": 700}}
        for helper, named in (({"entrypoint": ["zkCli.sh", "create", "/a"]}, False), ({"command": "sh -c 'until nc -z z 2181; do sleep 1; done'"}, False),
                              ({"deploy": {"replicas": 0}}, False), ({"command": "python3 seed.py"}, True),
                              ({"image": "app", "environment": {"ZOOKEEPER_CLIENT_PORT": 2181}}, True)):
            servers, settings, unknown = self.compose(job=dict({"image": "zookeeper"}, **helper), z=server)
            self.assertEqual((servers, settings["tickTime"], [row["place"] for row in unknown]), (1, "700", ["job"] * named), helper)

    def test_one_of_several_ensembles(self):
        def member(hosts, tick):
            servers = " ".join("server.%d=%s:2888:3888" % pair for pair in enumerate(hosts, 1))
            return {"image": "zookeeper", "environment": {"ZOO_SERVERS": servers, "ZOO_TICK_TIME": tick}}
        services = {"a1": member(["0.0.0.0", "a2", "a3"], 500), "a2": member(["a1", "0.0.0.0", "a3"], 500), "b1": member(["b1", "b2", "b3"], 600),
                    "alone": {"image": "zookeeper", "environment": {"ZOO_TICK_TIME": 700, "ZOO_SYNC_LIMIT": "${OPEN}"}}}
        for name, expected in ("a2", (3, "500", 0)), ("b1", (3, "600", 0)), ("alone", (1, "700", 1)):
            servers, settings, unknown = self.compose("--service", name, **services)
            self.assertEqual((servers, settings["tickTime"], len(unknown)), expected)
        self.assertIn("a1, b1, alone", self.message("--like", self.source))
        self.assertIn("a1, b1, alone", self.message("--like", self.source, "--service", "c"))


class HostileFiles(Case):
    def test_no_text_selects_a_folder(self):
        outside = os.path.join(self.folder, "outside")
        keys = ("x\\ndataLogDir", "x\\rdataLogDir", "dataLogDir\\ ", "\\u0001dataLogDir", "zookeeper.zookeeper.dataLogDir", "requestTraceFile", "log.dir",
                "oraclePath", "metricsProvider.ssl.keyStore.location")
        path = self.write("zoo.cfg", "dataDir=/d\n" + "".join("%s=%s\n" % (key, outside) for key in keys) + "y=1\\ndataLogDir=%s\n" % outside)
        self.twin(path)
        self.assertEqual([key for key, value in self.conf().items() if outside in value], ["y"])
        self.assertFalse(os.path.exists(outside))

    def test_no_text_adds_a_server(self):
        text = "dataDir=/d\ninitLimit=5\nsyncLimit=2\n" + SERVERS.replace(" ", "\n") + "\nweight.1=1\\nserver.4=d:1:2\nserver.5\\=e\\:1\\:2\\nserver.6=f:1:2\n"
        servers, _, unknown = self.planned("--like", self.write("zoo.cfg", text))
        self.assertEqual((servers, len(unknown)), (3, 2))

    @harness.slow
    def test_files_that_multiply(self):
        keys, server = "".join("  k%d: 1\n" % i for i in range(3000)), "services:\n  z: {image: zookeeper}\n"
        laughs = "kind: List\nl0: &l0 [{}]\n" + "".join("l%d: &l%d [{items: *l%d}, {items: *l%d}]\n" % (i, i, i - 1, i - 1) for i in range(1, 60))
        shared = {"kind": "ConfigMap", "metadata": {"name": "m"}, "data": {"k%d" % i: "1" for i in range(3000)}}
        users = {"kind": "Deployment", "spec": {"template": {"spec": {"containers": [{"envFrom": [{"configMapRef": {"name": "m"}}]}] * 3000}}}}
        for text in (server + "x-a: &a\n" + keys + "x-b:\n" + "  - {<<: *a}\n" * 3000, laughs + "items: *l59\n",
                     "x-a: &a\n" + keys + server + "  big: {environment: *a}\n" + "".join("  s%d: {extends: big}\n" % i for i in range(3000)),
                     json.dumps({"kind": "List", "items": [shared, users]})):
            command = [program("pseudo-cluster"), "-C", self.cluster(), "up", "--dry-run", "--like", self.write("large.yaml", text)]
            with subprocess.Popen(command, env=self.env, stderr=subprocess.DEVNULL) as process:
                _, status, usage = os.wait4(process.pid, 0)
            self.assertEqual(os.waitstatus_to_exitcode(status), 4, text[:40])
            self.assertLess(usage.ru_maxrss >> (20 if os.uname().sysname == "Darwin" else 10), 500, text[:40])
