"""Exports random trees with queues, imports them, and compares the counters of all parents."""

import json
import os
import random
import re

import data_case
import harness
import jvm
import mixed
import wire
from kazoo.client import KazooClient
from kazoo.security import make_acl

MARKS_PRESENT = 0x70636E74  # lib/wire/counter_mark.h


def counters(zk: KazooClient, path: str = "/") -> dict[str, int]:
    """Returns the next sequence number of each znode."""
    found: dict[str, int] = {}
    paths = [path]
    while paths:
        replies = [(p, zk.get_children_async(p, include_data=True)) for p in paths if p != "/zookeeper"]
        paths = []
        for parent, reply in replies:
            names, stat = reply.get(timeout=60)
            found[parent] = (stat.cversion + stat.numChildren) % 2**32 // 2
            paths += [f"{parent.rstrip('/')}/{name}" for name in names]
    return found


class Counters(data_case.Case):
    def fill_parent(self, zk: KazooClient, rnd: random.Random, parent: str, n: int) -> list[str]:
        """Creates sequential and named children in random order, and deletes some or all. Returns the persistent rest."""
        creation = zk.transaction()
        ephemeral = [rnd.random() < 0.1 for _ in range(n)]
        for i in range(n):
            is_sequential = rnd.random() < 0.6
            name = rnd.choice("amz") + ("-" if is_sequential else f"{i}x")
            creation.create(f"{parent}/{name}", sequence=is_sequential, ephemeral=ephemeral[i])
        paths = [path for path, is_ephemeral in zip(creation.commit(), ephemeral, strict=True) if not is_ephemeral]

        share = rnd.choice((0, 0.3, 1) if n < 100 else (0, 0.1))
        deleted = {path for path in paths if rnd.random() < share}
        deletion = zk.transaction()
        for path in sorted(deleted):
            deletion.delete(path)
        deletion.commit()
        return [path for path in paths if path not in deleted]

    def export_random(self, seed: int) -> tuple[str, dict[str, int]]:
        """Returns the export of a random tree, and the counters of its persistent znodes."""
        rnd, source = random.Random(seed), self.up(1, f"source{seed}")
        file = os.path.join(self.folder, f"{seed}.json")
        starts = {f"/t{seed}-{i}": rnd.choice((0, rnd.randrange(2**20), rnd.randrange(2**30, 2**31 - 2000))) for i in range(5)}
        with open(file, "w") as f:
            json.dump([{"path": path, "stat": {"sequence": start}} for path, start in starts.items()], f)
        self.ok(source, "import", "--versions", file)

        # The children of the first parent need more than one multi.
        zk = self.zk(source)
        for i, parent in enumerate([*starts, ""]):
            children = self.fill_parent(zk, rnd, parent, rnd.randrange(12) if i else 700)
            for child in rnd.sample(children, min(2, len(children))):
                self.fill_parent(zk, rnd, child, rnd.randrange(6))
        self.ok(source, "export", file)
        zk.stop()
        zk = self.zk(source)
        expected = counters(zk)
        zk.stop()
        self.ok(source, "down")
        return file, expected

    def check_import(self, target: str, seed: int, *options: str, has_new_root: bool = True) -> None:
        file, expected = self.export_random(seed)
        self.assertNotIn("lower_counters", self.lines(target, "import", file, *options)[0], f"seed {seed}")
        zk = self.zk(target)
        zk.sync("/")
        found = counters(zk)
        zk.stop()
        if not has_new_root:
            self.assertGreaterEqual(found.pop("/"), expected.pop("/"), f"seed {seed}")
        self.assertEqual(found, expected, f"seed {seed}")

    def test_a_random_tree(self) -> None:
        self.check_import(self.up(1), 0)

    def check_failure(self, target: str, seed: int, *options: str) -> set[str]:
        """Lets one multi fail. Returns the parents that the message names, which must be those with a low counter."""
        file, _ = self.export_random(seed)
        with open(file) as f:
            export = json.load(f)
        rnd = random.Random(seed)

        # Both queues fill several multis. The highest number of /mixed precedes other names, which must not raise its counter.
        jobs = [f"j-{number:010d}" for number in range(1200)]
        for queue, names in ("/jobs", jobs), ("/mixed", ["a-0000001200", *jobs[1:]]):
            export["znodes"] += [{"path": queue, "stat": {"sequence": 1201}}, *({"path": f"{queue}/{name}"} for name in names)]
        paths = sorted(row["path"] for row in export["znodes"])
        queue, reach = (("/jobs", 1000), ("/mixed", 50))[seed % 2]
        closed = rnd.choice([path for path in paths if path.startswith(queue + "/")][:reach]) + "x"
        export["znodes"].append({"path": closed + "/forbidden"})
        with open(file, "w") as f:
            json.dump(export, f)

        zk = self.zk(target)
        for parent in "/jobs", "/mixed":
            zk.create(parent)
        zk.create(closed, acl=[make_acl("world", "anyone", read=True, admin=True)])
        message = " ".join(self.refused(target, "import", "--merge", file, *options, code=1).split())
        named = set(message.partition("is too low below ")[2].split(", ")) - {""}
        self.assertEqual("--merge" in message, bool(named), message)

        def low_parents() -> set[str]:
            zk.sync("/")
            found = counters(zk)
            numbered = [re.fullmatch(r"(.*)/[^/]*(\d{10})", path) for path in found]
            return {m[1] or "/" for m in numbered if m and int(m[2]) >= found[m[1] or "/"]}

        self.assertEqual(low_parents(), named, f"seed {seed}: {message}")
        self.assertNotIn("/jobs", named)
        queues = {os.path.dirname(path) for path in paths if path[-10:].isdigit()}
        for parent in sorted(queues - named):
            if zk.exists(parent):
                for prefix in "ajmz":
                    zk.delete(zk.create(f"{parent.rstrip('/')}/{prefix}-", sequence=True))

        zk.set_acls(closed, [make_acl("world", "anyone", all=True)])
        self.ok(target, "import", "--merge", file)
        self.assertEqual(low_parents(), set(), f"seed {seed}")
        zk.stop()
        return named

    @harness.slow
    def test_a_random_multi_fails(self) -> None:
        named: set[str] = set()
        for seed in range(10, 14):
            target = self.up(1, f"target{seed}")
            named |= self.check_failure(target, seed, *(["--versions"] if seed >= 12 else []))
            self.ok(target, "down")
        self.assertIn("/mixed", named)

    @harness.slow
    def test_random_trees_in_each_mode(self) -> None:
        for seed in range(1, 4):
            target = self.up(3 if seed == 1 else 1, f"target{seed}")
            self.check_import(target, seed, *((), ("--merge",), ("--replace",))[seed % 3])
            self.ok(target, "down")

    @harness.slow
    def test_followers_of_apache(self) -> None:
        self.need_apache()
        target = self.cluster()
        self.ok(target, "up", "3", "--engine", "apache:2", "--weights", "1,0,0")
        self.assertEqual(self.leader(target)["name"], "zoo1")

        self.check_import(target, 7)
        for seed in 8, 9:
            self.check_import(target, seed, "--replace", has_new_root=False)

        # The import connects to any member, so each must forward the marks.
        for name, row in self.servers(target).items():
            with wire.Conn(self.address(row)) as conn:
                conn.connect(timeout=30000)
                conn.create("/" + name)
                marked = wire.i(wire.CREATE) + wire.b(False) + wire.i(77) + wire.create(f"/{name}/child")
                conn.ok(wire.MULTI, marked + wire.i(-1) + wire.b(True) + wire.i(MARKS_PRESENT))
                conn.close_session()
            zk = self.zk(target)
            zk.sync("/")
            self.assertEqual(counters(zk, "/" + name)["/" + name], 77)

        trees = [mixed.read_all(self.address(row)) for row in self.servers(target).values()]
        self.assertEqual(trees[1:], trees[:-1])
        for name, row in self.servers(target).items():
            report = jvm.four_letter_word(self.address(row)[1], b"mntr")
            self.assertEqual(re.findall(r"^zk_digest_mismatches_count\t(\d+)$", report, re.MULTILINE), ["0"], name)
