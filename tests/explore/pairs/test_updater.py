"""Defect: an updater keeps a copy of the znodes, and repeats a create forever if that copy is old (spotify/helios, pull request 39)."""
import threading

from base import BUG, Base
from kazoo.exceptions import KazooException


def update(zk, wanted, stopped):
    stored = set()
    while wanted - stored and not stopped.wait(0.05):
        try:
            name = min(wanted - stored)
            zk.create("/tasks/" + name, b"running")
            stored.add(name)
        except KazooException:
            if not BUG:
                stored = set(zk.retry(zk.get_children, "/tasks"))


class Test(Base):
    def test_all_tasks_are_stored(self):
        zk, stopped = self.client(), threading.Event()
        zk.ensure_path("/tasks")
        self.addCleanup(stopped.set)
        # started
        threading.Thread(target=update, args=(self.client(), {"db", "web"}, stopped), daemon=True).start()
        self.eventually(lambda: len(zk.get_children("/tasks")) == 2, "two tasks", 5)
