"""Tests every command with --json: it must print one object per line with the fields that docs/reference/json.md lists. An end-to-end test must use
every command and option of the help."""
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

import ensemble
import harness
import network_case

HERE = os.path.dirname(os.path.abspath(__file__))
DOCS = os.path.join(HERE, "..", "..", "..", "docs", "reference")
# Commands that print no objects, as docs/reference/json.md says.
SCRIPTS = {"cli", "completion", "every", "run"}


def quoted(text):
    return set(re.findall(r"`([^`]+)`", text))


class Docs:
    """The fields according to docs/reference/json.md and docs/reference/events.md."""

    def __init__(self):
        with open(os.path.join(DOCS, "json.md")) as f, open(os.path.join(DOCS, "events.md")) as g:
            text, events = f.read(), g.read()
        self.facts = {}
        for row in self.rows(events, "Events"):
            for kind in quoted(row[0]):
                self.facts.setdefault(kind, set()).update(quoted(row[1]))
        writes = self.rows(text, "Interrupted writes")
        self.write = {f for row in writes for f in quoted(row[0])}
        fields = [row for row in self.rows(text, "Incidents") if len(row) == 2 and row not in writes]
        self.incident = {f for row in fields for f in quoted(row[0])}
        self.at_times = {f for row in fields if row[1].startswith("present only") for f in quoted(row[0])}
        self.commands = {}
        verbs = {verb for row in self.rows(text, "Requests") for verb in quoted(row[0])}
        for section in self.section(text, "Commands").split("\n### ")[1:]:
            title = section.splitlines()[0]
            rows = [row for row in self.cells(section) if len(row) == 3]
            always = {f for row in rows if row[2] == "always" for f in quoted(row[0])}
            others = {f for row in rows for f in quoted(row[0])} - always
            for command in quoted(title) | (verbs if title.startswith("Faults") else set()):
                self.commands.setdefault(command, []).append((always, others))
        fields = self.rows(text, "Fields of a server")
        self.server = {f for row in fields if row[-1] == "always" for f in quoted(row[0])}
        self.server_at_times = {f for row in fields if len(row) == 3 for f in quoted(row[0])} - self.server
        self.fault = {f for row in fields if len(row) == 2 for f in quoted(row[0])}

    @staticmethod
    def section(text, heading):
        """Returns the text below a heading, with its subsections."""
        level, rest = re.search(r"(?ms)^(##+) %s\n(.*)" % heading, text).groups()
        return re.split(r"(?m)^#{2,%d} " % len(level), rest)[0]

    @staticmethod
    def cells(section):
        """Returns the cells of each row of the tables in a text."""
        lines = [l.strip() for l in section.splitlines() if l.startswith("|")]
        return [[c.strip() for c in l.strip("|").split("|")] for l in lines if not re.match(r"^\|[ |-]*$", l)]

    def rows(self, text, heading):
        return self.cells(self.section(text, heading))


class Json(network_case.Case):
    def setUp(self):
        super().setUp()
        self.docs = Docs()
        self.seen = set()

    def verbs(self):
        return [json.loads(l)["name"] for l in self.ok(None, "--json", "help").splitlines()]

    def objects(self, folder, verb, *args, code=0):
        status, out, err = self.pc(folder, "--json", verb, *args)
        self.assertEqual(status, code, "%s %s: %s%s" % (verb, args, out, err))
        self.seen.add(verb)
        lines = [json.loads(l) for l in out.splitlines()]
        for o in lines:
            self.assertIsInstance(o, dict)
            self.check(verb, o)
        return lines

    def complaint(self, verb, o):
        """Returns the differences between an object and the documentation as text."""
        best = min(self.docs.commands[verb], key=lambda c: len(c[0] - set(o)) + len(set(o) - c[0] - c[1]))
        return "%s: not documented %s, not there %s" % (verb, sorted(set(o) - best[0] - best[1]), sorted(best[0] - set(o)))

    def check(self, verb, o):
        """Checks that this object has exactly the documented fields."""
        if "fact" in o and o["fact"] not in ("torture", "recovery-cell", "recovery-summary", "traffic", "cluster"):
            self.assertLessEqual(set(o) - {"t", "sid", "fact", "op", "verb", "command", "within_us", "now", "ensemble"}, self.docs.facts.get(o["fact"], set()), o)
            self.assertIn(o["fact"], self.docs.facts)
            return
        if verb == "timeline":
            self.assertEqual(set(o) | self.docs.at_times, self.docs.incident, o)
            for fact in o["facts"]:
                self.check("kill", {k: v for k, v in fact.items() if k != "says"})
            for write in o["writes"]:
                self.assertEqual(set(write) - {"error"}, self.docs.write, write)
            return
        fits = [1 for always, others in self.docs.commands[verb] if always <= set(o) <= always | others]
        self.assertTrue(fits, self.complaint(verb, o))
        for server in o.get("servers", ()) if verb != "torture" and "end" not in o else ():
            self.assertLessEqual(set(server), self.docs.server | self.docs.server_at_times, server)
            self.assertLessEqual(self.docs.server, set(server), server)
            self.assertLessEqual(set(server["faults"]), self.docs.fault, server)
        for server in o["servers"] if "end" in o and "servers" in o else ():
            self.assertEqual(set(server) - {"damage"}, {"id", "role", "state"})

    def test_every_verb(self):
        folder, file = self.cluster(), os.path.join(self.folder, "all.json")
        run = lambda *args, **kw: self.objects(folder, *args, **kw)
        run("up", "3", "--tls")
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        zk.create("/a", b"\xff", ephemeral=True)
        zk.transaction().create("/b", b"x")
        zk.create("/b", b"x")
        t = zk.transaction()
        t.create("/b/c")
        t.delete("/nix")
        t.commit()
        self.break_everything(run)
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        zk.create("/mine", ephemeral=True)
        for args in (("sessions",), ("expire", "--owner", "/mine"), ("timeline",), ("why",), ("why", "zoo1"),
                     ("why", hex(zk.client_id[0])), ("assert", "serving", "=", "3"), ("logs", "-n", "2"), ("tree",), ("log",),
                     ("diff", "1", "2"), ("save", "base"), ("save", "--list"), ("reset", "base"), ("save", "--delete", "base"),
                     ("export", file), ("import", file, "--merge"), ("export", "--apache", file + "-apache"),
                     ("import", "--apache", file + "-apache", "--replace"), ("ps",), ("ui",), ("env",), ("version",), ("help",),
                     ("help", "kill"), ("status",)):
            self.assertTrue(run(*args), args)
        run("spawn", "idle", "--lazy", "--", "sh", "-c", "echo hello; exec sleep 600")
        for args in (("pause", "service:idle"), ("restart", "service:idle"), ("wait", "services"), ("status",), ("timeline",), ("kill", "service:idle")):
            self.assertTrue(run(*args), args)
        run("logs", "service:idle")
        run("torture", "--here", "--seconds", "1", "--clients", "2")
        self.objects(None, "torture", "--recovery", "--only", "DIFF voted kill")
        run("traffic", "--for", "2s")
        self.assertEqual(len(self.objects(None, "learn", "2")), 1)
        self.assertGreater(len(self.objects(None, "explore", "--faults", "request-lost", "--", ensemble.program("zkcli"), "create", "/a")), 1)
        self.objects(None, "drill", "--", "true", code=4)
        self.assertTrue(self.objects(None, "postmortem", os.path.join(DOCS, "..", "outage", "zk1.log")))
        self.attached(self.status(folder)["connect"])
        self.examples(run)
        self.watched(folder)
        run("status", code=3)
        self.assertEqual(self.seen, set(self.verbs()) - SCRIPTS)

    @harness.slow
    def test_a_drill_with_a_failure(self):
        lines = self.objects(None, "drill", "--only", "leader-dies,session-expired", "--within", "1s", "--keep", "--", sys.executable,
                             os.path.join(DOCS, "..", "..", "examples", "forgetful.py"), code=1)
        self.assertEqual([line.get("result") for line in lines], [None, "survived", "failed", None])

    @harness.slow
    def test_a_drill_of_the_example_in_the_help(self):
        lines = self.objects(None, "drill", "--only", "session-expired", "--", sys.executable, os.path.join(DOCS, "..", "..", "examples", "member.py"))
        self.assertEqual([line.get("result") for line in lines], [None, "survived", None])

    def break_everything(self, run):
        for args in (("kill", "leader"), ("restart", "all"), ("restart", "all", "--rolling"), ("stop", "follower"), ("up",), ("pause", "follower"), ("resume", "all"),
                     ("partition", "1", "/", "2,3"), ("heal",), ("isolate", "follower", "--one-way", "in"),
                     ("slow", "1", "--delay", "2ms", "--jitter", "1ms"), ("slow-clients", "1", "--rate", "1MB/s"), ("drop-clients", "1", "--refuse"), ("drop-clients", "2", "--cut"),
                     ("disk", "1", "slow", "1ms"), ("clock", "1", "+1s"), ("certificate", "1", "expired"), ("kill", "leader", "--at", "commit", "--power-loss"),
                     ("status",), ("heal",), ("stepdown",), ("snapshot",), ("kill", "follower", "--power-loss"), ("restart", "all"),
                     ("kill", "1", "--at", "uptodate", "--power-loss"), ("status",), ("restart", "1"), ("up",),
                     ("damage", "follower", "log"), ("status",), ("why",), ("heal",),
                     ("disk", "follower", "full"), ("disk", "all", "ok"), ("wait", "serving"), ("add", "--observer"), ("remove", "4")):
            self.assertTrue(run(*args), args)
        for args in (("kill", "9"), ("heal", "9"), ("expire", "0x1"), ("kerberos", "down"), ("drop-name", "1")):
            end = run(*args, code=4)[-1]
            self.assertEqual(end["exit"], 4)
            self.assertTrue(end["error"])
        for verb in ("drop-request", "drop-reply", "drop-event", "delay-write"):  # they wait for a request, and there is none
            self.assertEqual(run(verb, "--timeout", "10ms", code=5)[-1]["outcome"], "timeout")

    def examples(self, run):
        """Runs the first example in the help of each verb that the lists above do not contain."""
        for verb in sorted(set(self.verbs()) - SCRIPTS - self.seen - {"watch", "down", "attach"}):
            text = json.loads(self.ok(None, "--json", "help", verb))["help"]
            line = re.search(r"(?m)^ +pseudo-cluster (%s\b[^#\n]*)" % verb, text)
            self.assertTrue(line, "the help of %s has no example" % verb)
            self.assertTrue(run(*shlex.split(line[1])), line[1])

    def attached(self, connect):
        """Attaches the same ensemble in a second folder."""
        folder = self.cluster("attached")
        for args in (("attach", connect), ("status",), ("tree",), ("diff", "1", "2"), ("timeline",), ("why",), ("down",)):
            self.assertTrue(self.objects(folder, *args) or args[0] == "timeline", args)

    def watched(self, folder):
        """Runs `watch` until the cluster is stopped."""
        watch = subprocess.Popen([ensemble.program("pseudo-cluster"), "-C", folder, "--json", "watch"], env=self.env, text=True,
                                 stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        first = json.loads(watch.stdout.readline())
        self.assertEqual(first["fact"], "cluster")
        self.objects(folder, "down")
        out, _ = watch.communicate(timeout=ensemble.DEADLINE)
        for line in out.splitlines():
            self.check("watch", json.loads(line))
        self.seen.add("watch")

    def test_every_kind_of_fact_is_documented(self):
        """The documentation must list all kinds of events, except replies to the supervisor and those that only `watch` uses."""
        with open(os.path.join(HERE, "..", "..", "..", "lib", "control", "trace_rows.h")) as f:
            kinds = set(re.findall(r'EVENT\(TRACE_\w+, "([a-z-]+)"', f.read()))
        self.assertEqual(kinds - {"answer", "status", "warning", "cluster", "note"}, set(self.docs.facts))

    @harness.slow
    def test_verbs_and_options_all_have_a_test(self):
        """A test file must use the command together with each of its options, in the long or short form."""
        tests = pathlib.Path(HERE).parents[1]
        texts = [f.read_text() for f in (*tests.glob("e2e/*/test_*.py"), *tests.glob("support/*.py")) if f.name != "test_json.py"]
        missing = []
        for verb in self.verbs():
            of_verb = [t for t in texts if verb in t and re.search(r"""["' ]%s["' ,]""" % verb, t)]
            for forms in self.options(verb) or [("", )]:
                if not any(form in t and re.search(r"""["' ]%s["' =\n]""" % form, t) for t in of_verb for form in forms):
                    missing.append("%s %s" % (verb, forms[-1]))
        self.assertEqual(missing, [])

    def options(self, verb):
        """Yields the forms of each option: ("-q", "--quiet")."""
        help = json.loads(self.ok(None, "--json", "help", verb))["help"]
        found = re.findall(r"(?m)^ {1,4}(-\w)?(?:, )?(--[a-z-]+)?(?:, (-\w))?(?= |$)", help)
        forms = {tuple(f for f in one if f) for one in found}
        return sorted(f for f in forms if f and not {"--json", "--timeout"} & set(f))
