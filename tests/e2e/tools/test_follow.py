"""Tests `follow`: the steps and times of own requests, of those of other clients, and of writes that a failure interrupts."""
import json
import subprocess

import harness
import launcher_case
from ensemble import DEADLINE, program, wait_for

BROADCAST = ["propose", "log", "ack", "quorum", "commit"]
RECOVERY = ["lost", "elect", "recover"]


def names(way):
    """Returns the names of the steps. A busy leader adds the step `queue`."""
    return [step["step"] for step in way["steps"] if step["step"] != "queue"]


def step(way, name):
    return next(step for step in way["steps"] if step["step"] == name)


def copies(way, when):
    return {member["id"]: member[when]["write"] for member in way["members"]}


class Case(launcher_case.Case):
    def follow(self, folder, *args):
        way, = self.objects(folder, "follow", *args)
        return way

    def serving(self, n=3):
        folder = self.up(n)
        self.ok(folder, "wait", "serving")
        return folder

    def start(self, folder, *args):
        process = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "--json", "follow", *args], stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True, env=self.env)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def keep_busy(self, folder, rate):
        """Sends this number of requests per second until the test ends."""
        busy = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "traffic", "--quiet", "--rate", str(rate), "--for", "2m"],
                                stdout=subprocess.DEVNULL, env=self.env)
        self.addCleanup(busy.wait)
        self.addCleanup(busy.terminate)

    def follow_while(self, folder, act, *args):
        """Repeats act() until the command has chosen a request."""
        process = self.start(folder, *args)
        wait_for("a request to be followed", lambda: act() and process.poll() is not None)
        out, err = process.communicate(timeout=DEADLINE)
        self.assertEqual(process.returncode, 0, err)
        return json.loads(out)


class OwnRequests(Case):
    def test_the_steps_of_a_write_add_up_to_its_latency(self):
        folder = self.serving(5)
        leader = self.leader(folder)["id"]
        way = self.follow(folder, "create", "/paid", "100")
        self.assertEqual(names(way), ["request", *BROADCAST, "reply"])
        self.assertEqual((way["leader"], way["through"], way["fate"], way["client"]["got"]), (leader, leader, "survived", "acknowledged"))
        self.assertEqual(sum(s["took_us"] for s in way["steps"] if s["awaited"]), way["took_us"])
        self.assertEqual(sum(way["spent"].values()), way["took_us"])
        self.assertEqual([s["kill_at"] for s in way["steps"] if s["kill_at"]], ["propose", "quorum-acked", "commit"])
        self.assertEqual([len(step(way, name)["parts"]) for name in BROADCAST], [4, 5, 4, 1, 4])
        self.assertEqual(set(copies(way, "after").values()), {"committed"})
        value, stat = self.kazoo(self.status(folder)["connect"]).get("/paid")
        self.assertEqual((value, hex(stat.czxid)), (b"100", way["zxid"]))
        self.assertRegex(self.ok(folder, "follow", "set", "/paid", "200"), r"(?m)^  log +[\d.]+ m?s +disk ")

    def test_injected_delays_appear_at_their_steps(self):
        folder = self.serving()
        self.ok(folder, "disk", "all", "slow", "40ms")
        self.assertGreaterEqual(step(self.follow(folder, "create", "/a"), "log")["took_us"], 40000)
        self.ok(folder, "heal")
        self.ok(folder, "slow", "leader", "--delay", "30ms")
        way = self.follow(folder, "--through", "follower", "delete", "/a")
        self.assertEqual(names(way), ["request", "forward", *BROADCAST, "reply"])
        for name in ("forward", "propose", "ack", "commit"):
            self.assertGreaterEqual(step(way, name)["took_us"], 29000, way)

    def test_reads_syncs_and_errors(self):
        folder = self.serving()
        for word in ("get", "ls", "stat"):
            way = self.follow(folder, word, "/zookeeper")
            self.assertEqual((way["request"], way["kind"], names(way)), (word + " /zookeeper", "read", ["request", "read", "reply"]))
        self.assertEqual(names(self.follow(folder, "--through", "follower", "sync", "/")), ["request", "forward", "wait", "sync", "reply"])
        way = self.follow(folder, "create", "/no/parent")
        self.assertEqual((way["fate"], way["client"]["error"]), ("refused", "NoNode"))
        self.assertEqual(self.follow(folder, "create", "--sequential", "--ephemeral", "/e-")["fate"], "survived")

    def test_a_single_server_and_an_observer(self):
        folder = self.up(1)
        self.assertEqual(names(self.follow(folder, "create", "/a")), ["request", "propose", "log", "commit", "reply"])
        self.assertEqual(self.pc(folder, "follow", "--kill-at", "commit", "create", "/b")[0], 4)
        folder = self.cluster("observed")
        self.ok(folder, "up", "3", "--observers", "1")
        self.ok(folder, "wait", "serving")
        way = self.follow(folder, "--through", "observer", "create", "/a")
        for name, included in (("propose", False), ("commit", True)):
            self.assertEqual(way["through"] in [part["to"] for part in step(way, name)["parts"]], included, way)

    def test_mistakes(self):
        folder = self.up(1)
        for wrong in (["put", "/a"], ["set", "/a"], ["get", "a"], ["--restart"], ["--through", "1"], ["--kill-at", "now"], ["--session", "x"],
                      ["--kill-at", "commit", "get", "/"], ["--path", "/a", "get", "/"], ["--incident", "x"], ["-s", "get", "/"],
                      ["--unsent"], ["--kill-at", "commit", "--unsent"]):
            self.assertEqual(self.pc(folder, "follow", *wrong)[0], 2, wrong)
        for args, code in ((["--through", "7", "get", "/"], 4), (["--incident", "last"], 4), (["--timeout", "10ms"], 5)):
            self.assertEqual(self.pc(folder, "follow", *args)[0], code, args)


class OtherClients(Case):
    def test_the_request_is_chosen_by_path_or_session(self):
        folder = self.serving()
        follower = next(s for s in self.status(folder)["servers"] if s["role"] == "follower")
        mine, other = self.kazoo(follower["client"]), self.kazoo(self.status(folder)["connect"])
        for path in ("/orders/new", "/orders-old"):
            mine.create(path, makepath=True)

        def act():
            pending = [other.set_async("/orders-old", b"x") for _ in range(20)] + [mine.set_async("/orders/new", b"y") for _ in range(5)]
            return [result.get(DEADLINE) for result in pending] and mine.get("/orders")

        for chosen_by in (["--path", "/orders/"], ["--session", hex(mine.client_id[0])]):
            way = self.follow_while(folder, act, *chosen_by)
            self.assertEqual((way["request"], way["session"], way["through"]), ("set /orders/new", hex(mine.client_id[0]), follower["id"]))
            self.assertEqual(names(way), ["request", "forward", *BROADCAST, "reply"])
        self.assertEqual(self.follow_while(folder, act, "--reads", "--path", "/orders")["request"], "get /orders")

    @harness.slow
    def test_a_request_is_chosen_before_all_servers_are_ready(self):
        """With steady writes, the first server chooses a request before the others have confirmed the recording."""
        folder = self.serving(5)
        self.keep_busy(folder, rate=5000)
        for _ in range(20):
            self.assertEqual(names(self.follow(folder, "--timeout", "10m"))[-1], "reply")

    def test_a_later_command_replaces_one_that_waits(self):
        folder = self.up(1)
        waiting = self.start(folder, "--path", "/never")
        wait_for("the first command to exit", lambda: self.pc(folder, "follow", "get", "/") and waiting.poll() is not None)
        self.assertEqual(waiting.returncode, 4)


class Interruptions(Case):
    @harness.slow
    def test_the_leader_dies_at_each_step(self):
        folder = self.serving()
        for at, before in (("propose", ["propose", "crash", "log"]), ("quorum-acked", [*BROADCAST[:-1], "crash"]), ("commit", [*BROADCAST, "crash"])):
            leader = self.leader(folder)["id"]
            way = self.follow(folder, "--kill-at", at, "--restart", "create", "/" + at)
            self.assertEqual(names(way), ["request", *before, *RECOVERY, "rejoin"])
            self.assertEqual((way["killed_at"], way["leader"]), (at, leader))
            self.assertEqual((way["fate"], way["client"]["got"]), ("survived", "connection-loss"))
            self.assertEqual(list(copies(way, "before").values()).count("committed"), at == "commit")
            self.assertEqual(set(copies(way, "after").values()), {"committed"})
            self.ok(folder, "assert", "znode", "/" + at, "!=", "absent")
        wait_for("the sessions to be closed", lambda: self.leader(folder)["sessions"] == 0)
        status, _, err = self.pc(folder, "follow", "--kill-at", "commit", "create", "/commit")
        self.assertEqual((status, "NodeExists" in err, self.status(folder)["running"]), (1, True, 3))

    @harness.slow
    def test_the_leader_dies_in_the_followed_write_and_not_in_another(self):
        folder = self.serving()
        self.keep_busy(folder, rate=500)
        wait_for("other writes", lambda: int(self.leader(folder)["zxid"], 16) & 0xffff > 30)
        way = self.follow(folder, "--kill-at", "quorum-acked", "create", "/paid")
        self.assertEqual((way["killed_at"], way["fate"]), ("quorum-acked", "survived"))
        self.assertIn(way["zxid"], [i for i in self.objects(folder, "timeline") if i["kind"] == "kill"][0]["what"])

    def test_a_proposal_that_reaches_no_follower_is_lost(self):
        folder = self.serving()
        leader = self.leader(folder)["id"]
        self.ok(folder, "slow", "leader", "--delay", "300ms")
        way = self.follow(folder, "--kill-at", "propose", "--restart", "create", "/lost")
        self.assertEqual((way["fate"], way["client"]["got"]), ("discarded", "connection-loss"))
        self.assertEqual([copy for id, copy in copies(way, "before").items() if id != leader], ["none", "none"])
        self.ok(folder, "assert", "znode", "/lost", "=", "absent")

    def test_an_unsent_proposal_is_lost_without_another_fault(self):
        folder = self.serving()
        way = self.follow(folder, "--kill-at", "propose", "--unsent", "--restart", "create", "/lost")
        self.assertEqual(names(way), ["request", "propose", "crash", *RECOVERY, "rejoin"])
        self.assertEqual((way["fate"], set(copies(way, "after").values())), ("discarded", {"none"}))
        self.ok(folder, "assert", "znode", "/lost", "=", "absent")
        self.assertEqual((self.status(folder)["broken"], self.status(folder)["running"]), ([], 3))

    def test_a_write_of_a_past_incident(self):
        folder = self.serving()
        leader = self.leader(folder)["id"]
        self.ok(folder, "kill", "leader", "--at", "quorum-acked")
        self.pc(folder, "cli", "create", "/paid", "100")
        self.ok(folder, "wait", "serving")
        incident = wait_for("the fate of the write", lambda: next((i for i in self.objects(folder, "timeline") if i["writes"] and i["over"]), None))
        self.ok(folder, "down")
        way = self.follow(folder, "--incident", str(incident["incident"]))
        self.assertEqual((way["says"], way["leader"], way["took_us"]), (incident["writes"][0]["says"], leader, None))
        self.assertEqual(names(way)[-4:], ["crash", *RECOVERY])
        self.assertEqual(self.follow(folder, "--incident", "last", "--path", "/paid"), way)
        self.assertEqual(self.pc(folder, "follow", "--incident", "last", "--path", "/pai")[0], 4)


@harness.peers
class Mixed(Case):
    def test_a_member_that_runs_apache_reports_no_steps(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.ok(folder, "wait", "serving")
        way = self.follow(folder, "create", "/a")
        self.assertEqual([member["reports"] for member in way["members"]], [True, True, False])
        self.assertEqual((way["fate"], len(way["notes"])), ("survived", 1))
        self.assertEqual(self.pc(folder, "follow", "--through", "3", "get", "/a")[0], 4)
