"""Puts the words that a page shows without Python into its HTML, in each of its languages.

They must not wait for a file: some of them say that none can be loaded. `_static/language.js`
picks the language.
"""

from __future__ import annotations

import html
import json
import re
from collections.abc import Callable, Mapping, Sequence
from string import Formatter
from typing import Final

from wraft.web._i18n.language import DEFAULT_NOUN, Language
from wraft.web._tools.builder.languages import shell_messages
from wraft.web._tools.builder.project import App

Text = Callable[[Language], str]

_MARKED: Final = re.compile(r" data-i18n>([^<]*)")


def app_text(text: str, languages: Sequence[Language]) -> Text:
    """Return an app's title or description. In a language that it lacks, that is in its own."""
    texts = {language.tag: (language.app.forms("", text) or (text,))[0] for language in languages}
    fallback = next(iter(texts.values()), text)
    return lambda language: texts.get(language.tag, fallback)


def site_languages(
    apps: Sequence[App], languages: Mapping[str, Sequence[Language]]
) -> list[Language]:
    """Return the languages of the pages that all apps share; none if no app declares one."""
    if not any(languages.values()):
        return []
    found: dict[str, Language] = {}
    for app in apps:
        for language in languages.get(app.name) or [Language("en")]:
            found.setdefault(language.tag, language)
    return list(found.values())


class Wording:
    """The words of one page.

    :param languages: the page's, with the one first in which its HTML is written
    :param noun: the app's setting
    """

    def __init__(self, languages: Sequence[Language] = (), noun: str = DEFAULT_NOUN) -> None:
        self.languages = languages
        self.own = languages[0] if languages else Language()
        self._noun = noun

    def message(self, message: str) -> Text:
        """Return a message of the shell. Only its noun is filled in."""

        def translate(language: Language) -> str:
            noun = language.noun(self._noun)
            template = language.isolated((language.shell.forms("", message) or (message,))[0])
            parts = []
            for literal, name, variants, _ in Formatter().parse(template):
                known = {None: "", "nouns": noun.plural}.get(name, f"{{{name}}}")
                parts += [literal, format(noun, variants or "") if name == "noun" else known]
            return "".join(parts)

        return translate

    def root_attributes(self) -> str:
        """Return `lang` and `dir` for the `html` element."""
        if not self.languages:
            return 'lang="en"'
        return f'lang="{html.escape(self.own.tag)}" dir="{self.own.direction}"'

    def attribute(self, text: Text) -> str:
        """Return the attribute with which an element gets its text, or "" if that never changes."""
        texts = [text(language) for language in self.languages]
        if len(set(texts)) < 2:
            return ""
        value = html.escape(json.dumps(texts, ensure_ascii=False), quote=False)
        return " data-raft-text='{}'".format(value.replace("'", "&#39;"))

    def element(self, tag: str, text: Text, attributes: str = "") -> str:
        """Return an element that has only this text."""
        return f"<{tag}{attributes}{self.attribute(text)}>{html.escape(text(self.own))}</{tag}>"

    def translate(self, template: str) -> str:
        """Translate the elements that have the attribute `data-i18n`, which must be their last."""

        def replace(match: re.Match[str]) -> str:
            text = self.message(html.unescape(match[1]))
            return f"{self.attribute(text)}>{html.escape(text(self.own), quote=False)}"

        return _MARKED.sub(replace, template)

    def messages_of(self, scripts: Sequence[str]) -> dict[str, list[str | None]]:
        """Return the messages of these files in `_static`, each in all of the page's languages.

        None stands for the message itself.
        """
        files = {f"_static/{name}" for name in scripts}
        found = (
            str(message.id)
            for message in shell_messages()
            if any(file in files for file, _ in message.locations)
        )
        return {
            message: [
                None if text == message else text
                for text in map(self.message(message), self.languages)
            ]
            for message in found
        }
