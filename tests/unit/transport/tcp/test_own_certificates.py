"""Certificates of one's own decide who is a member, and for how long. All here know the key."""

import asyncio
import datetime as dt
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from tests.unit.transport.tcp.authority import CLIENT, SERVER, Authority, Usage, trust
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import KEY, check_messages, connected
from tests.waiting import eventually
from wraft.coordination import Coordination
from wraft.core import InvalidConfig
from wraft.node import Member
from wraft.transport.common import ConnectionSettings
from wraft.transport.tcp import CertificateFiles, TcpClient
from wraft.transport.tcp import _certificates as certificates

pytestmark = pytest.mark.real_clock

OFTEN = ConnectionSettings(ping_interval=0.02, dead_after=3600)
"""Certificates are checked in each round of pings."""


@pytest.mark.slow
@pytest.mark.parametrize("it_listens", [False, True])
@pytest.mark.parametrize(
    "own, of_issuer", [([CLIENT], []), ([SERVER], []), ([], [CLIENT])], ids=str
)
async def test_a_certificate_for_one_direction_makes_no_member(
    start: StartMember, tmp_path: Path, own: Usage, of_issuer: Usage, it_listens: bool
) -> None:
    root = Authority()
    valid = CertificateFiles(*root.issue(tmp_path / "valid"))
    other = CertificateFiles(*Authority(root, usage=of_issuer).issue(tmp_path / "it", usage=own))
    listener = await start(1, certificates=other if it_listens else valid)
    dialer = await start(2, certificates=valid if it_listens else other, join=listener.address)
    await eventually(lambda: dialer.events, "the attempt ends")
    assert listener.changes == dialer.changes == []
    assert "Connected" not in str(dialer.events)


async def test_a_certificate_without_a_usage_is_for_members(
    start: StartMember, tmp_path: Path
) -> None:
    files = CertificateFiles(*Authority(Authority()).issue(tmp_path, usage=()))
    one = await start(1, certificates=files)
    await connected(one, await start(2, certificates=files, join=one.address))


async def test_only_the_connections_of_a_dropped_authority_end(
    start: StartMember, tmp_path: Path
) -> None:
    old, new = Authority(), Authority()
    own, stays, goes = (
        CertificateFiles(*authority.issue(tmp_path / name, trusts=[old, new]))
        for name, authority in (("own", new), ("stays", new), ("goes", old))
    )
    one = await start(1, certificates=own, settings=OFTEN)
    two = await start(2, certificates=stays, join=one.address)
    three = await start(3, certificates=goes, join=one.address)
    await connected(one, two, three)
    serve = Mock()
    one.transport.serve_clients(serve)
    await TcpClient(KEY, one.address, certificates=goes).connect(print, print)
    await eventually(lambda: serve.called, "the client is served")
    trust(tmp_path / "own", new)
    await eventually(lambda: one.lost, "a connection ends")
    serve.return_value.on_closed.assert_called_once()
    await check_messages(one, two)
    assert [peer for peer, _ in one.lost] == [three.node_id]
    assert "no longer trusted" in str(one.events)


async def test_a_client_leaves_a_member_whose_authority_it_has_dropped(
    start: StartMember, tmp_path: Path
) -> None:
    authority = Authority()
    own = CertificateFiles(*authority.issue(tmp_path / "member"))
    files = CertificateFiles(*authority.issue(tmp_path / "client", usage=[CLIENT]))
    member = await start(1, certificates=own, settings=OFTEN)
    member.transport.serve_clients(lambda _: SimpleNamespace(on_message=print, on_closed=list))
    ended: list[str] = []
    client = TcpClient(KEY, member.address, certificates=files, settings=OFTEN)
    await client.connect(print, ended.append)
    trust(tmp_path / "client", Authority())
    await eventually(lambda: ended, "the connection ends")


@pytest.mark.parametrize("own, of_issuer", [(3000, 9000), (9000, 3000)])
async def test_a_connection_ends_when_a_certificate_of_its_chain_expires(
    start: StartMember, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, own: int, of_issuer: int
) -> None:
    root = Authority()
    lasting = CertificateFiles(*root.issue(tmp_path / "lasting"))
    brief = CertificateFiles(*Authority(root, year=of_issuer).issue(tmp_path / "brief", year=own))
    one = await start(1, certificates=lasting, settings=OFTEN)
    await connected(one, await start(2, certificates=brief, join=one.address))
    later = dt.datetime(3000, 1, 2, tzinfo=dt.UTC)
    monkeypatch.setattr(certificates, "time", SimpleNamespace(time=later.timestamp))
    # The member shares this event loop, so its next round comes first on any machine.
    await asyncio.sleep(2 * OFTEN.ping_interval)
    assert "its certificate has expired" in str(one.events)


@pytest.mark.parametrize("way", [{"introducer": "ws://h/v1"}, {"keeper": "ws://h/keeper/v1"}])
def test_no_other_way_in_passes_by_the_certificates(tmp_path: Path, way: dict[str, Any]) -> None:
    files = Authority().issue(tmp_path)
    with pytest.raises(InvalidConfig, match="with an introducer or a keeper"):
        Member(Coordination(), KEY, listen=":0", certificates=files, **way)


def test_a_member_with_the_certificate_of_a_client_is_told_so(tmp_path: Path) -> None:
    files = Authority().issue(tmp_path, usage=[CLIENT])
    with pytest.raises(InvalidConfig, match="both serverAuth and clientAuth"):
        Member(Coordination(), KEY, listen=":0", certificates=files)
