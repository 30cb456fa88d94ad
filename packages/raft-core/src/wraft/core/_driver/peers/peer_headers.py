"""Checks the header of each incoming message, and builds this member's own header."""

from collections.abc import Callable
from collections.abc import Set as AbstractSet
from math import inf
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from wraft.core._consensus.effects import HeaderReceived, Input, Send
from wraft.core._consensus.membership.other_clusters import (
    are_separate,
    check_app,
    own_header,
    why_incompatible,
)
from wraft.core._consensus.state import RaftState
from wraft.core._driver.peers.dropped_messages import DroppedMessages
from wraft.core._driver.peers.versions import OWN_VERSION
from wraft.core._types import (
    NO_CLUSTER,
    Index,
    NodeId,
    Term,
    generation_of,
    is_keeper,
    timestamp_of,
)
from wraft.core._wire.codec import decode_any_message, decode_header, encode_header, header_size
from wraft.core._wire.messages import NO_HEADER, AnyMessage, FetchLog, FetchReply, Greeting, Header
from wraft.core.errors import MalformedMessage

_CLUSTER: Final = "the cluster with this key"


class OtherCluster(Struct, frozen=True):
    """The cluster of a connected peer that is not in this member's cluster."""

    cluster: str
    """Its id."""
    voters: int
    commit_index: Index
    """How many entries it has committed, as far as the peer knows."""


class PeerHeaders:
    """What connected peers report about themselves.

    :param put: queues an input for the next step
    :param send: sends a message immediately
    :param wall_clock: returns seconds since 1970
    """

    def __init__(
        self,
        raft: RaftState,
        dropped: DroppedMessages,
        put: Callable[[Input], None],
        send: Callable[[Send], None],
        wall_clock: Callable[[], float],
    ) -> None:
        self.other_clusters: dict[NodeId, OtherCluster] = {}
        self._own = own_header(raft)
        self.encoded = encode_header(self._own)
        """The header of this member's messages."""
        self._raft = raft
        self._dropped = dropped
        self._put = put
        self._send = send
        self._wall_clock = wall_clock
        self._received: dict[NodeId, Header] = {}
        """Each peer's latest header. The one in `raft` may be stale until the next step."""
        self.accepted: dict[NodeId, bytes] = {}
        """Each peer's encoded header that `check` has accepted, so that it is checked once."""
        self._greeting = self._make_greeting()
        self._next_greeting = -inf

    def update(self) -> bool:
        """Rebuild the header after the configuration, the leader or the term has changed.

        Returns True if the header changed, in which case the caller must call `greet_all`.

        :raises WrongApp: a keeper has sent another app's configuration, which is not stored yet
        """
        own = own_header(self._raft)
        configuration = self._raft.configuration
        # The log of a draft begins with real configurations if a sole member has converted it.
        if configuration.keepers or not own.is_draft:
            check_app(_CLUSTER, configuration, own)
        if own == self._own:
            return False
        self._own = own
        self.encoded = encode_header(own)
        self.accepted.clear()  # Other peers may be acceptable now.
        return True

    def peers_changed(self, connected: AbstractSet[NodeId]) -> None:
        """Greet new peers, and forget those that are gone."""
        for known in (self._received, self.accepted, self.other_clusters):
            for peer in known.keys() - connected:
                del known[peer]
        new = connected - self._raft.connected
        if new and own_header(self._raft) != NO_HEADER:
            self.greet(tuple(sorted(new)))
            self._inquire(tuple(sorted(filter(is_keeper, new))))

    def _inquire(self, keepers: tuple[NodeId, ...]) -> None:
        """Ask for the headers of copies that a restored cluster cannot know from its backup."""
        configuration = self._raft.configuration
        if keepers and configuration.is_restored and not configuration.keepers:
            self._send(Send(keepers, FetchLog(after=self._raft.commit_index)))

    def check(self, peer: NodeId, payload: bytes) -> bytes | None:
        """Return the encoded header, or None if the message must be ignored.

        :raises MalformedMessage, UnsupportedVersion: its header cannot be read
        :raises WrongApp: this member has no cluster, and the peer's belongs to another app
        """
        raft = self._raft
        header = decode_header(payload)
        own = own_header(raft)
        self.accepted.pop(peer, None)  # If the peer reverts to that header, check it again.
        # After a reconnection, inputs that are still queued may change what `raft` has.
        known = self._received.get(peer, None if peer in raft.headers else NO_HEADER)
        self._received[peer] = header
        if header != known:
            self._put(HeaderReceived(peer, header))
        if why_incompatible(own, header):
            if own.cluster == NO_CLUSTER and header.cluster != NO_CLUSTER:
                check_app(_CLUSTER, header, own)
            if own.cluster != NO_CLUSTER and header.cluster == NO_CLUSTER:
                self._dropped.count += 1
                return None  # The peer stops, and says why.
        elif are_separate(own, header):
            self._on_other_cluster(peer, header, decode_any_message(payload))
            return None
        self.other_clusters.pop(peer, None)
        refusal = None if is_keeper(peer) else why_incompatible(own, header)
        if refusal is not None:
            self._dropped.count += 1
            self._dropped.add_incompatible(peer, refusal)
            return None
        self.accepted[peer] = payload[: header_size(payload)]
        return self.accepted[peer]

    def check_term(self, peer: NodeId, term: Term) -> None:
        """Check a newer term in an accepted message, as a wrong generation would stop us.

        :raises MalformedMessage: the header has another generation
        """
        generation = self._received[peer].generation
        if generation_of(term) != generation:
            raise MalformedMessage(f"a member of generation {generation} cannot have term {term}")

    def _on_other_cluster(self, peer: NodeId, header: Header, message: AnyMessage) -> None:
        """Record what a greeting or a keeper says about another cluster, and drop the rest."""
        is_known = False
        if isinstance(message, Greeting):
            is_known = peer in self.other_clusters
            other = OtherCluster(header.cluster_id, message.voters, message.commit_index)
            self.other_clusters[peer] = other
        elif is_keeper(peer) and isinstance(message, FetchReply):  # A keeper never greets.
            is_known = True
            self.other_clusters[peer] = OtherCluster(header.cluster_id, 1, message.commit_index)
        else:
            self._dropped.count += 1
        if not is_known:
            # The peer may have assumed that an earlier greeting came from its own cluster.
            self.greet((peer,))

    def greet_all(self) -> None:
        """Send the new header to all connected peers.

        They may have considered this member part of another cluster, or may need to from now on.
        """
        self.greet(tuple(sorted(self._raft.connected)))

    def greet_other_clusters(self, now: float) -> None:
        """Send their members this cluster's summary, at most once per election timeout.

        Someone may be about to choose between the clusters.
        """
        if now >= self._next_greeting and self._make_greeting() != self._greeting:
            self._next_greeting = now + self._raft.config.election_timeout
            self.greet(tuple(sorted(self.other_clusters)))

    def greet(
        self, peers: tuple[NodeId, ...], *, asks_time: bool = False, is_full: bool = False
    ) -> None:
        """Send these peers a `Greeting`."""
        self._greeting = self._make_greeting()
        time = timestamp_of(self._wall_clock())
        self._send(
            Send(peers, replace(self._greeting, time=time, asks_time=asks_time, is_full=is_full))
        )

    def _make_greeting(self) -> Greeting:
        raft = self._raft
        return Greeting(
            voters=len(raft.configuration.voters),
            commit_index=raft.commit_index,
            version=OWN_VERSION,
        )
