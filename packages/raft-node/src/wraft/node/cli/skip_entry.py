"""`wraft skip-entry` gets a cluster past an entry that no member can apply.

On one member, the survivor, it forces a new cluster without the entry. On each other member, with
`--survivor`, it sets the data aside, unless that has commands which the survivor may lack.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import re
import zlib
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

import msgspec

from wraft.core import MsgpackDecoder, OperationRefused
from wraft.core.journal.forcing import force_new_cluster, has_more_than, log_end, survey
from wraft.node.cli.force_new_cluster import (
    StoppedMember,
    add_alone_option,
    confirm,
    stopped_member,
    tell,
)
from wraft.node.cli.options import add_data_option, data_directory, write_line
from wraft.node.cli.subcommand import subcommand
from wraft.node.data_directory import APPLYING
from wraft.node.errors import ExitCode
from wraft.node.service.control_socket import describe_user

_SHOWN_COMMANDS: Final = 20
_SHOWN_CHARACTERS: Final = 200


class _Survivor(NamedTuple):
    """The member that has skipped the entry, and where its log ended."""

    node_id: str
    term: int
    last_index: int
    checksum: str


def _checksum(member: StoppedMember, entries: Iterable[int], *survivor: object) -> str:
    """Find a wrong `--survivor`: a log that seems too long would let a member give way to it."""
    skipped = (member.identity.cluster_name, sorted(set(entries)), *survivor)
    return f"{zlib.crc32(repr(skipped).encode(errors='replace')):08x}"


def _parse_survivor(text: str) -> _Survivor:
    found = re.fullmatch(r"(.+):(\d{1,20}):(\d{1,20}):([0-9a-f]{8})", text)
    if found is None:
        raise argparse.ArgumentTypeError("copy it from the output of `wraft skip-entry`")
    return _Survivor(found[1], int(found[2]), int(found[3]), found[4])


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `skip-entry`."""
    parser.add_argument(
        "entries",
        nargs="+",
        type=int,
        metavar="ENTRY",
        help="the number that the log, `wraft status` or `wraft doctor` names",
    )
    add_data_option(parser)
    add_alone_option(parser)
    parser.add_argument(
        "--survivor",
        type=_parse_survivor,
        metavar="TOKEN",
        help="the member that has skipped the entry, as it printed: set this member's data aside",
    )
    parser.add_argument("--yes", action="store_true", help="do not ask: all members are stopped")


@subcommand("skip-entry", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Skip the entries on this member, or let it follow the one that has."""
    with stopped_member(data_directory(options)) as member:
        if options.survivor is None:
            _skip(member, options.entries, ask=not options.yes, alone=options.alone)
        else:
            _give_way(member, options.entries, options.survivor)
    return ExitCode.DONE


def _skip(member: StoppedMember, entries: Sequence[int], *, ask: bool, alone: bool) -> None:
    node_id = member.identity.node_id
    found = asyncio.run(survey(member.storage(), node_id, skip=entries))
    term, last_index = asyncio.run(log_end(member.storage(), node_id))
    for index, commands in found.skipped.items():
        if not commands:
            tell(f"Entry {index} has no commands. The timers that were due then will not run.")
            continue
        tell(f"The commands of entry {index} will fail, also if a member has acknowledged them:")
        for command in commands[:_SHOWN_COMMANDS]:
            tell(f"  {_describe(command)}")
        if len(commands) > _SHOWN_COMMANDS:
            tell(f"  and {len(commands) - _SHOWN_COMMANDS} more")
    tell(
        f"All other entries of {node_id} stay, up to {found.last_index}. It becomes the only "
        "voter, and the others join again. ALL members must be stopped."
    )
    if ask:
        confirm("skip")
    asyncio.run(
        force_new_cluster(
            member.storage(),
            node_id,
            others_are_gone_for_ever=True,
            skip=entries,
            await_voters=not alone,
            by=f"{describe_user(os.getuid())} with skip-entry {sorted(entries)}",
        )
    )
    (member.directory.path / APPLYING).unlink(missing_ok=True)
    numbers = " ".join(map(str, found.skipped))
    token = f"{node_id}:{term}:{last_index}:{_checksum(member, entries, node_id, term, last_index)}"
    write_line(
        f"SKIPPED: entry {numbers}. Run this on each other member. It checks that no write is "
        f"lost.\n  wraft skip-entry {numbers} --survivor {token} --data DIRECTORY\n"
        "Then start all members as before."
    )


def _describe(command: bytes) -> str:
    try:
        text = repr(MsgpackDecoder(object).decode(command))
    except msgspec.DecodeError:
        text = repr(command)
    return text if len(text) <= _SHOWN_CHARACTERS else f"{text[:_SHOWN_CHARACTERS]}..."


def _give_way(member: StoppedMember, entries: Sequence[int], survivor: _Survivor) -> None:
    """:raises OperationRefused: an acknowledged write could be lost"""
    node_id = member.identity.node_id
    if survivor.checksum != _checksum(member, entries, *survivor[:-1]):
        raise OperationRefused(
            "nothing was changed: no member of this cluster has printed this --survivor for these "
            "entries. Copy the whole command from the output of `wraft skip-entry`"
        )
    if node_id == survivor.node_id:
        raise OperationRefused(f"{node_id} is the survivor itself: just start it")
    if asyncio.run(has_more_than(member.storage(), node_id, (survivor.term, survivor.last_index))):
        raise OperationRefused(
            f"nothing was changed: {node_id} has commands that {survivor.node_id} may lack. They "
            "may be acknowledged, and would be LOST. "
            "Make this member the survivor: run the command here without --survivor, and the one "
            "that it prints on all others"
        )
    target = member.directory.set_aside(member.identity)
    write_line(
        f"{node_id} has no committed command that {survivor.node_id} lacks. Its data is kept in "
        f"{target}. Start it as before: it joins as a new member."
    )
