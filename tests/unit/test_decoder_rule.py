"""`make verify` refuses a decoder that bypasses the limit of depth."""

import subprocess
import sys

from tools.harness.repository import ROOT

BYPASSES = """
import json
import msgspec
from msgspec import msgpack
from msgspec.json import decode

msgspec.json.Decoder(int)
msgspec.msgpack.Decoder(int)
msgpack.decode(b"")
json.loads("")
"""


def test_ruff_finds_each_plain_decoder() -> None:
    name = "packages/transport-webrtc/src/wraft/transport/webrtc/new.py"
    command = [sys.executable, "-m", "ruff", "check", "--stdin-filename", name]
    result = subprocess.run(
        command, input=BYPASSES, cwd=ROOT, capture_output=True, text=True, check=False
    )
    assert result.stdout.count("which limits the depth") == 5
