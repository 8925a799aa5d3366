"""Defect: NodeExists after a retry counts as "not stored", so the state is discarded (apache/flink, pull request 17607)."""
from base import BUG, Base
from kazoo.exceptions import NodeExistsError


def add_checkpoint(zk, files, name):
    files[name] = b"state"
    try:
        zk.retry(zk.create, "/checkpoints/" + name, name.encode())
    except NodeExistsError:
        if BUG or zk.retry(zk.get, "/checkpoints/" + name)[0] != name.encode():
            del files[name]


class Test(Base):
    def test_each_checkpoint_has_its_file(self):
        zk, files = self.client(), {}
        zk.ensure_path("/checkpoints")
        # started
        add_checkpoint(zk, files, "first")
        add_checkpoint(zk, files, "second")
        self.assertEqual(sorted(zk.get_children("/checkpoints")), sorted(files))
