"""A keeper's database in PostgreSQL. Any number of processes can share it.

A transaction locks its rooms before reading them, so two processes that serve the same room act as
one keeper. It uses advisory locks, because a row lock would cause a write on every heartbeat.
"""

import contextlib
import math
from collections.abc import Collection, Iterable, Sequence
from typing import Any, Final

import psycopg
from psycopg.conninfo import conninfo_to_dict

from wraft.keeper._database import DatabaseError, prepare_tables

_DEFAULTS: Final = {"connect_timeout": 5, "tcp_user_timeout": 15_000, "keepalives_idle": 10}
_SETTINGS: Final = (
    "SET lock_timeout = '5s';"
    # A process that freezes must not keep its locks.
    "SET idle_in_transaction_session_timeout = '10s';"
    # The other values wait for standby servers, too.
    "SELECT set_config('synchronous_commit', 'on', false)"
    " WHERE current_setting('synchronous_commit') = 'off'"
)
_TABLES_LOCK: Final = b"keeper tables"


class PostgresqlDatabase:
    """See `Database`. After a failure it connects again for the next transaction."""

    def __init__(self, url: str) -> None:
        if url.partition("?")[0].count("@") > 1:  # Errors would show part of it as the host.
            raise DatabaseError("write an @ in the user name or the password as %40")
        try:
            self._parameters: dict[str, Any] = _DEFAULTS | conninfo_to_dict(url)
        except psycopg.Error:  # its text can contain the password
            raise DatabaseError("the URL must look like postgresql://user@host/database") from None
        self._connect()
        try:
            self.begin((_TABLES_LOCK,))
            ((table,),) = self.execute("SELECT to_regclass('keeper_version')")
            prepare_tables(self, exist=table is not None, bytes_type="BYTEA", clustered="")
            self.commit()
        except DatabaseError:
            self.close()
            raise

    def _connect(self) -> None:
        try:
            self._connection = psycopg.connect(autocommit=True, **self._parameters)
            self._connection.execute(_SETTINGS)
        except psycopg.Error as error:
            self.close()
            raise _translate(error) from error

    def begin(self, rooms: Collection[bytes]) -> None:
        # All take their locks in the same order, so there is no deadlock. Each later statement
        # sees what was committed until then, but only with this isolation level.
        keys = sorted({int.from_bytes(room[:8], signed=True) for room in rooms})
        locks = "".join(f"; SELECT pg_advisory_xact_lock('{key}'::bigint)" for key in keys)
        statement = f"BEGIN ISOLATION LEVEL READ COMMITTED{locks}"
        try:
            self._connection.execute(statement, prepare=False)
        except psycopg.Error as error:
            if not self._connection.closed:
                raise _translate(error) from error
            self._connect()  # The server may have restarted since the last transaction.
            self.execute(statement)

    def execute(self, statement: str, values: Sequence[object] = ()) -> list[tuple[Any, ...]]:
        try:
            cursor = self._connection.execute(
                statement.replace("?", "%s"), values or None, binary=bool(values)
            )
            return [] if cursor.rownumber is None else cursor.fetchall()
        except psycopg.Error as error:
            raise _translate(error) from error

    def execute_many(self, statement: str, rows: Iterable[Sequence[object]]) -> None:
        try:
            self._connection.cursor().executemany(statement.replace("?", "%s"), rows)
        except psycopg.Error as error:
            raise _translate(error) from error

    def commit(self) -> None:
        self.execute("COMMIT")

    def rollback(self) -> None:
        with contextlib.suppress(psycopg.Error):  # the next `begin` connects again
            self._connection.rollback()

    def capacity(self) -> float:
        return math.inf

    def close(self) -> None:
        if hasattr(self, "_connection"):
            self._connection.close()


def _translate(error: psycopg.Error) -> DatabaseError:
    is_full = isinstance(error, psycopg.errors.DiskFull)
    return DatabaseError(" ".join(str(error).split()), is_full=is_full)
