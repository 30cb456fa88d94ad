"""The language of this page, and the lookup of messages in it.

A page has one language from its start to its end, so that is a global, as in `gettext`.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable, Iterable, Mapping
from decimal import Decimal
from functools import cache
from typing import Final, Literal, NamedTuple

import msgspec

from wraft.web._i18n.catalogue import (
    NOUN,
    NOUN_GENDER,
    NOUN_PLURAL,
    STATE,
    Catalogue,
    Noun,
    values_in,
)
from wraft.web._i18n.formats import Moment, Number, backend, date_text, number_text, value_text
from wraft.web._i18n.state_values import rewritten, typed_values_in

DEFAULT_NOUN: Final = "document"

_ISOLATE: Final = "\N{FIRST STRONG ISOLATE}{}\N{POP DIRECTIONAL ISOLATE}"
"""Keeps a left-to-right name from reordering the right-to-left sentence around it."""
_NO_ISOLATES: Final = str.maketrans("", "", _ISOLATE.format(""))


class Language(msgspec.Struct, frozen=True):
    """One of an app's languages. A page downloads it as JSON."""

    tag: str = ""
    """As in HTML's `lang`; "" if the app declares no language."""
    direction: Literal["ltr", "rtl"] = "ltr"
    shell: Catalogue = Catalogue()
    app: Catalogue = Catalogue()
    """Separate from `shell`, because one English word can have several translations."""
    typed: dict[str, tuple[str, ...]] = {}
    """By a message of the app's State, translated or not: its numbers' and dates' placeholders."""

    def noun(self, word: str) -> Noun:
        """Return the forms of an app's noun, or else those of a general one."""
        for catalogue, known in (self.app, word), (self.shell, DEFAULT_NOUN):
            if singular := catalogue.forms(NOUN, known):
                plural = catalogue.forms(NOUN_PLURAL, known) or singular
                gender = catalogue.forms(NOUN_GENDER, known) or ("",)
                return Noun(singular[0], plural[0], gender[0])
        return Noun(word, f"{word}s")

    def fill(self, template: str, values: Mapping[str, object]) -> str:
        """Replace the placeholders of a message. Without values, braces are ordinary text."""
        if not values:
            return self.isolated(template)
        shown = {name: self._shown(value) for name, value in values.items()}
        return self.isolated(template).format_map(shown)

    def isolated(self, template: str) -> str:
        """Isolate an untranslated message in a right-to-left page, which would move its full stop.

        Its letters decide, because the app's own text may be written in either direction.
        """
        if self.direction == "ltr":
            return template
        directions = set(map(unicodedata.bidirectional, re.sub(r"\{[^{}]*\}", "", template)))
        is_foreign = "L" in directions and not directions & {"R", "AL"}
        return _ISOLATE.format(template) if is_foreign else template

    def _shown(self, value: object) -> object:
        if isinstance(value, str) and self.direction == "rtl":
            return _ISOLATE.format(value)
        if self.tag and isinstance(value, Number | Moment) and not isinstance(value, bool):
            return _Localized(self.tag, value)
        return value


class _Localized(NamedTuple):
    """A number or date in a message. Any format other than `{price:.2f}` is left to Python."""

    tag: str
    value: Number | Moment

    def __format__(self, specification: str) -> str:
        if not specification:
            return value_text(self.tag, self.value)
        text = format(self.value, specification)
        if isinstance(self.value, Number) and re.fullmatch(r",|,?\.\d+f", specification):
            return number_text(self.tag, Decimal(text.replace(",", "")), {})
        return text

    def __str__(self) -> str:
        return str(self.value)

    def __repr__(self) -> str:
        return repr(self.value)

    def __getattr__(self, name: str) -> object:
        return getattr(self.value, name)  # for `{day.year}`


_current = Language()


def current() -> Language:
    """Return the language of this page."""
    return _current


def use(language: Language) -> None:
    """Set the language of this page. Call it before anything is drawn."""
    global _current  # noqa: PLW0603  (a page has one language)
    _current = language


class Domain:
    """Translates the messages of the shell, or those of the app.

    In the shell's, the value `noun` is the app's setting. It fills `{noun}` and `{nouns}`.
    """

    def __init__(self, *, is_shell: bool) -> None:
        self._is_shell = is_shell

    def gettext(self, message: str, /, **values: object) -> str:
        """Translate a message, and fill its placeholders."""
        return self.pgettext("", message, **values)

    def pgettext(self, context: str, message: str, /, **values: object) -> str:
        """Translate a message that needs a context to tell it from an equal one."""
        forms = self._catalogue().forms(context, message)
        return self._fill(forms[0] if forms else message, values)

    def ngettext(self, singular: str, plural: str, n: int, /, **values: object) -> str:
        """Translate the form for `n`, which also fills `{n}`."""
        catalogue = self._catalogue()
        if forms := catalogue.forms("", singular):
            template = forms[min(_plural_rule(catalogue.plural)(n), len(forms) - 1)]
        else:
            template = singular if n == 1 else plural
        return self._fill(template, {"n": n, **values})

    def _catalogue(self) -> Catalogue:
        return _current.shell if self._is_shell else _current.app

    def _fill(self, template: str, values: dict[str, object]) -> str:
        if self._is_shell and isinstance(word := values.get("noun"), str):
            noun = _current.noun(word)
            values |= {"noun": noun, "nouns": noun.plural}
        return _current.fill(template, values)


SHELL: Final = Domain(is_shell=True)
APP: Final = Domain(is_shell=False)


@cache
def _plural_rule(expression: str) -> Callable[[int], int]:
    rule: Callable[[int], int] = backend().plural_rule(expression)
    return rule


def without_isolates(text: str) -> str:
    """Remove the invisible marks that a message has in a right-to-left page."""
    return text.translate(_NO_ISOLATES)


def localize(text: str) -> str:
    """Translate a finished text that a State has made. An unknown one keeps its words.

    The State cannot translate, because all members must compute the same text. So this finds the
    message that the text was made from: the longest one that matches.
    """
    translations = [
        (template, forms[0])
        for catalogue in (_current.app, _current.shell)
        for template, forms in catalogue.messages.get(STATE, {}).items()
    ]
    translations += [(template, template) for template in _current.typed]
    matches = [
        (len(text) - sum(map(len, values.values())), template, translation, values)
        for template, translation in translations
        if (values := values_in(text, template)) is not None
    ]
    if not matches:
        return _current.isolated(text)
    _, template, translation, values = max(matches, key=lambda match: match[0])
    if typed := _current.typed.get(template):
        values = typed_values_in(text, template, typed) or values
        values |= {name: rewritten(_current.tag, values[name]) for name in typed}
    return _current.fill(translation if values else translation.format(), values)


def format_number(value: Number, /, **options: object) -> str:
    """Write a number in the page's language, or in English if the app declares none.

    For example, `format_number(price, style="currency", currency="EUR")`. A `Decimal` or an `int`
    is exact at any size. Without options, a `Decimal` keeps its places and a `float` gets up to 3.

    :param options: those of JavaScript's `Intl.NumberFormat()`
    """
    return number_text(_current.tag, value, options)


def format_date(value: Moment | float, /, **options: object) -> str:
    """Write a date or time in the page's language, or in the browser's if the app declares none.

    For example, `format_date(day, dateStyle="full")`. Unix seconds and an aware `datetime` are
    shown in the device's time zone. A `date`, a `time` and a naive `datetime` are never shifted.

    :param options: those of JavaScript's `Intl.DateTimeFormat()`
    """
    return date_text(_current.tag, value, options)


def format_list(items: Iterable[str], /, **options: object) -> str:
    """Join texts as the page's language does: "Ann, Ben und Cem". Without one, join with commas.

    :param options: those of JavaScript's `Intl.ListFormat()`, such as `type="disjunction"` for "or"
    """
    if not _current.tag:
        return ", ".join(items)
    texts = list(map(_ISOLATE.format, items) if _current.direction == "rtl" else items)
    return str(backend().enumeration(_current.tag, texts, options))
