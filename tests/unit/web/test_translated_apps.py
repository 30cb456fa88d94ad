"""todo and booking in the languages that they ship."""

from collections.abc import Iterator
from functools import cache
from unittest.mock import Mock

import pytest

from booking.page import app as booking
from todo.page import app as todo
from tools.harness.repository import ROOT
from wraft.web._i18n import language
from wraft.web._tools.builder.languages import languages_of
from wraft.web._tools.builder.project import read_app
from wraft.web._tools.builder.translation.extraction import app_messages
from wraft.web.testing import Visit


@cache
def languages(name: str) -> dict[str, language.Language]:
    return {found.tag: found for found in languages_of(read_app(ROOT / "apps" / name), print)}


@pytest.fixture(autouse=True)
def restore_language() -> Iterator[None]:
    before = language.current()
    yield
    language.use(before)


@pytest.mark.parametrize("name", ["todo", "booking"])
def test_every_message_is_translated(name: str) -> None:
    assert list(languages(name)) == ["en", "de", "es", "fr"]
    messages = [message for message in app_messages(read_app(ROOT / "apps" / name)) if message.id]
    assert messages
    for tag in "de", "es", "fr":
        catalogue = languages(name)[tag].app
        for message in messages:
            text = message.id if isinstance(message.id, str) else message.id[0]
            assert catalogue.forms(message.context or "", text), f"{tag}.po lacks {text!r}"


def test_todo_explains_a_long_title_and_a_conflict_in_german() -> None:
    language.use(languages("todo")["de"])
    visit = Visit(todo)
    ann, ben = visit.open("Ann"), visit.open("Ben")
    ann.room.do.add("Milch", id="1")
    assert "1 Eintrag offen" in ann.text
    ann.fill("Was ist zu tun?", "x" * 501)
    ann.click("Hinzufügen")
    assert "Ein Eintrag hat höchstens 500 Zeichen; dieser hat 501." in ann.text
    ann.go_offline()
    ann.room.do.retitle("1", "Hafermilch", "Milch")
    ben.room.do.retitle("1", "Sahne", "Milch")
    ann.go_online()
    assert "Jemand anderes hat das in „Sahne“ geändert." in ann.text
    ben.click("Löschen: Sahne")
    assert "„Sahne“ gelöscht." in ben.text
    assert "Jemand anderes hat das gelöscht." in ann.text


def test_a_stored_notice_is_shown_in_german_and_can_be_dismissed() -> None:
    language.use(languages("booking")["de"])
    visit = Visit(booking)
    ola, ada = visit.open("Ola"), visit.open("Ada")
    ola.room.do.add("Säge", id="1")
    ada.click("Nehmen: Säge")
    ola.room.do.relabel("1", "Axt")
    assert visit.state.notices[ada.room.me.id] == ["Your slot “Säge” is now called “Axt”."]
    assert "Dein Eintrag „Säge“ heißt jetzt „Axt“." in ada.text
    ada.click("OK")
    assert visit.state.notices[ada.room.me.id] == []
    ola.fire("Neuer Eintrag", "paste", Mock(clipboardData=Mock(getData=lambda _: "a\n" + "x" * 81)))
    assert "Nichts wurde hinzugefügt. Kürze das auf 80 Zeichen; es hat 81:" in ola.text
