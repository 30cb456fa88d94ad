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
from wraft.core import Role

_ELECTION: Final = "wraft.core._consensus.election"

ELECTION: Final = Lesson(
    "election",
    "An election",
    (
        Moment(
            start,
            "Five members have just started, and none of them leads. The ring around each one is "
            "its election timeout. Timeouts are random, so they rarely expire together.",
            source="wraft.core._consensus.state:RaftState.reset_election_timer",
        ),
        Moment(
            any_is(Role.PRE_CANDIDATE),
            "The first timeout has expired. S{who} does not start an election yet. It first asks "
            "whether the others would vote for it, so that a member with a bad connection cannot "
            "disrupt a working leader.",
            source=f"{_ELECTION}:campaign",
        ),
        Moment(
            any_is(Role.CANDIDATE),
            "A majority would. Now S{who} starts term 2, votes for itself, and asks for real "
            "votes. Each member has one vote per term, and grants it only to a candidate whose log "
            "is at least as up to date as its own.",
            source=f"{_ELECTION}:on_request_vote",
        ),
        Moment(
            any_is(Role.LEADER),
            "Three of five votes are a majority: S{who} leads term 2. Nobody else can win this "
            "term, because any two majorities share a member, and that member has already voted.",
            source=f"{_ELECTION}:_finish_election",
        ),
        Moment(
            settled,
            "The leader's heartbeats restart the timers of the others. As long as they arrive, "
            "there is no election.",
            task="Try it: stop the leader, and see who takes over.",
            source="wraft.core._consensus.follower:follow_leader",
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
            "S1 is the leader. What if it fails, and two other members time out at almost the "
            "same time? Continue to stop S1.",
            do=(Action("stop", "1"),),
        ),
        Moment(
            candidates(2),
            "S3 and S4 have both asked, and a majority would vote for either. So both start term 3 "
            "and vote for themselves. Now it matters whose request arrives first.",
            source=f"{_ELECTION}:on_request_vote",
        ),
        Moment(
            tie,
            "Two votes against two: nobody has three, and no vote can be taken back. This term has "
            "no leader. But the four have new random timeouts, and one of them expires first.",
            source="wraft.core._consensus.state:RaftState.reset_election_timer",
        ),
        Moment(
            any_is(Role.LEADER),
            "S{who} leads term 4. A split vote costs time, but never data.",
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
            "S1 leads, and every member has the value x. Continue to split the network: S1 and S2 "
            "are cut off from the others. Then a client writes y to S1.",
            do=(Action("split", "12"), Action("write", "1")),
        ),
        Moment(
            has("2", "y"),
            "S1 still believes it is the leader, and S2 follows it. But only two of five members "
            "have y, so it is not committed, and the client gets no confirmation.",
            source="wraft.core._consensus.replication:advance_commit",
        ),
        Moment(
            lambda world: not leads("1", 2)(world),
            "S1 has not heard from a majority for a whole election timeout, so it steps down. It "
            "tells the client that it does not know whether y will be committed.",
            source="wraft.core._consensus.leader:_hears_quorum",
        ),
        Moment(
            any_is(Role.LEADER),
            "The other side has a majority and elects S{who}. Continue to write z there.",
            do=(Action("write", "{who}"),),
        ),
        Moment(
            applied("4", "z"),
            "Three of five have z, so S{who} has committed it. The two sides now differ at entry "
            "4. Continue to reconnect all members.",
            do=(Action("heal"),),
        ),
        Moment(
            both(lacks("12345", "y"), settled),
            "S1 and S2 have learned of the newer term. They have removed y, which was never "
            "committed, and adopted the majority's entries. All five logs are identical.",
            source="wraft.core._consensus.follower:merge",
        ),
    ),
    seed=92,
)
