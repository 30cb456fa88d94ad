"""Records digests in this member's own journal, and checks the next replay against the latest.

Marks do this job, except where they have no comparable digest:

- A draft has no marks. Once it is too large to be checked after each command, it can hold a value
  that prevents snapshots, and an edit then changes what its log means.
- A mark's digest covers all fields, so it says nothing after an amendment that adds one. A record
  has a digest for each field.
- A State with `mirror = False` marks no digests, and the earliest logs have no marks.
"""

import logging
from collections.abc import Callable
from math import inf

from wraft.core._config import Advice
from wraft.core._consensus.state import RaftState
from wraft.core._driver.agreement.digests import Digests
from wraft.core._driver.trust import Right, Trust
from wraft.core._journal.saved_log import unpack
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index
from wraft.core._values import Digest
from wraft.core._wire.records import DigestRecord

_log = logging.getLogger("wraft.core")


class RecordedDigest:
    """The latest digest in one member's journal.

    :param restored: the one that the journal had at the start
    :param write: writes the digest after an entry to the journal
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        digests: Digests,
        *,
        restored: DigestRecord | None,
        write: Callable[[Index, Digest], None],
        advice: Advice,
    ) -> None:
        self.index: Index = 0 if restored is None else restored.index
        """The last entry that it covers."""
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._digests = digests
        self._write = write
        self._advice = advice
        self._expected = restored
        """What the replay must reproduce, until the first step has checked it."""
        self._value = b""

    def on_reached(self, index: Index) -> None:
        """Check the replay, if the state has just applied the recorded entry."""
        expected, self._expected = self._expected, None
        machine = self._machine
        # A small draft has a digest only from the time before it became one, with other code.
        is_binding = machine.sessions.is_large_draft or not machine.programs.releases.is_draft
        if expected is None or expected.index != index or not is_binding:
            return
        if (digest := self._digests.compute()) is None:
            return
        machine.note_digest(index, digest)
        if fields := digest.differences(expected.parts, expected.failed_count):
            first = unpack(self._raft.snapshot).start[0] + 1
            reason = (
                f"replaying entries {first} to {index} does not reproduce the state that this "
                f"member had (it differs in: {', '.join(fields)}). {self._remedy()}, or accept the "
                f"new state with {self._advice.accept_replay}"
            )
            self._trust.on_record_missed(first, index, reason)
            _log.error("member %s: %s", self._raft.node_id, reason)

    def _remedy(self) -> str:
        if self._machine.programs.releases.is_draft:
            return (
                "The draft was edited while a value that cannot be stored prevented snapshots. The "
                "log is intact: undo the edit, replace that value with a command, and then redo "
                "the edit"
            )
        return (
            "A command is not deterministic, a release was amended, or Python, a dependency or the "
            "time zone has changed. The log is intact: undo that change, replace this member with "
            "an empty one if the others are healthy"
        )

    def record(self, index: Index, digest: Digest) -> None:
        """Store the digest of the state after entry `index`, unless the journal has it."""
        machine = self._machine
        if index < self.index:  # A verdict may arrive after `record_before_stop`.
            return
        self.index = index
        is_needed = machine.sessions.command_count and not machine.programs.releases.is_draft
        if is_needed and digest.value != self._value:
            self._value = digest.value
            self._write(index, digest)

    def record_before_stop(self) -> None:
        """Record the changes since the latest round. Call this between steps."""
        raft, machine, trust = self._raft, self._machine, self._trust
        if trust.is_outvoted or not trust.may(Right.REPORT) or raft.config.compare_interval == inf:
            return
        if not trust.is_own_work:
            return  # A replay with the leader's runtime must not be held to these results.
        index, stored = raft.applied_index, 0 if raft.snapshot is None else raft.snapshot.index
        if not machine.programs.releases.is_draft:
            if index > max(self.index, stored) and (digest := self._digests.compute()) is not None:
                self.record(index, digest)
        elif index > stored and machine.sessions.is_large_draft:
            machine.check_storable()  # Its snapshot normally makes edits safe.
            if machine.unstorable and (digest := self._digests.compute()) is not None:
                self._write(index, digest)
