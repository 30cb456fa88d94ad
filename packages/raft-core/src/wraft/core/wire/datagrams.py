"""Messages of programs to programs, which are not replicated (``driver.datagrams``)."""

from typing import Final, final

from msgspec import Struct

from wraft.core.types import NodeId

MAX_DATAGRAM_BYTES: Final = 16 * 1024
"""The size of the data in one datagram."""


class Datagram(Struct, frozen=True, array_like=True, gc=False):
    """One message of a program.

    ``sender`` is the member that sent it; "" if that is the sender of the ``Datagrams``. ``to``
    asks the receiver to pass it on to this member, or with "" to all; None: it is for the receiver.
    """

    data: bytes
    sender: NodeId = ""
    to: NodeId | None = None


@final
class Datagrams(Struct, frozen=True, array_like=True, tag=21):
    """Datagrams that are sent at the same time. The algorithm never sees them."""

    datagrams: tuple[Datagram, ...]
