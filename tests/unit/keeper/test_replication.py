"""With a synchronous standby, a keeper says nothing that a failover could take back."""

import asyncio
import contextlib
import secrets
import time
from collections.abc import Iterator
from random import Random

import anyio
import psycopg
import pytest
from websockets.exceptions import WebSocketException

from tests.unit.keeper.running import health, keeper
from tests.waiting import eventually, wait_until
from tools.harness.keeper_client import KeeperClient
from tools.harness.postgresql import PROGRAMS, REPLICATION, Postgresql, PostgresqlPair
from wraft.core._wire.messages import (
    AppendReply,
    FetchLog,
    InstallSnapshot,
    RequestVote,
)
from wraft.keeper import _health
from wraft.keeper._group_commit import open_database
from wraft.transport.keeper.frames import SEAL_BYTES, Close, Copy, Delete, Ping, Raft

pytestmark = pytest.mark.real_clock

WAITING = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


@pytest.fixture(scope="module")
def pair() -> Iterator[PostgresqlPair]:
    if PROGRAMS is None:
        pytest.skip("no PostgreSQL: `tools/prepare.sh servers` installs it")
    with PostgresqlPair() as servers:
        yield servers


@pytest.fixture(scope="module")
def database(pair):
    """One for all tests, because each failover copies every database."""
    return pair.new_database()


@pytest.fixture
def location(database, monkeypatch):
    monkeypatch.setattr(_health, "_INTERVAL", 3600)  # A check that waits would block all replies.
    execute(database, "DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    return database


def execute(location, statement):
    with psycopg.connect(location, autocommit=True, target_session_attrs="primary") as connection:
        cursor = connection.execute(statement)
        return cursor.fetchall() if cursor.description else []


def waiting(location):
    return execute(location, f"SELECT pid, query_start {WAITING}")


@contextlib.contextmanager
def without_standby(pair):
    pair.standby.crash()
    try:
        yield
    finally:
        pair.standby.start()


async def assert_waits(location, reply, earlier=()):
    """Assert that a new commit waits for the standby, and that the reply waits for that."""
    await eventually(lambda: reply.done() or set(waiting(location)) - set(earlier))
    assert not reply.done(), reply.result()


async def read(port):
    async with KeeperClient(port, member="reader") as reader:
        await reader.enter()
        return await reader.read()


async def test_a_retry_after_a_restart_of_the_primary_waits_for_the_standby(pair, location):
    async with keeper(location) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        await ann.append(b"first")
        with without_standby(pair):
            await ann.post(ann.next_entries([b"second"]))
            await eventually(lambda: waiting(location))
            pair.primary.crash()
            with pytest.raises(AssertionError, match="reason='unavailable'"):
                await ann.reply(AppendReply)
            pair.primary.start()
            retry = asyncio.create_task(ann.append(b"second"))
            await assert_waits(location, retry)
        await retry
        pair.fail_over()
        assert await read(server.port) == [b"first", b"second"]


async def test_a_cancelled_wait_for_the_standby_is_not_acknowledged(pair, location):
    without_warnings = f"{location}&options=-cclient_min_messages%3Derror"
    async with keeper(without_warnings) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        await ann.append(b"milk")
        with without_standby(pair):
            write = asyncio.create_task(ann.append(b"eggs"))
            cancelled = await eventually(lambda: waiting(location))
            execute(location, f"SELECT pg_cancel_backend(pid) {WAITING}")
            await assert_waits(location, write, cancelled)
        await write


CHUNK = InstallSnapshot(1, 5, 1, 2, b"digest", 0, bytes(1 + SEAL_BYTES))
CHANGES = {
    "entry": lambda client: client.post(client.next_entries([b"second"])),
    "vote": lambda client: client.post(RequestVote(2, 1, 1, pre=False)),
    "chunk": lambda client: client.post(CHUNK),
    "deletion": lambda client: client.send(Delete(client.keeper_id)),
    "new link": lambda client: client.send(Close()),
}


@pytest.mark.parametrize(
    "change, question",
    [
        ("entry", "repeat"),
        ("entry", "fetch"),
        ("entry", "view"),
        ("vote", "repeat"),
        ("chunk", "repeat"),
        ("deletion", "ping"),
        ("new link", "ping"),
    ],
)
async def test_no_reply_rests_on_an_interrupted_commit_of_another_process(
    pair, location, change, question
):
    async def ask():
        if question == "view":
            return await viewer.fetch()
        if question == "ping":
            return await bob.ask(Ping())
        await (bob.post(FetchLog(0, 1000)) if question == "fetch" else CHANGES[change](bob))
        return await bob.expect(Raft)

    async with (
        keeper(location) as one,
        keeper(location) as other,
        KeeperClient(one.port) as ann,
        KeeperClient(other.port, member="bob") as bob,
        KeeperClient(other.port) as viewer,
    ):
        await ann.enter()
        await ann.append(b"first")
        await bob.enter()
        await bob.read()
        with without_standby(pair):
            await CHANGES[change](ann)
            interrupted = await eventually(lambda: waiting(location))
            # The first process stays disconnected, so that only the other one can confirm.
            allow_connections(location, False)
            try:
                execute(postgres(location), f"SELECT pg_terminate_backend(pid) {WAITING}")
                with pytest.raises(AssertionError, match="reason='unavailable'"):
                    await ann.expect(Copy)
            finally:
                allow_connections(location, True)
            await viewer.watch()
            reply = asyncio.create_task(ask())
            await assert_waits(location, reply, interrupted)
        with contextlib.suppress(WebSocketException):  # A vote elsewhere makes members reconnect.
            await reply


def postgres(location):
    return f"{location}&dbname=postgres&options=-csynchronous_commit%3Dlocal"


def allow_connections(location, is_allowed):
    name = psycopg.conninfo.conninfo_to_dict(location)["dbname"]
    execute(postgres(location), f"ALTER DATABASE {name} ALLOW_CONNECTIONS {is_allowed}")


@pytest.mark.parametrize("value", ["off", "local", "remote_write", "on", "remote_apply"])
def test_commits_wait_for_the_disk_of_the_standby_with_any_setting(location, value):
    options = f"{location}&options=-csynchronous_commit%3D{value}"
    with contextlib.closing(open_database(options)) as database:
        assert database.execute("SHOW synchronous_commit") == [("on",)]


async def test_a_reload_of_the_server_does_not_make_commits_local(pair, location):
    def reload(statement, value):
        execute(location, statement)
        execute(location, "SELECT pg_reload_conf()")
        wait_until(lambda: execute(location, "SHOW synchronous_commit") == [(value,)])

    async with keeper(location) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        reload("ALTER SYSTEM SET synchronous_commit = local", "local")
        try:
            with without_standby(pair):
                write = asyncio.create_task(ann.append(b"milk"))
                await assert_waits(location, write)
            await write
        finally:
            reload("ALTER SYSTEM RESET synchronous_commit", "on")


async def test_an_idle_list_does_not_wait_for_the_standby(pair, location):
    async with (
        keeper(location) as server,
        KeeperClient(server.port) as ann,
        KeeperClient(server.port, room=1) as relayed,
    ):
        await ann.enter()
        await ann.append(b"milk")
        await ann.append()
        await relayed.ask(relayed.hello())
        with without_standby(pair):
            await ann.append()
            assert await ann.read() == [b"milk"]
            await relayed.ask(Ping())


async def test_a_keeper_returns_to_the_primary_after_its_restart(pair, location):
    async with keeper(location) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        pair.primary.stop()
        try:
            with pytest.raises(AssertionError, match="reason='unavailable'"):
                await ann.append(b"milk")
        finally:
            pair.primary.start()
        await ann.append(b"milk")


async def test_a_keeper_leaves_a_primary_that_became_read_only(pair, location):
    async with keeper(location) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        old = pair.primary
        try:
            execute(location, "ALTER SYSTEM SET default_transaction_read_only = on")
            execute(location, "SELECT pg_reload_conf()")
            setting = "SHOW default_transaction_read_only"
            await eventually(lambda: execute(location, setting) == [("on",)])
            pair.standby.promote()
            pair.primary, pair.standby = pair.standby, old
            with Postgresql(settings=REPLICATION, primary=pair.primary):
                await ann.append(b"milk")
        finally:
            old.crash()
            old.follow(pair.primary)


async def test_healthz_fails_while_an_idle_keeper_could_not_write(pair, location, monkeypatch):
    async def becomes(status):
        async def has_status():
            return await health(server) == status

        await eventually(has_status, f"status {status}")

    monkeypatch.setattr(_health, "_INTERVAL", 0.05)
    monkeypatch.setattr(_health, "_TIMEOUT", 0.5)
    async with keeper(location) as server:
        await becomes(200)
        with without_standby(pair):
            await becomes(503)
        await becomes(200)
        pair.primary.stop()
        try:
            await becomes(503)
        finally:
            pair.primary.start()
        await becomes(200)


class Leaders:
    """Leaders that repeat a request until it is acknowledged, at any of the processes."""

    def __init__(self, ports, rng):
        self._ports = ports
        self._rng = rng
        self.acknowledged = [0] * 6

    async def progress(self):
        before = [*self.acknowledged]
        await eventually(
            lambda: all(map(int.__gt__, self.acknowledged, before, strict=False)), "progress"
        )

    async def write(self, room):
        keeper_id = None
        while True:
            async with KeeperClient(self._rng.choice(self._ports), room) as ann:
                with contextlib.suppress(WebSocketException), unless_unavailable():
                    await ann.enter()
                    keeper_id = keeper_id or ann.keeper_id
                    assert ann.keeper_id == keeper_id, "the copy was lost"
                    while True:  # The keeper rejects an entry if it has lost the previous one.
                        count = self.acknowledged[room]
                        ann.last = (count, min(count, 1))
                        await ann.append(b"%d" % count)
                        self.acknowledged[room] += 1
                        await asyncio.sleep(0.01)
            await asyncio.sleep(0.05)


@contextlib.contextmanager
def unless_unavailable():
    try:
        yield
    except AssertionError as error:
        if "reason='unavailable'" not in str(error):
            raise


@pytest.mark.nightly
async def test_random_restarts_and_failovers_lose_no_acknowledged_write(pair, request):
    seed = int(request.config.getoption("hypothesis_seed") or secrets.randbits(30))
    print(f"To repeat these faults: --hypothesis-seed {seed}")
    rng, location = Random(seed), pair.new_database()

    def restart(server):
        rng.choice([server.crash, server.stop])()
        server.start()

    def interrupt(how):
        execute(location, f"SELECT pg_{how}_backend(pid) {WAITING}")

    faults = [
        lambda: restart(pair.primary),
        lambda: interrupt("cancel"),
        lambda: interrupt("terminate"),
    ]

    def disturb():
        if rng.random() < 0.7:
            pair.standby.crash()
            wait_until(lambda: waiting(location))
        for fault in rng.choices(faults, k=rng.randint(1, 3)):
            fault()
            time.sleep(rng.uniform(0, 0.5))
        if rng.random() < 0.6:
            pair.fail_over()
        elif pair.standby.is_running:
            restart(pair.standby)
        else:
            pair.standby.start()

    async with keeper(location) as one, keeper(location) as other:
        leaders = Leaders([one.port, other.port], Random(seed))
        try:
            async with asyncio.TaskGroup() as group:
                rooms = range(len(leaders.acknowledged))
                tasks = [group.create_task(leaders.write(room)) for room in rooms]
                for _ in range(15):
                    await leaders.progress()
                    await anyio.to_thread.run_sync(disturb)
                await leaders.progress()
                for task in tasks:
                    task.cancel()
        finally:  # A keeper cannot stop while a commit waits.
            if not pair.standby.is_running:
                pair.standby.start()
        for room, count in enumerate(leaders.acknowledged):
            async with KeeperClient(one.port, room) as reader:
                await reader.enter()
                assert (await reader.read())[:count] == [b"%d" % number for number in range(count)]
