"""docs/reference/webrtc.md says what the code does."""

import hmac
import json
import re
from typing import get_args

import msgspec
import pytest

from tools.harness.repository import ROOT
from wraft.transport.common import LinkSettings, framing
from wraft.transport.webrtc import NegotiationSettings
from wraft.transport.webrtc.mesh import introductions as introduction_frames
from wraft.transport.webrtc.signalling import signals as signal_bodies
from wraft.transport.webrtc.signalling.signals import Authenticator

DOCUMENT = (ROOT / "docs/reference/webrtc.md").read_text()
LINK, NEGOTIATION = LinkSettings(), NegotiationSettings()


def rows(heading: str) -> list[list[str]]:
    """The cells of the table under a heading, without its head."""
    section = DOCUMENT.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    lines = [line for line in section.splitlines() if line.startswith("|")]
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in lines[2:]]


def test_every_kind_of_frame_has_its_row() -> None:
    documented = {name.upper(): int(kind) for kind, name, *_ in rows("Frames")}
    assert documented == {
        name: getattr(framing, name)
        for name in (
            "WHOLE",
            "CHUNK",
            "HELLO",
            "READY",
            "PING",
            "PONG",
            "BYE",
            "SUPERSEDED",
            "YIELDED",
            "EARLIER",
            "INTRODUCTION",
        )
    }


@pytest.mark.parametrize("frame", [framing.Hello, framing.Ping, framing.Chunk, framing.Superseded])
def test_the_fields_of_a_frame_are_named(frame: type[msgspec.Struct]) -> None:
    (row,) = [row for row in rows("Frames") if row[1] == frame.__name__.lower()]
    fields = [field for field in frame.__struct_encode_fields__ if field != "data"]
    assert re.findall(r"`(\w+)`", row[2]) == fields


def test_every_kind_of_introduction_has_its_row_and_fields() -> None:
    documented = {
        row[0].strip("`"): re.findall(r"`(\w+)`", row[1]) for row in rows("Introductions")
    }
    assert documented == {
        frame.__struct_config__.tag: list(frame.__struct_fields__)
        for frame in get_args(introduction_frames.Frame)
    }


def test_every_kind_of_signal_has_its_row_and_fields() -> None:
    documented = {row[0].strip("`"): re.findall(r"`(\w+)`", row[1]) for row in rows("Signals")}
    built = {}
    for body in get_args(signal_bodies.Body):
        fields = [name for name in body.__struct_encode_fields__ if name != "mac"]
        built[body.__struct_config__.tag] = fields
    assert documented == built


def test_the_example_of_a_proof_is_what_we_make_and_believe() -> None:
    example = {name.strip("`"): value.strip("`") for name, value in rows("Proof")}
    body = signal_bodies.read_body(json.loads(example["body"]))
    sender = Authenticator(example["sender"], example["cluster key"])
    receiver = Authenticator(example["receiver"], example["cluster key"])
    signed = sender.sign(example["receiver"], body)
    assert signed.mac == example["mac"]
    assert receiver.verify(example["sender"], signed)


def test_the_example_of_a_proof_can_be_followed_step_by_step() -> None:
    example = {name.strip("`"): value.strip("`") for name, value in rows("Proof")}
    key = hmac.digest(bytes.fromhex(example["cluster key"]), b"raft signals 2", "sha256")
    assert key.hex() == example["key"]
    mac = hmac.digest(key, bytes.fromhex(example["fields"]), "sha256")
    assert mac.hex() == example["mac"]


@pytest.mark.parametrize(
    "sentence",
    [
        f"A frame has at most {framing.MAX_FRAME:,} bytes.",
        f"A message of at most {framing.MAX_WHOLE:,} bytes.",
        f"UTF-8, at most {framing.MAX_BYE} bytes",
        f"`max_message` ({LINK.max_payload:,} here)",
        f"waited {LINK.overtake_after:g} seconds is sent first",
        f"At most {LINK.channel_limit // 1024} KiB of large messages",
        f"when more than {LINK.send_limit // 2**20} MiB waits",
        f"After two pings and {LINK.dead_after:g} seconds without a frame",
        f"An attempt has {NEGOTIATION.connect_timeout:g} seconds.",
        f"follows after {NEGOTIATION.first_delay:g} seconds",
        f"after each failure up to {NEGOTIATION.max_delay:g} seconds",
        f"waits {NEGOTIATION.wanted_delay:g} to {1.5 * NEGOTIATION.wanted_delay:g} seconds more",
        f"lasted {NEGOTIATION.reset_backoff_after:g} seconds",
        f"Ignored for {NEGOTIATION.ignore_wanted_for:g} seconds after an offer",
    ],
)
def test_numbers_are_those_of_the_code(sentence: str) -> None:
    assert sentence in re.sub(r"\s+", " ", DOCUMENT)
