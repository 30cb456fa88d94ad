"""`wraft run`: parses and validates the options, then runs a member."""

from __future__ import annotations

import argparse
import asyncio
import os
import re
from contextlib import suppress
from pathlib import Path

from wraft.cli.open_files import raise_file_limit
from wraft.core import Config
from wraft.node.cli.subcommand import (
    INTRODUCER_VARIABLE,
    KEY_VARIABLE,
    InvalidArgument,
    add_certificates_option,
    add_data_option,
    cluster_keys,
    data_directory,
    subcommand,
)
from wraft.node.data_directory import read_identity
from wraft.node.errors import ExitCode
from wraft.node.member.network import DEFAULT_LISTEN, Network
from wraft.node.member.state_loader import load_state
from wraft.node.process import log
from wraft.node.process.member_process import OPEN_FILES, Settings, run_member
from wraft.transport.common import NAME_DESCRIPTION, is_member_name
from wraft.transport.keeper import is_keeper_address
from wraft.transport.tcp import parse_address
from wraft.transport.webrtc.signalling import is_introducer_address


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `run`."""
    parser.add_argument(
        "--key-file",
        type=Path,
        metavar="FILE",
        help="a file containing the cluster key or an invite link, or two keys during a key "
        f"rotation (default: ${KEY_VARIABLE})",
    )
    parser.add_argument(
        "--state",
        metavar="NAME",
        help="the State to replicate: coordination, todo, another installed State, or module:Class "
        "(default: the one stored in the data directory)",
    )
    add_data_option(parser)
    parser.add_argument(
        "--name",
        type=_name,
        metavar="NAME",
        help="a unique name, which lets the member take its old place in the cluster after losing "
        "its data (default: derived from the host name and the path of the data directory)",
    )
    parser.add_argument(
        "--target-size",
        type=int,
        metavar="N",
        default=Config().target_size,
        help="the number of voters that the cluster grows to automatically; must be odd (default: "
        "%(default)s)",
    )
    parser.add_argument(
        "--quota",
        type=_quota,
        default=0,
        metavar="SIZE",
        help="reject writes that grow the state once it has reached this size, such as 200MiB. Set "
        "it on all members, because the leader's value applies (default: the cluster's current "
        "quota, initially 64MiB)",
    )
    _add_tcp(parser)
    _add_webrtc(parser)
    parser.add_argument_group(
        "keepers",
        "With a key from `wraft new --kept`, keepers vote and store the encrypted log, so a member "
        "can write while all others are offline.",
    ).add_argument(
        "--keeper",
        action="append",
        default=[],
        metavar="URL",
        help="a keeper's address, such as wss://example.org/keeper/v1. Repeat it for each of the "
        "cluster's keepers. Keepers also relay between members that have no other connection, and "
        "use --introducer-token-file. Requires wraft-node[keeper]",
    )
    _add_timeouts(parser)
    _add_monitoring_arguments(parser)


def _add_timeouts(parser: argparse.ArgumentParser) -> None:
    timeouts = parser.add_argument_group("timeouts", "Use the same values on all members.")
    meanings = {
        "election_timeout": "how long a member waits to hear from the leader before it starts an "
        "election. Allow at least ten round trips; there is no need to raise it for slow disks",
        "storage_timeout": "how long a disk write may take, and how far a member may fall behind, "
        "before the member counts as failed. A leader that exceeds it steps down",
    }
    for name, meaning in meanings.items():
        timeouts.add_argument(
            f"--{name.replace('_', '-')}",
            type=_timeout,
            default=getattr(Config(), name),
            metavar="SECONDS",
            help=f"{meaning} (default: %(default)g)",
        )


def _add_monitoring_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--metrics-address",
        type=_metrics_address,
        metavar="HOST:PORT",
        help="serve /metrics (Prometheus), /healthz and /readyz over unauthenticated HTTP at this "
        "address, such as 127.0.0.1:9100",
    )
    parser.add_argument(
        "--log-level",
        choices=("debug", "info", "warning", "error"),
        default="info",
        help="the lowest level that is logged to standard error (default: %(default)s)",
    )
    parser.add_argument(
        "--json", action="store_true", help="log one JSON object per line instead of text"
    )


def _name(text: str) -> str:
    if not is_member_name(text):
        raise argparse.ArgumentTypeError(f"{text!r} is invalid: a name has {NAME_DESCRIPTION}")
    return text


def _timeout(text: str) -> float:
    with suppress(ValueError):
        if 0.001 <= (value := float(text)) <= 60:
            return value
    raise argparse.ArgumentTypeError(f"{text} is invalid: expected 0.001 to 60 seconds")


def _quota(text: str) -> int:
    match = re.fullmatch(r"(\d{1,10}(?:\.\d+)?) ?([KMG])iB", text, re.IGNORECASE | re.ASCII)
    size = int(float(match[1]) * 1024 ** " KMG".index(match[2].upper())) if match else 0
    if not 1024 <= size <= 1024**3:
        raise argparse.ArgumentTypeError(
            f"{text!r} is invalid: expected a size from 1KiB to 1GiB, like 200MiB"
        )
    return size


def _metrics_address(text: str) -> tuple[str, int]:
    try:
        return parse_address(text, listen=True)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


@subcommand("run", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Run a member in this process."""
    log.configure(options.log_level, as_json=options.json)
    directory = data_directory(options)
    state_name = _state_name(options.state, directory)
    settings = Settings(
        state=load_state(state_name),
        state_name=state_name,
        cluster_key="\n".join(cluster_keys(options.key_file)),
        network=read_network(options),
        data_directory=directory,
        name=options.name,
        config=_config(options),
        metrics_address=options.metrics_address,
    )
    raise_file_limit(OPEN_FILES)
    return asyncio.run(run_member(settings))


def _config(options: argparse.Namespace) -> Config:
    return Config(
        target_size=options.target_size,
        heartbeat_interval=options.election_timeout / 10,
        election_timeout=options.election_timeout,
        storage_timeout=options.storage_timeout,
        quota_bytes=options.quota,
    )


def _state_name(name: str | None, directory: Path) -> str:
    if name is not None:
        return name
    identity = read_identity(directory)
    if identity is None:
        raise InvalidArgument(
            "no State specified: pass --state coordination, todo, another installed State, or "
            "module:Class"
        )
    return identity.state


# --- connections to other members -----------------------------------------------------------------


def _add_tcp(parser: argparse.ArgumentParser) -> None:
    tcp = parser.add_argument_group(
        "TCP, between servers", "Encrypted with the cluster key. There is nothing else to set up."
    )
    tcp.add_argument(
        "--listen",
        metavar="HOST:PORT",
        help=f"the address to listen on (default with --join: {DEFAULT_LISTEN}, on all interfaces)",
    )
    tcp.add_argument(
        "--join",
        type=_addresses,
        default=(),
        metavar="HOST:PORT,...",
        help="the addresses of other members. One reachable address is enough to discover the "
        "rest. The list may include this member, so all members can use the same one",
    )
    tcp.add_argument(
        "--advertise",
        type=_addresses,
        default=(),
        metavar="HOST:PORT,...",
        help="the addresses at which other members can reach this one, if it is in a container or "
        "behind NAT",
    )
    add_certificates_option(tcp)


def _add_webrtc(parser: argparse.ArgumentParser) -> None:
    webrtc = parser.add_argument_group("WebRTC, between servers and browsers")
    webrtc.add_argument(
        "--introducer",
        action="append",
        metavar="URL",
        help="the address of an introducer (ws://localhost:8765/v1) or an MQTT broker "
        "(mqtts://broker.example/mqtt). Can be repeated for redundancy (default: "
        f"${INTRODUCER_VARIABLE}, a space-separated list)",
    )
    webrtc.add_argument(
        "--introducer-token-file",
        type=Path,
        metavar="FILE",
        help="a file containing the access token, if the introducer requires one. It is read again "
        "before each connection",
    )


def read_network(options: argparse.Namespace, *, may_be_empty: bool = False) -> Network:
    """Return the network that the options describe.

    :param may_be_empty: accept options that specify no transport
    :raises InvalidArgument: they are incomplete or malformed
    """
    introducers = options.introducer or os.environ.get(INTRODUCER_VARIABLE, "").split()
    for one in introducers:
        if not is_introducer_address(one):
            raise InvalidArgument(
                f"--introducer: {one} is not an address like ws://localhost:8765/v1"
            )
    for one in options.keeper:
        if not is_keeper_address(one):
            raise InvalidArgument(
                f"--keeper: {one} is not an address like wss://example.org/keeper/v1"
            )
    network = Network(
        listen=options.listen,
        join=options.join,
        advertise=options.advertise,
        certificates=options.certificates,
        introducer=tuple(introducers),
        introducer_token_file=options.introducer_token_file,
        keeper=tuple(dict.fromkeys(options.keeper)),
    )
    if not may_be_empty and not (introducers or network.uses_tcp or network.keeper):
        raise InvalidArgument(
            "no way to reach other members: pass --join HOST:PORT,... for TCP, --keeper URL or "
            f"--introducer ws://HOST:PORT/v1, or set {INTRODUCER_VARIABLE}"
        )
    return network


def _addresses(text: str) -> tuple[str, ...]:
    return tuple(part.strip() for part in text.split(",") if part.strip())
