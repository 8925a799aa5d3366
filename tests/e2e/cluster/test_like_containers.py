"""Tests `up --like` with containers: start scripts, the variables of images, and the rules by which Compose merges files."""
import json
import os
import shutil
import subprocess

import compose_case
import harness
from compose_case import SERVERS

# Each script writes $CONF from the variables TICK=1500 and N=3. bash decides what is right.
SCRIPTS = (r"""#!/bin/bash
set -a
INIT=${INIT:-7}; export SYNC="${SYNC:- $((INIT - 3))}"   # comment: echo snapCount=1 >> $CONF
: "${COUNT:=900}"
echo "dataDir=/data" > "$CONF"
echo tickTime=$TICK >>$CONF; echo 'initLimit='"$INIT" >> ${CONF}
echo -e "syncLimit=$SYNC\nsnapCount=$COUNT" >> $CONF 2>/dev/null
echo "maxSessionTimeout=$((TICK * (2 + 18)))" | tee -a $CONF
echo "maxClientCnxns=5" >&2
for (( i=1; i<=$N; i++ ))
do
    if [ $i -le 2 ]; then role=participant; else role=observer; fi
    echo "server.$i=zk-$((i-1)).$(uname -n):2888:3888:$role" >> $CONF
done
""", r"""
function servers() {
    for i in $(seq 1 $N); do printf 'server.%d=%s:2888:3888\n' $i zk$i; done
}
put() { echo "$1=$2" >> $CONF; }
cat > $CONF <<EOF
dataDir=/data
tickTime=${TICK}
$(servers)
EOF
cat <<-'END' >> $CONF
	initLimit=8
	END
printf '%s=%s\n' syncLimit 3 snapCount 800 >> $CONF
[[ -n "$NONE" ]] && put skipACL yes
[ -z "$NONE" ] || put forceSync no
test "$TICK" = 1500 && put maxClientCnxns 9
case $N in 1|2) put maxCnxns 1 ;; *) put maxCnxns 77 ;; esac
""", r"""
LIST=a,b,c,d
if [[ ! -f $CONF ]]; then
  {
    echo dataDir=/data
    echo "tickTime=2000"
    for i in {1..4}; do echo "server.$i=zk$i:2888:3888"; done
  } >> "$CONF"
elif true; then echo snapCount=5 >> $CONF
fi
sed -i "s/^tickTime=.*/tickTime=$TICK/" $CONF
n=0; for host in ${LIST//,/ }; do n=$((n + 1)); done
sh -c 'echo "initLimit=$1" >> $CONF' name "$n"
cat <<EOF | tee -a $CONF
syncLimit=`echo 6`
EOF
""")
DEFAULTS = {"dataDir", "clientPort", "4lw.commands.whitelist", "admin.serverPort", "globalOutstandingLimit"}


class Case(compose_case.Case):
    def pod(self, container, maps=(), replicas=3, **pod):
        """Writes a StatefulSet, in which each ConfigMap is a volume with its name."""
        pod.update(containers=[dict({"name": "zk", "image": "zookeeper:3.9"}, **container)],
                   volumes=[{"name": name, "configMap": {"name": name}} for name in maps])
        objects = [None] + [{"kind": "ConfigMap", "metadata": {"name": name}, "data": maps[name]} for name in maps]
        objects.append({"kind": "StatefulSet", "spec": {"replicas": replicas, "template": {"spec": pod}}})
        self.write("chart.yaml", "".join("---\n%s\n" % json.dumps(o) for o in objects))
        return self.plan("chart.yaml")

    def compose(self, **services):
        self.write("compose.yaml", json.dumps({"services": services}))
        return self.plan()

    def assert_has(self, result, servers, **settings):
        self.assertEqual((len(result[0]["servers"]), {key: result[1].get(key) for key in settings}), (servers, settings))


class Scripts(Case):
    def by_bash(self, script):
        """Returns the roles of the servers and the other settings that the script writes."""
        path = os.path.join(self.folder, "zoo.cfg")
        subprocess.run(["bash", "-c", script], env=dict(PATH=os.environ["PATH"], CONF=path, TICK="1500", N="3"), check=True, capture_output=True)
        with open(path) as f:
            lines = {key: value.strip() for key, value in (line.split("=", 1) for line in f)}
        os.remove(path)
        roles = ["observer" if v.endswith("observer") else "voter" for k, v in lines.items() if k.startswith("server.")]
        return roles, dict({"initLimit": "10", "syncLimit": "5"}, **{k: v for k, v in lines.items() if k not in DEFAULTS and "server." not in k})

    @harness.slow
    def test_the_settings_are_those_that_bash_writes(self):
        variables = {"CONF": "/conf/zoo.cfg", "TICK": "1500", "N": "3", "ZOO_SNAPCOUNT": "4"}
        env = [{"name": name, "value": value} for name, value in variables.items()]
        mounts = [{"name": "scripts", "mountPath": "/scripts"}]
        for script in SCRIPTS:
            self.write("bin/run.sh", script)
            maps = {"scripts": {"run": script}}
            service = {"image": "zookeeper:3.9", "environment": variables}
            places = {
                "ConfigMap": self.pod({"env": env, "volumeMounts": mounts, "command": ["/bin/bash", "-xec", "/scripts/run"]}, maps, 1),
                "args": self.pod({"env": env, "command": ["bash", "-c"], "args": [script.replace("$", "$$")]}, replicas=1),
                "init": self.pod({}, maps, 1, initContainers=[{"image": "busybox", "env": env, "volumeMounts": mounts, "command": ["sh", "/scripts/run"]}]),
                "command": self.compose(a=dict(service, entrypoint=["bash", "-c"], command=[script.replace("$", "$$")])),
                "volume": self.compose(a=dict(service, volumes=["./bin:/opt/bin:ro"], entrypoint="bash /opt/bin/run.sh")),
                "entrypoint": self.compose(a=dict(service, volumes=["./bin/run.sh:/docker-entrypoint.sh"]))}
            expected = self.by_bash(script)
            for place, (plan, settings) in places.items():
                got = [s["role"] for s in plan["servers"]], {k: v for k, v in settings.items() if k not in DEFAULTS}
                self.assertEqual(got, expected, place + script)

    def test_a_script_is_not_run(self):
        mark = os.path.join(self.folder, "mark")
        self.pod({"command": ["sh", "-c", "touch %s; echo x > %s; echo tickTime=`touch %s` > zoo.cfg" % (mark, mark, mark)]})
        self.assertFalse(os.path.exists(mark))

    def test_a_script_adds_to_a_file_or_to_variables(self):
        maps = {"conf": {"zoo.cfg": "dataDir=/data\ntickTime=${TICK}\nsyncLimit=4\n"}}
        script = "export TICK=700; envsubst < /in/zoo.cfg > /conf/zoo.cfg && echo initLimit=9 >> /conf/zoo.cfg"
        result = self.pod({"volumeMounts": [{"name": "conf", "mountPath": "/in"}], "command": ["sh", "-c", script]}, maps)
        self.assert_has(result, 3, tickTime="700", initLimit="9", syncLimit="4")
        command = "sh -c \"X=6; echo snapCount=$${X}00 >> $$ZOO_CONF_DIR/zoo.cfg && zkServer.sh start-foreground\""
        result = self.compose(a={"image": "zookeeper", "environment": {"ZOO_SERVERS": SERVERS, "ZOO_TICK_TIME": "800"}, "command": command})
        self.assert_has(result, 3, tickTime="800", snapCount="600", initLimit="5")

    def test_what_only_the_container_has_is_named(self):
        script = """echo dataDir=/data > /conf/zoo.cfg; echo "snapCount=`nproc`000" >> /conf/zoo.cfg
                    if [ -f /etc/fast ]; then echo forceSync=no >> /conf/zoo.cfg; fi
                    i=1; while [ $i -le `nproc` ]; do echo "server.$i=zk$i:1:2" >> /conf/zoo.cfg; let i++; done"""
        plan, settings = result = self.pod({"command": ["sh", "-c", script]}, replicas=5)
        self.assert_has(result, 5, snapCount=None, forceSync="no")
        self.assert_differs(plan["like"], "snapCount=?000", None)
        self.assert_differs(plan["like"], "forceSync=no", "no")
        service = {"image": "zookeeper", "command": ["sh", "-c", script.replace("$", "$$")]}
        self.assert_has(self.compose(a=service, b=service), 2)
        self.write("compose.yaml", json.dumps({"services": {"a": service}}))
        self.assertIn("start script", " ".join(self.refused(4, "--dry-run", "--like", self.source).split()))

    def test_secrets_and_options_of_the_jvm(self):
        env = [{"name": "COUNT", "valueFrom": {"secretKeyRef": {"name": "zk", "key": "count"}}}]
        script = """echo snapCount=${COUNT:-5} >> /conf/zoo.cfg; echo 'JVMFLAGS="-Xmx1g -Dzookeeper.forceSync=no"' > /conf/java.env"""
        result = self.pod({"env": env, "command": ["sh", "-c", script]})
        self.assert_has(result, 3, snapCount=None, forceSync="no")
        self.assert_differs(result[0]["like"], "snapCount=?", None)

    @harness.slow
    def test_scripts_without_an_end(self):
        for script in ("f() { f; f; }; f", "A=aaaa; for i in `seq 99`; do A=$A$A; done", "echo " + "`(" * 100000, "if " * 100000,
                       "for a in `seq 999`; do for b in `seq 999`; do for c in `seq 999`; do :; done; done; done"):
            self.assert_has(self.pod({"command": ["sh", "-c", script]}), 3)


class Images(Case):
    def test_kafka(self):
        kafka = {"image": "example/kafka:3.7", "command": "sh -c 'bin/zookeeper-server-start.sh config/zk.properties'"}
        broker = {"image": "example/kafka:3.7", "command": "bin/kafka-server-start.sh config/server.properties"}
        self.assert_has(self.compose(a=kafka, b=broker), 1, maxClientCnxns="0")
        self.write("mine/zk.properties", "dataDir=/d\ntickTime=900\n" + SERVERS.replace(" ", "\n"))
        for volume in "./mine/zk.properties:/opt/kafka/config/zk.properties", "./mine:/opt/kafka/config":
            self.assert_has(self.compose(a=dict(kafka, volumes=[volume]), b=broker), 3, tickTime="900")

    def test_pulsar(self):
        variables = {"ZOOKEEPER_SERVERS": "a,b,c", "tickTime": "900", "PULSAR_PREFIX_snapCount": "700", "metadataStoreUrl": "zk:a:2181",
                     "PULSAR_EXTRA_OPTS": "-Dzookeeper.forceSync=no"}
        pulsar = {"image": "apachepulsar/pulsar:3.0.0", "environment": variables}
        result = self.compose(a=dict(pulsar, command='bash -c "bin/apply-config-from-env.py conf/zookeeper.conf && exec bin/pulsar zookeeper"'),
                              b=dict(pulsar, environment={"tickTime": "1"}, command="bin/pulsar broker"))
        self.assert_has(result, 3, tickTime="900", snapCount="700", forceSync="no", metadataStoreUrl=None)

    def test_variables_that_images_write_into_zoo_cfg(self):
        for image, rows in (
                ("bitnami/zookeeper", (("ZOO_MAX_SESSION_TIMEOUT", "90000", "maxSessionTimeout=90000"), ("ZOO_FIPS_MODE", "no", "fips-mode=false"),
                                       ("ZOO_CFG_snapshot_trust_empty", "true", "snapshot.trust.empty=true"), ("ZOO_RECONFIG_ENABLED", "1", "reconfigEnabled=true"),
                                       ("ZOO_ENABLE_PROMETHEUS_METRICS", "false", "metricsProvider.className="))),
                ("bitnami/zookeeper", (("ZOO_TICK_TIME", "4000", "maxSessionTimeout=40000"),)),
                ("confluentinc/cp-zookeeper", (("ZOOKEEPER_FORCE_SYNC", "no", "forceSync=no"), ("ZOOKEEPER_SKIP_ACL", "yes", "skipACL=yes"),
                                               ("ZOOKEEPER_LEADER_SERVES", "no", "leaderServes=no"), ("ZOOKEEPER_JUTE_MAX_BUFFER", "2000000", "jute.maxbuffer=2000000"),
                                               ("ZOOKEEPER_FSYNC_WARNING_THRESHOLDMS", "50", "fsync.warningthresholdms=50"),
                                               ("ZOOKEEPER_ADMIN_COMMAND_URL", "/c", "admin.commandURL=/c")))):
            plan, settings = self.compose(a={"image": image, "environment": {name: value for name, value, _ in rows}})
            self.assertEqual(["%s=%s" % (key, settings.get(key, "")) for key in (row[2].split("=")[0] for row in rows)], [row[2] for row in rows])
            self.assertEqual([row for row in plan["like"]["changes"] if row["twin"] is None], [])

    def test_groups_and_weights_of_confluent(self):
        variables = {"ZOOKEEPER_SERVERS": "a:1:2;b:1:2;c:1:2", "ZOOKEEPER_GROUPS": "1:2;3", "ZOOKEEPER_WEIGHTS": "1;2;1"}
        plan = self.compose(a={"image": "confluentinc/cp-zookeeper", "environment": variables})[0]
        self.assertEqual([(s["group"], s["weight"]) for s in plan["servers"]], [(1, 1), (1, 2), (2, 1)])

    def test_the_example_of_kubernetes(self):
        env = [{"name": "ZK_TICK_TIME", "value": "900"}, {"name": "ZK_PURGE_INTERVAL", "value": "2"}]
        result = self.pod({"image": "example/k8szk:v3", "env": env, "command": ["sh", "-c", "zkGenConfig.sh && zkServer.sh start-foreground"]})
        self.assert_has(result, 3, tickTime="900", **{"autopurge.purgeInterval": "2"})


def project(environment, more=""):
    return "services:\n  a: {image: zookeeper, environment: %s%s}\n" % (environment, more)


BASE = project("{ZOO_SNAPCOUNT: 100, ZOO_MAX_CNXNS: 1}")
# The files of a folder, and ZOO_SNAPCOUNT and ZOO_MAX_CNXNS of its only server.
MERGES = (({"compose.yaml": BASE, "compose.override.yml": project("{ZOO_SNAPCOUNT: 200}")}, "200", "1"),
          ({"compose.yml": BASE, "docker-compose.override.yaml": project("[ZOO_SNAPCOUNT=200]")}, "200", "1"),
          ({"compose.yaml": BASE, "compose.override.yml": project("{ZOO_SNAPCOUNT: 200}"), "compose.override.yaml": project("{ZOO_MAX_CNXNS: 3}")}, "200", "1"),
          ({"compose.yaml": BASE, "docker-compose.yml": project("{ZOO_SERVERS: '%s'}" % SERVERS)}, "100", "1"),
          ({"docker-compose.yml": BASE, "docker-compose.yaml": project("{ZOO_SNAPCOUNT: 200}")}, "100", "1"),
          ({"compose.yaml": BASE, "compose.override.yaml": project("!override {ZOO_SNAPCOUNT: 200}")}, "200", None),
          ({"compose.yaml": BASE, "compose.override.yaml": project("{ZOO_SNAPCOUNT: !reset null}")}, None, "1"),
          ({"compose.yaml": BASE, "compose.override.yaml": project("!reset {ZOO_SNAPCOUNT: 200}")}, None, None),
          ({"compose.yaml": BASE + "  b: {image: zookeeper}\n", "compose.override.yaml": "services:\n  b: !reset null\n"}, "100", "1"),
          ({"compose.yaml": project("{ZOO_SNAPCOUNT: 100}", ", volumes: ['./zoo.cfg:/conf/zoo.cfg']"), "zoo.cfg.txt": "",
            "compose.override.yaml": project("{}", ", volumes: !reset []")}, "100", None),
          ({"compose.yaml": project("{ZOO_SNAPCOUNT: '', ZOO_MAX_CNXNS: }"), ".env": "ZOO_SNAPCOUNT=300\nZOO_MAX_CNXNS=3\n"}, None, "3"),
          ({"compose.yaml": project("[ZOO_SNAPCOUNT]", ", env_file: a.env"), "a.env": "ZOO_SNAPCOUNT=300\nZOO_MAX_CNXNS=3\n"}, None, "3"),
          ({"compose.yaml": project("{ZOO_MAX_CNXNS: !reset null}", ", extends: {file: base.yaml, service: a}"), "base.yaml": BASE}, "100", None),
          ({"compose.yaml": BASE + "---\n" + project("{ZOO_SNAPCOUNT: 200}")}, "200", "1"),
          ({"compose.yaml": BASE + "  b: {image: zookeeper, profiles: [large], environment: {ZOO_SERVERS: '%s'}}\n" % SERVERS}, "100", "1"),
          ({"a.yaml": BASE, "b.yaml": project("{ZOO_SNAPCOUNT: 200}"), "compose.yaml": project("{}"), ".env": "COMPOSE_FILE=a.yaml:b.yaml\n"}, "200", "1"))


class Merges(Case):
    def folders(self):
        self.env = {k: v for k, v in self.env.items() if not k.startswith("COMPOSE_")}
        for i, (files, *expected) in enumerate(MERGES):
            for name, text in files.items():
                self.write("%d/project/%s" % (i, name), text)
            yield os.path.join(self.source, str(i), "project"), files, expected

    @harness.slow
    def test_files_are_merged(self):
        for folder, files, (count, connections) in self.folders():
            for path in folder, os.path.dirname(folder):
                with self.subTest(files):
                    self.assert_has(self.plan(path), 1, snapCount=count, maxCnxns=connections)

    def test_docker_compose_merges_them_alike(self):
        judge = shutil.which(os.environ.get("DOCKER_COMPOSE", ""))
        if not judge:
            self.skipTest("set DOCKER_COMPOSE to the program docker-compose, version 2.24.4 or later")
        for folder, files, expected in self.folders():
            done = subprocess.run([judge, "config", "--format", "json"], cwd=folder, env=self.env, capture_output=True, check=True, timeout=60)
            (service,) = json.loads(done.stdout)["services"].values()
            self.assertEqual([service.get("environment", {}).get(name) or None for name in ("ZOO_SNAPCOUNT", "ZOO_MAX_CNXNS")], expected, files)
