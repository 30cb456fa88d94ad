"""`NativeTransport` without any other member."""

import subprocess
import sys
from typing import Any

import pytest

from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc.native import NativeTransport

URL, KEY = "ws://127.0.0.1:9/v1", "0" * 32


@pytest.mark.parametrize(
    "url,key,error",
    [
        ("http://127.0.0.1/v1", KEY, "introducers has 'http.*', not a URL that starts with wss:"),
        ("", KEY, "introducers has ''"),
        (URL, "G" * 32, "32 lower-case hexadecimal digits"),
    ],
)
def test_a_malformed_argument_is_rejected(url: str, key: str, error: str) -> None:
    with pytest.raises(ValueError, match=error):
        NativeTransport(url, key)


async def test_before_start_and_after_stop_it_sends_nothing() -> None:
    transport = NativeTransport(URL, KEY)
    assert not transport.send("1" * 16, b"x")
    assert transport.stats() == {}
    assert (transport.introducer_state, transport.error) == ("connecting", None)
    transport.leave()
    await transport.stop()
    assert not transport.send("1" * 16, b"x")


@pytest.mark.parametrize(
    "option,error",
    [
        ({"ice_servers": ["stun:a"]}, "ice_servers has 'stun:a', but must have IceServer objects"),
        ({"ice_servers": [IceServer("a")]}, "ice_servers has .'a'., but must have URLs like stun:"),
        ({"ice_servers": [IceServer([])]}, "ice_servers has .., but must have URLs"),
        ({"on_event": "print"}, "on_event is 'print', but must be a function"),
        ({"settings": {}}, "settings is {}, but must be a ConnectionSettings"),
    ],
)
def test_a_wrong_option_is_rejected(option: dict[str, Any], error: str) -> None:
    with pytest.raises((TypeError, ValueError), match=error):
        NativeTransport(URL, KEY, **option)


@pytest.mark.parametrize("missing", ["aiortc", "websockets"])
def test_without_the_extra_the_error_says_what_to_install(missing: str) -> None:
    module = "wraft.transport.webrtc.native"
    code = f"import sys; sys.modules[{missing!r}] = None; import {module}"
    result = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, check=False
    )
    assert f"WebRTC needs {missing}." in result.stderr
    assert 'pip install "./packages/transport-webrtc[native]"' in result.stderr
