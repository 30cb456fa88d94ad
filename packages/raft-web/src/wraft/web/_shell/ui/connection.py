"""Says which step of connecting fails.

Pages call the introducer "the meeting server", and the keepers "the server".
"""

from collections.abc import Iterable
from typing import Final

from wraft.core import Status, is_keeper
from wraft.transport.common import ConnectionFailed, LossReason, PeerConnected
from wraft.transport.keeper import KeeperInfo
from wraft.transport.webrtc import IntroducerRejected, NotAuthenticated, PeerLeft, TransportEvent
from wraft.web._i18n import N_, _
from wraft.web._shell.model.handover import KeeperHandover
from wraft.web._shell.ui.messages import Question, translation_or

_NO_PATH: Final = frozenset({LossReason.TIMEOUT, LossReason.CLOSED})

_FULL: Final = 0.99
"""The share of the keepers' limit that counts as full. Refusals keep the data just below it."""

OFFLINE: Final = N_("You are offline.")
"""Short, because it stays above the app, and on a phone there is little space."""

UNREACHABLE: Final = N_(
    "Another device has opened this link, but does not answer. It may be asleep, or a "
    "network may block the connection."
)
"""From here, a frozen page and a blocked connection look the same."""

INCOMPATIBLE: Final = N_("Another device shows another version of this page. Reload the older one.")
"""Rare: different builds work together as long as they speak the same versions of the protocols."""


OLD_COPY: Final = N_(
    "The copy on the server does not match this device's. Perhaps it was restored from a "
    "backup. Check that the newest changes of the others are here."
)

CLONED: Final = N_(
    "The meeting server has seen this device twice. If a copy of this browser profile, or "
    "of this machine, runs in another place, close it. Use only one copy."
)

_INTRODUCER_REFUSALS: Final = {
    "room_full": N_(
        "The meeting server refuses this device: too many devices have this link open."
    ),
    "too_many_connections": N_(
        "The meeting server refuses this device: it has too many connections. Try again later."
    ),
    "bad_token": N_(
        "The meeting server refuses this device: its permission is missing or has expired. "
        "Reload the page."
    ),
    "bad_protocol": N_("The meeting server refuses this version of the page. Reload the page."),
}
"""By `IntroducerRejected.code`."""
_INTRODUCER_REFUSES: Final = N_(
    "The meeting server refuses this device. If it lasts, tell the site's owner."
)

_KEEPER_ERRORS: Final = {
    "quota": N_("The server has no room for more in this {noun}. Delete what you no longer need."),
    "full": N_("The server is full. Tell the site's owner."),
    "limit": N_("The server has reached one of its limits. Try again later."),
    "token": N_(
        "The server refuses this device: its permission is missing or has expired. Reload the page."
    ),
    "replaced": N_(
        "The server has seen this device twice. Use only one copy of this browser profile."
    ),
    "new-link": N_("The server says that this {noun} has a new link. Ask for it."),
    "forged": N_(
        "The server sent forged or damaged data, which was ignored. Tell the site's owner."
    ),
    "unsupported": N_("This browser cannot use the server. Update it, or use another browser."),
}
"""By `KeeperInfo.error_code`."""
_KEEPER_REFUSES: Final = N_(
    "The server has rejected a request. If it lasts, tell the site's owner."
)


class ConnectionFailures:
    """Tracks the devices that are present but unreachable."""

    def __init__(self) -> None:
        self._unreachable: set[str] = set()
        self._refusal_code = ""

    def on_event(self, event: TransportEvent) -> None:
        if isinstance(event, ConnectionFailed) and event.reason in _NO_PATH:
            self._unreachable.add(event.peer)
        elif isinstance(event, PeerConnected | PeerLeft):
            self._unreachable.discard(event.peer)
        elif isinstance(event, IntroducerRejected) and event.fatal:
            self._refusal_code = event.code

    def keep_only(self, peers: Iterable[str]) -> None:
        """Forget the failures of all other devices.

        No event reports that one is connected through a keeper, or left while this one was offline.
        """
        self._unreachable.intersection_update(peers)

    def has_silent_peer(self, introducer: str) -> bool:
        """Whether all that fails is that a device does not answer."""
        return bool(self._unreachable) and introducer not in {"refused", "lost"}

    def describe(self, introducer: str, reason: str | None, *, offline: bool = False) -> str:
        """Say what fails and what to do; "" if nothing does.

        :param introducer: a `wraft.transport.webrtc.IntroducerState`
        :param reason: the introducer's reason for rejecting this device, if it did
        :param offline: the browser knows that it has no network
        """
        if introducer == "refused":
            why = (reason or "it gives no reason").rstrip(".")
            message = _INTRODUCER_REFUSALS.get(self._refusal_code, _INTRODUCER_REFUSES)
            return translation_or(f"The meeting server refuses this device: {why}.", message)
        if introducer == "lost" and offline:
            return _(OFFLINE)
        if introducer == "lost":
            return _("The meeting server cannot be reached. This page tries again.")
        return _(UNREACHABLE) if self._unreachable else ""


def event_notice(event: TransportEvent) -> str:
    """The notice for an event of the transport; "" if the user need not know of it."""
    if isinstance(event, NotAuthenticated):
        return _(
            "A message was ignored, because its sender did not prove that it has this "
            "link. If another device shows an older version of this page, reload it "
            "there."
        )
    if isinstance(event, ConnectionFailed) and event.reason is LossReason.INCOMPATIBLE:
        return _(INCOMPATIBLE)
    return ""


def incompatible_notices(before: Status | None, status: Status) -> list[str]:
    """Report each peer whose Raft messages this version does not understand, once."""
    return [
        _(OLD_COPY) if is_keeper(peer) else _(INCOMPATIBLE)
        for peer, message in status.peers.incompatible.items()
        if before is None or before.peers.incompatible.get(peer) != message
    ]


def no_webrtc_notice(status: Status, noun: str) -> str:
    advice = _("Open the link in another browser.")
    if status.leader == status.node_id:  # It has the data, and needs no other device.
        advice = _(
            "To share this {noun}, save it as a file and open that in another browser.", noun=noun
        )
    problem = _("This browser cannot connect directly (it has no WebRTC).")
    return f"{problem} {advice}"


def keeper_notice(handover: KeeperHandover, status: Status, noun: str, *, is_gone: bool) -> str:
    """Say why a majority of the keepers stores no changes; "" if that is not known."""
    keepers = handover.transport.keepers
    is_closed = status.closed or any(keeper.is_closed for keeper in keepers)  # A banner says that.
    if status.error is not None or is_closed:
        return ""
    if status.peers.old_copies:
        return _(
            "The server has another version of this {noun}, so your changes wait here. "
            "Reload the page to replace it.",
            noun=noun,
        )
    if not status.keepers:
        return ""
    if is_gone:
        return _("The server no longer has this {noun}. This device still has a copy.", noun=noun)
    failing = [keeper for keeper in keepers if keeper.error]
    return keeper_error_text(failing[0], noun) if 2 * len(failing) > len(keepers) else ""


def keeper_error_text(keeper: KeeperInfo, noun: str) -> str:
    """Return `keeper.error` in the page's language; "" if there is none."""
    if not keeper.error:
        return ""
    message = _KEEPER_ERRORS.get(keeper.error_code, _KEEPER_REFUSES)
    return translation_or(keeper.error, message, noun=noun)


def keeper_space_notice(status: Status, noun: str) -> tuple[str, str] | None:
    """Return a warning and its details if the data is near the keepers' size limit."""
    usage = status.quota
    if not (usage.is_keeper_limit and usage.alarm):
        return None
    warning = _("This {noun} is almost full. Delete what you no longer need.", noun=noun)
    if usage.state_bytes >= usage.quota_bytes * _FULL:
        warning = _("This {noun} is full. Delete what you no longer need.", noun=noun)
    size, limit = _size(usage.state_bytes), _size(usage.quota_bytes)
    details = _(
        "It takes {size}, and the server allows {limit}. A change that does not fit is not "
        "saved, but you can still delete. The site's owner can allow more.",
        size=size,
        limit=limit,
    )
    return warning, details


def _size(count: int) -> str:
    """Use the decimal units in which operators set the limit."""
    if count < 10**6:
        return _("{size} kB", size=round(count / 1e3))
    size = round(count / 1e6, 1)
    return _("{size} MB", size=int(size) if size.is_integer() else size)


def unreachable_keeper_notice(handover: KeeperHandover, noun: str) -> str:
    silent = _(
        "The server that stores this {noun} cannot be reached. This page tries again.", noun=noun
    )
    errors = (keeper_error_text(keeper, noun) for keeper in handover.transport.keepers)
    return next(filter(None, errors), silent)


def other_copy_question(noun: str) -> Question:
    lines = (
        _("The server has another version of this {noun}.", noun=noun),
        _("To see it, open the link on a device that has never had it."),
        _("If you replace it, the changes that only that version has are deleted on the server."),
    )
    return Question(
        _("Replace the copy on the server?"),
        lines,
        _("Replace it"),
        _("Change nothing"),
        is_destructive=True,
    )
