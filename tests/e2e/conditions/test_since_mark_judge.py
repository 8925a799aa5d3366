"""The clients judge `always` and `writes-without-lock`.

Each seed sends random writes, while servers are killed, lose their data and take snapshots. A second implementation computes the verdicts
from the replies of the clients, and never reads a log. SEEDS=200 FIRST_SEED=1000 tests/run test_since_mark_judge runs more of them.
"""
import collections
import json
import os
import random

import harness
import launcher_case
import wire

STEPS, CLIENTS = 90, 3
PROVIDERS = ["/providers/a", "/providers/b", "/providers/c"]

Znode = collections.namedtuple("Znode", "data owner")
# The tree after a transaction. zxid is None after an expiry, which has no reply.
State = collections.namedtuple("State", "zxid tree is_unlocked_write")


def children(tree, parent):
    return sorted(path for path in tree if path.rpartition("/")[0] == parent)


def lock_owner(tree):
    """Returns the first contender and its session."""
    first = min(children(tree, "/lock"), default=None)
    return first, first and tree[first].owner


def encode(op):
    kind, path, *rest = op
    if kind == wire.CREATE:
        return kind, wire.create(path, *rest)
    return kind, wire.set_data(path, *rest) if kind == wire.SET else wire.versioned(path)


class Run:
    def __init__(self, case, seed):
        self.case, self.random = case, random.Random(seed)
        self.at = case.cluster(f"seed{seed}")
        self.pc("up", "3", "--fast", "--set", "snapCount=16")
        self.addresses = [("127.0.0.1", int(s["client"].rpartition(":")[2])) for s in case.status(self.at)["servers"]]
        self.clients = [self.connect() for _ in range(CLIENTS)]
        self.states = [State(None, {}, False)]
        self.marks = {}
        self.verdicts = collections.Counter()
        for path in "/providers", "/lock", "/done", "/orders", "/config":
            self.write(self.clients[0], [(wire.CREATE, path, b"x", wire.PERSISTENT)])

    def pc(self, *words):
        return self.case.ok(self.at, *words)

    def connect(self, former=None):
        client = self.case.conn(self.random.choice(self.addresses), connect=False)
        if former:
            former.drop()
            self.case.assertEqual(client.resume(former.session).id, former.session.id)
        else:
            client.connect(timeout=40000)
        return client

    @property
    def tree(self):
        return self.states[-1].tree

    # The model.

    def commit(self, session, zxid, ops, created):
        """Applies a successful request. created: the paths in its reply."""
        tree, created = dict(self.tree), iter(created)
        for kind, path, *rest in ops:
            if kind == wire.CREATE:
                tree[next(created)] = Znode(rest[0], session if rest[1] & wire.EPHEMERAL else None)
            elif kind == wire.SET:
                tree[path] = tree[path]._replace(data=rest[0])
            elif kind == wire.DELETE:
                del tree[path]

        writes = any(kind != wire.CHECK and path.split("/")[1] == "orders" for kind, path, *_ in ops)
        held, owner = lock_owner(self.tree)
        is_right = session in (owner, lock_owner(tree)[1]) or (wire.CHECK, held) in ops
        self.states.append(State(zxid, tree, writes and not is_right))

    def write(self, client, ops):
        if len(ops) == 1:
            reply = client.call(*encode(ops[0]))
            has_failed = reply.err != 0
            created = [wire.Reader(reply.body).str()] if ops[0][0] == wire.CREATE and not has_failed else []
        else:
            reply = client.ok(wire.MULTI, wire.multi(*map(encode, ops)))
            results = wire.read_multi(reply.body)
            has_failed = any(kind == -1 for kind, _, _ in results)
            created = [path for kind, _, path in results if kind == wire.CREATE]
        if not has_failed:
            self.commit(client.session.id, reply.zxid, ops, created)

    # The steps.

    def data_operation(self):
        provider, data = self.random.choice(PROVIDERS), self.random.choice([b"x", b"x", b"y"])
        mode = self.random.choice([wire.PERSISTENT, wire.EPHEMERAL])
        return self.random.choice([
            (wire.CREATE, provider, b"", mode), (wire.CREATE, provider, b"", mode), (wire.DELETE, provider),
            (wire.CREATE, provider + "/deeper", b"", mode), (wire.DELETE, provider + "/deeper"),
            (wire.SET, "/config", data), (wire.SET, "/orders", data), (wire.SET, "/orders", data),
            (wire.CREATE, "/orders/1", b"", mode), (wire.DELETE, "/orders/1"), (wire.CREATE, "/orders-old", b"", mode)])

    def lock_operation(self):
        contender = self.random.choice(children(self.tree, "/lock") or ["/lock/none"])
        contend = (wire.CREATE, "/lock/c-", b"", wire.EPHEMERAL_SEQUENTIAL)
        return self.random.choices([contend, (wire.DELETE, contender), (wire.CHECK, contender)], [2, 1, 2])[0]

    def send_request(self):
        ops = [self.data_operation()]
        if self.random.random() < 0.5:
            ops.insert(self.random.randrange(2), self.random.choice([self.data_operation, self.lock_operation, self.lock_operation])())
        self.write(self.random.choice(self.clients), ops)

    def send_with_lock(self):
        ops = [self.lock_operation(), (wire.SET, "/orders", b"x")]
        self.random.shuffle(ops)
        self.write(self.random.choice(self.clients), ops)

    def end_session(self):
        client = self.clients.pop(self.random.randrange(CLIENTS))
        zxid = None
        if self.random.random() < 0.5:
            zxid = client.close_session().zxid
        else:
            self.pc("expire", hex(client.session.id))
        self.states.append(State(zxid, {path: znode for path, znode in self.tree.items() if znode.owner != client.session.id}, False))
        self.clients.append(self.connect())

    def inject_fault(self):
        """A write is on its way when the leader is killed. Its znode below /done shows the client whether it was committed."""
        client, done = self.random.choice(self.clients), f"/done/{len(self.states)}-{self.random.getrandbits(32)}"
        ops = [self.data_operation(), (wire.CREATE, done, b"", wire.PERSISTENT)]
        fault = self.random.choice([["kill", "leader"], ["kill", "leader", "--power-loss"], ["kill", "all"], ["lose-data", "1"]])
        if fault[0] == "kill":
            if self.random.random() < 0.5:
                self.pc("pause", "followers")
            client.send(wire.MULTI, wire.multi(*map(encode, ops)))
        self.pc(*fault, *["--no-wait"] * (fault[0] == "kill"))
        self.pc("heal")
        self.pc("wait", "serving")

        self.clients = [self.connect(former) for former in self.clients]
        self.clients[0].sync()
        stat = self.clients[0].exists(done)
        if stat:
            self.commit(client.session.id, stat.czxid, ops, [path for kind, path, *_ in ops if kind == wire.CREATE])

    def set_mark(self):
        name = f"m{len(self.marks)}"
        self.pc("sessions", "--mark", name)
        self.marks[name] = len(self.states) - 1

    # The verdicts.

    def check(self, words, holds):
        """Returns the field `violation`, and the whole result. Returns None twice if each server has received a snapshot."""
        status, out, _ = self.case.pc(self.at, "--json", "assert", *map(str, words))
        result = json.loads(out)
        if result.get("unknown", "").count("snapshot transfer") == 3:
            self.verdicts["unknown"] += 1
            return None, None
        self.case.assertEqual((status, result["holds"], "unknown" in result), (int(not holds), holds, False), result)
        self.verdicts[words[0], holds] += 1
        return result.get("violation"), result

    def check_always(self, mark, words, is_true):
        states = self.states[self.marks[mark]:]
        truths = [is_true(state.tree) for state in states]
        found, result = self.check(["always", *words, f"since:{mark}"], all(truths))
        if not found:
            return

        first = truths.index(False)
        if first == 0 or states[first].zxid:
            self.case.assertEqual(found["zxid"], hex(states[first].zxid) if first else None, result)
        until = next((state for state, truth in zip(states[first:], truths[first:], strict=False) if truth), None)
        if not until or until.zxid:
            self.case.assertEqual(found["until"], until and hex(until.zxid), result)

    def check_number(self, mark, words, number):
        """Tries the limits that just hold, and those that just fail."""
        numbers = [number(state.tree) for state in self.states[self.marks[mark]:]]
        least, most = min(numbers) + self.random.randrange(2), max(numbers) + self.random.randrange(2)
        self.check_always(mark, [*words, ">=", least], lambda tree: number(tree) >= least)
        self.check_always(mark, [*words, "<", most], lambda tree: number(tree) < most)

    def judge(self, mark):
        provider = self.random.choice(PROVIDERS)
        self.check_number(mark, ["children", "/providers"], lambda tree: len(children(tree, "/providers")))
        self.check_number(mark, ["ephemerals", "/providers"], lambda tree: sum(bool(z.owner) for p, z in tree.items() if p.startswith("/providers/")))
        self.check_always(mark, ["znode", provider], lambda tree: provider in tree)
        self.check_always(mark, ["znode", "/config", "=", "x"], lambda tree: tree["/config"].data == b"x")

        unlocked = [at for at in range(self.marks[mark] + 1, len(self.states)) if self.states[at].is_unlocked_write]
        words = ["writes-without-lock", "/orders", "lock:/lock", f"since:{mark}", "="]
        self.check([*words, len(unlocked)], True)
        found, result = self.check([*words, 0], not unlocked)
        if found:
            held, owner = lock_owner(self.states[unlocked[0] - 1].tree)
            self.case.assertEqual((result["count"], found["zxid"]), (len(unlocked), hex(self.states[unlocked[0]].zxid)), result)
            if "multi" not in found["operation"]:
                self.case.assertEqual((found["owner_znode"], found["owner"]), (held, owner and hex(owner)), result)

    def play(self):
        self.set_mark()
        for step in range(STEPS):
            self.random.choices([self.send_request, self.send_with_lock, self.end_session, self.inject_fault], [68, 23, 4, 5])[0]()
            if step in (STEPS // 2, STEPS - 12, STEPS - 3):
                self.set_mark()
        for mark in self.marks:
            self.judge(mark)
        self.pc("down")
        return self.verdicts


class Judge(launcher_case.Case):
    @harness.slow
    def test_the_clients_give_the_same_verdicts(self):
        first, verdicts = int(os.environ.get("FIRST_SEED", 1)), collections.Counter()
        for seed in range(first, first + int(os.environ.get("SEEDS", 4))):
            with self.subTest(seed=seed):
                verdicts += Run(self, seed).play()

        print("#", dict(verdicts))
        self.assertLess(verdicts.pop("unknown", 0), sum(verdicts.values()))
        self.assertEqual(len(verdicts), 4, "each condition must have held and failed")
