"""Bugs of the recovery from one survivor, and of generations."""

from tests.mutants.planting import Mutant, Simulation

_APART = (
    "leader completeness",
    "state machine safety",
    "log matching",
    "exactly once",
    "configuration safety",
    "running",
    "progress",
)

MUTANTS = (
    Mutant(
        "a recovery stays in the old generation",
        Simulation(("forced new cluster",), "recovery"),
        "core/recovery.py",
        "term = next_generation(restored.term)",
        "term = restored.term + 1",
    ),
    Mutant(
        "a recovery truncates uncommitted entries",
        Simulation(("forced new cluster",), "recovery"),
        "core/recovery.py",
        "truncate_from=truncate_from,\n            entries=entries,",
        (
            "truncate_from=restored.commit_index + 1, entries=(replace(entries[-1], "
            "index=restored.commit_index + 1),),"
        ),
    ),
    Mutant(
        "a skipped command is applied when its client repeats it",
        "test_skipped_entries_are_applied_by_nobody_also_if_they_are_repeated",
        "core/recovery.py",
        "kind=SKIPPED",
        'kind=NOOP, data=b""',
    ),
    Mutant(
        "a recovery leaves no tombstones of the lost members",
        Simulation(("configuration safety",), "recovery"),
        "core/recovery.py",
        "tombstones=before.tombstones_with(gone)",
        "tombstones=before.tombstones",
    ),
    Mutant(
        "a recovery keeps the lost voters",
        Simulation(("configuration safety",), "recovery"),
        "core/recovery.py",
        "before.with_members([node_id], ())",
        "before",
    ),
    Mutant(
        "a removal notice from an older generation is accepted",
        Simulation(_APART, "recovery"),
        "core/_consensus/membership/removal.py",
        "if theirs != ours:",
        "if False:",
    ),
    Mutant(
        "an old member continues with its log in the new generation",
        Simulation(_APART, "recovery"),
        "core/_consensus/membership/removal.py",
        "if raft.term:",
        "if False:",
    ),
    Mutant(
        "an old member without a log continues in the new generation",
        Simulation(("linearizable reads",), "recovery"),
        "core/_consensus/membership/removal.py",
        "if raft.term:",
        "if raft.log.last_index:",
    ),
    Mutant(
        "a leader of an older generation removes a member of the new one",
        "test_a_leader_of_an_older_generation_is_notified_and_removes_nobody",
        "core/_consensus/membership/removal.py",
        "if message.term < raft.term:",
        "if message.term < raft.term and isinstance(message, RequestVote):",
    ),
    Mutant(
        "a new member without a configuration removes the leader of an older generation",
        "test_a_new_member_without_a_configuration_removes_nobody",
        "core/_consensus/membership/removal.py",
        "is_member and",
        "",
    ),
)
