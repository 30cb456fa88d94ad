"""Each right is tried beyond its limit: by `Client`, and by a client that checks nothing."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from itertools import count
from random import Random
from types import SimpleNamespace
from typing import Any, get_args
from unittest.mock import Mock

import msgspec
import pytest

from tests.unit.coordination.client.members import member
from tests.unit.node.client.memory_links import MemoryConnector
from tests.unit.node.service.serving import NOTHING
from tests.unit.node.store import Store
from tests.waiting import eventually
from wraft.core import Context, Node, command
from wraft.core._commands.dispatch import types_of_apply
from wraft.core._state_machine.sessions import SessionCommands
from wraft.core._values import schema as stored
from wraft.core._wire.messages import FAILED
from wraft.core.errors import StateFailed
from wraft.node import ALL_RIGHTS, Client, PermissionDenied, Rights
from wraft.node._errors import ExitCode
from wraft.node._member import requests as r
from wraft.node._member import state_requests
from wraft.node._service import messages as m
from wraft.node._service.client_server import ClientServer
from wraft.node._service.rights import Caller

WORKER = Rights(propose=True)
FOR_ADMINS = (
    r.GetStatus,
    r.ChangeMembers,
    r.Keep,
    r.Transfer,
    r.TakeSnapshot,
    r.SetTimeBack,
    r.TakeBackup,
    r.CreateToken,
    r.ListTokens,
    r.RevokeToken,
)
_numbers = count(1000, 1000)


class Shop(msgspec.Struct):
    buyers: list[str] = []

    @command
    def buy(self, context: Context) -> None:
        self.buyers.append(context.sender)


@asynccontextmanager
async def program(
    node: Node[Any], rights: Rights = WORKER, token: str = "ann"
) -> AsyncIterator[Client[Store]]:
    """An unchanged client."""
    client = Client(Store, data_directory="", timeout=60)
    client._connector = MemoryConnector([node], Random(0), Caller(token, "a test", rights))
    async with client:
        yield client


class Attacker:
    """A changed client, which sends whatever it is told. It is also the member's link to it."""

    def __init__(
        self,
        node: Node[Any],
        rights: Rights = WORKER,
        *,
        token: str = "eve",
        hello: m.Hello | None = None,
    ) -> None:
        command_type = types_of_apply(node.state)[0]
        owner: Any = SimpleNamespace(
            node=node, is_embedded=False, transport=None, command_type=command_type
        )
        server = owner.client_server = ClientServer(partial(r.handle_request, owner))
        server.start(node, ())
        self.received: asyncio.Queue[Any] = asyncio.Queue()
        self.served = server.serve(self, Caller(token, "a test", rights))
        self.session = f"{token}/x"
        if hello is not None or isinstance(node.state, Store):
            self.tell(hello or m.Hello("x", "Store"))

    def send(self, message: bytes) -> bool:
        decoded = m.decode_from_member(message)
        if not isinstance(decoded, m.Welcome | m.LeaderChanged):
            self.received.put_nowait(decoded)
        return True

    def close(self, reason: str) -> None:
        self.received.put_nowait(reason)

    def tell(self, message: object) -> None:
        self.served.on_message(m.encode(message))

    async def exchange(self, message: object) -> Any:
        self.tell(message)
        return await asyncio.wait_for(self.received.get(), 60)

    async def propose(self, *commands: object, **forged: Any) -> list[Any]:
        """Return the result of each command, or "denied"."""
        first = next(_numbers)
        batch = SessionCommands(self.session, first, 0, tuple(map(m.encode, commands)))
        batch = msgspec.structs.replace(batch, **forged)
        applied = await self.exchange(m.Propose(first, m.encode(batch)))
        return [
            "denied"
            if outcome.status == FAILED and outcome.data.startswith(m.DENIED)
            else msgspec.msgpack.decode(outcome.data)
            for outcome in applied.outcomes
        ]

    async def may_ask(self, query: object, *, wait: bool = False) -> bool:
        ask = m.Ask(next(_numbers), m.encode(query), wait, type(query).__name__)
        return is_allowed(await self.exchange(ask))

    async def may_call(self, request: object) -> bool:
        return is_allowed(await self.exchange(m.Call(next(_numbers), m.encode(request))))


def is_allowed(answer: m.Answered | m.ErrorResponse) -> bool:
    if isinstance(answer, m.ErrorResponse):
        assert (answer.error, answer.exit_code) == ("PermissionDenied", ExitCode.PERMISSION_DENIED)
    return isinstance(answer, m.Answered)


# --- deny by default ------------------------------------------------------------------------------


def test_each_kind_of_request_has_a_rule_and_is_tried() -> None:
    assert {*FOR_ADMINS, r.Init, r.Propose, r.GetState, r.RunQuery} == set(get_args(r.AnyRequest))


def test_what_has_no_rule_is_refused() -> None:
    class NewRequest(r.Request[None], frozen=True):
        pass

    with pytest.raises(PermissionDenied):
        NewRequest().authorize(Caller("eve", "a test", ALL_RIGHTS))


# --- reading and proposing ------------------------------------------------------------------------


@pytest.mark.parametrize("right", ["read", "propose", "admin"])
async def test_a_token_reads_only_with_the_right_to(right: str) -> None:
    async with member(Store()) as node:
        eve, may_read = Attacker(node, Rights(**{right: True})), right != "admin"
        for wait in (False, True):
            assert await eve.may_ask(Store.get("a"), wait=wait) == may_read
        for request in r.GetState(60), r.GetState(60, local=True), r.RunQuery("entries", b"{}", 60):
            assert await eve.may_call(request) == may_read


async def test_a_token_that_only_reads_gets_nothing_into_the_log() -> None:
    async with member(Store()) as node:
        eve, add = Attacker(node, Rights(read=True, admin=True)), Store.add("n")
        await node.propose(add)
        before = node.status().commit_index
        assert await eve.propose(add, add) == ["denied"] * 2
        assert await eve.propose() == []
        assert not await eve.may_call(r.Propose(msgspec.json.encode(add), 60))
        assert node.status().commit_index == before


# --- sessions and batches -------------------------------------------------------------------------


async def test_a_token_cannot_use_the_session_of_another() -> None:
    async with member(Store()) as node, program(node) as ann:
        assert await ann.propose(Store.add("secret", 42)) == 42
        ((name, session),) = node._machine.sessions.clients.items()
        (number,) = session.outcomes
        for hello in (name, name.partition("/")[2], f"../{name}"):
            eve = Attacker(node, hello=m.Hello(hello, "Store"))
            mine = Store.put("jobs/a", "1")
            replay = SessionCommands(name, number, 0, (m.encode(mine),))
            (stolen,) = (await eve.exchange(m.Propose(number, m.encode(replay)))).outcomes
            assert stolen.data.startswith(m.DENIED)
            assert await eve.propose(mine, client=name, first_pending=2**62) == ["denied"]
        assert await ann.propose(Store.add("secret")) == 43


async def test_a_batch_with_a_forged_sender_or_number_is_refused() -> None:
    async with member(Store()) as node:
        eve, put = Attacker(node), Store.put("jobs/a", "1")
        assert await eve.propose(put, sender=node.node_id) == ["denied"]
        assert await eve.propose(put, first=7) == ["denied"]
        assert not node.state.values


async def test_a_repeated_number_leaves_no_watch_behind_its_link() -> None:
    async with member(Store()) as node:
        eve = Attacker(node)
        before = asyncio.all_tasks()
        for _ in range(3):
            eve.tell(m.Ask(1, m.encode(Store.get("a")), wait=True, method="get", seen=NOTHING))
            await asyncio.sleep(0)
        watches = asyncio.all_tasks() - before
        assert watches
        eve.served.close("revoked")
        await eventually(lambda: all(watch.done() for watch in watches))


# --- requests, and States of one's own ------------------------------------------------------------


async def test_only_an_admin_administers_and_no_token_gets_at_the_cluster_key() -> None:
    def is_admitted(kind: Any, rights: Rights) -> bool:
        fields = {field.name: None for field in msgspec.structs.fields(kind) if field.required}
        try:
            kind(**fields).authorize(Caller("eve", "a test", rights))
        except PermissionDenied:
            return False
        return True

    for kind in FOR_ADMINS:
        assert is_admitted(kind, Rights(admin=True))
        assert not is_admitted(kind, msgspec.structs.replace(ALL_RIGHTS, admin=False))
    assert not is_admitted(r.Init, ALL_RIGHTS)
    async with member(Store()) as node:
        assert not await Attacker(node, ALL_RIGHTS).may_call(r.Init(1.0))
        assert not await Attacker(node).may_call(r.TakeSnapshot(60))


async def test_a_state_of_ones_own_needs_propose_and_knows_the_token() -> None:
    async with member(Shop()) as node:
        buy = r.Propose(b'{"type": "buy"}', 60)
        without = Attacker(node, msgspec.structs.replace(ALL_RIGHTS, propose=False))
        assert not await without.may_call(buy)
        assert await without.may_call(r.GetState(60))
        for request in (buy, r.GetState(60)):
            assert await Attacker(node, Rights(propose=True)).may_call(request)
        assert node.state.buyers == ["client:eve"]


async def test_the_name_of_a_client_cannot_change_its_sender() -> None:
    """Otherwise a token could evade a State that bans it, or that allows one order per sender."""
    async with member(Shop()) as node:
        for name in "x", "ann/x", "/", "\n/":
            attacker = Attacker(node, Rights(propose=True), hello=m.Hello(name, "Shop"))
            attacker.session = f"eve/{name}"
            await attacker.propose({"type": "buy"})
        assert node.state.buyers == ["client:eve"] * 4


# --- what a token can make a member compute or reveal ---------------------------------------------


def test_commands_that_omit_defaults_are_not_searched_for_unknown_fields(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A batch of them would let a token cause an election."""

    class Add(msgspec.Struct, array_like=True, tag="add", forbid_unknown_fields=True):
        key: str
        amount: int = 1

    monkeypatch.setattr(stored, "_differences", search := Mock(return_value=()))
    assert list(stored.CommandDecoder(Add).decode_all([m.encode(["add", "a"])])) == [Add("a")]
    search.assert_not_called()


async def test_a_token_cannot_ask_for_a_state_that_is_huge_as_json(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(state_requests, "_MAX_STATE_JSON", 2**16)
    async with member(Store()) as node:
        reader, request = Attacker(node, Rights(read=True)), m.encode(r.GetState(60))
        assert isinstance(await reader.exchange(m.Call(1, request)), m.Answered)
        await Attacker(node, ALL_RIGHTS, token="ann").propose(Store.put("a", "\1" * 2**14))
        assert (await reader.exchange(m.Call(2, request))).error == "NodeError"


class Board(msgspec.Struct):
    cells: dict[tuple[int, int], str] = msgspec.field(default_factory=lambda: {(0, 0): "x"})

    def apply(self, command: str, context: Context) -> None: ...


async def test_a_token_cannot_ask_for_a_state_whose_json_must_be_made_in_python() -> None:
    async with member(Board()) as node:
        request = m.Call(1, m.encode(r.GetState(60)))
        assert (await Attacker(node, Rights(read=True)).exchange(request)).error == "NodeError"
        assert isinstance(await Attacker(node, ALL_RIGHTS, token="").exchange(request), m.Answered)


@pytest.mark.parametrize("may_read", [False, True])
async def test_only_a_reader_of_the_state_learns_why_it_failed(may_read: bool) -> None:
    async with member(Shop()) as node:
        attacker = Attacker(node, Rights(read=may_read), hello=m.Hello("x", "Shop"))
        node.host.halt(StateFailed("invalid literal: 'hunter2'"))
        assert ("hunter2" in await asyncio.wait_for(attacker.received.get(), 60)) == may_read


class Order(msgspec.Struct, tag=True):
    parts: list[Order] = []


def test_the_value_of_an_unknown_field_is_never_decoded() -> None:
    """Decoding it would fail in another way, because a map cannot be the key of a dict."""
    command = {"type": "Order", "parts": [{"type": "Order", "x": msgspec.Raw(b"\x81\x80\x01")}]}
    with pytest.raises(stored.SchemaMismatch, match="Order has no field `x`"):
        stored.CommandDecoder(Order).decode_all([msgspec.msgpack.encode(command)])


async def test_a_command_is_not_decoded_for_a_token_that_may_not_propose() -> None:
    """No time limit covers decoding it."""
    async with member(Shop()) as node:
        reader = Attacker(node, Rights(read=True))
        response = await reader.exchange(m.Call(1, m.encode(r.Propose(b"invalid", 60))))
        assert response.error == "PermissionDenied"
