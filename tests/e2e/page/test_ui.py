"""Tests the HTTP interface of `ui`: which requests are answered, which may change the cluster, and the content of the answers."""
import hmac
import http.client
import json
import os
import re
import socket
import struct
import urllib.parse

import harness
import needs
from ensemble import DEADLINE, wait_for
from ui_case import Case


class Guards(Case):
    def test_follow_runs_only_on_this_cluster(self):
        self.page()

        def follow(words):
            return self.ask("follow", "POST", json.dumps({"words": words}), Origin="http://" + self.host, Content_Type="application/json")

        self.assertEqual(json.loads(follow(["get", "/"])[2])["kind"], "read")
        for words in (["-C", self.folder], ["--name=other"], [1], "get /", ["x"] * 21):
            self.assertEqual(follow(words)[0], 400, words)
        self.assertEqual(self.ask("follow")[0], 405)

    def test_only_who_knows_the_token_is_answered(self):
        folder = self.page()
        self.assertEqual(self.ask()[0], 200)
        wrong = ["/", "/index.html", "/events", self.token[:-1], self.token[:-2] + "/", "/" + "0" * 32 + "/", self.token[:-1] + "0/"]
        for path in wrong:
            status, headers, text = self.ask(path, whole=True)
            self.assertEqual(status, 404, path)
            self.assertNotIn(self.token.strip("/"), text + str(headers))
        self.assertEqual(self.ok(folder, "ui").strip(), self.address, "another address while it runs")
        self.ok(folder, "down")
        again = self.ok(folder, "up", "1", "--ui").splitlines()[-1]
        self.assertRegex(again, r"^http://127\.0\.0\.1:\d+/[0-9a-f]{32}/$")
        self.assertNotIn(self.token, again)

    def test_the_next_run_is_found_only_with_the_secret(self):
        folder = self.page()
        token, secret = self.token.strip("/"), self.ask("secret")[2].strip()
        file = os.path.join(folder, "run", "ui.json")
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        nonce = "0123456789abcdef" * 2

        def sign(text):
            return hmac.new(secret.encode(), text.encode(), "sha256").digest()
        status, _, text = self.ask("/rejoin?nonce=" + nonce, whole=True)
        answer = json.loads(text)
        self.assertEqual(status, 200)
        self.assertNotIn(token, text)
        self.assertNotIn(secret, text)
        self.assertEqual(answer["proof"], sign("proof %s %s" % (nonce, answer["token"])).hex())
        self.assertEqual(bytes(a ^ b for a, b in zip(bytes.fromhex(answer["token"]), sign("token " + nonce), strict=False)).hex(), token)
        self.assertNotEqual(self.ask("/rejoin?nonce=" + nonce[::-1], whole=True)[2], text)
        for wrong in ("", "?nonce=", "?nonce=" + nonce[1:], "?nonce=" + "x" * 32, "?" + nonce):
            self.assertEqual(self.ask("/rejoin" + wrong, whole=True)[0], 400, wrong)
        self.assertEqual(self.ask("/rejoin?nonce=" + nonce, whole=True, Host="example.org")[0], 403)
        self.assertEqual(self.ask("/secret", whole=True)[0], 404)

    def test_loopback_and_by_its_own_names_alone(self):
        self.page()
        port = self.host.split(":")[1]
        self.assertEqual(self.ask(Host="localhost:" + port)[0], 200)
        for name in ("example.org", "example.org:" + port, "127.0.0.1", "127.0.0.1:1", f"127.0.0.1:{port}.example.org"):
            self.assertEqual(self.ask(Host=name)[0], 403, name)
        needs.SECOND_LOOPBACK.require()
        with socket.socket(socket.AF_INET, socket.SOCK_STREAM) as s:
            s.bind(("127.0.0.2", int(port)))  # the port is free, so the server does not listen on all addresses

    def test_another_page_cannot_ask(self):
        folder = self.page(3)
        leader = self.leader(folder)["pid"]
        kill = {"words": "kill leader"}
        for origin in ("http://example.org", "null", "https://" + self.host, f"http://{self.host}.example.org", None):
            self.assertEqual(self.do(kill, Origin=origin)[0], 403, origin)
        self.assertEqual(self.ask("events", Origin="http://example.org")[0], 403)
        # A form of another site can send a POST request, but not with the required content type.
        self.assertEqual(self.do(kill, Content_Type="text/plain")[0], 400)
        self.assertEqual(self.leader(folder)["pid"], leader)

    def test_nothing_changes_by_get(self):
        folder = self.page(3)
        leader = self.leader(folder)["pid"]
        for method in ("GET", "HEAD", "PUT", "DELETE", "OPTIONS"):
            status, headers, _ = self.ask("do", method, Origin="http://" + self.host)
            self.assertEqual((status, headers["Allow"]), (405, "POST"), method)
        for path in ("", "events", "read?of=why"):
            self.assertEqual(self.ask(path, "POST", "{}", Origin="http://" + self.host)[0], 405, path)
        self.assertEqual(self.leader(folder)["pid"], leader)

    def test_traffic_is_started_with_options_alone(self):
        folder = self.page()
        headers = {"Origin": "http://" + self.host, "Content_Type": "application/json"}
        for wrong in ({}, {"start": 1}, {"start": "rate=1,../x"}, {"start": "rate=1 --lock"}, {"stop": False}, []):
            self.assertEqual(self.ask("traffic", "POST", json.dumps(wrong), **headers)[0], 400, wrong)
        self.assertEqual(self.ask("traffic", "POST", '{"start": ""}', **dict(headers, Origin="http://example.org"))[0], 403)
        self.assertEqual(self.ask("traffic", **headers)[0], 405)
        self.assertEqual(self.objects(folder, "sessions"), [])

    def test_each_http_server_closes_a_connection_with_an_endless_line(self):
        folder = self.cluster()
        self.ok(folder, "up", "1", "--tls")
        self.open(folder)
        with open(os.path.join(folder, "security", "crl.url")) as f:
            urls = [self.address, f.read().strip(), self.status(folder)["servers"][0]["admin"]]
        for url in map(urllib.parse.urlsplit, urls):
            with self.subTest(url.path), socket.create_connection(("127.0.0.1", url.port), timeout=DEADLINE) as s, self.assertRaises(ConnectionError):
                s.sendall(b"POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n" + b"0" * (16 << 20))
        self.assertEqual(self.ask()[0], 200)

    def test_no_script_but_its_own_files(self):
        self.page()
        status, headers, text = self.ask()
        self.assertEqual(status, 200)
        policy = dict(p.strip().split(" ", 1) for p in headers["Content-Security-Policy"].split(";"))
        self.assertEqual((policy["default-src"], policy["script-src"], policy["frame-ancestors"]), ("'none'", "'self'", "'none'"))
        self.assertEqual(headers["X-Content-Type-Options"], "nosniff")
        self.assertEqual(headers["Referrer-Policy"], "no-referrer")
        self.assertNotRegex(text, r"<script(?![^>]*src=)|style=|\son\w+=|https?://")
        for name in re.findall(r'(?:src|href)="([^"]+)"', text):
            self.assertEqual(self.ask(name)[0], 200, name)


class Requests(Case):
    def test_a_request_is_carried_out_and_answered(self):
        folder = self.page(3)
        old = self.leader(folder)
        status, _, text = self.do({"words": "kill leader"})
        end = json.loads(text)
        self.assertEqual((status, end["end"], end["exit"], end["targets"]), (200, "kill", 0, [old["id"]]))
        self.assertEqual(end["leader"], self.leader(folder)["id"])
        self.assertEqual(json.loads(self.do({"words": "kill %d" % old["id"]})[2])["exit"], 4)

    def test_what_is_no_fault_is_refused(self):
        folder = self.page()
        for request in ({"words": "down"}, {"words": "reset"}, {"words": "add"}, {"words": "kill"}, {"words": "kill leader --nonsense"},
                        {"words": "'kill"}, {"words": 7}, {"cmd": "kill", "target": "leader"}, {}, [], "kill", None):
            self.assertEqual(self.do(request)[0], 400, request)
        self.assertEqual(self.do({"words": "kill " + "x" * 100000})[0], 413)
        self.ok(folder, "status")

    def test_somebody_elses_ensemble_is_not_touched(self):
        own = self.up(3)
        folder = self.cluster("attached")
        self.ok(folder, "attach", self.status(own)["connect"])
        leader = self.leader(own)["pid"]
        self.open(folder)
        end = json.loads(self.do({"words": "kill leader"})[2])
        self.assertEqual(end["exit"], 4)
        self.assertEqual(self.leader(own)["pid"], leader)

    def test_commands_that_read(self):
        folder = self.page()
        zk = self.kazoo(self.status(folder)["connect"])
        zk.create("/a", b"<script>alert(1)</script>")
        rows = [json.loads(line) for line in self.ask("read?of=tree&path=/a")[2].splitlines()]
        self.assertEqual((rows[1]["path"], rows[1]["data"]), ("/a", "<script>alert(1)</script>"))
        boot = json.loads(self.ask("read?of=timeline&last=1")[2])
        self.assertEqual(boot["kind"], "boot")
        self.assertTrue(any(fact["fact"] == "write" and fact.get("says") for fact in boot["facts"]))
        self.assertTrue(json.loads(self.ask("read?of=why")[2])["well"])
        failure = json.loads(self.ask("read?of=tree&path=/nope")[2])
        self.assertEqual((failure["end"], failure["exit"], "/nope" in failure["error"]), ("failed", 4, True))
        for query in ("", "?of=down", "?of=tree&path=--help", "?of=tree&server=/etc", "?of=why&about=--help", "?of=timeline&last=x"):
            self.assertEqual(self.ask("read" + query)[0], 400, query)

    def test_a_warning_is_no_part_of_an_answer(self):
        """`sessions` warns about a session that has outlived its client."""
        folder = self.page()
        address = self.status(folder)["connect"]
        with socket.create_connection(address.split(":"), timeout=DEADLINE) as s:
            s.sendall(struct.pack(">iiqiqi16sb", 45, 0, 0, 30000, 0, 16, b"", 0))
            self.assertTrue(s.recv(100))
        successor = self.kazoo(address)
        wait_for("a warning", lambda: self.pc(folder, "--json", "sessions")[2])
        rows = [json.loads(line) for line in self.ask("read?of=sessions")[2].splitlines()]
        self.assertEqual([int(row["session"], 16) for row in rows], [successor.client_id[0]])

    def test_a_tool_reports_its_failure_as_json(self):
        self.page()
        for route, body in (("follow", {"words": ["nonsense"]}), ("learn", {"lesson": 99, "part": "act"})):
            failure = json.loads(self.ask(route, "POST", json.dumps(body), Origin="http://" + self.host, Content_Type="application/json")[2])
            self.assertEqual((failure["end"], failure["exit"]), ("failed", 2), failure)

    def test_events_tell_what_watch_tells_in_words(self):
        folder = self.page(3)
        conn = http.client.HTTPConnection(self.host, timeout=DEADLINE)
        self.addCleanup(conn.close)
        conn.request("GET", self.token + "events")
        answer = conn.getresponse()
        self.assertEqual(answer.headers["Content-Type"], "text/event-stream")

        def next_fact():
            while True:
                line = answer.readline().decode()
                self.assertTrue(line, "the stream ended")
                if line.startswith("data: "):
                    return json.loads(line[6:])
        self.assertEqual(len(next_fact()["servers"]), 3)
        old = self.leader(folder)["id"]
        self.ok(folder, "kill", "leader")
        facts = []
        while not facts or facts[-1]["fact"] != "write":
            facts.append(next_fact())
        said = [(f["fact"], f["says"]) for f in facts if "says" in f]
        self.assertLessEqual({"killed", "vote"}, {kind for kind, text in said if text})
        self.assertNotIn(old, [f.get("leader") for f in facts if f["fact"] == "elected"])

    @harness.slow
    def test_a_window_that_closes_is_forgotten(self):
        folder = self.page()
        for _ in range(70):  # more than are served at the same time
            with socket.create_connection(self.host.split(":"), timeout=DEADLINE) as s:
                s.sendall(f"GET {self.token}events HTTP/1.1\r\nHost: {self.host}\r\n\r\n".encode())
                self.assertIn(s.recv(12), (b"HTTP/1.1 200", b"HTTP/1.1 503"))
        wait_for("an answer after all have gone", lambda: self.ask("read?of=why")[0] == 200)
        self.ok(folder, "status")
