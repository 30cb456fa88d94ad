"""The menu: the user's administrative choices, and details for developers."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import Enum, auto
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from wraft.core import Role
from wraft.core.unstable import Level, describe_fault_tolerance, term_text
from wraft.transport.common import Durability
from wraft.web import html as h
from wraft.web._i18n import N_, _, pgettext
from wraft.web._shell.model.lost_majority import MajorityWatch, needs_new_cluster
from wraft.web._shell.storage.cluster_store import is_partly_unreadable
from wraft.web._shell.storage.storage_manager import may_expire
from wraft.web._shell.ui.bar import Actions
from wraft.web._shell.ui.language_choice import language_choice
from wraft.web._shell.ui.members import member_list, removal_question, remove_member
from wraft.web._shell.ui.messages import Question, button, translation_or
from wraft.web._shell.ui.recovery import describe_offer, new_cluster_question

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.transport.webrtc import IntroducerStatus
    from wraft.transport.webrtc.browser import BrowserTransport
    from wraft.web._shell.ui.document import Document
    from wraft.web.internals import Internals

STORAGE_INTERVAL: Final = 30.0
"""Seconds between two updates of the storage's free space."""


def _rejoin_question(*, is_unreadable: bool) -> Question:
    if is_unreadable:
        lines = [
            _("This page cannot read all of it, so changes may be lost. An update may fix that.")
        ]
    else:
        lines = [
            _(
                "You get a new copy when another device is here. Your pending changes are "
                "sent then."
            ),
            _(
                "Anything only in this copy is lost permanently. You can save a file first, from "
                "the menu."
            ),
        ]
    return Question(
        _("Delete this device's copy?"),
        lines,
        confirm=_("Delete and join"),
        cancel=_("Keep the copy"),
        is_destructive=True,
    )


def _switch_question(status: Status) -> Question:
    """The dialog that explains how this device leaves its cluster for another with the same key."""
    others = max((other.commit_index for other in status.peers.other_clusters.values()), default=0)
    return Question(
        _("Switch to the other version?"),
        (
            _(
                "Length of the history: {own} here, {other} in the other version.",
                own=status.commit_index,
                other=others,
            ),
            _("This device keeps its version aside."),
            _("First close the page on all other devices that have this device's version."),
            _("Then switch them, one at a time."),
        ),
        confirm=_("Switch"),
        cancel=_("Change nothing"),
    )


class AfterStop(Enum):
    """What to do after the member has stopped, before it starts again."""

    FORCE_NEW_CLUSTER = auto()  # make it the only member, with the data that it has
    REJOIN = auto()  # clear its data, and join as a new member


class Menu:
    """The panel of one running member.

    :param restart: stops the member, performs the given action, and restarts it
    :param local_space: measures `Facts.local_space`
    :param with_names: replaces member ids in a string with people's names
    :param keep_copy: saves this device's state as an old version, and returns whether it succeeded
    :param can_reload: see `language_choice`
    :param on_removed: called when the user has removed a device
    """

    def __init__(
        self,
        document: Document,
        node: Node[Any],
        *,
        restart: Callable[[AfterStop], None],
        local_space: Callable[[], int | None],
        with_names: Callable[[str], str],
        keep_copy: Callable[[], bool],
        can_reload: Callable[[], bool],
        on_removed: Callable[[], object],
    ) -> None:
        self.is_open = False
        self.majority = MajorityWatch(node.admin.survey_logs)
        self.actions: Actions = {
            "rejoin": self.rejoin,
            "copy-gone": self._ask_to_force,
            "continue-alone": self._ask_to_force,
            "switch-version": self._ask_to_switch,
            "stuck-options": self._show_offer,
            "new-cluster-options": self._show_offer,
        }
        self._document = document
        self._node = node
        self._restart = restart
        self._measure_local_space = local_space
        self._with_names = with_names
        self._keep_copy = keep_copy
        self._can_reload = can_reload
        self._on_removed = on_removed
        self._in_flight: str | None = None
        self._next_storage_check = 0.0
        self.local_space: int | None = None
        self._offer_requests = 0
        """How often the user has asked to see the current offer of a new cluster."""

    def open(self) -> None:
        self.is_open = True
        self._document.redraw()

    def _close(self) -> None:
        self.is_open = False

    def poll(self, status: Status, *, would_fork: bool = False) -> None:
        """Poll for changes that raise no event. Call this every second while the page is shown.

        :param would_fork: see `MajorityWatch.update`
        """
        now = time.monotonic()
        offered = self.majority.offers
        self.majority.update(status, now, would_fork=would_fork)
        if not self.majority.offers:
            self._offer_requests = 0
        if self.is_open or offered != self.majority.offers:
            self._document.redraw()
        if now >= self._next_storage_check:
            self._next_storage_check = now + STORAGE_INTERVAL
            self._document.spawn(self._check_storage())

    async def _check_storage(self) -> None:
        await self._document.storage_manager.refresh()
        self.local_space = self._measure_local_space()
        self._document.redraw()

    # --- views ----------------------------------------------------------------------------------

    def toggle(self) -> h.Element:
        """Return the button that opens and closes the panel."""

        def toggle() -> None:
            self.is_open = not self.is_open

        more = {"aria_expanded": self.is_open, "aria_controls": "raft-panel"}
        return button(_("Menu"), "panel-toggle", toggle, "plain menu", **more)

    def dialog(self, panel: h.Element) -> h.Element:
        """Return the panel as a dialog, for a page that has no bar to attach it to."""
        return h.dialog(
            h.h2(_("Menu"), id="raft-menu"),
            panel,
            button(_("Close"), "close-menu", self._close, "answer", autofocus=True),
            modal=self.is_open,
            on_close=self._close,
            class_="menu-dialog",
            aria_labelledby="raft-menu",
        )

    def view(self, status: Status, entries: h.Child, facts: Iterable[Row]) -> h.Element:
        """Return the panel.

        :param entries: the menu's links and buttons
        :param facts: see `status_rows`
        """
        document = self._document
        estimate = self._document.storage_manager.estimate
        keep = button(_("Ask the browser to keep the data"), "keep", document.request_persistence)
        members = member_list(status, self._with_names, self._in_flight, self._ask_to_remove)
        expires = may_expire(document.window.navigator, estimate)
        can_ask = estimate.persisted is False and not expires  # WebKit would refuse.
        cleared = _(_EXPIRES if expires else _PERSISTED[estimate.persisted])
        promise = "promise", _("May be cleared"), cleared
        rows = h.dl(
            (h.dt(label), h.dd(str(value), data_testid=name))
            for name, label, value in (*facts, promise)
        )
        return h.div(
            self.majority.offers and self._offer(status),
            h.div(entries, can_ask and keep, class_="entries"),
            language_choice(document, self._can_reload),
            h.details(
                h.summary(_("For developers"), data_testid="developers"),
                h.div(h.div(members), h.div(h.h2(_("Raft and storage")), rows), class_="columns"),
            ),
            id="raft-panel",
            class_="panel",
            role="region",
            aria_label=_("Menu"),
            tabindex=0,
            hidden=not self.is_open,
        )

    def _offer(self, status: Status) -> h.Element:
        is_stuck = status.state.stuck_entry > 0
        is_requested = self._offer_requests > 0
        title = _("If a change blocks all others") if is_stuck else _("If the others never return")
        force = button(
            _("Continue with this device's copy"), "force-new-cluster", self._ask_to_force, ""
        )
        return h.details(
            h.summary(title, autofocus=is_requested, data_testid="new-cluster-title"),
            describe_offer(status, self._with_names),
            h.p(force, class_="buttons"),
            class_="decision",
            open=is_requested,
            key=self._offer_requests,  # Each request reopens it, even if the user closed it.
        )

    # --- decisions ------------------------------------------------------------------------------

    def _show_offer(self) -> None:
        """Open the panel at the offer of a new cluster."""
        self.is_open = True
        self._offer_requests += 1

    def rejoin(self) -> None:
        """Join as a new member, asking first if this device's copy cannot be preserved."""
        is_unreadable = is_partly_unreadable(self._node.status())
        if self._keep_copy() and not is_unreadable:
            self._restart(AfterStop.REJOIN)
        else:
            question = _rejoin_question(is_unreadable=is_unreadable)
            self._ask(question, partial(self._restart, AfterStop.REJOIN))

    def _ask(self, question: Question, on_confirm: Callable[[], object]) -> None:
        lines = [self._with_names(line) for line in question.lines]
        more = [self._with_names(line) for line in question.more]
        title = self._with_names(question.title)
        self._document.dialog.ask(
            question._replace(title=title, lines=lines, more=more), on_confirm
        )

    def _ask_to_switch(self) -> None:
        self._ask(_switch_question(self._node.status()), self.rejoin)

    def _ask_to_force(self) -> None:
        """Ask whether to force a new cluster with this device's data."""
        self._ask(
            new_cluster_question(self._node.status(), self._with_names), self._force_new_cluster
        )

    def _force_new_cluster(self) -> None:
        status = self._node.status()
        if needs_new_cluster(status):
            self._restart(AfterStop.FORCE_NEW_CLUSTER)
        elif status.error is not None:  # the status line says why
            self._note(_("This device has stopped: nothing was changed."))
        else:
            self._note(_("Enough devices are back: nothing was changed."))

    def _ask_to_remove(self, member: str) -> None:
        if self._in_flight is not None:
            self._note(_("Another change is in progress. Try again in a moment."))
            return
        question = removal_question(member)
        self._ask(question, lambda: self._document.spawn(self._remove(member)))

    async def _remove(self, member: str) -> None:
        if member in self._node.status().connected:
            self._note(_("{name} is back: nothing was changed.", name=member))
        elif self._in_flight is None:
            self._in_flight = member
            self._document.redraw()
            message = await remove_member(self._node.admin, member)
            self._in_flight = None
            self._document.redraw()
            if message.kind == "note":
                self._note(message.text)
                self._on_removed()
            else:
                self._document.messages.show(self._with_names(message.text))

    def _note(self, text: str) -> None:
        self._document.messages.show_briefly(self._with_names(text))


# --- the facts, in Raft's own words ---------------------------------------------------------------


_INTRODUCER: Final = {
    "connecting": N_("connecting"),
    "joined": N_("connected"),
    "lost": N_("offline (only newcomers need it)"),
    "refused": N_("refuses this device"),
}
"""The texts for the states of `wraft.transport.webrtc.IntroducerState`."""

_LEVELS: Final = {
    Level.SAFE: N_("Members that may fail: {count}"),
    Level.FRAGILE: N_("No member can be spared."),
    Level.HALTED: N_("Writes wait."),
}

_ROLES: Final = {
    Role.FOLLOWER: N_("follower"),
    Role.PRE_CANDIDATE: N_("pre-candidate"),
    Role.CANDIDATE: N_("candidate"),
    Role.LEADER: N_("leader"),
    Role.LEARNER: N_("learner"),
}

_DURABILITY: Final = {
    Durability.DISK: N_("on disk: a browser crash loses nothing"),
    Durability.BROWSER: N_("in the browser: a crash loses up to a minute"),
}


_PERSISTED: Final = {
    True: N_("only by you: the browser promised to keep it"),
    False: N_("by the browser, when its disk is full"),
    None: N_("this browser does not say"),
}
_EXPIRES: Final = N_(
    "by the browser, after 7 days of use without a visit, or when its disk is full"
)

Row = tuple[str, str, object]
"""A `data-testid`, a label and a value."""


def status_rows(status: Status, internals: Internals, transport: BrowserTransport) -> Iterator[Row]:
    """Yield the details for developers."""
    nobody = pgettext("no member", "none")
    yield "fault-tolerance", _("Cluster"), _fault_tolerance(status)
    yield "node-id", _("This member"), status.node_id
    yield "role", pgettext("Raft", "Role"), _(_ROLES[status.role])
    yield "leader", _("Leader"), status.leader or nobody
    yield "term", pgettext("Raft", "Term"), term_text(status.term)
    yield "voted-for", _("Voted for"), status.voted_for or nobody
    yield "last-log-index", _("Last log entry"), status.log.last_index
    yield "last-log-term", _("Term of that entry"), term_text(status.log.last_term)
    yield "durable-index", _("Stored up to"), status.log.durable_index
    yield "commit-index", _("Committed up to"), status.commit_index
    yield "applied-index", _("Applied up to"), status.applied_index
    yield "snapshot-index", _("Compacted up to"), status.log.snapshot_index
    yield "durability", pgettext("Raft", "Stored"), _(_DURABILITY[Durability(internals.durability)])
    yield from _introducer_rows(str(transport.introducer_state), transport.introducers)


def _fault_tolerance(status: Status) -> str:
    level, english = describe_fault_tolerance(status)
    return translation_or(english, _LEVELS[level], count=status.fault_tolerance)


def _introducer_rows(best: str, introducers: Sequence[IntroducerStatus]) -> Iterator[Row]:
    """Say whether this member can find others. If it has several introducers, also list them."""
    text = _(_INTRODUCER.get(best, best))
    if len(introducers) < 2:
        error = introducers[0].error if introducers and best == "refused" else None
        yield "introducer-state", _("Introducer"), f"{text}: {error}" if error else text
        return
    text = _("connected (one is enough)") if best == "joined" else text
    yield "introducer-state", _("Introducer"), text
    for number, introducer in enumerate(introducers, 1):
        address = introducer.address.partition("://")[2]
        is_lost = introducer.state == "lost"
        state = _("cannot be reached") if is_lost else _(_INTRODUCER[introducer.state])
        reason = f": {introducer.error}" if introducer.state == "refused" else ""
        yield (
            f"introducer-{number}",
            _("Introducer {number}", number=number),
            f"{address}: {state}{reason}",
        )
