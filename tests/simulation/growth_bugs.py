"""Bugs of a leader that chooses the voters by itself; see ``known_bugs``."""

from tests.simulation.known_bugs import Bug

PROFILE = "crowds"

GROWTH_BUGS = (
    Bug(
        "a learner and a voter are exchanged without a joint configuration",
        "_exchange",
        "return configuration.first_step_to(replace(target, chosen=chosen))",
        "return replace(target, chosen=chosen)",
        ("configuration safety", "quorums"),
        PROFILE,
    ),
    Bug(
        "a voter that loses its place is forgotten",
        "_exchange",
        "{*configuration.learners, *successors}",
        "configuration.learners",
        ("configuration safety",),
        PROFILE,
    ),
    Bug(
        "a voter that is gone keeps its place",
        "next_configuration",
        "if gone:",
        "if False:",
        (),
        shown_by="test_a_process_that_is_gone_is_replaced_until_it_returns",
    ),
    Bug(
        "a closed window keeps its place until the next one is closed, too",
        "_is_closed",
        "_priority(raft, voter) < PROCESS",
        "False",
        (),
        shown_by="test_windows_can_be_closed_one_after_the_other",
    ),
    Bug(
        "a voter gives its place while another one is gone",
        "_next_exchange",
        "if not better or not _all_are_here(raft, leadership):",
        "if not better:",
        (),
        shown_by="test_a_voter_gives_its_place_only_while_all_voters_reply",
    ),
    Bug(
        "a process votes alone although one more voter may fail",
        "next_reduction",
        "or len(present) != len(voters) // 2 + 1",
        "",
        (),
        shown_by="test_a_process_does_not_vote_alone_while_a_window_more_may_leave",
    ),
    Bug(
        "a member that comes and goes takes the place of a voter",
        "_next_exchange",
        " and raft.connected_since[learner] <= limit",
        "",
        (),
        shown_by="test_a_process_takes_the_place_of_the_newest_window_once_it_has_been_here_for_a_while",
    ),
    Bug(
        "the leader undoes the choice of a client",
        "_may_change",
        " and member not in configuration.chosen",
        "",
        (),
        shown_by="test_the_leader_keeps_the_roles_that_a_client_has_chosen",
    ),
)
