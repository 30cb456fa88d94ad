"""Bugs of the durable queue."""

from tests.mutants.planting import Mutant, Simulation

MUTANTS = (
    Mutant(
        "a queued command becomes younger with a restart",
        Simulation(("exactly once",), "queues"),
        "core/_driver/requests/durable_queue.py",
        "batch[0].record.proposed_at is None and not",
        "not",
    ),
    Mutant(
        "a queued command gets new numbers with a restart",
        Simulation(("exactly once",), "queues"),
        "core/_driver/requests/durable_queue.py",
        "record = _decode(data)",
        "record = replace(_decode(data), client=self._client, sequence=key)",
    ),
    Mutant(
        "a member does not look whether a queued command was applied before its restart",
        Simulation(("progress", "exactly once"), "queues"),
        "core/_driver/requests/durable_queue.py",
        "if len(known) == len(batch):",
        "if False:",
    ),
    Mutant(
        "a queued command is removed when it is proposed",
        Simulation(("queue order",), "queues"),
        "core/_driver/requests/durable_queue.py",
        "return [self._proposed]\n        return []",
        "return [self._delete(item) or self._proposed for item in batch][:1]\n        return []",
    ),
    Mutant(
        "a queued command expires before a majority is there",
        "test_nothing_is_proposed_before_an_entry_of_the_leaders_term_is_applied",
        "core/_driver/requests/durable_queue.py",
        "_is_current(raft) and ",
        "",
    ),
)
