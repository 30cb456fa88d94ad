"""Lessons about logs and members: a write, the entry of an old term, new members."""

from typing import Final

from msgspec.structs import replace

from visualization.lessons.conditions import (
    applied,
    both,
    has,
    in_term,
    lacks,
    leads,
    replicated,
    settled,
    start,
    voters,
)
from visualization.lessons.lesson import Lesson, Moment
from visualization.simulation.actions import Action
from visualization.simulation.world import CONFIG, Scenario

_REPLICATION: Final = "wraft.core._consensus.replication"

WRITE: Final = Lesson(
    "write",
    "A write",
    (
        Moment(start, do=(Action("timeout", "1"),)),
        Moment(
            both(leads("1", 2), settled),
            "S1 leads. The logs already have two entries: who the members are, and "
            "the empty one with which each leader begins. Continue to write the value x.",
            do=(Action("write", "1"),),
        ),
        Moment(
            has("2", "x"),
            "The leader has added x to its log and sent it to the others. S2 and S5 have it "
            "already, but their answers have not arrived. Until the leader knows that a majority "
            "has x, it is not committed: the entry is only outlined, and the client waits.",
            source="wraft.core._consensus.follower:on_append_entries",
        ),
        Moment(
            applied("1", "x"),
            "Two followers have answered. With the leader that is a majority, so x is committed "
            "and will survive the failure of any two members. The client gets its answer now. The "
            "followers do not know this yet, so their copies are still outlined.",
            source=f"{_REPLICATION}:advance_commit",
        ),
        Moment(
            settled,
            "With its next message the leader has told the others, and they have applied x, too.",
            task="Try it: stop two members and write again. Then stop a third one.",
            source=f"{_REPLICATION}:replicate",
        ),
    ),
    seed=3,
)

OLD_TERM: Final = Lesson(
    "old-term",
    "An old term's entry",
    (
        Moment(start, do=(Action("timeout", "1"),)),
        Moment(
            both(leads("1", 2), settled),
            "This is figure 8 of the Raft paper. S1 leads term 2. Continue to write the value x, "
            "which only S2 gets, because the others are cut off.",
            do=(Action("split", "12"), Action("write", "1")),
        ),
        Moment(
            has("2", "x"),
            "x is on two of five members. Continue to stop S1.",
            do=(Action("stop", "1"),),
        ),
        Moment(
            leads("5", 3),
            "S5 wins term 3 with the votes of S3 and S4, which do not have x either. Next it "
            "accepts y, and stops before anybody else has it.",
            do=(
                Action("write", "5"),
                Action("cut", "5"),
                Action("stop", "5"),
                Action("heal"),
                Action("start", "1"),
                Action("timeout", "1"),
            ),
        ),
        Moment(in_term("1", 3), do=(Action("timeout", "1"),)),
        Moment(
            leads("1", 4),
            "S1 is back and leads term 4. It has added an empty entry of term 4 after x. Next it "
            "finds out that S3 and S4 lack x, and sends it to them.",
            source="wraft.core._consensus.leader:start_term",
        ),
        Moment(
            replicated("x", 3),
            "x is on four of five members, and S1 knows of three: a majority. Yet S1 does not "
            "commit x, because x is from term 2, and only S1 and S2 have the entry of term 4. To "
            "see why, continue to let S1 and S2 fail. Anything committed must survive that.",
            do=(
                Action("cut", "1"),
                Action("stop", "1"),
                Action("stop", "2"),
                Action("heal"),
                Action("start", "5"),
            ),
            source=f"{_REPLICATION}:advance_commit",
        ),
        Moment(in_term("5", 4), do=(Action("timeout", "5"),)),
        Moment(
            leads("5", 5),
            "S5 is back and leads term 5. When it asked for votes, its log ended with y from term "
            "3, which is newer than x from term 2. So S3 and S4 voted for it, although they have x "
            "and it does not.",
            source="wraft.core._consensus.log:Log.is_up_to_date",
        ),
        Moment(
            both(lacks("345", "x"), settled),
            "S5 has overwritten x on S3 and S4, although a majority had x! But no promise is "
            "broken, because nobody had said that x was committed. Continue to restart S1 and S2.",
            do=(Action("start", "1"), Action("start", "2")),
            source="wraft.core._consensus.follower:merge",
        ),
        Moment(
            both(lacks("12345", "x"), settled),
            "So a leader only commits entries of its own term, and earlier ones with them. Had the "
            "empty entry of term 4 reached a majority, S5 could not have won the election.",
            source=f"{_REPLICATION}:advance_commit",
        ),
    ),
    scenario=Scenario(
        # One entry per message, as in the figure. Otherwise x and the empty entry arrive together.
        config=replace(CONFIG, max_append_entries=1, max_inflight_messages=1)
    ),
    seed=276,
)

MEMBERSHIP: Final = Lesson(
    "membership",
    "New members",
    (
        Moment(start, do=(Action("timeout", "1"),)),
        Moment(both(leads("1", 2), settled), do=(Action("write", "1"),)),
        Moment(
            both(applied("3", "x"), settled),
            "S1, S2 and S3 are a cluster of three. S4 and S5 are running, but are not members yet. "
            "Continue to ask the leader to make them voters.",
            do=(Action("members", "12345"),),
        ),
        Moment(
            has("4", "x"),
            "First they receive the log without voting. If they became voters immediately, commits "
            "could have to wait for members whose logs are still empty.",
            source="wraft.core._consensus.membership.changes:_advance_change",
        ),
        Moment(
            lambda world: any(raft.configuration.is_joint for raft in world.running().values()),
            "They have caught up. Members learn of the change at different times, so for a while "
            "every decision needs two majorities: one of the old three, one of the new five. "
            "Otherwise two leaders could be elected in one term.",
            source="wraft.core._consensus.quorum:quorum_value",
        ),
        Moment(
            both(voters("12345"), settled),
            "Both majorities have agreed, so the change is complete. Now the cluster survives the "
            "failure of any two members.",
            source="wraft.core._consensus.configuration:Configuration.leave_joint",
        ),
    ),
    scenario=Scenario(voters=("1", "2", "3")),
    seed=55,
)
