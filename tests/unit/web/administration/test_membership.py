"""Replacing and removing members that are not connected."""

import anyio
import anyio.lowlevel
import pytest

from tests.unit.statuses import make_status
from wraft.core.errors import ConfigurationRefused, NoLeader, OutcomeUnknown, RaftError
from wraft.web.administration.membership import (
    MemberAction,
    MembershipChange,
    failure_text,
    member_actions,
    member_question,
    success_text,
)

REPLACE = MemberAction("replace", "c", "x")
REMOVE = MemberAction("remove", "c")
X_LEARNS = {"connected": ("b", "x"), "learners": ("x",)}


@pytest.mark.parametrize(
    "changes, actions",
    [
        ({"connected": ("b", "c", "x"), "learners": ("x",)}, {}),
        (X_LEARNS, {"c": (REPLACE, REMOVE)}),
        ({"connected": ("b",)}, {"c": (REMOVE,)}),  # no replacement
        ({"connected": ("b", "x")}, {"c": (REPLACE, REMOVE)}),
        # A learner has the log already, so it is preferred.
        ({"connected": ("b", "first", "x"), "learners": ("x",)}, {"c": (REPLACE, REMOVE)}),
        ({"connected": ("b", "x"), "tombstones": ("x",)}, {"c": (REMOVE,)}),  # x was removed
        ({"learners": ("x",)}, {"x": (MemberAction("remove", "x"),)}),
        # This window itself can be the replacement.
        (
            {"node_id": "x", "leader": "a", "learners": ("x",), "connected": ("a", "b")},
            {"c": (REPLACE, REMOVE)},
        ),
        ({**X_LEARNS, "leader": None}, {}),
        ({**X_LEARNS, "outgoing": ("a", "b", "old")}, {}),
        ({**X_LEARNS, "problem": "stopped"}, {}),
    ],
)
def test_members_that_are_not_connected_can_be_replaced_or_removed(
    changes: dict[str, object],
    actions: dict[str, tuple[MemberAction, ...]],
) -> None:
    assert member_actions(make_status(**changes)) == actions


def test_each_missing_voter_gets_another_replacement() -> None:
    status = make_status(
        voters=("a", "b", "c", "d", "e"), connected=("b", "c", "x", "y"), learners=("x", "y")
    )
    actions = member_actions(status)
    assert {member: actions[member][0].by for member in actions} == {"d": "x", "e": "y"}


def test_the_question_says_what_a_replacement_means() -> None:
    text = " ".join(member_question(REPLACE, make_status()).lines)
    assert "x gets a full copy first" in text
    assert "Nothing is lost." in text
    assert "c is removed for good" in text


@pytest.mark.parametrize(
    "voters, meaning",
    [
        (("a", "c"), "One device is left that decides about changes."),
        (
            ("a", "b", "c"),
            "2 devices are left that decide about changes. If one of them leaves, they wait.",
        ),
        (
            ("a", "b", "c", "d"),
            "3 devices are left that decide about changes. Any 1 of them may leave.",
        ),
        (("a", "b"), "c only reads along"),
    ],
)
def test_the_question_says_how_many_may_fail_after_a_removal(
    voters: tuple[str, ...], meaning: str
) -> None:
    text = " ".join(member_question(REMOVE, make_status(voters=voters)).lines)
    assert meaning in text
    assert "c is removed for good" in text


class Cluster:
    """Carries out a change, or refuses it, once `released`."""

    def __init__(self, error: RaftError | None = None) -> None:
        self.changes: list[tuple[tuple[str, ...], dict[str, str] | None]] = []
        self.released = anyio.Event()
        self._error = error

    async def change_members(
        self, *, remove: tuple[str, ...] = (), replace: dict[str, str] | None = None
    ) -> int:
        self.changes.append((remove, replace))
        await self.released.wait()
        if self._error is not None:
            raise self._error
        return 9


@pytest.mark.parametrize(
    "action, expected", [(REPLACE, ((), {"c": "x"})), (REMOVE, (("c",), None))], ids=str
)
async def test_one_change_runs_at_a_time_and_its_success_is_reported(
    action: MemberAction, expected: tuple[tuple[str, ...], dict[str, str] | None]
) -> None:
    cluster, reports, states = Cluster(), list[tuple[str, bool]](), list[MemberAction | None]()
    change = MembershipChange(
        cluster.change_members,
        lambda text, succeeded: reports.append((text, succeeded)),
        lambda: states.append(change.under_way),
    )
    async with anyio.create_task_group() as tasks:
        tasks.start_soon(change.run, action)
        while not cluster.changes:
            await anyio.lowlevel.checkpoint()
        await change.run(MemberAction("remove", "b"))
        assert states == [action]
        cluster.released.set()
    assert cluster.changes == [expected]
    assert (reports, states) == ([(success_text(action), True)], [action, None])


async def test_a_failure_is_reported_and_the_change_can_be_repeated() -> None:
    cluster, reports = Cluster(ConfigurationRefused("x is too slow")), list[tuple[str, bool]]()
    cluster.released.set()
    change = MembershipChange(
        cluster.change_members, lambda text, good: reports.append((text, good)), lambda: None
    )
    await change.run(REPLACE)
    await change.run(REPLACE)
    assert reports == [("Nothing was changed: x is too slow.", False)] * 2


@pytest.mark.parametrize(
    "error, text",
    [
        (NoLeader("none"), "too few devices are here"),
        (OutcomeUnknown("late"), "may be done or not"),
    ],
)
def test_a_failure_has_a_sentence(error: RaftError, text: str) -> None:
    assert text in failure_text(error)


def test_buttons_say_what_they_do() -> None:
    assert (REPLACE.label, REPLACE.busy_label) == ("Replace with x", "Replacing with x…")
    assert (REMOVE.label, REMOVE.busy_label) == ("Remove", "Removing…")
    assert (REPLACE.description, REMOVE.description) == ("Replace c with x", "Remove c")
