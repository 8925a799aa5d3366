"""Services for the tests of how `drill` judges.

usage: drill_work.py KIND
  loses-password   writes a protected znode, and has no password in its second session
  lacks-parent     repeats a multi that gets NoNode
  watches-once     sets its watch only in its first session
  on-demand        reads /limits with a watch when the load has created a file for its instance
  load             creates that file, and has its own session with a znode and a watch for a second
  late-znode       registers 7 s after it has connected, and only once
  late-session     has a short session, and registers once in a second one that begins 6 s later
  slow-start       needs 8 s to start, and exits when its session has expired
  twice            registers in its first two sessions
  hesitates        registers 2 s after its first session has expired, with a single attempt
  creates-once     exits if its persistent znode exists
  exits-late       exits 6 s after its session has expired, with the status in $STATUS or else 1
  exits-checked    exits once, 2 s after the file `checks` has got its second line. It adopts an existing /worker
  warms-up         creates znodes at its start. It later writes /offset regularly, and exits if a reply is lost
  leaves-checked   creates the file `served` when `checks` has got its second line. After an election, it first deletes its znode
  polls            sets a watch on /config/1 and /config/2 once, and then checks every 3 s that the first one exists
  polls-another    polls /shards/1. It reads /shards/2 without a watch after its first event, and polls only its children
  follows-jobs     changes the children of /jobs often, and does not repeat a lost read of them
  follows-log      watches the children of /log, which has an entry, and of the empty /queue. Each event creates the file `changed`
  noisy            prints a stack trace, and watches /config/1 and /config/2. After a reconnect, it watches only the first one
  forgets-address  registers with its address in its first session, and without data in the second one
  lists-shards     registers without data, and then sets its list of shards. The list is empty in its second session
  leader           competes for /leader. Its owner appends its term to the file `terms` until the connection is lost
  stale-leader     does the same until the client reports the expiry
  counter          answers each HTTP request at $PORT with the next number of a counter
  repeats-numbers  does the same, but resets the counter when its session has expired"""
import contextlib
import http.server
import os
import pathlib
import signal
import socketserver
import sys
import threading
import time
import traceback

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException, NodeExistsError
from kazoo.security import make_digest_acl


def connect(**more):
    zk = KazooClient(os.environ["ZOOKEEPER_CONNECT"], timeout=float(os.environ.get("TIMEOUT", "4")), connection_retry={"max_tries": -1, "max_delay": 0.5}, command_retry={"max_tries": -1}, **more)
    zk.start(3600)
    return zk


def expiry_of(zk):
    lost = threading.Event()
    zk.add_listener(lambda state: lost.set() if state == KazooState.LOST else None)
    return lost


def repeat(request, until, pause=0.2):
    while not until.wait(pause):
        with contextlib.suppress(KazooException):
            request()


def register(zk):
    zk.retry(zk.create, "/worker", ephemeral=True)


def loses_password():
    first = connect(auth_data=[("digest", "app:pw")])
    first.create("/offsets", acl=[make_digest_acl("app", "pw", all=True)])
    repeat(lambda: first.set("/offsets", b"1"), expiry_of(first))
    first.stop()
    second = connect()
    repeat(lambda: second.set("/offsets", b"1"), threading.Event())


def lacks_parent():
    zk = connect()

    def write():
        multi = zk.transaction()
        multi.check("/", 0)
        multi.create("/app/member")
        multi.commit()
    repeat(write, threading.Event())


def watches_once():
    connect().exists("/packages", print)


def on_demand():
    zk = connect()
    request = os.path.join(os.environ["PSEUDO_CLUSTER_SHARED"], os.environ["PORT"])
    repeat(lambda: os.path.exists(request) and zk.exists("/limits", print), threading.Event())


def load():
    pathlib.Path(os.environ["PSEUDO_CLUSTER_SHARED"], os.environ["PORT"]).touch()
    zk = connect()
    zk.create("/load-", ephemeral=True, sequence=True)
    zk.exists("/of-load", print)
    time.sleep(1)
    os._exit(1)


def late_znode():
    zk = connect()
    time.sleep(7)
    register(zk)


def late_session():
    connect().stop()
    time.sleep(6)
    register(connect())


def slow_start():
    time.sleep(8)
    zk = connect()
    register(zk)
    expiry_of(zk).wait()
    os._exit(1)


def twice():
    zk = connect()
    register(zk)
    expiry_of(zk).wait()
    register(zk)


def hesitates():
    zk = connect()
    register(zk)
    expiry_of(zk).wait()
    time.sleep(2)
    with contextlib.suppress(KazooException):
        zk.create("/worker", ephemeral=True)


def creates_once():
    connect().create("/settings")


def exits_late():
    zk = connect()
    expiry_of(zk).wait()
    time.sleep(6)
    os._exit(int(os.environ.get("STATUS", "1")))


def exits_after_next_check():
    """Exits 2 s after the first check that follows the expiry of its session."""
    expiry_of(connect()).wait()
    checks = pathlib.Path(os.environ["TMPDIR"], "checks")
    before = checks.read_text()
    while checks.read_text() == before:
        time.sleep(0.05)
    time.sleep(2)
    os._exit(1)


def exits_checked():
    zk = connect()
    with contextlib.suppress(KazooException):
        zk.create("/worker", ephemeral=True)
    checks, ended = (pathlib.Path(os.environ["TMPDIR"], name) for name in ("checks", "ended"))
    while ended.exists() or not checks.exists() or checks.read_text().count("\n") < 2:
        time.sleep(0.05)
    ended.touch()
    time.sleep(2)
    os._exit(1)


def warms_up():
    zk = connect()

    # The first sample sets this mark. So the creates are in the first routine, however late that begins.
    while not pathlib.Path(os.environ["PSEUDO_CLUSTER_DIR"], "run", "usage", "drill.mark").exists():
        time.sleep(0.05)
    for number in range(8):
        zk.create(f"/shard-{number}")
        time.sleep(0.2)
    time.sleep(6)
    zk.create("/offset")
    while True:
        zk.set("/offset", b"")
        time.sleep(0.2)


def leaves_checked():
    zk = connect()
    register(zk)
    checks = pathlib.Path(os.environ["TMPDIR"], "checks")
    while not checks.exists() or checks.read_text().count("\n") < 2:
        time.sleep(0.05)
    if zk.exists("/worker").czxid >> 32 < zk.retry(zk.set, "/", b"").mzxid >> 32:
        zk.delete("/worker")
    checks.with_name("served").touch()


def polls():
    zk = connect()
    for path in ("/config/1", "/config/2"):
        zk.ensure_path(path)
        zk.exists(path, print)
    repeat(lambda: zk.exists("/config/1"), threading.Event(), pause=3)


def polls_another():
    zk = connect()
    zk.ensure_path("/shards/1")
    zk.ensure_path("/shards/2")
    zk.get("/shards/2", lambda event: zk.get("/shards/2"))
    repeat(lambda: (zk.get("/shards/1"), zk.get_children("/shards/2")), threading.Event())


def follows_jobs():
    zk = connect()
    zk.ensure_path("/jobs")
    zk.ensure_path("/beat")

    def on_event(event):
        if event.type == "CHILD":
            zk.get_children("/jobs", on_event)

    def work():
        zk.set("/beat", b"")
        with contextlib.suppress(NodeExistsError):  # the fault can also lose the previous delete
            zk.create("/jobs/job")
        zk.delete("/jobs/job")
    zk.get_children("/jobs", on_event)
    repeat(work, threading.Event(), pause=0.5)


def follows_log():
    zk = connect()
    zk.create("/log/entry-", sequence=True, makepath=True)
    zk.create("/queue")

    def follow(path):
        def on_event(event):
            if event.type == "CHILD":
                pathlib.Path(os.environ["TMPDIR"], "changed").touch()
            zk.retry(zk.get_children, path, on_event)
        zk.get_children(path, on_event)
    follow("/log")
    follow("/queue")


def noisy() -> None:
    try:
        raise LookupError("eth0")
    except LookupError:
        traceback.print_exc()

    zk = connect()
    for path in ("/config/1", "/config/2"):
        zk.exists(path, print)
    zk.add_listener(lambda state: threading.Thread(target=zk.retry, args=[zk.exists, "/config/1", print]).start() if state == KazooState.CONNECTED else None)


def forgets_address() -> None:
    zk = connect()
    zk.create("/worker", b"10.0.0.7", ephemeral=True)
    expiry_of(zk).wait()
    register(zk)


def lists_shards() -> None:
    zk = connect()
    lost = expiry_of(zk)
    for shards in (b"1,2", b""):
        path = zk.retry(zk.create, "/worker-", ephemeral=True, sequence=True)
        zk.retry(zk.set, path, shards)
        lost.wait()


def leader(ending: tuple[str, ...] = (KazooState.SUSPENDED, KazooState.LOST)) -> None:
    zk, ended = connect(), threading.Event()
    zk.add_listener(lambda state: ended.set() if state in ending else None)

    def compete() -> None:
        ended.clear()
        stat = zk.exists("/leader")
        if not stat:
            zk.create("/leader", ephemeral=True)
        elif stat.ephemeralOwner == (zk.client_id or [0])[0]:
            lead(stat.czxid)

    def lead(term: int) -> None:
        with pathlib.Path(os.environ["PSEUDO_CLUSTER_SHARED"], "terms").open("a", buffering=1) as terms:
            while not ended.wait(0.1):
                terms.write(f"{term}\n")
    repeat(compete, threading.Event())


def stale_leader() -> None:
    leader(ending=(KazooState.LOST,))


def counter(zk=None):
    zk = zk or connect()
    zk.retry(zk.ensure_path, "/counter")

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            number = zk.retry(zk.set, "/counter", b"").version
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b"%d\n" % number)
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()


def repeats_numbers():
    zk = connect()
    lost = expiry_of(zk)
    threading.Thread(target=counter, args=[zk], daemon=True).start()
    lost.wait()

    def reset():
        multi = zk.transaction()
        multi.delete("/counter")
        multi.create("/counter")
        multi.commit()
    zk.retry(reset)


globals()[sys.argv[1].replace("-", "_")]()
signal.pause()
