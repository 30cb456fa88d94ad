"""Signalling: how members that are not connected yet reach each other through the introducer.

It depends on no other subpackage, and its socket and clock are injected.
"""

from wraft.transport.webrtc.signalling.addresses import (
    ADDRESS_DESCRIPTION,
    address_for_room,
    address_with_token,
    is_broker_address,
    is_introducer_address,
    parse_broker_address,
    public_address,
)
from wraft.transport.webrtc.signalling.frames import RETRY_SOON, decode

__all__ = [
    "ADDRESS_DESCRIPTION",
    "RETRY_SOON",
    "address_for_room",
    "address_with_token",
    "decode",
    "is_broker_address",
    "is_introducer_address",
    "parse_broker_address",
    "public_address",
]
