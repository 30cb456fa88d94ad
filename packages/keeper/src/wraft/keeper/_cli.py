"""The `wraft keeper` command. It opens the database directly, and works while the keeper runs."""

import sys
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

import click

from wraft.keeper._database import Database, DatabaseError
from wraft.keeper._group_commit import open_database
from wraft.keeper._sqlite import FILE_NAME
from wraft.keeper._stored_copy import COPY_BYTES, Limits, Transaction, choose_part
from wraft.transport.keeper.frames import keeper_id_of


class _Group(click.Group):
    def invoke(self, ctx: click.Context) -> object:
        try:
            return super().invoke(ctx)
        except DatabaseError as error:
            print(f"wraft keeper: cannot use the database: {error}", file=sys.stderr)
            return 1


keeper = _Group(help="List or delete the copies that a keeper stores, even while it is running.")


def _open(location: str) -> Database:
    if "://" not in location and not (Path(location) / FILE_NAME).is_file():
        raise click.UsageError(f"{location} has no {FILE_NAME}: pass the value of --keep")
    return click.get_current_context().with_resource(closing(open_database(location)))


@keeper.command("list")
@click.argument("location", metavar="DIR")
def list_copies(location: str) -> None:
    """List the copies, largest first. DIR is the value of --keep."""
    database = _open(location)
    print(f"{'ID':33} {'STORED':>12} {'COUNTED':>12} {'DAYS UNUSED':>12}")
    for secret, stored, allowance, days in database.execute(
        "SELECT proof, used + incoming, allowance, (SELECT COUNT(*) FROM keeper_days) - day"
        " FROM keeper_copies ORDER BY 2 DESC"
    ):
        print(f"{keeper_id_of(secret)} {stored:12} {COPY_BYTES + 2 * allowance:12} {days:12}")


@keeper.command()
@click.argument("location", metavar="DIR")
@click.argument("ids", metavar="ID...", nargs=-1, required=True)
def delete(location: str, ids: Sequence[str]) -> int:
    """Delete copies permanently. DIR is the value of --keep, and `list` prints the ids."""
    database = _open(location)
    rows = database.execute("SELECT proof, room FROM keeper_copies")
    rooms = {keeper_id_of(secret): room for secret, room in rows}
    if unknown := [room_id for room_id in ids if room_id not in rooms]:
        print(f"wraft keeper: there is no copy {unknown[0]}. Nothing was deleted", file=sys.stderr)
        return 1
    limits = Limits(copy_bytes=0, total_bytes=0, address_copies=0, days=0, room_members=0)
    for keeper_id in ids:
        room = rooms[keeper_id]
        transaction = Transaction(database, limits, (room,), today=0)
        copy = transaction.peek(room)
        if copy is not None and copy.keeper_id == keeper_id:  # Its members may have replaced it.
            transaction.delete(room)
        transaction.commit(choose_part())
        print(f"Deleted {keeper_id}.")
    return 0
