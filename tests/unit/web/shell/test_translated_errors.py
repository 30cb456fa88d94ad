"""Refusals, and the errors of servers and of the storage, are shown in the page's language."""

from collections.abc import Iterator

import pytest

from tests.unit.statuses import make_status
from wraft.core import Refused
from wraft.core.errors import StorageFailed
from wraft.transport.keeper import KeeperInfo
from wraft.transport.webrtc import IntroducerRejected
from wraft.web._i18n.catalogue import STATE, Catalogue
from wraft.web._i18n.language import Language, use
from wraft.web._shell.ui.connection import ConnectionFailures, keeper_error_text
from wraft.web._shell.ui.errors import error_screen, refused_change
from wraft.web._shell.ui.facts import Facts
from wraft.web._shell.ui.screen import decide

SHELL = {
    "It contained {values}.": "Sie enthielt {values}.",
    "“{text}”": "„{text}“",
    "The server is full. Tell the site's owner.": "Der Server ist voll.",
    "The meeting server refuses this device: too many devices have this link open.": "Zu viele.",
    "This browser does not let the page store anything.": "Speichern ist gesperrt.",
}


@pytest.fixture(autouse=True)
def german() -> Iterator[None]:
    shell = Catalogue({"": {message: (text,) for message, text in SHELL.items()}})
    app = Catalogue({STATE: {"{room} is taken.": ("Ist {room} nicht belegt?",)}})
    use(Language("de", shell=shell, app=app))
    yield
    use(Language())


def test_a_refused_change_is_translated_with_its_own_punctuation() -> None:
    text = refused_change({"type": "book", "title": "Yoga"}, Refused("A1 is taken."))
    assert text == "Ist A1 nicht belegt? Sie enthielt „Yoga“."


def test_a_keepers_error_is_translated_by_its_code_or_else_quoted() -> None:
    full = KeeperInfo("wss://keeper.example", error="No space.", error_code="full")
    limit = KeeperInfo("wss://keeper.example", error="Too many copies.", error_code="limit")
    assert keeper_error_text(full, "list") == "Der Server ist voll."
    assert keeper_error_text(limit, "list") == "Too many copies."


def test_an_introducers_refusal_is_translated_by_its_code() -> None:
    failures = ConnectionFailures()
    failures.on_event(IntroducerRejected("wss://meet.example", "room_full", "Full.", fatal=True))
    assert failures.describe("refused", "Full.") == "Zu viele."


def test_a_storage_error_is_translated_by_its_type() -> None:
    assert error_screen(StorageFailed("no database"), "list").message == "Speichern ist gesperrt."


@pytest.mark.parametrize("has_silent_peer", [False, True])
def test_what_is_offered_does_not_depend_on_the_wording_of_an_error(has_silent_peer: bool) -> None:
    facts = Facts(
        make_status(leader=None),
        "list",
        may_recover=True,
        connection_error="Keine Antwort.",
        has_silent_peer=has_silent_peer,
    )
    assert ("paused" in [banner.name for banner in decide(facts).banners]) == has_silent_peer
