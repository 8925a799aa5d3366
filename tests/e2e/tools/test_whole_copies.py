"""Tests that a copy is whole, contains only committed writes, and is as closed as its source."""

import json
import os
import pathlib

import data_case
import harness
from ensemble import wait_for
from kazoo.exceptions import NoAuthError
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

JOE = [make_digest_acl("joe", "secret", all=True)]


class Case(data_case.Case):
    def file(self, content: object) -> str:
        path = pathlib.Path(self.folder, "znodes.json")
        path.write_text(json.dumps(content))
        return str(path)


class Merge(Case):
    def test_only_stated_fields_change(self) -> None:
        folder = self.up(1)
        zk = self.zk(folder, auth_data=[("digest", "joe:secret")])
        zk.create("/db", b"old", acl=JOE)
        files = pathlib.Path(self.folder, "files")
        files.mkdir()
        (files / "db").write_text("folder")
        exported = {"format": "pseudo-cluster znodes", "version": 1, "znodes": [{"path": "/db", "base64": "AA=="}]}

        for content, changed, data, acl in (
            ({"/db": "object"}, 1, b"object", JOE),
            ([{"path": "/db", "data": "list"}], 1, b"list", JOE),
            (exported, 1, b"\0", JOE),
            ({"/db": {"content": "eA==", "acls": []}}, 1, b"x", JOE),
            (None, 1, b"folder", JOE),
            ([{"path": "/db"}, {"path": "/db/child"}], 0, b"folder", JOE),
            ([{"path": "/db", "acl": ["world:anyone:cdrwa"]}], 1, b"folder", OPEN_ACL_UNSAFE),
            ([{"path": "/db", "data": None}], 1, None, OPEN_ACL_UNSAFE),
        ):
            source = self.file(content) if content else str(files)
            result = self.lines(folder, "import", "--merge", "--auth", "digest:joe:secret", source)[0]
            self.assertEqual((result["changed"], zk.get("/db")[0], zk.get_acls("/db")[0]), (changed, data, acl), content)

    def test_the_root_keeps_its_acl_without_merge(self) -> None:
        folder = self.up(1)
        zk = self.zk(folder, auth_data=[("digest", "joe:secret")])
        zk.set_acls("/", JOE)
        self.ok(folder, "import", "--auth", "digest:joe:secret", self.file({"/": "text"}))
        self.assertEqual((zk.get("/")[0], zk.get_acls("/")[0]), (b"text", JOE))


class Twins(Case):
    def twin(self, name: str, *options: str) -> tuple[str, dict[str, int]]:
        conf = pathlib.Path(self.folder, "zoo.cfg")
        conf.write_text("dataDir=/data\nclientPort=2181\n")
        file = self.file([
            {"path": "/public", "acl": ["world:anyone:r", "digest:admin:x:cdrwa"]},
            {"path": "/db", "data": "password", "acl": ["digest:admin:x:wa", "world:anyone:c", "digest:reader:x:r"]},
            {"path": "/sasl", "acl": ["sasl:joe:r"]},
        ])
        folder = self.cluster(name)
        return folder, self.objects(folder, "up", "--like", str(conf), "--data-from", file, *options)[0]["like"]["data"]

    def test_the_world_gains_nothing(self) -> None:
        folder, data = self.twin("nobody")
        self.assertEqual((data["masked_acls"], data["closed_acls"]), (2, 1))
        zk = self.zk(folder)
        self.assertEqual(zk.get_acls("/public")[0], OPEN_ACL_UNSAFE)
        for path in "/db", "/sasl":
            self.assertRaises(NoAuthError, zk.get, path)

    def test_the_identities_of_auth_get_the_masked_permissions(self) -> None:
        folder, _ = self.twin("two", "--auth", "digest:reader:r", "--auth", "digest:other:o")
        self.assertRaises(NoAuthError, self.zk(folder).get, "/db")
        granted = [make_digest_acl(user, user[0], read=True, write=True, admin=True) for user in ("reader", "other")]
        acl = self.zk(folder, auth_data=[("digest", "reader:r")]).get_acls("/db")[0]
        self.assertEqual(acl, [make_acl("world", "anyone", create=True), *granted])

    def test_another_hash_function(self) -> None:
        folder, _ = self.twin("sha256", "--auth", "digest:reader:r", "--set", "zookeeper.DigestAuthenticationProvider.digestAlg=SHA-256")
        self.assertEqual(self.zk(folder, auth_data=[("digest", "reader:r")]).get("/db")[0], b"password")


class Exports(Case):
    def test_a_pipe_reports_its_gaps(self) -> None:
        folder, attached = self.up(1), self.cluster("attached")
        self.ok(folder, "import", self.file([{"path": "/open", "stat": {"sequence": 2000000000}}]))
        zk = self.zk(folder)
        zk.create("/hidden", acl=JOE)
        self.assertEqual(self.pc(folder, "export", "-")[2], "")

        self.ok(attached, "attach", self.status(folder)["connect"])
        for options in [], ["--json"]:
            code, out, err = self.pc(attached, "export", "-", *options)
            self.assertEqual((code, [row["path"] for row in json.loads(out)["znodes"]]), (0, ["/open"]))
            self.assertEqual(json.loads(out)["znodes"][0]["stat"]["cversion"], 2 * 2000000000 - 2**32)
            self.assertRegex(err, r"; 1 .*ACL.*--auth")

        zk.create("/mine", ephemeral=True)
        self.assertIn("--ephemerals", self.pc(folder, "export", "-")[2])

    def paths(self, folder: str, *options: str) -> list[str]:
        return [row["path"] for row in json.loads(self.ok(folder, "export", "-", *options))["znodes"]]

    @harness.slow
    def test_a_write_without_a_quorum_is_left_out(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "3", "--set", "syncLimit=100")
        leader = self.leader(folder)
        zk = self.kazoo(leader["client"], timeout=40.0)
        zk.create("/acknowledged")
        self.ok(folder, "isolate", leader["name"], "--no-wait")
        zk.create_async("/unconfirmed")
        wait_for("the write in the leader's log", lambda: "/unconfirmed" in self.paths(folder, "--server", leader["name"]))

        self.assertEqual(self.paths(folder), ["/acknowledged"])
        self.ok(folder, "save", "base")
        self.ok(folder, "export", "--apache", "apache")
        for copy in os.path.join(folder, "saves", "base"), os.path.join(self.folder, "apache"):
            self.assertEqual(self.paths(folder, "--server", copy), ["/acknowledged"])

        # The next start of a stopped ensemble can commit that write.
        self.ok(folder, "kill", "all")
        self.assertEqual(sorted(self.paths(folder)), ["/acknowledged", "/unconfirmed"])
