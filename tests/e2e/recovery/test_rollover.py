"""Tests the end of an epoch after 2^32 writes, which testingonly.initialZxid brings near."""
import harness
import wire


class Rollover(harness.Case):
    def test_epochs_run_out_of_zxids(self):
        ens = self.ensemble(3, options={"testingonly.initialZxid": 0xfffffff0, "maxSessionTimeout": 600000}).start()
        written, epochs = [], []
        for _ in range(2):
            c, zxids = self.conn(ens.wait_serving().leader().address, timeout=600000), []  # no expiry uses a zxid
            with self.assertRaises(wire.Closed):
                for _ in range(14):  # the session is the first of 15 writes
                    name = "n%d" % len(written)
                    zxids.append(c.call(wire.CREATE, wire.create("/" + name, b"")).zxid)
                    written.append(name)
            self.assertEqual([zxid & 0xffffffff for zxid in zxids], list(range(0xfffffff2, 0xffffffff)))
            epochs.append(zxids[0] >> 32)
        self.assertLess(*epochs)
        for m in ens.wait_serving().members:
            zk = self.kazoo("%s:%d" % m.address)
            zk.sync("/")
            self.assertEqual(sorted(zk.get_children("/")), sorted(written + ["zookeeper"]))
