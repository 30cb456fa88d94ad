"""Two members connect by codes, while no introducer works."""

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

import pytest

from tests.unit.transport.webrtc.simulated_member import (
    ONE,
    THREE,
    TWO,
    SimulatedMember,
    all_connected,
    check_messages,
)
from tests.unit.transport.webrtc.simulated_network import SimulatedConnection, SimulatedNetwork
from wraft.transport.common import ConnectionFailed
from wraft.transport.webrtc import CodeFault, CodeRefused
from wraft.transport.webrtc import connection_codes as exchange
from wraft.transport.webrtc.connection_codes import CodeExchange, TakenCode, is_offer

T = TypeVar("T")


class People:
    """Members whose users carry codes. The introducer is down."""

    def __init__(self) -> None:
        self.network = SimulatedNetwork()
        self.network.introducer.kill()

    def member(self, name: str, **options: Any) -> tuple[SimulatedMember, CodeExchange]:
        member = SimulatedMember(self.network, name, **options).start()
        return member, CodeExchange(member.mesh)

    async def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Let the simulated time go on until the work is done."""
        task = asyncio.ensure_future(work)
        while not task.done():
            await asyncio.sleep(0)
            self.network.clock.run_for(0.001)
        return await task


@pytest.fixture
def people() -> People:
    return People()


@pytest.mark.parametrize("first, second", [(ONE, TWO), (TWO, ONE)])
async def test_two_codes_connect_whoever_begins(people: People, first: str, second: str) -> None:
    (one, of_one), (two, of_two) = people.member(first, incarnation=1), people.member(second)
    offer = await people.run(of_one.make_offer())
    answered = await people.run(of_two.take(offer))
    assert answered.peer == first
    people.network.clock.run_for(600)
    assert await people.run(of_one.take(answered.answer or "")) == TakenCode(second, None)
    people.network.clock.wait_for(lambda: all_connected([one, two]), within=2)
    check_messages(one, two)
    with pytest.raises(CodeRefused) as refused:
        await people.run(of_two.take(offer))
    assert refused.value.fault is CodeFault.CONNECTED


async def test_who_connects_to_one_member_by_codes_meets_all(people: People) -> None:
    members = [people.member(name) for name in (ONE, TWO, THREE, "4" * 16)]
    _, (_, of_two), *_ = members
    for _, other in members[0], *members[2:]:
        answered = await people.run(other.take(await people.run(of_two.make_offer())))
        await people.run(of_two.take(answered.answer or ""))
    everyone = [member for member, _ in members]
    people.network.clock.wait_for(lambda: all_connected(everyone), within=5)
    check_messages(*everyone)


@pytest.mark.parametrize("newcomer", ["0" * 16, "f" * 16])
async def test_a_member_that_needs_only_some_peers_introduces_who_has_its_code(
    people: People, newcomer: str
) -> None:
    people.network.introducer.is_up = True
    voters = frozenset({TWO, THREE})
    for name in voters:
        people.member(name)
    learner, of_learner = people.member(ONE)
    learner.mesh.choose_peers(voters, accept_others=False)
    people.network.clock.wait_for(lambda: learner.peers == voters, within=5)
    people.network.introducer.kill()
    new, of_new = people.member(newcomer)
    new.mesh.choose_peers(frozenset(), accept_others=True)
    answered = await people.run(of_new.take(await people.run(of_learner.make_offer())))
    await people.run(of_learner.take(answered.answer or ""))
    people.network.clock.wait_for(lambda: new.peers == {ONE, TWO, THREE}, within=10)
    new.mesh.choose_peers(voters, accept_others=False)
    people.network.clock.wait_for(lambda: learner.peers == new.peers == voters, within=1)


async def test_an_introducer_that_returns_connects_people_who_carry_a_code(people: People) -> None:
    (one, of_one), (two, of_two) = people.member(ONE), people.member(TWO)
    answered = await people.run(of_two.take(await people.run(of_one.make_offer())))
    people.network.introducer.is_up = True
    people.network.clock.wait_for(lambda: all_connected([one, two]), within=30)
    with pytest.raises(CodeRefused) as refused:
        await people.run(of_one.take(answered.answer or ""))
    assert refused.value.fault is CodeFault.CONNECTED
    check_messages(one, two)


async def test_a_code_that_cannot_be_used_says_why(people: People) -> None:
    (_, of_one), (_, of_two) = people.member(ONE), people.member(TWO)
    offers = [await people.run(of_one.make_offer()) for _ in range(4)]
    oldest = await people.run(of_two.take(offers[0]))
    _, of_stranger = people.member(THREE, key="1" * 32)
    for reader, code, fault in (
        (of_one, offers[3], CodeFault.OWN),
        (of_one, oldest.answer, CodeFault.OUTDATED),
        (of_two, offers[3][:100], CodeFault.INCOMPLETE),
        (of_stranger, offers[3], CodeFault.INCOMPLETE),
    ):
        with pytest.raises(CodeRefused) as refused:
            await people.run(reader.take(code or ""))
        assert refused.value.fault is fault


async def test_an_answer_that_nobody_takes_ends_the_attempt(people: People) -> None:
    (_, of_one), (two, of_two) = people.member(ONE), people.member(TWO)
    await people.run(of_two.take(await people.run(of_one.make_offer())))
    people.network.clock.wait_for(lambda: bool(two.events_of(ConnectionFailed)), within=1000)
    of_one.close()
    of_two.close()


async def test_a_code_does_not_wait_for_a_stun_server_that_is_silent(
    people: People, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(exchange.CodePeering, "on_gathered", lambda _: None)
    monkeypatch.setattr(exchange, "GATHERING", 0.2)
    _, of_one = people.member(ONE)
    assert is_offer(await people.run(of_one.make_offer()))
    monkeypatch.setattr(exchange, "GATHERING", 0.0)
    with pytest.raises(OSError, match="not described in time"):
        await of_one.make_offer()


async def test_a_waiting_browser_always_has_an_address_to_try(
    people: People, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Firefox gives up otherwise."""
    monkeypatch.setattr(exchange, "KEEP_TRYING", 0.0)
    tried: list[str] = []
    monkeypatch.setattr(
        SimulatedConnection, "take_candidate", lambda _, one: tried.append(one.candidate)
    )
    (one, of_one), (two, of_two) = people.member(ONE), people.member(TWO)
    answered = await people.run(of_two.take(await people.run(of_one.make_offer())))
    await asyncio.sleep(0.01)
    assert len({*tried}) == len(tried) > 1
    await people.run(of_one.take(answered.answer or ""))
    people.network.clock.wait_for(lambda: all_connected([one, two]), within=2)
    await asyncio.sleep(0)
    tried.clear()
    await asyncio.sleep(0.01)
    assert tried == []
