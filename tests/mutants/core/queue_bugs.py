"""Bugs of the durable queue; see `known_bugs`."""

from tests.mutants.core.known_bugs import Bug

ONCE = ("exactly once",)

QUEUE_BUGS = (
    Bug(
        "a queued command becomes younger with a restart",
        "take",
        "batch[0].record.proposed_at is None and not",
        "not",
        ONCE,
        "queues",
    ),
    Bug(
        "a queued command gets new numbers with a restart",
        "_load",
        "record = _decode(data)",
        "record = replace(_decode(data), client=self._client, sequence=key)",
        ONCE,
        "queues",
    ),
    Bug(
        "a member does not look whether a queued command was applied before its restart",
        "take",
        "if len(known) == len(batch):",
        "if False:",
        ("progress", "exactly once"),
        "queues",
    ),
    Bug(
        "a queued command is removed when it is proposed",
        "take",
        "return [self._proposed]",
        "return [self._delete(item) or self._proposed for item in batch][:1]",
        ("queue order",),
        "queues",
    ),
    Bug(
        "a queued command expires before a majority is there",
        "take",
        "_is_current(raft) and ",
        "",
        (),
        shown_by="test_nothing_is_proposed_before_an_entry_of_the_leaders_term_is_applied",
    ),
)
