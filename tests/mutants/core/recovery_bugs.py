"""Bugs of the recovery from one survivor, and of generations; see `known_bugs`."""

from tests.mutants.core.known_bugs import Bug

KEPT = ("forced new cluster",)
APART = (
    "leader completeness",
    "state machine safety",
    "log matching",
    "exactly once",
    "configuration safety",
    "running",
    "progress",
)

RECOVERY_BUGS = (
    Bug(
        "a recovery stays in the old generation",
        "_plan",
        "term = next_generation(restored.term)",
        "term = restored.term + 1",
        KEPT,
        "recovery",
    ),
    Bug(
        "a recovery truncates uncommitted entries",
        "_record",
        "truncate_from=truncate_from,\n            entries=entries,",
        "truncate_from=restored.commit_index + 1, "
        "entries=(replace(entries[-1], index=restored.commit_index + 1),),",
        KEPT,
        "recovery",
    ),
    Bug(
        "a skipped command is applied when its client repeats it",
        "_skipped",
        "kind=SKIPPED",
        'kind=NOOP, data=b""',
        (),
        shown_by="test_skipped_entries_are_applied_by_nobody_also_if_they_are_repeated",
    ),
    Bug(
        "a recovery leaves no tombstones of the lost members",
        "_plan",
        "tombstones=before.tombstones_with(gone)",
        "tombstones=before.tombstones",
        ("configuration safety",),
        "recovery",
    ),
    Bug(
        "a recovery keeps the lost voters",
        "_plan",
        "before.with_members([node_id], ())",
        "before",
        ("configuration safety",),
        "recovery",
    ),
    Bug(
        "a removal notice from an older generation is accepted",
        "_is_news",
        "if theirs != ours:",
        "if False:",
        APART,
        "recovery",
    ),
    Bug(
        "an old member continues with its log in the new generation",
        "on_other_generation",
        "if raft.term:",
        "if False:",
        APART,
        "recovery",
    ),
    Bug(
        "an old member without a log continues in the new generation",
        "on_other_generation",
        "if raft.term:",
        "if raft.log.last_index:",
        ("linearizable reads",),
        "recovery",
    ),
    Bug(
        "a leader of an older generation removes a member of the new one",
        "on_other_generation",
        "if message.term < raft.term:",
        "if message.term < raft.term and isinstance(message, RequestVote):",
        APART,
        "recovery",
        shown_by="test_a_leader_of_an_older_generation_is_notified_and_removes_nobody",
    ),
    Bug(
        "a new member without a configuration removes the leader of an older generation",
        "on_other_generation",
        "is_member and",
        "",
        (),
        shown_by="test_a_new_member_without_a_configuration_removes_nobody",
    ),
)
