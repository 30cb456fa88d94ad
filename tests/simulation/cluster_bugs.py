"""Bugs in the choice between two clusters; see ``known_bugs``.

``test_several_clusters`` finds them too: the simulator of ``wraft.testing`` has one cluster.
"""

from tests.simulation.known_bugs import Bug

_ONE_GOES_ON = "test_of_two_clusters_that_replace_each_other_one_goes_on"
_EMPTY = "test_an_empty_cluster_gives_way_unless_it_has_priority"
_COMMITTED = "test_a_committed_choice_stops_the_members_of_the_other_cluster"

RARE_BUGS = (
    Bug(
        "a chosen cluster without data gives way to an empty one",
        "on_replacement",
        "own.precedence == 0 and",
        "",
        (),
        shown_by=_EMPTY,
    ),
    Bug(
        "a member that may have lost a command gives way to an empty cluster",
        "on_replacement",
        "not raft.recovering and",
        "",
        (),
        shown_by="test_a_member_that_may_have_lost_a_command_does_not_give_way_as_empty",
    ),
    Bug(
        "a new member without a configuration removes the leader of an older generation",
        "on_other_generation",
        "is_member and",
        "",
        (),
        shown_by="test_a_new_member_without_a_configuration_removes_nobody",
    ),
)
"""Random histories hardly ever show them."""

CLUSTER_BUGS = (
    Bug(
        "two clusters that replace each other both stop",
        "on_replacement",
        "_rank(own) < (message.precedence, other)",
        "True",
        (),
        shown_by=_ONE_GOES_ON,
    ),
    Bug(
        "clusters with the same precedence both stop",
        "on_replacement",
        "_rank(own) < (message.precedence, other)",
        "own.precedence <= message.precedence",
        (),
        shown_by=_ONE_GOES_ON,
    ),
    Bug(
        "a member ignores the precedence of its cluster until it knows that it is committed",
        "on_replacement",
        "_rank(own) <",
        "(raft.committed_configuration.precedence, own.cluster_id) <",
        (),
        shown_by=_ONE_GOES_ON,
    ),
    Bug(
        "a choice that is not committed stops the other cluster",
        "_use_last",
        "= self.configurations[-1]",
        "= self.configurations[-1]; self.committed_configuration = self.configuration",
        (),
        shown_by=_COMMITTED,
    ),
    Bug(
        "a cluster with data gives way to an empty one",
        "on_replacement",
        "and _first_command(raft) is None",
        "",
        (),
        shown_by=_EMPTY,
    ),
    Bug(
        "a repeated choice has no higher precedence",
        "replace_cluster",
        "default=-1) + 1",
        "default=0)",
        (),
        shown_by="test_another_cluster_is_replaced_with_a_higher_precedence_than_it_has",
    ),
)
