"""Bugs of journals, snapshots, and the order of writes and messages."""

from tests.mutants.planting import COMMITTED, SCRIPTS, VOTES, Mutant, Simulation

MUTANTS = (
    Mutant(
        "a truncation is not written to the journal",
        Simulation(("log matching", "running", "restart"), "partitions"),
        "core/_consensus/state.py",
        "self.truncated_from = min(self.truncated_from or index, index)",
        "pass",
    ),
    Mutant(
        "a member loses its term in a restart",
        Simulation(("restart",), "crashes"),
        "core/_journal/records.py",
        (
            "is_forced = generation_of(record.term) > generation_of(restored.term)\n"
            "    restored.term = record.term"
        ),
        "is_forced = generation_of(record.term) > generation_of(restored.term)\n    pass",
    ),
    Mutant(
        "an entry is applied before it is durable",
        Simulation(("state machine safety",), "slow-storage"),
        "core/_consensus/raft.py",
        "limit = min(raft.commit_index, raft.pending_writes.durable_index)",
        "limit = raft.commit_index",
    ),
    Mutant(
        "a truncated entry still counts as durable",
        Simulation((*COMMITTED, "monotonic term and commit"), "slow-storage"),
        "core/_consensus/state.py",
        "min(write.last_index, index - 1)",
        "write.last_index",
    ),
    Mutant(
        "a snapshot lacks the client sessions",
        Simulation(("exactly once", "state machine safety", "linearizable reads"), "snapshots"),
        "core/_state_machine/state_machine.py",
        "_Snapshot(self.sessions, state, self.timeline, release, written_by, self.evidence)",
        "_Snapshot(Sessions(), state, self.timeline, release, written_by, self.evidence)",
    ),
    Mutant(
        "a snapshot claims a later index than its state has",
        Simulation(COMMITTED, "snapshots"),
        "core/_consensus/snapshots.py",
        "term = raft.log.term_at(item.index)",
        "item = SnapshotTaken(raft.log.last_index, item.data); term = raft.log.last_term",
    ),
    Mutant(
        "a snapshot has a configuration that is too new",
        Simulation((*VOTES, *COMMITTED, "progress"), "churn"),
        "core/_consensus/snapshots.py",
        "in reversed(raft.configurations) if index <= item.index",
        "in reversed(raft.configurations)",
    ),
    Mutant(
        "a snapshot is acknowledged before it is durable",
        Simulation(
            ("monotonic term and commit", "state machine safety", "durable before send"),
            "snapshots",
        ),
        "core/_consensus/state.py",
        "self.durable_index = 0",
        "self.durable_index = 10**9",
    ),
    Mutant(
        "a snapshot replaces committed entries",
        SCRIPTS,
        "core/_consensus/snapshots.py",
        "if index <= raft.commit_index or raft.log.term_at(index) == message.last_term:",
        "if raft.log.term_at(index) == message.last_term and index > raft.commit_index:",
    ),
    Mutant(
        "a member that starts from a snapshot applies old entries again",
        Simulation(("state machine safety", "exactly once", "running"), "snapshots"),
        "core/_consensus/raft.py",
        "raft.applied_index = raft.snapshot.index",
        "raft.applied_index = raft.log.base_index",
    ),
    Mutant(
        "a restart ignores truncations in the journal",
        Simulation(("running", "restart", "damage"), "crashes"),
        "core/_journal/records.py",
        "log.truncate_from(record.truncate_from)",
        "pass",
    ),
    Mutant(
        "record checksums are not verified",
        Simulation(("damage", "restart"), "slow-storage"),
        "core/_wire/records.py",
        'checksum != int.from_bytes(data[1:_CHECKSUM_END], "big")',
        "False",
    ),
    Mutant(
        "a damaged record is dropped like a torn one",
        Simulation(("damage", "restart"), "slow-storage"),
        "core/_journal/records.py",
        "if number == count and journal.may_tear:",
        "if journal.may_tear:",
    ),
    Mutant(
        "one completed write makes all later ones count as durable",
        Simulation((*COMMITTED, "durable before send"), "slow-storage"),
        "core/_consensus/state.py",
        "while writes and writes[0].id <= write_id:",
        "while writes:",
    ),
    Mutant(
        "the driver sends messages without waiting for their write",
        Simulation(("durable before send",)),
        "core/_driver/peers/outbox.py",
        "if send.after <= self.durable_write:",
        "if True:",
    ),
    Mutant(
        "the driver sends messages that wait for a later write",
        Simulation(("durable before send",), "slow-storage"),
        "core/_driver/peers/outbox.py",
        "while self.waiting_for_disk and self.waiting_for_disk[0].after <= self.durable_write:",
        "while self.waiting_for_disk:",
    ),
)
