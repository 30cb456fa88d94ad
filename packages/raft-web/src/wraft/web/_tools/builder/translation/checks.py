"""Rejects a translation that would fail or mislead in a page."""

from __future__ import annotations

import re
from string import Formatter
from typing import Final, NamedTuple

from babel.messages import Message

from wraft.web._tools.builder.translation.po_file import as_forms

_NOUNS: Final = frozenset({"noun", "nouns"})
_VARIANTS: Final = re.compile(r"[^{},=]*(,\w+=[^{},]*)+")


class _Field(NamedTuple):
    name: str
    spec: str = ""
    conversion: str = ""

    def __str__(self) -> str:
        conversion = self.conversion and f"!{self.conversion}"
        return f"{{{self.name}{conversion}{self.spec and f':{self.spec}'}}}"


def _fields(text: str) -> list[_Field]:
    return [
        _Field(name, spec or "", conversion or "")
        for _, name, spec, conversion in Formatter().parse(text)
        if name is not None
    ]


def problem_in(entry: Message, *, is_shell: bool) -> str:
    """Return what is wrong with a translated entry, or ""."""
    forms = as_forms(entry.string)
    if not all(form.strip() for form in forms):
        return f"this message needs {len(forms)} plural forms, up to msgstr[{len(forms) - 1}]"
    try:
        originals = [_fields(text) for text in as_forms(entry.id)]
    except ValueError:
        return ""  # It cannot have values, so its braces are ordinary text.
    allowed = {field for fields in originals for field in fields}
    allowed |= {_Field(field.name) for field in allowed}
    required = set.intersection(*({field.name for field in fields} for fields in originals))
    if entry.pluralizable:
        allowed.add(_Field("n"))
        required.discard("n")
    has_noun = is_shell and any(field.name in _NOUNS for field in allowed)
    if has_noun:
        allowed |= set(map(_Field, _NOUNS))
        required -= _NOUNS
    problems = (_problem_in_form(form, allowed, required, has_noun=has_noun) for form in forms)
    return next(filter(None, problems), "")


def _problem_in_form(form: str, allowed: set[_Field], required: set[str], *, has_noun: bool) -> str:
    try:
        fields = _fields(form)
    except ValueError:
        return "the translation has a malformed placeholder, or a { or } without its partner"
    for field in fields:
        if has_noun and field.name == "noun" and field.spec and not field.conversion:
            if not _VARIANTS.fullmatch(field.spec):
                return f"{field} is malformed: write it like {{noun:Dieses,m=Dieser,f=Diese}}"
        elif field not in allowed:
            names = ", ".join(sorted(map(str, allowed))) or "none"
            return f"the translation has the unknown placeholder {field}. This message has {names}"
    if missing := required - {field.name for field in fields}:
        return f"the translation lacks the placeholder {{{min(missing)}}}"
    return ""
