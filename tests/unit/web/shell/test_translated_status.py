"""Texts about the cluster's state follow the page's language."""

from __future__ import annotations

import pytest

from wraft.web._i18n import language
from wraft.web._i18n.catalogue import Catalogue
from wraft.web._shell.ui.saving import CONNECTING


def test_a_constant_made_before_the_language_is_known(monkeypatch: pytest.MonkeyPatch) -> None:
    catalogue = Catalogue({"": {"Connecting…": ("Verbinden…",)}})
    monkeypatch.setattr(language, "_current", language.Language("de", shell=catalogue))
    assert CONNECTING.text == "Verbinden…"
    assert CONNECTING._asdict() == {"level": "fragile", "message": "Verbinden…", "advice": ""}
