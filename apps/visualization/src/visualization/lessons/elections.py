"""Lessons about leaders: an election, a split vote, a stale leader."""

from typing import Final

from visualization.lessons.conditions import (
    any_is,
    applied,
    both,
    candidates,
    has,
    lacks,
    leads,
    settled,
    start,
    tie,
)
from visualization.lessons.lesson import Lesson, Moment
from visualization.simulation.actions import Action
from wraft.core.types import Role

_ELECTION: Final = "wraft.core.consensus.election"

ELECTION: Final = Lesson(
    "election",
    "An election",
    (
        Moment(
            start,
            "Five members have just started, and none of them leads. The ring around each one is "
            "its election timeout. Each timeout is random, so that they rarely end together.",
            source="wraft.core.consensus.state:RaftState.reset_election_timer",
        ),
        Moment(
            any_is(Role.PRE_CANDIDATE),
            "The first timeout has ended. S{who} does not start an election yet. It first asks "
            "whether the others would vote for it. So a member with a bad connection cannot "
            "disturb a leader that all others hear.",
            source=f"{_ELECTION}:campaign",
        ),
        Moment(
            any_is(Role.CANDIDATE),
            "A majority would. Now S{who} starts term 2, votes for itself, and asks for real "
            "votes. Each member has one vote in a term. It gives it only to a member whose log "
            "has all that its own log has.",
            source=f"{_ELECTION}:on_request_vote",
        ),
        Moment(
            any_is(Role.LEADER),
            "Three of five votes are a majority: S{who} leads term 2. Nobody else can win this "
            "term, because two majorities always share a member, and that one has voted.",
            source=f"{_ELECTION}:_finish_election",
        ),
        Moment(
            settled,
            "The leader's heartbeats restart the timers of the others. As long as they arrive, "
            "there is no election. Go on, stop the leader, and see who is next.",
            source="wraft.core.consensus.follower:follow_leader",
        ),
    ),
    seed=4,
)

SPLIT_VOTE: Final = Lesson(
    "split-vote",
    "A split vote",
    (
        Moment(start, do=(Action("timeout", "1"),)),
        Moment(
            both(leads("1", 2), settled),
            "S1 leads. What if it fails, and the timeouts of two others end at almost the "
            "same time? Go on to stop it.",
            do=(Action("stop", "1"),),
        ),
        Moment(
            candidates(2),
            "Both have asked, and a majority would vote for either. So both start the same term "
            "and vote for themselves. Now it matters whose request arrives first.",
            source=f"{_ELECTION}:on_request_vote",
        ),
        Moment(
            tie,
            "Two votes against two: nobody has three, and no vote can be taken back. This term has "
            "no leader. But each has drawn a new random timeout, and one of them ends first.",
            source="wraft.core.consensus.state:RaftState.reset_election_timer",
        ),
        Moment(
            any_is(Role.LEADER),
            "The next term has a leader. A split vote costs time, and never data.",
        ),
    ),
    seed=254,
)

STALE_LEADER: Final = Lesson(
    "stale-leader",
    "A stale leader",
    (
        Moment(start, do=(Action("timeout", "1"),)),
        Moment(both(leads("1", 2), settled), do=(Action("write", "1"),)),
        Moment(
            both(applied("5", "x"), settled),
            "S1 leads, and all have the value x. Go on to cut the network in two: S1 stays with "
            "S2, and both hear nothing of the others. Then somebody writes y to S1.",
            do=(Action("split", "12"), Action("write", "1")),
        ),
        Moment(
            has("2", "y"),
            "S1 still believes that it leads, and S2 follows it. But y is on two members of five. "
            "It is not committed, and nobody gets the answer that it was saved.",
            source="wraft.core.consensus.replication:advance_commit",
        ),
        Moment(
            lambda world: not leads("1", 2)(world),
            "S1 has not heard a majority for a whole election timeout, so it steps down. It can no "
            "longer tell anybody an old state.",
            source="wraft.core.consensus.leader:_hears_quorum",
        ),
        Moment(
            any_is(Role.LEADER),
            "The other side has a majority and elects S{who}. Go on to write z there.",
            do=(Action("write", "{who}"),),
        ),
        Moment(
            applied("4", "z"),
            "z is committed: three of five have it. Two logs now differ in the same place. Go on "
            "to connect all members again.",
            do=(Action("heal"),),
        ),
        Moment(
            both(lacks("12345", "y"), settled),
            "S1 and S2 have learned of the newer term. They have removed y, which was never "
            "committed, and taken what the majority has. All five logs are the same.",
            source="wraft.core.consensus.follower:merge",
        ),
    ),
    seed=92,
)
