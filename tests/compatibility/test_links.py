"""What members say on their links, and through the introducer: both sides speak it as before."""

import json
from typing import Any

import msgspec

from tests.compatibility.kept import kept
from tests.unit.transport.webrtc.signalling.recorded_client import RecordedClient, Sent
from wraft.introducer import _frames as frames
from wraft.transport.common import framing, signalling
from wraft.transport.common.cluster_key import room_id
from wraft.transport.common.peer_protocol import Handshake
from wraft.transport.common.signalling import ServerFrame
from wraft.transport.webrtc import SignalIgnored
from wraft.transport.webrtc._signalling.signals import Authenticator, read_body

KEY = "0123456789abcdef" * 2
MEMBER, PEER = "00000000000000aa", "00000000000000bb"


def values(of: msgspec.Struct) -> Any:
    """The values of the fields, as JSON has them."""
    return json.loads(msgspec.json.encode(msgspec.structs.astuple(of)))


def client() -> RecordedClient:
    made = RecordedClient(MEMBER, room_id(KEY))
    made.connect()
    return made


def texts(actions: list[object]) -> list[str]:
    return [action.text for action in actions if isinstance(action, Sent)]


def test_the_frames_of_a_link() -> None:
    file = kept("link-frames.json")
    for form in file["frames"]:
        data = bytes.fromhex(form["hex"])
        frame = framing.decode(data)
        fields = form["fields"]
        assert values(frame)[: len(fields)] == fields  # later versions have added others
        assert not isinstance(frame, framing.Chunk)
        assert framing.encode(frame) == data
    hello = framing.encode(Handshake(MEMBER, PEER, 4194304).hello)
    assert hello.hex() == file["frames"][0]["hex"]


def test_a_message_in_chunks() -> None:
    file = kept("link-frames.json")
    message = bytes.fromhex(file["message"])
    frames_ = [bytes.fromhex(chunk) for chunk in file["chunks"]]
    assert list(framing.split(message, size=200)) == frames_
    assembler = framing.Assembler(len(message))
    pieces = [piece for piece in map(framing.decode, frames_) if isinstance(piece, framing.Chunk)]
    assert [assembler.add(piece) for piece in pieces] == [None, None, message]


def test_signals_are_believed() -> None:
    for text in kept("signals.json"):
        body = read_body(json.loads(text))
        assert msgspec.json.encode(body).decode() == text
        assert Authenticator(PEER, KEY).verify(MEMBER, body)


def test_what_members_say_to_the_introducer() -> None:
    file = kept("introducer.json")
    member, signal = client(), json.loads(kept("signals.json")[0])
    said = texts(member.on_opened())
    member.on_received(0, file["members hear"][0]["text"])
    said += texts(member.record(lambda: member.client.signal(PEER, signal))) + texts(member.leave())
    assert said == file["members say"]
    for text in said:
        assert msgspec.json.encode(frames.decode(text.encode())).decode() == text


def test_what_the_introducer_says() -> None:
    member = client()
    member.on_opened()
    for heard in kept("introducer.json")["members hear"]:
        text = heard["text"]
        frame = msgspec.json.decode(text, type=ServerFrame)
        assert json.loads(frames.encode(frame)) == json.loads(text)
        fields = heard["fields"]  # later versions have added others
        assert values(signalling.decode(text))[: len(fields)] == fields
        assert not any(isinstance(event, SignalIgnored) for event in member.on_received(0, text))
