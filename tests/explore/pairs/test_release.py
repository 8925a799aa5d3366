"""Defect: the release of a lock is given up after ConnectionLoss, and the session keeps the lock (zk-ruby/zk, issue 92)."""
import contextlib
import time

from base import BUG, Base
from kazoo.exceptions import ConnectionLoss, NodeExistsError, NoNodeError


def with_lock(zk, job):
    for _ in range(40):
        try:
            zk.retry(zk.create, "/lock", ephemeral=True)
            break
        except NodeExistsError:
            stat = zk.retry(zk.exists, "/lock")
            if stat and zk.client_id and stat.ephemeralOwner == zk.client_id[0]:
                break
            time.sleep(0.1)
    else:
        return False
    job()
    with contextlib.suppress(ConnectionLoss, NoNodeError):
        zk.delete("/lock") if BUG else zk.retry(zk.delete, "/lock")
    return True


class Test(Base):
    def test_two_workers(self):
        first, second = self.client(), self.client()
        # started
        self.assertTrue(with_lock(first, lambda: None))
        self.assertTrue(with_lock(second, lambda: None))
