"""Translates the shell's own messages. Apps use `wraft.web.i18n`, which has the same functions."""

from wraft.web._i18n.catalogue import N_, Noun
from wraft.web._i18n.language import SHELL, localize

__all__ = ["N_", "Noun", "_", "localize", "ngettext", "pgettext"]

_ = SHELL.gettext
ngettext = SHELL.ngettext
pgettext = SHELL.pgettext
