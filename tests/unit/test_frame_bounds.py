"""Each string and collection that is decoded before authentication has a maximum length."""

import re
from collections.abc import Iterator
from importlib import import_module
from typing import Annotated, Any

import pytest
from msgspec import Meta, Struct, inspect

from tools.harness.repository import ROOT
from wraft.core._keeper import KeeperReply, KeeperRequest
from wraft.core._wire.messages import Header, Removal
from wraft.introducer import _frames as introducer
from wraft.transport.common.signalling import ServerFrame
from wraft.transport.keeper import frames as keeper
from wraft.transport.tcp import _control_frames as tcp
from wraft.transport.webrtc._signalling import signals

UNAUTHENTICATED: tuple[Any, ...] = (
    keeper.MemberFrame,
    keeper.KeeperFrame,
    KeeperRequest,
    KeeperReply,
    Removal,
    Header,
    introducer.ClientFrame,
    introducer._Version,
    ServerFrame,
    signals.Body,
    tcp.TokenHello,
    tcp.TokenAnswer,
)

BOUNDED_BY_THE_FRAME = {
    "Entry.data": "ciphertext, which is only copied or decrypted",
    "InstallSnapshot.data": "likewise",
    "Signal.body": "never decoded by the introducer",
    "RelayedSignal.body": "converted to `signals.Body`; each byte counts towards the rate limit",
    "Join.room": "checked against a pattern after decoding, for a specific error",
    "Join.member": "likewise",
    "Signal.to": "likewise",
}

FRAME_MODULES: dict[str, set[str]] = {
    "wraft.transport.keeper.frames": set(),
    "wraft.transport.common.signalling": set(),
    "wraft.transport.webrtc._signalling.frames": set(),
    "wraft.transport.webrtc._signalling.signals": set(),
    "wraft.transport.tcp._control_frames": {"PeerIdentity", "PeerInfo"},  # decoded after a MAC
    "wraft.introducer._frames": {"Closing"},  # never decoded
}
"""The modules that define those frames, and their other structs."""

OTHER_DECODERS = {
    "wraft.transport.common.decoding": "defines the decoder",
    "wraft.transport.common.framing": "inside TLS, DTLS or AES-GCM with a member",
    "wraft.transport.webrtc._mqtt.room": "inside AES-GCM",
    "wraft.transport.tcp._addresses": "a local file",
    "wraft.keeper._stored_copy": "the keeper's database",
}


def walk(node: object, path: str = "") -> Iterator[tuple[str, inspect.Type]]:
    if isinstance(node, inspect.Type):
        yield path, node
    if isinstance(node, inspect.StructType):
        for field in node.fields:
            yield from walk(field.type, f"{node.cls.__name__}.{field.name}")
    elif isinstance(node, inspect.Type):
        for name in node.__struct_fields__:
            value = getattr(node, name)
            for part in value if isinstance(value, tuple) else (value,):
                yield from walk(part, path)


def is_bounded(node: inspect.Type) -> bool:
    if getattr(node, "max_length", None) is not None:
        return True
    if isinstance(node, inspect.StrType) and re.fullmatch(r"\^.*(\$|\\Z)", node.pattern or ""):
        return bool(import_module("re._parser").parse(node.pattern).getwidth()[1] < 2**16)
    scalars = inspect.IntType | inspect.FloatType | inspect.BoolType | inspect.NoneType
    choices = inspect.LiteralType | inspect.EnumType | inspect.UnionType
    return isinstance(node, scalars | choices | inspect.StructType | inspect.TupleType)


def nodes_of(*kinds: Any) -> list[tuple[str, inspect.Type]]:
    return [found for kind in kinds for found in walk(inspect.type_info(kind))]


def unbounded(*kinds: Any) -> set[str]:
    return {path for path, node in nodes_of(*kinds) if not is_bounded(node)}


def test_each_field_that_a_stranger_can_send_is_bounded() -> None:
    assert unbounded(*UNAUTHENTICATED) == {*BOUNDED_BY_THE_FRAME}, "give it a max_length"


@pytest.mark.parametrize("module", FRAME_MODULES)
def test_each_frame_type_is_covered(module: str) -> None:
    covered = {getattr(node, "cls", None) for _, node in nodes_of(*UNAUTHENTICATED)}
    others = {
        name
        for name, kind in vars(import_module(module)).items()
        if isinstance(kind, type) and issubclass(kind, Struct) and kind.__module__ == module
        if kind not in covered
    }
    assert others == FRAME_MODULES[module], "add it to UNAUTHENTICATED"


def test_each_module_that_decodes_frames_is_covered() -> None:
    decoding = {
        ".".join(path.relative_to(source).with_suffix("").parts)
        for package in ("transport-*", "introducer", "keeper")
        for source in ROOT.glob(f"packages/{package}/src")
        for path in source.rglob("*.py")
        if re.search(r"Decoder\(", path.read_text())
    }
    assert decoding - {*FRAME_MODULES} == {*OTHER_DECODERS}, "add it to FRAME_MODULES"


def test_an_unbounded_field_is_found() -> None:
    class Frame(Struct):
        good: Annotated[str, Meta(pattern="^[a-z]{1,8}$")] | None
        text: Annotated[str, Meta(pattern="^[a-z]+$")]
        items: Annotated[list[bytes], Meta(max_length=1)]
        table: dict[int, int] | None
        anything: Any

    assert unbounded(Frame) == {"Frame.text", "Frame.items", "Frame.table", "Frame.anything"}
