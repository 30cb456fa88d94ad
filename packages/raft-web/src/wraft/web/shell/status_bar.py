"""The bar at the lower edge of the window: one sentence, its banners, and the panel "Details"."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from wraft.core.observability.fault_tolerance import Level
from wraft.web.notices.connection import OFFLINE
from wraft.web.notices.saving import describe_saving, stopped_notice
from wraft.web.notices.status_panel import members_text, status_rows
from wraft.web.notices.versions import outdated_notice

if TYPE_CHECKING:
    from collections.abc import Sequence

    from wraft.core import Status
    from wraft.transport.common.cluster_key import Durability
    from wraft.transport.webrtc.events import IntroducerStatus
    from wraft.web.administration.panel import AdministrationPanel
    from wraft.web.app import Internals
    from wraft.web.dom import JsElement
    from wraft.web.notices.status_panel import Row
    from wraft.web.page.document import ShellDocument

_STORAGE: Final = frozenset({"durability", "storage-used", "site-storage", "promise"})
"""The rows that do not need to know Raft."""


class StatusBar:
    """The elements of the bar."""

    def __init__(
        self,
        document: ShellDocument,
        panel: AdministrationPanel,
        internals: Internals,
        durability: Durability,
    ) -> None:
        self._document = document
        self._panel = panel
        self._internals = internals
        self._durability = durability
        self._level: Level | None = None

    def draw(
        self,
        status: Status,
        *,
        introducer: str,
        introducers: Sequence[IntroducerStatus],
        connection_problem: str,
    ) -> None:
        """Update the bar.

        :param introducer: an `IntroducerState`, the best of all introducers
        :param connection_problem: see `notices.connection`. It matters while changes wait
        """
        level, sentence = describe_saving(status)
        self._document.set_text("saving", sentence)
        if self._level is not level:
            self._level = level
            self._document.find("field", "lamp").className = f"lamp {level}"
        waits = status.leader is None and status.problem is None and not status.removed
        self._document.show_text("problem", stopped_notice(status) or outdated_notice(status))
        self._document.show_text("connection-problem", connection_problem if waits else "")
        self._document.show_part("why", shown=connection_problem != OFFLINE)
        self._panel.draw(status)
        rows = status_rows(
            status,
            durability=self._durability,
            storage=(self._internals.storage_used, self._internals.storage_quota),
            introducer=introducer,
            introducers=introducers,
        )
        rows += self._panel.rows()
        self._draw_facts("storage", [row for row in rows if row.name in _STORAGE])
        self._draw_facts("facts", [row for row in rows if row.name not in _STORAGE])
        self._document.set_text("members", members_text(status))

    def _draw_facts(self, field: str, rows: Sequence[Row]) -> None:
        make = self._document.make

        def elements() -> list[JsElement]:
            pairs = [
                (make("dt", "", row.label), make("dd", "", data_testid=row.name)) for row in rows
            ]
            return [element for pair in pairs for element in pair]

        self._document.fill(field, [row.name for row in rows], elements)
        for row in rows:
            self._document.set_text(row.name, row.value)
