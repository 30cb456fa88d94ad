"""Invariants of membership changes and forced recovery."""

from collections import defaultdict

from wraft.core import NodeId, Role
from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.effects import Checkpoint, Output, Write
from wraft.core._consensus.log import Restored
from wraft.core._types import CONFIGURATION, Entry, Index, Term, generation_of
from wraft.core._wire.messages import AppendReply, VoteReply
from wraft.testing._invariants.base import Durable, Invariant, InvariantViolated, MemberView


class ConfigurationSafety(Invariant):
    """Membership changes are incremental and made only once, and a removed member stays removed.

    Source: paper, section 6 (voters change through a joint configuration, whose majorities overlap
    with those before and after it); thesis, section 4.2; `change_members` promises the rest.

    Every configuration is compared with the one before it in the same log. Majorities overlap if
    the voters stay the same, if a joint configuration has the old voters as `outgoing`, and if
    the new voters of a joint one stay. Each requested change has a name; once another change has
    followed it, that name must not appear again. A configuration keeps its predecessor's
    tombstones, and none of its own members has a tombstone. A departing voter must become a learner
    or get a tombstone, or it could return unnoticed. Metadata changes only in entries that name the
    member that received the request.

    A removed member takes part until its removal is committed, since it may be needed for that.
    Only then may others ignore it, and may it consider itself removed. Members keep listening to a
    removed leader until it has handed over. A new leader may continue a change that its predecessor
    had almost completed.

    A new generation starts with one voter, and has tombstones of all other members. Members of an
    older generation may consider themselves removed even if the survivor does not know them.
    """

    name = "configuration safety"

    def __init__(self) -> None:
        self._logs: dict[NodeId, list[tuple[Index, Configuration]]] = {}
        """By member: the configurations in its log, with their indexes."""
        self._tombstones: dict[NodeId, frozenset[NodeId]] = {}
        """By member: the committed tombstones that it knew after its last step."""
        self._removed: defaultdict[int, set[NodeId]] = defaultdict(set)
        """By generation: the members whose removal a leader has committed."""
        self._first: set[tuple[Index, Term]] = set()
        """The configurations that start a generation."""
        self._leaders: set[NodeId] = set()
        """The leaders after their last step. A leader can commit and resign in the next step."""
        self._generation = 0
        """The newest generation."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._logs[member.node_id] = durable.configurations()
        self._tombstones.pop(member.node_id, None)
        self._leaders.discard(member.node_id)

    def cluster_forced(self, durable: Durable) -> None:
        entry = durable.entries[-1]
        self._first.add((entry.index, entry.term))
        self._generation = generation_of(entry.term)
        *known, (_, after) = durable.configurations()
        self._check_change(durable.node_id, known, entry, after)
        before = known[-1][1]
        others = before.members - {durable.node_id}
        if after.members != {durable.node_id} or after.is_joint or others - set(after.tombstones):
            raise self.fail(f"the survivor {durable.node_id} must remove all others: {after}")

    def stepped(self, member: MemberView, output: Output) -> None:
        if output.write is not None:
            self._follow(member, output.write)
        leads = member.role is Role.LEADER
        led = member.node_id in self._leaders
        if (leads or led) and member.configuration.tombstones:
            self._add_removed(member)
        if leads != led:
            self._leaders ^= {member.node_id}
        if member.tombstones or member.removed:
            self._check_removed(member, output)

    def _follow(self, member: MemberView, write: Write | Checkpoint) -> None:
        known = self._logs[member.node_id]
        if isinstance(write, Checkpoint):
            snapshot = write.snapshot
            known = [(snapshot.configuration_index, snapshot.configuration)]
            self._logs[member.node_id] = known
        elif write.truncate_from:
            while known and known[-1][0] >= write.truncate_from:
                known.pop()
        for entry in write.entries:
            if entry.kind == CONFIGURATION and not (known and known[-1][0] >= entry.index):
                after = decode_configuration(entry.data)
                self._check_change(member.node_id, known, entry, after)
                known.append((entry.index, after))

    def _check_change(
        self,
        node_id: NodeId,
        known: list[tuple[Index, Configuration]],
        entry: Entry,
        after: Configuration,
    ) -> None:
        where = f"{node_id}, entry {entry.index}"
        tombstones = set(after.tombstones)
        if tombstones & {*after.voters, *after.learners, *after.demoted}:
            raise self.fail(f"{where}: {after} has tombstones of its own members")
        if not known:
            return
        before = known[-1][1]
        same = after.voters == before.voters and not (after.is_joint and not before.is_joint)
        enters = not before.is_joint and after.outgoing == before.voters
        if not (same or enters or (entry.index, entry.term) in self._first):
            raise self.fail(f"{where}: {after} cannot follow {before}: majorities do not overlap")
        if not tombstones >= set(before.tombstones):
            raise self.fail(f"{where}: {after} lacks tombstones of {before}")
        left = before.all_voters - after.all_voters - {*after.learners, *after.tombstones}
        if left and (entry.index, entry.term) not in self._first:
            raise self.fail(f"{where}: {sorted(left)} leave {before} without tombstones")
        if after.metadata != before.metadata and not after.via:
            raise self.fail(f"{where}: the metadata of {before} changes without a request")
        if after.change != before.change and any(
            after.change == earlier.change for _, earlier in known
        ):
            raise self.fail(f"{where}: the change {after.change} is made twice")

    def _add_removed(self, leader: MemberView) -> None:
        """Look for the latest committed configuration.

        The leader may have appended the next one in the step in which it committed this one.
        """
        for index, configuration in reversed(self._logs[leader.node_id]):
            if index <= leader.commit_index:
                if not configuration.is_joint:
                    self._removed[generation_of(leader.term)].update(configuration.tombstones)
                return

    def _check_removed(self, member: MemberView, output: Output) -> None:
        generation = generation_of(member.term)
        removed = self._removed[generation]
        if not removed.issuperset(member.tombstones):
            raise self.fail(
                f"{member.node_id} considers {sorted(member.tombstones)} removed before a leader "
                "has committed it"
            )
        if member.removed and member.node_id not in removed and generation == self._generation:
            raise self.fail(f"{member.node_id} considers itself removed, and is not")
        known = self._tombstones.get(member.node_id, frozenset())
        self._tombstones[member.node_id] = frozenset(member.tombstones)
        if not known:
            return
        for send in output.sends:
            if isinstance(send.message, VoteReply | AppendReply):
                heard = known.intersection(send.to) - {member.leader}
                if heard:
                    raise self.fail(f"{member.node_id} replies to removed members: {sorted(heard)}")


def check_forced_cluster(before: Restored, after: Durable) -> None:
    """Check that a forced recovery kept the survivor's journal and added one configuration.

    Source: `wraft.core.recovery.force_new_cluster`.

    The journal keeps uncommitted entries, too, since they may be committed. The configuration
    starts a new generation; in the old one, votes and entries of the lost members would still
    count.

    :raises InvariantViolated: the journal changed in any other way
    """
    last = after.entries[-1] if after.entries else None
    if (
        last is None
        or (after.snapshot, after.base_index) != (before.snapshot, before.base_index)
        or after.entries[:-1] != before.entries
        or last.kind != CONFIGURATION
        or last.term != after.term
        or generation_of(after.term) != generation_of(before.term) + 1
    ):
        raise InvariantViolated(
            "forced new cluster",
            f"{after.node_id} had entries {before.entries} in term {before.term}, and has "
            f"{after.entries} in term {after.term}",
        )
