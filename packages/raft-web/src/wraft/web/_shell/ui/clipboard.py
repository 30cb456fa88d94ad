"""Buttons that copy a text."""

import asyncio
from functools import partial
from typing import Final

from wraft.web import html as h
from wraft.web._i18n import _
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.messages import button, error_text

_COPIED_TIME: Final = 1.5  # seconds


class Clipboard:
    """Remembers which text was just copied, so that its button can say so."""

    def __init__(self, document: Document) -> None:
        self._document = document
        self._copied = ""

    def button(self, name: str, text: str, kind: str, **more: object) -> h.Element:
        label = _("Copied") if text == self._copied else _("Copy")
        return button(label, name, partial(self._copy, text), kind, **more)

    async def _copy(self, text: str) -> None:
        try:
            await self._document.window.navigator.clipboard.writeText(text)
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            message = _("The browser refused to copy: {error}.", error=error_text(error))
            self._document.messages.show(message, "note")
            return
        self._copied = text
        self._document.redraw()
        await asyncio.sleep(_COPIED_TIME)
        self._copied = ""
