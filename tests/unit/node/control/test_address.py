"""The control socket works with a data directory whose path is too long for a socket address."""

import socket
from pathlib import Path

import pytest

from wraft.node.control.address import socket_address


@pytest.mark.parametrize("depth", [0, 8])
def test_a_socket_can_be_bound_and_connected(tmp_path: Path, depth: int) -> None:
    directory = tmp_path.joinpath(*["directory-of-20-char"] * depth)
    directory.mkdir(parents=True, exist_ok=True)
    with socket.socket(socket.AF_UNIX) as server, socket.socket(socket.AF_UNIX) as client:
        with socket_address(directory) as address:
            server.bind(address)
        server.listen()
        assert (directory / "control.sock").is_socket()
        with socket_address(directory) as address:
            client.connect(address)
