"""Where the cluster key and the ICE servers come from, and which values are refused."""

import argparse
import io
from pathlib import Path

import pytest

from wraft.node.cli.options import InvalidArgument, cluster_key
from wraft.node.cli.run import ice_server, ice_servers
from wraft.transport.webrtc import IceServer

KEY = "0123456789abcdef0123456789abcdef"
LINK = f"https://example.org/todo/#{KEY}/"
OTHER = KEY[::-1]


def test_a_cluster_key_comes_from_an_argument_a_file_standard_input_or_a_variable(
    tmp_path: Path,
) -> None:
    file = tmp_path / "cluster.key"
    file.write_text(f"{LINK}\n")
    variable = {"WRAFT_KEY": LINK}
    assert cluster_key(LINK, None) == KEY
    assert cluster_key(KEY.upper(), None, environment={"WRAFT_KEY": OTHER}) == KEY
    assert cluster_key(None, file) == KEY
    assert cluster_key("-", None, stdin=io.StringIO(f"{LINK}\n{OTHER}\n")) == KEY
    assert cluster_key(None, None, environment=variable) == KEY


@pytest.mark.parametrize(
    "text, file, message",
    [
        (None, None, "no cluster key: give --key-file FILE"),
        (KEY, "cluster.key", "not both"),
        (None, "missing", "cannot be read"),
        ("hello", None, "the cluster key is invalid"),
    ],
)
def test_a_missing_or_invalid_cluster_key_is_refused(
    tmp_path: Path, text: str | None, file: str | None, message: str
) -> None:
    with pytest.raises(InvalidArgument, match=message):
        cluster_key(text, None if file is None else tmp_path / file, environment={})


@pytest.mark.parametrize(
    "text, server",
    [
        ("stun:stun.example.org:3478", IceServer("stun:stun.example.org:3478")),
        (
            "turn:turn.example.org:3478?transport=tcp,me,a,secret",
            IceServer("turn:turn.example.org:3478?transport=tcp", "me", "a,secret"),
        ),
    ],
)
def test_an_ice_server_is_a_url_with_credentials_for_turn(text: str, server: IceServer) -> None:
    assert ice_server(text) == server


@pytest.mark.parametrize(
    "text, message",
    [
        ("stun.example.org", "is not a STUN or TURN server: write"),
        ("https://example.org", "is not a STUN or TURN server"),
        ("turn:", "is not a STUN or TURN server"),
        ("stun://example.org", "is not a STUN or TURN server"),
        ("stun:example.org:99999", "is not a STUN or TURN server"),
        ("turns:turn.example.org,me", "needs credentials: turns:turn.example.org,USERNAME"),
    ],
)
def test_an_invalid_ice_server_is_refused(text: str, message: str) -> None:
    with pytest.raises(argparse.ArgumentTypeError, match=message):
        ice_server(text)


def test_a_file_adds_ice_servers(tmp_path: Path) -> None:
    stun = IceServer("stun:a")
    assert ice_servers([stun], None) == (stun,)
    file = tmp_path / "ice.json"
    with pytest.raises(InvalidArgument, match="No such file"):
        ice_servers([], file)
    file.write_text('[{"urls": ["turn:b", "turns:b"], "username": "u", "credential": "c"}]')
    assert ice_servers([stun], file) == (stun, IceServer(["turn:b", "turns:b"], "u", "c"))
    file.write_text('{"urls": "stun:a"}')
    with pytest.raises(InvalidArgument, match="must contain the `iceServers`"):
        ice_servers([], file)
