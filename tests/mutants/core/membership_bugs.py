"""Bugs of configuration changes and leadership transfers; see `known_bugs`."""

from tests.mutants.core.known_bugs import COMMITTED, VOTES, Bug

STEPS = ("configuration safety", "quorums")

MEMBERSHIP_BUGS = (
    Bug(
        "two configuration changes run concurrently",
        "reconfigure",
        "if raft.commit_index < max(leadership.term_start, raft.configuration_index):",
        "if raft.commit_index < leadership.term_start:",
        ("quorums",),
        "churn",
    ),
    Bug(
        "a truncated configuration stays in force",
        "truncate_configurations",
        "while self.configuration_index >= index:",
        "while False:",
        VOTES + COMMITTED,
        "churn",
        first_seed=105,
    ),
    Bug(
        "voters change without a joint configuration",
        "first_step_to",
        "if target.voters == self.voters:",
        "if True:",
        STEPS,
        "churn",
    ),
    Bug(
        "a leader leaves the joint configuration before it is committed",
        "reconfigure",
        "if raft.commit_index < max(leadership.term_start, raft.configuration_index):",
        "if raft.commit_index < raft.configuration_index and not raft.configuration.is_joint:",
        STEPS,
        "churn",
    ),
    Bug(
        "a leader counts learners in its quorum",
        "quorum_progress",
        "    reached = {",
        "    if (now := raft.configuration).learners:\n"
        "        counted = now.of(now.voters + now.learners, (), now.outgoing)\n"
        "        return quorum_value(counted, "
        "lambda peer: value_of(progress[peer]) if peer in progress else own)\n"
        "    reached = {",
        ("quorums",),
        "churn",
    ),
    Bug(
        "automatic growth adds a removed member again",
        "next_growth",
        " - set(configuration.tombstones)",
        "",
        STEPS,
        "churn",
    ),
    Bug(
        "a change drops the tombstones of earlier removals",
        "tombstones_with",
        "return (*(member for member in self.tombstones if member not in dropped), *new)",
        "return tuple(new)",
        STEPS,
        "churn",
    ),
    Bug(
        "a delayed duplicate of a change request is executed again",
        "on_change",
        "if configuration.change != request.name and (",
        "if False and (",
        STEPS,
        "churn",
        first_seed=13,
    ),
    Bug(
        "a removal takes effect before it is committed",
        "take_output",
        "if raft.commit_index >= raft.uncommitted_configuration:",
        "if raft.uncommitted_configuration < inf:",
        STEPS,
        "churn",
    ),
    Bug(
        "a removal takes effect in the joint configuration",
        "commit_configuration",
        "if not self.configuration.is_joint:",
        "if True:",
        STEPS,
        "churn",
    ),
    Bug(
        "messages of removed members are processed",
        "_receive",
        "if raft.tombstones and sender in raft.tombstones and sender != raft.leader:",
        "if False:",
        STEPS,
        "churn",
    ),
    Bug(
        "a learner and a voter are exchanged without a joint configuration",
        "_exchange",
        "return configuration.first_step_to(replace(target, chosen=chosen))",
        "return replace(target, chosen=chosen)",
        ("configuration safety", "quorums"),
        "crowds",
    ),
    Bug(
        "a voter that loses its place is forgotten",
        "_exchange",
        "{*configuration.learners, *successors}",
        "configuration.learners",
        ("configuration safety",),
        "crowds",
    ),
    Bug(
        "a replaced member gets no tombstone",
        "next_replacement",
        "tombstones = configuration.tombstones_with(removed)",
        "tombstones = configuration.tombstones",
        ("configuration safety",),
        "lost-storages",
    ),
    Bug(
        "two members are swapped without a joint configuration",
        "next_replacement",
        "return configuration.first_step_to(replace(target, tombstones=tombstones))",
        "return replace(target, tombstones=tombstones)",
        ("configuration safety", "quorums"),
        "lost-storages",
    ),
)
