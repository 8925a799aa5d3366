"""Runs random sequences of the launcher's commands against a model. tests/drivers/sequences runs many more."""

import disk_sequences
import harness
import launcher_case
import needs
import overlap_sequences
import sequences


class Sequences(launcher_case.Case):
    def run_seeds(self, seeds, kind=sequences.Run):
        needs.LINUX.require()
        for seed in seeds:
            report = kind(seed).run()
            self.assertIsNone(report, "\n" + str(report))

    @harness.slow
    def test_with_generated_configurations(self):
        self.run_seeds(range(0, 10, 2))

    @harness.slow
    def test_with_own_configurations(self):
        self.run_seeds(range(1, 10, 2))

    @harness.nightly
    def test_more(self):
        self.run_seeds(range(10, 50))

    @harness.slow
    def test_a_voter_exits_during_a_removal(self):
        self.run_seeds([81816, 81436], lambda seed: sequences.Run(seed, follows_refusals=False))

    @harness.slow
    def test_disks_are_emptied_and_restored(self):
        self.run_seeds(range(8), disk_sequences.DiskRun)

    @harness.slow
    def test_commands_overlap_and_are_interrupted(self):
        self.run_seeds(range(12), overlap_sequences.OverlapRun)

    @harness.slow
    def test_a_loss_under_a_leader_that_the_client_never_saw(self):
        self.run_seeds([830112], disk_sequences.DiskRun)

    @harness.slow
    def test_advice_after_a_loss(self):
        """The cases: a paused server has stopped voting, a backup ends at the same zxid as the new history, and no disk has the new history."""
        self.run_seeds([630083, 630122, 640095], disk_sequences.DiskRun)

    @harness.slow
    def test_heal_waits_for_the_copy_of_a_server_whose_disk_was_full(self):
        self.run_seeds([810104], disk_sequences.DiskRun)

    @harness.slow
    def test_heal_resumes_a_server_whose_disk_is_full(self):
        self.run_seeds([830108], disk_sequences.DiskRun)
