"""Run cluster members in ordinary Python processes, without a browser.

Use `Client` or `Member` in programs, and `wraft.node.testing.LocalCluster` in tests.
"""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from wraft.node._client.client import BlockingClient, Client
    from wraft.node._errors import (
        ClientRejected,
        DataDirectoryInUse,
        DataDirectoryRefused,
        NodeError,
        NotConnected,
        PermissionDenied,
        UnknownState,
    )
    from wraft.node._member.member import Member
    from wraft.node._monitoring import Metrics
    from wraft.node._service.rights import ALL_RIGHTS, Rights
    from wraft.node._service.tokens import TokenInfo, Tokens
else:

    def __getattr__(name: str) -> object:
        """Import on first use: every pytest run loads this module, and a client needs no member."""
        if name in __all__:
            for module in (
                "._errors",
                "._service.rights",
                "._client.client",
                "._member.member",
                "._monitoring",
                "._service.tokens",
            ):
                if found := getattr(import_module(module, __name__), name, None):
                    return found
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")

    def __dir__() -> list[str]:
        return [*globals(), *__all__]


__version__ = "0.1.0"

__all__ = [
    "ALL_RIGHTS",
    "BlockingClient",
    "Client",
    "ClientRejected",
    "DataDirectoryInUse",
    "DataDirectoryRefused",
    "Member",
    "Metrics",
    "NodeError",
    "NotConnected",
    "PermissionDenied",
    "Rights",
    "TokenInfo",
    "Tokens",
    "UnknownState",
]
