"""Bugs of members that lost records in a crash.

See `known_bugs` and `docs/explanation/durability.md`.

An empty `caught_by` means that only a rare history shows the bug, or that it only delays clients.
The scenario scripts show all.
"""

from tests.mutants.planting import SCRIPTS, Mutant, Simulation

_FORGOTTEN = (
    "recovering members",
    "leader completeness",
    "log matching",
    "state machine safety",
    "quorums",
    "exactly once",
    "running",
    "progress",
)
_RESTARTED = ("restart", "recovering members", "monotonic term and commit", "vote stability")

MUTANTS = (
    Mutant(
        "a recovering member votes",
        Simulation(_FORGOTTEN, "amnesia"),
        "core/_consensus/election.py",
        "if not amnesia.may_vote(raft):",
        "if False:",
    ),
    Mutant(
        "a recovering member campaigns",
        Simulation(_FORGOTTEN, "amnesia"),
        "core/_consensus/election.py",
        "not amnesia.may_vote(raft) or ",
        "",
    ),
    Mutant(
        "a delayed reply of an earlier memory epoch counts",
        SCRIPTS,
        "core/_consensus/extensions/amnesia.py",
        "message.memory_epoch < known",
        "False",
    ),
    Mutant(
        "acknowledgements of an earlier memory epoch stay valid",
        SCRIPTS,
        "core/_consensus/extensions/amnesia.py",
        "progress.reset(min(progress.next_index, last))",
        "pass",
    ),
    Mutant(
        "a recovering member recovers immediately",
        Simulation(_FORGOTTEN, "amnesia"),
        "core/_consensus/extensions/amnesia.py",
        "message.match_index >= raft.amnesia.goals[peer]",
        "True",
    ),
    Mutant(
        "a member recovers before its leader has committed an entry of its own term",
        Simulation(_FORGOTTEN, "amnesia", first_seed=23),
        "core/_consensus/extensions/amnesia.py",
        "max(raft.commit_index, leadership.term_start)",
        "raft.commit_index",
    ),
    Mutant(
        "a member recovers at the first entry of the leader's term, whatever is committed",
        Simulation(_FORGOTTEN, "amnesia", first_seed=31),
        "core/_consensus/extensions/amnesia.py",
        "max(raft.commit_index, leadership.term_start)",
        "leadership.term_start",
    ),
    Mutant(
        "a member recovers at the commit index from before the leader knew of the crash",
        SCRIPTS,
        "core/_consensus/extensions/amnesia.py",
        "set_goal(raft, leadership, peer)",
        "pass",
    ),
    Mutant(
        "a Recovered message for an earlier memory epoch is accepted",
        SCRIPTS,
        "core/_consensus/extensions/amnesia.py",
        "message.memory_epoch == raft.amnesia.memory_epoch",
        "True",
    ),
    Mutant(
        "a new leader forgets the memory epochs of its peers",
        "test_the_memory_epoch_of_a_peer_is_still_known_in_the_next_term",
        "core/_consensus/membership/changes.py",
        "amnesia.set_goal(",
        "raft.amnesia.memory_epochs.pop(peer, 0); amnesia.set_goal(",
    ),
    Mutant(
        "a recovering member commits lost entries after a ForwardReply",
        SCRIPTS,
        "core/_consensus/follower.py",
        " and not raft.amnesia.recovering",
        "",
    ),
    Mutant(
        "a clean restart ends the recovery",
        Simulation(_FORGOTTEN, "amnesia"),
        "core/_consensus/extensions/amnesia.py",
        "raft.amnesia.recovering,\n",
        "False,\n",
    ),
    Mutant(
        "a recovering learner becomes a voter",
        SCRIPTS,
        "core/_consensus/membership/changes.py",
        "learner not in raft.amnesia.recovering_members",
        "True",
    ),
    Mutant(
        "a crash loses term and vote",
        Simulation(_RESTARTED, "amnesia"),
        "core/_journal/records.py",
        "restored.term, restored.voted_for = record.term, record.voted_for",
        "pass",
    ),
    Mutant(
        "a crash loses a vote in a term that it does not lose",
        SCRIPTS,
        "core/_journal/records.py",
        "record.term == restored.term and restored.voted_for is None",
        "False",
    ),
    Mutant(
        "a crash loses the memory epoch",
        Simulation(_RESTARTED, "amnesia"),
        "core/_journal/records.py",
        "record.incarnation is not None",
        "False",
    ),
    Mutant(
        "the first member loses the configuration with the others, and continues alone",
        SCRIPTS,
        "core/_consensus/extensions/amnesia.py",
        "raft.configuration_index == incarnation.configuration_index",
        "True",
    ),
    Mutant(
        "a configuration change is not a synced record",
        SCRIPTS,
        "core/_consensus/raft.py",
        "pending.hard_state_changed or raft.configuration_index != pending.configuration_index",
        "pending.hard_state_changed",
    ),
    Mutant(
        "a single voter replicates to its first learners before its journal names them",
        SCRIPTS,
        "core/_consensus/extensions/amnesia.py",
        "raft.configuration_index > raft.pending_writes.durable_index",
        "False",
    ),
    Mutant(
        "a recovering member loses the index of its latest configuration",
        SCRIPTS,
        "core/_consensus/extensions/amnesia.py",
        "max(index, raft.amnesia.newest_configuration)",
        "index",
    ),
)
