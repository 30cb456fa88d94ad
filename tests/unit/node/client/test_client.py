"""A program that is not a member uses a cluster as a member does."""

from __future__ import annotations

import asyncio
from random import Random
from typing import Any
from unittest.mock import Mock

import pytest

from tests.keyvalue import KeyValue
from tests.unit.node.client.members import KEY, cluster
from tests.unit.node.client.memory_links import MemoryConnector
from tests.unit.node.store import Store
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft.core import CommandFailed, NoLeader, Overloaded, Stopped, TooLarge
from wraft.core._state_machine.sessions import MAX_CLIENTS
from wraft.core.errors import InvalidConfig, StateFailed
from wraft.core.memory import MemoryStorage
from wraft.node import ALL_RIGHTS, Client, ClientRejected, Member, NotConnected
from wraft.node._client.client import connector
from wraft.node._client.command_connection import CommandConnection
from wraft.node._errors import ExitCode, RequestFailed
from wraft.node._member.requests import GetStatus, Transfer
from wraft.node._service import budget, client_server
from wraft.transport.common.client_token import new_token

pytestmark = pytest.mark.real_clock


async def test_a_client_has_the_calls_of_a_member() -> None:
    async with cluster() as members, members.client() as client:
        node = members.members[0].node
        await client.propose(Store.put("colour", "red"))
        assert await node.read(Store.get("colour")) == "red"
        colours = client.watch(Store.get("colour"))
        assert await anext(colours) == "red"
        await node.propose(Store.put("colour", "blue"))
        assert await anext(colours) == "blue"
        with pytest.raises(CommandFailed, match="invalid literal"):
            await client.propose(Store.add("colour"))


async def test_many_writes_of_one_call_keep_their_order_and_fail_one_by_one() -> None:
    async with cluster() as members:
        node = members.members[0].node
        *sums, _, failure, _ = await node.propose_many(
            [*[Store.add("n")] * 3000, Store.put("n", "x"), Store.add("n"), Store.put("n", "last")]
        )
        assert isinstance(failure, CommandFailed)
        assert sums == list(range(1, 3001))
        assert await node.read(Store.get("n")) == "last"
        assert await node.propose_many([]) == []


async def test_256_concurrent_writes_are_applied_once_each() -> None:
    async with cluster() as members, members.client() as client:
        sums = await asyncio.gather(*(client.propose(Store.add("n")) for _ in range(256)))
        assert sorted(sums) == list(range(1, 257))
        # They share entries of the log.
        assert members.members[0].node.status().applied_index < 50


async def test_when_its_member_stops_the_client_continues_with_another_one() -> None:
    """It has learned the address. Each command is applied once."""
    async with cluster(3) as members, members.client(1) as client:
        changes = (int(value or "0") async for value in client.watch(Store.get("n")))

        async def count() -> None:
            for _ in range(100):
                await client.propose(Store.add("n"))

        counting = [asyncio.create_task(count()) for _ in range(8)]
        while await anext(changes) < 100:
            pass
        await members.stop(1)
        await asyncio.gather(*counting)
        assert await client.read(Store.get("n")) == "800"
        values = [100]
        while values[-1] < 800:
            values.append(await anext(changes))
        assert values == sorted(set(values))


async def test_a_member_that_cannot_apply_the_log_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    async def fail(_query: object, **_: object) -> None:
        raise StateFailed("this member needs a newer program")

    async with cluster(3) as members, members.client(1) as client:
        await client.propose(Store.put("k", "v"))
        monkeypatch.setattr(members.members[1].node, "read", fail)
        assert await client.read(Store.get("k")) == "v"


async def test_a_member_that_has_another_state_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    def once_another(_kind: type) -> Mock:
        monkeypatch.undo()
        return Mock(app="Stock")

    async with cluster() as members, members.client(timeout=3) as client:
        monkeypatch.setattr(client_server, "releases_of", once_another)
        (served,) = members.members[0].client_server.served
        served.close("the client has to connect again")
        await client.propose(Store.put("k", "v"))


async def test_after_many_short_clients_an_idle_one_continues() -> None:
    """The cluster has forgotten its session, and knows that its next command is new."""
    async with cluster() as members:
        connector = MemoryConnector([members.members[0].node], Random(1))
        async with members.client() as idle:
            await idle.propose(Store.add("n"))
            for _ in range(MAX_CLIENTS):
                other = Client(Store, data_directory="")
                other._connector = connector
                async with other:
                    await other.propose(Store.add("n"))
            assert await idle.propose(Store.add("n")) == MAX_CLIENTS + 2


async def test_programs_without_an_event_loop_use_a_thread() -> None:
    def program(client: Client[Store]) -> str | None:
        with client:
            blocking = client.blocking()
            blocking.call(lambda: client.propose(Store.put("colour", "red")))
            value = blocking.read(Store.get("colour"))
        with pytest.raises(Stopped):
            blocking.read(Store.get("colour"))
        return value

    async with cluster() as members:
        assert await asyncio.to_thread(program, members.client()) == "red"
        with pytest.raises(ClientRejected):
            await asyncio.to_thread(program, Client(Store, members.addresses[0], new_token()))


async def test_without_a_block_a_client_connects_with_its_first_blocking_call() -> None:
    (port,) = free_ports(1)
    storage, node_id = MemoryStorage(), "a" * 16

    def make_member() -> Member[Any]:
        address = f"127.0.0.1:{port}"
        return Member(Store(), KEY, listen=address, storage=storage, node_id=node_id)

    async with make_member() as member:
        await member.init(alone=True)
        token = await member.tokens.create(ALL_RIGHTS)
    client = Client(Store, f"127.0.0.1:{port}", token, timeout=0.5)
    program = client.blocking()
    with pytest.raises(NotConnected):
        await asyncio.to_thread(program.read, Store.get("n"))

    client._timeout = 60
    async with make_member():
        calls = (asyncio.to_thread(lambda: program.propose(Store.add("n"))) for _ in range(2))
        assert sorted(await asyncio.gather(*calls)) == [1, 2]
        await asyncio.to_thread(client.__exit__, None, None, None)


# --- errors ---------------------------------------------------------------------------------------


async def test_the_first_connection_says_what_is_wrong() -> None:
    (port,) = free_ports(1)
    with pytest.raises(NotConnected, match=f"127.0.0.1:{port}: Connection refused"):
        async with Client(Store, f"127.0.0.1:{port}", new_token(), timeout=0.3):
            pass
    async with cluster(state=KeyValue) as members:
        with pytest.raises(ClientRejected, match="it does not know the token"):
            async with Client(Store, members.addresses[0], new_token()):
                pass
        with pytest.raises(ClientRejected, match="KeyValue, not Store"):
            async with members.client():
                pass
    with pytest.raises(ValueError, match="give either"):
        await Client(Store, members.addresses[0]).__aenter__()
    with pytest.raises(ValueError, match="Clients do not use the cluster key"):
        await Client(Store, members.addresses[0], KEY).__aenter__()


async def test_without_a_majority_nothing_is_written_or_read() -> None:
    async with cluster(3) as members, members.client(0, timeout=60) as client:
        client._timeout = 0.5  # only now: a busy machine takes longer to connect
        await members.stop(1)
        await members.stop(2)
        await eventually(lambda: members.members[0].node.status().leader is None)
        await eventually(lambda: not client._batches._has_leader)
        with pytest.raises(NoLeader, match="not applied"):
            await client.propose(Store.put("k", "v"))
        with pytest.raises(NoLeader, match="nothing was read"):
            await client.read(Store.get("k"))


async def test_without_a_member_calls_say_so() -> None:
    async with cluster() as members, members.client(timeout=60) as client:
        client._timeout = 0.5
        await members.stop(0)
        await eventually(lambda: "refused" in client._error)  # Until then it would send.
        with pytest.raises(NoLeader, match=r"no member is connected: .*Connection refused"):
            await client.propose(Store.put("k", "v"))
        with pytest.raises(NoLeader, match=r"no member is connected: .*: nothing was read"):
            await client.read(Store.get("k"))


async def test_a_large_value_is_refused_before_it_is_sent() -> None:
    async with cluster() as members, members.client() as client:
        with pytest.raises(TooLarge):
            await client.propose(Store.put("k", "v" * 2**20))
        assert await client.read(Store.get("k")) is None


async def test_a_wrong_argument_fails_only_its_own_call() -> None:
    async with cluster() as members, members.client() as client:
        number: Any = 5
        calls = [
            client.propose(Store.put("a", number)),
            client.propose(Store.add("n", 2**64)),
            client.propose(Store.add("n")),
        ]
        results: list[Any] = await asyncio.gather(*calls, return_exceptions=True)
        assert [type(result) for result in results] == [InvalidConfig, InvalidConfig, int]


async def test_after_its_end_a_client_is_stopped() -> None:
    async with cluster() as members:
        async with members.client() as client:
            watch = client.watch(Store.get("k"))
            await anext(watch)
            waiting = asyncio.ensure_future(anext(watch))
            await client.read(Store.get("k"))
        with pytest.raises(Stopped):
            await waiting
        with pytest.raises(Stopped):
            await client.propose(Store.put("k", "v"))


async def test_a_query_that_is_too_large_fails_alone() -> None:
    """It would end each connection of this client."""
    async with cluster() as members, members.client() as client:
        with pytest.raises(TooLarge):
            await asyncio.wait_for(anext(client.watch(Store.get("k" * 20_000_000))), 5)
        await client.propose(Store.put("k" * 32_000, "the longest key"))
        assert await client.read(Store.get("k" * 32_000)) == "the longest key"


async def test_too_many_waiting_queries_are_overload(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budget, "_MAX_REQUEST_BYTES", 1)
    async with cluster() as members, members.client() as client:
        watches = [client.watch(Store.get(key)) for key in ("colour", "size")]
        for watch in watches:
            await anext(watch)
        waiting, surplus = (asyncio.ensure_future(anext(watch)) for watch in watches)
        with pytest.raises(Overloaded, match="this token has too many pending queries"):
            await asyncio.wait_for(surplus, 60)
        await client.propose(Store.put("colour", "red"))
        assert await waiting == "red"


async def test_a_call_in_another_event_loop_is_refused_and_changes_nothing() -> None:
    async with cluster() as members, members.client() as client:
        with pytest.raises(RuntimeError, match="or blocking calls"):
            await asyncio.to_thread(asyncio.run, client.propose(Store.put("colour", "red")))
        assert await client.read(Store.get("colour")) is None


# --- Requests of the command line to a member on another machine ---------------------------------


async def ask(address: str) -> None:
    async with CommandConnection(connector(address, KEY)) as member:
        await member.call(GetStatus())


async def test_a_member_in_a_program_reports_its_status_but_cannot_be_reconfigured() -> None:
    async with cluster() as members:
        await ask(members.addresses[0])
        async with CommandConnection(connector(members.addresses[0], KEY)) as member:
            with pytest.raises(RequestFailed, match="is embedded in a program"):
                await member.call(Transfer(10))


async def test_without_a_response_the_member_is_not_running() -> None:
    async with cluster() as members:
        received = asyncio.Event()

        async def never_respond(_request: bytes, _caller: object) -> None:
            received.set()
            await asyncio.Event().wait()

        members.members[0].client_server.handle = never_respond
        asking = asyncio.create_task(ask(members.addresses[0]))
        await received.wait()
        await members.stop(0)
        with pytest.raises(RequestFailed) as failed:
            await asking
        assert failed.value.code == ExitCode.NOT_RUNNING
