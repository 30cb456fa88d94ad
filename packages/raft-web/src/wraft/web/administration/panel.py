"""Shows the members and what the user can decide about them, and carries the decisions out."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from enum import Enum, auto
from typing import TYPE_CHECKING, Any, Final

from wraft.web.administration.lost_majority import (
    MajorityWatch,
    needs_new_cluster,
    new_cluster_offer,
    new_cluster_question,
)
from wraft.web.administration.membership import (
    MemberAction,
    change_member,
    member_actions,
    member_question,
)
from wraft.web.notices.recovering_members import CatchUpNotices
from wraft.web.notices.status_panel import member_rows, storage_rows, storage_warning
from wraft.web.page.messages import Message, Question

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.web.administration.lost_majority import MemberLog
    from wraft.web.elements import JsElement
    from wraft.web.notices.status_panel import MemberRow, Row
    from wraft.web.page.document import ShellDocument
    from wraft.web.services import Services

STORAGE_INTERVAL: Final = 30.0
"""Seconds between two updates of the storage's free space."""
BRIEF: Final = 8.0
"""Seconds for which good news is shown."""

_REJOIN: Final = Question(
    "Delete this device's copy?",
    (
        "You get a new copy when another device is here. Your changes that wait are sent then.",
        "What only this copy has is lost for good. “Details” can save it as a file first.",
    ),
    confirm="Delete and join",
    cancel="Keep the copy",
)


def _switch_question(status: Status) -> Question:
    """The dialog that explains how this device leaves its cluster for another with the same key."""
    others = max((other.commit_index for other in status.other_clusters.values()), default=0)
    return Question(
        "Switch to the other version?",
        (
            f"Saved changes: {status.commit_index} in this version, {others} in the other one.",
            "This device keeps its version aside, and you can save that as a file.",
            "First close the page on all other devices that have this device's version.",
            "Afterwards, open them one at a time and switch there, too.",
            "To keep this version instead, switch on the devices that have the other one.",
        ),
        confirm="Switch",
        cancel="Change nothing",
    )


class AfterStop(Enum):
    """What to do after the member has stopped, before it starts again."""

    FORCE_NEW_CLUSTER = auto()  # make it the only member, with the data that it has
    REJOIN = auto()  # clear its data, and join as a new member
    START = auto()  # clear its data, and start a cluster as a new member


class AdministrationPanel:
    """The panel of one running member.

    :param restart: stops the member, does this, and starts it again
    :param local_space: see `storage_warning`
    :param with_names: replaces members' ids in a text by people's names
    :param keep_copy: keeps this device's state as an old version, and returns whether it could
    :param on_removed: called when the user has removed a device
    :param clock: returns seconds, and never goes back
    """

    def __init__(
        self,
        node: Node[Any, Any],
        services: Services,
        *,
        redraw: Callable[[], None],
        restart: Callable[[AfterStop], None],
        local_space: Callable[[], int | None],
        with_names: Callable[[str], str],
        keep_copy: Callable[[], bool],
        on_removed: Callable[[], None] = lambda: None,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._node = node
        self._services = services
        self._document = services.document
        self._messages = services.messages
        self._storage_manager = services.storage_manager
        self._redraw = redraw
        self._restart = restart
        self._measure_local_space = local_space
        self._with_names = with_names
        self._keep_copy = keep_copy
        self._on_removed = on_removed
        self._clock = clock
        self._members = _MemberList(services.document)
        self._majority = MajorityWatch(node.admin.survey_logs)
        self._catch_up_notices = CatchUpNotices()
        self._under_way: MemberAction | None = None
        self._storage_checked: float | None = None
        self._local_space: int | None = None
        self._offers_new_cluster = False

    def rows(self) -> list[Row]:
        """More rows for the status panel."""
        return storage_rows(self._storage_manager.estimate)

    # --- updates --------------------------------------------------------------------------------

    def poll(self, status: Status) -> None:
        """Check what no event reports. Call it once a second while the page is visible."""
        now = self._clock()
        offers = self._majority.update(status, now)
        if offers or offers is not self._offers_new_cluster:
            self._offers_new_cluster = offers
            self._redraw()
        if self._storage_checked is None or now - self._storage_checked >= STORAGE_INTERVAL:
            self._storage_checked = now
            self._services.spawn(self._check_storage())

    async def _check_storage(self) -> None:
        await self._storage_manager.refresh()
        self._local_space = self._measure_local_space()
        self._redraw()

    def on_status(self, status: Status) -> None:
        """Report members that catch up after amnesia, and those that have caught up."""
        notices = self._catch_up_notices.update(status)
        for text in notices.over:
            self._messages.dismiss(text)
        for text in notices.new:
            self._messages.show(text, "note")
        for text in notices.brief:
            self._note(text)

    # --- drawing --------------------------------------------------------------------------------

    def draw(self, status: Status) -> None:
        """Update the panel's elements, and its banners."""
        document, estimate = self._document, self._storage_manager.estimate
        rows = [row.with_name(self._with_names(row.node_id)) for row in member_rows(status)]
        self._members.show(rows, member_actions(status), self._under_way)
        self._draw_offer(status)
        document.show_part("split", shown=bool(status.other_clusters))
        document.show_part("removed", shown=status.removed)
        warning = storage_warning(estimate, local_space=self._local_space)
        document.show_text("storage-warning", warning)
        document.show_part("ask-to-keep", shown=estimate.persisted is False)

    def _draw_offer(self, status: Status) -> None:
        """Show the offer to force a new cluster from this member, or hide it."""
        document = self._document
        asks, is_stuck = self._offers_new_cluster and self._majority.asks, status.stuck_entry > 0
        document.show_part("lost", shown=asks and not is_stuck)
        document.show_part("stuck", shown=asks and is_stuck)
        document.show_part("new-cluster", shown=self._offers_new_cluster)
        if not self._offers_new_cluster:
            return
        offer = new_cluster_offer(status).with_names(self._with_names)
        title = "If a change blocks all others" if is_stuck else "If the others are gone for good"
        document.find("field", "new-cluster-title").textContent = title
        document.set_text("new-cluster-why", offer.why)
        document.set_text("new-cluster-wait", offer.wait)
        document.set_text("new-cluster-advice", offer.advice)
        document.fill("logs", offer.logs, lambda: [self._log(log) for log in offer.logs])

    def _log(self, log: MemberLog) -> JsElement:
        make = self._document.make
        name = log.title.capitalize() or log.node_id
        title = make("span", "", name, make("small", "", log.facts))
        newest = [make("b", "best", "newest data")] if log.newest else []
        item: JsElement = make("li", "", title, *newest)
        return item

    # --- decisions ------------------------------------------------------------------------------

    def act(self, action: str, data: Callable[[str], str]) -> None:
        """Handle a click. Ignores actions that are not the panel's.

        :param data: returns a `data-` attribute of the clicked element
        """
        match action:
            case "new-cluster":
                self._document.expand("panel", expanded=True)
                self._document.find("part", "new-cluster").open = True
                self._document.find("field", "new-cluster-title").focus()
            case "force-new-cluster":
                self._ask(new_cluster_question(self._node.status()), self._force_new_cluster)
            case "replace" | "remove":
                self._ask_to_change(MemberAction(action, data("member"), data("by")))
            case "start-here":
                self._restart(AfterStop.START)
            case "rejoin":
                self._rejoin()
            case "switch-version":
                self._ask(_switch_question(self._node.status()), self._rejoin)
            case "keep":
                self._services.request_persistence()

    def _ask(self, question: Question, on_confirm: Callable[[], None]) -> None:
        lines = [self._with_names(line) for line in question.lines]
        title = self._with_names(question.title)
        self._services.dialog.ask(question._replace(title=title, lines=lines), on_confirm)

    def _rejoin(self) -> None:
        if self._keep_copy():
            self._restart(AfterStop.REJOIN)
        else:
            self._ask(_REJOIN, lambda: self._restart(AfterStop.REJOIN))

    def _force_new_cluster(self) -> None:
        status = self._node.status()
        if needs_new_cluster(status):
            self._restart(AfterStop.FORCE_NEW_CLUSTER)
        elif status.problem is not None or status.removed:  # the status line says why
            self._note("This device has stopped: nothing was changed.")
        else:
            self._note("Enough devices are back: nothing was changed.")

    def _ask_to_change(self, action: MemberAction) -> None:
        if self._under_way is not None:
            self._note("Another change is under way. Try again in a moment.")
            return
        question = member_question(action, self._node.status())
        self._ask(question, lambda: self._services.spawn(self._change_member(action)))

    async def _change_member(self, action: MemberAction) -> None:
        if action.member in self._node.status().connected:
            self._note(f"{action.member} is back: nothing was changed.")
        elif self._under_way is None:
            self._under_way = action
            self._redraw()
            try:
                self._report(message := await change_member(self._node.admin, action))
                if message.kind == "note":
                    self._on_removed()
            finally:
                self._under_way = None
                self._redraw()

    def _note(self, text: str) -> None:
        self._report(Message(text, "note"))

    def _report(self, message: Message) -> None:
        """Show an error until the user dismisses it, and a note for a moment."""
        text = self._with_names(message.text)
        self._messages.show(text, message.kind)
        if message.kind == "note":
            self._services.call_later(BRIEF, lambda: self._messages.dismiss(text))


class _MemberList:
    """The members, with the buttons of each.

    A button remains the same element as long as its action is possible, so that a redraw does not
    swallow a click.
    """

    def __init__(self, document: ShellDocument) -> None:
        self._document = document
        self._names: dict[str, JsElement] = {}
        self._facts: dict[str, JsElement] = {}
        self._buttons: dict[MemberAction, JsElement] = {}
        self._shape: object = None
        self._texts: object = None

    def show(
        self,
        rows: Sequence[MemberRow],
        actions: Mapping[str, Sequence[MemberAction]],
        under_way: MemberAction | None,
    ) -> None:
        shape = [(row.node_id, actions.get(row.node_id, ())) for row in rows]
        texts = (rows, under_way)
        if (shape, texts) == (self._shape, self._texts):
            return
        if shape != self._shape:
            self._names, self._facts, self._buttons = {}, {}, {}
            items = [self._member(*one) for one in shape]
            self._document.find("field", "members").replaceChildren(*items)
        self._shape, self._texts = shape, texts
        for row in rows:
            self._names[row.node_id].textContent = _name(row.node_id, row.title)
            self._facts[row.node_id].textContent = _facts(row)
        for action, button in self._buttons.items():
            busy = action == under_way
            button.textContent = action.busy_label if busy else action.label
            # Not disabled: it would lose the keyboard's focus.
            button.setAttribute("aria-disabled", str(busy).lower())

    def _member(self, node_id: str, actions: Sequence[MemberAction]) -> JsElement:
        make = self._document.make
        name = self._names[node_id] = make("span", "")
        facts = self._facts[node_id] = make("small", "")
        made = [self._button(action) for action in actions]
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
        self._buttons[action] = button
        return button


def _name(node_id: str, title: str) -> str:
    return f"{title[0].upper()}{title[1:]} ({node_id})" if title else node_id


def _facts(row: MemberRow) -> str:
    return ", ".join(filter(None, (row.role, row.connection, row.recovering, row.progress)))
