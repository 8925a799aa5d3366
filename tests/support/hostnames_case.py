"""The base class of tests of `up --hostnames`."""
import json
import os
import subprocess

import launcher_case
from ensemble import DEADLINE, builddir


def name_of(sid: int) -> str:
    return f"zoo{sid}.pseudo-cluster.test"


class Case(launcher_case.Case):
    def setUp(self) -> None:
        super().setUp()
        if not os.path.exists(os.path.join(builddir(), "resolver.so")):
            self.skipTest("host names need Linux and resolver.so")
        # With no attempts, the C library sends no query, even if resolver.so passes a name on. The lookup then fails with EAI_AGAIN.
        self.env["RES_OPTIONS"] = "attempts:0"
        self.env["ASAN_OPTIONS"] = self.env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"

    def named(self, *options: str) -> tuple[str, dict[str, str]]:
        """Starts a cluster with host names. Returns its folder, and the environment of its clients."""
        folder = self.cluster()
        self.ok(folder, "up", *options, "--fast", "--hostnames")
        return folder, {**self.env, **json.loads(self.ok(folder, "env", "--json"))}

    def output(self, env: dict[str, str], *command: str) -> str:
        done = subprocess.run(command, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.strip()

    def assert_follows(self, folder: str, env: dict[str, str], unknown: str, *command: str) -> None:
        """Checks that a command prints the present address of zoo1, or `unknown` while its name is removed."""
        self.assertEqual(self.output(env, *command, name_of(1)), "127.1.0.1")
        self.ok(folder, "restart", "1", "--new-address")
        self.assertEqual(self.output(env, *command, name_of(1)), "127.1.1.1")
        self.ok(folder, "drop-name", "1")
        self.assertEqual(self.output(env, *command, name_of(1)), unknown)
        self.ok(folder, "heal")
        self.assertEqual(self.output(env, *command, name_of(1)), "127.1.1.1")
