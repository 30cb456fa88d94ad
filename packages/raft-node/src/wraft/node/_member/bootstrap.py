"""Bootstraps a cluster on a running member, for `wraft init` and `Member.init`.

Nothing else creates a cluster, so a service manager that restarts members cannot create a second
one. A person might still run `init` twice, so the member first waits for the others and listens:
members of an existing cluster greet each new peer immediately, even without a leader.
"""

import asyncio
from random import SystemRandom
from typing import Any, Final

from wraft.core import (
    STABLE,
    Node,
    OperationRefused,
    OutcomeUnknown,
    RaftError,
    Status,
    Transport,
    is_keeper,
)
from wraft.core.interfaces import SelectiveTransport
from wraft.node._member.network import for_operator, keeper_part, parts_of
from wraft.transport.common import CombinedTransport, Kind, PeerState
from wraft.transport.keeper import KeeperTransport
from wraft.transport.webrtc import IntroducerState, MeshTransport

CONNECT_TIMEOUT: Final = 10.0
"""Seconds to keep trying known peers after enough members have connected."""
LISTEN_SECONDS: Final = (0.5, 1.5)
"""How long to listen to connected peers. It is randomized so that, if two members are initialized
concurrently, one hears from the other."""

_POLL_INTERVAL: Final = 0.02


async def bootstrap_cluster(
    node: Node[Any], transport: Transport, kind: Kind, *, alone: bool, by: str, seconds: float
) -> str:
    """See `Member.init`."""
    clock = asyncio.get_running_loop().time
    end = clock() + seconds
    keepers = keeper_part(transport) if kind is Kind.KEPT else None
    if kind is Kind.KEPT and keepers is None:
        raise OperationRefused(
            "no cluster was created: this key is for a kept cluster. Run the member with --keeper "
            "URL, or use a key from `wraft new` without --kept"
        )
    if keepers is not None:
        alone = True
    await _look_for_cluster(node, transport, 1 if alone else node.config.target_size, end)
    node.admin.bootstrap(await_voters=not alone, by=by)
    status = node.status()
    voters = 1 if alone else status.configuration.target_size
    while not (status.configuration.settled and len(status.voters) >= voters):
        if status.peers.other_clusters:
            raise OutcomeUnknown(
                f"the cluster {status.cluster} was created, but another member created one at the "
                "same time: `wraft status` says how to continue with one"
            )
        if status.error is not None or clock() >= end:
            raise OutcomeUnknown(
                f"the cluster {status.cluster} was created, but is not complete: "
                f"{status.error or '`wraft status` shows what it is waiting for'}"
            )
        await asyncio.sleep(_POLL_INTERVAL)
        status = node.status()
    if keepers is not None:
        try:
            await keepers.keep(node.admin, by=by)
        except RaftError as error:
            raise OutcomeUnknown(
                f"the cluster {status.cluster} was created, but its keepers do not vote yet: "
                f"{error} Run `wraft members keep` to retry."
            ) from error
    return status.cluster


async def _look_for_cluster(node: Node[Any], transport: Transport, size: int, end: float) -> None:
    """Return once a cluster is known, or `size` members are connected and none reports one.

    :raises OperationRefused: neither has happened by the time `end`
    """
    clock = asyncio.get_running_loop().time
    if isinstance(transport, SelectiveTransport) and not node.status().cluster:
        transport.choose_peers(None, accept_others=True)  # A new member only waits for voters.
    connect_deadline = (clock() + min(end, clock() + 2 * CONNECT_TIMEOUT)) / 2
    listen = SystemRandom().uniform(*LISTEN_SECONDS)
    quiet_since = clock()
    connected = node.status().connected
    while not _is_decided(status := node.status()):
        obstacle = _obstacle(status, transport, size, wait_for_peers=clock() < connect_deadline)
        if obstacle is not None or status.connected != connected:
            quiet_since = clock()
            connected = status.connected
        if obstacle is None and (not connected or clock() >= quiet_since + listen):
            return
        if clock() >= end:
            obstacle = obstacle or "the timeout was too short to hear from the other members"
            raise OperationRefused(f"no cluster was created: {obstacle}")
        await asyncio.sleep(_POLL_INTERVAL)


def _is_decided(status: Status) -> bool:
    """Whether `Admin.bootstrap` will refuse."""
    return bool(status.term or status.peers.in_cluster or status.error)


def _obstacle(
    status: Status, transport: Transport, size: int, *, wait_for_peers: bool
) -> str | None:
    """Return why a cluster might exist undetected, or None."""
    for part in parts_of(transport):
        if isinstance(part, MeshTransport) and part.introducer_state is not IntroducerState.JOINED:
            errors = (for_operator(introducer).error or "" for introducer in part.introducers)
            return (
                f"cannot check for an existing cluster without the introducer. {' '.join(errors)}"
            )
        if isinstance(part, KeeperTransport):
            for keeper in part.keepers:
                if not keeper.connected:
                    why = keeper.error or "It is not connected."
                    return (
                        "cannot check for an existing cluster "
                        f"without the keeper {keeper.url}. {why}"
                    )
    for peer, error in status.peers.incompatible.items():
        return f"{peer} may already be in one: {error}"
    # Windows do not become voters while a process is a member.
    least = STABLE if status.peers.voter_priorities[status.node_id] >= STABLE else 0
    may_vote = [
        peer
        for peer in status.connected
        if not is_keeper(peer) and status.peers.voter_priorities.get(peer, STABLE) >= least
    ]
    if (present := 1 + len(may_vote)) < size:
        return (
            f"{present} of {size} members are connected. Start the others, which may already have "
            "a cluster. If there has never been a cluster and they will join later, pass --alone"
        )
    if wait_for_peers and _is_connecting(transport):
        return "some addresses have not been tried yet"
    return None


def _is_connecting(transport: Transport) -> bool:
    peers = CombinedTransport(transport).stats()
    return any(getattr(part, "is_searching", False) for part in parts_of(transport)) or any(
        peer.state is not PeerState.CONNECTED for peer in peers.values()
    )
