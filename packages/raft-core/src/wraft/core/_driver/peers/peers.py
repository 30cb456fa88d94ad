"""A member's side of the network: what it sends, whom it accepts, and whom it needs."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, NamedTuple

from wraft.core._config import MAX_PENDING
from wraft.core._consensus.effects import Input, Received
from wraft.core._consensus.state import RaftState
from wraft.core._driver.peers.datagrams import DatagramRouter, OnDatagram
from wraft.core._driver.peers.dropped_messages import DroppedMessages
from wraft.core._driver.peers.full_cluster import FullCluster
from wraft.core._driver.peers.outbox import Outbox
from wraft.core._driver.peers.peer_headers import PeerHeaders
from wraft.core._driver.peers.state_transfer import StateTransfers
from wraft.core._driver.peers.versions import ClusterVersion
from wraft.core._driver.timer_queue import Timers
from wraft.core._driver.trust import Trust
from wraft.core._state_machine import StateMachine
from wraft.core._types import NodeId
from wraft.core._wire.messages import Greeting

SMALL_CLUSTER: Final = 8
"""Clusters of up to this many members are fully connected."""


class NeededPeers(NamedTuple):
    """The arguments of `SelectiveTransport.choose_peers`."""

    needed: frozenset[NodeId] | None
    accept_others: bool


def needed_peers(raft: RaftState) -> NeededPeers:
    """Return the peers that this member needs connections to.

    - A leader needs all members, and so does a voter, which may become leader at any time.
    - A learner needs the voters. Without a leader it also accepts others, because there may be new
      voters that it does not know.
    - A new member does not know the voters, and waits for them to connect.
    - A small cluster is fully connected, so that promoting a learner needs no new connection.

    A member that reaches none of the peers it needs connects to all, as
    `interfaces.SelectiveTransport` requires.
    """
    configuration = raft.configuration
    if not configuration.members:
        return NeededPeers(frozenset(), accept_others=True)
    needs_all = raft.node_id in configuration.all_voters or raft.leadership is not None
    if needs_all or len(configuration.members) <= SMALL_CLUSTER:
        return NeededPeers(None, accept_others=True)
    if raft.leader is None:
        return NeededPeers(configuration.all_voters, accept_others=True)
    return NeededPeers(configuration.all_voters | {raft.leader}, accept_others=False)


class Peers:
    """Everything that a driver keeps about the other members.

    :param put: queues an input for the next step
    :param on_needed: called now, and whenever the result of `needed_peers` changes
    """

    __slots__ = (
        "_needed",
        "_on_needed",
        "_raft",
        "datagrams",
        "dropped",
        "full",
        "headers",
        "outbox",
        "transfers",
        "versions",
    )

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        *,
        send: Callable[[NodeId, bytes], bool],
        clock: Callable[[], float],
        wall_clock: Callable[[], float],
        put: Callable[[Input], None],
        on_datagram: OnDatagram,
        on_needed: Callable[[NeededPeers], None] | None,
    ) -> None:
        self._raft = raft
        self.dropped = DroppedMessages(raft.node_id)
        self.outbox = Outbox(send, put, self.dropped, MAX_PENDING)
        self.headers = PeerHeaders(raft, self.dropped, put, self.outbox.transmit, wall_clock)
        self.outbox.header = self.headers.encoded
        self.full = FullCluster(raft, partial(self.headers.greet, is_full=True))
        transmit = self.outbox.transmit_direct
        self.datagrams = DatagramRouter(raft, self.dropped, transmit, on_datagram)
        self.transfers = StateTransfers(raft, machine, trust, transmit, clock)
        self.versions = ClusterVersion(raft)
        self._on_needed = on_needed
        self._needed: NeededPeers | None = None
        self._update_needed()

    def timers(self) -> Timers:
        """Return the parts that have deadlines."""
        return {part: part.due for part in (self.datagrams, self.transfers)}

    def on_connected(self, connected: frozenset[NodeId]) -> None:
        """The set of connected peers has changed."""
        for part in self.dropped, self.headers, self.datagrams, self.transfers:
            part.peers_changed(connected)

    def on_step(self, inputs: Sequence[Input]) -> None:
        """Read the greetings in a step that was not routine."""
        self.full.on_step(inputs)
        for item in inputs:
            if isinstance(item, Received) and isinstance(item.message, Greeting):
                self.versions.on_greeting(item.sender, item.message.version)

    def announce_changes(self, now: float) -> None:
        """Tell the peers and the transport of a new configuration, leader or term."""
        if self.headers.update():
            self.outbox.header = self.headers.encoded
            self.headers.greet_all()
        self._update_needed()
        if self.headers.other_clusters:
            self.headers.greet_other_clusters(now)

    def _update_needed(self) -> None:
        if self._on_needed is not None and (needed := needed_peers(self._raft)) != self._needed:
            self._needed = needed
            self._on_needed(needed)
