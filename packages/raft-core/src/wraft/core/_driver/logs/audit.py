"""Tracks committed configurations, and logs each change along with who requested it.

Lines go to the "wraft.audit" logger at level INFO, as described in `docs/how_to/monitor.md`.
"""

import logging
from collections.abc import Iterator
from typing import Final, TypeAlias

from wraft.core._checks import printable
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.raft import Raft
from wraft.core._types import Index, NodeId

_log = logging.getLogger("wraft.audit")

_Changes: TypeAlias = dict[str, list[str] | str | int]

_PHRASES: Final = {
    "bootstrapped": "bootstrapped the cluster {}",
    "forced": "forced a new cluster, generation {}",
    "voters": "made {} vote",
    "learners": "made {} follow without a vote",
    "removed": "removed {}",
    "chosen": "fixed the role of {}",
    "target_size": "set the target size to {}",
    "release": "switched to release {}",
    "draft": "made the cluster {} a draft",
    "quota_bytes": "set the quota to {} bytes",
    "created": "created {}",
    "changed": "changed {}",
    "deleted": "deleted {}",
    "transfer": "asked to transfer the leadership to {}",
}


class Audit:
    """Holds the latest `configuration` known to be committed, and its `index`.

    Changes that the journal records as committed were logged before the restart.
    """

    __slots__ = ("_raft", "configuration", "index")

    def __init__(self, raft: Raft) -> None:
        self._raft = raft
        self.index, self.configuration = raft.configurations[0]
        for index, configuration in raft.configurations:
            if index <= raft.commit_index:
                self.index, self.configuration = index, configuration

    def update(self) -> None:
        """Call this after each step while `index` differs from `Raft.configuration_index`.

        Call it before the step's write, so that a crash can repeat a line but never lose one.
        """
        raft = self._raft
        for index, configuration in raft.configurations:
            if self.index < index <= raft.commit_index:
                if _log.isEnabledFor(logging.INFO):
                    self._log_change(index, configuration)
                self.index, self.configuration = index, configuration

    def log_transfer(self, to: NodeId | None, by: str) -> None:
        """Log a transfer request. It has no entry, so no other member logs it."""
        via = self._raft.node_id
        if self._raft.configuration.electable != {via}:  # Otherwise it is refused.
            _write(_who(by, via), {"transfer": to or "any voter"}, by=by, via=via)

    def _log_change(self, index: Index, after: Configuration) -> None:
        changes = _changes(self.configuration, after)
        if index == self._raft.configurations[0][0]:
            where = f"entries {self.index + 1} to {index}, in a snapshot, by persons not known here"
            _write(where, changes, entry=index, snapshot=True)
        elif changes and (after.via or "bootstrapped" in changes):
            via = after.via or after.voters[0]
            who = f"entry {index}, {_who(after.by, via)}"
            _write(who, changes, entry=index, by=after.by, via=via)
        elif changes:
            _write(f"entry {index}, by the leader itself", changes, entry=index, automatic=True)


def _who(by: str, via: NodeId) -> str:
    return f"by {by!r} through {via}" if by else f"by the program of {via}"


def _write(who: str, changes: _Changes, **fields: object) -> None:
    """The requester comes first, so that no name in the changes can impersonate it."""
    what = "; ".join(
        _PHRASES[kind].format(", ".join(value) if isinstance(value, list) else value)
        for kind, value in changes.items()
    )
    line = printable(f"audit: {who}: {what or 'no difference remains'}")
    _log.info("%s", line, extra={"fields": {"event": "Audit", **fields, "changes": changes}})


def _changes(before: Configuration, after: Configuration) -> _Changes:
    """Return the differences. A committed joint configuration counts as its result."""
    before, after = before.leave_joint(), after.leave_joint()
    changes: _Changes = {}
    if not before.voters:
        changes["bootstrapped"] = after.cluster
    if after.generation != before.generation:
        changes["forced"] = after.generation
    changes |= {kind: sorted(names) for kind, names in _names(before, after) if names}
    for setting in ("target_size", "quota_bytes"):
        if getattr(after, setting) != getattr(before, setting):
            changes[setting] = getattr(after, setting)
    if after.is_draft and not before.is_draft:
        changes["draft"] = after.cluster
    elif before.release and after.release and after.release != before.release:
        changes["release"] = after.release.number
    return changes


def _names(before: Configuration, after: Configuration) -> Iterator[tuple[str, set[str]]]:
    voters = set(after.voters) - set(before.voters)
    learners = set(after.learners) - set(before.learners)
    yield "voters", voters
    yield "learners", learners
    yield "removed", set(before.members - after.members)
    yield "chosen", set(after.chosen) - set(before.chosen) - voters - learners
    old, new = before.metadata_by_name, after.metadata_by_name
    yield "created", new.keys() - old.keys()
    yield "changed", {name for name in new.keys() & old.keys() if new[name] != old[name]}
    yield "deleted", old.keys() - new.keys()
