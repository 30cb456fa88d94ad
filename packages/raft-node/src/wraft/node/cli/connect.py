"""`wraft connect` connects a device by codes, for example where there is no internet."""

from __future__ import annotations

import argparse
import sys
import time
from typing import Final

from wraft.node.cli.options import InvalidArgument, add_data_option, data_directory, write_line
from wraft.node.cli.subcommand import subcommand
from wraft.node.client.command_connection import call_member
from wraft.node.errors import ExitCode, RequestFailed
from wraft.node.service.control_socket import LocalConnector
from wraft.node.service.requests import GetStatus, MakeCode, Report, TakeCode, TakenCode
from wraft.transport.common import PeerState

_ANSWER_TIME: Final = 900.0
"""Seconds in which a person carries the answer of this member to the other device."""
_POLL_INTERVAL: Final = 0.2

_OFFER: Final = """\
Open the page on the other device. Choose "Invite", then "No internet? Connect with two codes", and
paste this code there:

{}

The page shows its own code. Copy it, and paste it here:"""
_ANSWER: Final = """
One more step. Paste this code on the other device:

{}
"""


@subcommand("connect", add_data_option)
def run(options: argparse.Namespace) -> ExitCode:
    """Print a code, read that of the other device, and wait until both are connected.

    :raises RequestFailed: they do not find each other
    :raises InvalidArgument: standard input has no code
    """
    member = LocalConnector(data_directory(options))
    write_line(_OFFER.format(call_member(member, MakeCode(), str)))
    taken = _take_code(member)
    if taken.answer is not None:
        write_line(_ANSWER.format(taken.answer))
    _wait_until_connected(member, taken)
    write_line(f"Connected to {taken.peer}.")
    return ExitCode.DONE


def _take_code(member: LocalConnector) -> TakenCode:
    """Read codes until one can be used."""
    for line in sys.stdin:
        if not line.strip():
            continue
        try:
            return call_member(member, TakeCode(line), TakenCode)
        except RequestFailed as error:
            if error.code != ExitCode.FAILED:
                raise
            write_line(f"{error} Paste another one:")
    raise InvalidArgument("standard input had no code that can be used")


def _wait_until_connected(member: LocalConnector, taken: TakenCode) -> None:
    """Wait while there is an attempt: the member gives up by itself."""
    end = time.monotonic() + _ANSWER_TIME
    while time.monotonic() < end:
        link = call_member(member, GetStatus(), Report).links.get(taken.peer)
        if link is None or link.state is PeerState.WAITING:
            break
        if link.state is PeerState.CONNECTED:
            return
        time.sleep(_POLL_INTERVAL)
    raise RequestFailed(
        ExitCode.FAILED,
        "NotConnected",
        "the two do not find each other. Connect both to the same network, and begin again",
    )
