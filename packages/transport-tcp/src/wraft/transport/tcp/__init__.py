"""Encrypted TCP connections between the members of a cluster, for servers.

The members find each other by their addresses and need no introducer.
"""

from typing import TYPE_CHECKING

from wraft.transport.tcp._addresses import parse_address
from wraft.transport.tcp._client_connection import ClientConnection

if TYPE_CHECKING:
    from wraft.transport.tcp._peers import TcpEvent
    from wraft.transport.tcp._transport import TcpTransport
else:

    def __getattr__(name: str) -> object:
        """Import lazily, so that a client does not load the transport of members."""
        if name in __all__:
            from wraft.transport.tcp import _transport  # noqa: PLC0415  see above

            return getattr(_transport, name)
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")

    def __dir__() -> list[str]:
        return [*globals(), *__all__]


__all__ = ["ClientConnection", "TcpEvent", "TcpTransport", "parse_address"]
