"""Tests that `postmortem` lists each warning with its meaning, and how it reads or refuses archives and large exports."""
import gzip
import io
import json
import os
import re
import tarfile
import zipfile

import harness
import launcher_case
from recordings import FOLDERS, TOP, logs_in, read

LINE = "2026-03-02 10:%02d:00,000 [myid:1] - %s [main:QuorumPeer@1] - %s\n"
EXAMPLES = {"zk%d.log" % i: read(TOP, "docs", "outage", "zk%d.log" % i) for i in (1, 2, 3)}


def groups_of(answer):
    return answer["unexplained"] + answer["explained"]


def codes_of(groups):
    return [g["meaning"] and g["meaning"]["code"] for g in groups]


def steps_of(answer):
    """Returns the line of each step of the timeline, and the sender that it names."""
    return [(step["lines"][0]["line"], re.findall(r"\d(?= \(n.sid)|(?<=sid: )\d", step["text"])) for step in answer["timeline"]]


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.env["TZ"] = "UTC"

    def write(self, name, content):
        with open(os.path.join(self.folder, name), "wb") as f:
            f.write(content if isinstance(content, bytes) else content.encode())
        return name

    def answer(self, *args):
        return json.loads(self.ok(None, "postmortem", "--json", *args))


class Messages(Case):
    def answer_to(self, *messages):
        return self.answer(self.write("x.log", "".join(LINE % (i, "WARN", m) for i, m in enumerate(messages))))

    @harness.slow
    def test_the_recordings_have_no_warning_that_the_answer_lacks(self):
        for folder in FOLDERS:
            with self.subTest(os.path.basename(folder)):
                logs = logs_in(folder, "*.log*")
                wanted = sum(len(re.findall(r"(?m)^.*\b(WARN|WARNING|ERROR)\b", read(path))) for path in logs)
                groups = groups_of(self.answer(*logs))
                self.assertGreaterEqual(sum(g["count"] for g in groups if g["level"] not in ("none", "info")), wanted)
                self.assertEqual([g["text"] for g in groups if not g["meaning"] and g["server"]], [])

    def test_a_leader_that_lost_its_quorum_is_a_problem_at_the_level_info_too(self):
        log = ("[myid:4] - INFO  [QuorumPeer[myid=4]/0.0.0.0:2181:Leader@499] - Shutdown called\n"
               "java.lang.Exception: shutdown Leader! reason: Not sufficient followers synced, only synced with sids: [ 4 ]\n")
        self.assertFalse(self.answer(self.write("x.log", log))["rest"]["well"])

    def test_the_reason_of_a_failed_kerberos_login_outranks_the_failure(self):
        answer = self.answer_to("Could not configure server because SASL configuration did not allow the ZooKeeper server to authenticate "
                                "itself properly: javax.security.auth.login.LoginException: ICMP Port Unreachable")
        self.assertEqual(codes_of(groups_of(answer)), ["kerberos-unreachable"])

    def test_the_text_has_each_group_and_its_meaning(self):
        words = ["odd " + letter * 3 for letter in "abcdefghijkl"]
        answer = self.answer_to(*words, "Too busy to snap, skipping", "Failed to register with JMX")
        text = " ".join(self.ok(None, "postmortem", "x.log").split())
        self.assertEqual(codes_of(groups_of(answer)), [None] * len(words) + ["slow-snapshot", "jmx"])
        for group in groups_of(answer):
            self.assertIn('"%s"' % group["text"], text)
        for group in groups_of(answer)[-2:]:
            self.assertIn(group["meaning"]["text"], text)

    def test_a_flood_keeps_its_count_and_its_meaning_and_quotes_no_other_line(self):
        flood = "".join(LINE % (0, "WARN", "Quota exceeded: /a count=%d limit=5" % n) for n in range(1500))
        self.write("x.log", flood + LINE % (9, "WARN", "Quota exceeded: /a count=77777 limit=5"))
        self.assertEqual([(g["count"], g["meaning"]["code"]) for g in groups_of(self.answer("x.log"))], [(1501, "quota")])
        self.assertEqual([g["text"].split()[-2] for g in groups_of(self.answer("--since", "10:05", "x.log"))], ["count=#"])

    def test_a_stated_reason_outranks_its_message(self):
        for message, code in (
                ("Unable to load database on disk\njava.io.IOException: CRC check failed", "damaged-log"),
                ("Unable to load database on disk\njava.io.EOFException", "database"),
                ("Error closing logs\njava.io.IOException: No space left on device", "no-space"),
                ("Exception caught\njavax.net.ssl.SSLHandshakeException: PKIX path validation failed: validity check failed", "tls-expired"),
                ("Cannot open channel to 2 at election address b:3888\njava.net.UnknownHostException: b", "unknown-host"),
                ("Cannot open channel to 2 at election address b:3888\njava.net.ConnectException: Connection refused", "no-channel"),
                ("Exception causing close of session 0x0: ZooKeeperServer not running", "not-serving"),
                ("Connection broken for id 188978561024, my id = 1, error =", "client-on-election-port"),
                ("Commiting zxid 0x200000000 from /192.0.2.1:2888 not first!", "first-commit"),
                ("Zookeeper server is not running, close the connection before starting the TLS handshake", "not-serving"),
                ("Close of session 0x0\njava.io.IOException: ZooKeeperServer not running", "not-serving"),
                ("Closing connection to /192.0.2.7:40000\njava.io.IOException: ZK down", "not-serving"),
                ("Severe unrecoverable error, exiting\njava.io.IOException: File too large", "file-size"),
                ("Severe unrecoverable error, exiting\njava.io.IOException: No space l", "no-space"),
                ("Close of session 0x0\njava.io.IOException: Len error 1195725856", "http-peer"),
                ("Close of session 0x0\njava.io.IOException: Len error 2000000", "oversize"),
                ("[ZooKeeperClient Kafka server] Auth failed. (kafka.zookeeper.ZooKeeperClient)", "sasl-kafka"),
                ("No appenders could be found for logger", "no-logging")):
            with self.subTest(message):
                self.assertEqual(codes_of(groups_of(self.answer_to(message)))[0], code)

    def test_only_understood_and_harmless_lines_get_the_all_clear(self):
        for message, is_well in (("Failed to register with JMX", True),
                                 ("Failed to register with JMX\njavax.management.InstanceAlreadyExistsException: x", True),
                                 ("No snapshot found, but there are log entries. This should only be allowed during upgrading.", True),
                                 ("Failed to register with JMX\njava.lang.NullPointerException", False),
                                 ("caught end of stream exception\njava.lang.IllegalStateException: odd", False),
                                 ("Error closing server socket: java.lang.NullPointerException", False),
                                 ("Unexpected exception", False), ("Too busy to snap, skipping", False)):
            with self.subTest(message):
                self.assertEqual(self.answer_to(message)["rest"]["well"], is_well)

    def test_the_words_of_a_server_have_no_meaning_in_the_log_of_an_application(self):
        log = "2026-03-02 10:00:00,000 INFO Opening socket connection to server a:2181\n2026-03-02 10:00:01,000 ERROR Error closing the till\n"
        self.assertEqual(codes_of(self.answer(self.write("app.log", log))["unexplained"]), [None])

    def test_the_words_of_a_server_have_no_meaning_after_the_logger_of_another_program(self):
        for layout, code in (("o.a.z.s.q.Leader %s", "interrupted"), ("quorum.Leader: %s", "interrupted"), ("%s (org.apache.zookeeper.Login)", "interrupted"),
                             ("(main) o.a.s.c.SolrCore %s", None), ("%s (io.shop.Till)", None)):
            with self.subTest(layout):
                log = LINE % (0, "INFO", "tickTime set to 2000") + "2026-03-02 10:01:00,000 WARN %s\n" % (layout % "Interrupted while waiting")
                self.assertEqual(codes_of(groups_of(self.answer(self.write("x.log", log)))), [code])

    def test_a_general_phrase_has_only_a_meaning_that_is_true_for_each_source(self):
        for message, code in (("Error closing file: ", "file-write"), ("Error closing logs", "not-closed"), ("No password found for user: null", "sasl-user"),
                              ("No TGT found: will try again at noon", "kerberos-no-ticket"), ("has uncovered http methods for path: /", "jetty"),
                              ("cannot remove a descriptor: No such file or directory", None), ("the bucket replied: Permission denied", None),
                              ("odd\njava.io.FileNotFoundException: /data/myid (Permission denied)", "permission")):
            with self.subTest(message):
                self.assertEqual(codes_of(groups_of(self.answer_to(message))), [code])

    def test_an_exception_without_a_warning_prevents_the_all_clear(self):
        for before in ("Starting server", "tickTime set to 2000", "Established session 0x1001 with negotiated timeout 6000"):
            for exception, code in (('Exception in thread "main" java.lang.NoClassDefFoundError: org/slf4j/Logger', "class-path"),
                                    ("java.lang.IllegalStateException: odd", None)):
                with self.subTest(before=before, exception=exception):
                    answer = self.answer(self.write("x.log", LINE % (0, "INFO", before) + exception + "\n"))
                    self.assertEqual((answer["rest"]["well"], codes_of(answer["unexplained"])), (False, [code]))

    def test_an_uncaught_exception_is_not_the_reason_of_the_warning_before_it(self):
        answer = self.answer_to('Failed to register with JMX\nException in thread "main" java.lang.NoClassDefFoundError: x')
        self.assertEqual(codes_of(groups_of(answer)), ["class-path", "jmx"])

    def test_the_stack_trace_of_a_shutdown_is_no_error(self):
        self.assertEqual(self.answer(self.write("x.log", LINE % (0, "INFO", "shutdown called\njava.lang.Exception: shutdown Follower")))["unexplained"], [])

    def test_a_message_may_begin_on_the_line_after_its_level(self):
        message = "Too busy to snap, skipping"
        for head, tail in (("", "[main:QuorumPeer@1]- "), (" [main:QuorumPeer@1]", "- ")):
            log = "2026-03-02 10:00:00,000 [myid:1] - WARN%s\n%s%s\n" % (head, tail, message)
            groups = groups_of(self.answer(self.write("x.log", log)))
            self.assertEqual([(g["text"], g["meaning"]["code"]) for g in groups], [(message, "slow-snapshot")])

    def test_the_warnings_of_an_unknown_program_that_mentions_zookeeper_are_listed(self):
        answer = self.answer(self.write("x.log", "zookeeper-1  | Caused by: java.security.cert.CertificateException: Failed to verify hostname\n"))
        self.assertEqual([(g["server"], g["client"], g["meaning"]["code"]) for g in groups_of(answer)], [(None, None, "tls-name")])
        self.assertEqual((answer["logs"], [note["note"] for note in answer["notes"]]), ([], ["unknown-program"]))
        self.assertEqual(self.pc(None, "postmortem", self.write("shop.log", "2026-03-02 10:00:00,000 ERROR the till is empty\n"))[0], 1)

    def test_a_dash_in_a_message_is_no_part_of_the_layout(self):
        log = "[2026-03-02 10:00:00,000] WARN Too many connections from /10.0.0.1 - max is 60 (org.apache.zookeeper.server.NIOServerCnxnFactory)\n"
        self.assertEqual([g["text"] for g in groups_of(self.answer(self.write("x.log", log)))], ["Too many connections from /10.0.0.1 - max is 60"])

    def test_a_result_of_the_c_client_has_the_meaning_of_its_code(self):
        for result, code in (("-4 - connection loss", "connection-lost"), ("-117 - (not error) no server responses to process", "nothing-to-process"),
                             ("-9 - invalid zhandle state", None)):
            with self.subTest(result):
                log = "2026-03-02 10:00:00,041:7:ZOO_ERROR@yield@215: zookeeper_process returned error: %s\n" % result
                self.assertEqual(codes_of(groups_of(self.answer(self.write("app.log", log)))), [code])

    def test_the_layouts_of_the_c_client_and_of_spring_are_no_part_of_the_message(self):
        for layout in (",041:7:ZOO_ERROR@yield@215: ", ".041 WARN 385 --- [main] org.apache.zookeeper.ClientCnxn : "):
            answer = self.answer(self.write("app.log", "2026-03-02 10:00:00%sit failed - twice\n" % layout))
            self.assertEqual([g["text"] for g in groups_of(answer)], ["it failed - twice"])

    def test_the_time_of_java_util_logging_is_on_the_line_before_the_message(self):
        log = "Mar 2, 2026 2:57:15 PM org.apache.zookeeper.ClientCnxn$SendThread run\nWARNING: Session 0x0 for server null, unexpected error\n"
        self.assertEqual([g["first"][:19] for g in groups_of(self.answer(self.write("app.log", log)))], ["2026-03-02T14:57:15"])

    def test_each_listed_line_of_one_millisecond_is_counted(self):
        log = "".join(LINE % (0, "INFO", "Have smaller server identifier, so dropping the connection: (%d, 1)" % peer) for peer in (2, 3))
        self.assertEqual([g["count"] for g in groups_of(self.answer(self.write("x.log", log)))], [2])

    def test_an_entry_that_overwrites_a_part_of_another_one_is_counted(self):
        entry = LINE % (0, "WARN", "Cannot open channel to 2 at election address birch:3888") + "java.net.ConnectException: Connection refused\n"
        whole = entry + "\tat java.net.PlainSocketImpl.socketConnect(Native Method)\n"
        cuts = range(len(entry) + len("\tat "), len(whole))
        for calm_lines in (0, 3000):
            log = LINE % (0, "INFO", "calm") * calm_lines + "".join(whole[:cut] for cut in cuts) + whole
            self.assertEqual([g["count"] for g in groups_of(self.answer(self.write("x.log", log)))], [len(cuts) + 1])

    def test_an_exception_below_a_debug_line_is_not_called_an_error(self):
        self.write("x.log", LINE % (0, "DEBUG", "Ignoring exception during shutdown input\njava.nio.channels.ClosedChannelException") + LINE % (1, "ERROR", "odd"))
        self.assertEqual([g["is_level_assumed"] for g in self.answer("x.log")["unexplained"]], [True, False])
        self.assertEqual(re.findall(r'error: "(\w+)', self.ok(None, "postmortem", "x.log")), ["odd"])

    def test_an_exception_belongs_only_to_the_message_before_it_if_the_lines_have_no_levels(self):
        expired = "Unable to reconnect to ZooKeeper service, session 0x1001 has expired\n"
        trace = "shop.TillException: odd\n\tat shop.Till.open(Till.java:1)\n\t... 5 more\nCaused by: shop.KeyException: lost\n"
        groups = groups_of(self.answer(self.write("app.log", expired + "opening the till\n" + trace)))
        self.assertEqual([(g["text"][:9], g["caused_by"]) for g in groups], [("shop.Till", "shop.KeyException: lost"), ("Unable to", None)])

    def test_info_lines_that_look_like_errors_have_a_meaning(self):
        for message, code in (("Got user-level KeeperException when processing sessionid:0x1 Error:KeeperErrorCode = NodeExists for /%s", "request-error"),
                              ("Closed socket connection for client /%s:40000 (no session established for client)", "no-session"),
                              ("%sEpoch not found! Creating with a reasonable default of 0.", "no-epoch-file")):
            with self.subTest(code):
                answer = self.answer(self.write("x.log", "".join(LINE % (i // 2, "INFO", message % word) for i, word in enumerate("abc"))))
                self.assertEqual(([(g["meaning"]["code"], g["count"]) for g in groups_of(answer)], answer["rest"]["well"]), ([(code, 3)], True))
        log = "2026-03-02 10:00:00,000 INFO Unable to reconnect to ZooKeeper service, session 0x1001 has expired\n"
        self.assertEqual(codes_of(groups_of(self.answer(self.write("app.log", log)))), ["expired"])

    def test_a_line_without_a_level_is_listed_if_it_states_a_known_problem(self):
        output = "ZooKeeper JMX enabled by default\nError contacting service. It is probably not running.\nUnknown command\n"
        self.assertEqual(codes_of(groups_of(self.answer(self.write("status.txt", output)))), ["script-no-reply"])

    def test_the_timeline_names_the_senders_of_votes_and_separates_distant_ones(self):
        vote = "Notification: 3 (n.leader), 0x0 (n.zxid), 0x1 (n.round), LOOKING (n.state), %d (n.sid), 0x0 (n.peerEpoch)"
        steps = ((0, "New election. My id = 1, proposed zxid=0x0"), (0, vote % 1), (1, vote % 2), (1, vote % 1), (30, vote % 1))
        answer = self.answer(self.write("x.log", "".join(LINE % (minute, "INFO", message) for minute, message in steps)))
        self.assertEqual(steps_of(answer), [(1, []), (2, ["1"]), (3, ["2"]), (5, ["1"])])

    def test_the_timeline_has_an_election_of_which_only_the_result_is_logged(self):
        for lines, steps in ((["FOLLOWING - LEADER ELECTION TOOK - 9"], [(1, [])]),
                             (["LEADING", "Follower sid: 2 : info : a", "LEADING - LEADER ELECTION TOOK - 9", "Follower sid: 3 : info : b"],
                              [(1, []), (2, ["2"]), (3, []), (4, ["3"])])):
            answer = self.answer(self.write("x.log", "".join(LINE % (0, "INFO", line) for line in lines)))
            self.assertEqual(steps_of(answer), steps)

    def test_entries_without_milliseconds_keep_their_times_if_a_paste_has_joined_them(self):
        log = "2026-03-02 10:00:00 WARN [shop] (main2026-03-02 10:00:08 ERROR [shop] KeeperErrorCode = Session expired for /till\n"
        self.assertEqual([g["first"][11:19] for g in self.answer(self.write("app.log", log))["explained"]], ["10:00:08"])

    def test_a_single_line_is_recognised_by_its_prefix_or_by_its_wording(self):
        for line, code in (("Mar 02 10:00:00 birch zookeeper-server-start.sh[7]: Caused by: java.io.IOException: keystore password was incorrect", "tls-store"),
                           ("zookeeper | [warning][os,thread] pthread_create failed (EPERM)", "no-threads"),
                           ("KeeperErrorCode = NewConfigNoQuorum", "no-new-quorum"), ("ERROR Table is in readonly mode (path: /zookeeper/a)", "clickhouse-read-only"),
                           ("SASL authentication failed using login context 'Client'.", "sasl")):
            with self.subTest(code):
                self.assertEqual(codes_of(groups_of(self.answer(self.write("x.log", line + "\n")))), [code])

    def test_a_prompt_before_the_first_line_is_no_other_process(self):
        line = "2026-03-02 10:00:00,000 INFO Opening socket connection to server birch:2181\n"
        for prefix in ("ann@birch:~$ ", "root@birch:/srv# ", "java.net.SocketException: Socket clo"):
            with self.subTest(prefix):
                self.assertEqual([one["files"] for one in self.answer(self.write("app.log", prefix + line + line))["logs"]], ["app.log"])

    def test_a_warning_before_the_first_timestamp_has_no_time_and_leads_to_no_conclusion(self):
        line, later = LINE % (0, "WARN", "Too many connections from /192.0.2.7 - max is 60"), LINE % (1, "INFO", "tickTime set to 2000")
        for first, is_timed in ((line, True), (line[1:], False), (line[20:], False), (line[line.index("Too"):], False)):
            with self.subTest(first):
                answer = self.answer(self.write("x.log", first + later))
                self.assertEqual([(g["meaning"]["code"], bool(g["first"])) for g in groups_of(answer)], [("too-many", is_timed)])
                self.assertEqual((len(answer["rest"]["causes"]), [n["note"] for n in answer["notes"]]), (1, []) if is_timed else (0, ["borrowed-time"]))

    def test_an_exception_without_a_timestamp_is_not_listed_with_the_time_of_an_earlier_line(self):
        for exception in ('Exception in thread "main" java.lang.IllegalStateException: odd', "java.lang.IllegalStateException: odd"):
            answer = self.answer(self.write("x.log", LINE % (0, "INFO", "tickTime set to 2000") + exception + "\n"))
            self.assertEqual([(g["first"], g["last"]) for g in groups_of(answer)], [(None, None)])

    def test_the_text_has_no_date_if_the_log_has_none(self):
        self.write("x.log", (LINE % (0, "INFO", "LOOKING"))[11:] + (LINE % (1, "WARN", "Too busy to snap"))[11:])
        self.assertEqual(set(re.findall(r"(\d-\d\d )?(10:0\d):00", self.ok(None, "postmortem", "x.log"))), {("", "10:00"), ("", "10:01")})

    def test_an_expiry_before_the_first_timestamp_is_neither_dated_nor_denied(self):
        self.write("x.log", (LINE % (0, "INFO", "Expiring session 0x1001, timeout of 6000ms exceeded"))[20:] + LINE % (1, "INFO", "running in standalone mode"))
        answer = self.answer("x.log")
        self.assertEqual((answer["sessions"], len(answer["limits"])), ([], 1))

    def test_a_connect_exception_is_a_refusal_only_if_it_states_no_other_error(self):
        for error, reason in (("Verbindungsaufbau abgelehnt", "connection refused"), ("Network is unreachable", "no route to host"),
                              ("Host is down (connect failed)", "no route to host"), ("Cannot assign requested address", "requested address")):
            with self.subTest(error):
                answer = self.answer_to("Cannot open channel to 2 at election address birch:3888\njava.net.ConnectException: " + error)
                self.assertRegex(answer["rest"]["causes"][0]["text"], reason + "$")

    def test_release_3_3_logs_its_id_in_an_election(self):
        answer = self.answer(self.write("x.log", "2026-03-02 10:00:00,000 - INFO [QuorumPeer] - New election. My id =  4, Proposed zxid = 0\n"))
        self.assertEqual([one["server"] for one in answer["logs"]], [4])

    def test_a_dropped_election_connection_shows_the_id_of_its_server(self):
        log = "[2026-03-02 10:00:00,000] INFO Have smaller server identifier, so dropping the connection: (3, 2)\n"
        self.assertEqual([one["server"] for one in self.answer(self.write("x.log", log))["logs"]], [2])

    def test_hiding_keeps_the_meaning_and_removes_the_message(self):
        self.answer_to("Quota exceeded: /secret count=9 limit=5", "Error closing socket for handler secret")
        answer = self.answer("--hide", "x.log")
        self.assertEqual(codes_of(groups_of(answer)), ["quota", "cleanup"])
        self.assertNotIn("secret", json.dumps(answer))

    def test_the_sessions_of_frameworks(self):
        for message in ("ConnectionManager Our previous ZooKeeper session was expired. Attempting to reconnect",
                        "[ZKHelixManager] KeeperState:Expired, SessionId: 1000000aaaa0001, instance: a, type: PARTICIPANT",
                        "regionserver:16020 received expired from ZooKeeper, aborting"):
            with self.subTest(message):
                answer = self.answer(self.write("app.log", "2026-03-02 10:00:00.000 WARN %s\n" % message))
                self.assertEqual(([c["cause"] for c in answer["rest"]["causes"]], codes_of(groups_of(answer))), (["client"], ["expired"]))

    def test_clickhouse_states_its_reason_on_the_next_line(self):
        log = ("2026.03.02 10:00:01.000000 [ 31 ] {} <Error> t: All connection tries failed while connecting to ZooKeeper\n"
               "Poco::Exception. Code: 1000, e.code() = 24, e.displayText() = I/O error: Too many open files\n")
        answer = self.answer(self.write("app.log", log))
        rest = answer["rest"]
        self.assertEqual((rest["unknown"], ["open files" in advice for advice in rest["advice"]]), ([], [True]))
        self.assertEqual([g["count"] for g in groups_of(answer)], [1])

    def test_the_message_of_a_client_outranks_the_words_of_a_server_in_it(self):
        log = "2026-03-02 10:00:00,000 ERROR [main] org.apache.zookeeper.ClientCnxn: ZooKeeper getData failed after 4 attempts\n"
        self.assertEqual(codes_of(groups_of(self.answer(self.write("app.log", log)))), ["hbase-retries"])

    def test_a_tls_cause_quotes_the_reason_in_its_line(self):
        answer = self.answer_to("Exception caught: javax.net.ssl.SSLHandshakeException: NotAfter: Sun Mar 01 00:00:00 UTC 2026")
        self.assertIn("NotAfter", answer["rest"]["causes"][0]["text"])

    def test_the_meaning_of_a_lost_leader_covers_a_connection_that_never_existed(self):
        answer = self.answer_to("Exception when following the leader\njava.net.ConnectException: Connection refused")
        self.assertIn("refusal", groups_of(answer)[0]["meaning"]["text"])

    def test_hiding_replaces_the_texts_that_causes_quote(self):
        self.answer_to(*("Unable to load database on disk\njava.io.IOException: /secret/log.%d is odd" % n for n in (1, 2)))
        plain, hidden = (self.answer(*flags, "x.log")["rest"]["causes"] for flags in ((), ("--hide",)))
        self.assertEqual((len(plain), len(hidden)), (2, 2))
        self.assertNotIn("secret", json.dumps(hidden))


class Archives(Case):
    def zip_of(self, folder=""):
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w") as z:
            for name, text in EXAMPLES.items():
                z.writestr(folder + name, text)
        return packed.getvalue()

    def setUp(self):
        super().setUp()
        if "cannot load" in self.pc(None, "postmortem", self.write("plain.zip", self.zip_of()))[2]:
            self.skipTest("libarchive is missing")

    def refusal(self, name, content, timeout=None):
        status, out, err = self.pc(None, "postmortem", self.write(name, content), timeout=timeout)
        self.assertEqual((status, out), (1, ""), err)
        return " ".join(err.split())

    def test_citations_keep_the_names_of_members_in_any_locale(self):
        self.env["LC_ALL"] = "C"
        answer = self.answer(self.write("logs.zip", self.zip_of("Störung/")))
        self.assertEqual(answer["outages"][0]["lines"][0]["file"], "logs.zip/Störung/zk2.log")

    def test_a_member_above_the_limit_is_refused_by_its_header(self):
        member = tarfile.TarInfo("core\x1b[2J")
        member.size = 1 << 42
        self.assertRegex(self.refusal("logs.tar", member.tobuf(tarfile.GNU_FORMAT) + bytes(1024)), r"logs.tar/core[^\x1b]* limit of 4 GB")

    @harness.slow
    def test_a_bomb_is_refused_long_before_the_limit_of_data(self):
        self.assertIn("500 times", self.refusal("zeros.gz", gzip.compress(bytes(1 << 24)) * 257))

    @harness.slow
    def test_a_small_file_may_have_any_ratio(self):
        self.assertTrue(self.answer(self.write("zk1.log.gz", gzip.compress(bytes(1 << 24) + EXAMPLES["zk1.log"].encode())))["logs"])

    @harness.slow
    def test_data_above_the_limit_are_refused(self):
        # zlib inflates this three times as fast as a single repeated byte, and the readers of logs find no separator in it.
        pattern = b"abcdefgh" * 7 + b"stuvwxyz"
        member = gzip.compress(pattern * (1 << 18)) + gzip.compress(bytes(1 << 15), compresslevel=0)
        self.assertIn("limit of 4 GB", self.refusal("large.gz", member * 257, timeout=300))

    @harness.slow
    def test_too_many_members_are_refused(self):
        folder = tarfile.TarInfo("a")
        folder.type = tarfile.DIRTYPE
        self.assertIn("100000 members", self.refusal("many.tgz", gzip.compress(folder.tobuf() * 1000) * 101))

    def test_an_intact_archive_that_cannot_be_read_is_not_called_damaged(self):
        plain = self.zip_of()
        for name, content, reason in (("secret.zip", plain[:6] + b"\x01" + plain[7:], "(?i)encrypt|passphrase"),
                                      ("method.zip", plain[:8] + b"\x09" + plain[9:], "(?i)unsupported"),
                                      ("a.7z", b"7z\xbc\xaf\x27\x1c" + bytes(40), "7z x"), ("a.rar", b"Rar!\x1a\x07\x01\x00", "unrar")):
            with self.subTest(name):
                refusal = self.refusal(name, content)
                self.assertRegex(refusal, reason)
                self.assertNotIn("damaged", refusal)

    def test_the_lines_before_the_end_of_a_truncated_member_are_used(self):
        text = (LINE % (0, "INFO", "calm") * 50 + LINE % (1, "WARN", "Too busy to snap") + LINE % (2, "INFO", "calm") * 500).encode()
        member = tarfile.TarInfo("zk.log")
        member.size = len(text)
        answer = self.answer(self.write("cut.tar", member.tobuf() + text[:-5000]))
        self.assertEqual((codes_of(answer["unexplained"]), answer["notes"][0]["note"]), (["slow-snapshot"], "damaged"))


class LargeExports(Case):
    def exports(self, n):
        """Returns documents of several services, each with n equal warnings."""
        line = LINE.strip() % (0, "WARN", 'odd "]} \\')
        return {"array": [{"line": line, "fields": {"pod": "a"}}] * n,
                "kibana": {"took": 1, "hits": {"total": n, "hits": [{"_source": {"message": line}}] * n}},
                "loki": {"data": {"result": [{"stream": {"pod": "a"}, "values": [["1772445600000000000", line]] * n}]}},
                "insights": {"results": [[{"field": "@message", "value": line}]] * n},
                "keyed by id": {"id-%d" % i: {"message": line} for i in range(n)},
                "long record": [{"message": line, "padding": "x" * 100000}] + [{"message": line}] * (n - 1)}

    @harness.slow
    def test_each_record_of_a_document_is_read(self):
        for n in (3, 3000):
            for name, document in self.exports(n).items():
                with self.subTest(name, records=n):
                    answer = self.answer(self.write("export.json", json.dumps(document, indent=1)))
                    self.assertEqual(([g["count"] for g in answer["unexplained"]], answer["notes"]), ([n], []))

    def test_a_truncated_document_keeps_its_whole_records(self):
        answer = self.answer(self.write("export.json", json.dumps(self.exports(100)["kibana"])[:-20]))
        self.assertEqual(([g["count"] for g in answer["unexplained"]], [n["note"] for n in answer["notes"]]), ([99], ["damaged"]))
