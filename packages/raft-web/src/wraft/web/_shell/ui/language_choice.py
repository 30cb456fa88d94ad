"""The choice of language in the menu, overview and viewer. `_static/catalogue.mjs` switches it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from wraft.web import html as h
from wraft.web._i18n import _
from wraft.web._i18n.language import current
from wraft.web._shell.ui.messages import button

if TYPE_CHECKING:
    from wraft.web._shell.page.settings import LanguageName
    from wraft.web._shell.ui.document import Document


def language_choice(document: Document, can_reload: Callable[[], bool] = lambda: True) -> h.Child:
    """Return a button for each of the app's languages, folded away; nothing if it has only one.

    :param can_reload: whether all that this page has would outlast a reload
    """
    names = {language.tag: language.name for language in document.settings.languages}
    if len(names) < 2:
        return None

    def choose(language: LanguageName) -> None:
        if language.tag != current().tag:
            document.spawn(_switch(document, language, can_reload))

    buttons = [
        button(
            language.name,
            f"language-{language.tag}",
            partial(choose, language),
            lang=language.tag,
            aria_current=language.tag == current().tag,
        )
        for language in document.settings.languages
    ]
    title = _("Language: {name}", name=names[current().tag])
    summary = h.summary(title, data_testid="languages")
    return h.div(h.details(summary, h.div(buttons, class_="entries")), class_="languages")


async def _switch(
    document: Document, language: LanguageName, can_reload: Callable[[], bool]
) -> None:
    if not await document.fetch_language(language.tag):
        document.messages.show(
            _(
                "{language} could not be downloaded. Check your connection, then try again.",
                language=language.name,
            )
        )
    # Checked after the download, during which the user may have changed something.
    elif not can_reload():
        document.messages.show(
            _("The language was not changed: data that is only in this tab would be lost.")
        )
    elif not document.switch_language(language.tag):
        document.messages.show(
            _("This browser is out of space, so the language was not changed. Free some first.")
        )
