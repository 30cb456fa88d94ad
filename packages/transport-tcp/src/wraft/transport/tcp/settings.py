"""All settings of a TCP transport."""

import msgspec

from wraft.transport.common import LinkSettings
from wraft.transport.common.settings import Settings


class ConnectSettings(Settings, frozen=True, kw_only=True):
    """The times of connecting, in seconds, and the limits for those who have proved nothing yet."""

    timeout: float = 10.0
    """From the start of a connection to its first message."""
    first_delay: float = 0.25
    """Before the next attempt to reach an address; doubled for each further one."""
    max_delay: float = 5.0
    patience: float = 3.0
    """A member that is connected to no peer that it needs for this long connects to all."""
    max_pending: int = 256
    """Accepted connections that have not proved yet that they know the cluster key or a token."""
    max_unproved: int = 64 * 2**10
    """Bytes that such a connection may send."""
    max_clients: int = 1024
    """Programs that are connected as clients, not as members."""


class TcpSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The limits and times of a TCP transport.

    :raises TypeError: a part has the wrong type.
    """

    link: LinkSettings = LinkSettings()
    connect: ConnectSettings = ConnectSettings()

    def __post_init__(self) -> None:
        for name, kind in TcpSettings.__annotations__.items():
            value = getattr(self, name)
            if not isinstance(value, kind):
                raise TypeError(f"{name} is {value!r}, but must be a {kind.__name__}")
