"""Shows the members and what the user can decide about them, and carries the decisions out.

It needs no browser: the view and the page's functions are arguments.
"""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from enum import Enum, auto
from functools import partial
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from wraft.web.administration.lost_majority import MajorityWatch, is_majority_lost
from wraft.web.administration.membership import (
    MemberAction,
    MembershipChange,
    member_actions,
    member_question,
)
from wraft.web.administration.panel_view import Button, PanelView
from wraft.web.administration.recovery_offer import recovery_offer, recovery_question
from wraft.web.administration.split_session import choice_question, choose_part, parts
from wraft.web.notices.recovering_members import RecoveryNotices
from wraft.web.notices.status_panel import member_rows
from wraft.web.notices.storage_space import storage_rows, storage_warning

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.web.notices.status_panel import Row
    from wraft.web.page.dialog import ConfirmDialog, Question
    from wraft.web.page.message_bar import MessageBar
    from wraft.web.storage.storage_manager import StorageManager

STORAGE_INTERVAL: Final = 30.0
"""Seconds between two updates of the storage's free space."""
BRIEF: Final = 8.0
"""Seconds for which good news is shown."""


class AfterStop(Enum):
    """What to do after the member has stopped, before it starts again."""

    RECOVER = auto()  # make it the only member of a recovered cluster
    REJOIN = auto()  # clear its data, and join as a new member
    START = auto()  # clear its data, and start a cluster as a new member


class PageFunctions(NamedTuple):
    """What the panel needs of the page around it."""

    clock: Callable[[], float]  # seconds, monotonic
    spawn: Callable[[Coroutine[Any, Any, None]], None]  # runs a task; the page shows its errors
    call_later: Callable[[float, Callable[[], None]], Any]
    redraw: Callable[[], None]
    restart: Callable[[AfterStop], None]  # stops the member, does this, and starts it again
    request_persistence: Callable[[], None]  # asks the browser to keep the data
    local_space: Callable[[], int | None]  # see `storage_warning`
    with_names: Callable[[str], str] = str  # replaces members' ids in a text by people's names


class AdministrationPanel:
    """The panel of one running member."""

    def __init__(
        self,
        node: Node[Any, Any],
        view: PanelView,
        *,
        messages: MessageBar,
        dialog: ConfirmDialog,
        storage_manager: StorageManager,
        page: PageFunctions,
    ) -> None:
        self._node = node
        self._view = view
        self._messages = messages
        self._dialog = dialog
        self._storage_manager = storage_manager
        self._page = page
        self._majority = MajorityWatch(node.admin.survey_logs)
        self._recovery_notices = RecoveryNotices()
        self._change = MembershipChange(node.admin.change_members, self._report, page.redraw)
        self._storage_checked: float | None = None
        self._local_space: int | None = None
        self.offers_recovery = False
        """Whether the user can recover the cluster from this member now."""

    def rows(self) -> list[Row]:
        """More rows for the status panel."""
        return storage_rows(self._storage_manager.estimate)

    # --- updates --------------------------------------------------------------------------------

    def poll(self, status: Status) -> None:
        """Check what no event reports. Call it once a second while the page is visible."""
        now = self._page.clock()
        offers = self._majority.update(status, now)
        if offers or offers is not self.offers_recovery:
            self.offers_recovery = offers
            self._page.redraw()
        if self._storage_checked is None or now - self._storage_checked >= STORAGE_INTERVAL:
            self._storage_checked = now
            self._page.spawn(self._check_storage())

    async def _check_storage(self) -> None:
        await self._storage_manager.refresh()
        self._local_space = self._page.local_space()
        self._page.redraw()

    def on_status(self, status: Status) -> None:
        """Report members that recover from lost data, and those that have recovered."""
        notices = self._recovery_notices.update(status)
        for text in notices.over:
            self._messages.dismiss(text)
        for text in notices.new:
            self._messages.show(text, "note")
        for text in notices.brief:
            self._report(text, succeeded=True)

    def draw(self, status: Status) -> None:
        """Update the view."""
        actions, with_names = member_actions(status), self._page.with_names
        under_way = self._change.under_way
        self._view.show_members(
            [
                (
                    row.with_name(with_names(row.node_id)),
                    [Button(one, one == under_way) for one in actions.get(row.node_id, ())],
                )
                for row in member_rows(status)
            ]
        )
        offer = recovery_offer(status).with_names(with_names) if self.offers_recovery else None
        self._view.show_recovery(offer, asks=self._majority.asks)
        self._view.show_parts(parts(status))
        self._view.show_removed(shown=status.removed)
        estimate = self._storage_manager.estimate
        self._view.show_storage_warning(storage_warning(estimate, local_space=self._local_space))
        self._view.show_persistence_button(shown=estimate.persisted is False)

    # --- decisions ------------------------------------------------------------------------------

    def act(self, action: str, data: Callable[[str], str]) -> None:
        """Handle a click. Ignores actions that are not the panel's.

        :param data: returns a `data-` attribute of the clicked element
        """
        match action:
            case "recovery":
                self._view.open_recovery()
            case "recover":
                self._ask(recovery_question(self._node.status()), self._recover)
            case "parts":
                self._view.open_parts()
            case "choose-part":
                self._ask_to_choose_part()
            case "replace" | "remove":
                self._ask_to_change(MemberAction(action, data("member"), data("by")))
            case "start-here":
                self._page.restart(AfterStop.START)
            case "rejoin":
                self._page.restart(AfterStop.REJOIN)
            case "keep":
                self._page.request_persistence()

    def _ask(self, question: Question, on_confirm: Callable[[], None]) -> None:
        lines = [self._page.with_names(line) for line in question.lines]
        title = self._page.with_names(question.title)
        self._dialog.ask(question._replace(title=title, lines=lines), on_confirm)

    def _recover(self) -> None:
        status = self._node.status()
        if is_majority_lost(status):
            self._page.restart(AfterStop.RECOVER)
        elif status.problem is not None or status.removed:  # the status line says why
            self._report("This device has stopped: nothing was changed.", succeeded=True)
        else:
            self._report("Enough devices are back: nothing was changed.", succeeded=True)

    def _ask_to_choose_part(self) -> None:
        status = self._node.status()
        # The question is about these, also if their windows are closed before the answer.
        clusters = sorted({other.cluster for other in status.other_clusters.values()})
        choice = partial(choose_part, self._node.admin.replace_cluster, clusters, self._report)
        self._ask(choice_question(status), lambda: self._page.spawn(choice()))

    def _ask_to_change(self, action: MemberAction) -> None:
        if self._change.under_way is not None:
            self._report("Another change is under way. Try again in a moment.", succeeded=True)
            return
        question = member_question(action, self._node.status())
        self._ask(question, lambda: self._change_member(action))

    def _change_member(self, action: MemberAction) -> None:
        if action.member in self._node.status().connected:
            text = f"{action.member} is back: nothing was changed."
            self._report(text, succeeded=True)
        else:
            self._page.spawn(self._change.run(action))

    def _report(self, text: str, succeeded: bool) -> None:  # noqa: FBT001  (see MembershipChange)
        text = self._page.with_names(text)
        self._messages.show(text, "note" if succeeded else "error")
        if succeeded:
            self._page.call_later(BRIEF, lambda: self._messages.dismiss(text))
