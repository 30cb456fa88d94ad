"""docs/reference/webrtc.md says what the code does."""

import hmac
import json

from tools.harness.repository import ROOT
from wraft.transport.webrtc._signalling import signals as signal_bodies
from wraft.transport.webrtc._signalling.signals import Authenticator

DOCUMENT = (ROOT / "docs/reference/webrtc.md").read_text()


def rows(heading: str) -> list[list[str]]:
    """The cells of the table under a heading, without its head."""
    section = DOCUMENT.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    lines = [line for line in section.splitlines() if line.startswith("|")]
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in lines[2:]]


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
