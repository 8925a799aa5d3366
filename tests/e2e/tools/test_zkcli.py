"""Tests zkcli: its output is compared line by line with that of zkCli.sh's ZooKeeperMain on the same server. Also tests exit codes, --json,
scripts, and interactive use: editing, completion, history, Ctrl-C, Ctrl-D, and a server that is killed."""
import errno
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
import ensemble  # noqa: E402
import harness  # noqa: E402
import shells  # noqa: E402
import needs
from ensemble import wait_for  # noqa: E402
from shells import zkcli  # noqa: E402

OPTIONS = {"extendedTypesEnabled": "true", "zookeeper.extendedTypesEnabled": "true"}

GET = """get [-s] [-w] [-b] [-x] path
 -b   Output data in base64 format
 -s   Print znode stats additionally
 -w   Watch for changes on the znode
 -x   Output data in hexdump format"""
SET = """set path data [-s] [-v version] [-b]
 -b         Supply data in base64 format
 -s         Print znode stats additionally
 -v <arg>   Set with an expected version"""


def missing_file(test):
    """Returns a path in an empty folder that belongs to the test."""
    folder = tempfile.mkdtemp()
    test.addCleanup(os.rmdir, folder)
    return os.path.join(folder, "missing")


def in_one_form(text):
    """Returns the output of a shell of any release in the same form."""
    for old, new in ("get [-s] [-w] path", GET), ("set [-s] [-v version] path data", SET):
        text = re.sub(r"(?m)^%s$" % re.escape(old), new + "\n", text)
        text = text.replace("\t" + old + "\n", "\t" + new.split("\n")[0] + "\n")
    return text.replace("\texit \n", "").replace("last commmitted config", "last committed config")


# -- comparison with Apache's shell ------------------------------------------------------------------------------------

# Every command with its flags, errors and usage. /t is deleted at the end, so that both shells start with the same data.
SAME = """
create /t hello
create /t again
create
create -x /t/b
create -t
create -t x /t/b
create -t 0 /t/b
create -t 1099511627776 /t/b
create -e -t 5 /t/b
create -c -t 5 /t/b
create -c -e /t/b
create -c -s /t/b
create -t 500000 /t/ttl
create -t=500000 -s /t/ttl
create -c /t/container
create -s /t/s-
create -se /t/e- data
create -s -e /t/e- data
create -e /t/eph 'two words'
create -s /t/dir/
create /t/dir
create /t/eph/child
create /t/nope/x
create t
create /t/
create -s /t/
create /t/open "with acl" world:anyone:cdrwa
create /t/two d world:anyone:r,ip:127.0.0.1:cdrwa
create /t/none d world:anyone:cda
create /t/utf "äöü"
get /t
get -s /t
get -s -w /t
get /t/none
get /t/utf
get /t/container
get /zz
get
get -q /t
get -sq /t
get --stat /t
get /t/open watch
get /t/nope watch
set /t v2
set -v 7 /t v3
set -s -v 1 /t v3
set -v1 /t v4
set -v=2 /t v5
set -sv 3 /t v6
set /t/two x
set /t -1
set /t -- -1
get /t
set -- /t -2
set
set /t
set -v
set -v -s /t x
set /nope x
set nope x
ls /t
ls -s /t
ls -R /t
ls -w /t
ls /t watch
ls -R /nope
ls -R nope
ls -s -w /t
ls
ls -?
ls t
ls /t/
ls /t//b
ls //
ls /t/./b
ls /t/../b
ls /t/..
ls /t/none
ls /nope
stat /t
stat -w /t
stat /t watch
stat -w /nope
stat /nope
stat
stat -z
delete /t
delete -v 9 /t/open
delete -v 0 /t/open
delete /nope
delete
delete t
delete -v
deleteall
deleteall /nope
deleteall -b x /t
deleteall t
deleteall -b 2 /t/dir0000000001
getAcl /t
getAcl -s /t
getAcl /t/two
getAcl -s /t/none
getAcl
getAcl /nope
setAcl
setAcl /t
setAcl -s /t world:anyone:cdrwa
setAcl /t/utf ip:127.0.0.1/8:rwa,world:anyone:r
getAcl /t/utf
setAcl -v 9 /t world:anyone:cdrwa
setAcl -v 1 -s /t world:anyone:cdrwa
setAcl /t/utf nosuch:x:cdrwa
setAcl /nope world:anyone:r
setAcl -R /t/s-0000000004 world:anyone:cdrwa
setAcl -R -s /t/s-0000000004 world:anyone:cdrwa
setAcl -R /nope world:anyone:r
getEphemerals t
getEphemerals /t/eph
getEphemerals /nope
getAllChildrenNumber /t
getAllChildrenNumber /zookeeper
getAllChildrenNumber
getAllChildrenNumber /nope
getAllChildrenNumber t
sync /t
sync /nope
sync
sync t
whoami
addauth
addauth digest joe:secret
whoami
setAcl /t/open auth::cdrwa
create /t/mine d auth::cdrwa
getAcl /t/mine
get /t/mine
reconfig
reconfig -remove 3
reconfig -add server.4=127.0.0.1:1:2;3
reconfig -members server.4=127.0.0.1:1:2;3
reconfig -v zz -remove 3
reconfig -v
reconfig -remove
reconfig -members x -add y
reconfig -file x -members y
reconfig -foo
addWatch
addWatch -m foo /t
addWatch -m persistent /t
addWatch -m PERSISTENT_RECURSIVE /t
removewatches /t
removewatches /t
removewatches -d /t
removewatches -c /t/utf
removewatches
removewatches -x /t
setquota
setquota /t
setquota -n 5
setquota -n
setquota -n 5 -b 3 /t
setquota -n x /t
setquota -n 0 /t
setquota -n -3 /t
setquota -b -3 /t
setquota -B x /t
setquota -n 100 /nope
setquota -n 100 /zookeeper/quota
setquota -n 100 t
setquota -N 700 /t
setquota -n 100 /t
setquota -B 100000 /t
setquota -b 90000 /t
setquota -n 100 /t/utf
listquota
listquota /t
listquota /nope
listquota t
delquota
delquota -n -b /t
delquota -n /t
listquota /t
delquota -B /t
listquota /t
ls -R /zookeeper/quota
delquota /t
delquota /t
ls -R /zookeeper/quota
delquota /nope
delquota -n /nope
setquota -n 100 /t/utf
setquota -n 100 /t
delquota /t/utf
ls -R /zookeeper/quota
version x
redo 0
redo 9000
redo -1
redo
config -x
setAcl -x
setAcl /t/none world:anyone:cdrwa
deleteall /t
create /t new
delete /t
history
""".strip().split("\n")

# The intended differences: the output of zkcli and the reason.
OTHERWISE = {
    # Additional words indicate missing quotes. Apache's shell ignores them, and for "set /a two words" half of the value.
    "version x": "too many arguments: x (quote values that contain spaces)\n",
    # A negative number looks like an option.
    "redo -1": "Unrecognized option: -1\n",
    # Apache's shell prints nothing.
    "redo": "redo cmdno\n",
}
# zkcli also names the setting that the servers need.
OTHERWISE.update((line, "reconfig needs reconfigEnabled=true in the configuration of all servers\nKeeperErrorCode = Reconfig is disabled\n")
                 for line in SAME if line.startswith(("reconfig -remove 3", "reconfig -add server.4", "reconfig -members server.4")))


@harness.peers
@unittest.skipIf(ensemble.ENGINE == "mixed", "one server is enough")
class BesideApache(harness.Case):
    """One server, on which first Apache's shell and then zkcli runs."""

    def setUp(self):
        try:
            shells.apache_shell("")
        except ensemble.NotAvailable as e:
            self.skipTest("%s (Debian: zookeeper, default-jre-headless)" % e)
        self.ens = self.ensemble(1, options=OPTIONS, properties=("zookeeper.extendedTypesEnabled=true",)).start()
        self.zkcli = [ensemble.program("zkcli"), "-server", self.ens.hosts]

    def test_every_command_line_for_line(self):
        commands = SAME
        _, theirs, their_events = shells.said(shells.apache_shell(self.ens.hosts), commands)
        _, ours, our_events = shells.said(self.zkcli, commands)
        wrong = []
        for line, apache, mine in zip(commands, theirs, ours, strict=False):
            expected = OTHERWISE.get(line, shells.normal(in_one_form(apache)))
            if line == "history":
                expected, mine = [re.sub(r"(?m)^\d+ - ", "N - ", t) for t in (expected, mine)]
            if shells.normal(mine) != expected:
                wrong.append("> %s\n-- expected:\n%s-- zkcli:\n%s" % (line, expected, mine))
        self.assertFalse(wrong, "%d of %d differ:\n%s" % (len(wrong), len(commands), "\n".join(wrong)))
        self.assertEqual(sorted(our_events), sorted(their_events))

    def test_the_commands_are_the_same(self):
        """The list of `help` must be the one that Apache's shell prints for an unknown command, and for `help` itself."""
        _, _, theirs = shells.apache(self.ens.hosts, "nosuch")
        status, _, ours = zkcli(self.ens.hosts, "nosuch")
        self.assertEqual(status, 127)
        self.assertEqual([x for x in ours.split("\n")[1:] if not x.startswith(("\thelp ", "\texit ", "\tdigest "))], in_one_form(theirs).split("\n")[1:])

    def test_exit_codes(self):
        """The common commands of scripts, with one JVM for each."""
        zkcli(self.ens.hosts, "create", "/x")
        for words, status in ((["ls", "/"], 0), (["get", "/nope"], 1), (["create", "/x"], 1), (["get"], 1), (["nosuch"], 127)):
            with self.subTest(" ".join(words)):
                self.assertEqual(shells.apache(self.ens.hosts, *words)[0], status)
                self.assertEqual(zkcli(self.ens.hosts, *words)[0], status)

    def test_below_a_chroot(self):
        zkcli(self.ens.hosts, "create", "/app")
        commands = ["create /a x", "create /a x", "create -s /a/b-", "ls -R /", "get /nope", "stat /a", "deleteall /a", "ls /"]
        said = [shells.said(c, commands)[1] for c in (shells.apache_shell(self.ens.hosts + "/app"),
                                                       [self.zkcli[0], "-server", self.ens.hosts + "/app"])]
        self.assertEqual([shells.normal(x) for x in said[1]], [shells.normal(x) for x in said[0]])

    def test_config_of_an_ensemble(self):
        ens = self.ensemble(1, quorum=True).start()
        commands = ["config", "config -c", "config -s", "config -w", "get /zookeeper/config"]
        said = [shells.said(c, commands)[1] for c in (shells.apache_shell(ens.hosts), [self.zkcli[0], "-server", ens.hosts])]
        self.assertEqual([shells.normal(x) for x in said[1]], [shells.normal(x) for x in said[0]])

    def any_version(self, text):
        """Masks versions, the order of clients, which is that of a hash table, and the text of file errors, which each program writes
        itself."""
        text = re.sub(r"(?m)^(version=)?[0-9a-f]{9}(?= |$)", r"\1N", shells.normal(text))
        text = re.sub(r"(?m)^N (.*)$", lambda m: "N " + ",".join(sorted(m.group(1).split(","))), text)
        return re.sub(r"(?m)^(Error processing) .*$", r"\1", text)

    def test_members_that_change(self):
        """Tests each form of reconfig, and the message of each error."""
        ens = self.ensemble(3, options={"reconfigEnabled": "true", "skipACL": "yes"}).start()
        lines = ["server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d" % (m.sid, m.quorum_port, m.election_port, m.client_port) for m in ens.members]
        gone = ens.followers()[0].sid
        back = lines[gone - 1]
        groups = ["group.1=1", "group.2=2", "group.3=3", "weight.1=2"]
        files = {}
        for name, text in (("all", lines), ("grouped", lines + groups), ("wrong", ["server.1=127.0.0.1"])):
            with tempfile.NamedTemporaryFile("w", delete=False) as f:
                f.write("\n".join(text) + "\n")
            self.addCleanup(os.unlink, f.name)
            files[name] = f.name
        commands = [
            "reconfig -members %s" % ",".join(lines), "config", "config -c", "config -s", "reconfig -remove %d" % gone, "config",
            "reconfig -add %s" % back, "reconfig -s -remove %d" % gone, "reconfig -s -add %s" % back.upper().replace("SERVER", "Server"),
            "reconfig -remove %d -add %s" % (gone, back), "reconfig -file %s" % files["all"], "reconfig -s -file %s" % files["all"],
            "reconfig -file %s" % files["grouped"], "reconfig -remove %d" % gone, "reconfig -file %s" % files["all"],
            "reconfig -v 5 -remove %d" % gone, "reconfig -remove x", "reconfig -remove 1,2,3", "reconfig -add nonsense", "reconfig -remove 9",
            "reconfig -add server.8=127.0.0.1:1:2;3,server.9=127.0.0.1:4:5;6 -remove %d" % gone, "reconfig -members server.1=127.0.0.1:1:2;3",
            "reconfig -file %s" % files["wrong"], "reconfig -file %s" % missing_file(self), "config -w", "config -c",
        ]
        said = [[self.any_version(in_one_form(x)) for x in shells.said(c, commands)[1]] for c in (shells.apache_shell(ens.hosts), [self.zkcli[0], "-server", ens.hosts])]
        wrong = ["> %s\n-- expected:\n%s-- zkcli:\n%s" % x for x in zip(commands, *said, strict=False) if x[1] != x[2]]
        self.assertFalse(wrong, "%d of %d differ:\n%s" % (len(wrong), len(commands), "\n".join(wrong)))


# -- scripts -----------------------------------------------------------------------------------------------------------

class Scripts(harness.Case):
    """Tests single commands and scripts on standard input."""

    def setUp(self):
        self.ens = self.ensemble(1, options=OPTIONS, properties=("zookeeper.extendedTypesEnabled=true",)).start()

    def cli(self, *words, **kw):
        return zkcli(self.ens.hosts, *words, **kw)

    def test_data_that_is_no_text(self):
        """Tests data as base64 and as a table, with the same output as the shell of 3.9.6."""
        self.assertEqual(self.cli("create", "/bytes", "x")[0], 0)
        self.assertEqual(self.cli("set", "-b", "/bytes", "AP9oZWxsbyB3b3JsZCwgaGVyZQ==")[0], 0)
        self.assertEqual(self.cli("get", "-b", "/bytes"), (0, "AP9oZWxsbyB3b3JsZCwgaGVyZQ==\n", ""))
        self.assertEqual(self.cli("get", "-x", "/bytes")[1], """\
         +-------------------------------------------------+
         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |
+--------+-------------------------------------------------+----------------+
|00000000| 00 ff 68 65 6c 6c 6f 20 77 6f 72 6c 64 2c 20 68 |..hello world, h|
|00000010| 65 72 65                                        |ere             |
+--------+-------------------------------------------------+----------------+
""")
        self.assertEqual(self.cli("set", "-b", "/bytes", "!")[0], 1)
        self.assertEqual(self.cli("set", "/bytes", "")[0], 0)
        self.assertEqual(self.cli("get", "-x", "/bytes"), (0, "\n", ""))

    def test_exit_codes(self):
        self.assertEqual(self.cli("create", "/x", "v"), (0, "", "Created /x\n"))
        self.assertEqual(self.cli("get", "/x"), (0, "v\n", ""))
        self.assertEqual(self.cli("get", "/nope"), (1, "", "Node does not exist: /nope\n"))
        self.assertEqual(self.cli("set", "-v", "9", "/x", "v"), (1, "", "version No is not valid : /x\n"))
        self.assertEqual(self.cli("get"), (1, "", GET + "\n\n"))
        self.assertEqual(self.cli("nosuch")[0], 127)
        self.assertEqual(self.cli("ls", "/", options=["--nosuch"])[0], 2)
        self.assertEqual(self.cli("ls", "/", options=["-timeout"])[0], 2)
        self.assertEqual(zkcli("nowhere:", "ls", "/")[0], 2)

    def test_nobody_there(self):
        port = ensemble.ports.take()
        options, cause = ((), "Connection refused") if needs.REFUSALS.present else (("-timeout", "1s"), "no answer")
        status, out, err = zkcli("127.0.0.1:%d" % port, *options, "ls", "/")
        self.assertEqual((status, out), (3, ""))
        self.assertIn("127.0.0.1:%d: %s" % (port, cause), err)
        self.assertIn("KeeperErrorCode = ConnectionLoss for /", err)

    def test_credential_refused(self):
        status, out, err = self.cli("addauth", "nosuch", "x")
        self.assertEqual((status, out), (3, ""))
        self.assertIn("AuthFailed", err)

    def test_a_missing_setting_is_named(self):
        """Apache's shell prints only the error."""
        ens = self.ensemble(1).start()
        for words, error, setting in ((["create", "-t", "5000", "/x"], "UNIMPLEMENTED", "extendedTypesEnabled=true"),
                                      (["reconfig", "-remove", "2"], "RECONFIGDISABLED", "reconfigEnabled=true")):
            with self.subTest(" ".join(words)):
                status, out, _ = zkcli(ens.hosts, *words, options=["--json"])
                said = json.loads(out)
                self.assertEqual((status, said["error"]), (1, error))
                self.assertIn(setting, said["notes"][0])

    def test_dangerous_words(self):
        """For a missing quote or an invalid permission, Apache's shell executes a part of the command, and zkcli nothing."""
        self.assertEqual(self.cli("create", "/x", "v")[0], 0)
        for words in (["set", "/x", "two", "words"], ["setAcl", "/x", "world:anyone:crx"], ["setAcl", "/x", "world:anyone"],
                      ["create", "/y", "d", "world:anyone:x"], ["get", "/x", "y", "z"], ["delete", "-v", "zero", "/x"],
                      ["set", "-v", "zero", "/x", "v"], ["delete", "/x", "7"], ["addWatch", "x"]):
            with self.subTest(" ".join(words)):
                status, out, err = self.cli(*words)
                self.assertEqual((status, out), (1, ""))
                self.assertNotEqual(err, "")
        self.assertEqual(self.cli("get", "/x")[1], "v\n")
        self.assertEqual(self.cli("getAcl", "/x")[1], "'world,'anyone\n: cdrwa\n")
        self.assertEqual(self.cli("delete", "/x", "0")[0], 0)

    def test_old_names(self):
        self.cli("create", "/x")
        self.cli("create", "/x/y")
        status, out, err = self.cli("ls2", "/x")
        self.assertEqual(status, 0)
        self.assertTrue(out.startswith("[y]\ncZxid = 0x"), out)
        self.assertEqual(err, "'ls2' has been deprecated. Please use 'ls [-s] path' instead.\n")
        self.assertEqual(self.cli("rmr", "/x"), (0, "", "The command 'rmr' has been deprecated. Please use 'deleteall' instead.\n"))
        self.assertEqual(self.cli("ls", "/")[1], "[zookeeper]\n")

    def test_a_script(self):
        """The output of a script is only that of its commands, and its status is that of the last one. The last line may lack its line
        end."""
        status, out, err = self.cli(stdin="create /x 'a b'\n\n  get /x\nget /nope\nls /")
        self.assertEqual((status, out), (0, "a b\n[x, zookeeper]\n"))
        self.assertEqual(err, "Created /x\nNode does not exist: /nope\n")
        self.assertEqual(self.cli(stdin="ls /\nget /nope\n")[0], 1)
        for leave in "quit", "exit":
            self.assertEqual(self.cli(stdin="get /nope\n%s\nls /\n" % leave)[:2], (1, ""))
            self.assertEqual(self.cli(stdin="get /nope\nsync /\n%s\nget /nope\n" % leave)[0], 0)
        self.assertEqual(self.cli(stdin="close\nls /\nconnect %s\nls /" % self.ens.hosts), (0, "[x, zookeeper]\n", "Not connected\n"))

    def test_deleteall_says_what_remains(self):
        self.cli("create", "/x")
        self.cli("create", "/x/a", "d", "world:anyone:r")
        self.cli("create", "/x/a/b", "d")
        status, _, err = self.cli("deleteall", "/x/a/b")
        self.assertEqual(status, 1)
        self.assertEqual(err, "Node does not exist: /x/a/b\n")

    def test_watches_of_a_script(self):
        out = self.cli(stdin="addWatch /\ncreate /x\nset /x 1\ndelete /x\nsync /\nremovewatches /\n")[1]
        types = re.findall(r"type:(\w+) path:(\S+)", out)
        self.assertEqual(types, [("NodeCreated", "/x"), ("NodeDataChanged", "/x"), ("NodeDeleted", "/x"),
                                 ("PersistentWatchRemoved", "/")])

    def test_configuration_files(self):
        with tempfile.NamedTemporaryFile("w", suffix=".properties") as f:
            f.write("# a comment\nzookeeper.clientCnxnSocket=x\nzookeeper.client.secure = false\n")
            f.flush()
            self.assertEqual(self.cli("ls", "/", options=["-client-configuration", f.name])[0], 0)
            f.write("zookeeper.client.secure=TRUE\n")
            f.flush()
            status, _, err = self.cli("ls", "/", options=["-client-configuration", f.name])
            self.assertEqual(status, 3)  # the port does not use TLS
            self.assertIn("TLS", err)
        self.assertEqual(self.cli("ls", "/", options=["-client-configuration", missing_file(self)])[0], 2)

    def test_data_from_elsewhere(self):
        data = bytes(range(256)) * 3
        with tempfile.NamedTemporaryFile() as f:
            f.write(data)
            f.flush()
            self.assertEqual(self.cli("create", "/file", "@" + f.name)[0], 0)
        get = [ensemble.program("zkcli"), "-server", self.ens.hosts, "get", "-r", "/file"]
        self.assertEqual(subprocess.run(get, stdout=subprocess.PIPE).stdout, data)
        self.assertEqual(self.cli("set", "/file", "-", stdin="a\nb\n")[0], 0)
        self.assertEqual(subprocess.run(get, stdout=subprocess.PIPE).stdout, b"a\nb\n")
        for text in ("@x", "-"):
            self.assertEqual(self.cli("set", "/file", "--", text)[0], 0)
            self.assertEqual(self.cli("get", "/file")[1], text + "\n")
        missing = missing_file(self)
        status, _, err = self.cli("set", "/file", "@" + missing)
        self.assertEqual((status, missing in err), (1, True))

    def test_a_reader_that_has_seen_enough(self):
        read, write = os.pipe()
        os.close(read)
        r = subprocess.run([ensemble.program("zkcli"), "-server", self.ens.hosts, "ls", "/"], stdout=write, stderr=subprocess.PIPE)
        os.close(write)
        self.assertEqual((r.returncode, r.stderr), (0, b""))

    def test_times(self):
        self.assertEqual(self.cli("ls", "/", options=["-timeout", "5s"])[0], 0)
        self.assertEqual(self.cli("ls", "/", options=["-timeout", "5x"])[0], 2)

    @needs.DEV_FULL.required
    def test_output_that_cannot_be_written(self):
        with open("/dev/full", "w") as full:
            r = subprocess.run([ensemble.program("zkcli"), "-server", self.ens.hosts, "ls", "/"], stdout=full,
                               stderr=subprocess.PIPE)
        self.assertEqual(r.returncode, 1)
        self.assertIn(os.strerror(errno.ENOSPC).encode(), r.stderr)

    @needs.PROC_SIGNALS.required
    def test_interrupt(self):
        """A script that waits for a server without a response must exit with 130 immediately."""
        self.ens[1].pause()
        self.addCleanup(lambda: self.ens[1].paused and self.ens[1].resume())
        p = subprocess.Popen([ensemble.program("zkcli"), "-server", self.ens.hosts, "ls", "/"], stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE)
        wait_for("zkcli to handle signals", lambda: self.handles(p.pid, signal.SIGINT))
        p.send_signal(signal.SIGINT)
        self.assertEqual(p.wait(ensemble.DEADLINE), 130)
        p.stdout.close()
        p.stderr.close()

    def test_a_further_signal_does_not_prevent_the_clean_end(self):
        """timeout(1) sends its signal twice. Two different signals are not merged, and both arrive when the process continues."""
        with subprocess.Popen([ensemble.program("zkcli"), "-server", self.ens.hosts], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, text=True) as p:
            print("create -e /twice", file=p.stdin, flush=True)
            wait_for("the znode", lambda: zkcli(self.ens.hosts, "stat", "/twice")[0] == 0)
            for number in signal.SIGSTOP, signal.SIGINT, signal.SIGTERM, signal.SIGCONT:
                p.send_signal(number)
            self.assertIn(p.wait(ensemble.DEADLINE), (130, 143))
        self.assertNotIn("twice", zkcli(self.ens.hosts, "ls", "/")[1])

    def handles(self, pid, number):
        with open("/proc/%d/status" % pid) as f:
            caught = int(re.search(r"SigCgt:\s*(\w+)", f.read()).group(1), 16)
        return caught >> (number - 1) & 1


# The fields of each command's object in addition to "command" and "status"; zkcli(1) has the same list.
FIELDS = [
    ("create /j v", {"path": "/j", "stat": dict}),
    ("create /j v", {"path": "/j", "error": "NODEEXISTS", "code": -110, "message": "Node already exists: /j"}),
    ("create -s /j/s-", {"path": "/j/s-0000000000", "stat": dict}),
    ("ls /j", {"path": "/j", "children": ["s-0000000000"], "stat": dict}),
    ("ls -R /j", {"path": "/j", "paths": ["/j", "/j/s-0000000000"]}),
    ("ls2 /j", {"path": "/j", "children": ["s-0000000000"], "stat": dict, "notes": list}),
    ("get /j", {"path": "/j", "data": "v", "stat": dict}),
    ("get /j/s-0000000000", {"path": "/j/s-0000000000", "data": None, "stat": dict}),
    ("get /binary", {"path": "/binary", "data_base64": "AP/+AQ==", "stat": dict}),
    ("set /j w", {"path": "/j", "stat": dict}),
    ("stat /j", {"path": "/j", "stat": dict}),
    ("sync /j", {"path": "/j"}),
    ("getAcl /j", {"path": "/j", "acl": [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}], "stat": dict}),
    ("setAcl /j world:anyone:cdrwa", {"path": "/j", "stat": dict}),
    ("setAcl -R /j world:anyone:cdrwa", {"path": "/j", "changed": 2}),
    ("setAcl /j nonsense", {"error": "INVALIDACL", "message": str}),
    ("getEphemerals", {"path": "/", "ephemerals": []}),
    ("getAllChildrenNumber /j", {"path": "/j", "number": 1}),
    ("whoami", {"identities": [{"scheme": "ip", "id": "127.0.0.1"}]}),
    ("addauth digest a:b", {"scheme": "digest"}),
    ("digest a:b", {"id": "a:3OptnM09ILoVSfbZtd3mB0IViII="}),
    ("digest a", {"error": "USAGE", "message": str}),
    ("config", {"config": str, "clients": str, "stat": dict}),
    ("reconfig -remove 9", {"error": "RECONFIGDISABLED", "code": -123, "message": str, "notes": list}),
    ("addWatch /j", {"path": "/j", "mode": "PERSISTENT_RECURSIVE"}),
    ("removewatches /j", {"path": "/j"}),
    ("printwatches", {"printwatches": True}),
    ("setquota -n 50 /j", {"path": "/j", "quota": {"count": 50, "bytes": -1, "countHardLimit": -1, "byteHardLimit": -1}}),
    ("listquota /j", {"path": "/j", "quota": dict, "usage": dict}),
    ("delquota /j", {"path": "/j"}),
    ("delete /j/s-0000000000", {"path": "/j/s-0000000000"}),
    ("deleteall /j", {"path": "/j", "deleted": 1}),
    ("rmr /nope", {"path": "/nope", "deleted": 0, "error": "NONODE", "code": -101, "message": str, "notes": list}),
    ("history", {"lines": list}),
    ("redo 5", {"path": "/j", "error": "NONODE", "code": -101, "message": str, "notes": list}),
    ("redo 99", {"error": "USAGE", "message": str}),
    ("version", {"version": str}),
    ("help", {"commands": list}),
    ("nosuch", {"commands": list, "error": "NOCOMMAND", "message": str}),
    ("get nope", {"error": "BADPATH", "message": "Path must start with / character"}),
    ("get", {"error": "USAGE", "message": GET}),
    ("get 'open", {"error": "USAGE", "message": str}),
    ("close", {}),
    ("get /", {"error": "NOTCONNECTED", "message": "Not connected"}),
    ("connect", {"hosts": str}),
    ("quit", {}),
]


class Json(harness.Case):
    """Tests --json: one object per line for every command."""

    def setUp(self):
        self.ens = self.ensemble(1, options=OPTIONS, properties=("zookeeper.extendedTypesEnabled=true",)).start()

    def objects(self, script):
        status, out, err = zkcli(self.ens.hosts, stdin=script, options=["--json"])
        self.assertEqual(err, "")
        objects = [json.loads(line) for line in out.splitlines()]
        self.events = [o for o in objects if "event" in o]
        return status, [o for o in objects if "event" not in o]

    def test_fields_of_every_command(self):
        self.conn(self.ens[1].address).create("/binary", b"\0\xff\xfe\1")
        _, got = self.objects("\n".join(line for line, _ in FIELDS))
        self.assertEqual(len(got), len(FIELDS))
        for (line, fields), o in zip(FIELDS, got, strict=False):
            with self.subTest(line):
                name = "ls2" if line == "redo 5" else line.split()[0]
                self.assertEqual(o.pop("command"), name)
                self.assertEqual(o.pop("status"), 0 if "error" not in fields else
                                 {"NOCOMMAND": 127, "NOTCONNECTED": 3}.get(fields["error"], 1))
                self.assertEqual(sorted(o), sorted(fields))
                for key, value in fields.items():
                    if isinstance(value, type):
                        self.assertIsInstance(o[key], value)
                    else:
                        self.assertEqual(o[key], value)

    def test_every_command_is_tried(self):
        """The table above and the manual must contain every command."""
        _, (help_,) = self.objects("help")
        tried = {line.split()[0] for line, _ in FIELDS} | {"exit"}  # it ends a shell like quit
        with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "zkcli.1")) as f:
            manual = f.read()
        for c in help_["commands"]:
            self.assertIn(c["name"], tried)
            self.assertRegex(manual, r"(?m)^\.BI? %s\b" % c["name"])

    def test_stat(self):
        _, (made, got) = self.objects("create /s 12345\nstat /s")
        s = got["stat"]
        self.assertEqual(sorted(s), sorted("czxid mzxid pzxid ctime mtime version cversion aversion ephemeralOwner dataLength "
                                           "numChildren".split()))
        self.assertEqual((s["dataLength"], s["version"], s["ephemeralOwner"]), (5, 0, "0x0"))
        self.assertEqual(int(s["czxid"], 16), int(made["stat"]["czxid"], 16))

    def test_events(self):
        self.objects("addWatch /\ncreate /e\nsync /")
        self.assertIsInstance(self.events[1].pop("zxid"), int)  # -1 for servers before 3.9
        self.assertEqual(self.events, [{"event": "None", "state": "SyncConnected", "path": None, "zxid": -1},
                                       {"event": "NodeCreated", "state": "SyncConnected", "path": "/e"}])

    def test_one_shot(self):
        status, out, err = zkcli(self.ens.hosts, "get", "/nope", options=["--json"])
        self.assertEqual((status, err), (1, ""))
        self.assertEqual(json.loads(out), {"command": "get", "path": "/nope", "code": -101, "error": "NONODE",
                                           "message": "Node does not exist: /nope", "status": 1})


# -- interactive use ---------------------------------------------------------------------------------------------------

class AtATerminal(harness.Case):
    edits_lines = unittest.skipUnless(ensemble.built_with("LIBEDIT"), "the build has no libedit")

    def terminal(self, hosts, env=None, options=()):
        folder = tempfile.TemporaryDirectory(prefix="pseudo-cluster-zkcli-")
        self.addCleanup(folder.cleanup)
        self.history = os.path.join(folder.name, "history")
        t = shells.Terminal([ensemble.program("zkcli"), "-server", hosts] + list(options),
                            dict({"ZKCLI_HISTORY": self.history}, **(env or {})))
        self.addCleanup(t.close)
        return t

    def one(self):
        return self.ensemble(1).start()

    def test_a_session(self):
        ens = self.one()
        t = self.terminal(ens.hosts)
        t.see(r"Connecting to %s\n" % re.escape(ens.hosts))
        t.see(r"Welcome to ZooKeeper!")
        t.see(r"\[zk: %s\(CONNECTED\) 0\] " % re.escape(ens.hosts))
        t.line("create /a hello")
        t.see(r"Created /a\n")
        t.see(r"CONNECTED\) 1\] ")
        t.line("get /a")
        t.see(r"hello\n")
        t.line("quit")
        self.assertEqual(t.end(), 0)

    def test_letters_of_any_language(self):
        ens = self.one()
        for env in ({"LC_ALL": "C.UTF-8"}, {"LC_ALL": "", "LC_CTYPE": "", "LANG": ""}):
            t = self.terminal("%s,%s" % (ens.hosts, ens.hosts), env=env)
            t.see(r"\[zk: %s,\.\.\(CONNECTED\) 0\] " % re.escape(ens.hosts))
            t.line('create /\u00fc "\u65e5\u672c"')
            t.see("CONNECTED\\) 1\\] ")
            t.line("getacl /")
            t.see(r"\n.*\bgetacl\b.*\bgetAcl\b.*\n")
            t.line("quit")
            self.assertEqual(t.end(), 127)  # the exit code of the unknown command
            self.assertEqual(zkcli(ens.hosts, "get", "/\u00fc")[1], "\u65e5\u672c\n")
            zkcli(ens.hosts, "delete", "/\u00fc")

    @edits_lines
    def test_completion(self):
        ens = self.one()
        for path in ("/apples", "/apples/red", "/apples/green", "/bread"):
            zkcli(ens.hosts, "create", path, path[::-1])
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        t.type("getAll\t")
        t.see(r"getAllChildrenNumber ")
        t.type("/app\t")
        t.see(r"les/")
        t.type("r\t")
        t.see(r"ed")
        t.type("\r")
        t.see(r"\n0\n")
        t.see(r"CONNECTED\) 1\] ")
        t.type("get /apples/\t\t")  # lists all of them
        t.see(r"green")
        t.see(r"red")
        t.type("g\t\r")
        t.see(r"neerg/selppa/")
        t.see(r"CONNECTED\) 2\] ")
        t.type("get /app\t\r")  # the slash after a znode with children is not part of its path
        t.see(r"selppa/")
        t.see(r"CONNECTED\) 3\] ")
        t.type("nosuch\t/nosuch/\t")  # there are no completions, and no error
        t.type("\x15ls /\r")
        t.see(r"\[apples, bread, zookeeper\]")
        t.line("quit")
        self.assertEqual(t.end(), 0)

    @edits_lines
    def test_editrc_can_bind_the_completion_by_its_usual_name(self):
        with tempfile.NamedTemporaryFile("w") as editrc:
            editrc.write('bind -v\nbind "^I" rl_complete\n')
            editrc.flush()
            t = self.terminal(self.one().hosts, env={"EDITRC": editrc.name})
            t.see(r"CONNECTED\) 0\] ")
        t.type("getAll\t")
        t.see(r"getAllChildrenNumber ")

    @edits_lines
    def test_long_lines(self):
        ens = self.one()
        t = self.terminal(ens.hosts, env={"LC_ALL": "C.UTF-8"})
        for number, value in enumerate(("x" * 1100, "x" * 6000, "a\u00fc\u65e5" * 7000)):
            t.see(r"CONNECTED\) %d\] " % number)
            line = "create /big%d %s \t" % (number, value)
            for at in range(0, len(line), 200):  # the terminal has a small buffer in both directions
                t.type(line[at:at + 200])
                while t.read(0):
                    pass
            t.type("\r")
            t.see(r"Created /big%d\n" % number)
            self.assertEqual(zkcli(ens.hosts, "get", "/big%d" % number)[1], value + "\n")
        t.see(r"CONNECTED\) 3\] ")
        t.line("quit")
        self.assertEqual(t.end(), 0)

    @edits_lines
    def test_history(self):
        ens = self.one()
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        t.line("get /zookeeper")
        t.see(r"CONNECTED\) 1\] ")
        t.line("addauth digest joe:secret")
        t.see(r"CONNECTED\) 2\] ")
        t.type("\x10\x10\r")  # Ctrl-P twice: the second last line
        t.see(r"get /zookeeper")
        t.see(r"CONNECTED\) 3\] ")
        t.line("history")
        t.see(r"0 - get /zookeeper\n1 - addauth digest joe:secret\n2 - get /zookeeper\n3 - history\n")
        t.line("redo 0")
        t.see(r"CONNECTED\) 5\] ")
        t.type("\x04")
        self.assertEqual(t.end(), 0)
        with open(self.history) as f:
            self.assertEqual(f.read(), "get /zookeeper\nget /zookeeper\nhistory\nredo 0\n")
        self.assertEqual(os.stat(self.history).st_mode & 0o777, 0o600)
        kept = self.history
        t = self.terminal(ens.hosts, {"ZKCLI_HISTORY": kept})
        t.see(r"CONNECTED\) 0\] ")
        t.type("\x10\x10\x10\r")
        t.see(r"get /zookeeper")
        t.see(r"CONNECTED\) 1\] ")
        t.type("\x04")
        self.assertEqual(t.end(), 0)

    @edits_lines
    @needs.TERMINAL_SIGINT.required
    def test_control_c_drops_the_line(self):
        ens = self.one()
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        t.type("create /never")
        t.see(r"create /never")
        t.type("\x03")
        t.see(r"\^C\n.*CONNECTED\) 0\] ")
        t.line("ls /")
        t.see(r"\[zookeeper\]")
        t.see(r"CONNECTED\) 1\] ")
        t.type("\x03")
        t.see(r"CONNECTED\) 1\] ")
        t.type("\x03")
        t.see(r"CONNECTED\) 1\] ")
        t.line("get /zookeeper")
        t.see(r"CONNECTED\) 2\] ")
        t.type("\x04")
        self.assertEqual(t.end(), 0)

    @edits_lines
    def test_control_c_ends_a_command(self):
        ens = self.one()
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        ens[1].pause()
        t.line("create /a")
        t.see(r"create /a\n")
        t.type("\x03")
        t.see(r"\) 1\] ")
        ens[1].resume()
        t.line("get /a")
        t.see(r"null\n")
        t.see(r"\) 2\] ")
        t.type("\x04")
        self.assertEqual(t.end(), 0)

    @edits_lines
    def test_a_watch_leaves_the_line_whole(self):
        ens = self.one()
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        t.line("stat -w /a")
        t.see(r"Node does not exist: /a\n")
        t.see(r"CONNECTED\) 1\] ")
        t.type("ls ")
        t.see(r"ls ")
        zkcli(ens.hosts, "create", "/a")
        t.see(r"WATCHER::\n\nWatchedEvent state:SyncConnected type:NodeCreated path:/a zxid: -?\d+\n")
        t.see(r"CONNECTED\) 1\] ls ")
        t.line("/")
        t.see(r"\[a, zookeeper\]")
        t.line("quit")
        self.assertEqual(t.end(), 0)

    def test_termination(self):
        """SIGTERM ends zkcli with 143, and closes its session immediately."""
        ens = self.one()
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        t.line("create -e /eph")
        t.see(r"Created /eph")
        t.see(r"CONNECTED\) 1\] ")
        os.kill(t.pid, signal.SIGTERM)
        self.assertEqual(t.end(), 143)
        self.assertEqual(zkcli(ens.hosts, "ls", "/")[1], "[zookeeper]\n")

    def test_a_server_dies(self):
        """The session continues on another server, with its ephemeral and its watch. The shell prints the new server."""
        ens = self.ensemble(3).start()
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        t.line("create -e /eph")
        t.see(r"Created /eph")
        t.line("get -w /eph")
        t.see(r"null\n")
        t.see(r"CONNECTED\) 2\] ")
        mine = wait_for("the server that has the session", lambda: next(
            (m for m in ens.members if "\n" in (m.word("cons") or "") and re.search(r"sid=0x", m.word("cons"))), None))
        mine.kill()
        lost = t.see(r"session (0x\w+) .*%s: .*\n .*%s\n" % (re.escape(mine.hosts),
                                                                                           re.escape(ens.hosts)))
        t.see(r"session %s .*(127.0.0.1:\d+)\n" % lost.group(1))
        t.line("get /eph")
        t.see(r"null\n")
        t.line("set /eph x")
        t.see(r"type:NodeDataChanged path:/eph zxid: -?\d+\n")
        t.line("getEphemerals")
        t.see(r"\[/eph\]")
        t.line("quit")
        self.assertEqual(t.end(), 0)

    def test_a_server_without_a_quorum(self):
        """The shell says why a command waits."""
        ens = self.ensemble(3)
        ens[1].start()
        t = self.terminal(ens[1].hosts)
        t.see(r"CONNECTING\) 0\] ")
        t.line("ls /")
        t.see(r"%s: .*\n" % re.escape(ens[1].hosts))
        t.type("\x03")
        t.see(r"CONNECTING\) 1\] ")
        t.line("quit")
        t.end()

    @edits_lines
    def test_all_servers_die_and_return(self):
        ens = self.one()
        t = self.terminal(ens.hosts)
        t.see(r"CONNECTED\) 0\] ")
        ens[1].kill()
        t.see(r"session 0x\w+ .*%s" % re.escape(ens.hosts))
        if needs.REFUSALS.allows("a request without a server"):
            t.line("ls /")
            t.see(r"KeeperErrorCode = ConnectionLoss for /\n")
        else:
            t.line("history")  # a request would wait for the whole session timeout
        t.see(r"CONNECTING\) 1\] ")
        ens[1].start()
        t.see(r"session 0x\w+ .*%s\n" % re.escape(ens.hosts))
        t.see(r"CONNECTED\) 1\] ")
        t.line("ls /")
        t.see(r"\[zookeeper\]")
        t.see(r"CONNECTED\) 2\] ")
        t.type("\x04")
        self.assertEqual(t.end(), 0)
