"""Who answers at which address, as a person wants to know it."""

import pytest

from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import KEY, connected
from tools.harness.ports import free_ports
from wraft.transport.tcp import TcpTransport

pytestmark = pytest.mark.real_clock


async def test_one_member_leads_to_all_addresses(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    one = await start(1)
    two = await start(2, join=one.address)
    await connected(one, two)
    nobody = f"127.0.0.1:{free_ports(1)[0]}"
    stranger = TcpTransport(KEY, join=[one.address, nobody])
    for transport in stranger, one.transport:
        reports = {report.address: report for report in await transport.probe()}
        assert {address: reports[address].member for address in (one.address, two.address)} == {
            one.address: one.node_id,
            two.address: two.node_id,
        }
        assert reports[two.address].owner == two.node_id
        assert abs(reports[two.address].clock_ahead) < 60
    (failed,) = [report for report in await stranger.probe() if not report.member]
    assert (failed.address, failed.error) == (nobody, "Connection refused")
    assert one.peers == {two.node_id}, "nobody took it for a member"


async def test_the_addresses_of_removed_members_are_left_out(start: StartMember) -> None:
    one = await start(1)
    removed = await start(2, join=one.address)
    await connected(one, removed)
    await removed.transport.stop()
    assert len(await one.transport.probe()) == 2
    (report,) = await one.transport.probe({one.node_id})
    assert report.member == one.node_id
