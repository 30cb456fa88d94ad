"""Each integer that a peer, a client or a stranger can send has a lowest and a highest value."""

from collections.abc import Iterator
from typing import Any

import pytest
from msgspec import inspect

from wraft.core._consensus.log import Snapshot
from wraft.core._state_machine.sessions import SessionCommands
from wraft.core._wire.messages import AnyMessage, Header
from wraft.introducer._frames import ClientFrame
from wraft.node._member.requests import AnyRequest
from wraft.node._service.messages import FromClient, FromMember
from wraft.transport.common import framing
from wraft.transport.common.signalling import ServerFrame
from wraft.transport.tcp import _control_frames as control_frames
from wraft.transport.webrtc._mqtt import room
from wraft.transport.webrtc._signalling import signals
from wraft.web._shell.model.presence import Announcement

FOREIGN: dict[str, tuple[Any, ...]] = {
    "members": (AnyMessage, Header, SessionCommands, Snapshot, Announcement),
    "clients": (FromClient, FromMember, AnyRequest),
    "links": (*framing._KINDS, control_frames.PeerIdentity, control_frames.PeerInfo),
    "introducers": (ClientFrame, ServerFrame, room.Message),
    "signals": (signals.Body,),
}


def without_range(node: object, path: str) -> Iterator[str]:
    if isinstance(node, inspect.IntType) and None in (node.ge, node.le):
        yield path
    if isinstance(node, inspect.StructType):
        for field in node.fields:
            yield from without_range(field.type, f"{node.cls.__name__}.{field.name}")
    elif isinstance(node, inspect.Type):
        for name in node.__struct_fields__:
            value = getattr(node, name)
            for part in value if isinstance(value, tuple) else (value,):
                yield from without_range(part, path)


@pytest.mark.parametrize("source", FOREIGN)
def test_each_integer_has_a_range(source: str) -> None:
    types = inspect.multi_type_info(FOREIGN[source])
    assert not {path for kind in types for path in without_range(kind, "")}, "annotate it as Count"
