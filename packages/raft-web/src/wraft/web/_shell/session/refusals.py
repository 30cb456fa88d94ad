"""Leads the user to the refused changes that an app keeps (`wraft.web.App.keeps_refused`)."""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING, Final

import msgspec

from wraft.web import html as h
from wraft.web._i18n import _
from wraft.web._shell.ui.errors import refused_change
from wraft.web._shell.ui.messages import Question

if TYPE_CHECKING:
    from wraft.core import RaftError
    from wraft.web._shell.session.room import MemberRoom
    from wraft.web._shell.ui.document import Document

_MARKED: Final = "[data-refused]"


class Refusals:
    """The refused changes of one room."""

    def __init__(self, document: Document, room: MemberRoom) -> None:
        self._document = document
        self._room = room
        self._turns = count()

    @property
    def errors(self) -> list[RaftError]:
        """Why each was refused."""
        return [change.error for change in self._room.changes if change.error is not None]

    def show_next(self) -> None:
        """Scroll to the next one that the app has marked, or else list them all in a dialog."""
        if self._document.reveal(_MARKED, next(self._turns)):
            return
        room = self._room
        refused = {change: change.error for change in room.changes if change.error is not None}
        rows = [
            h.li(h.span(refused_change(msgspec.to_builtins(change.command), error)))
            for change, error in refused.items()
        ]

        def discard() -> None:
            for change in refused:
                room.discard(change)
            room.refresh()
            self._document.redraw()

        question = Question(
            _("Discard what was not saved?"),
            (_("Copy what you still need first."),),
            confirm=_("Discard"),
            cancel=_("Keep it"),
            is_destructive=True,
            details=lambda: h.ul(rows, class_="rows"),
        )
        if refused:  # The banner may be a moment behind.
            self._document.dialog.ask(question, discard)
