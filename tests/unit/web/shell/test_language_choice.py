"""The choice of language reloads the page, but only if that works and loses nothing."""

from collections.abc import Iterator
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from tests.unit.web.fake_page import FakePage
from wraft.web._shell.page.settings import LanguageName
from wraft.web._shell.ui.language_choice import language_choice
from wraft.web.testing import in_language

pytestmark = pytest.mark.anyio

LANGUAGES = LanguageName("en", "English", "Notes"), LanguageName("de", "Deutsch", "Notizen")


@pytest.fixture
def page(html: FakePage) -> Iterator[FakePage]:
    html.settings = replace(html.settings, title="Notes", languages=LANGUAGES)
    html.screens.fetchLanguage = AsyncMock(return_value=True)
    with in_language("en"):
        yield html


async def choose(page: FakePage, tag: str) -> str:
    page.show("bar", lambda: language_choice(page, lambda: not page.has_fragile_changes))
    page.click(f"language-{tag}")
    await page.finish()
    return " ".join(message.text for message in page.messages.messages)


async def test_one_language_is_no_choice(page: FakePage) -> None:
    page.settings = replace(page.settings, languages=LANGUAGES[:1])
    assert language_choice(page) is None


async def test_only_another_language_reloads_the_page(page: FakePage) -> None:
    assert await choose(page, "en") == await choose(page, "de") == ""
    page.screens.switchLanguage.assert_called_once_with("de")


async def test_a_language_that_cannot_be_downloaded_changes_nothing(page: FakePage) -> None:
    page.screens.fetchLanguage.return_value = False
    assert "Deutsch could not be downloaded" in await choose(page, "de")
    page.screens.switchLanguage.assert_not_called()


async def test_a_change_that_is_only_in_this_tab_prevents_the_reload(page: FakePage) -> None:
    def change_meanwhile(_tag: str) -> bool:
        page.has_fragile_changes = True
        return True

    page.screens.fetchLanguage.side_effect = change_meanwhile
    assert "only in this tab" in await choose(page, "de")
    page.screens.switchLanguage.assert_not_called()


async def test_a_choice_that_cannot_be_stored_is_reported(page: FakePage) -> None:
    page.screens.switchLanguage.return_value = False
    assert "out of space" in await choose(page, "de")


async def test_the_apps_stored_title_is_shown_in_the_pages_language(page: FakePage) -> None:
    shown = map(page.settings.shown_title, ["", "Notizen", "Einkauf"])
    assert list(shown) == ["Notes", "Notes", "Einkauf"]
