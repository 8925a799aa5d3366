"""Tests what operators do to the folders of a stopped server. Apache ZooKeeper is the judge: zkserver must end with the same znodes, or
refuse to start and name the cause."""

import glob
import os
import sqlite3
import subprocess
from contextlib import closing

import harness
from ensemble import DEADLINE, java_command, program, wait_for
from folder_case import OLD_LAYOUT, REFUSES, Case
from zkserver_case import zkserver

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
        names = [name for name in sorted(os.listdir(self.top + "/data/version-2")) if name.startswith("snapshot.") and "zkserver" not in name]
        self.assertEqual(names, ["snapshot." + end for end in ("-2", "2", "3", "4", "old1.1", "old2.1")])


class OuterPaths(Case):
    """The names log.db and snapshot.<zxid>.db beside version-2."""

    def test_an_older_layout_is_moved(self):
        for log_dir in BOTH:
            self.prepare(log_dir=log_dir, is_killed=True)
            self.check(OLD_LAYOUT + "mkdir data/watch-version-2", "ab")
            self.assertIn("cp -a", self.output)
            self.assertEqual(self.run_server(), "ab")
            self.assertNotIn("version-2", self.output)
            self.sh(f"test ! -e data/watch-version-2 && test -L {log_dir}/log.db")

            self.check(OLD_LAYOUT + "mkdir data/version-2; echo mine >data/version-2/README", "ab")
            self.sh("grep mine data/version-2/README")
            self.check(OLD_LAYOUT + f"cp -R backup/{log_dir}/version-2 {log_dir}; mkdir -p data/version-2", "ab", "replaced-1")
            self.check(OLD_LAYOUT + f"rm {log_dir}/log.db", REFUSES, "log.db is missing")

    def test_a_log_is_restored(self):
        self.prepare()
        self.check("cp backup/data/log.db data", "a")
        self.check("cp backup/data/log.db* data", "a")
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
        self.is_killed = False
        self.check("true START cp backup/data/log.db* data", "a")
        self.check("true START rm -r data/version-2; cp -R backup/data/version-2 data", "a")

    def test_a_cleanup_deletes_the_links_first(self):
        self.prepare()
        self.is_killed = True
        self.check("true START rm $(ls -dt $(find data -name 'log.*') | tail -n +4)", "abc")

    def test_a_copy_of_the_link_is_named(self):
        self.prepare()
        self.check("rm -r data/*; cp -P backup/data/log.db data", "", "data/log.db")

    def test_a_backup_of_an_older_layout_is_restored(self):
        self.prepare()
        old_backup = "cp -RL backup/data old; rm -r old/version-2; "
        self.check(old_backup + "rm -rf data/version-2 data/log.db* data/snapshot.*.db; cp -RP old/. data", "a")

    def test_a_log_in_use_is_not_moved(self):
        self.prepare()
        self.sh(OLD_LAYOUT)
        with closing(sqlite3.connect(self.top + "/data/log.db")) as db:
            db.execute("select * from history").fetchall()
            self.assertIs(self.run_server(), REFUSES)
            self.assertIn(str(os.getpid()), self.output)
            self.sh("test ! -e data/version-2")
        self.assertEqual(self.run_server(), "ab")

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


# other/ becomes a copy with /a and /b, and the server continues from the backup with /c.
FORK = "cp -RL data other; rm -r data; cp -RP backup/data . START "
PURGE = '"$ZKSERVER" purge "$CFG" -n 3; '
READ = """"$PYTHON" -c 'import sqlite3; db = sqlite3.connect("data/log.db"); db.execute("select * from meta").fetchall(); db.close()'; """


class Remedies(Case):
    """Runs each command of server/store/start/advice.c."""

    def test_an_older_log_is_kept(self):
        self.prepare(snapCount=2)
        self.follow("cp backup/data/log.db copy; mv copy data/log.db", "a", first="ab")
        self.follow("cp -RL data copy; rm -r data copy/version-2; mv copy data; cp -R backup/data/version-2 data", "a", first="ab")
        self.check("rm data/log.db; echo nonsense >data/log.db", "ab", "replaced-1")
        self.sh("grep nonsense data/replaced-1/log.db")

    @harness.slow
    def test_an_older_log_of_a_killed_server_is_kept(self):
        self.prepare()
        self.is_killed = True
        self.follow("true START rm data/log.db*; cp backup/data/log.db data", "a", first="abc")
        self.follow("true START rm data/log.db-*; cp backup/data/log.db data", "a", first="abc")
        self.follow("true START rm data/log.db-*", "ab", first="abc")
        restore = "true START rm data/version-2/log.*; cp backup/data/version-2/log.* data/version-2; "
        self.follow(restore, "abc", first="a")
        self.follow(restore + "mv data original; cp -RL original data", "abc", first="a")
        self.follow("true START mkdir copy; cp data/log.db* copy; " + READ + "cp copy/* data", "abc", first="ab")

    def test_histories_that_differ(self):
        self.prepare(snapCount=2)
        self.follow(FORK + "rm data/log.db*; cp other/log.db data", "ab", "ac")
        self.follow(FORK + "rm -r other/version-2; mv other/* data", "ab", "ac")

    @harness.slow
    def test_single_files(self):
        self.prepare()
        self.follow(FORK + "ln -sf ../other/log.db data", "ab", "ac")
        self.follow("cp data/log.db copy; echo nonsense >data/log.db; mv copy data/log.db", "ab")
        self.follow("rm data/log.db; mkdir data/log.db", "ab")
        self.follow("ln -sf ../disk/log.db data", "ab")
        self.follow("ln -sf ../disk/log.sqlite data/version-2", "")
        self.follow("cp backup/data/log.db data/version-2/log.sqlite.moving", "a", "ab")

        self.is_killed = True
        self.follow("true START rm data/version-2/log.sqlite", "")
        self.follow("true START " + OLD_LAYOUT + "rm data/log.db", "")
        self.follow("true START rm data/log.db* data/version-2/log.sqlite; cp backup/data/log.db data", "a")
        self.follow(FORK + "rm data/log.db-wal; cp other/log.db data", "ab", "ac")

    def test_a_new_data_log_dir(self):
        self.prepare(snapCount=2)
        add = "echo \"dataLogDir=it's a log\" >>$CFG; "
        self.follow(add, "ab")
        self.follow(add + OLD_LAYOUT, "ab")
        self.follow(add + "rm -f data/version-2/snap*; cp -RP backup/data \"it's a log\"", "ab", "a")

    def prepare_purged(self):
        """Leaves a log that needs a snapshot."""
        self.prepare(log_dir="log", snapCount=2)
        self.m.start().wait_serving()
        c = self.conn(self.m.address)
        wait_for("snapshots", lambda: c.set("/b", b"") and len(glob.glob(self.top + "/data/snapshot.*.db")) > 4)
        self.m.stop()
        self.sh(PURGE + "tar cf .prepared.tar *")

    @harness.slow
    def test_a_log_that_needs_a_snapshot(self):
        self.prepare_purged()
        self.follow("rm -r data/version-2", "")
        self.follow("printf 'dataDir=log\\ndataLogDir=data\\n' >>$CFG", "ab")
        self.follow("echo dataDir=new >>$CFG; mv data/version-2/* log/version-2", "ab")

        # The command works after the server has purged that snapshot.
        self.assertEqual(self.after("cp log/log.db copy START mv copy log/log.db"), "abc")
        self.sh("rm data/version-2/snapshot.*; " + self.commands()[0])
        self.assertEqual(self.run_server(), "ab")

    @harness.slow
    def test_snapshots_that_differ(self):
        self.prepare_purged()
        first = "set data/snapshot.*.db; cp $1 copy; mv copy $1; "
        self.follow(first + "dd if=/dev/zero of=$1 bs=1 seek=60 count=4 conv=notrunc", "ab", "ab")  # clears the optional checksum
        self.check(first + "echo nonsense >$1", "ab")
        self.sh("grep nonsense data/snapshot.*.damaged")

    def test_a_complete_log_needs_no_snapshots(self):
        self.prepare(log_dir="log", snapCount=2)
        self.check("rm -r data/version-2", "ab", "data/version-2")


class WhileRunning(Case):
    def start(self):
        self.sh("rm -rf ./*; tar xf .prepared.tar")
        self.m.start().wait_serving()
        c = self.conn(self.m.address)
        c.create("/c")
        return c

    def test_a_cleanup_selects_no_file_in_use(self):
        self.prepare(tickTime=50)
        self.start()
        self.sh("find data -type f -exec touch -t 200001010000 {} +")
        logs = glob.glob(self.top + "/data/version-2/log.*")
        self.assertEqual(len(logs), 3)  # the least number that Apache's purge keeps
        wait_for("new times", lambda: all(os.path.getmtime(log) > 1e9 for log in logs))
        self.m.stop()
        self.sh("rm $(ls -t data/version-2/log.* | tail -n +2)")
        self.assertEqual(self.run_server(), "abc")

    def test_the_newest_snapshot_stays_new_and_no_link_breaks(self):
        self.prepare(tickTime=50, snapCount=2)
        c = self.start()
        wait_for("snapshots", lambda: c.set("/b", b"") and len(glob.glob(self.top + "/data/snapshot.*.db")) > 1)
        self.m.stop()
        self.sh("touch -t 200001010000 data/version-2/snapshot.*")
        self.m.start().wait_serving()
        newest = max(glob.glob(self.top + "/data/snapshot.*.db"), key=lambda path: int(path.split(".")[-2], 16))
        wait_for("a new time", lambda: os.path.getmtime(newest) > 1e9)
        self.sh("find data/version-2 -name 'snapshot.*.db' -mtime +7 -delete")
        wait_for("intact links", lambda: all(map(os.path.exists, glob.glob(self.top + "/data/snapshot.*.db"))))

    def test_a_deleted_file_is_written_again(self):
        self.prepare(tickTime=100, forceSync="yes")
        for name in ("log.sqlite", "log.sqlite-wal", "log.sqlite-shm"):
            c = self.start()
            self.sh("rm data/version-2/" + name)
            wait_for("the warning", lambda: "was deleted" in self.read_output())
            c.create("/d")
            self.m.kill()
            self.assertEqual(self.run_server(), "abcd")

    def test_a_stop_saves_a_deleted_log(self):
        self.prepare(tickTime=60000)
        self.start()
        self.sh("rm data/version-2/log.sqlite")
        self.m.stop()
        self.assertEqual(self.run_server(), "abc")

    def test_a_server_without_its_log_exits_and_saves_a_copy(self):
        self.prepare(tickTime=100)
        for habit, znodes in (("mv data/version-2 away", ""), ("cp backup/data/log.db copy; mv copy data/version-2/log.sqlite", "a")):
            self.start()
            self.sh(habit)
            wait_for("the exit", lambda: not self.m.running())
            self.read_output()
            restore, = self.commands()
            self.assertEqual(self.run_server(), znodes)
            self.assertEqual("replaced-" in self.output, not znodes)
            self.sh(restore)
            self.assertEqual(self.run_server(), "abc")

    def test_a_server_whose_log_is_overwritten_exits(self):
        self.prepare(tickTime=100)
        for name in ("log.db", "log.db-wal"):
            self.start()
            self.sh(f"cp backup/data/{name} data")
            wait_for("the exit", lambda: not self.m.running())
            self.m.kill()
            self.assertIn("replaced", self.read_output())
            self.sh("mv data/version-2/log.sqlite* data/version-2/wal.link .; cp backup/data/log.db data/version-2/log.sqlite")
            self.assertEqual(self.run_server(), "a")

    def test_a_server_whose_folder_is_overwritten_exits(self):
        self.prepare(tickTime=100)
        for restore in ("cp live/version-2/log.* data/version-2", "cp live/version-2/log.* data/version-2; rm data/version-2/log.sqlite-wal"):
            c = self.start()
            self.sh("cp -RP data live")
            c.create("/d")
            self.sh(f"kill -STOP {self.m.process.pid}; {restore}; kill -CONT {self.m.process.pid}")
            wait_for("the exit", lambda: not self.m.running())
            self.m.kill()
            self.assertIn("replaced", self.read_output())
            self.assertNotIn("autopurge.purgeInterval", self.output)  # the advice after a repair

    def test_a_checkpoint_by_another_program_is_no_replacement(self):
        self.prepare(tickTime=10, maxSessionTimeout=60000)
        c = self.start()
        with closing(sqlite3.connect(self.top + "/data/log.db", timeout=0)) as db:
            for mode in ("passive", "truncate") * 20:
                c.set("/c", bytes(5000))
                db.execute(f"pragma wal_checkpoint({mode})").fetchall()
        self.m.stop()
        self.assertNotIn("replaced", self.read_output())
