"""Bugs of a leader that chooses the voters automatically; see ``known_bugs``."""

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
        shown_by="test_a_process_that_is_gone_is_replaced_unless_it_returns_soon",
    ),
    Bug(
        "a closed window keeps its place until the next one is closed, too",
        "_is_closed",
        "priority_of(raft, voter) < PROCESS",
        "False",
        (),
        shown_by="test_windows_can_be_closed_one_after_the_other",
    ),
    Bug(
        "a voter gives its place while another one is gone",
        "_next_exchange",
        "if not better or not all(_is_available(raft, leadership, voter) for voter in voters):",
        "if not better:",
        (),
        shown_by="test_a_voter_gives_its_place_only_while_all_voters_reply",
    ),
    Bug(
        "windows keep their votes beside a process",
        "next_configuration",
        "if _only_processes_vote(raft, ready):",
        "if False:",
        (),
        shown_by="test_the_windows_give_up_their_votes_once_a_process_has_been_here_for_a_while",
    ),
    Bug(
        "the votes go to a process that does not answer",
        "_next_without_windows",
        " and _is_available(raft, leadership, voter)",
        "",
        (),
        shown_by="test_the_votes_go_only_to_a_process_that_answers",
    ),
    Bug(
        "a member that comes and goes takes the place of a voter",
        "_is_stable",
        " - raft.config.replacement_timeout",
        "",
        (),
        shown_by="test_the_windows_give_up_their_votes_once_a_process_has_been_here_for_a_while",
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
