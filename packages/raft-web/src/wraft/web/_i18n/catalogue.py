"""The translations of one `.po` file, in the form that a page downloads."""

from __future__ import annotations

from string import Formatter
from typing import Final, NamedTuple

import msgspec

STATE: Final = "state"
"""The `msgctxt` of a text that a State has made, such as a refusal."""

NOUN: Final = "noun"
NOUN_PLURAL: Final = "noun: plural"
NOUN_GENDER: Final = "noun: gender"
"""The `msgctxt` of the three entries that describe an app's noun, which is their `msgid`."""


def N_(message: str) -> str:  # noqa: N802  (gettext's name)
    """Mark a constant for extraction, without translating it. Pass it to `_` when it is shown."""
    return message


class Catalogue(msgspec.Struct, frozen=True):
    """The messages that have a translation."""

    messages: dict[str, dict[str, tuple[str, ...]]] = {}
    """By `msgctxt` ("" if there is none) and `msgid`: the translation, or its plural forms."""
    plural: str = "n != 1"
    """The C expression of the header `Plural-Forms`."""

    def forms(self, context: str, message: str) -> tuple[str, ...]:
        """Return the forms of a translation; none if it is missing."""
        messages = self.messages.get(context)
        return messages.get(message, ()) if messages else ()


class Noun(NamedTuple):
    """What an app calls its data.

    A translation makes other words agree with it through a format specification:
    `{noun:Dieses,m=Dieser,f=Diese} {noun}`. The first variant is the default. Each language chooses
    its own genders, and a gender such as `fv` (feminine, before a vowel) falls back on `f`.
    """

    singular: str
    plural: str
    gender: str = ""

    def __format__(self, variants: str) -> str:
        if not variants:
            return self.singular
        default, *others = variants.split(",")
        words = dict(variant.partition("=")[::2] for variant in others)
        return words.get(self.gender, words.get(self.gender[:1], default))


def values_in(text: str, template: str) -> dict[str, str] | None:
    """Return the values with which `template` gives `text`, or None if there are none.

    A value can contain the words that follow it in the template. It then ends at their first
    occurrence, and the next value gets the rest, so that no part of the text is dropped.
    """
    literals, names = [""], []
    for literal, name, _, _ in Formatter().parse(template):
        literals[-1] += literal
        if name is not None:
            names.append(name)
            literals.append("")
    if not names:
        return {} if text == literals[0] else None
    first, *between, last = literals
    if not (text.startswith(first) and text[len(first) :].endswith(last)):
        return None
    rest = text[len(first) : len(text) - len(last)]
    parts = []
    for literal in between:
        if (end := rest.find(literal)) < 0:
            return None
        parts.append(rest[:end])
        rest = rest[end + len(literal) :]
    parts.append(rest)
    values = dict(zip(names, parts, strict=True))
    return values if [values[name] for name in names] == parts else None
