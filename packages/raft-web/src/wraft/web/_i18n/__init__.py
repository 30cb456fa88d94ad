"""Translates the shell's own messages. Apps use `wraft.web.i18n`, which has the same functions."""

from wraft.web._i18n.catalogue import N_, Noun
from wraft.web._i18n.language import (
    SHELL,
    format_date,
    format_list,
    format_number,
    localize,
    without_isolates,
)

__all__ = [
    "N_",
    "Noun",
    "_",
    "format_date",
    "format_list",
    "format_number",
    "localize",
    "ngettext",
    "pgettext",
    "without_isolates",
]

_ = SHELL.gettext
ngettext = SHELL.ngettext
pgettext = SHELL.pgettext
