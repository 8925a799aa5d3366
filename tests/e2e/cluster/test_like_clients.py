"""Tests what the clients of a twin see: the lines of /zookeeper/config, and the ACLs that the original has masked."""
import json
import os
import re

import harness
import like_case
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

COUNT_PATH_AND_REMEDY = r"\b2 ACLs.* /config\b.*--auth"


def port_rows(like):
    """Returns for each difference in /zookeeper/config whether the twin lists client ports."""
    return [row["twin"] is not None for row in like["changes"] if "/zookeeper/config" in row["reason"]]


class ClientPorts(like_case.Case):
    def original(self, ends, more=""):
        lines = "".join("server.%d=zk%d:2888:3888%s\n" % (sid, sid, end) for sid, end in ends.items())
        return self.write("zoo.cfg", "tickTime=2000\ninitLimit=5\nsyncLimit=2\ndataDir=/data\nclientPort=2181\n" + more + lines)

    def listed_ports(self):
        """Returns the ids whose lines have a client port, after checking each port."""
        status = self.status(self.twin_folder)
        config = self.kazoo(status["connect"]).get("/zookeeper/config")[0].decode()
        ports = {int(sid): port for sid, port in re.findall(r"(?m)^server\.(\d+)=.*;.*:(\d+)$", config)}
        self.assertEqual(ports, {s["id"]: s["client"].rpartition(":")[2] for s in status["servers"] if s["id"] in ports})
        return sorted(ports)

    def test_each_line_keeps_its_form(self):
        self.twin(self.original({300: ";0.0.0.0:2181", 100: ";2181", 200: ""}))
        self.assertEqual(self.listed_ports(), [1, 3])

    @harness.slow
    def test_the_ports_stay_after_changes(self):
        self.twin(self.original(dict.fromkeys((1, 2, 3), ";2181")))
        self.ok(self.twin_folder, "down")
        self.ok(self.twin_folder, "up")
        self.assertEqual(self.listed_ports(), [1, 2, 3])
        self.ok(self.twin_folder, "add")
        self.assertEqual(self.listed_ports(), [1, 2, 3, 4])

    def test_differences(self):
        def rows(conf, *options):
            return port_rows(self.objects(self.cluster(), "up", "--dry-run", "--like", conf, *options)[0]["like"])

        conf = self.original(dict.fromkeys((1, 2, 3), ";2181"))
        self.assertEqual(rows(conf), [])
        for options in ["--listen", "127.0.0.1"], ["--hostnames"], ["--tls=required"]:
            self.assertEqual(rows(conf, *options), [False])
        plain = dict.fromkeys((1, 2, 3), "")
        self.assertEqual(rows(self.original(plain), "--listen", "127.0.0.1"), [])
        self.assertEqual(rows(self.original(plain, "reconfigEnabled=true\n")), [True])

    @harness.slow
    def test_apache(self):
        self.need_apache()
        self.assertEqual(port_rows(self.twin(self.original(dict.fromkeys((1, 2, 3), ";2181")), "--engine", "apache:1")["like"]), [False])
        self.assertEqual(self.listed_ports(), [])


@harness.slow
class MaskedAcls(like_case.Case):
    OWNED = [make_acl("world", "anyone", read=True), make_digest_acl("app", "secret", all=True)]

    def setUp(self):
        super().setUp()
        self.connect = self.status(self.up(1, "original"))["connect"]
        zk = self.kazoo(self.connect, auth_data=[("digest", "app:secret")])
        for path in "/config", "/config/child":
            zk.create(path, b"v", acl=self.OWNED)
        zk.create("/frozen", acl=self.OWNED[:1])
        zk.create("/mine", acl=self.OWNED, ephemeral=True)

    def check_opened(self, status):
        self.assertEqual(status["like"]["data"]["masked_acls"], 2)
        self.assert_differs(status["like"], "2 masked ACLs", "world:anyone:cdrwa")
        zk = self.kazoo(status["connect"])
        self.assertEqual((zk.get("/config/child")[0], zk.get_acls("/config")[0]), (b"v", OPEN_ACL_UNSAFE))
        self.assertEqual(zk.get_acls("/frozen")[0], self.OWNED[:1])

    def test_a_twin(self):
        options = ["--data", "--admin-port", "1"]
        self.check_opened(self.twin(self.connect, *options))
        self.assertRegex(" ".join(self.ok(self.cluster("text"), "up", "--like", self.connect, *options).split()), COUNT_PATH_AND_REMEDY)

        status = self.twin(self.connect, *options, "--auth", "digest:app:secret", name="owner")
        self.assertEqual(status["like"]["data"]["masked_acls"], 0)
        self.assertEqual(self.kazoo(status["connect"], auth_data=[("digest", "app:secret")]).get_acls("/config")[0], self.OWNED)

    def test_an_export(self):
        attached = self.cluster("attached")
        self.ok(attached, "attach", self.connect)
        _, out, err = self.pc(attached, "export", "-")
        self.assertEqual([row["path"] for row in json.loads(out)["znodes"]], ["/config", "/config/child", "/frozen"])
        self.assertRegex(err, COUNT_PATH_AND_REMEDY)
        for expected, args in (0, ["/frozen"]), (0, ["--auth", "digest:app:secret"]), (2, []):
            self.assertEqual(self.objects(attached, "export", "all.json", *args)[0]["masked_acls"], expected)

        _, _, err = self.pc(self.up(1, "copy"), "import", "all.json")
        self.assertRegex(err, COUNT_PATH_AND_REMEDY)
        self.assertNotIn("warning", err)  # a fixture would fail a test that has warnings as errors
        conf = self.write("zoo.cfg", "dataDir=/data\nclientPort=2181\n")
        self.check_opened(self.twin(conf, "--data-from", os.path.join(self.folder, "all.json")))
