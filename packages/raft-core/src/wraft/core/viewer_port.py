"""What a member gives to viewers: applied entries, which are committed, or its state.

Of a configuration a viewer gets only what its State depends on: neither members nor metadata.
"""

from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from wraft.core.consensus.configuration import (
    Configuration,
    decode_configuration,
    encode_configuration,
)
from wraft.core.consensus.log import Snapshot
from wraft.core.driver.driver import Driver
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import Count, Index, Name, Term, generation_of
from wraft.core.wire.entries import CONFIGURATION, NOOP, Entry


class Position(Struct, frozen=True, array_like=True):
    """Names a state: that after entry ``index``. The default is the empty one.

    ``forced_at`` tells apart two survivors of one cluster, whose terms can be equal.
    """

    cluster: Name = ""
    forced_at: Count = 0
    term: Term = 0
    index: Index = 0

    def is_behind(self, other: "Position") -> bool:
        """Whether this is an older state of the same cluster. Two clusters have no order."""
        own, others = ((generation_of(one.term), one.index) for one in (self, other))
        return self.cluster == other.cluster and own < others


class ViewerPort:
    """Reads a running member for its viewers, and changes nothing. ``Node.serve_viewers`` makes it.

    Call it between the member's steps: not in an observer.
    """

    def __init__(self, driver: Driver, machine: StateMachine[Any, Any]) -> None:
        self._driver = driver
        self._machine = machine

    @property
    def position(self) -> Position | None:
        """That of the member's state; None if it has none, or none that is known to be sound."""
        raft = self._driver.raft
        term = raft.log.term_at(raft.applied_index)
        is_sound = self._machine.problem is None and not self._driver.corruption.is_repairing
        if not (term and is_sound):
            return None
        configuration = self._configuration()
        return Position(configuration.cluster, configuration.forced_at, term, raft.applied_index)

    def entries(self, after: Position, until: Position, max_bytes: int) -> list[Entry] | None:
        """Return the entries between two positions, or None if only a snapshot will do.

        :param after: any position; a viewer may have made it up
        :param until: what ``position`` has returned
        :param max_bytes: the size of their data at most
        """
        log = self._driver.raft.log
        is_same_log = (after.cluster, after.forced_at) == (until.cluster, until.forced_at)
        has_both = all(log.term_at(one.index) == one.term for one in (after, until))
        if not (is_same_log and has_both):
            return None
        entries = []
        for index in range(after.index + 1, until.index + 1):
            entry = log.entry(index)
            if entry.kind == CONFIGURATION:
                visible = _visible(decode_configuration(entry.data))
                entry = replace(entry, data=encode_configuration(visible))
            elif entry.kind == NOOP:
                entry = replace(entry, data=b"")
            max_bytes -= len(entry.data) + 1
            if max_bytes < 0:
                return None
            entries.append(entry)
        return entries

    def snapshot(self, position: Position) -> Snapshot:
        """Encode the state. What ``State.snapshot`` raises is not caught.

        :param position: what ``position`` returns now
        """
        configuration = _visible(self._configuration())
        return Snapshot(position.index, position.term, 0, configuration, self._machine.snapshot())

    def _configuration(self) -> Configuration:
        raft = self._driver.raft
        return next(one for at, one in reversed(raft.configurations) if at <= raft.applied_index)


def _visible(configuration: Configuration) -> Configuration:
    return Configuration(
        cluster=configuration.cluster,
        generation=configuration.generation,
        state_version=configuration.state_version,
        forced_at=configuration.forced_at,
        quota_bytes=configuration.quota_bytes,
        app=configuration.app,
    )
