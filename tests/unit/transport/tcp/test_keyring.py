"""A transport changes its cluster key while it runs."""

from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from tests.unit.transport.tcp.authority import Authority
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import KEY, Member, check_messages, connected
from tests.waiting import eventually
from wraft.transport.common import AddressFailed
from wraft.transport.common.cluster_key import cluster_name
from wraft.transport.tcp import CertificateFiles, NoMemberFound, TcpClient
from wraft.transport.tcp.control_frames import Prover

pytestmark = pytest.mark.real_clock

NEW = "7" * 32
BOTH = (KEY, NEW)
RETIRED = (cluster_name(KEY),)


@pytest.fixture(params=["derived certificates", "own certificates"])
def own(request: pytest.FixtureRequest, tmp_path: Path) -> Any:
    """Makes the option `certificates`."""
    if request.param.startswith("derived"):
        return lambda: None
    files = Authority().issue(tmp_path)
    return lambda: CertificateFiles(*files)


def failures(member: Member) -> str:
    return " ".join(event.reason for event in member.events if isinstance(event, AddressFailed))


async def test_members_that_have_proved_the_new_key_keep_their_connection(
    start: StartMember, own: Any
) -> None:
    one = await start(1, certificates=own())
    two = await start(2, certificates=own(), join=one.address)
    await connected(one, two)
    await one.transport.use_keys(BOTH)
    await check_messages(one, two)
    assert not one.transport.peers_with_newest_key()
    await two.transport.use_keys(BOTH)
    await eventually(one.transport.peers_with_newest_key, "the proof of the second")
    await eventually(two.transport.peers_with_newest_key, "the proof of the first")
    for member in (one, two):
        await member.transport.use_keys((NEW,), RETIRED)
        await check_messages(one, two)
    assert one.lost == two.lost == []


async def test_a_connection_that_has_proved_both_keys_stays_when_the_new_one_is_given_up(
    start: StartMember,
) -> None:
    one = await start(1)
    two = await start(2, join=one.address)
    await connected(one, two)
    for member in (one, two):
        await member.transport.use_keys(BOTH)
    await eventually(one.transport.peers_with_newest_key, "the proof of the second")
    await one.transport.use_keys((KEY, "6" * 32))
    assert not one.transport.peers_with_newest_key()
    assert one.lost == []
    await check_messages(one, two)


@pytest.mark.parametrize("key", BOTH)
@pytest.mark.parametrize("dials", [True, False])
async def test_a_member_with_both_keys_connects_to_one_with_either(
    start: StartMember, own: Any, key: str, dials: bool
) -> None:
    single = await start(1, key=key, certificates=own()) if dials else None
    both = Member(2, certificates=own(), join=single.address if single else ())
    await both.transport.use_keys(BOTH)
    await both.start()
    try:
        single = single or await start(1, key=key, certificates=own(), join=both.address)
        await connected(single, both)
        assert bool(both.transport.peers_with_newest_key()) == (key == NEW)
    finally:
        await both.transport.stop()


@pytest.mark.slow
async def test_a_member_with_the_old_key_loses_its_connection_and_is_told_why(
    start: StartMember, own: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It also sends back the proof of the new key that it has received."""
    one = await start(1, certificates=own())
    thief = await start(2, certificates=own(), join=one.address)
    await connected(one, thief)
    await one.transport.use_keys(BOTH)
    await check_messages(one, thief)
    with monkeypatch.context() as patch:
        stolen = thief.transport._mesh.links.current[one.node_id].info.proof
        patch.setattr(Prover, "prove", lambda *_: stolen)
        await thief.transport.use_keys((KEY,))
    await check_messages(one, thief)

    await one.transport.use_keys((NEW,), RETIRED)
    assert not one.peers
    await eventually(lambda: thief.transport.is_key_retired, "the refusal")
    assert "the key given here is an old one" in failures(thief)
    assert not thief.peers


async def test_a_stranger_is_not_told_of_the_rotation(start: StartMember) -> None:
    one = await start(1)
    await one.transport.use_keys((NEW,), RETIRED)
    stranger = await start(2, key="5" * 32, join=one.address)
    await eventually(lambda: "another cluster key" in failures(stranger), "the refusal")
    assert not stranger.transport.is_key_retired


async def test_the_old_key_opens_nothing_for_one_who_names_the_new_key(
    start: StartMember, own: Any
) -> None:
    """The names of the keys in the handshake are no secret."""
    one = await start(1, key=NEW, certificates=own())
    thief = Member(2, certificates=own(), join=one.address)
    thief.transport._keyring._offered = one.transport._keyring._offered
    await thief.start()
    try:
        await eventually(lambda: failures(thief), "the refusal")
        assert not one.changes
    finally:
        await thief.transport.stop()


async def test_only_the_client_with_the_old_key_loses_its_link(
    start: StartMember, own: Any
) -> None:
    member = await start(1, certificates=own())
    serve = Mock()
    member.transport.serve_clients(serve)
    await member.transport.use_keys(BOTH)
    old, new = (TcpClient(key, member.address, certificates=own()) for key in BOTH)
    old_ended: list[str] = []
    new_ended: list[str] = []
    await old.connect(print, old_ended.append)
    link = await new.connect(print, new_ended.append)
    await eventually(lambda: serve.call_count == 2, "both are served")

    await member.transport.use_keys((NEW,), RETIRED)
    serve.return_value.on_closed.assert_called_once()
    await eventually(lambda: old_ended, "the end of the old link")
    with pytest.raises(NoMemberFound, match="the key given here is an old one") as refusal:
        await old.connect(print, print)
    assert refusal.value.is_final
    assert not new_ended
    link.close("the test ends")
