"""What each step of a lesson says is true in the scene that it shows.

`STEPS` has a picture of each scene, and each text in full, divided into claims with their checks.
So a change to a text or a scene fails here, until somebody has compared the two again.

A row of a picture is a member's role and term, and its log. An entry is its letter and its term,
with "?" while it is drawn as not committed.
"""

from collections.abc import Callable, Iterable
from itertools import combinations
from typing import TypeAlias

import pytest

from visualization.address import Address
from visualization.drawing.circle import describe_role, letter, timer
from visualization.lessons.catalogue import LESSONS
from visualization.lessons.lesson import Lesson, Moment, record
from visualization.player import Player
from visualization.simulation.actions import Action, Kind
from visualization.simulation.world import MEMBERS
from visualization.source import read_source
from wraft.core import Role
from wraft.core._wire.messages import APPLIED, UNKNOWN, AppendEntries, AppendReply, RequestVote

ALL = "".join(MEMBERS)


class Scene:
    """A step of a lesson. Members are given as digits: "12" is S1 and S2."""

    def __init__(self, lesson: str, number: int) -> None:
        self._address = Address(lesson, step=number)
        self.player = Player(self._address)
        self.world = self.player.world
        self.rafts = self.world.running()

    def step(self, number: int) -> "Scene":
        return Scene(self._address.lesson, number)

    def log(self, member: str) -> list[str]:
        return [f"{letter(entry)}{entry.term}" for entry in self.world.log(member)]

    def picture(self) -> list[str]:
        rows = []
        for member in MEMBERS:
            term = f" {self.rafts[member].term}" if member in self.rafts else ""
            committed, log = self.world.commit_index(member), self.log(member)
            entries = [*log[:committed], *(f"{entry}?" for entry in log[committed:])]
            rows.append(" ".join([f"{describe_role(self.world, member)}{term}:", *entries]))
        return rows

    def leads(self, member: str, term: int) -> bool:
        return self.world.leader() == member and self.rafts[member].term == term

    def holders(self, entry: str) -> str:
        return "".join(member for member in MEMBERS if entry in self.log(member))

    def committers(self, entry: str) -> str:
        """Return the members that draw an entry as committed."""
        commit_index = self.world.commit_index
        return "".join(m for m in MEMBERS if entry in self.log(m)[: commit_index(m)])

    def confirmed(self, entry: str) -> str:
        """Return the followers whose copy of an entry the leader knows of."""
        leader = self.rafts[self.world.leader() or ""]
        assert leader.leadership is not None
        index = self.log(leader.node_id).index(entry) + 1
        peers = leader.leadership.progress
        return "".join(peer for peer in sorted(peers) if peers[peer].match_index >= index)

    def voters_for(self, member: str) -> str:
        term = self.rafts[member].term
        return "".join(m for m, r in self.rafts.items() if (r.voted_for, r.term) == (member, term))

    def receivers(self, kind: type, sender: str, **fields: object) -> str:
        """Return the members to which such a message is in flight."""
        found = {
            flight.receiver
            for flight in self.world.network.flights
            if isinstance(flight.message, kind)
            and flight.sender == sender
            and all(getattr(flight.message, name) == value for name, value in fields.items())
        }
        return "".join(sorted(found))

    def answer(self, request: int) -> int | None:
        """Return the status that S1 has given to the client's write with this number."""
        answer = self.world._members["1"].answers.get(request)
        return None if answer is None else answer.status

    def continues(self, *actions: str) -> bool:
        """Whether Continue begins with these actions, such as "stop1"."""
        history = self.player.history
        pending = (timed.action for timed in history.actions if timed.time >= self.world.now)
        return [f"{action.kind}{action.target}" for action in pending][: len(actions)] == [*actions]

    def then(self, *actions: Action, seconds: float = 1.5) -> "Scene":
        """Return what follows if the reader does something instead of continuing."""
        scene = self.step(self._address.step)
        for action in actions:
            scene.player.act(action)
        scene.player.resume()
        list(scene.player.run(scene.world.now + seconds))
        scene.rafts = scene.world.running()
        return scene

    def survives_two_failures(self, entry: str) -> bool:
        """Whether any three members keep an entry, and elect a leader that commits it."""
        return all(
            len(self.then(*each("stop", pair)).committers(entry)) >= 3
            and self.then(*each("stop", pair)).world.leader() is not None
            for pair in combinations(MEMBERS, 2)
        )


def each(kind: Kind, members: Iterable[str]) -> list[Action]:
    return [Action(kind, member) for member in members]


def loses_to_the_entry_of_term_4(scene: Scene) -> bool:
    """Give that entry to a majority at step 5, and then let the same members fail."""
    other = scene.step(5).then(Action("cut", "3"), seconds=0.025)
    assert other.holders("·4") == "124"
    for action in (*each("stop", "12"), Action("heal"), *each("start", "5"), *each("timeout", "5")):
        other.player.act(action)
    list(other.player.run(other.world.now + 2))
    return other.world.leader() == "4" and other.holders("x2") == ALL


RULE = None
"""Instead of a check, for a sentence about Raft in general."""

Claims: TypeAlias = dict[str, Callable[[Scene], object] | None]

STARTED = ["leader 2: M1 ·2", *["follower 2: M1 ·2"] * 4]
WRITTEN = ["leader 2: M1 ·2 x2", *["follower 2: M1 ·2 x2"] * 4]

# fmt: off
STEPS: dict[tuple[str, int], tuple[list[str], Claims]] = {
    ("election", 1): (["follower 1: M1"] * 5, {
        "Five members have just started, and none of them leads.":
            lambda s: len(s.rafts) == 5 and s.world.now == 0 and s.world.leader() is None,
        "The ring around each one is its election timeout. Timeouts are random, so they rarely "
        "expire together.":
            lambda s: len({timer(raft, 0) for raft in s.rafts.values()}) == 5,
    }),
    ("election", 2): ([*["follower 1: M1"] * 4, "pre-candidate 1: M1"], {
        "The first timeout has expired.": lambda s: s.player.history.count == 1,
        "S5 does not start an election yet.": lambda s: s.voters_for("5") == "",
        "It first asks whether the others would vote for it,":
            lambda s: s.receivers(RequestVote, "5", pre=True) == "1234",
        "so that a member with a bad connection cannot disrupt a working leader.": RULE,
    }),
    ("election", 3): ([*["follower 1: M1"] * 4, "candidate 2: M1"], {
        "A majority would. Now S5 starts term 2, votes for itself,":
            lambda s: s.rafts["5"].term == 2 and s.voters_for("5") == "5",
        "and asks for real votes.": lambda s: s.receivers(RequestVote, "5", pre=False) == "1234",
        "Each member has one vote per term, and grants it only to a candidate whose log is at "
        "least as up to date as its own.": RULE,
    }),
    ("election", 4): ([*["follower 2: M1"] * 4, "leader 2: M1 ·2?"], {
        "Three of five votes are a majority: S5 leads term 2.":
            lambda s: s.leads("5", 2) and len(s.voters_for("5")) >= 3,
        "Nobody else can win this term, because any two majorities share a member, and that "
        "member has already voted.": RULE,
    }),
    ("election", 5): ([*["follower 2: M1 ·2"] * 4, "leader 2: M1 ·2"], {
        "The leader's heartbeats restart the timers of the others. As long as they arrive, there "
        "is no election.": lambda s: s.then().picture() == s.picture(),
        "Try it: stop the leader, and see who takes over.":
            lambda s: s.then(Action("stop", "5")).world.leader() is not None,
    }),
    ("write", 1): (STARTED, {
        "S1 leads.": lambda s: s.leads("1", 2),
        "The logs already have two entries: who the members are, and the empty one with which "
        "each leader begins.": lambda s: all(s.log(m) == ["M1", "·2"] for m in MEMBERS),
        "Continue to write the value x.": lambda s: s.continues("write1"),
    }),
    ("write", 2): ([
        "leader 2: M1 ·2 x2?",
        "follower 2: M1 ·2 x2?",
        "follower 2: M1 ·2",
        "follower 2: M1 ·2",
        "follower 2: M1 ·2 x2?",
    ], {
        "The leader has added x to its log and sent it to the others.":
            lambda s: s.receivers(AppendEntries, "1") == "34",
        "S2 and S5 have it already,": lambda s: s.holders("x2") == "125",
        "but their answers have not arrived.":
            lambda s: all(s.receivers(AppendReply, m, match_index=3) == "1" for m in "25"),
        "Until the leader knows that a majority has x, it is not committed: the entry is only "
        "outlined,": lambda s: s.confirmed("x2") == s.committers("x2") == "",
        "and the client waits.": lambda s: s.answer(1) is None,
    }),
    ("write", 3): (["leader 2: M1 ·2 x2", *["follower 2: M1 ·2 x2?"] * 4], {
        "Two followers have answered.": lambda s: len(s.confirmed("x2")) == 2,
        "With the leader that is a majority, so x is committed and will survive the failure of "
        "any two members.": lambda s: s.survives_two_failures("x2"),
        "The client gets its answer now.": lambda s: s.answer(1) == APPLIED,
        "The followers do not know this yet, so their copies are still outlined.":
            lambda s: s.committers("x2") == "1",
    }),
    ("write", 4): (WRITTEN, {
        "With its next message the leader has told the others, and they have applied x, too.":
            lambda s: all(s.world.applied(member) == [b"x"] for member in MEMBERS),
        "Try it: stop two members and write again.":
            lambda s: s.then(*each("stop", "45"), Action("write", "1")).committers("y2") == "123",
        "Then stop a third one.":
            lambda s: s.then(*each("stop", "345"), Action("write", "1")).committers("y2") == "",
    }),
    ("split-vote", 1): (STARTED, {
        "S1 is the leader.": lambda s: s.leads("1", 2),
        "What if it fails, and two other members time out at almost the same time?": RULE,
        "Continue to stop S1.": lambda s: s.continues("stop1"),
    }),
    ("split-vote", 2): ([
        "stopped: M1 ·2",
        "follower 2: M1 ·2",
        "candidate 3: M1 ·2",
        "candidate 3: M1 ·2",
        "follower 2: M1 ·2",
    ], {
        "S3 and S4 have both asked, and a majority would vote for either. So both start term 3":
            lambda s: all((s.rafts[m].role, s.rafts[m].term) == (Role.CANDIDATE, 3) for m in "34"),
        "and vote for themselves.": lambda s: all(s.voters_for(m) == m for m in "34"),
        "Now it matters whose request arrives first.":
            lambda s: all({*"25"} <= {*s.receivers(RequestVote, m, pre=False)} for m in "34"),
    }),
    ("split-vote", 3): ([
        "stopped: M1 ·2",
        "follower 3: M1 ·2",
        "candidate 3: M1 ·2",
        "candidate 3: M1 ·2",
        "follower 3: M1 ·2",
    ], {
        "Two votes against two: nobody has three, and no vote can be taken back.":
            lambda s: (s.voters_for("3"), s.voters_for("4")) == ("23", "45"),
        "This term has no leader.": lambda s: s.world.leader() is None,
        "But the four have new random timeouts, and one of them expires first.":
            lambda s: len({timer(raft, s.world.now) for raft in s.rafts.values()} - {0}) == 4,
    }),
    ("split-vote", 4): (["stopped: M1 ·2", *["follower 4: M1 ·2"] * 3, "leader 4: M1 ·2 ·4?"], {
        "S5 leads term 4.": lambda s: s.leads("5", 4),
        "A split vote costs time, but never data.": lambda s: s.committers("·2") == ALL,
    }),
    ("stale-leader", 1): (WRITTEN, {
        "S1 leads, and every member has the value x.":
            lambda s: s.leads("1", 2) and s.holders("x2") == ALL,
        "Continue to split the network: S1 and S2 are cut off from the others. Then a client "
        "writes y to S1.": lambda s: s.continues("split12", "write1"),
    }),
    ("stale-leader", 2): ([
        "leader 2: M1 ·2 x2 y2?",
        "follower 2: M1 ·2 x2 y2?",
        *["follower 2: M1 ·2 x2"] * 3,
    ], {
        "S1 still believes it is the leader, and S2 follows it.":
            lambda s: s.leads("1", 2) and s.rafts["2"].leader == "1",
        "But only two of five members have y, so it is not committed,":
            lambda s: (s.holders("y2"), s.committers("y2")) == ("12", ""),
        "and the client gets no confirmation.": lambda s: s.answer(2) is None,
    }),
    ("stale-leader", 3): ([*["follower 2: M1 ·2 x2 y2?"] * 2, *["follower 2: M1 ·2 x2"] * 3], {
        "S1 has not heard from a majority for a whole election timeout, so it steps down.":
            lambda s: s.world.leader() is None
            and s.world.now - s.step(1).world.now >= s.rafts["1"].config.election_timeout,
        "It tells the client that it does not know whether y will be committed.":
            lambda s: s.answer(2) == UNKNOWN,
    }),
    ("stale-leader", 4): ([
        *["follower 2: M1 ·2 x2 y2?"] * 2,
        "follower 3: M1 ·2 x2",
        "leader 3: M1 ·2 x2 ·3?",
        "follower 3: M1 ·2 x2",
    ], {
        "The other side has a majority and elects S4.":
            lambda s: s.leads("4", 3) and s.voters_for("4") == "345",
        "Continue to write z there.": lambda s: s.continues("write4"),
    }),
    ("stale-leader", 5): ([
        *["follower 2: M1 ·2 x2 y2?"] * 2,
        "follower 3: M1 ·2 x2 ·3 z3?",
        "leader 3: M1 ·2 x2 ·3 z3",
        "follower 3: M1 ·2 x2 ·3 z3?",
    ], {
        "Three of five have z, so S4 has committed it.":
            lambda s: (s.holders("z3"), s.committers("z3")) == ("345", "4"),
        "The two sides now differ at entry 4.":
            lambda s: [s.log(member)[3] for member in MEMBERS] == ["y2"] * 2 + ["·3"] * 3,
        "Continue to reconnect all members.": lambda s: s.continues("heal"),
    }),
    ("stale-leader", 6): ([
        *["follower 3: M1 ·2 x2 ·3 z3"] * 3,
        "leader 3: M1 ·2 x2 ·3 z3",
        "follower 3: M1 ·2 x2 ·3 z3",
    ], {
        "S1 and S2 have learned of the newer term.":
            lambda s: s.rafts["1"].term == s.rafts["2"].term == 3,
        "They have removed y, which was never committed,":
            lambda s: s.holders("y2") == "" and s.world.applied("1") == [b"x", b"z"],
        "and adopted the majority's entries. All five logs are identical.":
            lambda s: all(s.log(member) == s.step(5).log("4") for member in MEMBERS),
    }),
    ("old-term", 1): (STARTED, {
        "This is figure 8 of the Raft paper.": RULE,
        "S1 leads term 2.": lambda s: s.leads("1", 2),
        "Continue to write the value x, which only S2 gets, because the others are cut off.":
            lambda s: s.continues("split12", "write1") and s.step(3).holders("x2") == "12",
    }),
    ("old-term", 2): ([
        "leader 2: M1 ·2 x2?",
        "follower 2: M1 ·2 x2?",
        *["follower 2: M1 ·2"] * 3,
    ], {
        "x is on two of five members.": lambda s: len(s.holders("x2")) == 2,
        "Continue to stop S1.": lambda s: s.continues("stop1"),
    }),
    ("old-term", 3): ([
        "stopped: M1 ·2 x2?",
        "pre-candidate 2: M1 ·2 x2?",
        *["follower 3: M1 ·2"] * 2,
        "leader 3: M1 ·2 ·3?",
    ], {
        "S5 wins term 3 with the votes of S3 and S4,":
            lambda s: s.leads("5", 3) and s.voters_for("5") == "345",
        "which do not have x either.": lambda s: s.holders("x2") == "12",
        "Next it accepts y, and stops before anybody else has it.":
            lambda s: s.continues("write5", "cut5", "stop5") and s.step(4).holders("y3") == "5",
    }),
    ("old-term", 4): ([
        "leader 4: M1 ·2 x2? ·4?",
        "follower 4: M1 ·2 x2?",
        *["follower 4: M1 ·2"] * 2,
        "stopped: M1 ·2 ·3? y3?",
    ], {
        "S1 is back and leads term 4.": lambda s: s.leads("1", 4),
        "It has added an empty entry of term 4 after x.": lambda s: s.log("1")[2:] == ["x2", "·4"],
        "Next it finds out that S3 and S4 lack x, and sends it to them.":
            lambda s: (s.holders("x2"), s.step(5).holders("x2")) == ("12", "1234"),
    }),
    ("old-term", 5): ([
        "leader 4: M1 ·2 x2? ·4?",
        "follower 4: M1 ·2 x2? ·4?",
        *["follower 4: M1 ·2 x2?"] * 2,
        "stopped: M1 ·2 ·3? y3?",
    ], {
        "x is on four of five members,": lambda s: len(s.holders("x2")) == 4,
        "and S1 knows of three: a majority.": lambda s: 1 + len(s.confirmed("x2")) == 3,
        "Yet S1 does not commit x, because x is from term 2,": lambda s: s.committers("x2") == "",
        "and only S1 and S2 have the entry of term 4.": lambda s: s.holders("·4") == "12",
        "To see why, continue to let S1 and S2 fail.":
            lambda s: s.continues("cut1", "stop1", "stop2"),
        "Anything committed must survive that.": RULE,
    }),
    ("old-term", 6): ([
        *["stopped: M1 ·2 x2? ·4?"] * 2,
        *["follower 5: M1 ·2 x2?"] * 2,
        "leader 5: M1 ·2 ·3? y3? ·5?",
    ], {
        "S5 is back and leads term 5.": lambda s: s.leads("5", 5),
        "When it asked for votes, its log ended with y from term 3, which is newer than x from "
        "term 2.": lambda s: s.log("5")[-2:] == ["y3", "·5"] and s.log("3")[-1] == "x2",
        "So S3 and S4 voted for it,": lambda s: s.voters_for("5") == "345",
        "although they have x and it does not.": lambda s: s.holders("x2") == "1234",
    }),
    ("old-term", 7): ([
        *["stopped: M1 ·2 x2? ·4?"] * 2,
        *["follower 5: M1 ·2 ·3 y3 ·5"] * 2,
        "leader 5: M1 ·2 ·3 y3 ·5",
    ], {
        "S5 has overwritten x on S3 and S4, although a majority had x!":
            lambda s: (s.step(6).holders("x2"), s.holders("x2")) == ("1234", "12"),
        "But no promise is broken, because nobody had said that x was committed.":
            lambda s: all(s.step(n).answer(1) is None for n in range(2, 8))
            and not any(s.step(n).committers("x2") for n in range(2, 8)),
        "Continue to restart S1 and S2.": lambda s: s.continues("start1", "start2"),
    }),
    ("old-term", 8): ([*["follower 5: M1 ·2 ·3 y3 ·5"] * 4, "leader 5: M1 ·2 ·3 y3 ·5"], {
        "So a leader only commits entries of its own term, and earlier ones with them.":
            lambda s: s.committers("·5") == s.committers("y3") == ALL and s.holders("x2") == "",
        "Had the empty entry of term 4 reached a majority, S5 could not have won the election.":
            loses_to_the_entry_of_term_4,
    }),
    ("membership", 1): ([*WRITTEN[:3], "waits 0:", "waits 0:"], {
        "S1, S2 and S3 are a cluster of three.":
            lambda s: s.rafts["1"].configuration.voters == (*"123",),
        "S4 and S5 are running, but are not members yet.":
            lambda s: len(s.rafts) == 5 and s.rafts["1"].configuration.members == {*"123"},
        "Continue to ask the leader to make them voters.": lambda s: s.continues("members12345"),
    }),
    ("membership", 2): ([
        "leader 2: M1 ·2 x2 M2",
        *["follower 2: M1 ·2 x2 M2"] * 2,
        "no vote 2: M1 ·2 x2 M2",
        "no vote 2: M1 ·2 x2 M2?",
    ], {
        "First they receive the log without voting.":
            lambda s: s.holders("x2") == ALL and s.rafts["1"].configuration.learners == (*"45",),
        "If they became voters immediately, commits could have to wait for members whose logs "
        "are still empty.": RULE,
    }),
    ("membership", 3): ([
        "leader 2: M1 ·2 x2 M2 M2?",
        *["follower 2: M1 ·2 x2 M2"] * 2,
        "no vote 2: M1 ·2 x2 M2",
        "no vote 2: M1 ·2 x2 M2?",
    ], {
        "They have caught up.": lambda s: s.confirmed("M2") == "2345",
        "Members learn of the change at different times,":
            lambda s: [m for m, raft in s.rafts.items() if raft.configuration.is_joint] == ["1"],
        "so for a while every decision needs two majorities: one of the old three,":
            lambda s: s.rafts["1"].configuration.outgoing == (*"123",),
        "one of the new five.": lambda s: s.rafts["1"].configuration.voters == MEMBERS,
        "Otherwise two leaders could be elected in one term.": RULE,
    }),
    ("membership", 4): (["leader 2: M1 ·2 x2 M2 M2 M2", *["follower 2: M1 ·2 x2 M2 M2 M2"] * 4], {
        "Both majorities have agreed, so the change is complete.":
            lambda s: {(r.configuration.voters, r.configuration.is_joint) for r in s.rafts.values()}
            == {(MEMBERS, False)},
        "Now the cluster survives the failure of any two members.":
            lambda s: s.survives_two_failures("x2"),
    }),
}
# fmt: on


def test_every_step_is_checked() -> None:
    steps = [(name, step.number) for name in LESSONS for step in record(LESSONS[name]).steps]
    assert steps == list(STEPS)


@pytest.mark.parametrize("lesson, number", STEPS)
def test_a_step_describes_its_scene(lesson: str, number: int) -> None:
    picture, claims = STEPS[lesson, number]
    scene = Scene(lesson, number)
    step = scene.player.lesson_step
    assert step is not None
    assert f"{step.text} {step.moment.task}".rstrip() == " ".join(claims)
    assert scene.picture() == picture
    assert [claim for claim, check in claims.items() if check and not check(scene)] == []


@pytest.mark.parametrize("name", LESSONS)
def test_the_code_that_a_lesson_names_can_be_read(name: str) -> None:
    for moment in LESSONS[name].moments:
        if moment.source:
            assert read_source(moment.source).startswith("def ")


def test_a_moment_that_never_comes_is_an_error() -> None:
    with pytest.raises(ValueError, match="the lesson never is stuck after step 0"):
        record(Lesson("never", "Never", (Moment(lambda _: False, "Unreachable."),)))
