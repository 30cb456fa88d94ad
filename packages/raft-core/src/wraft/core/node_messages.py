"""The part of ``Node`` for messages that are not replicated."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Any

from wraft.core.checks import check_node_id, check_type
from wraft.core.driver.driver import Driver
from wraft.core.errors import InvalidConfig, MessageTooLarge, Stopped
from wraft.core.observability.notifications import Notifications
from wraft.core.types import NodeId
from wraft.core.wire.datagrams import MAX_DATAGRAM_BYTES


class MessageCalls(ABC):
    """Methods that ``Node`` inherits."""

    node_id: NodeId
    _notifications: Notifications[Any, Any]

    @abstractmethod
    def _started(self) -> Driver:
        """See ``RequestCalls``."""

    def send_message(self, data: bytes, to: NodeId | None = None) -> None:
        """Send data to the other members now, for example where the user's cursor is.

        Nothing is stored or repeated: a message arrives once or never, and messages can overtake
        each other. Voters and learners get it if they are connected to this member or to the
        leader. It needs no majority.

        A member sends something at most 400 times a second, and 256 KiB, counted for each receiver.
        Above that messages wait, and leave together. If more than 256 of them or 64 KiB wait, the
        oldest are lost.

        :param data: at most 16 KiB
        :param to: the id of another member; None: all others
        :raises MessageTooLarge: nothing was sent
        :raises InvalidConfig: ``data`` is not bytes, or ``to`` is not the id of another member
        :raises Stopped: this member does not run
        """
        check_type("data", data, bytes, "bytes")
        if to is not None:
            check_node_id(to, "to")
        if to == self.node_id:
            raise InvalidConfig(f"to is {to!r}, but must be another member")
        if len(data) > MAX_DATAGRAM_BYTES:
            raise MessageTooLarge(len(data), MAX_DATAGRAM_BYTES)
        driver = self._started()
        if driver.problem is not None:
            raise Stopped(f"this member sends no messages: {driver.problem}")
        driver.send_datagram(data, to or "")

    def observe_messages(self, callback: Callable[[NodeId, bytes], None]) -> Callable[[], None]:
        """Call ``callback(sender, data)`` with each message that another member sends to this one.

        What it raises is logged. Returns a function that removes the callback.
        """
        return self._notifications.observe_messages(callback)
