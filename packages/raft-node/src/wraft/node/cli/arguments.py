"""Reads the cluster key and the ICE servers from arguments, files and environment variables."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, TextIO

import msgspec

from wraft.node.errors import NodeError
from wraft.transport.common.cluster_key import InvalidInvitationError, parse_invitation
from wraft.transport.webrtc import IceServer, usable_servers

KEY_VARIABLE: Final = "WRAFT_KEY"
INTRODUCER_VARIABLE: Final = "WRAFT_INTRODUCER"
DATA_VARIABLE: Final = "WRAFT_DATA"


class InvalidArgument(NodeError):
    """An argument is missing or invalid."""


def cluster_key(
    text: str | None,
    file: Path | None,
    *,
    environment: Mapping[str, str] = os.environ,
    stdin: TextIO | None = None,
) -> str:
    """Return the cluster key from an argument, a file, or the environment.

    :param text: the value of `--key`: a link, a key, or "-" for a line of standard input
    :param file: the value of `--key-file`
    :raises InvalidArgument: there is no key, or both arguments are given
    """
    if text is not None and file is not None:
        raise InvalidArgument("give --key or --key-file, not both")
    if file is not None:
        try:
            text = file.read_text()
        except (OSError, UnicodeError) as error:
            raise InvalidArgument(f"--key-file: {file} cannot be read: {error}") from error
    elif text == "-":
        text = (stdin or sys.stdin).readline()
    elif text is None:
        text = environment.get(KEY_VARIABLE)
        if text is None:
            raise InvalidArgument(
                f"no cluster key: give --key-file FILE, or set {KEY_VARIABLE}. `wraft-node "
                "new --out FILE` creates a key for a new cluster"
            )
    try:
        return parse_invitation(text)
    except InvalidInvitationError as error:
        raise InvalidArgument(f"the cluster key is invalid: {error}") from error


def ice_server(text: str) -> IceServer:
    """Convert the argument `URL` or `URL,USERNAME,CREDENTIAL`.

    :raises ArgumentTypeError: the URL is invalid, or a TURN server has no credentials
    """
    url, *credentials = text.split(",", 2)
    if not any(usable_servers([IceServer(url, "", "")])):
        raise argparse.ArgumentTypeError(
            f"{url} is not a STUN or TURN server: write stun:stun.example.org:3478 or "
            "turn:turn.example.org:3478,USERNAME,CREDENTIAL"
        )
    if url.lower().startswith("turn") and len(credentials) != 2:
        raise argparse.ArgumentTypeError(
            f"{url} is a TURN server and needs credentials: {url},USERNAME,CREDENTIAL"
        )
    return IceServer(url, *credentials)


def ice_servers(arguments: Sequence[IceServer], file: Path | None) -> tuple[IceServer, ...]:
    """Return the servers of the arguments, followed by those in a JSON file.

    :raises InvalidArgument: the file does not contain a list of servers
    """
    if file is None:
        return tuple(arguments)
    try:
        in_file = msgspec.json.decode(file.read_bytes(), type=list[IceServer])
    except OSError as error:
        raise InvalidArgument(f"--ice-servers-file: {file}: {error.strerror}") from error
    except msgspec.MsgspecError as error:
        raise InvalidArgument(
            f"--ice-servers-file: {file} must contain the `iceServers` of an RTCPeerConnection, "
            f'like [{{"urls": "stun:stun.example.org:3478"}}]: {error}'
        ) from error
    return (*arguments, *in_file)
