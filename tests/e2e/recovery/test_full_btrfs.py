"""Tests a full btrfs, where even a write to a mapped page of an existing file fails."""
import os
import shutil
import subprocess

import harness
import launcher_case
import wire
from ensemble import wait_for

EXIT_DISK = 16


@harness.slow
class FullBtrfs(launcher_case.Case):
    def mount(self):
        """Returns the folder of a new, small file system."""
        image, folder = os.path.join(self.folder, "image"), os.path.join(self.folder, "disk")
        mkfs = shutil.which("mkfs.btrfs", path=os.environ["PATH"] + ":/sbin")
        os.mkdir(folder)
        with open(image, "wb") as f:
            f.truncate(128 << 20)
        for command in [mkfs or "false", "-q", image], ["mount", "-o", "loop", image, folder]:
            if subprocess.run(command, capture_output=True).returncode != 0:
                self.skipTest("needs btrfs-progs, and root to mount a file system")
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=True)
        return folder

    def fill(self, folder):
        """Writes until nothing fits. Each sync makes the mapped pages clean, and may free the space of their old copies."""
        with open(os.path.join(folder, "filler"), "wb", buffering=0) as f:
            for size in 1 << 20, 4096, 4096, 4096:
                try:
                    while f.write(bytes(size)):
                        pass
                except OSError:
                    subprocess.run(["sync", "--file-system", folder])

    def test_no_program_gets_a_bus_error(self):
        disk = self.mount()
        folder = self.cluster("disk/c")
        self.ok(folder, "up", "1")
        server = self.servers(folder)["zoo1"]
        host, port = server["client"].rsplit(":", 1)
        c = self.conn((host, int(port)))
        c.create("/kept", b"x")
        self.fill(disk)
        self.assertIn("kept", self.ok(folder, "tree"))
        with self.assertRaises((wire.Closed, OSError)):
            for _ in range(10000):
                c.set("/kept", bytes(10000))
        status = wait_for("the crash", lambda: (out := self.pc(folder, "status")[1]) and "crashed" in out and out)
        self.assertIn("crashed (exit %d)" % EXIT_DISK, status)
        self.assertRegex(status, r"(?m)^zoo1 crashed.* disk .*full")
        os.unlink(os.path.join(disk, "filler"))
