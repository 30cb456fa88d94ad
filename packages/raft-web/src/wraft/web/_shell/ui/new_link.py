"""The dialog that asks whether to make a new link."""

from collections.abc import Callable
from functools import partial
from typing import Any, Final

from wraft.core import Node, NoLeader, OperationRefused, RaftError
from wraft.core.errors import StorageFull
from wraft.transport.common import Kind
from wraft.web import html as h
from wraft.web._i18n import N_, _
from wraft.web._shell.model.link_rotation import LinkRotation, UnconfirmedState, UncopyableState
from wraft.web._shell.ui.messages import (
    button,
    dialog,
    line,
    more_view,
    nothing_changed,
)

_CHANGES: Final = {
    Kind.DEVICES: N_("The server deletes its copy, so you must be there together."),
    Kind.KEPT: N_("It always works, because this site stores an encrypted copy."),
}
_ALONE: Final = N_(
    "It starts from this device's copy. Anything newer stays on the others' devices."
)
_DEMOTION: Final = N_("Your other devices become guests until they open the new owner link.")
_MORE: Final = N_(
    "The owner link and the view-only link are replaced too, so other owners also become guests. "
    "People keep what they have seen."
)
_REFUSALS: Final = {
    UnconfirmedState: N_(
        "Nothing was changed: this page may not show the right data, so follow its advice or try "
        "again later."
    ),
    UncopyableState: N_("Nothing was changed: the app has a bug that prevents copying the data."),
    StorageFull: N_("Nothing was changed: this browser has no space."),
}


class NewLinkDialog:
    """The dialog that replaces the invite link.

    :param recover: forces a recovery, and then makes a link of the given kind
    """

    def __init__(
        self, node: Node[Any], rotation: LinkRotation, kind: Kind, recover: Callable[[Kind], None]
    ) -> None:
        self._node = node
        self._rotation = rotation
        self._recover = recover
        self._current = self._kind = kind
        self._is_open = False

    def open(self, kind: Kind | None = None) -> None:
        """Ask whether to make a new link, by default of the same kind."""
        rotation = self._rotation
        self._is_open = True
        rotation.error = None
        self._kind = rotation.kind if rotation.is_busy else kind or self._current

    def change_kind(self, kind: Kind) -> None:
        """Move to a link of the other kind. This asks first if others use the current link."""
        # Without a leader, this device cannot know who has joined while it was away.
        if self._rotation.is_private_change(kind) and self._node.status().leader is not None:
            self._rotation.make(kind)
        else:
            self.open(kind)

    def _close(self) -> None:
        self._is_open = False
        self._rotation.error = None

    def view(self) -> h.Element:
        rotation = self._rotation
        is_alone = self._rotation.needs_recovery
        if rotation.initiator is not None or not (self._is_open or rotation.error):
            return dialog("new-link", None, lambda: None)
        kind = self._kind if self._is_open else rotation.kind
        is_blocked = rotation.lacks_majority and not is_alone
        error = self._explain(rotation.error or (NoLeader("") if is_blocked else None))
        purpose = _("This shuts out people who should not have the link.")
        label = _("Making it…") if rotation.is_busy else _("Make a new link")
        make = partial(self._recover if is_alone else rotation.make, kind)
        cancel = _("Close") if error or rotation.is_busy else _("Keep this link")
        is_upgrade = kind is Kind.KEPT and self._current is Kind.DEVICES
        send = _("Send it to everybody who should stay: the old link shows nothing newer.")
        consequences = h.p(_("Send it to everybody.") if is_alone else send), h.p(_(_DEMOTION))
        content = (
            h.h2(_("Make a new link?"), id="raft-new-link"),
            h.p(purpose if kind is self._current else _(_CHANGES[kind])),
            is_alone and h.p(_(_ALONE), data_testid="without-the-others"),
            not error and consequences,
            more_view(_(_MORE)),
            rotation.is_busy and h.p(_("Keep this page open."), class_="quiet"),
            line("new-link-error", error, "problem", "alert"),
            h.p(
                button(label, "make-link", make, "primary" if is_upgrade else "danger"),
                button(cancel, "close-new-link", self._close, "", autofocus=True),
                class_="buttons",
            ),
        )
        return dialog("new-link", content, self._close)

    def _explain(self, error: RaftError | None) -> str:
        if isinstance(error, NoLeader):
            if self._node.status().keepers:
                return _(
                    "Nothing was changed, because the server does not answer. Try again later."
                )
            return _("Nothing was changed, because nobody answers. Try again later.")
        for kind, message in _REFUSALS.items():
            if isinstance(error, kind):
                return _(message)
        if isinstance(error, OperationRefused):
            return nothing_changed(error)
        if not error:
            return ""
        return _("No answer came in time. If it worked, this page opens the new link.")
