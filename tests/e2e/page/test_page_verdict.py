"""Tests the lines about services in the verdict of the page. The scene is in page_verdict.cjs. SCREENSHOTS=FOLDER saves pictures."""
import json
import os
import signal
import socket
import struct
import sys
from typing import Any

import browser
import harness
import needs
import page_service
import sample_service
from ensemble import program, wait_for

AFTER = r"after [\d.]+ m?s"
RESTORED = f"opened a new session {AFTER}, and has its ephemeral znode again$"


@harness.peers
@needs.SOCK_DIAG.required
class Verdict(browser.Browser):
    def spawn(self, folder: str, name: str, mode: str, path: str = "") -> None:
        path = path or "/" + name
        self.ok(folder, "spawn", name, "--ready", f"znode {path}", "--", sys.executable, "-B", page_service.__file__, path, mode)

    def cards(self, folder: str, *steps: list[str], picture: str = "") -> Any:
        """Returns the top card after each step, which is a command line and the patterns that its lines must match."""
        place = os.environ.get("SCREENSHOTS")
        path = os.path.join(place, picture + ".png") if place and picture else ""
        return self.see("verdicts", json.dumps(steps), path, program("pseudo-cluster"), "-C", folder)["cards"]

    def test_only_the_service_without_its_znode_gets_advice(self) -> None:
        folder = self.page(3)
        self.spawn(folder, "a", "careful")
        self.spawn(folder, "b", "careless", "/worker")
        both, = self.cards(folder, ["expire --all", "^a " + RESTORED, "^b opened a new session, but /worker is missing$"], picture="two-services")
        self.assertEqual((len(both["lines"]), both["hidden"]), (2, []))
        self.check_recorded("missing-znode", [*both["lines"], both["remedy"]])

        healthy, = self.cards(folder, ["click a", "^a " + RESTORED], picture="one-service")
        self.assertEqual((len(healthy["lines"]), healthy["remedy"]), (1, ""))

    def lacking(self, folder: str) -> list[str]:
        """Returns the causes of `why` about the ephemeral znodes of services."""
        why, = self.objects(folder, "why")
        self.assertTrue(why["well"])
        return [cause["text"] for cause in why["causes"] if cause["cause"] == "service-lacks-znodes"]

    def test_a_service_stays_marked_until_it_has_its_znode_again(self) -> None:
        folder = self.page(1)
        self.spawn(folder, "b", "careless")
        self.ok(folder, "expire", "service:b")  # no page is open
        missing = "b opened a new session, but /b is missing$"
        cards = self.cards(folder, ["look", "^" + missing, "1 lacks znodes", "^Service " + missing], ["reload", "^" + missing],
                           ["drop-clients all", "kept its session, but /b is missing"], ["expire service:b", "^" + missing], ["press Heal"])
        self.check_recorded("marked-service", [row for card in cards for row in card["marked"]])
        self.assertEqual([bool(card["remedy"]) for card in cards[:-1]], [True] * 4)
        self.assertEqual(self.lacking(folder), ["service " + missing[:-1]])

        path, live = os.path.join(self.folder, "incidents.html"), self.address
        self.ok(folder, "timeline", "--html", path)
        self.address = "file://" + path
        seen = self.see("allEvents")
        self.check_recorded("saved-znodes", [*(text for text in seen["sentences"] if "service b" in text), *seen["remedies"]])

        self.address = live
        restarted, = self.cards(folder, ["restart service:b", "^service b restarted", "^1 of 1 run$"])
        self.assertEqual((restarted["marked"], restarted["remedy"], self.lacking(folder)), ([], "", []))

    def test_the_page_states_that_it_cannot_compare_the_znodes_of_apache(self) -> None:
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--engine", "apache")
        self.open(folder)
        self.spawn(folder, "b", "careless")
        self.check_recorded("apache-znodes", [self.see("serviceLimit")["text"]])

    def test_a_lock_is_not_missing(self) -> None:
        folder = self.page(1)
        self.spawn(folder, "a", "locking", "/lock")
        zk = self.kazoo(self.status(folder)["connect"])
        wait_for("several releases of the lock", lambda: zk.exists("/").cversion > 8)
        self.ok(folder, "expire", "service:a")
        wait_for("the result", lambda: self.status(folder)["services"][0]["lost_znodes"]["state"] != "pending")
        card, = self.cards(folder, ["look", f"^a opened a new session {AFTER}$"])
        self.assertEqual((card["marked"], card["remedy"], self.lacking(folder)), ([], "", []))

    def test_a_service_that_does_not_reconnect_gets_advice_unless_it_cannot(self) -> None:
        folder = self.page(1)
        self.ok(folder, "spawn", "b", "--", sys.executable, "-B", sample_service.__file__, "b", "give-up")
        late, = self.cards(folder, ["expire service:b", r"^b has not reconnected for \d+ s, and its session has expired$", "What to change"],
                           picture="one-service-away")
        self.assertRegex(late["lines"][0], r"for ([5-9]|\d\d) s")
        self.check_recorded("no-new-session", [*late["lines"], late["remedy"]])

        self.spawn(folder, "a", "careful")
        _, expired, resumed, killed = self.cards(folder, ["pause service:a"], ["expire service:a", "^a lost session 0x.*is paused$"],
                                                      ["resume service:a", "^a " + RESTORED], ["kill service:a", "^a lost .*is down$"])
        self.assertEqual([card["remedy"] for card in (expired, resumed, killed)], ["", "", ""])

    def test_the_row_of_a_service_shows_that_it_has_not_reconnected(self) -> None:
        folder = self.page(3)
        self.spawn(folder, "a", "careful")
        self.ok(folder, "spawn", "b", "--", sys.executable, "-B", sample_service.__file__, "b", "give-up")
        away = "^b running, but has not reconnected"
        killed, _, restarted = self.cards(folder, ["kill leader", away, "^a running pid", "What to change"], ["start 3", "^zoo3 started", away],
                                          ["restart service:b", "^b running pid"])
        self.assertEqual(([row.split()[0] for row in killed["marked"]], restarted["marked"]), (["b"], []))

    def test_a_service_whose_role_another_has_taken_gets_no_advice(self) -> None:
        folder = self.page(1)
        self.spawn(folder, "a", "polite", "/leader")
        self.spawn(folder, "b", "careful", "/leader")
        card, = self.cards(folder, ["expire service:a", f"^a opened a new session {AFTER}, and b has taken over /leader$"])
        self.assertEqual(card["remedy"], "")

    def test_a_znode_with_another_name_under_the_same_parent_is_not_missing(self) -> None:
        folder = self.page(1)
        self.ok(folder, "cli", "create", "/members")
        self.ok(folder, "spawn", "a", "--ready", "children /members = 1", "--", sys.executable, "-B", page_service.__file__, "/members/{session}", "careful")
        card, = self.cards(folder, ["expire service:a", "^a " + RESTORED])
        self.assertEqual(card["remedy"], "")

    def test_the_failed_services_and_the_remedy_are_readable_beside_six_servers(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "5", "--observers", "1", "--set", "tickTime=400")
        self.open(folder)
        self.spawn(folder, "a", "careless")
        self.ok(folder, "spawn", "b", "--", sys.executable, "-B", sample_service.__file__, "b", "give-up")
        self.spawn(folder, "c", "careful")
        _, card = self.cards(folder, ["expire service:a", "^a .*/a is missing"],
                             ["isolate leader", "isolated", "^a kept .*/a is missing", "^b ", "^c reconnected", "What to change"], picture="six-servers")
        self.assertEqual(card["hidden"], [])

    @harness.nightly
    def test_ten_failed_services_and_the_remedy_are_readable_beside_an_election(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "5", "--observers", "1")
        self.open(folder)
        for number in range(10):
            self.spawn(folder, f"worker-{number}", "careless")
        _, card = self.cards(folder, ["expire --all", "10 lack znodes"],
                             ["kill leader", *(f"^worker-{number} kept .* missing$" for number in range(10))], picture="six-servers-ten-services")
        self.assertEqual(card["hidden"], [])

    def test_a_former_leader_that_answers_old_attempts_affects_no_client(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "3", "--set", "tickTime=200")
        self.open(folder)
        session = self.kazoo(self.status(folder)["servers"][0]["client"], timeout=20.0).client_id
        self.ok(folder, "pause", "3")

        # The attempt waits in the socket of zoo3 while the client reconnects to zoo1.
        host, _, port = self.status(folder)["servers"][2]["client"].rpartition(":")
        with socket.create_connection((host, int(port))) as attempt:
            request = struct.pack(">iqiqi16s", 0, 0, 4000, session[0], 16, session[1])
            attempt.sendall(struct.pack(">i", len(request)) + request)
        wait_for("the reconnect", lambda: self.objects(folder, "timeline", "--last", "1")[0]["clients"]["sessions_resumed"])

        card, = self.cards(folder, ["press Heal", "^healed: zoo3"])
        resumed, = self.objects(folder, "timeline", "--last", "1")
        self.assertIn("session-resumed", [event["fact"] for event in resumed["facts"]])
        self.assertEqual((card["lines"], card["effect"]), ([], ""))
        self.assertEqual((resumed["verdict"], resumed["clients"]["sessions_left"], resumed["clients"]["sessions_resumed"]), (None, 0, 0))

    def test_a_cut_connection_is_an_effect_although_its_client_never_returns(self) -> None:
        folder = self.page(3)
        alone, = self.cards(folder, ["kill 1", "^zoo1 killed"])
        self.assertEqual(alone["effect"], "")

        host, _, port = self.status(folder)["servers"][2]["client"].rpartition(":")
        for fault in "drop-clients all", "kill 3":
            with self.subTest(fault), socket.create_connection((host, int(port))) as client:
                client.sendall(struct.pack(">iiqiqi16s", 44, 0, 0, 40000, 0, 16, bytes(16)))
                session, = struct.unpack(">12xq", client.recv(20, socket.MSG_WAITALL))
                card, = self.cards(folder, [fault, f"session {session:#x} lost its connection to zoo3"])
                self.assertEqual(card["remedy"], "")
                self.ok(folder, "heal", "--all")

    def test_a_service_that_was_stopped_before_a_fault_is_no_part_of_its_verdict(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "3", "--set", "maxSessionTimeout=10000")
        self.open(folder)
        for name in "stopped", "crashed", "running":
            self.spawn(folder, name, "careful")
        pid, = (service["pid"] for service in self.status(folder)["services"] if service["name"] == "crashed")
        os.kill(pid, signal.SIGKILL)
        wait_for("the crash", lambda: "crashed" in [service["state"] for service in self.status(folder)["services"]])
        self.ok(folder, "stop", "service:stopped")
        self.ok(folder, "kill", "leader")
        self.ok(folder, "wait", "ephemerals", "=", "1", "--timeout", "60s")
        self.assertEqual(self.objects(folder, "timeline", "--last", "1")[0]["clients"]["sessions_expired"], 2)

        card, = self.cards(folder, ["look", "^running reconnected"])
        self.assertEqual(([line.split()[0] for line in card["lines"]], card["effect"], card["remedy"]), (["running"], "", ""))

    def test_the_verdict_of_a_full_disk_names_the_disk(self) -> None:
        folder = self.page(3)
        self.cards(folder, ["server 1"], ["open Disk and clock"], ["press Disk full", "^zoo1"], ["cli --server 3 create /a", "^zoo1 crashed .* disk"])

    def test_a_write_of_traffic_gets_no_remedy_and_a_heal_repeats_no_crash(self) -> None:
        folder = self.page(3)
        for name in "a", "b":
            self.spawn(folder, name, "careful")
        *_, killed = self.cards(folder, ["press Start traffic", "per second"],
                                ["kill leader --at quorum-acked", "^a reconnected", "^b reconnected", "ConnectionLoss"], ["reload", "^a reconnected"])
        self.assertEqual(killed["remedy"], "")

        self.ok(folder, "slow", "1", "--delay", "1ms")
        os.kill(self.status(folder)["services"][0]["pid"], signal.SIGKILL)
        _, healed = self.cards(folder, ["look", "^a lost .*crashed"], ["heal 1", "^healed"])
        self.assertEqual((healed["lines"], "crash" in healed["effect"]), ([], False))

    def test_the_services_of_an_earlier_run_are_no_clients_without_spawn(self) -> None:
        folder = self.page(1)
        for name in "a", "b":
            self.spawn(folder, name, "careful")
        self.ok(folder, "expire", "--all")
        self.ok(folder, "wait", "services")
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.open(folder)
        cards = self.cards(folder, ["look", "^boot"], ["select expire", "2 sessions expired"])
        self.assertEqual([line for card in cards for line in card["lines"] if "without spawn" in line], [])

    def test_a_slow_reading_neither_delays_nor_replaces_a_later_one(self) -> None:
        folder = self.page(1)
        seen = self.see("overtaken", program("pseudo-cluster"), "-C", folder)
        self.assertEqual((seen["delayed"], seen["first"], seen["second"]), (1, 2, 2))

    def test_ten_services_have_a_line_each_and_other_clients_share_one(self) -> None:
        folder = self.page(3)
        names = [f"worker-{number}" for number in range(1, 11)]
        for name in names:
            self.spawn(folder, name, "careless" if name == "worker-7" else "careful")
        for _ in range(2):
            self.kazoo(self.status(folder)["connect"])

        kept = [f"^{name} reconnected {AFTER}, and kept its session$" for name in names]
        moved, = self.cards(folder, ["kill leader", *kept, "^Clients without spawn: 2 reconnected$"], picture="ten-services-election")
        self.assertEqual((len(moved["lines"]), moved["remedy"]), (11, ""))

        restored = [f"^{name} opened a new session {AFTER}, and has its znode again$" for name in names if name != "worker-7"]
        expired, = self.cards(folder, ["expire --all", *restored, "/worker-7 is missing", "2 lost their sessions"], picture="ten-services")
        self.assertEqual((len(expired["lines"]), expired["lines"][0].split()[0], expired["hidden"]), (11, "worker-7", []))
