"""`wraft run`: parses and validates the options, then runs a member."""

import asyncio
import os
import re
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

from wraft.cli.open_files import raise_file_limit
from wraft.cli.options import log_level_option, option
from wraft.core import Config
from wraft.node._cli.subcommand import (
    INTRODUCER_VARIABLE,
    KEY_VARIABLE,
    InvalidArgument,
    Options,
    Subcommand,
    cluster_keys,
    data_directory,
    data_option,
    member_name,
)
from wraft.node._data_directory import read_identity
from wraft.node._errors import ExitCode
from wraft.node._member.network import DEFAULT_LISTEN, Network
from wraft.node._member.state_loader import load_state
from wraft.node._process import log
from wraft.node._process.member_process import OPEN_FILES, Settings, run_member
from wraft.node._service.time_limit import keep_signal
from wraft.transport.common.introducer_addresses import is_introducer_address
from wraft.transport.keeper import is_keeper_address
from wraft.transport.tcp import parse_address


def _timeout(text: str) -> float:
    with suppress(ValueError):
        if 0.001 <= (value := float(text)) <= 60:
            return value
    raise ValueError(f"{text} is invalid: expected 0.001 to 60 seconds")


def _quota(text: str) -> int:
    match = re.fullmatch(r"(\d{1,10}(?:\.\d+)?) ?([KMG])iB", text, re.IGNORECASE | re.ASCII)
    size = int(float(match[1]) * 1024 ** " KMG".index(match[2].upper())) if match else 0
    if not 1024 <= size <= 1024**3:
        raise ValueError(f"{text!r} is invalid: expected a size from 1KiB to 1GiB, like 200MiB")
    return size


def _addresses(text: str) -> tuple[str, ...]:
    return tuple(part.strip() for part in text.split(",") if part.strip())


@click.command(cls=Subcommand)
@option(
    "--key-file FILE",
    "a file containing the cluster key or an invite link, or two keys during a key "
    f"rotation (default: ${KEY_VARIABLE})",
    type=Path,
)
@option(
    "--state NAME",
    "the State to replicate: the name of an installed State, or module:Class "
    "(default: the one stored in the data directory)",
)
@data_option
@option(
    "--name NAME",
    "a unique name, which lets the member take its old place in the cluster after losing "
    "its data (default: derived from the host name and the path of the data directory)",
    type=member_name,
)
@option(
    "--draft",
    "run a draft, whose State can be edited without releases. A draft and a real cluster refuse "
    "each other's members and data, except that this converts the data of a sole member",
)
@option("--target-size N", "the odd number of voters to grow to", default=Config().target_size)
@option(
    "--quota SIZE",
    "reject writes that grow the state once it has reached this size, such as 200MiB. Set "
    "it on all members, because the leader's value applies (default: the cluster's current "
    "quota, initially 64MiB)",
    type=_quota,
)
@option(
    "--listen HOST:PORT",
    f"where to listen for TCP (default with --join: {DEFAULT_LISTEN})",
    type=lambda text: str(parse_address(text, listen=True)),
)
@option(
    "--join HOST:PORT,...",
    "the addresses of other members. One reachable address is enough to discover the "
    "rest. The list may include this member, so all members can use the same one",
    type=_addresses,
)
@option(
    "--advertise HOST:PORT,...",
    "the addresses at which others can reach this member, if it is in a container or behind NAT",
    type=_addresses,
)
@option(
    "--introducer URL",
    "the address of an introducer (ws://localhost:8765/v1) or an MQTT broker "
    "(mqtts://broker.example/mqtt). Can be repeated for redundancy (default: "
    f"${INTRODUCER_VARIABLE}, a space-separated list)",
    multiple=True,
)
@option(
    "--introducer-token-file FILE",
    "a file with the access token, if the introducer requires one; read before each connection",
    type=Path,
)
@option(
    "--keeper URL",
    "a keeper's address, such as wss://example.org/keeper/v1. Repeat it for each of the "
    "cluster's keepers. Keepers also relay between members that have no other connection, and "
    "use --introducer-token-file. Requires the keeper extra",
    multiple=True,
)
@option(
    "--election-timeout SECONDS",
    "how long a member waits to hear from the leader before it starts an "
    "election. Allow at least ten round trips; there is no need to raise it for slow disks",
    type=_timeout,
    default=Config().election_timeout,
)
@option(
    "--storage-timeout SECONDS",
    "how long a disk write may take, and how far a member may fall behind, "
    "before the member counts as failed. A leader that exceeds it steps down",
    type=_timeout,
    default=Config().storage_timeout,
)
@option(
    "--metrics-address HOST:PORT",
    "serve /metrics (Prometheus), /healthz and /readyz over unauthenticated HTTP at this "
    "address, such as 127.0.0.1:9100",
    type=lambda text: parse_address(text, listen=True),
)
@log_level_option
@option("--json", "log one JSON object per line instead of text")
def run(options: Options, **given: Any) -> ExitCode:
    """Run a member until SIGTERM or Ctrl-C. Use the same timeouts on all members.

    Servers connect over TCP (--join), encrypted with the cluster key, and reach browsers over
    WebRTC (--introducer). With a key from `wraft new --kept`, keepers (--keeper) vote and store the
    encrypted log, so a member can write while all others are offline.
    """
    log.configure(given["log_level"], as_json=options.json)
    directory = data_directory(options)
    state_name = _state_name(given["state"], directory)
    settings = Settings(
        state=load_state(state_name),
        state_name=state_name,
        cluster_key="\n".join(cluster_keys(options.key_file)),
        network=_read_network(given),
        data_directory=directory,
        name=given["name"],
        draft=given["draft"],
        config=Config(
            target_size=given["target_size"],
            heartbeat_interval=given["election_timeout"] / 10,
            election_timeout=given["election_timeout"],
            thrifty_delay=0.005,  # No longer than followers wait to learn of a commit anyway.
            storage_timeout=given["storage_timeout"],
            quota_bytes=given["quota"] or 0,
        ),
        metrics_address=given["metrics_address"],
    )
    raise_file_limit(OPEN_FILES)
    with keep_signal(), asyncio.Runner(loop_factory=_new_event_loop) as runner:
        return runner.run(run_member(settings))


def _new_event_loop() -> asyncio.AbstractEventLoop:
    if sys.platform == "win32":
        return asyncio.new_event_loop()
    from wraft.node._process.event_loop import EventLoop  # noqa: PLC0415 - not on Windows

    return EventLoop()


def _state_name(name: str | None, directory: Path) -> str:
    if name is not None:
        return name
    identity = read_identity(directory)
    if identity is None:
        raise InvalidArgument(
            "no State specified: pass --state with the name of an installed State, or module:Class"
        )
    return identity.state


def check_urls(introducers: Iterable[str], keepers: Iterable[str]) -> None:
    """Check the addresses of introducers and keepers.

    :raises InvalidArgument: a value of `--introducer` or `--keeper` is malformed
    """
    for introducer in introducers:
        if not is_introducer_address(introducer):
            raise InvalidArgument(
                f"--introducer: {introducer} is not an address like ws://localhost:8765/v1"
            )
    for keeper in keepers:
        if not is_keeper_address(keeper):
            raise InvalidArgument(
                f"--keeper: {keeper} is not an address like wss://example.org/keeper/v1"
            )


def _read_network(given: Mapping[str, Any]) -> Network:
    """Read the network options.

    :raises InvalidArgument: the network options are incomplete or malformed
    """
    introducers = given["introducer"] or os.environ.get(INTRODUCER_VARIABLE, "").split()
    check_urls(introducers, given["keeper"])
    network = Network(
        listen=given["listen"],
        join=given["join"] or (),
        advertise=given["advertise"] or (),
        introducer=tuple(introducers),
        introducer_token_file=given["introducer_token_file"],
        keeper=tuple(dict.fromkeys(given["keeper"])),
    )
    if not (introducers or network.uses_tcp or network.keeper):
        raise InvalidArgument(
            "no way to reach other members: pass --join HOST:PORT,... for TCP, --keeper URL or "
            f"--introducer ws://HOST:PORT/v1, or set {INTRODUCER_VARIABLE}"
        )
    return network
