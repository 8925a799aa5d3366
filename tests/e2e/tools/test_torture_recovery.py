"""Tests `torture --recovery`: it passes on zkserver, and fails on servers with a seeded bug or a known defect."""
import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import xml.etree.ElementTree
from pathlib import Path

import harness
import launcher_case
from ensemble import program, seeded_program

# With the default, a busy machine causes timeouts, so that a step may be missed. No cell of these tests waits for a timeout.
PATIENT = ("--set", "tickTime=400")


def free_memory():
    """Yields the bytes that are free on a Linux machine, and in each control group of this process."""
    yield 1024 * int(re.search(r"MemAvailable: *(\d+)", Path("/proc/meminfo").read_text())[1])
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        names = ("memory.limit_in_bytes", "memory.usage_in_bytes") if controllers else ("memory.max", "memory.current")
        own = Path(f"/sys/fs/cgroup/{controllers}{path}")
        for group in (own, *own.parents):
            with contextlib.suppress(OSError, ValueError):  # the group has no limit
                limit, used = (int((group / name).read_text()) for name in names)
                yield limit - used


class Case(launcher_case.Case):
    limit = 600

    def torture(self, *args, code=0):
        """Returns the cells and the summary."""
        *cells, summary = self.objects(None, "torture", "--recovery", *args, code=code)
        return cells, summary

    def finds(self, violation, *args):
        """Returns whether a cell has this violation. Interrupts the run after the first such cell."""
        with subprocess.Popen([program("pseudo-cluster"), "--json", "torture", "--recovery", *args], env=self.env, text=True,
                              stdout=subprocess.PIPE) as torture:
            is_found = any(json.loads(line).get("violation") == violation for line in torture.stdout)
            torture.send_signal(signal.SIGINT)
            rest = torture.stdout.readlines()
        if is_found:
            self.assertGreater(json.loads(rest[-1])["failed"], 0)
        return is_found

    def assert_finds(self, violation, *args, runs=1):
        self.assertTrue(any(self.finds(violation, *args) for _ in range(runs)), f"no cell has the violation {violation}")

    def left(self):
        return [name for name in os.listdir(self.folder) if name.startswith("pseudo-cluster-")]

    def seed_bug(self, name):
        self.env.update(PSEUDO_CLUSTER_ZKSERVER=seeded_program(name, "zkserver"))


class Quick(Case):
    @harness.slow
    def test_each_kind_is_brought_about(self):
        junit, page = os.path.join(self.folder, "junit.xml"), os.path.join(self.folder, "page.html")
        cells, summary = self.torture("--only", "history-stored power-loss", "--jobs", "2", "--junit", junit, "--report", page, *PATIENT)
        self.assertEqual({c["kind"]: c["result"] for c in cells},
                         dict.fromkeys(["DIFF", "caught-up", "TRUNC", "SNAP", "empty", "rejoin", "differs", "observer", "blackout", "large", "reconfig",
                                        "slow-disk"],
                                       "passed"), cells)
        self.assertTrue(all(c["acknowledged"] > 0 and c["faults"][0]["server"] for c in cells))
        self.assertEqual((summary["passed"], summary["failed"], summary["untried"]), (12, 0, 0))
        self.assertTrue(all(0 < c["slowest_recovery_us"] < c["took_us"] for c in cells), cells)
        slowest = {c["cell"]: c["slowest_recovery_us"] for c in cells}
        self.assertEqual([summary["slowest_recovery_us"], slowest[summary["slowest_cell"]]], [max(slowest.values())] * 2)
        self.assertEqual(len(xml.etree.ElementTree.parse(junit).findall(".//testcase")), 12)
        with open(page) as f:
            recorded = json.loads(f.read().split('id="recorded">')[1].split("</script>")[0])
        for cell in recorded["recovery"]["cells"]:
            self.assertIn("history-stored", [step["at"] for incident in cell["incidents"] for step in incident.get("steps", ())])
        self.assertEqual(self.left(), [])

    def test_a_pair_and_a_step_that_is_not_reached(self):
        junit = os.path.join(self.folder, "junit.xml")
        cells, summary = self.torture("--only", "DIFF follower voted kill then elected truncated follower kill", "--junit", junit, *PATIENT)
        self.assertEqual({c["faults"][1]["step"]: c["result"] for c in cells}, {"elected": "passed", "truncated": "not-reached"})
        self.assertEqual(len(xml.etree.ElementTree.parse(junit).findall(".//skipped")), 1)
        self.torture("--only", "DIFF follower voted kill then truncated kill", code=1)

    @harness.slow
    def test_pairs_end_after_the_given_time(self):
        _, summary = self.torture("--faults", "2", "--seconds", "1", "--seed", "3", "--jobs", "1")
        self.assertEqual((summary["seed"], summary["failed"]), (3, 0))
        self.assertGreater(summary["untried"], 10000)

    @harness.slow
    def test_a_finding_has_a_command_that_repeats_it(self):
        self.seed_bug("no-trunc")
        status, out, _ = self.pc(None, "torture", "--recovery", "--only", "TRUNC follower uptodate kill", "-n", "4",
                                 "--set", "snapCount=5000", "--keep")
        self.assertEqual(status, 1, out)
        self.assertTrue(self.left())
        again = shlex.split(out.split("again: ")[1].splitlines()[0])
        self.assertEqual(again[:7], ["pseudo-cluster", "torture", "--recovery", "-n", "4", "--set", "snapCount=5000"])
        cells, _ = self.torture(*again[3:], code=1)
        self.assertEqual([c["result"] for c in cells], ["failed"])

    @harness.slow
    def test_ctrl_c_prints_what_was_tried_and_leaves_nothing(self):
        with subprocess.Popen([program("pseudo-cluster"), "--json", "torture", "--recovery", "--jobs", "2", *PATIENT], env=self.env,
                              text=True, stdout=subprocess.PIPE) as torture:
            self.assertNotEqual(json.loads(torture.stdout.readline())["result"], "failed")
            torture.send_signal(signal.SIGINT)
            summary = json.loads(torture.stdout.readlines()[-1])
        self.assertEqual((torture.returncode, summary["failed"], self.left()), (130, 0, []))
        self.assertGreater(summary["untried"], 0)

    @harness.slow
    def test_the_data_are_in_memory_unless_a_folder_is_chosen_or_kept(self):
        if not os.access("/dev/shm", os.W_OK) or min(shutil.disk_usage("/dev/shm").free, *free_memory()) < 2 << 30:
            self.skipTest("/dev/shm or the memory has too little room")
        server, places = os.path.join(self.folder, "server"), os.path.join(self.folder, "places")
        with open(server, "w") as f:
            f.write(f'#!/bin/sh\npwd -P >>{shlex.quote(places)}\nexec {shlex.quote(program("zkserver"))} "$@"\n')
        os.chmod(server, 0o755)
        for tmpdir, options, expected in (("", (), "/dev/shm"), ("", ("--keep",), "/tmp"), (self.folder, (), self.folder)):
            with self.subTest(expected):
                self.env.update(TMPDIR=tmpdir, PSEUDO_CLUSTER_ZKSERVER=server)
                self.torture("--only", "DIFF follower uptodate kill", *options, *PATIENT)
                with open(places) as f:
                    ensembles = set(f.read().splitlines())
                os.remove(places)
                self.assertEqual({os.path.dirname(folder) for folder in ensembles}, {os.path.realpath(expected)})
                self.assertFalse(any(map(os.path.exists, ensembles)))

    def test_wrong_options(self):
        for wrong in ("--only kill", "--engine apache", "--recovery --round 1", "--recovery --here", "--recovery -n 2", "--recovery --faults kill",
                      "--recovery --only nothing", "--recovery --only 'DIFF truncated'", "--recovery --engine x"):
            self.assertEqual(self.pc(None, "torture", *shlex.split(wrong))[0], 2, wrong)


@harness.slow
class Whole(Case):
    def test_zkserver_survives_faults_at_one_step(self):
        del self.env["TMPDIR"]
        cells, summary = self.torture("--jobs", "4", "--only", "sync-received power-loss isolate", *PATIENT)
        self.assertEqual((summary["failed"], {cell["result"] for cell in cells} - {"not-reached"}), (0, {"passed"}))

    @harness.nightly
    def test_zkserver_survives_each_fault(self):
        del self.env["TMPDIR"]  # the data are then in memory, as for most users
        _, summary = self.torture("--jobs", "4", "--only", "power-loss isolate")
        self.assertEqual(summary["failed"], 0)
        self.assertLess(summary["not_reached"], summary["passed"] / 20)  # a busy machine causes unplanned elections

    def test_seeded_bugs_of_recovery_are_found(self):
        for bug, only in (("no-trunc", "SNAP follower elected kill"), ("votes-ignore-zxid", "rejoin follower uptodate kill"),
                          ("data-may-differ", "differs follower uptodate kill"), ("votes-for-less", "differs quorum-synced kill"),
                          ("waits-for-all", "DIFF leader elected pause")):  # the last one waits for the limit of a cell
            with self.subTest(bug):
                self.seed_bug(bug)
                cells, _ = self.torture("--only", only, *PATIENT, code=1)
                self.assertEqual([c["result"] for c in cells], ["failed"])
        # An assertion fails, usually already at the start. A leader serves too early only if its follower is slower, which the pause ensures.
        for bug in ("epoch-not-stored", "promise-before-fsync", "serves-too-early"):
            with self.subTest(bug):
                self.seed_bug(bug)
                self.assertIn(self.pc(None, "torture", "--recovery", "--only", "DIFF follower sync-received pause", *PATIENT)[0], (1, 125))

    def test_a_commit_before_the_fsync_of_the_leader_is_found(self):
        self.seed_bug("leader-counts-itself-early")
        cells, _ = self.torture("--only", "slow-disk follower uptodate newleader-acked", *PATIENT, code=1)
        self.assertIn("lost-write", [c["violation"] for c in cells])

    def test_commits_during_a_snapshot_must_follow_it(self):
        self.torture("--only", "busy", *PATIENT)
        self.seed_bug("snapshot-skips-commits")
        cells, _ = self.torture("--only", "busy", *PATIENT, code=1)
        self.assertEqual([c["result"] for c in cells], ["failed"])

    def test_losses_that_a_recovery_repairs_or_hides_are_found(self):
        for bug, only, violation in (("persisted-covers-the-next-batch", "blackout", "lost-write"),  # only some cells lose a write
                                     ("trunc-only-in-memory", "TRUNC follower", "data-replaced")):
            with self.subTest(bug):
                self.seed_bug(bug)
                self.assert_finds(violation, "--only", only, *PATIENT)
        # This bug acts only if the member stores its epoch without a transaction. On a busy machine, the member sometimes misses the last
        # write before the blackout. It then stores both together, and the cell rightly passes.
        self.seed_bug("epochs-not-awaited")
        self.assert_finds("lost-epoch", "--only", "blackout follower epoch-stored newleader-acked", *PATIENT, runs=3)
        self.seed_bug("new-leader-shortens-sessions")
        # A leader must last for three ticks. So the ticks are short, and the cells include the kinds that wait.
        self.assert_finds("lost-session", "--only", "follower kill", "--jobs", "4")


@harness.slow
class Stalled(Case):
    def stall(self, command, only, code):
        """Runs trials on servers that elect no leader during a pause if their tick is short. They run the shell command first."""
        self.replace_server(f"""
grep -qx tickTime=50 confs/zoo1.cfg || exec {shlex.quote(program("zkserver"))} "$@"
{command}
exec {shlex.quote(seeded_program("waits-for-all", "zkserver"))} "$@"
""")
        return self.torture("--only", only, "--jobs", "3", code=code)

    def test_a_trial_that_fails_only_with_the_short_tick_is_repeated(self):
        cells, summary = self.stall(":", "DIFF leader elected epoch-accepted kill pause", code=0)
        repeated = [c["faults"][0]["fault"] for c in cells if "repeated_after" in c]
        self.assertEqual((summary["passed"], summary["repeated"]), (4, len(repeated)))
        self.assertIn("pause", repeated)

    def test_a_repetition_hides_no_loss(self):
        [cell], summary = self.stall("mkdir -p data/zoo1/damaged-1", "DIFF leader elected pause", code=1)
        self.assertEqual((cell["violation"], summary["repeated"]), ("data-replaced", 0))


@harness.slow
class SlowReading(Case):
    """The trial `busy` writes 12 MB, of which a third is in ephemeral znodes. So its last reading transfers at least 8.3 MB from each server.
    A wait of that trial ends after 40 s."""

    def read_at(self, rate, code):
        """Limits the bandwidth of the clients when the second killed server starts again, which precedes the reading."""
        self.replace_server(f"""
[ "$(grep -sc 'killed with' logs/supervisor.log)" != 2 ] ||
    {shlex.quote(program("pseudo-cluster"))} -C . slow-clients all --rate {rate} >&2
exec {shlex.quote(program("zkserver"))} "$@"
""")
        [cell], _ = self.torture("--only", "busy", code=code)
        return cell

    def test_a_reading_that_advances_may_take_longer_than_a_wait(self):
        cell = self.read_at("200KB/s", code=0)
        self.assertEqual(cell["result"], "passed")
        self.assertGreater(cell["took_us"], 40_000_000)  # the bandwidth limit guarantees this time

    def test_a_reading_without_a_znode_for_a_whole_wait_fails(self):
        self.assertEqual(self.read_at("5KB/s", code=1)["violation"], "not-serving")


@harness.peers
class Apache(Case):
    def test_the_steps_of_a_leader_and_of_a_log_are_found(self):
        self.need_apache()
        self.limit = 900  # about ten JVMs start, most of them in succession
        cells, _ = self.torture("--engine", "apache", "--only", "TRUNC truncated power-loss")
        self.assertEqual([c["result"] for c in cells], ["passed"])
