"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from importlib import import_module
from typing import TYPE_CHECKING

from wraft.transport.webrtc._signalling.addresses import (
    ADDRESS_DESCRIPTION,
    address_for_room,
    address_with_token,
    is_broker_address,
    is_introducer_address,
    parse_broker_address,
)
from wraft.transport.webrtc._signalling.frames import RETRY_SOON, decode

if TYPE_CHECKING:
    from wraft.transport.webrtc._browser.event_handlers import make_caller
else:

    def __getattr__(name: str) -> object:
        """Import `make_caller` lazily, because its module needs a browser."""
        if name != "make_caller":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return import_module("wraft.transport.webrtc._browser.event_handlers").make_caller
