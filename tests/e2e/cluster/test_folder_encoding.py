"""Tests a cluster whose folder has a name that is not valid UTF-8."""
import os

import launcher_case


class Latin1(launcher_case.Case):
    def test_commands_find_the_files_of_the_servers(self):
        name = os.fsdecode(b"caf\xe9")
        try:
            os.mkdir(os.path.join(self.folder, name))
        except OSError:
            name = "caf\\xe9"  # the file system demands UTF-8, and this name looks like the escaped one
        folder = self.cluster(name)
        self.ok(folder, "--json", "up", "1", "--ports", "auto")
        status = self.status(folder)
        self.assertEqual(bytes.fromhex(status.get("dir_hex", status["dir"].encode().hex())), os.fsencode(os.path.realpath(folder)))

        client = self.kazoo(status["connect"])
        client.create("/a")
        self.assertIn("0x%x" % client.client_id[0], self.ok(folder, "--json", "sessions"))
        self.ok(folder, "assert", "sessions", "zoo1", "=", "1")
