"""`wraft run` runs a member: its arguments and their checks."""

from __future__ import annotations

import argparse
import asyncio
from pathlib import Path

from wraft.core import Config
from wraft.core.checks import check_bootstrap
from wraft.node.cli import network
from wraft.node.cli.arguments import KEY_VARIABLE, InvalidArgument, cluster_key
from wraft.node.cli.options import add_data_option, data_directory
from wraft.node.exit_codes import ExitCode
from wraft.node.member.data_directory import read_identity
from wraft.node.member.state_loader import load_state
from wraft.node.process import logging_setup
from wraft.node.process.member_process import Settings, run_member
from wraft.node.process.open_files import raise_file_limit
from wraft.transport.common import NAME_DESCRIPTION, is_member_name


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `run`."""
    parser.add_argument(
        "--key",
        metavar="LINK",
        help="any member's link, or the cluster key; - reads it from standard input. Other users "
        f"of this machine can see arguments: prefer --key-file or {KEY_VARIABLE}",
    )
    parser.add_argument("--key-file", type=Path, metavar="FILE", help="a file with the link or key")
    parser.add_argument(
        "--state",
        metavar="NAME",
        help="what to replicate: coordination, todo, another installed State, or module:Class "
        "(default: the one stored in the data directory)",
    )
    add_data_option(parser)
    parser.add_argument(
        "--name",
        type=_name,
        metavar="NAME",
        help="the member's name, with which it returns to its place after its data was lost. It "
        "must differ from that of all others (default: made from the host's name and the path of "
        "the data directory)",
    )
    _add_bootstrap_arguments(parser)
    parser.add_argument(
        "--target-size",
        type=int,
        metavar="N",
        help="voters that the cluster grows to by itself, an odd number (default: that of "
        f"--bootstrap-expect, or {Config().target_size})",
    )
    parser.add_argument(
        "--manual-upgrade",
        action="store_true",
        help="use a new version of the state only after `wraft upgrade`, not as soon as all "
        "members support it. Give this to all members",
    )
    network.add_arguments(parser)
    _add_monitoring_arguments(parser)


def _add_bootstrap_arguments(parser: argparse.ArgumentParser) -> None:
    bootstrap = parser.add_mutually_exclusive_group()
    bootstrap.add_argument(
        "--bootstrap-expect",
        type=int,
        metavar="N",
        help="start a new cluster together, as soon as N servers are running, an odd number. Give "
        "the same command to all N of them. It has no effect on a member of a cluster",
    )
    bootstrap.add_argument(
        "--bootstrap",
        action="store_true",
        help="start a new cluster at once. Give this to exactly one member: the others wait until "
        "they are added. It has no effect on an existing member",
    )


def _add_monitoring_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--metrics-port",
        type=_port,
        metavar="PORT",
        help="serve metrics for Prometheus at http://HOST:PORT/metrics; 0 chooses a free port",
    )
    parser.add_argument(
        "--metrics-host", default="127.0.0.1", metavar="HOST", help="(default: %(default)s)"
    )
    parser.add_argument(
        "--log-level",
        choices=("debug", "info", "warning", "error"),
        default="info",
        help="the lowest level that is logged to standard error (default: %(default)s)",
    )
    parser.add_argument(
        "--log-format",
        choices=("text", "json"),
        default="text",
        help="text, or one JSON object for each line (default: %(default)s)",
    )


def _name(text: str) -> str:
    if not is_member_name(text):
        raise argparse.ArgumentTypeError(f"{text!r} is invalid: a name has {NAME_DESCRIPTION}")
    return text


def _port(text: str) -> int:
    value = int(text)
    if not 0 <= value <= 65535:
        raise argparse.ArgumentTypeError(f"{text} is invalid: the port must be 0 to 65535")
    return value


def run(options: argparse.Namespace) -> ExitCode:
    """Run a member in this process."""
    logging_setup.configure(options.log_level, options.log_format)
    directory = data_directory(options)
    state_name = _state_name(options.state, directory)
    settings = Settings(
        state=load_state(state_name),
        state_name=state_name,
        cluster_key=cluster_key(options.key, options.key_file),
        network=network.read_network(options),
        data_directory=directory,
        name=options.name,
        bootstrap=options.bootstrap,
        bootstrap_expect=options.bootstrap_expect,
        config=_config(options),
        metrics_host=options.metrics_host,
        metrics_port=options.metrics_port,
    )
    raise_file_limit()
    return asyncio.run(run_member(settings))


def _config(options: argparse.Namespace) -> Config:
    target_size = options.target_size
    if target_size is None:
        # Otherwise an error would name the target size, which the user has not given.
        check_bootstrap(options.bootstrap, options.bootstrap_expect)
        target_size = options.bootstrap_expect or Config().target_size
    return Config(target_size=target_size, manual_upgrade=options.manual_upgrade)


def _state_name(name: str | None, directory: Path) -> str:
    if name is not None:
        return name
    identity = read_identity(directory)
    if identity is None:
        raise InvalidArgument(
            "no state: give --state coordination, todo, another installed State, or module:Class"
        )
    return identity.state
