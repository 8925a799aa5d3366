"""Tests `up --like` with Compose files: interpolation, env_file, extends, include, configs, merge keys and override files, as `docker compose`
resolves them."""
import json

from compose_case import Case, SERVERS


class Compose(Case):
    def test_interpolation(self):
        self.write(".env", "SHELL_FIRST=900\nexport QUOTED='7$X' # a comment\nEMPTY=\nNESTED=\"${QUOTED}\"\nLINES=\"a\nb\"\n")
        for text, value in (("${SHELL_FIRST}", "800"), ("$SHELL_FIRST", "800"), ("${EMPTY-5}", None), ("${EMPTY:-5}", "5"), ("${NONE-6}", "6"),
                            ("${NONE:-${EMPTY:-${SHELL_FIRST}}}", "800"), ("${SHELL_FIRST:+11}", "11"), ("${NONE:+11}", None),
                            ("1${NONE:-}2", "12"), ("${SHELL_FIRST:?needed}", "800")):
            self.write("compose.yaml", self.service(environment="{ZOO_SNAPCOUNT: '%s'}" % text))
            self.assertEqual(self.plan(SHELL_FIRST="800")[1].get("snapCount"), value, text)

    def test_files_of_variables(self):
        self.write("one.env", "# of all\nexport ZOO_TICK_TIME='750' \nZOO_INIT_LIMIT=20 # ticks\nZOO_SERVERS=\"%s\"\nZOO_SYNC_LIMIT\n" % SERVERS)
        self.write("two.env", "ZOO_INIT_LIMIT=${LIMIT:-21}\r\nZOO_MAX_CLIENT_CNXNS: 9\r\n")
        self.write("raw.env", "ZOO_CFG_EXTRA=snapCount=5000 # no comment\n")
        files = "[one.env, {path: ./two.env}, {path: none.env, required: false}, {path: raw.env, format: raw}]"
        self.write("compose.yaml", self.service(", env_file: " + files, environment="[ZOO_TICK_TIME=760, ZOO_MIN]"))
        plan, settings = self.plan(ZOO_SYNC_LIMIT="8")
        self.assertEqual(len(plan["servers"]), 3)
        self.assertEqual([settings.get(k) for k in ("tickTime", "initLimit", "syncLimit", "maxClientCnxns", "snapCount")],
                         ["760", "21", "8", "9", "5000"])

    def test_merge_keys(self):
        self.write("compose.yaml", """
x-a: &a {ZOO_TICK_TIME: 500, ZOO_INIT_LIMIT: 7}
x-b: &b {ZOO_TICK_TIME: 600, ZOO_SYNC_LIMIT: 8}
x-other: &b {ZOO_TICK_TIME: 700, ZOO_SYNC_LIMIT: 9}
services:
  a: {image: 'zookeeper:3.9', environment: {<<: [*a, *b], ZOO_SERVERS: '%s'}}
""" % SERVERS)
        plan, settings = self.plan()
        self.assertEqual([settings[k] for k in ("tickTime", "initLimit", "syncLimit")], ["500", "7", "9"])
        self.assertEqual(len(plan["servers"]), 3)

    def test_extended_and_included_files(self):
        self.write("deep/base.env", "ZOO_SERVERS=%s\nZOO_TICK_TIME=${TICK}\n" % SERVERS)
        self.write("deep/base.yaml", "services:\n  root: {image: 'zookeeper:3.9', env_file: base.env}\n  member: {extends: root, environment: [ZOO_INIT_LIMIT=9]}\n")
        self.write("deep/more.yaml", "services:\n  b: {extends: {file: base.yaml, service: member}, environment: {ZOO_MY_ID: 2, ZOO_SNAPCOUNT: '${COUNT}'}}\n")
        self.write("deep/.env", "TICK=400\nCOUNT=3000\n")
        self.write(".env", "TICK=500\n")  # the outer project has priority
        self.write("compose.yaml", "include:\n  - deep/more.yaml\nservices:\n  a: {extends: {file: deep/base.yaml, service: member}, environment: {ZOO_MY_ID: 1}}\n")
        self.write("compose.override.yaml", "services:\n  a: {environment: {ZOO_SYNC_LIMIT: 33}}\n  b: {environment: [ZOO_SYNC_LIMIT=33]}\n")
        for name in "compose.yaml", "":
            plan, settings = self.plan(name)
            self.assertEqual(len(plan["servers"]), 3)
            self.assertEqual([settings.get(k) for k in ("tickTime", "initLimit", "syncLimit", "snapCount")], ["500", "9", "33", "3000"])

    def test_configs(self):
        conf = "tickTime=${TICK:-450}\ndataDir=/data\n" + SERVERS.replace(" ", "\n") + "\n"
        self.write("zoo.cfg", conf.replace("${TICK:-450}", "451"))
        inline = "configs:\n  zoo:\n    content: |\n      " + conf.replace("\n", "\n      ") + "\n"
        for configs, tick in (("configs: {zoo: {file: ./zoo.cfg}}\n", "451"), (inline, "450"), ("configs: {zoo: {environment: CONF}}\n", "452")):
            self.write("compose.yaml", self.service(", configs: [{source: zoo, target: /conf/zoo.cfg}]") + configs)
            plan, settings = self.plan(CONF=conf.replace("${TICK:-450}", "452"))
            self.assertEqual((len(plan["servers"]), settings["tickTime"]), (3, tick))

    def test_the_number_of_servers_as_a_variable(self):
        self.write("compose.yaml", "services:\n" + "".join("  z%d: {image: 'quay.io/debezium/zookeeper:2.5', environment: {SERVER_ID: %d, SERVER_COUNT: 3}}\n" % (i, i)
                                                           for i in (1, 2, 3)))
        self.assertEqual(len(self.plan()[0]["servers"]), 3)

    def test_variables_of_other_images(self):
        confluent = "{ZOOKEEPER_SERVERS: 'a:2888:3888;b:2888:3888', ZOOKEEPER_ADMIN_ENABLE_SERVER: 'false', ZOOKEEPER_SSL_KEYSTORE_PASSWORD: hunter2}"
        bitnami = "{ZOO_SERVERS: 'a:2888:3888::1,b:2888:3888::2', ZOO_ENABLE_ADMIN_SERVER: 'no', ZOO_SERVER_PASSWORDS: hunter2}"
        for image, variables in (("confluentinc/cp-zookeeper", confluent), ("bitnami/zookeeper", bitnami)):
            self.write("compose.yaml", "services:\n  a: {image: '%s', environment: %s}\n" % (image, variables))
            plan, settings = self.plan()
            self.assertEqual((len(plan["servers"]), settings.get("admin.enableServer")), (2, "false"))
            self.assertNotIn("hunter2", json.dumps(plan))

    def test_what_is_unknown_is_named(self):
        """An unknown list of servers must not become a single server."""
        for text in (self.service(environment="{ZOO_SERVERS: '${MEMBERS}'}"), self.service(", env_file: members.env"),
                     "include: [members.yaml]\n" + self.service(), self.service(", extends: {file: members.yaml, service: a}"),
                     self.service(", extends: members"), self.service(", extends: a"), self.service(", volumes: ['./members/zoo.cfg:/conf/zoo.cfg']")):
            path = self.write("compose.yaml", text)
            err = self.refused(4, "--dry-run", "--like", path)
            self.assertRegex(err, r"members|MEMBERS|\ba\b")
            self.assertRegex(err, "`docker|copy")
        # Other services do not matter, and neither does a variable beside a list of servers, except for a note.
        self.write("compose.yaml", self.service(environment="{ZOO_SERVERS: '%s', ZOO_SNAPCOUNT: '${COUNT}'}" % SERVERS) +
                   "  web: {image: nginx, environment: {X: '${UNKNOWN}'}, env_file: web.env}\n")
        plan = self.plan()[0]
        self.assertEqual(len(plan["servers"]), 3)
        changes = json.dumps(plan["like"]["changes"])
        self.assertIn("${COUNT}", changes)
        self.assertNotIn("UNKNOWN", changes)


class Kubernetes(Case):
    def workload(self, container, replicas=1):
        """Returns a StatefulSet whose container has these fields."""
        image = {"name": "zk", "image": "docker.io/bitnami/zookeeper:3.8"}
        return {"kind": "StatefulSet", "spec": {"replicas": replicas, "template": {"spec": {"containers": [dict(image, **container)]}}}}

    def write_objects(self, *objects):
        return self.write("all.json", json.dumps({"kind": "List", "items": objects}))

    def test_variables_of_config_maps(self):
        settings = {"kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"TICK_TIME": "650", "INIT_LIMIT": "9", "list": SERVERS}}
        self.write_objects(settings, self.workload({
            "envFrom": [{"configMapRef": {"name": "settings"}, "prefix": "ZOO_"}],
            "env": [{"name": "ZOO_INIT_LIMIT", "value": "7"}, {"name": "COUNT", "value": "30"}, {"name": "ZOO_SNAPCOUNT", "value": "$(COUNT)00"},
                    {"name": "ZOO_SERVERS", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "list"}}},
                    {"name": "ZOO_SERVER_ID", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]}))
        plan, settings = self.plan("all.json")
        self.assertEqual(len(plan["servers"]), 3)
        self.assertEqual([settings[k] for k in ("tickTime", "initLimit", "snapCount")], ["650", "7", "3000"])

    def test_what_is_unknown_is_named(self):
        path = self.write_objects(self.workload({"envFrom": [{"configMapRef": {"name": "elsewhere"}}]}, replicas=0))
        err = self.refused(4, "--dry-run", "--like", path)
        self.assertIn("elsewhere", err)
        self.assertIn("helm template", " ".join(err.split()))
        self.write_objects(self.workload({"envFrom": [{"configMapRef": {"name": "elsewhere"}}]}, replicas=3))
        plan = self.plan("all.json")[0]
        self.assertEqual(len(plan["servers"]), 3)
        self.assertIn("elsewhere", json.dumps(plan["like"]["changes"]))
