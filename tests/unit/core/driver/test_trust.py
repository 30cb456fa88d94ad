"""The tables of `Trust` are complete, and its module alone interprets the evidence."""

import re
from pathlib import Path

import pytest

from tools.harness.repository import ROOT
from wraft.core import _driver
from wraft.core._driver.trust import GOOD_STANDING, LEAVES, TRANSITIONS, Event, Right, Standing
from wraft.core._state_machine import Evidence
from wraft.core.errors import InvariantBroken


def reachable_from(state):
    found = [state]
    for known in found:
        found += [
            other for other in dict.fromkeys(TRANSITIONS[known].values()) if other not in found
        ]
    return set(found)


@pytest.mark.parametrize("state", Standing)
def test_each_state_has_a_way_in_and_a_way_out(state):
    (good,) = reachable_from(state) & GOOD_STANDING
    assert state in reachable_from(good)
    assert (state is good) is (state not in LEAVES)


def test_each_event_changes_something():
    assert {event for row in TRANSITIONS.values() for event in row} == set(Event)


def test_no_other_part_reads_the_evidence_or_changes_the_health():
    pattern = re.compile(r"\.evidence\b(?!\.changed = |`)|health\.\w+ [|&]?= ")
    files = Path(_driver.__file__).parent.rglob("*.py")
    assert [file.name for file in files if pattern.search(file.read_text())] == ["trust.py"]


@pytest.mark.parametrize(
    "fields",
    [
        {"digested": 1},
        {"noted": 1},
        {"foreign_change": 1},
        {"changed": 2, "marked": 2, "failures": [(2, 0)]},
        {"difference": (1, 2)},
    ],
)
def test_evidence_whose_indexes_are_out_of_order_is_invalid(fields):
    Evidence().validate()
    with pytest.raises(InvariantBroken):
        Evidence(**fields).validate()


def test_the_architecture_page_lists_what_each_state_leaves():
    page = (ROOT / "docs/project/architecture.md").read_text("utf-8")
    rows = re.findall(r"^\| `([A-Z_]+)` \|.*\|(.*)\|$", page, re.MULTILINE)
    assert {name: re.findall(r"\w+", rights) for name, rights in rows} == {
        state.name: [right.name.lower() for right in Right if right in left]
        for state, left in LEAVES.items()
    }
