"""Translates a view into the page's language. See `docs/how_to/languages.md`.

Call these functions while the page is drawn or in a handler, not when a module is imported. A
message without a translation is shown as it is written. Values fill its `{placeholders}`, and are
never translated, but numbers and dates are written as in that language. A State cannot use this
module, because all members must compute the same result.
"""

from wraft.web._i18n import language as _language
from wraft.web._i18n.catalogue import N_
from wraft.web._i18n.language import format_date, format_list, format_number

__all__ = [
    "N_",
    "_",
    "format_date",
    "format_list",
    "format_number",
    "gettext",
    "language",
    "localize",
    "ngettext",
    "pgettext",
]


def gettext(message: str, /, **values: object) -> str:
    """Translate a message: `_("Remove {title}?", title=item.title)`. `_` is its short name."""
    return _language.APP.gettext(message, **values)


_ = gettext


def ngettext(singular: str, plural: str, n: int, /, **values: object) -> str:
    """Translate the form for `n`, which fills `{n}`: `ngettext("{n} item", "{n} items", count)`."""
    return _language.APP.ngettext(singular, plural, n, **values)


def pgettext(context: str, message: str, /, **values: object) -> str:
    """Translate a message that has several meanings: `pgettext("adjective", "Free")`."""
    return _language.APP.pgettext(context, message, **values)


def localize(text: str) -> str:
    """Translate a text that the State has made, such as `str(refusal)`. The shell does so itself.

    Its numbers and dates are written as in the page's language. An unknown text keeps its words.
    Do not pass what users have written.
    """
    return _language.localize(text)


def language() -> str:
    """Return the tag of the page's language, such as "de"; "" if the app declares none."""
    return _language.current().tag
