"""Finds out whether a cluster with this key exists, before a member bootstraps one.

`--bootstrap` is often repeated after the data directory was lost. A second cluster with this key
would go on without the data of the first. So a new member first connects to the others with a
random id and listens. Members of a cluster greet each new peer at once, also without a leader.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from random import SystemRandom
from typing import Final

from wraft.core import NodeId, Transport, is_from_cluster
from wraft.node.member.introducer_problems import for_operator
from wraft.node.member.network import IntroducerTransport, Network, TransportWithStats, parts_of
from wraft.transport.common import PeerState, new_member_id
from wraft.transport.webrtc import IntroducerState, IntroducerStatus

CONNECT_TIMEOUT: Final = 10.0
"""Seconds to connect to the peers in the room."""
LISTEN_SECONDS: Final = (0.5, 2.0)
"""How long to listen to connected peers. Random, so that of two members that bootstrap at the same
time one hears the other."""

_POLL_INTERVAL: Final = 0.02

_log = logging.getLogger("wraft.node")


async def find_cluster(cluster_key: str, network: Network, *, name: str = "") -> NodeId | None:
    """Return a member of the cluster with this key, or None if none was heard.

    Waits for an introducer, if the network has any, however long it takes: without it, nobody knows
    that there is no cluster. Servers that are reached over TCP may know that there is one. Returns
    soon if nobody else is there.

    :param name: the name of the new member. A leader that adds the listener as a learner forgets it
        soon after that member has connected
    """
    transport = network.make_transport(cluster_key, accepts=False)
    if not isinstance(transport, TransportWithStats):
        return None
    members: list[NodeId] = []

    def deliver(peer: NodeId, payload: bytes) -> None:
        if is_from_cluster(payload):
            members.append(peer)

    await transport.start(new_member_id(name), deliver, lambda _: None)
    try:
        for part in parts_of(transport):
            if isinstance(part, IntroducerTransport):
                await _wait_for_introducer(part, members)
        await _listen(transport, members)
    finally:
        await transport.stop()
    return members[0] if members else None


async def _wait_for_introducer(transport: IntroducerTransport, members: list[NodeId]) -> None:
    logged: set[IntroducerStatus] = set()
    while transport.introducer_state is not IntroducerState.JOINED and not members:
        for one in map(for_operator, transport.introducers):
            if one.problem is not None and one not in logged:
                logged.add(one)
                _log.warning(
                    "this member waits for the introducer %s, to see whether the cluster "
                    "already exists: %s",
                    one.address,
                    one.problem,
                )
        await asyncio.sleep(_POLL_INTERVAL)


async def _listen(transport: TransportWithStats, members: list[NodeId]) -> None:
    """Wait until a member of a cluster was heard, or no peer is left that could be one."""
    loop = asyncio.get_running_loop()

    async def wait(seconds: float, is_over: Callable[[], bool]) -> None:
        end = loop.time() + seconds
        while not members and not is_over() and loop.time() < end:  # noqa: ASYNC110  likewise
            await asyncio.sleep(_POLL_INTERVAL)

    def all_connected() -> bool:
        return not _is_searching(transport) and all(
            peer.state is PeerState.CONNECTED for peer in transport.stats().values()
        )

    await wait(CONNECT_TIMEOUT, all_connected)
    if transport.stats():
        await wait(SystemRandom().uniform(*LISTEN_SECONDS), lambda: False)


def _is_searching(transport: Transport) -> bool:
    """Whether an address was not tried yet."""
    return any(getattr(part, "is_searching", False) for part in parts_of(transport))
