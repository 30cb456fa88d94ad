"""Bugs of configuration changes and leadership transfers."""

from tests.mutants.planting import COMMITTED, VOTES, Mutant, Simulation

_STEPS = ("configuration safety", "quorums")

MUTANTS = (
    Mutant(
        "two configuration changes run concurrently",
        Simulation(("quorums",), "churn"),
        "core/_consensus/membership/changes.py",
        "if raft.commit_index < max(leadership.term_start, raft.configuration_index):",
        "if raft.commit_index < leadership.term_start:",
    ),
    Mutant(
        "a truncated configuration stays in force",
        Simulation((*VOTES, *COMMITTED), "churn", first_seed=105),
        "core/_consensus/state.py",
        "while self.configuration_index >= index:",
        "while False:",
    ),
    Mutant(
        "voters change without a joint configuration",
        Simulation(_STEPS, "churn"),
        "core/_consensus/configuration.py",
        "if target.voters == self.voters:",
        "if True:",
    ),
    Mutant(
        "a leader leaves the joint configuration before it is committed",
        Simulation(_STEPS, "churn"),
        "core/_consensus/membership/changes.py",
        "if raft.commit_index < max(leadership.term_start, raft.configuration_index):",
        "if raft.commit_index < raft.configuration_index and not raft.configuration.is_joint:",
    ),
    Mutant(
        "a leader counts learners in its quorum",
        Simulation(("quorums",), "churn"),
        "core/_consensus/quorum.py",
        "    reached = {",
        (
            "    if (now := raft.configuration).learners:\n"
            "        counted = now.of(now.voters + now.learners, (), now.outgoing)\n"
            "        return quorum_value(counted, lambda peer: value_of(progress[peer]) if "
            "peer in progress else own)\n"
            "    reached = {"
        ),
    ),
    Mutant(
        "automatic growth adds a removed member again",
        Simulation(_STEPS, "churn"),
        "core/_consensus/membership/automatic.py",
        "new = sorted(set(connected) - configuration.members - set(configuration.tombstones)",
        "new = sorted(set(connected) - configuration.members",
    ),
    Mutant(
        "a change drops the tombstones of earlier removals",
        Simulation(_STEPS, "churn"),
        "core/_consensus/configuration.py",
        "return (*(member for member in self.tombstones if member not in dropped), *new)",
        "return tuple(new)",
    ),
    Mutant(
        "a delayed duplicate of a change request is executed again",
        Simulation(_STEPS, "churn", first_seed=13),
        "core/_consensus/membership/changes.py",
        "if configuration.change != request.name and (",
        "if False and (",
    ),
    Mutant(
        "a removal takes effect before it is committed",
        Simulation(_STEPS, "churn"),
        "core/_consensus/raft.py",
        "if raft.commit_index >= raft.uncommitted_configuration:",
        "if raft.uncommitted_configuration < inf:",
    ),
    Mutant(
        "a removal takes effect in the joint configuration",
        Simulation(_STEPS, "churn"),
        "core/_consensus/state.py",
        "if not self.configuration.is_joint:",
        "if True:",
    ),
    Mutant(
        "messages of removed members are processed",
        Simulation(_STEPS, "churn"),
        "core/_consensus/raft.py",
        "if raft.tombstones and sender in raft.tombstones and sender != raft.leader:",
        "if False:",
    ),
    Mutant(
        "a learner and a voter are exchanged without a joint configuration",
        Simulation(_STEPS, "crowds"),
        "core/_consensus/membership/automatic.py",
        "return configuration.first_step_to(replace(target, chosen=chosen))",
        "return replace(target, chosen=chosen)",
    ),
    Mutant(
        "a voter that loses its place is forgotten",
        Simulation(("configuration safety",), "crowds"),
        "core/_consensus/membership/automatic.py",
        "{*configuration.learners, *successors}",
        "configuration.learners",
    ),
    Mutant(
        "a replaced member gets no tombstone",
        Simulation(("configuration safety",), "lost-storages"),
        "core/_consensus/membership/automatic.py",
        "tombstones = configuration.tombstones_with(removed)",
        "tombstones = configuration.tombstones",
    ),
    Mutant(
        "two members are swapped without a joint configuration",
        Simulation(_STEPS, "lost-storages"),
        "core/_consensus/membership/automatic.py",
        "return configuration.first_step_to(replace(target, tombstones=tombstones))",
        "return replace(target, tombstones=tombstones)",
    ),
)
