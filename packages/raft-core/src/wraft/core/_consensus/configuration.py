"""Cluster configurations, and the transitions between them (paper, section 6).

A configuration takes effect as soon as its entry is in the log, whether or not it is committed.
Voters change through a joint configuration, which needs majorities of both the old and new voters.
"""

from collections.abc import Iterable, Mapping
from functools import cached_property
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from wraft.core._config import DEFAULT_QUOTA
from wraft.core._types import (
    ANY_APP,
    AUTOMATIC,
    CLOSED,
    DRAFT,
    NO_CHANGE,
    NO_CLUSTER,
    NO_SURVIVOR,
    Count,
    Name,
    NodeId,
    Release,
    Requester,
    is_keeper,
)
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import InvariantBroken

MAX_CONFIGURATION_BYTES: Final = 32 * 1024
"""Clients cannot add members beyond this encoded size, because the entry must fit in a message."""

MAX_TOMBSTONES: Final = 64
"""How many of the newest tombstones are kept. Those of the last change are always kept.

A removed member without a tombstone is like any non-member: a leader may add it automatically.
"""

MAX_CHOSEN: Final = 64
"""How many of the newest `chosen` members are kept. Those of the last change always are."""


class Configuration(Struct, frozen=True, array_like=True, dict=True):
    """The members of a cluster, in sorted order, and its replicated settings.

    - `outgoing`: the old voters while the configuration is joint; otherwise empty.
    - `demoted`: the outgoing voters that become learners.
    - `tombstones`: the members that clients have removed, newest last.
    - `target_size`: how many voters to grow to; 0 means the leader's `Config.target_size`.
    - `change`: the name of the last change that a client requested.
    - `cluster`: the cluster id, chosen at bootstrap, or `NO_CLUSTER`.
    - `survivor`: the member and time of the forced recovery that began this `generation`.
    - `chosen`: the members whose roles a client has set, newest last. The leader does not change
      these roles automatically (`membership.automatic`).
    - `forced_at`: when this generation began (`interfaces.RecoveryAwareState`).
    - `quota_bytes`: the state quota for subsequent commands.
    - `awaits_voters`: the cluster began with one voter and expects more (`bootstrap`).
    - `app`: the name of the State of the member that bootstrapped the cluster.
    - `metadata`: sorted pairs of name and value (`Admin.set_metadata`).
    - `by`, `via`: who requested this entry, and through which member, or `AUTOMATIC`.
    - `release`: the release that applies subsequent commands (`extensions.releases`), or
      `DRAFT`.
    """

    voters: tuple[NodeId, ...] = ()
    learners: tuple[NodeId, ...] = ()
    outgoing: tuple[NodeId, ...] = ()
    demoted: tuple[NodeId, ...] = ()
    tombstones: tuple[NodeId, ...] = ()
    target_size: Count = 0
    change: Name = NO_CHANGE
    cluster: Name = NO_CLUSTER
    generation: Count = 0
    survivor: Name = NO_SURVIVOR
    forced_at: Count = 0
    chosen: tuple[NodeId, ...] = ()
    quota_bytes: Count = DEFAULT_QUOTA
    awaits_voters: bool = False
    app: Name = ANY_APP
    metadata: tuple[tuple[Name, bytes], ...] = ()
    by: Requester = AUTOMATIC
    via: NodeId = AUTOMATIC
    release: Release | None = None

    @classmethod
    def of(
        cls,
        voters: Iterable[NodeId] = (),
        learners: Iterable[NodeId] = (),
        outgoing: Iterable[NodeId] = (),
        demoted: Iterable[NodeId] = (),
    ) -> Configuration:
        """Build a configuration from members in any order. A voter is never also a learner."""
        voting = set(voters)
        leaving = set(outgoing)
        return cls(
            voters=tuple(sorted(voting)),
            learners=tuple(sorted(set(learners) - voting - leaving)),
            outgoing=tuple(sorted(leaving)),
            demoted=tuple(sorted((leaving - voting) & set(demoted))),
        )

    @property
    def is_joint(self) -> bool:
        return bool(self.outgoing)

    @property
    def is_draft(self) -> bool:
        return self.release == DRAFT

    @property
    def is_restored(self) -> bool:
        """Whether the cluster was created from a backup, which adds a part to its id."""
        return "/" in self.cluster

    @cached_property
    def all_voters(self) -> frozenset[NodeId]:
        """The voters of both majorities."""
        return frozenset(self.voters) | frozenset(self.outgoing)

    @cached_property
    def members(self) -> frozenset[NodeId]:
        return self.all_voters | frozenset(self.learners)

    @cached_property
    def keepers(self) -> frozenset[NodeId]:
        """The keepers among the voters of both majorities (`extensions.keepers`)."""
        return frozenset(filter(is_keeper, self.all_voters))

    @cached_property
    def replicas(self) -> frozenset[NodeId]:
        """The members that have a state: all but keepers."""
        return frozenset(member for member in self.members if not is_keeper(member))

    @cached_property
    def electable(self) -> frozenset[NodeId]:
        """The members that may lead: the voters, or every replica if the voters are keepers."""
        return self.replicas if self.keepers else frozenset(self.voters)

    @cached_property
    def metadata_by_name(self) -> Mapping[str, bytes]:
        return MappingProxyType(dict(self.metadata))

    @cached_property
    def is_closed(self) -> bool:
        """Whether the state is final, because another cluster has taken it over."""
        return CLOSED in self.metadata_by_name

    def metadata_with(
        self, changes: Iterable[tuple[str, bytes | None]]
    ) -> tuple[tuple[str, bytes], ...]:
        """Return the metadata after these changes. None deletes a name."""
        merged = dict([*self.metadata, *changes])
        return tuple(sorted((name, value) for name, value in merged.items() if value is not None))

    def with_members(self, voters: Iterable[NodeId], learners: Iterable[NodeId]) -> Configuration:
        """Return a non-joint configuration with these members."""
        return replace(
            self,
            voters=tuple(sorted(set(voters))),
            learners=tuple(sorted(set(learners) - set(voters))),
            outgoing=(),
            demoted=(),
        )

    def tombstones_with(self, removed: Iterable[NodeId]) -> tuple[NodeId, ...]:
        """Return the tombstones after these members were removed, at most `MAX_TOMBSTONES`."""
        removed = frozenset(removed)
        new = sorted(removed - set(self.tombstones))
        if not new:
            return self.tombstones
        surplus = len(self.tombstones) + len(new) - MAX_TOMBSTONES
        earlier = [member for member in self.tombstones if member not in removed]
        dropped = earlier[: max(surplus, 0)]
        return (*(member for member in self.tombstones if member not in dropped), *new)

    def first_step_to(self, target: Configuration) -> Configuration:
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

    def leave_joint(self) -> Configuration:
        """Return the configuration after a joint one, without the old voters."""
        after = self.with_members(self.voters, {*self.learners, *self.demoted})
        is_alone = len(self.voters) == 1 and not self.keepers
        return replace(after, awaits_voters=self.awaits_voters and is_alone)


_encode = msgspec.msgpack.Encoder().encode
_decode = MsgpackDecoder(Configuration).decode


def encode_configuration(configuration: Configuration) -> bytes:
    """Return the data of a CONFIGURATION entry."""
    return _encode(configuration)


def encoded_size(part: object) -> int:
    """Return the encoded size of a configuration, a change, or a part of either."""
    return len(_encode(part))


def is_configuration(data: bytes) -> bool:
    """Whether `data` is valid in a CONFIGURATION entry. Check every entry from a peer."""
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
