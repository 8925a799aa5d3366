"""Tests the notes and warnings about lines of zoo.cfg that Apache ZooKeeper ignores or rejects, and Apache's warning about a slow fsync."""
import json
import os
import pathlib
import re
import subprocess
import urllib.request

import harness
import recorded
import wire
from ensemble import Ensemble, ports, program, wait_for
from like_case import Case

DIFFERENT = "zookeeper.skipACL=yes\njute.maxbuffer=2000000\nstandaloneEnabled=false\n"
KEYS = {"zookeeper.skipACL", "jute.maxbuffer", "standaloneEnabled"}


def keys_of(level, text):
    """Returns the keys that the messages of a level name together with their line."""
    return set(re.findall(level + r": \S*zoo\.cfg:\d+: (\S+): .*Apache", text))


class Lines(Case):
    def zoo_cfg(self, lines=DIFFERENT):
        return self.write("zoo.cfg", f"dataDir={self.source}/data\nclientPort={ports.take()}\nadmin.enableServer=false\nforceSync=no\n{lines}")

    def errors(self, folder, *args):
        status, _, err = self.pc(folder, *args)
        self.assertEqual(status, 0, err)
        return err

    def test_zkserver_prints_notes(self):
        path = self.zoo_cfg()
        options = {"cwd": self.source, "env": self.env, "capture_output": True, "text": True, "timeout": self.limit}
        self.addCleanup(subprocess.run, [program("zkserver"), "stop", path], **options)
        err = subprocess.run([program("zkserver"), "start", path], check=True, **options).stderr
        self.assertEqual((keys_of("note", err), keys_of("warning", err)), (KEYS, set()))

    def test_up_prints_notes_and_applies_the_lines(self):
        folder = self.cluster()
        err = self.errors(folder, "up", self.zoo_cfg())
        self.assertEqual((keys_of("note", err), "warning" in err), (KEYS, False))
        self.ok(folder, "cli", "create", "/locked", "hidden", "world:anyone:c")
        self.assertIn("hidden", self.ok(folder, "cli", "get", "/locked"))

    def test_an_option_causes_no_note(self):
        options = ("--set", "zookeeper.skipACL=yes", "--set", "jute.maxbuffer=3000000")
        for name, source in (("generated", ["1"]), ("own", [self.zoo_cfg("jute.maxbuffer=2000000\n")]), ("twin", ["--like", self.source])):
            folder = self.cluster(name)
            self.assertNotIn("Apache", self.errors(folder, "up", *source, *options))
            self.ok(folder, "down")
            self.assertNotIn("Apache", self.errors(folder, "up") + pathlib.Path(folder, "logs", "zoo1.log").read_text())
            self.ok(folder, "down")

    def test_a_twin_warns(self):
        path = self.zoo_cfg(DIFFERENT + "zookeeper.tickTime=500\nzookeeper.preAllocSize=1\n")
        for command in (("up", "--dry-run", "--like", path), ("run", "-q", "--like", path, "--", "true")):
            self.assertEqual(keys_of("warning", self.errors(self.cluster() if command[0] == "up" else None, *command)), KEYS | {"zookeeper.tickTime"})

    def test_a_twin_does_not_warn_of_what_the_jvm_gets(self):
        path = self.zoo_cfg("zookeeper.skipACL=yes\njute.maxbuffer=2000000\nzookeeper.snapCount=50\nsnapCount=50\n")
        self.write("java.env", 'JVMFLAGS="-Dzookeeper.skipACL=yes -Djute.maxbuffer=2000000 -Dreadonlymode.enabled=false"\n')
        self.assertEqual(self.errors(None, "run", "-q", "--like", path, "--", "true"), "")

    def test_a_twin_warns_only_if_apache_has_another_value(self):
        def warned(lines, flags=""):
            path = self.zoo_cfg("".join(line + "\n" for line in lines.split()))
            self.write("java.env", f'JVMFLAGS="{flags}"\n')
            return keys_of("warning", self.errors(self.cluster(), "up", "--dry-run", "--like", path))

        defaults = "readonlymode.enabled=FALSE jute.maxbuffer=0xfffff zookeeper.skipACL=no zookeeper.globalOutstandingLimit=1000"
        self.assertEqual(warned(defaults), set())
        self.assertEqual(warned("jute.maxbuffer=4194304 snapCount=0x10 zookeeper.snapCount=16", "-Djute.maxbuffer=0x400000"), set())
        self.assertEqual(warned(defaults, "-Djute.maxbuffer=1048575 -Djute.maxbuffer=0x400000"), {"jute.maxbuffer"})
        self.assertEqual(warned("zookeeper.globalOutstandingLimit=20000"), {"zookeeper.globalOutstandingLimit"})
        self.assertEqual(warned("skipACL=yes zookeeper.skipACL=no"), {"zookeeper.skipACL"})

    def test_a_twin_warns_of_a_jvm_option_with_a_needless_prefix(self):
        path = self.zoo_cfg("")
        self.write("java.env", 'JVMFLAGS="-Dzookeeper.jute.maxbuffer=2000000"\n')
        warning = recorded.message_of("like.txt", "pseudo-cluster run -q --like prefixed/zoo.cfg -- true")
        self.assertIn(warning, self.errors(None, "run", "-q", "--like", path, "--", "true"))

    def test_a_twin_does_not_miss_the_server_line_that_an_image_adds(self):
        path = self.write("compose.yml", "services:\n  zk:\n    image: zookeeper\n    environment:\n      - ZOO_STANDALONE_ENABLED=false\n")
        self.assertEqual(self.errors(None, "run", "-q", "--like", path, "--", "true"), "")

    def test_a_second_up_of_a_twin_names_only_real_changes(self):
        servers = "".join(f"server.{i}=zk{i}:2888:3888\n" for i in (1, 2, 3))
        self.twin(self.zoo_cfg("initLimit=10\nsyncLimit=5\n" + servers))
        self.ok(self.twin_folder, "down")
        self.assertNotRegex(self.errors(self.twin_folder, "up"), "`add`|--set")

        self.ok(self.twin_folder, "add")
        self.ok(self.twin_folder, "down")
        self.assertIn("`add`", self.errors(self.twin_folder, "up"))


class JvmOptions(Case):
    @harness.peers
    def test_only_zkserver_applies_the_listed_options(self):
        properties = ("zookeeper.jute.maxbuffer=1000", "zookeeper.maxClientCnxns=7")
        ensemble = Ensemble(2, quorum=False, options={"maxClientCnxns": None}, engines=("ours", "apache"), properties=properties)
        self.addCleanup(ensemble.close)
        ours, apache = ensemble.members
        ours.start({**os.environ, "SERVER_JVMFLAGS": " ".join(f"-D{option}" for option in properties)})
        apache.start()
        for member, connections in ((ours, 7), (apache, 60)):
            member.wait_serving()
            self.assertIn(f"maxClientCnxns={connections}\n", member.word("conf"))

        large = wire.set_data("/", bytes(2000))
        with wire.Conn(apache.address) as client:
            client.connect()
            client.ok(wire.SET, large)
        with wire.Conn(ours.address) as client:
            client.connect()
            self.assertRaises(wire.Closed, client.ok, wire.SET, large)


class SlowFsync(Case):
    def test_a_slow_disk_causes_the_warning_of_apache(self):
        folder = self.cluster()
        log = pathlib.Path(folder, "logs", "zoo1.log")
        self.ok(folder, "up", "1", "--fast", "--set", "fsync.warningthresholdms=50")
        self.ok(folder, "cli", "create", "/fast")
        self.assertNotIn("fsync-ing", log.read_text())

        self.ok(folder, "disk", "all", "slow", "60ms")
        self.assertEqual(self.pc(folder, "cli", "create", "/slow")[0], 0)
        warning = r"WARN +fsync-ing the write ahead log in SyncThread:0 took (\d+)ms which will adversely effect operation latency"
        self.assertGreater(int(wait_for("the warning", lambda: re.search(warning, log.read_text()))[1]), 50)

        with urllib.request.urlopen(self.status(folder)["servers"][0]["admin"] + "/srvr", timeout=self.limit) as page:
            self.assertGreater(json.load(page)["server_stats"]["fsync_threshold_exceed_count"], 0)
