"""Language tags, such as `pt-BR`, and what Babel knows about them."""

from __future__ import annotations

import re
from contextlib import suppress
from typing import Final

from babel import Locale, UnknownLocaleError, localedata
from babel.core import get_global

from wraft.web._tools.builder import BuildError

_TAG: Final = re.compile(r"(?!und)([a-z]{2,3})(?:-([a-z]{4}))?(?:-([a-z]{2}|[0-9]{3}))?")


def parse_tag(text: str, place: object) -> str:
    """Return a tag as browsers write it: `pt_br` gives `pt-BR`.

    :param place: where the text is from, for the error
    :raises BuildError: it is no language
    """
    if match := _TAG.fullmatch(text.lower().replace("_", "-")):
        language, script, region = match.groups("")
        with suppress(UnknownLocaleError):
            # Babel also knows `deu`, but no browser asks for that.
            if len(Locale.parse(language).language) >= len(language):
                return "-".join(filter(None, (language, script.title(), region.upper())))
    if meant := _tag_meant_by(text):
        raise BuildError(f"{place}: {text!r} is not a language tag. Use {meant}")
    raise BuildError(f"{place}: {text!r} is not a language. Use a tag such as de, pt-BR or zh-Hant")


def _tag_meant_by(text: str) -> str:
    """Return `de` for `deu`, `ger`, `German` and `Deutsch`; "" if there is no such language."""
    word, *rest = re.split("[-_]", text.lower())
    names = {name.lower(): code for code, name in Locale("en").languages.items()}
    if word.isalpha() and localedata.exists(code := word[:2]):
        names[(Locale(code).display_name or "").lower()] = code
    language = names.get(word) or get_global("language_aliases").get(word, "")
    if not (language.isalpha() and localedata.exists(language)):
        return ""
    return "-".join([language, *(part.upper() if len(part) < 4 else part.title() for part in rest)])


def base_of(tag: str) -> str:
    """Return a tag's language, without its script and region."""
    return tag.partition("-")[0]


def without_region(tag: str) -> str:
    """Return `de` for `de-CH`. A script stays, because not everybody reads both."""
    return re.sub(r"-([A-Z]{2}|[0-9]{3})$", "", tag)


def locale_of(tag: str) -> Locale:
    """Return the most specific locale that Babel has for a result of `parse_tag`."""
    for candidate in tag, without_region(tag):
        with suppress(UnknownLocaleError):
            return Locale.parse(candidate, sep="-")
    return Locale.parse(base_of(tag))
