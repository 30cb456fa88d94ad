"""Leaders are elected by quorums, and entries are committed when they are durable on quorums.

Source: paper, sections 5.2, 5.3, 5.4.2 (only entries of the leader's own term are committed by
counting replicas) and 6 (a joint configuration needs both majorities; one change at a time);
thesis, section 4.

Quorums are evaluated against the leader's in-memory configuration, which takes effect as soon as it
is appended. A leader can count under the old configuration and append the next in the same step, so
both are accepted. However, it may leave a joint configuration only once both majorities have stored
it.

Votes and entries of learners, non-members and removed members never count towards a quorum. The
check looks at durable entries instead of replies, which catches a leader that counts a reply twice
or its own entry too early. Entries lost in a crash still count while the leader is unaware of the
loss (`amnesia`).
"""

from collections.abc import Collection

from wraft.core import NodeId, Role
from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.effects import Checkpoint, Output, Write
from wraft.core._types import CONFIGURATION, Index, Term
from wraft.testing._invariants.base import Durable, DurableStates, Invariant, MemberView


def has_quorum(configuration: Configuration, members: Collection[NodeId]) -> bool:
    """Whether these members form a quorum.

    This deliberately duplicates `wraft.core._consensus.quorum`, to expose bugs there.
    """
    majorities = [voters for voters in (configuration.voters, configuration.outgoing) if voters]
    return bool(majorities) and all(
        2 * sum(voter in members for voter in voters) > len(voters) for voters in majorities
    )


class Quorums(Invariant):
    """Checks the rules in the module docstring."""

    name = "quorums"

    def __init__(self, durable: DurableStates) -> None:
        self._durable = durable
        self._before: dict[NodeId, tuple[Role, Term, Index, Configuration]] = {}
        self._changes: dict[NodeId, list[Index]] = {}
        """By member: the indexes of the configurations in its log."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._remember(member)
        self._changes[member.node_id] = [index for index, _ in durable.configurations()]

    def stepped(self, member: MemberView, output: Output) -> None:
        role, term, commit_index, configuration = self._before[member.node_id]
        if member.role is Role.LEADER:
            if role is not Role.LEADER or term != member.term:
                self._check_election(member, configuration)
            elif member.commit_index > commit_index:
                self._check_commit(member, configuration)
        if output.write is not None:
            self._follow_changes(member, output.write)
        if (
            role is not member.role
            or term != member.term
            or commit_index != member.commit_index
            or configuration is not member.configuration
        ):
            self._remember(member)

    def _remember(self, member: MemberView) -> None:
        self._before[member.node_id] = (
            member.role,
            member.term,
            member.commit_index,
            member.configuration,
        )

    def _check_election(self, member: MemberView, before: Configuration) -> None:
        """Compare with the durable votes, since no vote is sent before it is durable.

        A voter that has reached a later term counts as if it had voted for the leader.
        """
        voters = [
            node_id
            for node_id, durable in self._durable.items()
            if durable.term > member.term
            or (durable.term == member.term and durable.voted_for == member.node_id)
        ]
        if not (has_quorum(member.configuration, voters) or has_quorum(before, voters)):
            raise self.fail(
                f"{member.node_id} becomes leader of term {member.term} with the durable votes of "
                f"{sorted(voters)} only, under {member.configuration}"
            )

    def _check_commit(self, leader: MemberView, before: Configuration) -> None:
        index = leader.commit_index
        if leader.log.term_at(index) != leader.term:
            raise self.fail(
                f"{leader.node_id}, leader of term {leader.term}, commits entry {index} of term "
                f"{leader.log.term_at(index)} by counting replicas (figure 8)"
            )
        if not self._is_durable(leader, index, before, leader.configuration):
            raise self.fail(
                f"{leader.node_id} commits entry {index}, which is not durable on a quorum of "
                f"{leader.configuration}, nor of {before}"
            )
        if before.is_joint and not leader.configuration.is_joint:
            # If the leader has compacted the joint configuration, that was committed before.
            joint_index = self._changes[leader.node_id][-1]
            compacted = leader.log.term_at(joint_index) is None
            if not (compacted or self._is_durable(leader, joint_index, before)):
                raise self.fail(
                    f"{leader.node_id} leaves the joint {before} before its entry {joint_index} is "
                    "durable on both majorities"
                )

    def _is_durable(self, leader: MemberView, index: Index, *one_of: Configuration) -> bool:
        term = leader.log.term_at(index)
        members = [name for name, durable in self._durable.items() if durable.held(index, term)]
        return any(has_quorum(configuration, members) for configuration in one_of)

    def _follow_changes(self, member: MemberView, write: Write | Checkpoint) -> None:
        """Check that there is one change at a time, and that the latest one is in force."""
        changes = self._changes[member.node_id]
        before = changes[-1] if changes else 0
        truncates = False
        if isinstance(write, Checkpoint):
            changes[:] = [write.snapshot.configuration_index]
        elif write.truncate_from:
            truncates = True
            while changes and changes[-1] >= write.truncate_from:
                changes.pop()
        last = changes[-1] if changes else 0
        for index in (e.index for e in write.entries if e.kind == CONFIGURATION and e.index > last):
            is_new = member.role is Role.LEADER and index > before
            if is_new and changes and changes[-1] > member.commit_index:
                raise self.fail(
                    f"{member.node_id} starts a configuration change with entry {index} "
                    f"while that of entry {changes[-1]} is not committed"
                )
            changes.append(index)
        if not changes or changes[-1] < member.log.first_index:
            return  # The configuration in force is that of a snapshot.
        if changes[-1] != before or truncates:
            latest = decode_configuration(member.log.entry(changes[-1]).data)
            if latest != member.configuration:
                raise self.fail(
                    f"{member.node_id} uses {member.configuration}, but the latest configuration "
                    f"in its log is {latest}, entry {changes[-1]}"
                )
