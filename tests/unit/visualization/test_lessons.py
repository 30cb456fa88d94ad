"""Each lesson reaches its end, and what it says is true in the cluster that it shows."""

import pytest

from visualization.lessons.catalogue import LESSONS
from visualization.lessons.lesson import Course
from visualization.source import read_source
from wraft.core import Role

LONGEST = 2.0
"""Seconds of the cluster's time. A person sees them forty times slower."""


def play(course: Course, place: int) -> None:
    """Play up to the pause with this number."""
    limit = course.history.world.now + LONGEST
    while not (course.waiting and course.place[0] == place):
        if course.waiting:
            course.resume()
        else:
            assert course.history.advance(limit) is not None, f"it stays at {course.place}"
        course.check()


@pytest.mark.parametrize("name", LESSONS)
def test_a_lesson_reaches_its_end(name: str) -> None:
    course = Course(LESSONS[name])
    play(course, course.place[1])
    assert course.finished
    assert "{" not in course.text


@pytest.mark.parametrize("name", LESSONS)
def test_the_code_that_a_lesson_names_can_be_read(name: str) -> None:
    for moment in LESSONS[name].moments:
        if moment.source:
            assert read_source(moment.source).startswith("def ")


def test_one_can_go_back_in_a_lesson() -> None:
    course = Course(LESSONS["old-term"])
    play(course, 2)
    count, text = course.history.count, course.text
    play(course, 6)
    course.rewind(count)
    assert (course.waiting, course.text) == (True, text)
    play(course, course.place[1])


def test_a_split_vote_has_two_candidates_with_two_votes_each() -> None:
    course = Course(LESSONS["split-vote"])
    play(course, 3)
    votes = [
        sorted(raft.candidacy.votes.values())
        for raft in course.history.world.running().values()
        if raft.role is Role.CANDIDATE and raft.candidacy is not None
    ]
    assert votes == [[False, False, True, True]] * 2


def test_a_stale_leader_commits_nothing() -> None:
    course = Course(LESSONS["stale-leader"])
    play(course, 2)
    world = course.history.world
    old = world.running()["1"]
    assert old.role is Role.LEADER
    assert old.commit_index < old.log.last_index
    play(course, 6)
    assert [bytes(member) for member in course.history.world.applied("1")] == [b"x", b"z"]


def test_an_entry_of_an_old_term_is_on_a_majority_and_gets_lost() -> None:
    course = Course(LESSONS["old-term"])
    play(course, 5)
    world = course.history.world
    holders = [
        member for member in "12345" if any(entry.data == b"x" for entry in world.log(member))
    ]
    assert len(holders) >= 3
    assert world.running()["1"].commit_index == 2
    play(course, 8)
    world = course.history.world
    assert not any(entry.data == b"x" for member in "12345" for entry in world.log(member))
    assert not any(b"x" in world.applied(member) for member in "12345")


def test_new_members_decide_only_after_both_majorities_have_agreed() -> None:
    course = Course(LESSONS["membership"])
    play(course, 3)
    joint = course.history.world.running()["1"].configuration
    assert (joint.outgoing, joint.voters) == (("1", "2", "3"), ("1", "2", "3", "4", "5"))
    play(course, 4)
    assert not course.history.world.running()["1"].configuration.is_joint
