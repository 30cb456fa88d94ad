"""Cluster configurations, and how one leads to the next (paper, section 6).

A configuration is in force as soon as its entry is in the log, committed or not. Voters change
through a joint configuration, in which both the old and the new voters need a majority.
"""

from collections.abc import Iterable, Mapping
from functools import cached_property
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from wraft.core.config import DEFAULT_QUOTA
from wraft.core.errors import InvariantBroken
from wraft.core.types import CLOSED, Count, Name, NodeId, Release, Requester, is_keeper
from wraft.core.wire.decoding import MsgpackDecoder

MAX_CONFIGURATION_BYTES: Final = 32 * 1024
"""No client can add members beyond this encoded size: an entry must fit into a message."""

MAX_METADATA_BYTES: Final = 96 * 1024
"""The encoded size of the metadata at most. It does not count for ``MAX_CONFIGURATION_BYTES``."""

MAX_TOMBSTONES: Final = 64
"""A configuration keeps this many tombstones, the newest, and always all of the last change.

A removed member without a tombstone is like a non-member: a leader can add it again by itself.
"""


MAX_CHOSEN: Final = 64
"""A configuration keeps this many members whose roles clients have chosen, the newest, and always
all of the last change."""


class Configuration(Struct, frozen=True, array_like=True, dict=True):
    """The members of a cluster, in sorted order.

    ``outgoing`` are the old voters while the configuration is joint, otherwise it is empty.
    ``demoted`` are those of them that become learners. ``tombstones`` are the members that clients
    have removed, the newest last. ``target_size`` is the number of voters up to which the cluster
    grows by itself; 0 means ``Config.target_size`` of the leader. ``change`` is the name of the
    last change that a client requested.

    ``cluster`` is the id of the cluster, made with its first configuration; "" only before a member
    has one. ``survivor`` names the member and the time of the forcing that began this
    ``generation``.
    ``state_version`` is the version of the replicated state that every member can apply.
    ``chosen`` are the members that a client has made voters or learners, the newest last: the
    leader does not change that by itself (``consensus.membership.automatic``).
    ``forced_at`` is when this generation began (``interfaces.ForcedState``).
    ``quota_bytes`` is the quota of the state for the commands after this configuration.
    ``awaits_voters``: the cluster has begun with one voter, and expects others
    (``membership.bootstrap``).
    ``app`` names the State of the member that began the cluster.
    ``metadata`` are names with values, sorted (``Admin.set_metadata``).
    ``by`` asked for this entry through the member ``via``. Both are "" in an automatic change.
    ``release`` applies the commands after this configuration (``extensions.state_versions``).
    """

    voters: tuple[NodeId, ...] = ()
    learners: tuple[NodeId, ...] = ()
    outgoing: tuple[NodeId, ...] = ()
    demoted: tuple[NodeId, ...] = ()
    tombstones: tuple[NodeId, ...] = ()
    target_size: Count = 0
    change: Name = ""
    cluster: Name = ""
    generation: Count = 0
    survivor: Name = ""
    state_version: Count = 0
    chosen: tuple[NodeId, ...] = ()
    forced_at: Count = 0
    quota_bytes: Count = DEFAULT_QUOTA
    awaits_voters: bool = False
    app: Name = ""
    metadata: tuple[tuple[Name, bytes], ...] = ()
    by: Requester = ""
    via: NodeId = ""
    release: Release | None = None

    @classmethod
    def of(
        cls,
        voters: Iterable[NodeId] = (),
        learners: Iterable[NodeId] = (),
        outgoing: Iterable[NodeId] = (),
        demoted: Iterable[NodeId] = (),
    ) -> "Configuration":
        """Make a configuration from members in any order. A voter is never also a learner."""
        voting = set(voters)
        leaving = set(outgoing)
        return cls(
            tuple(sorted(voting)),
            tuple(sorted(set(learners) - voting - leaving)),
            tuple(sorted(leaving)),
            tuple(sorted((leaving - voting) & set(demoted))),
        )

    @property
    def is_joint(self) -> bool:
        return bool(self.outgoing)

    @cached_property
    def all_voters(self) -> frozenset[NodeId]:
        """The voters of both majorities."""
        return frozenset(self.voters) | frozenset(self.outgoing)

    @cached_property
    def members(self) -> frozenset[NodeId]:
        """All voters and learners."""
        return self.all_voters | frozenset(self.learners)

    @cached_property
    def keepers(self) -> frozenset[NodeId]:
        """The keepers among the voters of both majorities (``extensions.keepers``)."""
        return frozenset(filter(is_keeper, self.all_voters))

    @cached_property
    def is_kept(self) -> bool:
        """Whether the voters are keepers. While joint, these are the new voters."""
        return any(map(is_keeper, self.voters))

    @cached_property
    def replicas(self) -> frozenset[NodeId]:
        """The members that have a state: all but keepers."""
        return frozenset(member for member in self.members if not is_keeper(member))

    @cached_property
    def electable(self) -> frozenset[NodeId]:
        """Who should lead: the voters, or any member with a state if the voters are keepers."""
        return self.replicas if self.is_kept else frozenset(self.voters)

    @cached_property
    def metadata_by_name(self) -> Mapping[str, bytes]:
        """The metadata, read-only."""
        return MappingProxyType(dict(self.metadata))

    @cached_property
    def is_closed(self) -> bool:
        """Whether the state is final, because it goes on in another cluster."""
        return CLOSED in self.metadata_by_name

    def metadata_with(
        self, changes: Iterable[tuple[str, bytes | None]]
    ) -> tuple[tuple[str, bytes], ...]:
        """Return the metadata after these changes. None deletes a name."""
        merged = dict([*self.metadata, *changes])
        return tuple(sorted((name, value) for name, value in merged.items() if value is not None))

    def with_members(self, voters: Iterable[NodeId], learners: Iterable[NodeId]) -> "Configuration":
        """Return a configuration with other members that is not joint."""
        return replace(
            self,
            voters=tuple(sorted(set(voters))),
            learners=tuple(sorted(set(learners) - set(voters))),
            outgoing=(),
            demoted=(),
        )

    def tombstones_with(self, removed: Iterable[NodeId]) -> tuple[NodeId, ...]:
        """Return the tombstones after these members were removed, at most ``MAX_TOMBSTONES``."""
        removed = frozenset(removed)
        new = sorted(removed - set(self.tombstones))
        if not new:
            return self.tombstones
        surplus = len(self.tombstones) + len(new) - MAX_TOMBSTONES
        earlier = [member for member in self.tombstones if member not in removed]
        dropped = earlier[: max(surplus, 0)]
        return (*(member for member in self.tombstones if member not in dropped), *new)

    def first_step_to(self, target: "Configuration") -> "Configuration":
        """Return the next configuration: joint if the voters change, otherwise the target."""
        if target.voters == self.voters:
            return target
        leaving = set(self.voters) - set(target.voters)
        return replace(
            target,
            learners=tuple(sorted(set(target.learners) - leaving)),
            outgoing=self.voters,
            demoted=tuple(sorted(leaving & set(target.learners))),
        )

    def leave_joint(self) -> "Configuration":
        """Return the configuration after a joint one, without the old voters."""
        after = self.with_members(self.voters, {*self.learners, *self.demoted})
        is_alone = len(self.voters) == 1 and not self.is_kept
        return replace(after, awaits_voters=self.awaits_voters and is_alone)


_encode = msgspec.msgpack.Encoder().encode
_decode = MsgpackDecoder(Configuration).decode


def encode_configuration(configuration: Configuration) -> bytes:
    """Return the data of a CONFIGURATION entry."""
    return _encode(configuration)


def encoded_size(part: object) -> int:
    """Return the bytes that a configuration, a change, or a part of one takes in a message."""
    return len(_encode(part))


def is_configuration(data: bytes) -> bool:
    """Whether ``data`` is valid in a CONFIGURATION entry. Check it in all entries from peers."""
    try:
        _decode(data)
    except msgspec.DecodeError:
        return False
    return True


def decode_configuration(data: bytes) -> Configuration:
    """Decode the data of a CONFIGURATION entry in the log.

    :raises InvariantBroken: the data is invalid, although it was checked before it was appended
    """
    try:
        return _decode(data)
    except msgspec.DecodeError as error:
        raise InvariantBroken(f"a configuration entry cannot be read: {error}") from error
