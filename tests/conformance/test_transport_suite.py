"""The transport suite accepts a bad network, and rejects a transport that breaks a guarantee."""

import tempfile
from collections.abc import Sequence

import pytest

from examples.own_transport.socket_transport import SocketTransport
from tests.conformance import broken_transports as broken
from tests.conformance.outcomes import BOTH_TIERS, case, failure, failures, names
from wraft.core.interfaces import Transport
from wraft.core.memory import MemoryNetwork, MemoryTransport
from wraft.testing.conformance import TransportConformance

BROKEN: dict[str, tuple[type[MemoryTransport], ...]] = {
    "members_are_connected_as_they_start": (broken.ReportsItself, broken.ReportsMutableSet),
    "members_can_start_in_any_order": (broken.FindsOnlyEarlierMembers,),
    "a_stopped_member_is_no_longer_a_peer": (
        broken.KeepsStoppedPeers,
        broken.AlwaysReturnsTrue,
        broken.ReportsNoEmptySet,
    ),
    "ids_can_have_names_and_be_prefixes_of_each_other": (broken.MatchesIdsByPrefix,),
    "unusual_ids_work_or_are_rejected": (broken.SplitsIdsAtColon,),
    "a_restarted_member_is_connected_again": (broken.NeverReconnects, broken.KeepsDeadConnection),
    "members_can_be_idle_or_absent_for_seconds": (broken.ExpiresWhenIdle,),
    "payloads_arrive_with_their_sender": (
        broken.ReportsWrongSender,
        broken.SendsToAll,
        broken.DeliversBytearray,
        broken.DeliversInsideSend,
        broken.DeliversInThread,
        broken.ReturnsFalseButSends,
    ),
    "max_payload_is_enough_for_a_member": (broken.HasSmallLimit,),
    "payloads_can_have_any_bytes_and_sizes": (broken.Truncates, broken.SendsText),
    "equal_payloads_all_arrive": (broken.DropsEqualPayloads,),
    "many_payloads_can_be_sent_concurrently": (broken.JoinsPayloads,),
    "large_payloads_of_several_senders_do_not_mix": (broken.SharesReassemblyBuffer,),
    "a_payload_over_max_payload_raises_value_error": (broken.HasNoLimit,),
    "send_to_an_unknown_member_returns_false": (
        broken.AlwaysReturnsTrue,
        broken.RaisesForUnknownMember,
    ),
    "send_to_a_dying_member_neither_raises_nor_blocks": (
        broken.WaitsForLockInSend,
        broken.RaisesForUnknownMember,
        broken.SleepsInSend,
    ),
    "the_send_buffer_is_reused": (broken.NeverFreesBuffer,),
    "a_callback_can_send": (broken.RefusesInsideDeliver,),
    "no_callback_is_called_after_stop": (broken.CallsBackAfterStop,),
    "no_callback_is_called_after_a_stop_during_a_handshake": (broken.CompletesHandshakeAfterStop,),
    "stop_can_be_repeated": (broken.StopsOnce,),
    "a_transport_can_be_stopped_without_a_start": (broken.StopsOnlyAfterStart,),
    "a_stopped_transport_sends_nothing": (broken.SendsAfterStop,),
    "stop_ends_all_tasks_and_threads": (broken.LeavesTaskRunning, broken.HangsInStop),
    "a_cluster_replicates_through_snapshots_and_restarts": (
        broken.NeverReconnects,
        broken.KeepsDeadConnection,
    ),
}
ON_THE_REAL_CLOCK = (broken.DeliversInThread, broken.SleepsInSend, broken.WaitsForLockInSend)

BROKEN_SOCKETS: dict[str, dict[type[SocketTransport], str]] = {
    "a_lost_connection_is_replaced": {broken.DialsOnce: "The connections were cut"},
    "closing_an_old_connection_does_not_affect_its_replacement": {
        broken.RemovesReplacement: "no newer connection has replaced it"
    },
    "a_partly_received_payload_is_discarded": {broken.KeepsPartialPayload: "never sent that"},
    "a_frozen_peer_does_not_block_sends_to_others": {broken.SharesSendBuffer: "own send buffer"},
    "a_frozen_peer_does_not_keep_others_from_connecting": {broken.DialsInTurn: "Dial peers"},
    "a_stream_can_arrive_in_small_pieces": {broken.ReadsLengthOnce: "never sent that"},
    "send_to_a_member_that_does_not_read_neither_blocks_nor_piles_up": {
        broken.BuffersWithoutLimit: "has no limit",
        broken.UsesBlockingSocket: "send called socket.sendall",
        broken.SpinsWhileBufferIsFull: "send blocked the event loop",
    },
}
"""With a part of the expected message."""


def suite_of(transport: type[MemoryTransport]) -> type[TransportConformance]:
    class Suite(TransportConformance):
        async def open(self, count: int) -> Sequence[Transport]:
            network = MemoryNetwork()
            return [transport(network, 300_000) for _ in range(count)]

    return Suite


@pytest.mark.parametrize(
    "test, transport",
    [
        case(test, transport, real_clock=transport in ON_THE_REAL_CLOCK)
        for test, transports in BROKEN.items()
        for transport in transports
    ],
)
async def test_a_broken_transport_fails(test: str, transport: type[MemoryTransport]) -> None:
    assert await failure(suite_of(transport), test) is not None


@pytest.mark.parametrize(
    "test, kind",
    [case(test, kind, real_clock=True) for test, kinds in BROKEN_SOCKETS.items() for kind in kinds],
)
async def test_broken_sockets_fail(test: str, kind: type[SocketTransport]) -> None:
    class Suite(TransportConformance):
        timeout = 10

        async def open(self, count: int) -> Sequence[Transport]:
            return [kind(folder) for _ in range(count)]

    with tempfile.TemporaryDirectory() as folder:
        assert BROKEN_SOCKETS[test][kind] in str(await failure(Suite, test))


@BOTH_TIERS
@pytest.mark.parametrize("transport", [broken.Wrapper, broken.Unreliable, broken.Busy])
async def test_a_correct_transport_passes(transport: type[MemoryTransport], slow: bool) -> None:
    assert await failures(suite_of(transport), slow=slow) == {}


def test_every_test_of_the_suite_can_fail() -> None:
    assert BROKEN.keys() | BROKEN_SOCKETS.keys() == names(TransportConformance)


async def test_the_missing_hook_is_named() -> None:
    with pytest.raises(NotImplementedError, match="async def open"):
        await TransportConformance().open(2)
