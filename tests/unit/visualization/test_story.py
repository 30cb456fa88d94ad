"""The sentences say what has happened, and name the code that decides it."""

import re
from inspect import getsource
from math import inf
from types import ModuleType

import pytest

from visualization.simulation.actions import Action, read_actions
from visualization.simulation.history import History
from visualization.source import read_source
from visualization.story import actions, elections, entries
from visualization.story import tell as events
from visualization.story.tell import tell
from visualization.story.words import Happening


def told(history: History, until: float) -> list[Happening]:
    """Return all sentences until then."""
    found = []
    while (event := history.advance(until)) is not None:
        found += tell(history.world, event)
    return found


def test_a_partition_and_its_end_are_told() -> None:
    history = History(4, actions=read_actions("40000split15.41000write5.42000write2.120000heal"))
    text = " ".join(event.text for event in told(history, 2.0))
    assert "S1 and S5 on one side, S2, S3 and S4 on the other" in text
    assert "The leader S5 adds x as entry 3" in text
    assert "S5 has not heard from a majority for an election timeout, so it steps down" in text
    assert "S5 removes entry 3 (x), never committed" in text


def test_the_code_of_each_sentence_can_be_read() -> None:
    script = "40000stop5.50000cut1.60000write2.90000start5.95000join1.99000timeout3.120000slow4"
    sources = {event.source for event in told(History(4, actions=read_actions(script)), 3.0)} - {""}
    assert len(sources) > 10
    for source in sources:
        assert read_source(source).startswith("def ")


@pytest.mark.parametrize("module", [actions, elections, entries, events])
def test_the_code_of_rare_sentences_can_be_read(module: ModuleType) -> None:
    places = re.findall(r'"((?:wraft[\w.]+|\{_\w+\}):[\w.]+)"', getsource(module))
    assert places
    for place in places:
        assert read_source(place.format_map(vars(module))).startswith("def ")


def test_every_event_ends() -> None:
    """Stopping all members leaves nothing to happen."""
    history = History(4)
    for member in "12345":
        history.act(Action("stop", member))
    assert told(history, 1.0) == []
    assert history.world.next_time() == inf
