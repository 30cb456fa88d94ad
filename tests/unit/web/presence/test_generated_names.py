"""A generated name is shown in the reader's language, and is stored and sent in English."""

from __future__ import annotations

from typing import Literal
from unittest.mock import Mock

import pytest

from tests.fakes.localstorage import FakeArea
from tests.unit.statuses import make_status
from wraft.web._i18n import language
from wraft.web._i18n.catalogue import Catalogue
from wraft.web._shell import names
from wraft.web._shell.model.identity import Directory, Profile, initials
from wraft.web._shell.model.presence import People
from wraft.web._shell.storage.cluster_store import ClusterStore, MemberNames

PERSON = "person:a"
ENGLISH = "Nimble Hare"


def speak(monkeypatch: pytest.MonkeyPatch, direction: Literal["ltr", "rtl"] = "ltr") -> None:
    messages: dict[str, tuple[str, ...]] = {
        names._ADJECTIVES: ("calme",),
        names._ANIMALS: ("Renard",),
        "{adjective} {animal}": ("{animal} {adjective}",),
        "Somebody": ("Quelqu'un",),
    }
    french = language.Language("fr", direction, Catalogue({"": messages}))
    monkeypatch.setattr(language, "_current", french)


def test_the_english_name_of_an_id_stays_the_same() -> None:
    assert names.generated_name(PERSON) == Directory().name_of(PERSON) == ENGLISH


@pytest.mark.parametrize("direction", ["ltr", "rtl"])
def test_a_translation_orders_the_words_and_has_its_own_initials(
    monkeypatch: pytest.MonkeyPatch, direction: Literal["ltr", "rtl"]
) -> None:
    speak(monkeypatch, direction)
    name = Profile(ENGLISH, 0).shown_name
    assert (name, initials(name)) == ("Renard calme", "RC")


def test_a_chosen_name_is_never_translated(monkeypatch: pytest.MonkeyPatch) -> None:
    speak(monkeypatch)
    assert Profile(ENGLISH, 0, chosen=True).shown_name == ENGLISH
    assert Directory().name_of(PERSON, default="Quiet Otter") == "Quiet Otter"


def test_a_name_that_an_app_has_stored_is_translated(monkeypatch: pytest.MonkeyPatch) -> None:
    speak(monkeypatch)
    directory = Directory()
    assert directory.name_of(PERSON, default=ENGLISH) == directory.name_of(PERSON) == "Renard calme"
    assert directory.name_of("a bot") == "Quelqu'un"


def test_only_the_reader_translates(monkeypatch: pytest.MonkeyPatch) -> None:
    speak(monkeypatch)
    send = Mock()
    sender, reader = (
        People(profile, send=send, call_later=Mock(), clock=lambda: 1.0, changed=Mock())
        for profile in (Profile(ENGLISH, 0, id=PERSON), Profile("Ada", 1, chosen=True, id="ada"))
    )
    reader.on_status(make_status())
    sender.on_status(make_status())
    announcement = send.call_args.args[0]
    reader.on_message("b", announcement)
    assert ENGLISH.encode() in announcement
    assert (sender.me.name, reader.others[0].name) == (ENGLISH, "Renard calme")


def test_the_name_of_an_absent_device_is_stored_in_english(monkeypatch: pytest.MonkeyPatch) -> None:
    store = ClusterStore(FakeArea(), Mock(), "counter", "ab" * 16)
    with monkeypatch.context() as french:
        speak(french)
        MemberNames(store).learn({"1a-2b": ENGLISH})
        assert MemberNames(store).put_into("1a-2b") == "Renard calme"
    assert MemberNames(store).get("1a-2b") == ENGLISH
