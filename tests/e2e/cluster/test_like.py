"""Tests `up --like`: local twins of ensembles, from files of different kinds and from a running ensemble."""
import contextlib
import glob
import json
import os
import shutil
import socket
import threading

import harness
from like_case import Case

SECRETS = ("hunter2", "super:abcdef", "letmein")


class Files(Case):
    @harness.slow
    def test_zoo_cfg_as_people_save_it(self):
        text = ("# production\r\ntickTime\t=\t1500\r\ninitLimit: \"12\"\r\nsyncLimit 4\r\nmaxClientCnxns = 250\r\n"
                "dataDir=/var/lib/zookeeper\r\ndataLogDir=/var/lib/zookeeper/log\r\nclientPort=2181\r\nsecureClientPort=2281\r\n"
                "ssl.keyStore.location=/etc/zookeeper/key.jks\r\nssl.keyStore.password=hunter2\r\n"
                "DigestAuthenticationProvider.superDigest=super:abcdef\r\nplugin.token=letmein\r\nelectionAlg=0\r\n"
                "server.1=zk1.example.com:2888:3888\r\nserver.2=zk2.example.com:2888:3888\r\n"
                "server.4=zk4.example.com:2888:3888\r\nserver.9=zk9.example.com:2888:3888:observer\r\n"
                "group.7=1:2:4\r\nweight.2=3\r\n")
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            path = self.write("%s/zoo.cfg" % encoding, text, encoding)
            status = self.twin(path, name=encoding)
            self.assertEqual(self.roles(status), [(1, False), (2, False), (4, False), (9, True)])
            self.assertEqual([s.get("weight") for s in status["servers"]], [1, 3, 1, None])
            self.assertEqual({s["client"].rsplit(":", 1)[0] for s in status["servers"]}, {"127.0.0.1"})
            conf = self.conf()
            self.assertEqual([conf[k] for k in ("tickTime", "initLimit", "syncLimit", "maxClientCnxns")], ["1500", "12", "4", "250"])
            self.assertEqual(conf["4lw.commands.whitelist"], "srvr,cons,dump,wchc")
            like = status["like"]
            self.assertEqual((like["servers"], like["observers"]), (4, 1))
            self.assert_differs(like, "server.4=zk4.example.com:2888:3888", "zoo4")
            self.assert_differs(like, 'initLimit="12"', "12")
            self.assert_differs(like, "dataDir=/var/lib/zookeeper", "data/zooN")
            for line in ("secureClientPort=2281", "ssl.keyStore.password=***", "DigestAuthenticationProvider.superDigest=***",
                         "plugin.token=***", "electionAlg=0"):
                self.assert_differs(like, line, None)
            for path in glob.glob(os.path.join(self.twin_folder, "**"), recursive=True):
                if os.path.isfile(path):
                    with open(path, "rb") as f:
                        content = f.read()
                    self.assertEqual([s for s in SECRETS if s.encode() in content], [], path)
            self.assertEqual([s for s in SECRETS if s in json.dumps(status)], [])

    def test_compose(self):
        path = self.write("compose.yaml", """
x-zookeeper: &zookeeper
  image: "zookeeper:3.9"
  environment: &settings
    ZOO_TICK_TIME: ${TICK:-1000}
    ZOO_CFG_EXTRA: "snapCount=5000 maxSessionTimeout=90000"
    ZOO_4LW_COMMANDS_WHITELIST: srvr,ruok
    ZOO_SERVERS: server.1=a:2888:3888;2181 server.2=b:2888:3888;2181 server.3=c:2888:3888:observer;2181

services:
  a:
    <<: *zookeeper
    environment:
      <<: *settings
      ZOO_MY_ID: 1
  b:
    <<: *zookeeper
    environment: {<<: *settings, ZOO_MY_ID: 2}
  web:
    image: example/web
    environment:
      - ZOOKEEPER_CONNECT=a:2181,b:2181
""")
        self.write(".env", "TICK=1200\n")
        status = self.twin(path)
        self.assertEqual(self.roles(status), [(1, False), (2, False), (3, True)])
        conf = self.conf()
        self.assertEqual([conf[k] for k in ("tickTime", "snapCount", "maxSessionTimeout", "initLimit")], ["1200", "5000", "90000", "5"])
        self.assertEqual(conf["4lw.commands.whitelist"], "srvr,ruok,cons,dump,wchc")

    def test_config_map(self):
        path = self.write("rendered.yaml", """---
# Source: coordination/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: coordination, labels: {app: "coordination"}}
data:
  start.sh: |
    echo "tickTime dataDir"
  zoo.cfg: |
    tickTime=2500
    dataDir=/data
    clientPort=2181
    initLimit=10
    syncLimit=5
    dynamicConfigFile=/data/zoo.cfg.dynamic
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coordination
spec:
  replicas: 3
  template:
    spec:
      containers:
      - name: main
        image: registry.example.com/zookeeper:3.8.4
""")
        status = self.twin(path)
        self.assertEqual(len(status["servers"]), 3)
        self.assertEqual(self.conf()["tickTime"], "2500")

    def test_other_objects_of_kubernetes(self):
        operator = self.write("operator.yaml", """
apiVersion: zookeeper.example.com/v1
kind: ZookeeperCluster
spec:
  replicas: 2
  config: {tickTime: 1100, autoPurgePurgeInterval: 2, additionalConfig: {snapCount: "900"}}
""")
        variables = self.write("variables.json", json.dumps({"kind": "List", "items": [{"kind": "StatefulSet", "spec": {
            "replicas": 2, "template": {"spec": {"containers": [{"name": "zk", "image": "docker.io/bitnami/zookeeper:3.8", "env": [
                {"name": "ZOO_SERVERS", "value": "a.example.com:2888:3888::1 b.example.com:2888:3888::2"},
                {"name": "ZOO_TICK_TIME", "value": "1100"}, {"name": "ZOO_SNAPCOUNT", "value": "900"}]}]}}}}]}))
        script = self.write("script.yaml", """
apiVersion: apps/v1
kind: StatefulSet
spec:
  replicas: 2
  template:
    spec:
      containers:
      - name: zk
        image: "registry.example.com/kubernetes-zookeeper:1.0-3.4.10"
        command: [sh, -c, "start-zookeeper --servers=2 --data_dir=/data --tick_time=1100 --snap_count=900 --heap=512M"]
""")
        for path in operator, variables, script:
            like = self.objects(self.cluster("plan"), "up", "--dry-run", "--like", path)[0]
            settings = [s["line"] for s in like["settings"]]
            self.assertEqual(len(like["servers"]), 2, path)
            self.assertIn("tickTime=1100", settings, path)
            self.assertIn("snapCount=900", settings, path)

    @harness.slow
    def test_a_long_file(self):
        """With a cost that grows with the square of the lines, the command would not end within its deadline."""
        path = self.write("zoo.cfg", "dataDir=/d\n" + "".join("k%d=1\nssl.%d=1\n" % (i, i) for i in range(20000)))
        out = self.ok(self.cluster(), "up", "--dry-run", "--like", path)
        self.assertEqual((out.count("  ssl."), out.count("  k")), (20000, 20000))

    def test_a_folder_gives_the_files_that_up_would_run(self):
        listed = "".join("server.%d=node%d:2888:3888\n" % (i, i) for i in (1, 2, 3))
        member, alone = "initLimit=5\nsyncLimit=2\ndataDir=/zk\nclientPort=2181\n" + listed, "dataDir=/zk\nclientPort=2181\n"
        old = member + "server.4=node4:2888:3888\n"
        numbered = {"zoo%d.cfg" % i: member for i in (1, 2, 3)}
        by_host = alone + "".join("server.%d=zk10%d.example.org:2888:3888\n" % (i, i) for i in (1, 2, 3))
        layouts = {"standalone": {"zoo.cfg": alone, **numbered},
                   "template": {"zoo.cfg": old, **numbered},
                   "names": {"zoo.cfg": alone, **{"node%d.cfg" % i: member for i in (1, 2, 3)}},
                   "below": {"conf/zoo.cfg": alone, **{"zk%d/conf/zoo.cfg" % i: member for i in (1, 2, 3)}},
                   "one-member": {"zoo.cfg": alone, "zoo2.cfg": member},
                   "variants": {"zoo.cfg": member, "zoo-dev.cfg": old, "zoo-test.cfg": old},
                   "dated": {"zoo.cfg": member, **{"zoo-%d.cfg" % year: old for year in range(2021, 2026)}},
                   "days": {"zoo.cfg": member, **{"zoo-2024-01-0%d.cfg" % day: old for day in (1, 2, 3)}},
                   "date-first": {"zoo.cfg": member, "2023-01-zookeeper.cfg": alone + "initLimit=5\nsyncLimit=2\nserver.1=zookeeper:2888:3888\n"},
                   "ports": {"zoo.cfg": old, **{"zoo-%d.cfg" % port: member.replace("2181", str(port)) for port in (2181, 2182, 2183)}},
                   "hosts": {"zoo.cfg": alone, "zk101-2024.cfg": by_host.replace("server.3", "server.4"), **{"zk10%d.cfg" % i: by_host for i in (1, 2, 3)}},
                   "host-backups": {"zoo.cfg": by_host, **{"zk10%d-backup.cfg" % i: by_host for i in (1, 2, 3)}},
                   "id-backups": {"zoo.cfg": member, **{"node%d-old.cfg" % i: member for i in (1, 2, 3)}},
                   "both": {"zoo.cfg": alone, "zoo-2024.cfg": old, **numbered},
                   "backup": {"zoo.cfg": member, "old/zoo.cfg": old}}
        for name, files in layouts.items():
            with self.subTest(name):
                for path, text in files.items():
                    self.write(os.path.join(name, path), text)
                out = self.ok(self.cluster(), "up", "--dry-run", "--like", os.path.join(self.source, name))
                self.assertIn(": 3 servers", out.splitlines()[0])
                self.assertEqual("whole file" in out, name in ("standalone", "template", "names", "one-member", "ports", "hosts", "both"), out)

    def test_folders(self):
        lines = "".join("server.%d=node%d:2888:3888\n" % (i, i) for i in range(3))
        for i in range(3):
            self.write("hosts/node%d/zoo.cfg" % i, "tickTime=2000\ninitLimit=5\nsyncLimit=2\ndataDir=/zk%d\nclientPort=2181\n%s" % (i, lines))
        like = self.twin(os.path.join(self.source, "hosts"))["like"]
        self.assertEqual(like["servers"], 3)
        self.assert_differs(like, "server.0=node0:2888:3888", "zoo1")
        self.write("deployment/conf/zoo.cfg", "tickTime=2000\ninitLimit=5\nsyncLimit=2\ndataDir=data\ndynamicConfigFile=/opt/zk/conf/zoo.cfg.dynamic.100000000\n")
        self.write("deployment/conf/zoo.cfg.dynamic.100000000", "server.1=a:1:2:participant;2181\nserver.2=b:1:2:participant;2181\n")
        self.write("deployment/conf/zoo_sample.cfg", "dataDir=/tmp/zookeeper\nclientPort=2181\n")
        self.write("deployment/conf/java.env", 'export SERVER_JVMFLAGS="-Xmx1g -Dzookeeper.snapCount=777"\n')
        status = self.twin(os.path.join(self.source, "deployment"), name="other")
        self.assertEqual(len(status["servers"]), 2)
        self.assertEqual(self.conf()["snapCount"], "777")

    @harness.slow
    def test_a_twin_stays_one(self):
        path = self.write("zoo.cfg", "tickTime=1000\ninitLimit=9\nsyncLimit=5\ndataDir=/d\nclientPort=2181\n"
                          "server.3=a:1:2\nserver.5=b:1:2\nserver.7=c:1:2:observer\n")
        before = self.twin(path)
        self.keep_ports(self.twin_folder)
        self.ok(self.twin_folder, "down")
        after = self.objects(self.twin_folder, "up")[0]
        self.assertEqual((self.roles(after), after["connect"]), ([(3, False), (5, False), (7, True)], before["connect"]))
        self.assertEqual(self.conf(3)["initLimit"], "9")
        self.ok(self.twin_folder, "add")
        self.assertEqual(self.roles(self.status(self.twin_folder))[-1], (8, False))

    def test_files_stay_and_hosts_are_not_contacted(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(0)
            port = listener.getsockname()[1]
            path = self.write("zoo.cfg", "dataDir=%s\nclientPort=%d\nserver.1=127.0.0.1:%d:1\nserver.2=127.0.0.1:%d:2\ninitLimit=5\nsyncLimit=2\n"
                              % (os.path.join(self.source, "data"), port, port, port))
            self.write("data/myid", "1\n")
            before = self.fingerprint(self.source)
            self.twin(path)
            self.assertEqual(self.fingerprint(self.source), before)
            self.assertRaises(BlockingIOError, listener.accept)

    def test_what_is_refused(self):
        zoo = self.write("zoo.cfg", "dataDir=/d\nclientPort=2181\n")
        for args in (("3", "--like", zoo), ("--like", zoo, "--observers", "1"), ("--data",), ("--like", zoo, "--ephemerals"),
                     ("--like", zoo, "--rate", "0"), ("--like", os.path.join(self.source, "none")), ("--like", "zoo.cfg")):
            self.refused(2, *args)
        self.assertIn("template", self.refused(4, "--like", self.write("a.cfg", "tickTime={{ tick }}\n")))
        self.assertIn("line 2", self.refused(4, "--like", self.write("b.yaml", "services:\n  a: [1\n")))
        self.refused(4, "--like", self.write("c.yaml", "services:\n  web: {image: nginx}\n"))
        self.refused(4, "--like", self.write("d.cfg", "dynamicConfigFile=/none/zoo.cfg.dynamic\ndataDir=/d\n"))
        self.refused(4, "--like", self.write("passwd", "root:x:0:0:root:/root:/bin/sh\n"))  # any text can be parsed as properties
        self.refused(4, "--like", zoo, "--data")
        folder = self.up(1)
        self.assertEqual(self.pc(folder, "up", "--like", zoo)[0], 4)

    def test_a_dry_run_changes_nothing(self):
        folder = self.cluster()
        zoo = self.write("zoo.cfg", "dataDir=/d\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\n")
        plan = self.objects(folder, "up", "--dry-run", "--like", zoo, "--ports", "5000")[0]
        self.assertEqual([(s["id"], s["client"], s["quorum"]) for s in plan["servers"]], [(1, 5001, 5101), (2, 5002, 5102)])
        self.assertEqual({f["action"] for f in plan["files"]}, {"write"})
        self.assertEqual(plan["like"]["servers"], 2)
        self.assertEqual(os.listdir(folder), [])


class Old(Case):
    """Members of Apache ZooKeeper 3.4, which report only themselves."""

    def member(self, sid, role):
        """Starts a server that answers the words `conf` and `srvr`, and returns its address."""
        conf = "clientPort=2181\ndataDir=/d/version-2\ntickTime=2000\nmaxClientCnxns=60\nminSessionTimeout=4000\nmaxSessionTimeout=40000\n" \
               "serverId=%d\ninitLimit=10\nsyncLimit=5\nelectionAlg=3\nelectionPort=3888\nquorumPort=2888\npeerType=0\n" % sid
        answers = {b"conf": conf, b"srvr": "Zookeeper version: 3.4.14-4c25d48, built on 03/06/2019\nMode: %s\nNode count: 4\n" % role}
        listener = socket.create_server(("127.0.0.1", 0))

        def serve():
            with contextlib.suppress(OSError):
                while True:
                    connection, _ = listener.accept()
                    with connection:
                        connection.sendall(answers.get(connection.recv(4), "").encode())
        threading.Thread(target=serve, daemon=True).start()
        self.addCleanup(listener.close)
        return "127.0.0.1:%d" % listener.getsockname()[1]

    def test_one_member_is_not_the_ensemble(self):
        for role in ("follower", "leader"):
            self.assertIn("all members", " ".join(self.refused(1, "--like", self.member(1, role), "--admin-port", "1").split()))

    def test_all_members(self):
        three = ",".join(self.member(sid, role) for sid, role in ((1, "follower"), (2, "leader"), (3, "follower")))
        status = self.twin(three, "--admin-port", "1")
        self.assertEqual(self.roles(status), [(1, False), (2, False), (3, False)])
        self.assert_differs(status["like"], "server.*", "3 servers")


class Data(Case):
    def original(self):
        """Returns the folder of an ensemble with znodes."""
        folder = self.up(3, "original")
        zk = self.kazoo(self.status(folder)["connect"])
        for i in range(50):
            zk.create("/app/n%d" % i, b"%d" % i, makepath=True)
        zk.create("/mine", b"e", ephemeral=True)
        return folder, zk

    def tree(self):
        zk = self.kazoo(self.status(self.twin_folder)["connect"])
        self.assertEqual(zk.get("/app/n49")[0], b"49")
        self.assertEqual(len(zk.get_children("/app")), 50)
        return zk

    def test_from_a_running_ensemble(self):
        folder, _ = self.original()

        def sessions():
            return [line["type"] for line in self.objects(folder, "log") if line["type"].endswith("Session")]

        before = len(sessions())
        address = self.servers(folder)["zoo1"]
        admin = address["admin"].rsplit(":", 1)[-1].split("/")[0]
        status = self.twin(address["client"], "--data", "--rate", "500", "--admin-port", admin)
        self.assertEqual(status["like"]["data"]["left_out"], 1)
        self.assertEqual(sessions()[before:], ["createSession", "closeSession"])
        self.assertEqual(len(status["servers"]), 3)
        self.assertIsNone(self.tree().exists("/mine"))
        # The admin pages cannot be read; the members come from `conf`, without a session.
        before = len(sessions())
        status = self.twin(address["client"], "--admin-port", "1", name="second")
        self.assertEqual(len(status["servers"]), 3)
        self.assertEqual(len(sessions()), before)
        self.assert_differs(status["like"], "zoo.cfg", None)

    @harness.slow
    def test_from_files(self):
        folder, zk = self.original()
        zk.stop()
        self.ok(folder, "export", "all.json")
        self.ok(folder, "save", "base")
        apache = os.path.join(self.folder, "apache")
        os.makedirs(os.path.join(apache, "conf"))
        self.ok(folder, "export", "--apache", os.path.join(apache, "data"))
        with open(os.path.join(apache, "conf", "zoo.cfg"), "w") as f:
            f.write("dataDir=/var/lib/zookeeper\nclientPort=2181\n")
        self.ok(folder, "down")
        snapshot, = glob.glob(os.path.join(apache, "data", "version-2", "snapshot.*"))
        # Images for Docker keep snapshots and logs in different volumes.
        volumes = os.path.join(self.folder, "volumes")
        shutil.copytree(os.path.join(apache, "data"), os.path.join(volumes, "zoo1", "data"))
        os.makedirs(os.path.join(volumes, "zoo1", "datalog", "version-2"))
        for log in glob.glob(os.path.join(volumes, "zoo1", "data", "version-2", "log.*")):
            shutil.move(log, os.path.join(volumes, "zoo1", "datalog", "version-2"))
        with open(os.path.join(volumes, "compose.yaml"), "w") as f:
            f.write("services:\n  zoo1:\n    image: zookeeper:3.9\n    volumes: ['./zoo1/data:/data', './zoo1/datalog:/datalog']\n")
        for name, args in (("own", (folder, "--data")), ("apache", (apache, "--data")), ("volumes", (volumes, "--data")),
                           ("json", (apache, "--data-from", os.path.join(self.folder, "all.json"))),
                           ("save", (apache, "--data-from", os.path.join(folder, "saves", "base"))),
                           ("snapshot", (apache, "--data-from", snapshot))):
            before = self.fingerprint(self.folder + "/apache"), self.fingerprint(os.path.join(folder, "data"))
            status = self.twin(*args, name="twin-" + name)
            self.assertEqual((self.fingerprint(self.folder + "/apache"), self.fingerprint(os.path.join(folder, "data"))), before)
            self.assertEqual(status["like"]["data"]["znodes"], 55, name)
            self.tree().stop()

    def test_servers_that_do_not_answer_conf(self):
        folder = self.cluster("original")
        self.ok(folder, "up", "2", "--observers", "1", "--set", "4lw.commands.whitelist=srvr")
        before = len(self.objects(folder, "log"))
        status = self.twin(self.status(folder)["connect"], "--admin-port", "1")
        self.assertEqual(self.roles(status), [(1, False), (2, False), (3, True)])
        self.assert_differs(status["like"], "conf", None)
        self.assertEqual(self.conf()["4lw.commands.whitelist"], "srvr,cons,dump,wchc")
        self.assertEqual(len(self.objects(folder, "log")), before + 2) # one session

    @harness.slow
    def test_ephemerals_on_request(self):
        folder, _ = self.original()
        status = self.twin(self.status(folder)["connect"], "--data", "--ephemerals", "--admin-port", "1")
        self.assertEqual(status["like"]["data"]["left_out"], 0)
        self.assertEqual(self.tree().get("/mine")[1].ephemeralOwner, 0)

    @harness.peers
    def test_apache_zookeeper(self):
        self.need_apache()
        folder = self.cluster("original")
        self.ok(folder, "up", "1", "--engine", "apache", "--tick", "1500")
        zk = self.kazoo(self.status(folder)["connect"])
        for i in range(50):
            zk.create("/app/n%d" % i, b"%d" % i, makepath=True)
        zk.stop()
        status = self.twin(self.status(folder)["connect"], "--data", "--admin-port", "1")
        self.assertEqual(self.conf()["tickTime"], "1500")
        self.tree().stop()
        self.assert_differs(status["like"], "zoo.cfg", None) # the admin pages cannot be read
        self.ok(folder, "down")
        self.twin(folder, "--data", "--engine", "apache", name="second")
        self.tree().stop()
