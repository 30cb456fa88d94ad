"""Bugs of members that start a cluster together; see ``known_bugs``."""

from tests.simulation.known_bugs import VOTES, Bug

ONE_CLUSTER = ("one cluster", "progress", "running", *VOTES)

BOOTSTRAP_BUGS = (
    Bug(
        "a majority of the expected servers starts a cluster",
        "election_result",
        "if len(others) < expected.count - 1:",
        "if len(others) < expected.count // 2:",
        ONE_CLUSTER,
        "bootstraps",
        "test_a_member_waits_until_all_are_ready",
    ),
    Bug(
        "a majority of the votes elects the first leader",
        "election_result",
        "return Vote.WON if expected.voters <= votes.keys() else Vote.PENDING",
        "return Vote.WON if 2 * len(votes) > len(expected.voters) else Vote.PENDING",
        (),
        shown_by="test_the_first_leader_needs_the_votes_of_all",
    ),
    Bug(
        "the first leader is elected although a voter refuses",
        "election_result",
        "if any(votes.get(voter) is False for voter in expected.voters):",
        "if False:",
        ONE_CLUSTER,
        "bootstraps",
    ),
    Bug(
        "a member with a log still bootstraps",
        "pending_bootstrap",
        "raft.leader is not None or raft.log.last_index > 0",
        "raft.leader is not None",
        ONE_CLUSTER,
        "bootstraps",
        "test_a_member_of_a_cluster_starts_no_other_one",
    ),
    Bug(
        "a member that is connected to a cluster starts another one",
        "pending_bootstrap",
        "any(raft.headers[peer].cluster for peer in peers)",
        "False",
        (),
        shown_by="test_a_member_that_is_connected_to_a_cluster_waits_for_its_leader",
    ),
    Bug(
        "members that expect different numbers start a cluster",
        "may_vote",
        "if message.bootstrap_expect == expected.count:",
        "if True:",
        (),
        shown_by="test_members_that_expect_the_same_number_vote_for_each_other",
    ),
)
