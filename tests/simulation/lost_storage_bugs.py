"""Bugs of members that lose their storages and return under new ids; see ``known_bugs``."""

from tests.simulation.known_bugs import Bug

PROFILE = "lost-storages"

LOST_STORAGE_BUGS = (
    Bug(
        "a replaced member gets no tombstone",
        "next_replacement",
        "tombstones = configuration.tombstones_with(removed)",
        "tombstones = configuration.tombstones",
        ("configuration safety",),
        PROFILE,
    ),
    Bug(
        "two members are swapped without a joint configuration",
        "next_replacement",
        "return configuration.first_step_to(replace(target, tombstones=tombstones))",
        "return replace(target, tombstones=tombstones)",
        ("configuration safety", "quorums"),
        PROFILE,
    ),
    Bug(
        "a lost member keeps its place forever",
        "next_configuration",
        "if gone:",
        "if False:",
        ("progress",),
        PROFILE,
    ),
    Bug(
        "a returned member becomes a further voter, and the lost one stays",
        "may_be_successor",
        "any(others.values())",
        "False",
        (),
        shown_by="test_a_learner_does_not_vote_beside_a_member_that_it_may_replace",
    ),
    Bug(
        "a member that has not caught up replaces a voter",
        "next_replacement",
        "set(caught_up) & set(configuration.learners)",
        "configuration.learners",
        (),
        shown_by="test_a_learner_that_has_not_caught_up_replaces_nobody",
    ),
    Bug(
        "one of several members with the same name replaces another one",
        "next_configuration",
        "with_own_names(raft, ready)",
        "ready",
        (),
        shown_by="test_a_member_whose_name_is_not_unique_removes_nobody",
    ),
)
