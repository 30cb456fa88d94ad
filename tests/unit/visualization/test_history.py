"""The same seed and actions give the same history, and one can go back in it."""

from visualization.simulation.actions import Action, read_actions
from visualization.simulation.history import History
from visualization.simulation.world import Event

ACTIONS = "40000write1.50000split12.60000write1.90000stop3.99000start3.120000heal"


def run(history: History, until: float) -> list[Event]:
    """Return what happens until then."""
    events = []
    while (event := history.advance(until)) is not None:
        events.append(event)
    return events


def test_a_seed_with_actions_repeats_a_history() -> None:
    first, second = (History(7, actions=read_actions(ACTIONS)) for _ in range(2))
    assert run(first, 2.0) == run(second, 2.0)
    assert len(first.world.log("1")) > 3
    assert run(History(8, actions=read_actions(ACTIONS)), 2.0) != run(History(7), 2.0)


def test_the_history_does_not_depend_on_how_often_it_is_drawn() -> None:
    smooth, coarse = (History(7, actions=read_actions(ACTIONS)) for _ in range(2))
    often = [event for frame in range(200) for event in run(smooth, frame / 100)]
    assert often == run(coarse, 1.99)


def test_one_can_go_back_and_see_the_same_again() -> None:
    history = History(7, actions=read_actions(ACTIONS))
    run(history, 0.7)
    count, logs = history.count, [list(history.world.log(member)) for member in "12345"]
    later = run(history, 1.5)
    history.rewind(count)
    assert [list(history.world.log(member)) for member in "12345"] == logs
    assert run(history, 1.5) == later


def test_a_new_action_replaces_those_that_were_still_to_come() -> None:
    history = History(7, actions=read_actions(ACTIONS))
    run(history, 0.45)
    history.act(Action("stop", "5"))
    assert [action.action.kind for action in history.actions] == ["write", "stop"]


def test_what_is_no_action_is_left_out_of_a_url() -> None:
    assert read_actions("x.12stop1.99dance2.5write3") == read_actions("5write3.12stop1")
