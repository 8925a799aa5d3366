"""A browser that tests control with the scenes of tests/drivers/page/page.cjs."""
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest

import ui_case
from ensemble import DEADLINE, program, with_parent

HERE = os.path.dirname(os.path.abspath(__file__))


def places():
    """Yields the possible folders of playwright-core: that of `CI=1 ./bootstrap tests`, and those of npm."""
    top = os.path.dirname(os.path.dirname(HERE))
    if os.environ.get("NODE_PATH"):
        yield os.environ["NODE_PATH"]
    yield os.path.join(top, "linters", "browser", "node_modules")
    if shutil.which("npm"):
        yield subprocess.run(["npm", "root", "-g"], stdout=subprocess.PIPE, text=True, check=False).stdout.strip()


class Browser(ui_case.Case):
    """Tests that share one browser."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The full browser also draws a window for each test, so it needs about 1.5 times the processor time.
        browser = shutil.which("chromium-headless-shell") or shutil.which("chromium")
        module = next((p for p in places() if os.path.isdir(os.path.join(p, "playwright-core"))), None)
        if not shutil.which("node") or not browser or not module:
            raise unittest.SkipTest("a browser needs node, chromium (Debian's package) and playwright-core (npm); CI=1 ./bootstrap tests installs them")
        cls.home = tempfile.TemporaryDirectory(prefix="pseudo-cluster-e2e-")
        cls.complaints = open(os.path.join(cls.home.name, "complaints"), "w+")
        env = dict(os.environ, HOME=cls.home.name, TMPDIR=cls.home.name, NODE_PATH=module, CHROMIUM=browser)
        cls.browser = subprocess.Popen(with_parent(["node", os.path.join(HERE, os.pardir, "drivers", "page", "page.cjs")]), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                       stderr=cls.complaints, text=True, env=env)

    @classmethod
    def tearDownClass(cls):
        cls.browser.communicate(timeout=DEADLINE)
        cls.complaints.close()
        cls.home.cleanup()
        super().tearDownClass()

    def open_lessons(self) -> None:
        """Starts `learn --page`, whose page the next scenes use."""
        learn = subprocess.Popen([program("pseudo-cluster"), "--json", "learn", "--page"], stdout=subprocess.PIPE, text=True, env=self.env)
        self.addCleanup(learn.communicate)
        self.addCleanup(learn.terminate)
        self.address = json.loads(learn.stdout.readline())["address"]

    def check_recorded(self, name, lines):
        """Compares sentences of the page with tests/transcripts/page/NAME.txt, which UPDATE=1 rewrites. Durations are masked."""
        path = os.path.join(HERE, os.pardir, "transcripts", "page", name + ".txt")
        text = "".join(re.sub(r"[\d.]+ m?s\b", "TIME", line) + "\n" for line in lines)
        if os.environ.get("UPDATE"):
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        with open(path, encoding="utf-8") as file:
            self.assertEqual(text, file.read())

    def see(self, scene, *args):
        """Runs a scene of page.cjs and returns its result."""
        print(self.address, scene, *args, sep="\t", file=self.browser.stdin, flush=True)
        told = self.browser.stdout.readline()
        if not told:
            self.complaints.seek(0)
            self.fail("the browser has ended: " + self.complaints.read())
        seen = json.loads(told)
        self.assertEqual(seen["errors"], [])
        return seen
