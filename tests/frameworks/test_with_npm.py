"""Follows the README for Node.js with npm, node:test, Vitest, mocha and Jest."""

import re

import harness
import user_project
from examples import example
from user_project import replaced

VERSIONS = {"vitest": "3.2.4", "vite": "6.3.5", "mocha": "10.8.2", "jest": "29.7.0"}
HEAD_OF_TEST = r"^test\('survives.*\n.*\n"
CLOSES_CLIENT = r"t\.after\(\(\) => client\.close\(\)\)"

ADD_JOB = """
import assert from 'node:assert'
import {promisify} from 'node:util'
import zookeeper from 'node-zookeeper-client'

async function addJob(hosts) {
    const client = zookeeper.createClient(hosts, {retries: 5, spinDelay: 10})
    client.connect()
    try {
        await promisify(client.create.bind(client))('/job', zookeeper.CreateMode.PERSISTENT_SEQUENTIAL)
        assert.equal((await promisify(client.getChildren.bind(client))('/')).length, 2, 'duplicated')
    } finally {
        client.close()
    }
}
"""
ADDS_JOB = ADD_JOB + "it('adds one job', () => addJob(process.env.ZOOKEEPER_CONNECT))\n"


def block_with(text):
    readme = (user_project.TOP / "fixtures/node/README.md").read_text()
    return next(block for block in re.findall(r"(?ms)^```js\n(.*?)^```", readme) if text in block)


def with_hooks(head):
    """Returns the first example for a framework that has global functions, and no cleanup inside of a test."""
    text = replaced(example("node", "js"), "^import test .*", "let cleanUp\nafterEach(() => cleanUp())")
    return replaced(replaced(text, HEAD_OF_TEST, head), CLOSES_CLIENT, "cleanUp = () => client.close()")


def with_require(text):
    return re.sub(r"(?m)^import (.*) from (.*)", r"const \1 = require(\2)", text)


@harness.peers
class Npm(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.begin("npm")
        cls.env.update(npm_config_audit="false", npm_config_fund="false")
        cls.write("package.json", "{}")
        cls.follow_readme("node")
        # Without a version, npm takes the newest release that supports this Node.js.
        cls.shell("npm install -D " + " ".join(name if user_project.NEWEST else f"{name}@{version}" for name, version in VERSIONS.items()))
        cls.env["PATH"] = f"{cls.folder}/node_modules/.bin:{cls.env['PATH']}"

    def assert_passes(self, text, suffix, command, parallel, passed):
        """Runs one copy of a test, and then two copies in parallel. They would fail on a shared ensemble."""
        for name in "first", "second":
            self.write(name + suffix, text)
        self.assertRegex(self.shell(f"{command} first{suffix}"), passed % 1)
        self.assertRegex(self.shell(f"{command} {parallel} first{suffix} second{suffix}"), passed % 2)

    def assert_explored(self, text, name, command):
        self.write(name, text)
        out = self.shell(f"pseudo-cluster explore --only 'create /job#:reply lost' -- {command} {name}", status=1)
        self.assertRegex(out, user_project.FINDING)
        self.assertIn("duplicated", out)

    def test_node_test(self):
        has_option = "--test-concurrency" in self.shell("node --help")
        self.assert_passes(example("node", "js"), ".node.mjs", "node --test", "--test-concurrency=2" if has_option else "", r"pass %d\n")
        self.write("explored.mjs", ADD_JOB + "import test from 'node:test'\nimport {explore} from 'pseudo-cluster'\n"
                   "test('adds one job', t => explore(t, (t, zk) => addJob(zk.hosts), {requests: '/job*'}))\n")
        self.assertRegex(self.shell("node --test-reporter=tap explored.mjs", status=1), r"not ok \d+ - " + user_project.FINDING)

    def test_vitest(self):
        text = replaced(example("node", "js"), "^import test .*", "import {test} from 'vitest'")
        text = replaced(text, r"t\.after", "t.onTestFinished")
        self.assert_passes(text, ".test.mjs", "vitest run", "--maxWorkers=2", r"Tests +%d passed")
        self.write("concurrent.test.mjs", text + text[text.index("test('") :])
        self.assertRegex(self.shell("vitest run --sequence.concurrent concurrent.test.mjs"), r"Tests +2 passed")
        self.assert_explored(ADDS_JOB, "job.test.mjs", "vitest run --globals --testTimeout=60000")

    def test_mocha(self):
        head = block_with("ensemble(this").removesuffix("})\n")
        self.assert_passes(with_hooks(head), ".mocha.mjs", "mocha --timeout 60s", "--parallel --jobs 2", r" %d passing")
        self.assert_explored(ADDS_JOB, "job.mocha.mjs", "mocha --timeout 60s")

    def test_jest(self):
        text = with_require(with_hooks(block_with("beforeAll") + "test('survives its leader', async () => {\n"))
        self.assert_passes(text, ".spec.js", "jest --testTimeout=60000", "--maxWorkers=2 --no-cache", r"Tests: +%d passed")
        self.assert_explored(with_require(ADDS_JOB), "job.spec.js", "jest --testTimeout=60000")
