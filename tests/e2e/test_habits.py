"""Tests what operators do to the folders of a stopped server. Apache ZooKeeper is the judge: zkserver must end with the same znodes, or
refuse to start and name the cause."""

import glob
import os
import re
import sqlite3
import subprocess
from contextlib import closing

import harness
import wire
from ensemble import DEADLINE, java_command, program, wait_for
from zkserver_case import zkserver

REFUSES = None
ONE, TWO, BOTH = ("data",), ("log",), ("data", "log")  # the values of dataLogDir with which a row runs

# The server has created /a in its first run, and /b in its second. backup/ is a copy of its folders between the runs. $D is the list of
# its folders, and START runs the server once more, which creates /c if it can. Each row has the znodes with which Apache ZooKeeper ends.
# If zkserver refuses, the row has a part of its message.
HABITS = [
    (BOTH, "for d in $D; do rm -r $d/version-2; done", "", None),
    (BOTH, "for d in $D; do rm $d/version-2/*; done", "", None),
    (BOTH, "rm -f */version-2/log.* */version-2/snapshot.*", "", None),
    (ONE, "rm -r data", "", None),
    (ONE, "find data -type f ! -name myid -delete", "", None),
    (ONE, "find data -maxdepth 1 ! -type d ! -name myid -delete", "ab", None),
    (TWO, "rm -r data/version-2", REFUSES, "data/version-2 is missing"),
    (ONE, "find data -exec touch -t 200001010000 {} + START find data -type f -mtime +7 -delete", "abc", None),
    (BOTH, "for d in $D; do mv $d/version-2 $d/old; done START for d in $D; do rm -r $d/version-2; mv $d/old $d/version-2; done", "ab", None),
    (ONE, "mv data moved; printf 'dataDir=moved\\ndataLogDir=moved\\n' >>$CFG", "ab", None),
    (BOTH, "for d in $D; do rm -r $d/version-2; cp -R backup/$d/version-2 $d; done", "a", None),
    (ONE, "rm -r data; cp -RP backup/data .", "a", None),
    (BOTH, "tar cf all.tar */version-2; rm -r $D; tar xf all.tar", "ab", None),
    (BOTH, "for d in $D; do cp -RL $d copy; rm -r $d; mv copy $d; done", "ab", None),
    (ONE, "mkdir copy; cp data/version-2/log.* data/version-2/snapshot.* copy; rm data/version-2/*; cp copy/* data/version-2", "ab", None),
    (BOTH, "for d in $D; do mv $d/version-2 $d.disk; ln -s ../$d.disk $d/version-2; done", "ab", None),
    (ONE, "mv data disk; ln -s disk data", "ab", None),
    (ONE, "mv data/version-2 away; ln -s ../disk/zk data/version-2", REFUSES, "mount"),
    (TWO, "mv log/version-2 away; ln -s ../disk/zk log/version-2 START mkdir disk; mv away disk/zk", "ab", None),
    (ONE, "echo dataLogDir=log >>$CFG", REFUSES, "data/version-2/log.sqlite"),
    (ONE, "echo dataLogDir=log >>$CFG; mkdir -p log/version-2; mv data/version-2/log.* log/version-2", "ab", None),
    (ONE, "echo dataLogDir=log >>$CFG; cp -R data log", REFUSES, "both dataDir data and dataLogDir log"),
    (TWO, "echo dataLogDir=data >>$CFG; mv log/version-2/log.* data/version-2", "ab", None),
    (TWO, "printf 'dataDir=log\\ndataLogDir=data\\n' >>$CFG", REFUSES, "log/version-2/log.sqlite"),
]


class Case(harness.Case):
    def prepare(self, engine="ours", log_dir="data", is_killed=False, **options):
        """Creates the state that HABITS describes."""
        self.m = self.ensemble(1, engines=[engine], options={"preAllocSize": 16, "forceSync": "no", **options})[1]
        self.top, self.is_killed = self.m.ensemble.folder, is_killed
        self.variables = {"D": " ".join(sorted({"data", log_dir})), "CFG": self.m.cfg}
        self.sh(f"printf 'dataDir=data\\ndataLogDir={log_dir}\\n' >>$CFG")
        self.assertEqual(self.run_server("/a"), "a")
        self.sh("mkdir backup; cp -RP $D backup")
        self.assertEqual(self.run_server("/b"), "ab")
        self.sh("tar cf .prepared.tar *")

    def sh(self, script):
        done = subprocess.run(["sh", "-c", script], cwd=self.top, env={**os.environ, **self.variables}, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

    def run_server(self, create=None):
        """Returns the names of the znodes, or REFUSES. self.output is the log of this run."""
        m, names = self.m, REFUSES
        open(m.log, "w").close()
        m.start()
        wait_for("the start or its failure", lambda: not m.running() or "Mode: " in (m.word("srvr") or ""))
        if m.running():
            if create:
                self.conn(m.address).create(create)
            names = "".join(path[1:] for path in sorted(wire.read_tree(m.address)))
        m.kill() if self.is_killed else m.stop()
        with open(m.log) as f:
            self.output = f.read()
        return names

    def after(self, habit):
        self.sh("rm -rf ./*; tar xf .prepared.tar")
        for i, script in enumerate(habit.split(" START ")):
            if i > 0:
                self.run_server("/c")
            self.sh(script)
        return self.run_server()

    def check(self, habit, znodes, words=None):
        with self.subTest(habit=habit):
            self.assertEqual(self.after(habit), znodes, self.output[-600:])
            if words and self.m.engine == "ours":
                self.assertIn(words, self.output)
            if znodes is REFUSES and self.m.engine == "ours":
                self.assertIs(self.run_server(), REFUSES)


class Habits(Case):
    def check_table(self, engine, **kw):
        for log_dir in BOTH:
            self.prepare(engine, log_dir, **kw)
            for log_dirs, *row in HABITS:
                if log_dir in log_dirs:
                    self.check(*row)

    def test_zkserver(self):
        self.check_table("ours")

    @harness.slow
    def test_zkserver_with_snapshots(self):
        self.check_table("ours", snapCount=2)

    @harness.peers
    def test_apache(self):
        self.check_table("apache", is_killed=True)

    @harness.peers
    def test_apache_ignores_the_files_of_an_import(self):
        self.prepare("apache", is_killed=True)
        self.assertEqual(zkserver("import", self.m.cfg, cwd=self.top)[0], 0)
        self.m.engine = "ours"
        self.assertEqual(self.run_server("/c"), "abc")
        self.m.engine = "apache"
        self.assertEqual(self.run_server(), "ab")

    @harness.peers
    def test_the_purge_of_apache_deletes_nothing_after_an_import(self):
        self.prepare("apache", is_killed=True, snapCount=2)
        self.assertEqual(self.run_server("/c"), "abc")
        folder = self.top + "/data/version-2"
        self.assertGreater(len(glob.glob(folder + "/snapshot.*")), 2)
        self.assertEqual(zkserver("import", self.m.cfg, cwd=self.top)[0], 0)

        files = sorted(os.listdir(folder))
        purge = java_command("org.apache.zookeeper.server.PurgeTxnLog", ["data", "data", "-n", "3"])
        subprocess.run(purge, cwd=self.top, capture_output=True, timeout=DEADLINE, check=True)
        self.assertEqual(sorted(os.listdir(folder)), files)
        self.assertEqual(self.run_server(), "abc")

    def test_a_start_disables_the_purge_of_apache(self):
        self.prepare()
        self.check(r"cd data/version-2; for z in 1 2 3; do printf 'snapshot\0\0\0\1/' >snapshot.$z; done; touch snapshot.4 snapshot.old1.1", "ab")
        names = [name for name in sorted(os.listdir(self.top + "/data/version-2")) if name.startswith("snapshot.")]
        self.assertEqual(names, ["snapshot." + end for end in ("-2", "2", "3", "4", "old1.1", "old2.1")])


# Puts the files where layouts 1 and 2 have them.
OLD_LAYOUT = "for d in $D; do cp -RL $d old; rm -r $d old/version-2; mv old $d; done; "


class OuterPaths(Case):
    """The names log.db and snapshot.<zxid>.db beside version-2."""

    def test_an_older_layout_is_moved(self):
        for log_dir in BOTH:
            self.prepare(log_dir=log_dir, is_killed=True)
            self.check(OLD_LAYOUT + "mkdir data/watch-version-2", "ab")
            self.assertIn("moved", self.output)
            self.assertEqual(self.run_server(), "ab")
            self.assertNotIn("version-2", self.output)
            self.sh(f"test ! -e data/watch-version-2 && test -L {log_dir}/log.db")

            self.check(OLD_LAYOUT + "mkdir data/version-2; echo mine >data/version-2/README", "ab")
            self.sh("grep mine data/version-2/README")
            self.check(OLD_LAYOUT + f"cp -R backup/{log_dir}/version-2 {log_dir}; mkdir -p data/version-2", REFUSES, f"both {log_dir}/log.db")
            self.check(OLD_LAYOUT + f"rm {log_dir}/log.db", REFUSES, "log.db is missing")

    def test_a_log_is_restored(self):
        self.prepare()
        self.check("cp backup/data/log.db data", "a")
        self.check("cp backup/data/log.db* data", "a")
        self.check("rm data/log.db*; cp backup/data/log.db data", REFUSES, "both data/log.db and data/version-2/log.sqlite")
        self.check("rm data/log.db* data/version-2/log.*; cp backup/data/log.db data", "a")
        self.check("rm data/log.db*", "ab", "only links")
        self.check("rm data/version-2/log.*", "", "no transaction log")
        self.check(OLD_LAYOUT + "echo dataLogDir=log >>$CFG", REFUSES, "data/log.db")

        self.is_killed = True
        self.check("true START cp backup/data/version-2/* data/version-2", "a")

    def test_the_log_of_a_killed_server_is_restored(self):
        self.prepare(is_killed=True)
        self.check("cp backup/data/log.db* data", "a")
        self.check("cp -RL data copy; rm -r data; mv copy data", "ab")
        self.check("rm data/log.db-*; cp backup/data/log.db data", REFUSES, "log.sqlite-wal")
        self.is_killed = False
        self.check("true START cp backup/data/log.db* data", "a")
        self.check("true START rm -r data/version-2; cp -R backup/data/version-2 data", "a")

    def test_a_copy_of_the_link_is_named(self):
        self.prepare()
        self.check("rm -r data/*; cp -P backup/data/log.db data", "", "data/log.db")

    def test_a_backup_of_an_older_layout_is_restored(self):
        self.prepare()
        old_backup = "cp -RL backup/data old; rm -r old/version-2; "
        self.check(old_backup + "rm -rf data/version-2 data/log.db* data/snapshot.*.db; cp -RP old/. data", "a")

    def follow(self, habit, *results):
        """Runs each command of a refusal in another folder, and compares the znodes of the next start."""
        for i, znodes in enumerate(results):
            self.assertIs(self.after(habit), REFUSES)
            self.sh("cd backup; " + re.findall("`(.*?)`", self.output)[i])
            self.assertEqual(self.run_server(), znodes, self.output)

    def test_a_refusal_has_the_commands_for_both_logs(self):
        self.prepare()
        self.follow("cp backup/data/log.db copy; mv copy data/log.db", "a", "ab")
        self.is_killed = True
        self.follow("true START rm data/log.db*; cp backup/data/log.db data", "a", "abc")
        self.follow("true START rm data/log.db-*; cp backup/data/log.db data", "a")
        self.follow("true START rm data/log.db-*", "ab", "abc")

    def test_a_refusal_has_the_command_for_a_linked_log(self):
        self.prepare(is_killed=True)
        linked = OLD_LAYOUT + "mkdir 'a disk'; mv data/log.db* 'a disk'; "
        self.follow(linked + "ln -s '../a disk/log.db' data", "ab")
        self.follow(linked + "ln -s '../a disk/log.db' '../a disk/log.db-wal' data", "ab")

    def test_a_folder_without_its_log_is_not_exported(self):
        self.prepare(log_dir="log", snapCount=2)
        self.sh("mkdir copy; cp -P log/log.db copy")
        for folder, word in (("./copy", "link"), ("./data/version-2", "snapshots")):
            command = [program("pseudo-cluster"), "export", "-", "--server", folder]
            done = subprocess.run(command, cwd=self.top, capture_output=True, text=True, timeout=DEADLINE)
            self.assertEqual(done.returncode, 4)
            self.assertIn(word, done.stderr)

    def test_programs_read_through_the_links(self):
        self.prepare(snapCount=2)
        self.m.start().wait_serving()
        c = self.conn(self.m.address)
        c.create("/c")
        snapshots = wait_for("a snapshot", lambda: c.set("/c", b"") and glob.glob(self.top + "/data/snapshot.*.db"))
        for path, query in ((self.top + "/data/log.db", "history where path = '/c'"), (snapshots[0], "znode")):
            with closing(sqlite3.connect(path)) as db:
                self.assertTrue(db.execute("select * from " + query).fetchall())

    def test_two_servers_cannot_share_version_2(self):
        self.prepare()
        self.m.start().wait_serving()
        self.sh("mkdir other; ln -s ../data/version-2 other; printf 'dataDir=other\\nclientPort=0\\n' >other.cfg")
        status, _, err = zkserver("purge", "other.cfg", "-n", "3", cwd=self.top)
        self.assertEqual(status, 3)
        self.assertIn("in use", err)
