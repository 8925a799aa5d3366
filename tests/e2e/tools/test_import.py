"""Tests import: it is atomic, accepts files from common editors, supports logs in a separate folder, and shows its progress."""
import glob
import gzip
import json
import os
import pty
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

import harness
import data_case
from ensemble import DEADLINE, program, wait_for
from kazoo.security import make_acl, make_digest_acl

GOOD = {"format": "pseudo-cluster znodes", "version": 1}
MANY = 6000  # more than a single transaction can replace


class Case(data_case.Case):
    def file(self, znodes, name="f.json"):
        path = os.path.join(self.folder, name)
        with open(path, "w") as f:
            json.dump(dict(GOOD, znodes=znodes), f)
        return path

    def many(self, n=MANY, data="x"):
        return [{"path": "/d%d" % i} for i in range(10)] + \
               [{"path": "/d%d/n%d" % (i % 10, i), "data": data} for i in range(n - 10)]

    def start(self, folder, *args, **kw):
        """Starts the launcher without waiting for its end. Its terminal, if there is one, is standard error."""
        process = subprocess.Popen([program("pseudo-cluster"), "-C", folder] + list(args), text=True, env=self.env,
                                   stdout=subprocess.PIPE, **kw)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process


class Replace(Case):
    @harness.slow
    def test_a_file_that_the_servers_refuse_changes_nothing(self):
        folder = self.up(3)
        zk = self.zk(folder)
        self.fill(zk)
        zk.create("/e", b"mine", ephemeral=True)
        before = self.everything(folder)
        bad = [
            ({"path": "/t", "kind": "ttl", "ttl": 5000}, 1, r"/t\b.*extendedTypesEnabled=true.*zoo1\.cfg"),
            ({"path": "/s", "acl": ["sasl:joe:cdrwa"]}, 1, r"/s: .*\bsasl:joe:cdrwa\b.*SASLAuthenticationProvider"),
            ({"path": "/i", "acl": ["ip:nowhere:r"]}, 1, r"/i: .*\bip:nowhere:r\b"),
            ({"path": "/a", "acl": ["auth::r"]}, 1, "--auth"),
            ({"path": "/b", "data": "b" * 1100000}, 1, r"/b: .*\b11\d+\b.*\b1048575\b.*jute\.maxbuffer"),
            ({"path": "/x/y"}, 4, "/x/y"),
        ]
        for znode, code, pattern in bad:
            for others in ([{"path": "/fine"}], self.many()):
                file = self.file(others + [znode])
                for mode in ("--replace", "--merge", None):
                    if mode != "--replace" and len(others) > 1:
                        continue
                    said = self.refused(folder, "import", file, *([mode] if mode else []), code=code)
                    self.assertRegex(said, pattern)
                    self.assertIn("znodes[%d]" % len(others), said)
        self.assertEqual(self.everything(folder), before)

    @harness.slow
    def test_few_are_replaced_in_one_transaction(self):
        folder = self.up(3)
        zk = self.zk(folder)
        self.fill(zk)
        zk.set("/", b"of the root")
        pids = [s["pid"] for s in self.servers(folder).values()]
        file = self.file([{"path": "/new", "data": "n"}, {"path": "/app", "data": "other"}, {"path": "/c", "kind": "container"}])
        told = self.lines(folder, "import", file, "--replace")[0]
        self.assertEqual((told["created"], told["changed"], told["removed"] > 0), (3, 1, True))
        self.assertEqual([r["type"] for r in self.lines(folder, "log", "--path", "/new")], ["multi"])
        self.assertEqual([s["pid"] for s in self.servers(folder).values()], pids)
        got = self.everything(folder)
        self.assertEqual({path: row[0] for path, row in got.items()}, {"/": b"", "/new": b"n", "/app": b"other", "/c": None})
        # Without permission to delete one of the existing znodes, nothing is deleted.
        zk.create("/joes", b"", acl=[make_digest_acl("joe", "secret", all=True)])
        zk.add_auth("digest", "joe:secret")
        zk.create("/joes/own", b"")
        for znodes in ([{"path": "/", "data": "root"}], self.many() + [{"path": "/", "data": "root"}]):
            before = self.everything(folder)
            self.assertIn("--auth", self.refused(folder, "import", self.file(znodes), "--replace", code=1))
            self.assertEqual(self.everything(folder), before)
            self.ok(folder, "import", self.file(znodes), "--replace", "--auth", "digest:joe:secret")
            got = self.everything(folder)
            self.assertEqual((len(got), got["/"][0]), (len(znodes), b"root"))
            zk.create("/joes", b"", acl=[make_digest_acl("joe", "secret", all=True)])
            zk.create("/joes/own", b"")

    @harness.slow
    def test_many_are_given_to_all_members_at_once(self):
        """Sessions continue, and watches are triggered. Ephemerals and faults are removed."""
        folder = self.up(3)
        zk = self.zk(folder)
        sid = zk.client_id[0]
        zk.set("/", b"of the root")
        zk.create("/e", b"", ephemeral=True)
        zk.create("/d1", b"old")
        told = {name: threading.Event() for name in ("data", "gone", "children")}
        zk.get("/d1", watch=lambda event: told["data"].set())
        zk.exists("/e", watch=lambda event: told["gone"].set())
        zk.get_children("/", watch=lambda event: told["children"].set())
        self.ok(folder, "isolate", "follower")
        znodes = self.many()
        znodes[0].update(acl=["world:anyone:r"])
        file = self.file(znodes)
        self.assertEqual(self.lines(folder, "import", file, "--replace"), [{"created": MANY, "changed": 1, "removed": 2, "left_out": 0}])
        for name, event in told.items():
            self.assertTrue(event.wait(DEADLINE), name)
        wait_for("the client to be back", lambda: zk.connected)
        self.assertEqual(zk.client_id[0], sid)
        self.assertEqual(self.status(folder)["faults"], [])
        got = self.everything(folder)
        self.assertEqual(set(got), {"/"} | {z["path"] for z in znodes})
        self.assertEqual([got["/"][0], got["/d1"][0], got["/d1/n1"][0]], [b"", None, b"x"])
        self.assertEqual(zk.get_acls("/d0")[0], [make_acl("world", "anyone", read=True)])
        self.write_and_read(folder)
        self.assertFalse(os.path.exists(os.path.join(folder, "saves", ".import")))

    def paths(self, folder):
        """Returns the data of all members from their files."""
        for other in ("2", "3"):
            self.ok(folder, "diff", "1", other)
        return {r["path"] for r in self.lines(folder, "tree")[1:]} - {"/zookeeper", "/zookeeper/config", "/zookeeper/quota"}

    @harness.slow
    def test_a_crash_on_the_way_leaves_the_old_or_the_new(self):
        folder = self.up(3)
        self.fill(self.zk(folder))
        old = self.paths(folder)
        znodes = self.many()
        file = self.file(znodes)
        new = {"/"} | {z["path"] for z in znodes}
        for sign in (("saves", ".new-.import"), ("saves", ".import"), ("run", "reset"), ("data", "zoo3", "version-2", "log.sqlite.new")):
            process = self.start(folder, "import", file, "--replace", stderr=subprocess.PIPE, stdin=subprocess.DEVNULL)
            self.addCleanup(process.stderr.close)
            path = os.path.join(folder, *sign)
            while not os.path.exists(path) and process.poll() is None:
                pass # a sleep could miss this state
            with open(os.path.join(folder, "run", "supervisor.pid")) as f:
                os.kill(int(f.read()), signal.SIGKILL)
            said = process.communicate(timeout=DEADLINE)
            self.ok(folder, "up")
            got = self.paths(folder)
            # Without a supervisor, an import that has written the new state installs it on members that are down.
            self.assertIn(got, (old, new) if process.returncode else (new,), (sign, said))
            self.assertFalse(os.path.exists(os.path.join(folder, "run", "reset")))
            if got == new:
                self.ok(folder, "reset")
                self.fill(self.zk(folder))
                old = self.paths(folder)

    def test_an_election_meanwhile_is_no_time_to_replace(self):
        """The launcher's request to the supervisor comes too late: the epoch of the new state has already begun."""
        folder = self.up(3)
        self.ok(folder, "save", "s")
        self.zk(folder).create("/a", b"")
        pids = [s["pid"] for s in self.servers(folder).values()]
        here, epoch = os.getcwd(), self.status(folder)["epoch"]
        with socket.socket(socket.AF_UNIX) as s:
            s.settimeout(DEADLINE)
            os.chdir(folder) # the path of a socket has a maximal length
            try:
                s.connect("run/control.sock")
            finally:
                os.chdir(here)
            s.sendall(b'{"cmd":"reset","name":"s","epoch":%d,"unseen":true}\n' % epoch)
            with s.makefile() as lines:
                end = next(e for e in map(json.loads, lines) if "end" in e)
        self.assertEqual(end["exit"], 4, end)
        self.assertEqual([s["pid"] for s in self.servers(folder).values()], pids)

    def test_merge_leaves_what_is_as_it_should_be(self):
        """An ACL that a znode already has is not set again."""
        folder = self.up(1)
        self.ok(folder, "import", self.file([{"path": "/a"}]))
        zk = self.zk(folder)
        self.ok(folder, "import", self.file([{"path": "/a", "data": "2"}]), "--merge")
        self.assertEqual((zk.get("/a")[0], zk.exists("/a").aversion), (b"2", 0))
        self.ok(folder, "import", self.file([{"path": "/a", "acl": ["world:anyone:ra"]}]), "--merge")
        self.assertEqual(zk.exists("/a").aversion, 1)


    @harness.slow
    def test_nobody_waits_for_each_znode(self):
        """With one round trip per znode, this import would take minutes."""
        folder = self.up(3)
        self.ok(folder, "import", self.file(self.many(3000)))
        self.ok(folder, "slow", "all", "--delay", "20ms")
        znodes = [dict(z, data="new", acl=["world:anyone:cdrwa", "ip:10.0.0.1:r"]) for z in self.many(3000)]
        file = self.file(znodes)
        for mode, made, changed, removed in (("--merge", 0, 3000, 0), ("--replace", 3000, 0, 3000)):
            told = self.lines(folder, "import", file, mode)[0]
            self.assertEqual((told["created"], told["changed"], told["removed"]), (made, changed, removed))


class Files(Case):
    def test_a_file_above_the_limit_is_not_read(self):
        folder, path = self.up(1), self.file([])
        os.truncate(path, 3 << 30)
        process = self.start(folder, "import", path, stderr=subprocess.STDOUT)
        self.assertIn("2 GiB", process.stdout.read())
        _, status, used = os.wait4(process.pid, 0)
        self.assertEqual(os.WEXITSTATUS(status), 1)
        self.assertLess(used.ru_maxrss * (1 if sys.platform == "darwin" else 1024), 1 << 30)

    @harness.slow
    def test_as_people_save_them(self):
        folder = self.up(1)
        text = json.dumps(dict(GOOD, znodes=[{"path": "/\u00fc", "data": "\u20ac \U0001f600"}, {"path": "/b"}]), indent=1, ensure_ascii=False)
        crlf = text.replace("\n", "\r\n")
        forms = [text.encode(), crlf.encode(), b"\xef\xbb\xbf" + crlf.encode(), crlf.encode("utf-16"), text.encode("utf-16-le"),
                 b"\xfe\xff" + text.encode("utf-16-be"), text.encode("utf-16-be"), b"\n\n " + text.encode() + b"\n \r\n",
                 text.replace('"version": 1', '"version": "1"').encode(), text.replace('"version": 1', '"version": 1.0').encode()]
        path = os.path.join(self.folder, "saved.json")
        zk = self.zk(folder)
        for form in forms:
            with open(path, "wb") as f:
                f.write(form)
            self.assertEqual(self.lines(folder, "import", path, "--replace")[0]["created"], 2, form[:8])
            self.assertEqual(zk.get("/\u00fc")[0], "\u20ac \U0001f600".encode())
        wrong = [(text.encode("utf-8").replace("\u20ac".encode(), b"\x80"), r"saved\.json:\d+: .*0x80.*UTF-8"),
                 (text.encode("utf-16")[:-1], "UTF-16"), (b"\x1f\x8b\x08\0", "gunzip"), (b"", r"saved\.json"), (b"\xef\xbb\xbf", r"saved\.json"),
                 (text.encode() + b"}", r"saved\.json"),
                 (text.replace('"version": 1,', "").encode(), '"version": 1'), (text.encode()[:-3], r"saved\.json:\d+:\d+: "),
                 (text.replace('"version": 1', '"version": 1, "version": 1').encode(), r"saved\.json"),
                 (text.replace('"znodes": [', '"znodes": [,').encode(), r"saved\.json:\d+:\d+: ")]
        for content, pattern in wrong:
            with open(path, "wb") as f:
                f.write(content)
            self.assertRegex(self.refused(folder, "import", path, code=1), pattern)


class ByHand(Case):
    """Files and folders that people write by hand."""

    def write(self, text, name="h.json"):
        path = os.path.join(self.folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "wb") as f:
            f.write(text if isinstance(text, bytes) else text.encode())
        return path

    def data(self, folder):
        return {path: row[0] for path, row in self.everything(folder).items() if path != "/"}

    def test_an_object_of_paths_and_data(self):
        folder = self.up(1)
        text = """{
            "/app/config": "mode=fast\\n\u00fc",
            "/app/port": 8080, "/app/ratio": 2.50, "/app/big": 123456789012345678901234567890,
            "/app/on": true, "/app/none": null, "/app/empty": "",
            "/app/limits": {"cpu": [1, 2.0, "a b"], "{": "}\\"" },
            "/": "root"
        }"""
        want = {"/app": b"", "/app/config": "mode=fast\n\u00fc".encode(), "/app/port": b"8080", "/app/ratio": b"2.50",
                "/app/big": b"123456789012345678901234567890", "/app/on": b"true", "/app/none": None, "/app/empty": b"",
                "/app/limits": b'{"cpu":[1,2.0,"a b"],"{":"}\\""}'}
        crlf = text.replace("\n", "\r\n")
        for form in (text.encode(), crlf.encode(), b"\xef\xbb\xbf" + crlf.encode(), crlf.encode("utf-16")):
            told = self.lines(folder, "import", self.write(form), "--replace")[0]
            self.assertEqual((told["created"], told["changed"]), (9, 1), form[:8])
            self.assertEqual(self.data(folder), want)
        self.assertEqual(self.zk(folder).get("/")[0], b"root")

    def test_backups_of_other_programs(self):
        folder = self.up(1)
        entry = {"scheme": "world", "id": "anyone"}
        forms = (lambda data, perms: {"content": data, "acls": [{"perms": perms, "id": entry}]},
                 lambda data, perms: {"czxid": 1 << 40, "ephemeralOwner": 0, "data": data, "acls": [dict(entry, perms=perms)]})
        for form in forms:
            backup = {"/zookeeper": form("", 31), "/zookeeper/config": form("", 1), "/app": form(None, 31), "/app/a/bin": form("AAH/", 19)}
            self.ok(folder, "import", self.write(json.dumps(backup)), "--replace")
            self.assertEqual(self.data(folder), {"/app": None, "/app/a": b"", "/app/a/bin": b"\0\1\xff"})
            self.assertEqual([acl.perms for acl in self.zk(folder).get_acls("/app/a/bin")[0]], [19])
            self.ok(folder, "cli", "deleteall", "/app")
        server = os.path.join(self.folder, "server")
        os.makedirs(os.path.join(server, "version-2"))
        open(os.path.join(server, "version-2", "snapshot.0"), "w").close()
        for source, word in (({"/a": forms[0]("not base64!", 31)}, "zk-shell"), ({"/a": forms[1]("", 99)}, "zoocreeper"),
                             ({"/a": {"value": "x", "stat": {}}}, "format"), (server, "--apache")):
            status, _, err = self.pc(folder, "import", source if source == server else self.write(json.dumps(source)))
            self.assertTrue(status and word in err, err)
        self.assertEqual(self.data(folder), {})

    def test_a_list_of_znodes(self):
        folder = self.up(1)
        self.ok(folder, "import", self.write("""[{"path": "/a/b/c", "data": "text"}, {"data": {"x": 1.0}, "path": "/a/b/d"}, {"path": "/a"},
            {"path": "/n", "data": 5, "acl": ["world:anyone:r"]}, {"path": "/bin", "base64": "AAEC"}]"""))
        self.assertEqual(self.data(folder), {"/a": None, "/a/b": b"", "/a/b/c": b"text", "/a/b/d": b'{"x":1.0}', "/n": b"5",
                                             "/bin": b"\0\1\2"})
        self.assertEqual(self.zk(folder).get_acls("/n")[0], [make_acl("world", "anyone", read=True)])

    @harness.slow
    def test_missing_parents_are_created_and_others_stay(self):
        folder = self.up(3)
        zk = self.zk(folder)
        zk.create("/app", b"mine", acl=[make_acl("world", "anyone", all=True), make_acl("ip", "10.0.0.1", read=True)])
        before = zk.exists("/app")
        self.assertEqual(self.lines(folder, "import", self.write('{"/app/x/y": "1", "/b/c/d/e": "2"}'))[0]["created"], 6)
        stat = zk.exists("/app")
        self.assertEqual((zk.get("/app")[0], stat.mzxid, stat.aversion), (b"mine", before.mzxid, 0))
        self.assertEqual(self.lines(folder, "import", self.write('{"/app/x/z": "3"}'))[0]["created"], 1)
        self.assertIn("--merge", self.refused(folder, "import", self.write('{"/app/x/y": "4"}')))
        told = self.lines(folder, "import", self.write('{"/app/x/y": "4", "/app/x/new": "5"}'), "--merge")[0]
        self.assertEqual((told["created"], told["changed"]), (1, 1))
        # With more znodes than a transaction can replace, all servers get a new state.
        many = {"/d/e%d/n%d" % (i % 7, i): i for i in range(MANY)}
        self.assertEqual(self.lines(folder, "import", self.write(json.dumps(many)), "--replace")[0]["created"], MANY + 8)
        self.assertEqual(self.data(folder)["/d/e3/n3"], b"3")

    @harness.slow
    def test_the_missing_parents_have_a_limit(self):
        folder = self.up(1)
        for paths in ["/a" * 100000], ["/\u20ac" * 1000000], ["/p%d" % i + "/a" * 2000 for i in range(100)]:
            process = self.start(folder, "import", self.write(json.dumps([{"path": path} for path in paths])), stderr=subprocess.STDOUT)
            self.assertRegex(process.stdout.read(), r"^[^\n]{,300} 128 MiB .*\n$")
            _, status, used = os.wait4(process.pid, 0)
            self.assertEqual(os.WEXITSTATUS(status), 1)
            self.assertLess(used.ru_maxrss * (1 if sys.platform == "darwin" else 1024), 1 << 29)

        # A parent counts once. Other names can sort between a znode and its descendants.
        paths = ["/d" * 1000 + "/n%d/x" % i for i in range(200)] + ["/a/b/c", "/a/b-/c", "/a/b.", "/a/b0/c", "/a-/b", "/a/b/c/d/e"]
        parents = {path[:end] for path in paths for end in range(1, len(path)) if path[end] == "/"}
        result = self.lines(folder, "import", self.write(json.dumps(dict.fromkeys(paths))))[0]
        self.assertEqual(result["created"], len(parents | set(paths)))

    def test_a_folder_of_files(self):
        folder = self.up(1)
        top = os.path.join(self.folder, "etc")
        self.write("on\n", "etc/app/feature")
        self.write(b"\xff\0", "etc/app/key")
        self.write("", "etc/app/empty")
        self.write("left out", "etc/.git/config")
        self.write("outside", "outside")
        os.makedirs(os.path.join(top, "locks"))
        os.symlink(os.path.join(self.folder, "outside"), os.path.join(top, "linked"))
        want = {"/app": b"", "/app/feature": b"on\n", "/app/key": b"\xff\0", "/app/empty": b"", "/locks": b"", "/linked": b"outside"}
        self.assertEqual(self.lines(folder, "import", top + "/")[0]["created"], 6)
        self.assertEqual(self.data(folder), want)
        # Folders that exist as znodes are no conflict.
        os.unlink(os.path.join(top, "linked"))
        shutil.rmtree(os.path.join(top, "app"))
        self.write("2", "etc/app/second")
        self.assertEqual(self.lines(folder, "import", top)[0]["created"], 1)
        wrong = [(lambda: os.mkfifo(os.path.join(top, "pipe")), "pipe"),
                 (lambda: os.symlink("..", os.path.join(top, "app", "loop")), "loop"),
                 (lambda: os.symlink("nowhere", os.path.join(top, "broken")), "broken"),
                 (lambda: self.write("", b"etc/a\x01b".decode()), "a.*b"),
                 (lambda: self.write(b"x" * (17 << 20), "etc/large"), "large")]
        for make, name in wrong:
            make()
            self.assertRegex(self.refused(folder, "import", top, code=1), "etc/(app/)?%s" % name)
            path = next(p for p in (os.path.join(d, n) for d in (top, os.path.join(top, "app")) for n in os.listdir(d)) if re.search("/%s$" % name, p))
            os.unlink(path)
        self.write(b"x" * 1100000, "etc/app/long")
        self.assertRegex(self.refused(folder, "import", top, code=1), r"etc/app/long: .*jute\.maxbuffer")

    def test_what_is_wrong_is_named(self):
        folder = self.up(1)
        cases = [("{}", "h.json"), ('{"path": "/a", "data": "x"}', r"\[\{"), ("[]", "h.json"), ('{"app": "x"}', r"app.*'/'"), ('{"/a": 1, "b": 2}', "h.json: b: "),
                 ('{"/a": 1,}', r"h\.json:1:\d+: "), ('{"/a" 1}', r"h\.json:1:\d+: "), ('{"/a": 1, "/a": 2}', "/a"), ('{"/a//b": 1}', "/a//b"),
                 ('{"/a": 1} x', r"h\.json:1:\d+: "), ('{"/a": tru}', r"h\.json:1:\d+: "), ('[{"path": "/a"}, {"data": "x"}]', r"\[1\]"),
                 ('[{"path": "/a"}, {"path": "/a"}]', r"\[0\].*\[1\].*/a|\[1\].*\[0\].*/a"), ('["/a"]', r"\[0\]"),
                 ('[{"path": "/a", "dta": 1}]', r"\[0\].*dta"), ('{"/zookeeper/config": "x"}', "/zookeeper/config"), ('[{"path": "/a"}', r"h\.json:1:")]
        for text, pattern in cases:
            self.assertRegex(self.refused(folder, "import", self.write(text), code=1), pattern)
        self.assertEqual(self.data(folder), {})
        self.assertRegex(self.refused(folder, "import", self.write(json.dumps({"/long": "x" * 1100000})), code=1), r"/long: .*jute\.maxbuffer")


class Told(Case):
    @harness.slow
    def test_ctrl_c_says_what_was_done(self):
        folder = self.up(3)
        self.ok(folder, "slow", "all", "--delay", "30ms")
        znodes = self.many(60000)
        process = self.start(folder, "import", self.file(znodes), stderr=subprocess.PIPE, stdin=subprocess.DEVNULL)
        self.addCleanup(process.stderr.close)
        zk = self.zk(folder)
        wait_for("a part to be written", lambda: zk.exists("/d0"))
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=DEADLINE)
        self.assertEqual((process.returncode, out), (130, ""), err)
        # The created and the skipped znodes must add up to those in the file.
        created = next((int(a) for a in re.findall(r"\b\d+\b", err) for b in re.findall(r"\b\d+\b", err) if int(a) + int(b) == 60000), None)
        self.assertIsNotNone(created, err)
        self.ok(folder, "heal")
        zk.sync("/")
        self.assertEqual(len([r for r in self.lines(folder, "tree")[1:] if r["path"].startswith("/d")]), created)

    @harness.slow
    def test_a_lost_reply_has_an_unknown_result(self):
        folder = self.up(3)
        self.ok(folder, "slow", "all", "--delay", "30ms")
        jobs = [{"path": "/q", "stat": {"sequence": 70000}}] + [{"path": "/q/job-%010d" % n} for n in range(10000, 69999)]
        process = self.start(folder, "import", self.file(jobs), stderr=subprocess.PIPE, stdin=subprocess.DEVNULL)
        self.addCleanup(process.stderr.close)
        zk = self.zk(folder)
        wait_for("a part to be written", lambda: zk.exists("/q"))
        self.ok(folder, "kill", "leader")
        _, err = process.communicate(timeout=DEADLINE)
        counts = re.search(r"(\d+) operations is unknown, so up to (\d+) of the 60000 ", err)
        self.assertTrue(process.returncode == 1 and counts, err)

        self.ok(folder, "heal")
        zk = self.zk(folder)
        zk.sync("/")
        unknown, most = map(int, counts.groups())
        self.assertIn(59999 - zk.exists("/q").numChildren, range(most - unknown, most + 1), err)
        zk.create("/q/job-", sequence=True)

    def until(self, fd, pattern):
        """Reads the terminal until the pattern is found, and returns the output."""
        seen, end = b"", time.monotonic() + DEADLINE
        while not re.search(pattern, seen):
            self.assertGreater(end, time.monotonic(), seen)
            if select.select([fd], [], [], 0.2)[0]:
                seen += os.read(fd, 4096)
        return seen

    def test_what_takes_long_is_shown_on_a_terminal(self):
        folder = self.up(1)
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        process = self.start(folder, "import", "-", stderr=slave, stdin=subprocess.PIPE)
        os.close(slave)
        # The input is held back until the progress line appears.
        self.until(master, rb"\r\x1b\[K\d+ s  \S+ -")
        process.stdin.write(json.dumps(dict(GOOD, znodes=[{"path": "/a"}])))
        process.stdin.close()
        self.assertRegex(process.stdout.read(), r"\b1\b")
        self.assertEqual(process.wait(DEADLINE), 0)
        # Ctrl-C before the first change ends the import immediately.
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        process = self.start(folder, "import", "-", stderr=slave, stdin=subprocess.PIPE)
        self.addCleanup(process.stdin.close)
        os.close(slave)
        self.until(master, rb"\r\x1b\[K\d+ s  \S+ -")
        process.send_signal(signal.SIGINT)
        self.until(master, rb"\r\x1b\[Kpseudo-cluster: .*\r\n")
        self.assertEqual(process.wait(DEADLINE), 130)
        # Without a terminal there is no progress line.
        process = self.start(folder, "import", "-", "--merge", stderr=subprocess.PIPE, stdin=subprocess.PIPE)
        self.addCleanup(process.stderr.close)
        self.assertFalse(select.select([process.stderr], [], [], 1.5)[0])
        process.stdin.write(json.dumps(dict(GOOD, znodes=[{"path": "/a"}])))
        process.stdin.close()
        self.assertEqual((process.stderr.read(), process.wait(DEADLINE)), ("", 0))


    @harness.slow
    def test_an_export_that_is_interrupted_leaves_no_file(self):
        folder = self.up(1)
        self.ok(folder, "import", self.file(self.many(50000)))
        path = os.path.join(self.folder, "out.json")
        with open(path, "w") as f:
            f.write("former")
        process = self.start(folder, "export", path, stderr=subprocess.PIPE, stdin=subprocess.DEVNULL)
        self.addCleanup(process.stderr.close)
        drafts = os.path.join(self.folder, ".*.new")
        wait_for("it to write", lambda: glob.glob(drafts))
        process.send_signal(signal.SIGINT)
        _, err = process.communicate(timeout=DEADLINE)
        self.assertEqual(process.returncode, 130, err)
        self.assertEqual(glob.glob(drafts), [])
        with open(path) as f:
            self.assertEqual(f.read(), "former")


@harness.peers
class Mixed(Case):
    """Tests with an Apache member, whose data only a client can replace."""

    def test_replace_goes_by_the_client_and_keeps_what_there_was(self):
        self.need_apache()
        folder = self.cluster("mixed")
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.ok(folder, "import", self.file([{"path": "/old", "data": "o"}, {"path": "/old/er"}]))
        for znodes, removed in ([{"path": "/new"}], 2), (self.many(), 1):
            told = self.lines(folder, "import", self.file(znodes), "--replace")[0]
            self.assertEqual((told["created"], told["removed"]), (len(znodes), removed))
        former = os.path.join(folder, "run", "replaced.json")
        self.assertFalse(os.path.exists(former))
        want = set(self.everything(folder))
        self.assertEqual(len(want), MANY + 1)
        # An interrupted import leaves some changes, and prints the command that restores the previous data.
        self.ok(folder, "slow", "all", "--delay", "60ms")
        process = self.start(folder, "import", self.file(self.many(40000, "y"), "y.json"), "--replace", stderr=subprocess.PIPE,
                             stdin=subprocess.DEVNULL)
        self.addCleanup(process.stderr.close)
        zk = self.zk(folder)
        wait_for("a part to be done", lambda: not zk.exists("/d0/n%d" % (MANY - 20)))
        process.send_signal(signal.SIGINT)
        _, err = process.communicate(timeout=DEADLINE)
        self.assertEqual(process.returncode, 130, err)
        self.assertRegex(err, r"/run/replaced\.json.* import --replace ")
        self.ok(folder, "heal")
        self.ok(folder, "import", "--replace", former)
        self.assertEqual(set(self.everything(folder)), want)

    def test_the_backup_outlasts_writes_with_unknown_results(self):
        self.need_apache()
        folder = self.cluster("mixed")
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.ok(folder, "kill", "3")  # only zkserver can be killed during a write
        self.ok(folder, "import", self.file(self.many()))
        former = os.path.join(folder, "run", "replaced.json")
        want = {znode["path"] for znode in self.many()}

        # The user repeats the import, and then tries the restoration. Neither failure may replace the backup with a part of the znodes.
        new = self.file(self.many(3 * MANY, "y"), "y.json")
        for source, advised in (new, "replaced.json"), (new, "replaced.2.json"), (former, "replaced.json"):
            self.ok(folder, "kill", "leader", "--at", "quorum-acked")
            err = self.refused(folder, "import", "--replace", source, code=1)
            with open(former) as f:
                self.assertEqual({znode["path"] for znode in json.load(f)["znodes"]}, want)
            self.assertRegex(err, rf" 0 created, 0 changed, 0 removed.* unknown.* import --replace .*/run/{re.escape(advised)}")
            self.assertEqual((former in err, "incomplete" in err), (True, advised != "replaced.json"), err)
            self.ok(folder, "restart", "1,2")
            self.assertLess(self.lines(folder, "tree")[0]["znodes"], MANY)

        self.ok(folder, "import", "--replace", former)
        self.assertLessEqual(want, {row["path"] for row in self.lines(folder, "tree")[1:]})
        self.assertFalse(os.path.exists(former))
        self.ok(folder, "down", "--clean")
        self.assertFalse(os.path.exists(os.path.dirname(former)))


@harness.slow
class Logs(Case):
    """Imports an Apache dataDir from `export --apache`, which needs no Java."""

    def test_in_a_folder_of_their_own(self):
        folder = self.up(1)
        zk = self.zk(folder)
        zk.create("/early", b"")
        early = os.path.join(self.folder, "early")
        self.ok(folder, "export", "--apache", early)
        self.ok(folder, "save", "base")
        zk.create("/late", b"")
        zk.stop()
        whole = os.path.join(self.folder, "whole")
        self.ok(folder, "export", "--apache", whole)
        # An old snapshot is in dataDir, and all logs are in dataLogDir.
        data, logs = (os.path.join(self.folder, "apache", name) for name in ("data", "logs"))
        shutil.copytree(early, data)
        os.makedirs(os.path.join(logs, "version-2"))
        for name in os.listdir(os.path.join(data, "version-2")):
            if name.startswith("log."):
                os.unlink(os.path.join(data, "version-2", name))
        for name in os.listdir(os.path.join(whole, "version-2")):
            if name.startswith("log."):
                shutil.copy(os.path.join(whole, "version-2", name), os.path.join(logs, "version-2"))
        self.assertRegex(self.refused(folder, "import", "--apache", data, "--replace"),
                         r"0x[0-9a-f]+.*--logs.*--no-logs")
        self.assertNotEqual(self.pc(folder, "tree", "--server", data)[2], "")

        def paths():
            return set(self.everything(folder))
        self.ok(folder, "import", "--apache", data, "--replace", "--no-logs")
        self.assertEqual(paths(), {"/", "/early"})
        self.ok(folder, "import", "--apache", data, "--logs", logs, "--replace")
        self.assertEqual(paths(), {"/", "/early", "/late"})
        # The folders can also be given by a zoo.cfg.
        self.ok(folder, "reset", "base")
        os.mkdir(os.path.join(self.folder, "apache", "conf"))
        with open(os.path.join(self.folder, "apache", "conf", "zoo.cfg"), "w") as f:
            f.write("tickTime=2000\ndataDir=%s/\ndataLogDir=%s\nclientPort=2181\n" % (data, logs))
        self.ok(folder, "import", "--apache", data, "--replace")
        self.assertEqual(paths(), {"/", "/early", "/late"})
        self.assertIn("late", self.ok(folder, "tree", "--server", data))
        for args in (("--logs", logs, "x.json"), ("--no-logs", "x.json"), ("--apache", data, "--logs", logs, "--no-logs")):
            self.assertEqual(self.pc(folder, "import", *args)[0], 2)

    def test_the_first_snapshot_without_its_log(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/mine")
        data, logs = data_case.write_first_snapshot(os.path.join(self.folder, "young")), self.old_log("logs")
        for options in [], ["--logs", data]:
            self.assertRegex(self.refused(folder, "import", "--apache", data, "--replace", *options), "--logs.*--no-logs")
        self.assertEqual(set(self.everything(folder)), {"/", "/mine"})
        for command in ["tree"], ["export", "young.json"]:
            status, _, err = self.pc(folder, *command, "--server", data)
            self.assertEqual((status, data in err), (0, True), err)

        self.ok(folder, "import", "--apache", data, "--replace", "--logs", logs)
        self.assertEqual(set(self.everything(folder)), {"/", "/app", "/app/conf"})
        self.ok(folder, "import", "--apache", data, "--replace", "--no-logs")
        self.assertEqual(set(self.everything(folder)), {"/"})
        self.assertEqual(self.pc(folder, "tree", "--server", data_case.write_first_snapshot(logs))[::2], (0, ""))

    def old_log(self, name, *args):
        return data_case.write_old_log(os.path.join(self.folder, name), *args)

    def test_without_a_snapshot(self):
        folder = self.up(3)
        for name, first in (("standalone", 1), ("ensemble", 0x200000001)):
            old = self.old_log(name, first)
            self.assertEqual(self.lines(folder, "import", "--apache", old, "--replace")[0]["zxid"], hex(first + 3))
            got = self.everything(folder)
            self.assertEqual({path: row[0] for path, row in got.items() if path != "/"}, {"/app": b"one", "/app/conf": b"two"})
        # Logs that lack the beginning are refused.
        for old in (self.old_log("purged", 0x10000000a), self.old_log("lacking", 0x300000001, [(b"/gone/x", b"1")])):
            self.assertIn("version-2" if "lacking" in old else "snapshot", self.refused(folder, "import", "--apache", old, "--replace", code=1))

    def snappy(self, content):
        """Returns the stream that snappy-java writes, with blocks of literals."""
        out = b"\x82SNAPPY\0" + struct.pack(">ii", 1, 1)
        for at in range(0, len(content), 32768):
            piece, size = content[at:at + 32768], b""
            n = len(piece)
            while n > 127:
                size, n = size + bytes([n & 127 | 128]), n >> 7
            block = size + bytes([n]) + bytes([61 << 2]) + struct.pack("<H", len(piece) - 1) + piece
            out += struct.pack(">i", len(block)) + block
        return out

    def test_compressed_snapshots(self):
        folder = self.up(1)
        zk = self.zk(folder)
        self.fill(zk)
        zk.create("/long", b"0123456789abcdef" * 9000)
        want = self.everything(folder)
        plain = os.path.join(self.folder, "plain")
        self.ok(folder, "export", "--apache", plain)
        name = next(n for n in os.listdir(os.path.join(plain, "version-2")) if n.startswith("snapshot."))
        with open(os.path.join(plain, "version-2", name), "rb") as f:
            content = f.read()
        half = len(content) // 2
        forms = [("gz", gzip.compress(content)), ("gz", gzip.compress(content[:half]) + gzip.compress(content[half:])), ("snappy", self.snappy(content))]
        for i, (ending, packed) in enumerate(forms):
            data = os.path.join(self.folder, "packed%d" % i)
            shutil.copytree(plain, data)
            path = os.path.join(data, "version-2", name)
            os.unlink(path)
            with open(path + "." + ending, "wb") as f:
                f.write(packed)
            status, out, err = self.pc(folder, "import", "--apache", data, "--replace")
            if status == 1 and "libsnappy" in err and ending == "snappy":
                continue  # this machine lacks the library, and the message says so
            self.assertEqual(status, 0, out + err)
            self.assertEqual(self.everything(folder), want)
            # A damaged file is reported, and the import stops.
            with open(path + "." + ending, "wb") as f:
                f.write(packed[:len(packed) // 2])
            self.assertIn(name, self.refused(folder, "import", "--apache", data, "--replace", code=1))
