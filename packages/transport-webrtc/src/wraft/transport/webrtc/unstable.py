"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from typing import TYPE_CHECKING

from wraft.transport.webrtc._signalling.addresses import (
    ADDRESS_DESCRIPTION,
    address_for_room,
    address_with_token,
    is_broker_address,
    is_introducer_address,
    parse_broker_address,
    public_address,
)
from wraft.transport.webrtc._signalling.frames import RETRY_SOON, decode

if TYPE_CHECKING:
    from wraft.transport.webrtc._browser.event_handlers import make_caller
else:
    _LAZY = {"_browser.event_handlers": ["make_caller"]}

    def __getattr__(name: str) -> object:
        """Import lazily, because these modules need a particular platform."""
        for module, names in _LAZY.items():
            if name in names:
                return getattr(
                    __import__(f"wraft.transport.webrtc.{module}", fromlist=[name]), name
                )
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
