"""`wraft force-new-cluster` continues from a backup, or from the survivor of a lost majority."""

from __future__ import annotations

import argparse
import asyncio
import logging
import os
import sys
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from wraft.core.journal.forcing import Survivor, force_new_cluster, survey
from wraft.node.cli.options import (
    InvalidArgument,
    add_data_option,
    add_json_option,
    data_directory,
    write_json,
)
from wraft.node.cli.subcommand import subcommand
from wraft.node.data_directory import DataDirectory, Identity
from wraft.node.errors import DataDirectoryRefused, ExitCode
from wraft.node.service.control_socket import describe_user
from wraft.storage.sqlite import SqliteStorage


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `force-new-cluster`."""
    add_data_option(parser)
    add_json_option(parser)
    add_alone_option(parser)
    parser.add_argument(
        "--yes",
        action="store_true",
        help="do not ask: the other members are lost, and will never start again",
    )


def add_alone_option(parser: argparse.ArgumentParser) -> None:
    """Add `--alone` to a command that forces a new cluster."""
    parser.add_argument(
        "--alone",
        action="store_true",
        help="take writes before other members vote. Until they do, each write is on one disk",
    )


@subcommand("force-new-cluster", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Describe the survivor, ask for confirmation, and make it the only voter."""
    with stopped_member(data_directory(options)) as member:
        node_id = member.identity.node_id
        _describe(asyncio.run(survey(member.storage(), node_id)))
        if not options.yes:
            confirm("force")
        recovery = asyncio.run(
            force_new_cluster(
                member.storage(),
                node_id,
                others_are_gone_for_ever=True,
                await_voters=not options.alone,
                by=f"{describe_user(os.getuid())} with force-new-cluster",
            )
        )
    if options.json:
        write_json(recovery)
    tell(
        f"NEW CLUSTER: member {recovery.node_id} is the only voter of generation "
        f"{recovery.generation}. It has {recovery.last_index} entries. "
        f"{recovery.not_known_committed} of them were not known to be committed, and are now.\n"
        f"Start it with: wraft run --data {member.directory.path} ... Start new members in "
        "new directories."
    )
    if recovery.awaits_voters:
        tell("Writes wait until two more members vote, or until you run `wraft members target 1`.")
    return ExitCode.DONE


class StoppedMember(NamedTuple):
    """A member that does not run, in a directory that this process has locked."""

    directory: DataDirectory
    identity: Identity

    def storage(self) -> SqliteStorage:
        """Return its storage, not loaded yet."""
        identity = self.identity
        return SqliteStorage(
            self.directory.journal, cluster_name=identity.cluster_name, node_id=identity.node_id
        )


@contextmanager
def stopped_member(path: Path) -> Iterator[StoppedMember]:
    """Lock the member's directory for the block.

    :raises DataDirectoryInUse, DataDirectoryRefused: the member runs, or there is none
    """
    # The commands print the warnings themselves, with what to do next.
    logging.getLogger("wraft.core").addHandler(logging.NullHandler())
    with closing(DataDirectory.open(path, create=False)) as directory:
        if directory.identity is None or not directory.journal.exists():
            raise DataDirectoryRefused(f"{directory.path} has no member")
        yield StoppedMember(directory, directory.identity)


def _describe(survivor: Survivor) -> None:
    tell(
        f"Member {survivor.node_id} has {survivor.last_index} entries, the last one from term "
        f"{survivor.last_term}. {survivor.known_committed} of them are known to be committed.\n"
        f"The voters of its cluster were {', '.join(survivor.voters)}.\n"
        f"These members will be removed, and must NEVER start again with their data: "
        f"{', '.join(survivor.gone) or 'none'}.\n"
        "Entries that this member has not received are LOST, also if they were acknowledged. If a "
        "majority of the voters can still be started, start it instead: nothing is lost then.\n"
        "If there are several survivors, use the one whose last entry has the highest term, "
        "and among those the one with most entries. Start all others with empty directories.\n"
        "All locks and leases end. Revisions and fencing tokens jump ahead by this machine's "
        f"clock, which must be right: {time.strftime('%Y-%m-%d %H:%M:%S UTC', time.gmtime())}."
    )


def confirm(word: str) -> None:
    """:raises InvalidArgument: the operator has not typed this word"""
    if not sys.stdin.isatty():
        raise InvalidArgument("nothing was changed: give --yes, or run this command in a terminal")
    tell(f'Type "{word}" to continue:')
    if sys.stdin.readline().strip() != word:
        raise InvalidArgument("nothing was changed")


def tell(text: str) -> None:
    """Write a line to the standard error, at once."""
    sys.stderr.write(f"{text}\n")
    sys.stderr.flush()
