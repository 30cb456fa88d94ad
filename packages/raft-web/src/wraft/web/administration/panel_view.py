"""Draws the administration panel."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from wraft.web.administration.membership import MemberAction
    from wraft.web.administration.recovery_offer import MemberLog, RecoveryOffer
    from wraft.web.administration.split_session import Part
    from wraft.web.dom import JsElement
    from wraft.web.notices.status_panel import MemberRow
    from wraft.web.page.document import ShellDocument


class Button(NamedTuple):
    """The button of an action."""

    action: MemberAction
    busy: bool

    @property
    def label(self) -> str:
        """The text on it."""
        return self.action.busy_label if self.busy else self.action.label


class PanelView:
    """The panel's elements in `page.html`."""

    def __init__(self, document: ShellDocument) -> None:
        self._document = document
        self._names: dict[str, JsElement] = {}
        self._facts: dict[str, JsElement] = {}
        self._buttons: list[JsElement] = []
        self._shape: object = None
        self._texts: object = None

    def show_members(self, rows: Sequence[tuple[MemberRow, Sequence[Button]]]) -> None:
        """Show the members with the buttons of each.

        A button remains the same element as long as its action is possible, so that a redraw does
        not swallow a click.
        """
        shape = [(row.node_id, [button.action for button in buttons]) for row, buttons in rows]
        texts = [(row, [button.label for button in buttons]) for row, buttons in rows]
        if (shape, texts) == (self._shape, self._texts):
            return
        if shape != self._shape:
            self._names, self._facts, self._buttons = {}, {}, []
            items = [self._member(row.node_id, buttons) for row, buttons in rows]
            self._document.find("field", "members").replaceChildren(*items)
        self._shape, self._texts = shape, texts
        for row, _ in rows:
            self._names[row.node_id].textContent = _name(row.node_id, row.title)
            self._facts[row.node_id].textContent = _facts(row)
        shown = [button for _, buttons in rows for button in buttons]
        for element, button in zip(self._buttons, shown, strict=True):
            element.textContent = button.label
            # Not disabled: it would lose the keyboard's focus.
            element.setAttribute("aria-disabled", str(button.busy).lower())

    def _member(self, node_id: str, buttons: Sequence[Button]) -> JsElement:
        make = self._document.make
        name = self._names[node_id] = make("span", "")
        facts = self._facts[node_id] = make("small", "")
        made = [self._button(button.action) for button in buttons]
        self._buttons += made
        group = [make("span", "actions", *made)] if made else []
        item: JsElement = make("li", "", make("span", "", name, facts), *group, data_member=node_id)
        return item

    def _button(self, action: MemberAction) -> JsElement:
        button: JsElement = self._document.make(
            "button",
            "plain",
            type="button",
            data_action=action.kind,
            data_testid=action.kind,
            data_member=action.member,
            data_by=action.by,
            title=action.description,
        )
        return button

    def show_recovery(self, offer: RecoveryOffer | None, *, asks: bool) -> None:
        """Show the offer to recover the cluster from this member, or hide it.

        :param asks: also above the status line, where everybody sees it
        """
        document = self._document
        document.show_part("lost", shown=offer is not None and asks)
        document.show_part("recovery", shown=offer is not None)
        if offer is None:
            return
        document.set_text("recovery-why", offer.why)
        document.set_text("recovery-wait", offer.wait)
        document.set_text("recovery-advice", offer.advice)
        document.fill("logs", offer.logs, lambda: [self._log(log) for log in offer.logs])

    def _log(self, log: MemberLog) -> JsElement:
        make = self._document.make
        newest = [make("b", "best", "newest data")] if log.newest else []
        title = log.title.capitalize() or log.node_id
        name = make("span", "", title, make("small", "", log.facts))
        item: JsElement = make("li", "", name, *newest)
        return item

    def open_recovery(self) -> None:
        """Unfold the offer and focus it."""
        self._document.expand("panel", expanded=True)
        self._document.find("field", "recovery-title").focus()

    def show_parts(self, parts: Sequence[Part]) -> None:
        """Show the parts of a split session, or hide them if there are none."""
        document, make = self._document, self._document.make
        document.show_part("split", shown=bool(parts))
        document.show_part("parts", shown=bool(parts))
        document.fill(
            "parts",
            parts,
            lambda: [
                make("li", "", make("span", "", part.title, make("small", "", part.facts)))
                for part in parts
            ],
        )

    def open_parts(self) -> None:
        """Unfold the parts and focus them."""
        self._document.expand("panel", expanded=True)
        self._document.find("field", "parts-title").focus()

    def show_removed(self, *, shown: bool) -> None:
        """Show that this member was removed, and how to join again."""
        self._document.show_part("removed", shown=shown)

    def show_storage_warning(self, warning: str) -> None:
        """Show the warning; "" hides it."""
        self._document.show_text("storage-warning", warning)

    def show_persistence_button(self, *, shown: bool) -> None:
        """Show the button that asks the browser to keep the data."""
        self._document.show_part("ask-to-keep", shown=shown)


def _name(node_id: str, title: str) -> str:
    return f"{title[0].upper()}{title[1:]} ({node_id})" if title else node_id


def _facts(row: MemberRow) -> str:
    return ", ".join(filter(None, (row.role, row.connection, row.recovering, row.progress)))
