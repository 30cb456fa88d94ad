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

from tests.unit.coordination.client.members import member, three
from tests.unit.node.client.memory_links import MemoryConnector
from tests.waiting import eventually
from wraft.coordination import Cluster, Coordination
from wraft.coordination._state import commands as c
from wraft.coordination._state import queries as q
from wraft.coordination.unstable import Access
from wraft.core import Context, Node, command
from wraft.core._state_machine import stored
from wraft.core._state_machine.introspection import types_of_apply
from wraft.core._state_machine.sessions import SessionCommands
from wraft.core._wire.messages import FAILED
from wraft.core.errors import StateFailed
from wraft.node import ALL_RIGHTS, Client, PermissionDenied, Rights
from wraft.node._errors import ExitCode
from wraft.node._member import requests as r
from wraft.node._service import messages as m
from wraft.node._service.client_server import ClientServer
from wraft.node._service.rights import Caller, Guard

WORKER = Rights(read=("config/",), write=("jobs/",))
FOR_ADMINS = (
    r.GetStatus,
    r.ChangeMembers,
    r.Keep,
    r.Transfer,
    r.TakeSnapshot,
    r.TakeBackup,
    r.CreateToken,
    r.ListTokens,
    r.RevokeToken,
)
NO_MEMBER: Any = None
_numbers = count(1000, 1000)


class Shop(msgspec.Struct):
    buyers: list[str] = []

    @command
    def buy(self, context: Context) -> None:
        self.buyers.append(context.sender)


@asynccontextmanager
async def program(
    node: Node[Any], rights: Rights = WORKER, token: str = "ann"
) -> AsyncIterator[Cluster]:
    """An unchanged client."""
    client = Client(Coordination, data_directory="", timeout=60)
    client._connector = MemoryConnector([node], Random(0), Caller(token, "a test", rights))
    async with client:
        yield Cluster(client, ttl=600)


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
        owner: Any = SimpleNamespace(node=node, transport=None, command_type=command_type)
        server = owner.client_server = ClientServer(partial(r.handle_request, owner))
        server.start(node, ())
        self.received: asyncio.Queue[Any] = asyncio.Queue()
        self.served = server.serve(self, Caller(token, "a test", rights))
        self.session = f"{token}/x"
        if hello is not None or isinstance(node.state, Coordination):
            self.tell(hello or m.Hello("x", "Coordination"))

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
            if one.status == FAILED and one.data.startswith(b"PermissionDenied: ")
            else msgspec.msgpack.decode(one.data)
            for one in applied.outcomes
        ]

    async def may_ask(self, query: object, *, wait: bool = False) -> bool:
        return is_allowed(await self.exchange(m.Ask(next(_numbers), m.encode(query), wait)))

    async def may_call(self, request: object) -> bool:
        return is_allowed(await self.exchange(m.Call(next(_numbers), m.encode(request))))


def is_allowed(answer: m.Answered | m.ErrorResponse) -> bool:
    if isinstance(answer, m.ErrorResponse):
        assert (answer.error, answer.exit_code) == ("PermissionDenied", ExitCode.PERMISSION_DENIED)
    return isinstance(answer, m.Answered)


def writes(name: str, lease: int) -> list[Any]:
    """Each kind of command that changes something with this name."""
    with_lease: list[c.ClientCommand] = [
        c.Put(name, "1", lease=lease),
        c.Acquire(name, lease, 1),
        c.Release(name, lease, 1),
        c.Take(name, lease, 2),
        c.Finish(name, lease, 2),
        c.Transaction((c.Put("jobs/a", "1"), c.Put(name, "1", lease=lease))),
    ]
    return [
        c.Put(name, "1"),
        c.Put(name, "1", ttl=600),
        c.Add(name, 0),
        c.Delete(name),
        c.DeletePrefix(name),
        c.Push(name, "item"),
        c.Transaction((c.Delete(name), c.Put("jobs/a", "1"))),
        c.Transaction((c.Put("jobs/a", "1"), c.Put("jobs/b", "1"), c.Delete(name))),
        *(c.AsCaller("eve", each) for each in with_lease),
    ]


def reads(name: str) -> list[Any]:
    """Each kind of query about this name. All have an answer immediately."""
    return [
        q.GetEntry(name),
        q.GetEntries(name),
        q.GetChanges(name, 0),
        q.GetHolders(name),
        q.GetToken(name, 1, 1, 0),
        q.GetItem(name, 1, 1, 0),
    ]


# --- deny by default ------------------------------------------------------------------------------


def test_each_kind_of_command_query_and_request_has_a_rule_and_is_tried() -> None:
    tried = {type(getattr(each, "command", each)) for each in writes("", 1)}
    of_leases = {c.Grant, c.Renew, c.Revoke, c.Expire, c.AsCaller}
    assert tried | of_leases == set(get_args(c.Command))
    assert set(get_args(c.Operation)) == {c.Put, c.Delete, c.Check, c.Holds}
    assert {*map(type, reads("")), q.GetRevision} == set(get_args(q.AnyQuery))
    assert {*FOR_ADMINS, r.Init, r.Propose, r.GetState, r.RunQuery} == set(get_args(r.AnyRequest))


def test_what_has_no_rule_is_refused() -> None:
    new: Any = SimpleNamespace(key="a")
    access = Access("eve", ("",), ("",))
    guard = Guard(Caller("eve", "a test", ALL_RIGHTS), Coordination())
    for check in (access.check_command, access.check_query):
        with pytest.raises(PermissionDenied):
            check(new)
    with pytest.raises(PermissionDenied):
        access.check_command(c.Transaction((new,)))

    class NewRequest(r.Request[None], frozen=True):
        pass

    with pytest.raises(PermissionDenied):
        NewRequest().authorize(NO_MEMBER, guard)


# --- prefixes -------------------------------------------------------------------------------------


async def test_a_token_writes_only_within_its_prefixes() -> None:
    async with member() as node:
        eve = Attacker(node)
        (lease,) = await eve.propose(c.AsCaller("eve", c.Grant(600)))
        before = node.status().commit_index
        for name in ("config/a", "secret", "jobs", "", "Jobs/a", "x/jobs/"):
            for each in writes(name, lease):
                assert await eve.propose(each) == ["denied"], each
        assert await eve.propose(c.Put("jobs/a", "1"), c.Put("secret", "1")) == ["denied"] * 2
        assert node.status().commit_index == before
        assert "denied" not in await eve.propose(*writes("jobs/", lease))


async def test_a_token_reads_only_within_its_prefixes() -> None:
    async with member() as node:
        for name in ("config/a", "jobs/a", "secret"):
            await node.propose(c.Put(name, "1"))
        eve = Attacker(node)
        for wait in (False, True):
            for name in ("secret", "config", "", "config/", "jobs/a"):
                for query in reads(name):
                    assert await eve.may_ask(query, wait=wait) == ("/" in name), query
        assert await eve.may_ask(q.GetRevision())
        assert not await Attacker(node, Rights(propose=True, admin=True)).may_ask(q.GetRevision())


async def test_conditions_reveal_nothing_beyond_the_prefixes() -> None:
    async with member() as node:
        eve = Attacker(node)
        for condition in (c.Check("secret", 0), c.Holds("secret", 1)):
            assert await eve.propose(c.Transaction((condition, c.Put("jobs/a", "")))) == ["denied"]
        assert await eve.propose(c.Transaction((c.Check("config/a", 0),))) == [1]
        assert await eve.propose(c.Transaction((c.Holds("config/a", 1),))) == [c.CONFLICT]


async def test_a_token_that_only_reads_gets_nothing_into_the_log() -> None:
    async with member() as node:
        eve = Attacker(node, Rights(read=("",), propose=True, admin=True))
        await node.propose(c.Put("a", "1"))
        before = node.status().commit_index
        for each in (c.Transaction(()), c.AsCaller("eve", c.Grant(1)), *writes("a", 1)):
            assert await eve.propose(each) == ["denied"], each
        assert await eve.propose() == []
        assert node.status().commit_index == before


# --- leases ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("owner", ["another token", "a member", "a key"])
async def test_a_token_cannot_use_the_lease_of_another(owner: str) -> None:
    async with member() as node:
        grants = {
            "another token": c.AsCaller("ann", c.Grant(600)),
            "a member": c.Grant(600),
            "a key": c.Put("secret", "1", ttl=600),
        }
        lease = await node.propose(grants[owner])
        await node.propose(c.Acquire("jobs/a", lease, 1))
        eve = Attacker(node, Rights(write=("",)))
        (own,) = await eve.propose(c.AsCaller("eve", c.Grant(600)))
        before = node.state.snapshot()
        uses: list[Any] = [c.Renew(lease), c.Revoke(lease), c.Expire(lease, 0)]
        uses += [each.command for each in writes("jobs/a", lease) if isinstance(each, c.AsCaller)]
        uses.append(c.Transaction((c.Put("a", "1", lease=own), c.Put("b", "1", lease=lease))))
        for use in uses:
            for sent in (use, c.AsCaller("eve", use), c.AsCaller("ann", use), c.AsCaller("", use)):
                assert await eve.propose(sent) == ["denied"], sent
        for grant in (c.Grant(600), c.AsCaller("ann", c.Grant(600))):
            assert await eve.propose(grant) == ["denied"]
        assert node.state.snapshot() == before


async def test_a_lease_keeps_its_token_in_a_snapshot_and_counts_toward_the_quota() -> None:
    state, restored = Coordination(), Coordination()
    lease = state.apply(c.AsCaller("ann", c.Grant(600)), Context())
    restored.restore(state.snapshot())
    assert restored.grows_with(c.AsCaller("ann", c.Put("a", "1", lease=lease)))
    with pytest.raises(PermissionDenied):
        restored.apply(c.AsCaller("eve", c.Revoke(lease)), Context())
    assert restored.apply(c.AsCaller("ann", c.Revoke(lease)), Context()) == 1


# --- sessions and batches -------------------------------------------------------------------------


async def test_a_token_cannot_use_the_session_of_another() -> None:
    async with member() as node, program(node, Rights(write=("secret",))) as ann:
        assert await ann.add("secret", 42) == 42
        ((name, session),) = node._machine.sessions.clients.items()
        (number,) = session.outcomes
        for hello in (name, name.partition("/")[2], f"../{name}"):
            eve = Attacker(node, hello=m.Hello(hello, "Coordination"))
            mine = c.Put("jobs/a", "1")
            replay = SessionCommands(name, number, 0, (m.encode(mine),))
            (stolen,) = (await eve.exchange(m.Propose(number, m.encode(replay)))).outcomes
            assert stolen.data.startswith(b"PermissionDenied")
            assert await eve.propose(mine, client=name, first_pending=2**62) == ["denied"]
        assert await ann.add("secret") == 43


async def test_a_batch_is_refused_unless_the_member_understands_all_of_it() -> None:
    async with member() as node:
        eve, put = Attacker(node), c.Put("jobs/a", "1")
        assert await eve.propose(put, sender=node.node_id) == ["denied"]
        assert await eve.propose(put, first=7) == ["denied"]
        assert await eve.propose(["delete-prefix", "jobs/", "a later field"]) == ["denied"]
        assert await eve.propose(["a later command", "jobs/"]) == ["denied"]
        assert await eve.propose(msgspec.Raw(m.encode(put) + m.encode(put))) == ["denied"]
        assert node.state.revision == 0


async def test_a_repeated_number_leaves_no_watch_behind_its_link() -> None:
    async with member() as node:
        eve = Attacker(node)
        before = asyncio.all_tasks()
        for _ in range(3):
            eve.tell(m.Ask(1, m.encode(q.GetChanges("jobs/", 0)), wait=True))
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
            kind(**fields).authorize(
                NO_MEMBER, Guard(Caller("eve", "a test", rights), Coordination())
            )
        except PermissionDenied:
            return False
        return True

    for kind in FOR_ADMINS:
        assert is_admitted(kind, Rights(admin=True))
        assert not is_admitted(kind, msgspec.structs.replace(ALL_RIGHTS, admin=False))
    assert not is_admitted(r.Init, ALL_RIGHTS)
    async with member() as node:  # Commands of a token with all rights skip the other checks.
        assert not await Attacker(node, ALL_RIGHTS).may_call(r.Init(1.0))


async def test_requests_are_no_way_around_the_prefixes() -> None:
    async with member() as node:
        eve = Attacker(node, msgspec.structs.replace(WORKER, propose=True, admin=True))
        assert await eve.may_call(r.Propose(b'["put", "jobs/a", "1"]', 60))
        for text in (b'["put", "secret", "1"]', b'["revoke", 1]', b'["expire", 1, 0]'):
            assert not await eve.may_call(r.Propose(text, 60))
        assert not await eve.may_call(r.GetState(60))
        assert not await eve.may_call(r.RunQuery("any", b"{}", 60))
        assert not await eve.may_call(r.GetState(60, local=True))
        assert await Attacker(node, Rights(read=("",))).may_call(r.GetState(60))
        assert not await Attacker(node).may_call(r.TakeSnapshot(60))
        assert list(node.state.store.entries) == ["jobs/a"]


async def test_a_state_of_ones_own_needs_propose_and_knows_the_token() -> None:
    async with member(Shop()) as node:
        buy = r.Propose(b'{"type": "buy"}', 60)
        without = Attacker(node, msgspec.structs.replace(ALL_RIGHTS, propose=False))
        assert not await without.may_call(buy)
        assert await without.may_call(r.GetState(60))
        with_prefixes = Attacker(node, msgspec.structs.replace(WORKER, admin=True))
        for request in (buy, r.GetState(60), r.RunQuery("any", b"{}", 60)):
            assert not await with_prefixes.may_call(request)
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


# --- an unchanged client --------------------------------------------------------------------------


async def test_all_calls_work_within_the_rights_at_every_member() -> None:
    async with three() as members:
        await members.program().put("config/a", "1")
        for node in members.nodes:
            async with program(node) as ann, ann.lease() as lease:
                assert [entry.value for entry in (await ann.entries("config/")).entries] == ["1"]
                revision = await ann.put("jobs/a", "1", lease=lease)
                assert (await anext(ann.watch("jobs/", after=revision - 1))).key == "jobs/a"
                async with ann.lock("jobs/lock") as lock:
                    await ann.transaction(c.Holds(lock.name, lock.token), c.Put("jobs/b", "1"))
                await ann.queue("jobs/queue").put("work")
                async with ann.queue("jobs/queue").take() as item:
                    assert item.value == "work"
                assert await ann.delete_prefix("jobs/b") == 1
        assert await members.program().get("jobs/a") is None


async def test_a_refused_call_fails_alone() -> None:
    async with member() as node, program(node) as ann, Cluster(node).lease() as foreign:
        results = await asyncio.gather(
            ann.add("jobs/n"),
            ann.put("config/a", "1"),
            ann.get("secret"),
            ann.lock("secret").acquire(),
            ann.queue("secret").take().acquire(),
            ann.lead("secret", lambda _: asyncio.sleep(0)),
            ann.entries(""),
            anext(ann.watch("")),
            ann.put("jobs/a", "1", lease=foreign),
            ann.add("jobs/n"),
            return_exceptions=True,
        )
        assert [type(each) for each in results] == [int, *[PermissionDenied] * 8, int]
        assert str(results[1]) == "this token may not write 'config/a': it needs --write"
        assert await ann.get("jobs/n") == "2"


@pytest.mark.parametrize("is_nested", [False, True])
async def test_an_extra_field_of_a_command_is_never_decoded(
    is_nested: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Keys with equal hashes would let a token without rights stall the member for seconds."""
    sent: object = ["delete", "a", None, {(-1,): 0, (-2,): 0}]
    async with member() as node:
        monkeypatch.setattr(stored, "_decode_builtins", decode := Mock())
        attacker = Attacker(node, Rights())
        assert await attacker.propose(["transaction", [sent]] if is_nested else sent) == ["denied"]
        decode.assert_not_called()


async def test_commands_that_omit_defaults_are_not_searched_for_unknown_fields(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A batch of them would let a token without rights cause an election."""
    async with member() as node:
        monkeypatch.setattr(stored, "_differences", search := Mock(return_value=()))
        assert await Attacker(node, Rights()).propose(["add", "a"]) == ["denied"]
        search.assert_not_called()


async def test_a_token_cannot_ask_for_a_state_that_is_huge_as_json(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(r, "_MAX_STATE_JSON", 2**16)
    async with member() as node:
        reader, request = Attacker(node, Rights(read=("",))), m.encode(r.GetState(60))
        assert isinstance(await reader.exchange(m.Call(1, request)), m.Answered)
        await Attacker(node, ALL_RIGHTS, token="ann").propose(["put", "a", "\1" * 2**14])
        assert (await reader.exchange(m.Call(2, request))).error == "NodeError"


class Board(msgspec.Struct):
    cells: dict[tuple[int, int], str] = msgspec.field(default_factory=lambda: {(0, 0): "x"})

    def apply(self, command: str, context: Context) -> None: ...


async def test_a_token_cannot_ask_for_a_state_whose_json_must_be_made_in_python() -> None:
    async with member(Board()) as node:
        request = m.Call(1, m.encode(r.GetState(60)))
        assert (await Attacker(node, Rights(read=("",))).exchange(request)).error == "NodeError"
        assert isinstance(await Attacker(node, ALL_RIGHTS, token="").exchange(request), m.Answered)


@pytest.mark.parametrize("prefix, may_read", [("public/", False), ("", True)])
async def test_only_a_reader_of_the_state_learns_why_it_failed(prefix: str, may_read: bool) -> None:
    async with member(Shop()) as node:
        attacker = Attacker(node, Rights(read=(prefix,)), hello=m.Hello("x", "Shop"))
        node.halt(StateFailed("invalid literal: 'hunter2'"))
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
        reader = Attacker(node, Rights(read=("",)))
        response = await reader.exchange(m.Call(1, m.encode(r.Propose(b"invalid", 60))))
        assert response.error == "PermissionDenied"
