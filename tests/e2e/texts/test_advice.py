"""Runs the advice of refusals, and checks that it has removed the obstacle. Tests the messages after accidents of a laptop's day."""
import errno
import json
import os
import shutil
import signal
import subprocess

import advice
import harness
import launcher_case
import needs
from ensemble import program, wait_for
from zkserver_case import alive


class Refusals(launcher_case.Case):
    def refused_until_advised(self, folder, *command):
        status, out, err = self.pc(folder, "--json", *command)
        self.assertNotEqual(status, 0, command)
        result = json.loads(out.splitlines()[-1]) if out else {}
        advice.follow(result if "error" in result else err, self.env)
        self.ok(folder, *command)

    def test_a_cluster_that_is_down(self):
        folder = self.cluster("it's a folder")
        self.refused_until_advised(folder, "status")
        self.ok(folder, "down")
        self.refused_until_advised(folder, "status")

    def test_a_change_of_the_members(self):
        folder = self.up(1, "it's a folder")
        self.refused_until_advised(folder, "add")
        self.ok(folder, "pause", "1")
        self.refused_until_advised(folder, "remove", "4")

    def test_faults(self):
        folder = self.up()
        self.ok(folder, "drop-reply", "--no-wait")
        self.refused_until_advised(folder, "drop-request", "--no-wait")
        self.ok(folder, "heal")
        self.ok(folder, "stop", "1")
        advice.follow(self.done(folder, "resume", "1", code=4), self.env)
        self.assertTrue(self.servers(folder)["zoo1"]["serving"])

    def test_a_missing_save(self):
        self.refused_until_advised(self.up(1), "reset", "before")

    def test_a_refused_up_suggests_only_its_remedy(self):
        folder = self.up(1)
        _, out, err = self.pc(folder, "up", "3")
        self.assertNotIn("kill leader", out)
        self.assertEqual(self.objects(folder, "up", "3", code=1)[0]["commands"][0][-1], "down")
        advice.follow(err, self.env)
        self.ok(folder, "up", "3")


class AfterALoss(launcher_case.Case):
    def test_a_restored_backup_does_not_replace_the_later_writes(self):
        folder = self.up()
        data, backup = os.path.join(folder, "data"), os.path.join(self.folder, "backup")
        for number in range(5):
            self.ok(folder, "cli", "create", f"/old{number}")
        self.ok(folder, "stop", "1")
        shutil.copytree(os.path.join(data, "zoo1"), backup, symlinks=True)
        self.ok(folder, "lose-data", "all")
        self.ok(folder, "cli", "create", "/new")
        self.ok(folder, "stop", "all")
        shutil.rmtree(os.path.join(data, "zoo1"))
        shutil.copytree(backup, os.path.join(data, "zoo1"), symlinks=True)

        advice.follow(self.objects(folder, "why")[0], self.env)
        self.ok(folder, "cli", "get", "/new")


class Accidents(launcher_case.Case):
    def test_the_programs_are_moved(self):
        old, new, folder = os.path.join(self.folder, "v1"), os.path.join(self.folder, "v2"), self.cluster()
        os.mkdir(old)
        self.env["PSEUDO_CLUSTER_ZKSERVER"] = shutil.copy(program("zkserver"), old)
        self.ok(folder, "up", "3")
        self.ok(folder, "cli", "create", "/kept")
        os.rename(old, new)
        self.env["PSEUDO_CLUSTER_ZKSERVER"] = os.path.join(new, "zkserver")
        self.ok(folder, "kill", "1")
        self.assertEqual(self.pc(folder, "restart", "1")[0], 1)

        advice.follow(self.objects(folder, "why")[0], self.env)
        self.assertTrue(self.objects(folder, "why")[0]["well"])
        self.ok(folder, "cli", "get", "/kept")

    @harness.slow
    def test_the_data_are_moved(self):
        folder = self.up()
        self.ok(folder, "cli", "create", "/kept")
        data = os.path.join(folder, "data")
        os.rename(data, data + ".moved")
        self.ok(folder, "wait", "running", "=", "0")
        self.assertEqual(self.objects(folder, "why")[0]["commands"], [])

        os.rename(data + ".moved", data)
        advice.follow(self.objects(folder, "why")[0], self.env)
        self.ok(folder, "cli", "get", "/kept")

    def test_postmortem_does_not_call_the_logs_of_zkserver_healthy(self):
        folder = self.up()
        self.ok(folder, "kill", "leader")
        [answer] = self.objects(None, "postmortem", os.path.join(folder, "logs"))
        self.assertIn("zkserver", [note["note"] for note in answer["notes"]])
        self.assertNotIn("no outage", self.ok(None, "postmortem", os.path.join(folder, "logs")))

    def test_the_folder_is_renamed(self):
        old, new = self.up(1), os.path.join(os.path.realpath(self.folder), "renamed")
        os.rename(old, new)
        self.addCleanup(self.pc, new, "down")
        wait_for("the new folder in `ps`", lambda: [cluster["dir"] for cluster in self.objects(None, "ps")] == [new])

    def test_a_recorded_pid_belongs_to_another_process(self):
        folder = self.up(1)
        status = self.status(folder)
        self.ok(folder, "pause", "1")
        os.kill(status["supervisor"], signal.SIGKILL)
        wait_for("the exit of the paused server", lambda: not alive(status["servers"][0]["pid"]))

        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as job:
            job.send_signal(signal.SIGSTOP)
            os.waitpid(job.pid, os.WUNTRACED)
            with open(os.path.join(folder, "run", "pids"), "w") as f:
                f.write(f"{job.pid}\n")
            exit_code = self.pc(folder, "status")[0]
            resumed = os.waitpid(job.pid, os.WCONTINUED | os.WNOHANG)[0]
            job.kill()
        self.assertEqual((exit_code, resumed), (3, 0))

    def test_an_unreadable_lock_does_not_prove_that_the_cluster_is_down(self):
        folder = self.up(1)
        self.ok(folder, "down")
        lock = os.path.join(folder, "run", "supervisor.pid")
        os.unlink(lock)
        os.symlink(lock, lock)
        for command in ("status", "why"):
            status, _, err = self.pc(folder, command)
            self.assertNotEqual(status, 0)
            self.assertIn(os.strerror(errno.ELOOP), err)
            self.assertNotIn("owner", err)

    def test_the_disk_is_full(self):
        folder = self.cluster()
        mount = needs.MOUNTS.command("sh", "-ec", 'mount -t tmpfs -o size=20m small c; eval "$0"')
        script = '"$1" -C "$2" up 1; "$1" -C "$2" down; ! cat /dev/zero >c/fill 2>/dev/null; ! "$1" -C "$2" up; "$1" -C "$2" why || true'
        done = subprocess.run([*mount, script, program("pseudo-cluster"), folder], cwd=self.folder, env=self.env, capture_output=True,
                              text=True, timeout=self.limit, check=True)
        self.assertTrue(done.stderr)
        for line in done.stderr.splitlines():
            self.assertIn("free space", line)
