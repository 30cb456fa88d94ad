"""Says which step of connecting fails.

Pages call the introducer "the meeting server", and the keepers "the server".
"""

from collections.abc import Iterable
from typing import Final

from wraft.core import Status, is_keeper
from wraft.transport.common import ConnectionFailed, LossReason, PeerConnected
from wraft.transport.webrtc import NotAuthenticated, PeerLeft, TransportEvent
from wraft.web._shell.model.handover import KeeperHandover
from wraft.web._shell.ui.messages import Question

_NO_PATH: Final = frozenset({LossReason.TIMEOUT, LossReason.CLOSED})

_FULL: Final = 0.99
"""The share of the keepers' limit that counts as full. Refusals keep the data just below it."""

OFFLINE: Final = "You are offline."
"""Short, because it stays above the app, and on a phone there is little space."""

UNREACHABLE: Final = (
    "Another device has opened this link, but does not answer. It may be asleep, or a network may "
    "block the connection."
)
"""From here, a frozen page and a blocked connection look the same."""

INCOMPATIBLE: Final = "Another device shows another version of this page. Reload the older one."
"""Rare: different builds work together as long as they speak the same versions of the protocols."""


OLD_COPY: Final = (
    "The copy on the server does not match this device's. Perhaps it was restored from a backup. "
    "Check that the newest changes of the others are here."
)

CLONED: Final = (
    "The meeting server has seen this device twice. If a copy of this browser profile, or "
    "of this machine, runs in another place, close it. Use only one copy."
)


class ConnectionFailures:
    """Tracks the devices that are present but unreachable."""

    def __init__(self) -> None:
        self._unreachable: set[str] = set()

    def on_event(self, event: TransportEvent) -> None:
        if isinstance(event, ConnectionFailed) and event.reason in _NO_PATH:
            self._unreachable.add(event.peer)
        elif isinstance(event, PeerConnected | PeerLeft):
            self._unreachable.discard(event.peer)

    def on_connected(self, peers: Iterable[str]) -> None:
        """Forget the failures of devices that are connected in another way, through a keeper."""
        self._unreachable.difference_update(peers)

    def describe(self, introducer: str, reason: str | None, *, offline: bool = False) -> str:
        """Say what fails and what to do; "" if nothing does.

        :param introducer: a `wraft.transport.webrtc.IntroducerState`
        :param reason: the introducer's reason for rejecting this device, if it did
        :param offline: the browser knows that it has no network
        """
        if introducer == "refused":
            why = (reason or "it gives no reason").rstrip(".")
            return f"The meeting server refuses this device: {why}."
        if introducer == "lost" and offline:
            return OFFLINE
        if introducer == "lost":
            return "The meeting server cannot be reached. This page tries again."
        return UNREACHABLE if self._unreachable else ""


def event_notice(event: TransportEvent) -> str:
    """The notice for an event of the transport; "" if the user need not know of it."""
    if isinstance(event, NotAuthenticated):
        return (
            "A message was ignored, because its sender did not prove that it has this link. "
            "If another device shows an older version of this page, reload it there."
        )
    if isinstance(event, ConnectionFailed) and event.reason is LossReason.INCOMPATIBLE:
        return INCOMPATIBLE
    return ""


def incompatible_notices(before: Status | None, status: Status) -> list[str]:
    """Report each peer whose Raft messages this version does not understand, once."""
    return [
        OLD_COPY if is_keeper(peer) else INCOMPATIBLE
        for peer, message in status.peers.incompatible.items()
        if before is None or before.peers.incompatible.get(peer) != message
    ]


def no_webrtc_notice(status: Status, noun: str) -> str:
    advice = "Open the link in another browser."
    if status.leader == status.node_id:  # It has the data, and needs no other device.
        advice = f"To share this {noun}, save it as a file and open that in another browser."
    return f"This browser cannot connect directly (it has no WebRTC). {advice}"


def keeper_notice(handover: KeeperHandover, status: Status, noun: str, *, is_gone: bool) -> str:
    """Say why a majority of the keepers stores no changes; "" if that is not known."""
    keepers = handover.transport.keepers
    is_closed = status.closed or any(keeper.is_closed for keeper in keepers)  # A banner says that.
    if status.error is not None or is_closed:
        return ""
    if status.peers.old_copies:
        return (
            f"The server has another version of this {noun}, so your changes wait here. "
            "Reload the page to replace it."
        )
    if not status.keepers:
        return ""
    if is_gone:
        return f"The server no longer has this {noun}. This device still has a copy."
    errors = [keeper.error for keeper in keepers if keeper.error]
    return errors[0] if 2 * len(errors) > len(keepers) else ""


def keeper_space_notice(status: Status, noun: str) -> tuple[str, str] | None:
    """Return a warning and its details if the data is near the keepers' size limit."""
    usage = status.quota
    if not (usage.is_keeper_limit and usage.alarm):
        return None
    state = "full" if usage.state_bytes >= usage.quota_bytes * _FULL else "almost full"
    return (
        f"This {noun} is {state}. Delete what you no longer need.",
        (
            f"It takes {_size(usage.state_bytes)}, and the server allows "
            f"{_size(usage.quota_bytes)}. A change that does not fit is not saved, but you can "
            "still delete. The site's owner can allow more."
        ),
    )


def _size(count: int) -> str:
    """Use the decimal units in which operators set the limit."""
    return f"{round(count / 1e6, 1):g} MB" if count >= 10**6 else f"{count / 1e3:.0f} kB"


def unreachable_keeper_notice(handover: KeeperHandover, noun: str) -> str:
    silent = f"The server that stores this {noun} cannot be reached. This page tries again."
    return next((keeper.error for keeper in handover.transport.keepers if keeper.error), silent)


def other_copy_question(noun: str) -> Question:
    lines = (
        f"The server has another version of this {noun}.",
        "To see it, open the link on a device that has never had it.",
        "If you replace it, the changes that only that version has are deleted on the server.",
    )
    return Question(
        "Replace the copy on the server?",
        lines,
        "Replace it",
        "Change nothing",
        is_destructive=True,
    )
