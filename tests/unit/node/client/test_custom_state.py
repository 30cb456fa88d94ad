"""A client proposes to, queries and watches any State."""

import ast
import asyncio
import json
from collections.abc import AsyncIterator
from decimal import Decimal
from math import inf
from pathlib import Path
from typing import Any, ClassVar
from unittest.mock import Mock, patch

import msgspec
import pytest
from msgspec import Struct

from tests.documents import blocks
from tests.unit.core.tills import NewTill, Till, as_releases
from tests.unit.node.client.members import Members, cluster
from tests.unit.node.member.members import failure, result
from tests.unit.node.store import Store
from tests.waiting import eventually
from tools.harness.repository import ROOT
from wraft.core import (
    CommandFailed,
    Config,
    Context,
    QueryFailed,
    Refused,
    TooLarge,
    command,
    query,
)
from wraft.core.errors import InvalidState
from wraft.core.unstable import releases_of
from wraft.node import Client, ClientRejected, PermissionDenied, Rights
from wraft.node._member.requests import RunQuery
from wraft.node._service.messages import Ask, encode
from wraft.node.testing import LocalCluster
from wraft.testing import Replica

pytestmark = pytest.mark.real_clock


class SoldOut(Refused):
    def __init__(self, left: int) -> None:
        super().__init__(f"Only {left} are left.")
        self.left = left


class Tickets(Struct):
    left: int = 1000
    buyers: list[str] = []

    @command
    def buy(self, context: Context, count: int) -> int:
        if count > self.remaining():
            raise SoldOut(self.left)
        self.left -= count
        self.buyers.append(context.sender)
        return self.left

    @command
    def restock(self, context: Context) -> None:
        raise PermissionDenied("Only the organizer may.")

    @query
    def remaining(self) -> int:
        return self.left

    @query
    def price(self, count: int, each: Decimal = Decimal("9.50")) -> Decimal:
        if count > self.left:
            raise SoldOut(self.left)
        return count * each

    @query
    def misbehave(self, how: str) -> str:
        while how == "loop":
            pass
        if how.startswith("modify"):
            msgspec.structs.force_setattr(self, "left", 0)  # The check at the start misses this.
        if how == "cancel":
            raise asyncio.CancelledError
        if how.startswith("refuse"):
            raise Refused("x" * 2**25 if "length" in how else "\udc80")
        answers: dict[str, Any] = {"modify": "", "large": "x" * 2**24, "wrong": Decimal(1)}
        return answers[how]  # type: ignore[no-any-return]  # the slip

    def secret(self) -> int:
        return 7


class NewTickets(Tickets):
    app_name: ClassVar[str] = "Tickets"

    @command
    def give_back(self, context: Context) -> None:
        self.left += 1

    @query
    def sold(self) -> int:
        return 1000 - self.left


class NotedTickets(NewTickets):
    @command
    def buy(self, context: Context, count: int, note: str = "") -> int:
        self.left -= count
        return self.left


as_releases(Tickets, NewTickets)
as_releases(Tickets, NotedTickets)


def client_of(members: Members, token: str = "", state: Any = Tickets) -> Client[Any]:
    return Client(state, members.addresses, token or members.token, timeout=60)


@pytest.fixture
async def members() -> AsyncIterator[Members]:
    async with cluster(state=Tickets) as running:
        yield running


async def test_a_query_is_called_the_same_way_everywhere(members: Members) -> None:
    node, replica = members.members[0].node, Replica(Tickets())
    async with client_of(members) as client:
        assert await client.propose(Tickets.buy(2)) == replica.propose(Tickets.buy(2)) == 998
        for asked, answer in (Tickets.remaining, 998), (Tickets.price(2), Decimal(19)):
            assert await client.read(asked) == await node.read(asked) == answer
            assert replica.read(asked) == answer
    assert await result(members.members[0], RunQuery("price", b'{"count": 2}', 10)) == "19.00"
    assert "but: remaining" in str(await failure(members.members[0], RunQuery("secret", b"{}", 10)))


async def test_commands_and_queries_raise_the_states_own_refusal(members: Members) -> None:
    async with client_of(members) as client:
        for call in client.propose(Tickets.buy(2000)), client.read(Tickets.price(2000)):
            with pytest.raises(SoldOut, match="Only 1000") as raised:
                await call
            assert raised.value.left == 1000
        batch = client.propose(Tickets.buy(2000)), client.propose(Tickets.buy(1))
        results = await asyncio.gather(*batch, return_exceptions=True)
        assert (type(results[0]), results[1]) == (SoldOut, 999)


@pytest.mark.parametrize(
    "how, error, message",
    [
        ("raise", QueryFailed, "misbehave raised KeyError"),
        ("loop", QueryFailed, "misbehave was stopped after"),
        ("wrong", QueryFailed, r"result is Decimal\('1'\), but '1'"),
        ("modify", QueryFailed, "misbehave modifies the State"),
        ("cancel", QueryFailed, "misbehave raised CancelledError"),
        ("refuse at length", Refused, "xxx"),
        ("refuse in invalid text", Refused, "udc80"),
        ("large", TooLarge, "the result of misbehave has"),
    ],
)
async def test_a_bad_query_fails_alone(
    members: Members, how: str, error: type[Exception], message: str
) -> None:
    async with client_of(members) as client:
        with pytest.raises(error, match=message):
            await client.read(Tickets.misbehave(how))
        assert await client.propose(Tickets.buy(1)) == 999


async def test_a_commands_exception_is_not_mistaken_for_a_missing_right(members: Members) -> None:
    async with client_of(members) as client:
        commands: list[Any] = [Tickets.restock(), Tickets.buy(1)]
        failure, left = await client.propose_many(commands)
    assert (type(failure), left) == (CommandFailed, 999)


async def test_a_read_only_token_changes_nothing(members: Members) -> None:
    tokens = members.members[0].tokens
    async with client_of(members, await tokens.create(Rights(read=True))) as client:
        with pytest.raises(PermissionDenied, match="--propose"):
            await client.propose(Tickets.buy(1))
        with pytest.raises(QueryFailed):
            await client.read(Tickets.misbehave("modify"))
        assert await client.read(Tickets.remaining) == 1000
    async with client_of(members, await tokens.create(Rights(admin=True))) as client:
        with pytest.raises(PermissionDenied, match="--read"):
            await client.read(Tickets.remaining)


@pytest.mark.parametrize("how", ["modify", "modify and fail"])
async def test_a_query_that_modifies_a_large_state_misleads_nobody(
    members: Members, how: str
) -> None:
    members.members[0].node._programs.own.mirror.due = inf  # type: ignore[union-attr]  # as if large
    async with client_of(members) as client:
        # Like `pop` with a missing key, most of these calls change nothing.
        for argument in [how, "nothing", "nothing"] * 10:
            with pytest.raises(QueryFailed, match="modifies the State"):
                await client.read(Tickets.misbehave(argument))
            assert await client.read(Tickets.remaining) == 1000


@pytest.mark.parametrize("method", ["secret", "buy", "__init__", ""])
async def test_nobody_can_call_an_unmarked_method(members: Members, method: str) -> None:
    async with client_of(members) as client:
        for unmarked in Tickets.secret, lambda tickets: tickets.left:
            with pytest.raises(TypeError, match="marked with @query"):
                await client.read(unmarked)  # type: ignore[arg-type]  # the slip
        with pytest.raises(QueryFailed, match="lacks the query"):
            await client._queries.ask(Ask(0, encode({"type": method}), wait=False, method=method))


async def test_the_sender_is_the_token_and_cannot_be_forged(members: Members) -> None:
    member = members.members[0]
    for _ in range(2):
        async with client_of(members) as client:
            await client.propose(Tickets.buy(1))
    (token,) = await member.tokens.list()
    async with client_of(members) as client:
        await client.read(Tickets.remaining)
        client._batches._proposals.client = "other/session"
        with pytest.raises(PermissionDenied, match="its own session"):
            await client.propose(Tickets.buy(1))
    assert member.node.state.buyers == [f"client:{token.id}"] * 2


async def test_a_client_of_another_state_is_rejected(members: Members) -> None:
    with pytest.raises(ClientRejected, match="is Tickets, not Store"):
        await client_of(members, state=Store).__aenter__()
    with pytest.raises(InvalidState, match="pass the State's class first"):
        client_of(members, state="localhost:7400")


async def test_the_blocking_form_works_from_other_threads(members: Members) -> None:
    def use() -> list[object]:
        with client_of(members) as client:
            tickets = client.blocking()
            watch = tickets.watch(Tickets.remaining)
            first = next(watch)
            return [first, tickets.propose(Tickets.buy(1)), next(watch)]

    assert await asyncio.to_thread(use) == [1000, 999, 999]


async def test_idle_watches_run_no_query(members: Members, monkeypatch: pytest.MonkeyPatch) -> None:
    queries: Any = members.members[0].client_server.queries
    async with client_of(members) as client:
        watches = [client.watch(Tickets.remaining) for _ in range(20)]
        await asyncio.gather(*map(anext, watches))
        waiting = asyncio.gather(*map(anext, watches))
        tokens = queries._watches._tokens
        await eventually(lambda: any(token.current for token in tokens.values()))
        assert queries._watches._timer is None
        monkeypatch.setattr(queries, "_run", run := Mock(wraps=queries._run))
        await client.propose(Tickets.buy(1))
        assert (await waiting, run.call_count) == ([999] * 20, 1)


async def test_the_excerpt_in_the_readme_runs(tmp_path: Path) -> None:
    (excerpt,) = blocks(ROOT / "README.md", "py")
    printed = list[int]()
    async with LocalCluster(Tickets, size=1, directory=tmp_path) as servers:
        source = excerpt.replace("db1.example:7400", servers.addresses[0])
        code = compile(source, "README.md", "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT)
        names = {"Client": Client, "Tickets": Tickets, "token": await servers.create_token()}
        running = asyncio.create_task(eval(code, {**names, "print": printed.append}))
        await eventually(lambda: printed == [998, 998])
        await (await servers.client()).propose(Tickets.buy(1))
        await eventually(lambda: printed == [998, 998, 997])
        running.cancel()
        await asyncio.wait([running])


async def test_a_watch_survives_failover_and_never_goes_back(tmp_path: Path) -> None:
    config, seen = Config(election_timeout=0.5), list[int]()
    async with LocalCluster(Tickets, directory=tmp_path, config=config) as servers:
        buyer, token = await servers.client(), await servers.create_token()
        first, behind = sorted({0, 1, 2} - {servers.leader_number})
        addresses = [servers.addresses[first], servers.addresses[behind]]
        async with Client(Tickets, addresses, token, timeout=60) as client:

            async def follow() -> None:
                async for left in client.watch(Tickets.remaining):
                    seen.append(left)

            following = asyncio.create_task(follow())
            await eventually(lambda: seen)
            servers.partition([behind], {0, 1, 2} - {behind})
            await buyer.propose(Tickets.buy(1))
            await eventually(lambda: seen[-1] == 999)
            for number in {0, 1, 2} - {behind}:
                await servers.kill(number)
            await asyncio.sleep(1)  # Only the member that lacks the purchase is left.
            servers.heal()
            await servers.restart(first)
            await (await servers.wait_for_leader()).propose(Tickets.buy(1))
            await eventually(lambda: seen[-1] == 998)
            following.cancel()
    assert seen == [1000, 999, 998]


@pytest.mark.parametrize("sent", [{"type": "give_back"}, {"type": "buy", "count": 1, "note": ""}])
async def test_a_client_that_hides_a_commands_version_stops_no_older_member(sent: object) -> None:
    states = iter([Tickets(), Tickets(), NotedTickets()])
    async with cluster(3, states.__next__) as members:
        token = await members.members[0].tokens.create(Rights(propose=True))
        newer = members.members[2].node
        await members.members[0].node.admin.transfer_leadership(newer.node_id)
        async with Client(NewTickets, members.addresses[2], token, timeout=60) as client:
            await client.read(NewTickets.sold)
            lie = patch.object(client._codec, "encode_command", return_value=encode(sent))
            unchecked = patch.object(client._batches._proposals, "is_ahead", new=False)
            with lie, unchecked, pytest.raises(Refused, match="another version"):
                await client.propose(Tickets.buy(1))
            await client.propose(Tickets.buy(1))
        await eventually(lambda: all(member.node.state.left == 999 for member in members.members))


async def test_old_and_new_clients_work_throughout_a_rolling_update(tmp_path: Path) -> None:
    program: list[type[Tickets]] = [Tickets]
    async with LocalCluster(lambda: program[0](), directory=tmp_path) as servers:  # noqa: PLW0108
        old = await servers.client(Rights(propose=True))
        program[0] = NewTickets
        new: Client[Any] = await servers.client(Rights(propose=True))
        too_new = asyncio.create_task(new.propose(NewTickets.give_back()))
        for number in range(3):
            assert await new.propose(NewTickets.buy(1)) == 999 - 2 * number
            assert not too_new.done()
            assert await old.propose(Tickets.buy(1)) == await old.read(Tickets.remaining)
            await servers.stop(number)
            await servers.restart(number)
            await servers.wait_until_equal()
            if number == 2:
                await too_new
            assert await new.read(NewTickets.sold) == (2, 4, 5)[number]
        assert await old.read(Tickets.remaining) == 995
        assert json.loads(servers.leader.admin.export_json())["left"] == 995


async def test_a_client_without_the_saved_releases_is_not_mistaken_for_an_old_one() -> None:
    class Copied(NewTill):
        pass

    assert releases_of(Copied).number == 1
    async with cluster(state=NewTill) as members:
        with pytest.raises(ClientRejected, match="none of the releases"):
            await client_of(members, state=Copied).__aenter__()


async def test_a_waiting_member_answers_each_client_in_its_own_terms() -> None:
    async with cluster(3, iter([Till(), Till(), NewTill()]).__next__) as members:
        address = members.addresses[2], members.token
        async with Client(Till, *address) as old, Client(NewTill, *address) as new:
            await old.propose(Till.pay(2))
            cases: list[tuple[Any, Any, int]] = [(old, Till.euros, 2), (new, NewTill.cents, 200)]
            for client, asked, answer in cases:
                ask, decode = client._prepare(asked)  # `read` would try the other members.
                assert decode(await client._queries.ask(ask)) == answer
