"""The functions that a transport calls to report to its user."""

from collections.abc import Callable
from typing import Generic, TypeVar

EventT_contra = TypeVar("EventT_contra", contravariant=True)


class Callbacks(Generic[EventT_contra]):
    """Calls the functions of the user. They must not raise.

    Any of them may stop the transport. Then none is called any more, whatever the transport was
    doing.

    :param deliver: gets the sender and the payload of each message of a connected peer
    :param peers_changed: gets the connected peers after each change
    :param on_event: gets each event
    :param superseded: called once, when a newer incarnation of the member runs; the transport
        has stopped then
    :param cloned: called when the member's storage turns out to be a clone that may lack what
        another incarnation acknowledged
    """

    def __init__(
        self,
        *,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
        on_event: Callable[[EventT_contra], None],
        superseded: Callable[[], None],
        cloned: Callable[[], None],
    ) -> None:
        self.stopped = False
        self.deliver = deliver
        self.superseded = superseded
        self._peers_changed = peers_changed
        self._on_event = on_event
        self._cloned = cloned

    def emit(self, event: EventT_contra) -> None:
        """Report an event."""
        if not self.stopped:
            self._on_event(event)

    def peers_changed(self, connected: frozenset[str]) -> None:
        """Report the connected peers."""
        if not self.stopped:
            self._peers_changed(connected)

    def cloned(self) -> None:
        """Report that the member's storage is a clone."""
        if not self.stopped:
            self._cloned()
