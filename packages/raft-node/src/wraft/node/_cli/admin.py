"""`wraft init`, `members`, `transfer`, `snapshot` and `set-time-back`, for a running cluster."""

import time
from math import inf
from typing import Final

import click
from click.core import ParameterSource
from msgspec.structs import asdict

from wraft.cli.options import option
from wraft.node._cli.status import roles
from wraft.node._cli.subcommand import (
    COUNT,
    InvalidArgument,
    Options,
    Subcommand,
    Subcommands,
    find_member,
    request_options,
    write_result,
)
from wraft.node._client.command_connection import call_member
from wraft.node._client.reconnection import Connector
from wraft.node._errors import ExitCode, RequestFailed
from wraft.node._member.requests import (
    ChangeMembers,
    GetStatus,
    Init,
    Keep,
    SetTimeBack,
    TakeSnapshot,
    Transfer,
)
from wraft.node._service.control_socket import LocalConnector

CHANGE_TIMEOUT: Final = 60.0
"""The default `--timeout` of commands that change the cluster, in seconds."""
START_TIMEOUT: Final = 10.0
"""Seconds that a member on this machine gets to start by default, before it counts as crashed."""
_POLL_INTERVAL: Final = 0.1


@click.command(cls=Subcommand, writes=True)
@request_options(CHANGE_TIMEOUT)
@option(
    "--alone",
    "do not wait for the other members, which can join later. If they are unreachable and "
    "already have a cluster, this creates a second one",
)
def init(options: Options, *, alone: bool) -> None:
    """Initialize a cluster of running members.

    Start the members with `wraft run`, then run this command once against any one of them. It waits
    until --target-size members are connected, and fails if any of them already knows of a cluster.
    With a key from `wraft new --kept`, the keepers become the voters immediately. Never put this
    command in a startup script.
    """
    member = find_member(options, takes_token=False)
    is_default = (
        click.get_current_context().get_parameter_source("timeout") is ParameterSource.DEFAULT
    )
    to_start = START_TIMEOUT if is_default and isinstance(member, LocalConnector) else inf
    cluster = _request_init(member, options.timeout, to_start, alone=alone)
    write_result(options, f"Initialized the cluster {cluster}.", cluster=cluster)


def _request_init(member: Connector, seconds: float, to_start: float, *, alone: bool) -> str:
    """Retry while the member is still starting. A request that was sent is never retried."""
    end = time.monotonic() + seconds
    give_up = time.monotonic() + to_start
    while True:
        try:
            return call_member(member, Init(seconds, alone))
        except RequestFailed as error:
            seconds = end - time.monotonic() - _POLL_INTERVAL
            if error.code != ExitCode.NOT_RUNNING or seconds <= 0:
                raise
            if time.monotonic() >= give_up:
                message = (
                    f"{error}. If you have started it, see its log, or wait longer with --timeout"
                )
                raise RequestFailed(error.code, error.error, message) from error
        time.sleep(_POLL_INTERVAL)


members: Final = Subcommands(help="List or change the members.")
_ids_argument: Final = click.argument("ids", metavar="ID...", nargs=-1, required=True)


@members.command("list")
@request_options(CHANGE_TIMEOUT)
def list_members(options: Options) -> None:
    """Show all members."""
    status = call_member(find_member(options), GetStatus()).status
    fields = {"voters": status.voters, "learners": status.learners, "leader": status.leader}
    text = "\n".join(f"{node_id}  {role}" for node_id, role in roles(status).items())
    write_result(options, text, **fields, **asdict(status.configuration))


@members.command(writes=True)
@_ids_argument
@request_options(CHANGE_TIMEOUT)
def add(options: Options, ids: tuple[str, ...]) -> None:
    """Add running members as voters."""
    _change(options, ChangeMembers(options.timeout, add=ids))


@members.command(writes=True)
@_ids_argument
@request_options(CHANGE_TIMEOUT)
def remove(options: Options, ids: tuple[str, ...]) -> None:
    """Remove members permanently. Their ids cannot be reused."""
    _change(options, ChangeMembers(options.timeout, remove=ids))


@members.command(writes=True)
@_ids_argument
@request_options(CHANGE_TIMEOUT)
def demote(options: Options, ids: tuple[str, ...]) -> None:
    """Demote voters to learners. Learners receive the log but do not vote."""
    _change(options, ChangeMembers(options.timeout, demote=ids))


@members.command(writes=True)
@click.argument("old")
@click.argument("new")
@request_options(CHANGE_TIMEOUT)
def replace(options: Options, old: str, new: str) -> None:
    """Replace a voter with another member."""
    _change(options, ChangeMembers(options.timeout, replace={old: new}))


@members.command(writes=True)
@click.argument("size", metavar="N", type=COUNT)
@request_options(CHANGE_TIMEOUT)
def target(options: Options, size: int) -> None:
    """Set the number of voters that the cluster grows to. N is odd, or 0 to use --target-size."""
    if size and size % 2 == 0:
        raise InvalidArgument(f"the target size must be an odd number or 0, not {size}")
    _change(options, ChangeMembers(options.timeout, target_size=size))


@members.command(writes=True)
@option(
    "--replace",
    "delete a keeper's copy, losing its writes, if it belongs to another cluster with this key or "
    "predates a forced recovery. Also required to continue with fewer keepers than before",
)
@request_options(CHANGE_TIMEOUT)
def keep(options: Options, *, replace: bool) -> None:
    """Make this member's keepers the only voters of a kept cluster."""
    voters = call_member(find_member(options), Keep(options.timeout, replace))
    write_result(options, "Done. The keepers vote, and any member can write alone.", voters=voters)


def _change(options: Options, request: ChangeMembers) -> None:
    index = call_member(find_member(options), request)
    text = f"Done. The new membership was committed in entry {index}."
    write_result(options, text, configuration_index=index)


@click.command(cls=Subcommand, writes=True)
@click.argument("to", metavar="[ID]", required=False)
@request_options()
def transfer(options: Options, to: str | None) -> None:
    """Make the voter ID the leader, by default the one with the longest log."""
    leader = call_member(find_member(options), Transfer(options.timeout, to))
    write_result(options, f"{leader} is the leader now.", leader=leader)


@click.command(cls=Subcommand, writes=True)
@option(
    "--accept-replay",
    "continue with a replayed state that differs from the earlier one, which is then lost",
)
@request_options(CHANGE_TIMEOUT)
def snapshot(options: Options, *, accept_replay: bool) -> None:
    """Replace the member's journal with a snapshot."""
    index = call_member(find_member(options), TakeSnapshot(options.timeout, accept_replay))
    text = f"Stored a snapshot of all entries up to {index}."
    write_result(options, text, snapshot_index=index)


@click.command(cls=Subcommand, writes=True)
@request_options()
def set_time_back(options: Options) -> None:
    """Set the cluster's time back to that of the members' clocks.

    Use it if `wraft status` says that `Context.now` is ahead, and the clocks are right. Timers and
    stored times stay as they are, so a deadline that has passed may lie ahead again.
    """
    seconds = call_member(find_member(options), SetTimeBack(options.timeout))
    write_result(options, f"Set the cluster's time back by {seconds:,.0f} s.", seconds=seconds)
