"""Tests the commands for data on the files that real servers of Apache ZooKeeper write during a SNAP, a purge and heavy writes."""
import pathlib
import shutil

import data_case
import ensemble
import harness
import wire
from ensemble import DEADLINE, wait_for


def zxids(folder, kind):
    """Returns the sorted zxids in the names of the logs or snapshots."""
    return sorted(int(path.suffix[1:], 16) for path in pathlib.Path(folder, "version-2").glob(kind + ".*") if path.suffix != ".tmp")


@harness.peers
class RealFiles(data_case.ApacheCase):
    def copy(self, member, name):
        return shutil.copytree(member.folder, str(pathlib.Path(self.folder, name)))

    def assert_healthy(self, folder, other):
        """Checks a folder, and returns the paths in its log. `other` has the same history."""
        self.ok(None, "diff", folder, other)
        self.ok(None, "diff", other, folder, "--newest")
        self.ok(None, "export", "--apache", folder + ".exported", "--server", folder)
        self.ok(None, "diff", folder + ".exported", other, "--newest")
        return [txn.get("path") for txn in self.lines(None, "log", "--server", folder, "--path", "/")]

    def test_a_follower_after_a_snap_and_a_purge(self):
        ens = ensemble.Ensemble(3, options={"preAllocSize": 64, "snapCount": 60, "syncLimit": 5, "forceSync": "no"}, engines=["apache"] * 3,
                                properties=("zookeeper.forceSnapshotSync=true",))
        self.addCleanup(ens.close)
        ens.start()
        leader, follower = ens.leader(), ens.followers()[0]
        self.conn(follower.address, timeout=60000).create("/before")

        follower.pause()
        wait_for("the timeout of the follower", lambda: "zk_learners\t1" in leader.word("mntr"))
        client = self.conn(leader.address, timeout=60000)
        client.create("/missed")
        missed = leader.zxid()
        follower.resume()
        wait_for("the SNAP", lambda: zxids(follower.folder, "snapshot")[-1] >= missed and follower.mode() == "follower")

        def later():
            return [zxid for zxid in zxids(follower.folder, "snapshot") if zxid > missed]
        while len(later()) < 4:
            client.set("/missed", b"later")
        client.create("/last")
        wait_for("the last write", lambda: follower.zxid() == leader.zxid())
        for member in ens.members:
            member.pause()

        whole, purged, cleaned = (self.copy(follower, name) for name in ("whole", "purged", "cleaned"))
        complete = self.copy(leader, "leader")
        self.tool("org.apache.zookeeper.server.PurgeTxnLog", purged, purged, "-n", str(len(later())))
        for zxid in set(zxids(cleaned, "snapshot")) - set(later()):
            pathlib.Path(cleaned, "version-2", f"snapshot.{zxid:x}").unlink()
        self.assertGreater(zxids(purged, "snapshot")[0], missed)

        for folder in whole, purged, cleaned:
            self.assertEqual(self.assert_healthy(folder, complete)[-1], "/last")
        first_writes = self.lines(None, "log", "--server", cleaned, "--path", "/")[:2]
        self.assertEqual([(txn["path"], txn["type"]) for txn in first_writes], [("/before", "create"), ("/missed", "setData")])

        # No snapshot explains a gap above the oldest one. One with the last zxid of the gap would look like the result of a SNAP.
        deleted, following = zxids(purged, "log")[-3:-1]
        pathlib.Path(purged, "version-2", f"log.{deleted:x}").unlink()
        pathlib.Path(purged, "version-2", f"snapshot.{following - 1:x}").unlink(missing_ok=True)
        self.refused(None, "log", "--server", purged, code=1)

    def test_snapshots_that_were_written_during_writes(self):
        ens, member = self.apache(snapCount=400, forceSync="no", **{"autopurge.purgeInterval": 0})
        ens.start()
        client = self.conn(member.address, timeout=60000)
        client.create("/idle")
        for first in range(0, 20000, 1000):
            client.multi(*((wire.CREATE, wire.create(f"/idle/{i}")) for i in range(first, first + 1000)))

        workers = [data_case.Worker(member.address, n) for n in range(3)]
        for worker in workers:
            self.addCleanup(worker.conn.drop)
            self.addCleanup(worker.stop.set)
            worker.begin()
        while len(zxids(member.folder, "snapshot")) < 4:
            self.ok(None, "log", "--server", member.folder, "-n", "1")
            self.assertEqual([worker.error for worker in workers], [None] * 3)
        for worker in workers:
            worker.stop.set()
            worker.thread.join(DEADLINE)
        member.kill()
        self.assert_healthy(self.copy(member, "whole"), member.folder)

        # The kill can have interrupted the last snapshot. Each other one may lack a change of its time, but no transaction.
        beyond_name = []
        for zxid in zxids(member.folder, "snapshot")[1:-1]:
            backup = pathlib.Path(self.folder, f"{zxid:x}", "version-2")
            backup.mkdir(parents=True)
            shutil.copy(pathlib.Path(member.folder, "version-2", f"snapshot.{zxid:x}"), backup)
            end = int(self.lines(None, "tree", "/zookeeper", "--server", str(backup.parent))[0]["zxid"], 16)
            beyond_name.append(end > zxid)
            status, out, err = self.pc(None, "diff", member.folder, str(backup.parent))
            self.assertIn(status, (0, 1), err)
            self.assertNotIn("\nhistory\n", out)
        self.assertIn(True, beyond_name)
