"""The bar shows people as initials, and a person changes name and colour there."""

from __future__ import annotations

from typing import Any
from unittest.mock import ANY, Mock

import pytest

from tests.fakes.localstorage import FakeArea
from tests.unit.statuses import make_status
from tests.unit.web.fake_page import FakePage
from wraft.web._shell.model.identity import Identity, Profile, initials
from wraft.web._shell.model.presence import People, Presence
from wraft.web._shell.storage.cluster_store import ClusterStore
from wraft.web._shell.ui.people import PeopleBar
from wraft.web.app import Person


@pytest.fixture
async def people(html: FakePage) -> Any:
    """Those in the bar of the person Quiet Otter."""
    store = ClusterStore(FakeArea(), Mock(), "counter", "ab" * 16)
    node = Mock(admin=Mock(metadata={}), status=lambda: make_status(leader=None))
    presence = Presence(html, node, store, Identity(store))
    presence.people = Mock(spec=People, profile=Profile("Quiet Otter", 2), others=(), devices={})
    bar = PeopleBar(html, presence)
    html.show("bar", lambda: (bar.view(), bar.dialog()))
    return presence.people


async def test_of_many_people_the_last_ones_share_a_number(html: FakePage, people: Any) -> None:
    for names, rows in ("abcde", [*"ABCDE"]), ("abcdef", [*"ABCD", "+2"]):
        people.others = tuple(Person(name, name, "#123456", "") for name in names)
        html.draw("bar")
        assert html.rows() == rows
    assert html.tags("span")[-1].attributes["title"] == "e, f"


@pytest.mark.parametrize("first", ["Q", "🇺🇦", "👩🏽\u200d🚀", "❤️", "E\u0301"])
def test_initials_keep_flags_emojis_and_accents_whole(first: str) -> None:
    assert (initials(first * 2), initials(f"ada b {first}x")) == (first, f"A{first}")


async def test_a_click_on_oneself_changes_name_and_colour(html: FakePage, people: Any) -> None:
    html.click("own-person")
    name, *colours = (field.attributes for field in html.tags("input"))
    assert (name["value"], [colour["checked"] for colour in colours].index(True)) == (
        "Quiet Otter",
        2,
    )
    html.submit(name=" Grace \n", colour="4")
    assert not html.tags("dialog")[0].attributes["modal"]
    html.click("own-person")
    html.submit(name="  ", colour="4")  # Without a name nothing changes.
    people.set_profile.assert_called_once_with(Profile("Grace", 4, chosen=True, id=ANY))
