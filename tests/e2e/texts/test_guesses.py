"""Tests `start`, and the command lines that users know from other tools."""
import json
import re
import shlex
import subprocess

import harness
import launcher_case
from ensemble import DEADLINE, program


class Case(launcher_case.Case):
    def column(self, folder, field):
        return [server[field] for server in self.status(folder)["servers"]]

    def follow_advice(self, output):
        """Runs each command that the output suggests. Returns their last two words."""
        lines = re.findall(r"(?m)^to \w+(?: \w+)?: (.*)$", output)
        for line in lines:
            subprocess.run(["sh", "-c", line], cwd=self.folder, env=self.env, check=True, capture_output=True, timeout=DEADLINE)
        return [shlex.split(line)[-2:] for line in lines]


class Start(Case):
    def test_five_empty_servers_one_by_one(self):
        folder = self.cluster()
        self.ok(folder, "up", "5", "--no-start")
        votes, results = [], []
        for server in "12345":
            *events, end = self.objects(folder, "start", server)
            votes.append({event["sid"]: event["leader"] for event in events if event.get("fact") == "vote"})
            results.append((end["outcome"], end["leader"]))
        self.assertEqual(votes[:3], [{1: 1}, {1: 2, 2: 2}, {1: 3, 2: 3, 3: 3}])
        self.assertEqual(results, [("no-quorum", None), ("no-quorum", None), ("write", 3), ("untouched", 3), ("untouched", 3)])
        self.assertEqual(self.column(folder, "role"), ["follower", "follower", "leader", "follower", "follower"])

    def test_servers_that_have_not_started_show_the_zxid_of_their_data(self):
        folder = self.up(1)
        zxids = self.column(folder, "zxid")
        self.assertNotIn("0x0", zxids)
        self.ok(folder, "down")
        self.ok(folder, "up", "--no-start")
        self.assertEqual(self.column(folder, "zxid"), zxids)

    def test_running_and_paused_servers_are_not_changed(self):
        folder = self.up(5)
        self.ok(folder, "pause", "2")
        pids = self.column(folder, "pid")
        for target in "all", "1,2,3", "down", "random":
            self.ok(folder, "kill", "1")
            self.assertEqual(self.done(folder, "start", target)["targets"], [1])
        for target in "all", "2", "leader", "down":
            self.assertEqual(self.done(folder, "start", target)["outcome"], "nothing")
        self.assertEqual(self.column(folder, "pid")[1:], pids[1:])
        self.assertEqual(self.column(folder, "state")[:3], ["serving", "paused", "serving"])
        self.assertEqual([self.pc(folder, "start", *words)[0] for words in ([], ["9"])], [2, 4])

    def test_the_killed_leader_is_named(self):
        folder = self.up()
        for verb in "restart", "start":
            killed, = self.done(folder, "kill", "leader")["targets"]
            self.assertEqual(self.follow_advice(self.ok(folder, verb, "leader")), [["start", str(killed)]])
            self.assertEqual(self.column(folder, "state"), ["serving"] * 3)

    def test_heal_advises_other_commands(self):
        folder = self.up(5)
        for line in "kill 1", "pause 2", "clock 3 +5s":
            self.ok(folder, *line.split())
        self.assertEqual(self.follow_advice(self.ok(folder, "heal")), [["start", "1"], ["resume", "2"]])
        self.assertEqual(self.column(folder, "state"), ["serving"] * 5)


class Words(Case):
    def test_targets(self):
        folder = self.up(5)
        for line, targets in (("kill 1 2", [1, 2]), ("start zoo1, 2", [1, 2]), ("kill -9 1", [1]), ("kill --no-wait -KILL 2", [2]),
                              ("start zoo1 down", [1, 2]), ("pause 1", [1]), ("pause followers", [2, 3, 4]), ("resume followers", [1, 2, 3, 4])):
            self.assertEqual(self.done(folder, *line.split())["targets"], targets, line)
        for line in "kill 1 5s", "kill 1 x", "kill -9", "kill -15 1", "stop -9 1", "status 1 x", "lose-data follower 2", "kill 2 followers":
            self.assertEqual(self.pc(folder, *line.split())[0], 2, line)
        for line in "kill 1 9", "kill observers":
            self.assertEqual(self.pc(folder, *line.split())[0], 4, line)
        self.assertEqual(self.column(folder, "state"), ["serving"] * 5)
        self.assertEqual([server["id"] for server in self.objects(folder, "status", "zoo1", "leader")[0]["servers"]], [1, 5])

    def test_tail(self):
        folder = self.up()
        self.assertEqual([len(self.objects(folder, "logs", "1", "2", "--tail", n)) for n in "03"], [0, 6])

    def test_the_server_of_the_shell(self):
        folder = self.up()
        for name, server in ("leader", 3), ("zoo1", 1), ("2", 2), (self.column(folder, "client")[0], 1), ("follower:2/zookeeper", 2):
            shown = self.ok(folder, "cli", "-timeout", "9000", "-server", name, "ls", "/")
            self.assertEqual("quota" in shown, "/" in name)
            if "/" not in name:
                self.assertEqual(self.server_of_session(folder, name), server)
        self.assertEqual(self.pc(folder, "cli", "-server", "zoo9", "ls", "/")[0], 4)

    def server_of_session(self, folder, name):
        """The first byte of a session id is the id of the server that has opened the session."""
        command = [program("pseudo-cluster"), "-C", folder, "cli", "-server", name]
        done = subprocess.run(command, input=f"create -e /{name}\nstat /{name}\n", env=self.env, check=True, capture_output=True, text=True, timeout=DEADLINE)
        return int(re.search(r"ephemeralOwner = (\w+)", done.stdout)[1], 16) >> 56

    def test_a_scenario_kills_servers_and_processes(self):
        script = f"{self.folder}/faults.sh"
        with open(script, "w") as file:
            file.write("kill -9 zoo1\nassert serving = 2\nstart 1\nassert serving = 3\nsleep 60 &\nkill -9 $!\n"
                       "if pseudo_cluster_names_process -9 1; then exit 1; fi\n")
        self.ok(None, "run", "--faults", script)


class Advice(Case):
    def suggested(self, *words):
        """Returns the commands that the error of a command line names."""
        status, _, err = self.pc(None, *words)
        self.assertEqual(status, 2, words)
        return re.findall(r"(?: `|did you mean ')([a-z-]+)", err)

    def test_a_guess_names_the_command(self):
        for line, command in (("revive 1", "start"), ("zkCli.sh", "cli"), ("delete /a", "cli"), ("tail 1", "logs"), ("leader", "status"),
                              ("scale 5", "add"), ("clean", "down"), ("help shell", "cli"), ("stauts", "status"), ("status -w", "watch"),
                              ("kill -15 1", "stop"), ("kill -STOP 1", "pause"), ("down 2", "stop"), ("start", "up")):
            self.assertEqual(self.suggested(*line.split())[:1], [command], line)

    @harness.slow
    def test_no_typing_error_suggests_a_command_that_deletes(self):
        deleting = {"remove", "reset", "lose-data", "damage", "import"}
        names = {json.loads(line)["name"] for line in self.ok(None, "--json", "help").splitlines()}
        self.assertLess(deleting, names)
        for name in deleting:
            for i in range(1, len(name)):
                for word in {name[:i], name[:i] + name[i + 1:], name[:i] + "x" + name[i:]} - names:
                    self.assertFalse(deleting.intersection(self.suggested(word)), word)
