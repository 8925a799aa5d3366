"""Follows the README for Node.js with npm, node:test, Vitest, mocha and Jest."""

import re

import harness
import user_project
from examples import client_example, service_example
from user_project import forms, replaced

VERSIONS = {"vitest": "5.1.2", "vite": "8.4.6", "mocha": "12.0.3", "jest": "30.5.2", "typescript": "7.1.2"}
HEAD_OF_TEST = r"^test\('survives.*\n.*\n"
CLOSES_CLIENT = r"t\.after\(\(\) => client\.close\(\)\)"

TIMES_OUT = "test('times out', () => zk.wait('znode', '/never'), 500)\n"
PENDING = "still pending: wait znode /never"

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

PROVIDERS = """
for (const form of ['faulty', 'correct']) test(form, {timeout: 60_000}, async t => {
    const zk = await ensemble(t)
    const client = zookeeper.createClient(zk.hosts)
    const register = done => client.create('/providers/a', zookeeper.CreateMode.EPHEMERAL, done)
    try {
        client.connect()
        await promisify(client.mkdirp.bind(client))('/providers')
        await promisify(register)()
        client.on('connected', () => form === 'faulty' ? client.remove('/providers/a', () => register(() => {})) : register(() => {}))
        %s
        await zk.wait('clients', {client: process.pid})
        await zk.wait('clients', {session: client.getSessionId()})
    } finally {
        client.close()
    }
})
"""


def block_with(text):
    readme = (user_project.TOP / "fixtures/node/README.md").read_text()
    return next(block for block in re.findall(r"(?ms)^```js\n(.*?)^```", readme) if text in block)


def with_hooks(head):
    """Adapts the example with a client to a framework that has global functions, and no cleanup inside of a test."""
    text = replaced(client_example("node", "js"), "^import test .*", "let cleanUp\nafterEach(() => cleanUp())")
    return replaced(replaced(text, HEAD_OF_TEST, head), CLOSES_CLIENT, "cleanUp = () => client.close()")


def with_forms(text):
    start = re.search(r"(?m)^(test|it)\('survives", text).start()
    return text[:start] + forms(text[start:], "its leader", "await zk.dropReply({wait: false})")


def on_shared_ensemble(imports=""):
    """Adapts the example with a client to the hooks of the README. They are global unless there are imports."""
    text = with_hooks(block_with("beforeAll") + "test('survives its leader', async () => {\n")
    return imports + "\n" + replaced(text, r"=> zk\)", "=> zk, {beforeEach, afterEach})") if imports else text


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
        cls.env["PATH"] = f"{cls.folder}/node_modules/.bin:{cls.env['PATH']}"

    def install(self, *names):
        """Without a version, npm takes the newest release that supports this Node.js."""
        self.shell("npm install -D " + " ".join(name if user_project.NEWEST else f"{name}@{VERSIONS[name]}" for name in names))

    def assert_passes(self, text, suffix, command, parallel, passed):
        """Runs two copies of a test in parallel. They would fail on a shared ensemble."""
        for name in "first", "second":
            self.write(name + suffix, text)
        self.assertRegex(self.shell(f"{command} {parallel} first{suffix} second{suffix}"), passed % 2)

    def run_forms(self, texts, suffix, command, status=1, more=""):
        """Runs the forms of each text, and returns the output. `more` follows the last text."""
        names = [f"forms{i}{suffix}" for i in range(len(texts))]
        for name, text in zip(names, texts, strict=False):
            self.write(name, with_forms(text) + more * (name == names[-1]))
        return self.shell(" ".join([command, *names]), status)

    def assert_explored(self, text, name, command):
        self.write(name, text)
        out = self.shell(f"pseudo-cluster explore --only 'create /job#:reply lost' -- {command} {name}", status=1)
        self.assertRegex(out, user_project.FINDING)
        self.assertIn("duplicated", out)

    def test_service(self):
        for name, text in zip(("service.mjs", "worker.mjs"), service_example("node", "js"), strict=False):
            self.write(name, text)
        self.assertIn("# pass 1\n", self.shell("node --test --test-reporter=tap service.mjs"))

    def test_always(self):
        imports = client_example("node", "js").partition("\n\n")[0]
        self.write("always.mjs", imports + PROVIDERS % user_project.always_example("node", "js", "Conditions for a period"))
        self.assert_providers(self.shell("node --test --test-reporter=tap always.mjs", status=1), "not ok .*")

    def test_node_test(self):
        self.assert_passes(client_example("node", "js"), ".node.mjs", "node --test", "--test-concurrency=2", r"pass %d\n")
        shared = on_shared_ensemble("import {test, before as beforeAll, beforeEach, afterEach, after as afterAll} from 'node:test'")
        self.assert_forms(self.run_forms([client_example("node", "js"), shared], ".node.mjs", "node --test --test-reporter=tap"), "not ok .*", sets=2)
        self.write("explored.mjs", ADD_JOB + "import test from 'node:test'\nimport {explore} from 'pseudo-cluster'\n"
                   "test('adds one job', t => explore(t, (t, zk) => addJob(zk.hosts), {requests: '/job*'}))\n")
        self.assertRegex(self.shell("node --test-reporter=tap explored.mjs", status=1), r"not ok \d+ - " + user_project.FINDING)

    @harness.nightly
    def test_vitest(self):
        self.install("vitest", "vite")
        text = replaced(client_example("node", "js"), "^import test .*", "import {test} from 'vitest'")
        text = replaced(text, r"t\.after", "t.onTestFinished")
        self.assert_passes(text, ".test.mjs", "vitest run", "--maxWorkers=2", r"Tests +%d passed")
        shared = on_shared_ensemble("import {test, beforeAll, beforeEach, afterEach, afterAll} from 'vitest'")
        out = self.run_forms([text, shared], ".test.mjs", "vitest run --testTimeout=60000", more=TIMES_OUT)
        self.assert_forms(out, "FAIL .*", sets=2)
        self.assertIn(PENDING, out)
        self.write("concurrent.test.mjs", text + text[text.index("test('") :])
        self.assertRegex(self.shell("vitest run --sequence.concurrent concurrent.test.mjs"), r"Tests +2 passed")
        self.assert_explored(ADDS_JOB, "job.test.mjs", "vitest run --globals --testTimeout=60000")

    @harness.nightly
    def test_mocha(self):
        self.install("mocha")
        head = block_with("ensemble(this").removesuffix("})\n")
        self.assert_passes(with_hooks(head), ".mocha.mjs", "mocha --timeout 60s", "--parallel --jobs 2", r" %d passing")
        shared = "let zk\nbefore(async function () { zk = await ensemble(this) })\nbeforeEach(() => zk.reset())\n" + head.splitlines(True)[0]
        for start in head, shared:
            self.assert_forms(self.run_forms([with_hooks(start)], ".mocha.mjs", "mocha --timeout 60s -R tap", status=2), "^not ok .*")
        self.assert_explored(ADDS_JOB, "job.mocha.mjs", "mocha --timeout 60s")

    @harness.nightly
    def test_jest(self):
        self.install("jest")
        text = with_require(on_shared_ensemble())
        out = self.run_forms([text], ".spec.js", "jest --testTimeout=60000", more=TIMES_OUT)
        self.assert_forms(out, "\u25cf .*")
        self.assertRegex(out, r'Expected.*\s*"7"\s+Received:\s+"1"')
        self.assertIn(PENDING, out)
        self.assert_passes(text, ".spec.js", "jest --testTimeout=60000", "--maxWorkers=2 --no-cache", r"Tests: +%d passed")
        self.assert_explored(with_require(ADDS_JOB), "job.spec.js", "jest --testTimeout=60000")

    def test_typescript_with_commonjs(self):
        self.install("typescript")
        self.write("hosts.ts", "import {ensemble} from 'pseudo-cluster'\nexport const hosts: Promise<string> = ensemble().then(zk => zk.hosts)\n")
        self.assertEqual(self.shell("tsc --noEmit --strict --skipLibCheck --target es2022 --lib es2022 --module commonjs hosts.ts"), "")
