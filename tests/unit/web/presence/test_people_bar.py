"""The bar shows people as initials, and a person changes name and colour there."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from tests.unit.web.fake_page import FakePage
from wraft.web.app import Person
from wraft.web.presence.people import People
from wraft.web.presence.people_bar import PeopleBar
from wraft.web.presence.profile import Profile


class Bar:
    """The bar of the person Quiet Otter."""

    def __init__(self, html: FakePage) -> None:
        self.people = Mock(spec=People, profile=Profile("Quiet Otter", 2), others=())
        self.saved: list[Profile] = []
        self.bar = PeopleBar(html.shell, self.people, self.saved.append)
        others, self.own, self.dialog = html.find("field", "presence").nodes
        self.others: Any = others

    def show(self, *names: str) -> list[tuple[str, str]]:
        """Let these people be here. Return the texts, each with the names that it stands for."""
        self.people.others = tuple(Person(name, name, "#123456", "") for name in names)
        self.bar.draw()
        return [(one.textContent, one.attributes["title"]) for one in self.items()]

    def items(self) -> list[Any]:
        return [item.nodes[0] for item in self.others.nodes]

    def submit(self) -> None:
        event = SimpleNamespace(preventDefault=lambda: None, stopPropagation=lambda: None)
        self.dialog.querySelector("form").listeners["submit"](event)


@pytest.fixture
def bar(html: FakePage) -> Bar:
    return Bar(html)


def test_of_many_people_the_last_ones_share_a_number(bar: Bar) -> None:
    assert len(bar.show(*"abcde")) == 5
    assert bar.show(*"abcdef")[4:] == [("+2", "e, f")]


def test_a_click_on_oneself_changes_name_and_colour(bar: Bar) -> None:
    bar.show("Ada")
    bar.own.listeners["click"](None)
    assert bar.dialog.open
    name = bar.dialog.querySelector("#raft-name")
    colours = bar.dialog.querySelectorAll('input[type="radio"]')
    assert (name.value, [colour.checked for colour in colours].index(True)) == ("Quiet Otter", 2)
    name.value = " Grace \n"
    colours[2].checked, colours[4].checked = False, True
    bar.submit()
    assert bar.saved == [Profile("Grace", 4, chosen=True)]
    assert not bar.dialog.open
    name.value = "  "
    bar.submit()
    assert len(bar.saved) == 1, "without a name nothing changes"
