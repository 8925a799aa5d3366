"""Tests the surroundings of runs: `--sandbox` and `--port` of `explore` and `run`, the processes of a run, and test suites that start their
own server. Only a sandbox uses port 2181."""
import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

import harness
import needs
from ensemble import program, wait_for
from explore_case import CLIENT, Case

LOST = ("--faults", "reply-lost", "--requests", "set *")

# A lost reply makes kazoo repeat the addition. `hosts` is set before.
COUNT = CLIENT + """
client = connect(hosts)
client.Counter("/visits").__add__(1)
assert client.Counter("/visits").value == 1, "counted %d" % client.Counter("/visits").value
client.stop()
"""

SERVICE = CLIENT + """
import http.server, sys
client = connect()
client.exists("/")
class Visit(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/visit":
            client.Counter("/visits").__add__(1)
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Visit).serve_forever()
"""

STORES_ITS_PID = CLIENT + """
import threading
client = connect()
client.ensure_path("/started")
client.create("/owner", b"%d" % os.getpid())
open(os.environ["TMPDIR"] + "/done", "w").close()
threading.Event().wait()
"""

# Waits for the service, visits it once, and waits until it answers again.
VISIT = """
import http.client, time
def get(path):
    service = http.client.HTTPConnection("127.0.0.1", %d)
    try:
        service.request("GET", path)
        return service.getresponse().status == 204
    except OSError:
        return False
for path in ("/visit", "/"):
    while not get("/"):
        time.sleep(0.02)
    get(path)
"""

# Starts a server with a new folder and a free port, as a test suite does.
OWN_SERVER = CLIENT + """
import socket, subprocess, tempfile
def zkserver(verb, conf):
    return subprocess.run([%r, verb, conf], check=True, capture_output=True, text=True).stdout
def own_server():
    folder = tempfile.mkdtemp()
    with socket.create_server(("127.0.0.1", 0)) as s, socket.create_connection(s.getsockname()):
        port = s.getsockname()[1]
        s.accept()[0].close()  # TIME_WAIT reserves the port
    with open(folder + "/zoo.cfg", "w") as f:
        f.write(f"dataDir={folder}/data\\nclientPort={port}\\nforceSync=no\\nadmin.enableServer=false\\n")
    zkserver("start", f.name)
    return f.name, f"127.0.0.1:{port}"
"""


def findings(results):
    return [name for name in results if results[name]["finding"]]


def is_running(pid, marker):
    try:
        with open(f"/proc/{pid}/cmdline") as f:
            return marker in f.read()
    except OSError:
        return False


class Base(Case):
    def script(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w") as f:
            f.write(text)
        return path

    def reserved_port(self):
        """Returns a port that a server with SO_REUSEADDR can bind, and that the system gives to no other test."""
        s = socket.socket()
        self.addCleanup(s.close)
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]

    def need_linux(self):
        needs.LINUX.require()


class Sandbox(Base):
    def setUp(self):
        super().setUp()
        status, _, err = self.pc(None, "run", "-n", "1", "--sandbox", "--", "true")
        if "needs Linux namespaces" in " ".join(err.split()):
            self.skipTest(err)
        self.assertEqual(status, 0, err)

    @harness.slow
    def test_run_has_its_own_ports_pids_and_folders(self):
        hidden = tempfile.mkdtemp(dir="/tmp")
        self.addCleanup(shutil.rmtree, hidden)
        outside = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(outside.close)
        look = self.script("look.py", f"""
import json, os, socket, subprocess
with socket.socket() as s:
    reaches = s.connect_ex({outside.getsockname()!r}) == 0
subprocess.run([{program("pseudo-cluster")!r}, "kill", "leader"], check=True, stdout=subprocess.DEVNULL)
open({hidden + "-made"!r}, "w").close()
print(json.dumps([os.environ["ZOOKEEPER_CONNECT"], os.getpid(), os.getuid(), os.path.exists({hidden!r}), reaches, os.listdir(os.environ["TMPDIR"])]))
raise SystemExit(7)
""")
        status, out, err = self.pc(None, "run", "--sandbox", "--", sys.executable, look)
        self.assertEqual(status, 7, err)
        self.assertEqual(json.loads(out), ["127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183", 2, os.getuid(), False, False, []])
        self.assertFalse(os.path.exists(hidden + "-made"))
        self.assertEqual(self.pc(None, "run", "-n", "1", "--sandbox", "--", "test", "-d", hidden)[0], 0, "the command line names the folder")

    def test_run_names_a_report_that_it_discards(self):
        report = tempfile.mktemp(dir="/tmp")
        status, _, err = self.pc(None, "run", "-q", "-n", "1", "--sandbox", "--", "sh", "-c", f'touch "$0" "$TMPDIR/a" "$0"-b {self.folder}/c', report)
        self.assertEqual((status, [line.split(": ")[2] for line in err.splitlines()]), (0, [report]))

    def test_a_fault_takes_a_pid_of_the_sandbox(self):
        script = '''{ echo "create -e /a"; exec sleep 600; } | "$1" >/dev/null 2>&1 &
                    "$0" wait znode /a && "$0" drop-clients --cut --client $! && ! "$0" drop-clients --cut --client %d''' % os.getpid()
        status, out, err = self.pc(None, "run", "-q", "-n", "1", "--sandbox", "--", "sh", "-c", script, program("pseudo-cluster"), program("zkcli"))
        self.assertEqual(status, 0, out + err)

    def test_root_of_a_container_writes_to_the_project_of_another_user(self):
        needs.OTHER_USER.require()
        needs.program("setpriv").require()
        project = os.path.join(self.folder, "project")
        os.mkdir(project, 0o755)
        os.chown(project, 1000, 1000)

        def make_folder(name, dropped):
            return subprocess.run(["setpriv", "--bounding-set", dropped, program("pseudo-cluster"), "run", "-q", "-n", "1", "--sandbox", "--",
                                   "mkdir", name], cwd=project, env=self.env, capture_output=True, text=True, timeout=self.limit)
        done = make_folder("target", "-sys_admin")
        if "create a user namespace" in " ".join(done.stderr.split()):
            self.skipTest(done.stderr)
        self.assertEqual((done.returncode, os.listdir(project)), (0, ["target"]), done.stderr)
        done = make_folder("other", "-sys_admin,-setuid,-setgid")
        self.assertEqual(done.returncode, 125, done.stderr)
        self.assertIn("--user", done.stderr)

    def test_run_passes_signals_on_and_ends_daemons(self):
        """The pipe is closed when the last process of the sandbox has exited."""
        run = subprocess.Popen([program("pseudo-cluster"), "run", "-q", "-n", "1", "--sandbox", "--", "sh", "-c",
                                "(sleep 600 &); echo started; exec sleep 600"], stdout=subprocess.PIPE, text=True)
        self.addCleanup(run.kill)
        self.assertEqual(run.stdout.readline(), "started\n")
        run.terminate()
        self.assertEqual((run.communicate(timeout=60)[0], run.returncode), ("", 128 + signal.SIGTERM))

    @harness.slow
    def test_explore_serves_a_built_in_address(self):
        """All runs have the same port and the same file."""
        text = 'import socket\nown = socket.create_server(("127.0.0.1", 8080))\nopen("/tmp/only-once", "x")\nhosts = "localhost:2181"' + COUNT
        status, results, _ = self.results(text, "--sandbox", *LOST)
        self.assertEqual((status, findings(results)), (1, ["set /visits:reply lost"]))
        self.assertIn("--sandbox", results["set /visits:reply lost"]["again"])

    @harness.slow
    def test_a_restarted_service_stores_another_pid(self):
        test = 'until [ -e "$TMPDIR/done" ]; do sleep 0.02; done'
        service = self.script("service.py", STORES_ITS_PID)
        status, out, err = self.pc(None, "explore", "--sandbox", "--faults", "killed", "--requests", "create /started", "--service",
                                   f"exec {shlex.quote(sys.executable)} {service}", "--", "sh", "-c", test, timeout=600)
        self.assertEqual(status, 0, out + err)

    @harness.slow
    def test_explore_kills_a_service(self):
        service = f"{shlex.quote(sys.executable)} {self.script('service.py', SERVICE)} 8080"
        _, results, _ = self.results(VISIT % 8080, "--sandbox", "--service", service, "--faults", "killed", "--requests", "set *")
        self.assertEqual([row["result"] for row in results.values()], ["handled"])

    def test_a_system_without_sandboxes(self):
        """The limit applies only inside the user namespace of this test."""
        forbid = ["unshare", "-Ur", "sh", "-c", 'echo 0 >/proc/sys/user/max_net_namespaces && exec "$@"', "sh"]
        if not shutil.which("unshare") or subprocess.run([*forbid, "true"], capture_output=True).returncode:
            self.skipTest("unshare cannot limit namespaces")
        for verb, code in (("explore", 4), ("run", 125)):
            done = subprocess.run([*forbid, program("pseudo-cluster"), verb, "--sandbox", "--", "true"], capture_output=True, text=True)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertRegex(done.stderr, r"(?s)user.max_net_namespaces.*--port\s+2181")


class Ports(Base):
    @harness.slow
    def test_port_lets_the_runs_follow_each_other(self):
        port = self.reserved_port()
        status, results, _ = self.results(f'hosts = "localhost:{port}"' + COUNT, "--port", str(port), *LOST)
        self.assertEqual((status, findings(results)), (1, ["set /visits:reply lost"]))

    @harness.slow
    def test_no_request_proposes_the_sandbox(self):
        for command in ("true", "false"):
            status, _, err = self.pc(None, "explore", "--", command)
            self.assertEqual(status, 4)
            self.assertIn("--sandbox", err)

    def test_options_that_exclude_each_other(self):
        for words in (("--steps", "--sandbox"), ("--lanes", "2", "--", "true")):
            self.assertEqual(self.pc(None, "explore", *words)[0], 2, words)

    @harness.slow
    def test_a_test_never_reaches_the_service_of_another_run(self):
        self.need_linux()
        port = self.reserved_port()
        service = f"{shlex.quote(sys.executable)} {self.script('service.py', SERVICE)} {port}"
        status, out, err = self.explore(VISIT % port, "--service", service, *LOST)
        self.assertEqual(status, 1, err)
        self.assertIn("set /visits", out)
        self.assertRegex(err, rf"(?s)port\s+{port}.*--sandbox")


class Processes(Base):
    @harness.slow
    def test_a_kill_hits_the_sender_and_not_its_forked_child(self):
        self.need_linux()
        _, results, _ = self.results("""
import os, signal
from kazoo.client import KazooClient
client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
client.start()
if os.fork() == 0:
    signal.pause()
client.set("/", b"x")
client.stop()
""", "--faults", "killed")
        self.assertEqual([row["result"] for row in results.values()], ["handled"])

    @harness.slow
    def test_daemons_end_with_explore_even_if_it_is_killed(self):
        self.need_linux()
        pids = self.script("pids", "")
        daemon = self.script("daemon.py", f"""
import os, signal
if os.fork() == 0:
    os.setsid()
    if os.fork():
        os._exit(0)
    with open({pids!r}, "a") as f:
        print(os.getpid(), file=f)
signal.pause()
""")
        for how in (signal.SIGINT, signal.SIGKILL):
            explore = subprocess.Popen([program("pseudo-cluster"), "explore", "-j", "1", "--", sys.executable, daemon], stderr=subprocess.DEVNULL,
                                       preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
            self.addCleanup(explore.kill)
            wait_for("the daemon", lambda: os.path.getsize(pids))
            with open(pids, "r+") as f:
                pid = int(f.read())
                f.truncate(0)
            self.assertTrue(is_running(pid, daemon))
            explore.send_signal(how)
            explore.wait(60)
            wait_for("the end of the daemon", lambda pid=pid: not is_running(pid, daemon))


class OwnServers(Base):
    def own(self, text):
        return OWN_SERVER % program("zkserver") + text

    @harness.slow
    def test_zkserver_hands_out_the_server_of_the_run(self):
        text = self.own('conf, hosts = own_server()\nassert "standalone" in zkserver("status", conf)' + COUNT + 'zkserver("stop", conf)')
        status, results, _ = self.results(text, *LOST)
        self.assertEqual((status, findings(results)), (1, ["set /visits:reply lost"]))

    @harness.slow
    def test_each_server_has_the_data_that_it_would_have_alone(self):
        status, out, err = self.explore(self.own("""
first, hosts = own_server()
connect(hosts).create("/a/b", makepath=True)
zkserver("restart", first)
assert connect(hosts).exists("/a/b"), "a restart keeps the data"
assert not connect(own_server()[1]).exists("/a"), "a second server has its own data"
zkserver("stop", first)
client = connect(own_server()[1])
assert client.get_children("/") == ["zookeeper"], "the next server is empty"
client.retry(client.set, "/", b"last")
"""), "--json", "--faults", "reply-lost,killed", "--requests", "set *")
        *results, end = map(json.loads, out.splitlines())
        self.assertEqual((status, [row["name"] for row in results if row["result"] == "handled"]), (0, ["set /:reply lost"]), err)
        self.assertIn("own server", end["no_kills"])
        self.assertIn("other-server", [gap["reason"] for gap in end["gaps"]])

    @harness.slow
    def test_a_test_that_stops_the_server_of_its_run(self):
        write = f'{shlex.quote(program("zkcli"))} -server "$ZOOKEEPER_CONNECT" set / x; {shlex.quote(program("pseudo-cluster"))} '
        status, _, err = self.pc(None, "explore", *LOST, "--", "sh", "-c", write + "kill all")
        self.assertEqual(status, 125)
        self.assertRegex(err, r"one\s+server")
        _, out, err = self.pc(None, "explore", "--json", *LOST, "--", "sh", "-c", write + "restart all")
        self.assertIn("other-server", [gap["reason"] for gap in json.loads(out.splitlines()[-1])["gaps"]], err)

    @harness.slow
    def test_a_kill_hits_the_client_and_not_the_relay(self):
        self.need_linux()
        killed = self.script("killed", "")
        worker = self.script("worker.py", "import sys\nfrom kazoo.client import KazooClient\nc = KazooClient(sys.argv[1])\nc.start()\nc.set('/', b'x')\nc.stop()")
        self.results(self.own(f"""
import sys
conf = os.environ["TMPDIR"] + "/started"
if not os.path.exists(conf):
    open(conf, "w").write(own_server()[1])
if subprocess.run([sys.executable, {worker!r}, open(conf).read()]).returncode == -9:
    open({killed!r}, "w").write("the worker")
    sys.exit(1)
"""), "--faults", "killed")
        with open(killed) as f:
            self.assertEqual(f.read(), "the worker")

    @harness.slow
    def test_run_and_the_fixtures_hand_out_the_server_of_the_run(self):
        """The second `run` would count 2 on the data of the first one."""
        count = self.script("count.py", 'import os\nhosts = os.environ["ZOOKEEPER_CONNECT"]' + COUNT)
        run = f"{shlex.quote(program('pseudo-cluster'))} run -- {shlex.quote(sys.executable)} {count}"
        status, out, err = self.pc(None, "explore", "--json", *LOST, "--", "sh", "-c", f"{run} && {run}", timeout=600)
        self.assertEqual((status, json.loads(out.splitlines()[-1])["faults"]), (1, 2), err)
