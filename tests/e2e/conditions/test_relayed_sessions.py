"""Tests the sessions that the relay of Apache ZooKeeper reports. The classes with OnApache in other files repeat the tests of the verdict."""
import concurrent.futures
import pathlib
import re
import time
from typing import Any

import harness
import launcher_case
import needs
import service_case
import wire
from service_case import sample

SOON = "--timeout", "300ms"


@needs.SOCK_DIAG.required
class Case(service_case.Case):
    def setUp(self) -> None:
        launcher_case.Case.setUp(self)
        self.need_apache()
        self.at = self.cluster()

    def start(self, options: str = "1 --engine apache") -> None:
        self.do(f"up {options} --fast --timeout 170s")

    def client(self, server: int = 1, session: Any = None, timeout: int = 30000) -> wire.Conn:
        host, _, port = self.servers_by_id()[server]["client"].rpartition(":")
        zk: wire.Conn = self.conn((host, int(port)), connect=False)
        if session:
            zk.resume(session)
        else:
            zk.connect(timeout=timeout)
        return zk

    def servers_by_id(self) -> dict[int, Any]:
        return {server["id"]: server for server in self.status(self.at)["servers"]}

    def events_of(self, zk: wire.Conn) -> dict[str, Any]:
        """Returns the last event of each kind about a session."""
        self.pc(self.at, "wait", "clients", "--timeout", "1ms")  # the supervisor reads the log of the server
        events = [event for incident in self.objects(self.at, "timeline") for event in incident["facts"]]
        return {event["fact"]: event for event in events if event.get("session") == hex(zk.session.id)}

    def assert_away(self, zk: wire.Conn) -> str:
        return self.fails(5, f"wait clients session:{zk.session.id:#x}", *SOON)

    def assert_back(self, zk: wire.Conn) -> None:
        self.do(f"wait clients session:{zk.session.id:#x}")


@harness.peers
class Verdict(Case):
    def test_a_service_that_stays_away_fails_without_four_letter_words(self) -> None:
        self.start("1 --engine apache --set 4lw.commands.whitelist=srvr")
        self.spawn("back", sample("back"), "--ready", "znode /back")
        self.spawn("lost", sample("lost", "give-up"), "--ready", "znode /lost")
        self.do("drop-clients all")
        self.do("wait clients service:back")
        self.assertEqual(self.fails(0, "wait services service:back"), "")
        self.fails(5, "wait clients", *SOON)
        self.assertIn("`drop-clients all`", self.fails(5, "wait services service:lost", *SOON))


@harness.nightly
class OneServer(Case):
    def test_requests_and_expirations_stay_unknown(self) -> None:
        self.start()
        zk = self.client()
        zk.exists("/")
        self.assert_back(zk)
        for condition in "requests = 1", "requests = 0", "requests >= 1", "expirations = 0":
            self.assertIn("Apache ZooKeeper", self.fails(1, "assert " + condition), condition)
        self.assertEqual([row["requests"] for row in self.objects(self.at, "sessions")], [None])

        began = time.monotonic()
        self.spawn("a", sample("a", "timeout"))  # it has no znode and no watch
        self.assertGreaterEqual(time.monotonic() - began, 2)

    def test_the_event_of_expire_precedes_the_end_of_the_connection(self) -> None:
        self.start()
        zk = self.client()

        def await_close() -> int:
            zk.expect_close()
            return time.monotonic_ns() // 1000

        with concurrent.futures.ThreadPoolExecutor() as pool:
            closed_us = pool.submit(await_close)
            self.do(f"expire {zk.session.id:#x}")
        self.assertLess(self.events_of(zk)["session-expired"]["t"], closed_us.result())

    def test_only_the_client_or_a_fault_leaves(self) -> None:
        self.start("1 --engine apache --tick 200ms")
        expired, silent = self.client(), self.client(timeout=400)
        self.do(f"expire {expired.session.id:#x}")
        silent.expect_close()
        self.client(session=silent.session)
        self.assertEqual(set(self.events_of(expired)), {"session-opened", "session-expired"})
        self.assertEqual(set(self.events_of(silent)), {"session-opened", "session-expired", "session-refused"})

        gone, dropped = self.client(), self.client()
        gone.drop()
        self.do("drop-clients all")
        self.assertEqual([self.events_of(zk)["session-left"]["reason"] for zk in (gone, dropped)], ["connection closed", "connection reset"])

    def test_an_end_that_is_not_logged_is_no_close(self) -> None:
        self.start()
        zk = self.client()
        zk.exists("/")
        self.do("drop-clients all")

        # The relay does not see this close, and the server logs no expiry.
        inner_port = re.findall(r"clientPort=(\d+)", pathlib.Path(self.at, "run/confs/zoo1.apache.cfg").read_text())[-1]
        behind = self.conn(("127.0.0.1", int(inner_port)), connect=False)
        behind.resume(zk.session)
        behind.close_session()
        self.assertIn("has ended", self.assert_away(zk))

    def test_a_close_needs_no_reply(self) -> None:
        self.start()
        zk = self.client()
        zk.exists("/")
        self.do("pause 1")
        zk.send(wire.CLOSE)
        zk.drop()
        self.assertEqual(set(self.events_of(zk)), {"session-opened", "session-closed"})
        self.do("resume 1")
        self.assert_back(zk)

    def test_slow_clients_does_not_delay_the_lists(self) -> None:
        self.start()
        zk = self.client()
        zk.exists("/")
        self.do("slow-clients all --delay 10s")

        def is_prompt() -> bool:
            began = time.monotonic()
            self.assert_back(zk)
            return time.monotonic() - began < 2

        # A word through the relay takes 3 s each time, and a busy machine delays only some attempts.
        self.assertTrue(any(is_prompt() for _ in range(3)))

    def test_tls_keeps_the_sessions_unknown(self) -> None:
        self.start("1 --engine apache --tls")
        self.assertIn("lost connections", self.fails(1, "wait clients"))
        self.spawn("a", service_case.IDLE, "--lazy")
        self.assertIn("statuses", self.do("wait services"))


@harness.nightly
class Ensembles(Case):
    def test_a_local_session_in_a_mixed_ensemble(self) -> None:
        self.start("3 --engine apache:1 --set localSessionsEnabled=true")
        self.assertNotEqual(self.status(self.at)["leader"], 3)
        zk = self.client(3)
        zk.exists("/")
        self.assert_back(zk)
        self.do("drop-clients 3")
        self.assert_away(zk)

    def test_a_session_moves_between_the_engines(self) -> None:
        self.start("3 --engine apache:1")
        zk = self.client(3)
        for old, new in (3, 1), (1, 3):
            self.do(f"drop-clients {old}")
            self.assertIn(f"zoo{old}", self.assert_away(zk))
            self.client(new, zk.session)
            self.assert_back(zk)

    def test_an_election_has_only_steps_that_apache_has_logged(self) -> None:
        self.start("3 --engine apache")
        self.do("kill leader")
        self.do("wait serving = 2")
        incident = self.objects(self.at, "timeline")[-1]

        epochs = [event["epoch"] for event in incident["facts"] if event["fact"] == "serving"]
        self.assertEqual(epochs, [self.status(self.at)["epoch"]] * 2)
        self.assertGreater(incident["phases"]["synchronise_us"], 1000)  # it includes an fsync and a poll

        # This event ends the connections of a follower in the history of sessions.
        self.assertEqual([event["fact"] for event in incident["facts"]].count("not-serving"), 2)
