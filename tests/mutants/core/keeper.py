"""Bugs of keepers, and of the members of a kept cluster."""

from tests.mutants.planting import Mutant, Simulation

_KEPT = (
    "keeper safety",
    "log matching",
    "monotonic term and commit",
    "leader completeness",
    "state machine safety",
    "quorums",
    "exactly once",
    "running",
    "vote stability",
    "election safety",
    "quorums",
)

MUTANTS = (
    Mutant(
        "a keeper votes twice in a term",
        "test_a_keeper_votes_once_in_a_term_even_for_the_same_id",
        "core/_keeper.py",
        "granted = request.term > state.term",
        "granted = request.term >= state.term",
    ),
    Mutant(
        "a keeper does not store the term of its vote",
        Simulation(_KEPT, "keepers"),
        "core/_keeper.py",
        "storage.state = replace(state, term=request.term)",
        "pass",
    ),
    Mutant(
        "a keeper votes for a stale log",
        "test_a_keeper_refuses_a_stale_log_and_keeps_its_term",
        "core/_keeper.py",
        " and theirs >= (state.last_term, state.last_index)",
        "",
    ),
    Mutant(
        "a keeper follows the leader of an older term",
        "test_a_keeper_refuses_the_leader_of_an_older_term",
        "core/_keeper.py",
        "if request.term < state.term:",
        "if False:",
    ),
    Mutant(
        "a keeper does not compare the term of the previous entry",
        "test_a_keeper_takes_and_commits_only_what_follows_a_common_entry",
        "core/_keeper.py",
        "_term_at(storage, prev) != request.prev_log_term",
        "prev > state.last_index",
    ),
    Mutant(
        "a keeper commits entries that the leader has not confirmed",
        "test_a_keeper_takes_and_commits_only_what_follows_a_common_entry",
        "core/_keeper.py",
        "commit_index=min(request.commit_index, last)",
        "commit_index=min(request.commit_index, state.last_index)",
    ),
    Mutant(
        "a keeper keeps a log that conflicts with a snapshot",
        Simulation(("log matching",), "stranded-keepers"),
        "core/_keeper.py",
        "== snapshot.term",
        "is not None",
    ),
    Mutant(
        "a member fetches from a log that is not ahead",
        "test_a_voter_keeps_its_entries_if_the_log_of_a_keeper_is_not_ahead",
        "core/_consensus/fetching.py",
        "_is_ahead(raft, reply) and current.source",
        "current.source",
    ),
    Mutant(
        "a member fetches entries without their term",
        "test_a_member_takes_the_term_of_a_keeper_with_its_entries",
        "core/_consensus/fetching.py",
        "if reply.term > raft.term:",
        "if False:",
    ),
    Mutant(
        "a member stays in its term after a fetch has truncated its log",
        "test_a_member_leaves_the_term_of_a_leader_whose_entries_it_drops",
        "core/_consensus/fetching.py",
        "raft.become_follower(raft.term + 1, None)",
        "pass",
    ),
    Mutant(
        "a member fetches from a log that lacks a committed entry",
        "test_a_member_takes_nothing_from_a_log_that_is_ahead_but_lacks_a_committed_entry",
        "core/_consensus/fetching.py",
        "not _lacks_committed(raft, keeper, reply)",
        "True",
    ),
    Mutant(
        "a candidate fetches and continues",
        "test_a_candidate_that_fetches_counts_no_more_votes",
        "core/_consensus/fetching.py",
        (
            "raft.become_follower(raft.term, None)\n"
            "        _merge(raft, reply.entries, reply.last_term)"
        ),
        "pass\n        _merge(raft, reply.entries, reply.last_term)",
    ),
    Mutant(
        "a member commits other entries than the keeper has",
        "test_a_member_commits_only_entries_that_the_keeper_has_too",
        "core/_consensus/fetching.py",
        "raft.log.term_at(reply.last_index) == reply.last_term",
        "raft.log.last_index >= reply.commit_index",
    ),
    Mutant(
        "a leader counts itself beside the keepers",
        Simulation(_KEPT, "keepers"),
        "core/_consensus/quorum.py",
        "return quorum_value(raft.configuration, reached.__getitem__)",
        (
            "return majority_value(reached, reached.__getitem__) if len(reached) > 2 else "
            "max(reached.values())"
        ),
    ),
    Mutant(
        "a recovering voter campaigns while keepers vote, too",
        "test_a_recovering_member_campaigns_only_if_its_own_vote_does_not_count",
        "core/_consensus/election.py",
        " and raft.node_id not in configuration.all_voters",
        "",
    ),
    Mutant(
        "a clone in a kept cluster commits its old entries after a ForwardReply",
        "test_a_clone_does_not_commit_its_old_entries_because_the_original_had_others",
        "core/_consensus/follower.py",
        "not raft.configuration.keepers or",
        "True or",
    ),
)
