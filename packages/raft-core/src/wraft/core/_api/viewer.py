"""A read-only replica, which is not a member and needs neither Raft nor a storage."""

from collections.abc import Callable, Iterable
from time import monotonic
from typing import Generic, TypeVar, cast

from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.membership.other_clusters import check_app
from wraft.core._driver.state.entries import apply_entry, install, noting_digest
from wraft.core._journal.saved_log import is_saved_log
from wraft.core._release import check_state
from wraft.core._state_machine import StateMachine
from wraft.core._types import CONFIGURATION, Entry, Index, Term
from wraft.core._wire.messages import Header
from wraft.core.errors import RaftError, StateFailed
from wraft.core.interfaces import State

S = TypeVar("S", bound=State)


class Viewer(Generic[S]):
    """Applies a snapshot and committed entries to `state`, as a member does.

    `wraft.transport.keeper.follow` supplies them, and checks that they are authentic and belong
    to a single history. The attributes are read-only.

    :param state: a new, empty state
    :raises InvalidState: see `Node`
    """

    def __init__(self, state: S) -> None:
        self._state = state
        self.index: Index = 0
        """The last entry that `state` includes."""
        self.term: Term = 0
        self.configuration = Configuration()
        """The configuration in effect at `index`, which names the cluster and generation."""
        self.error: RaftError | None = None
        """What has gone wrong: `WrongApp`, `UnsupportedVersion` or `StateFailed`.
        `state` may then be incomplete or wrong: do not show it without a warning.
        """
        self.replay_differs = False
        """Whether the commands had another effect here than at their leader, or may have had one.
        Once that is certain, `error` is set too, until a later entry confirms the state.
        """
        check_state(state)
        self._machine = StateMachine(state, is_shared=True)
        self._programs = self._machine.programs
        self._empty = Snapshot(0, 0, 0, self.configuration, self._machine.snapshot())
        self._observers: list[Callable[[], object]] = []

    @property
    def state(self) -> S:
        """The replica. As with `Node.state`, a modification is logged and undone."""
        if self._programs.own.mirror is not None and self.error is None:
            self._programs.own.mirror.check_if_due(monotonic())
        return self._state

    @property
    def is_stopped(self) -> bool:
        """Whether it applies no more entries, until `restore` succeeds."""
        return self.error is not None and not self.replay_differs

    def copy_state(self) -> S:
        """Return a copy of the state that the log has produced, for an export."""
        return cast("S", self._programs.own.copy_state())

    def observe(self, callback: Callable[[], object]) -> Callable[[], None]:
        """Call `callback` after each change of the attributes. It must not raise.

        :returns: a function that unsubscribes
        """
        self._observers.append(callback)
        return lambda: self._observers.remove(callback)

    def reset(self) -> None:
        """Return to the empty state, when the keepers have a different cluster or generation."""
        self.restore(self._empty)

    def restore(self, snapshot: Snapshot) -> None:
        """Replace the state, even with an older one, and set or clear `error`."""
        try:
            self._check_app(snapshot.configuration)
            if is_saved_log(snapshot.data):
                install(self._empty, self._machine)
            install(snapshot, self._machine)
        except RaftError as error:
            self.error, self.replay_differs = error, False
        else:
            self.index = snapshot.index
            self.term = snapshot.term
            self.error, self.replay_differs = None, False
            self.configuration = snapshot.configuration
        self._notify()

    def apply(self, entries: Iterable[Entry]) -> None:
        """Apply those of these committed entries that follow `index` without a gap.

        Sets `error` if an entry has another effect than it had, or cannot be applied. Does nothing
        while `is_stopped`.
        """
        before = self.index, self.error
        if self.is_stopped:
            return
        following: list[Entry] = []
        for entry in entries:
            if entry.index == self.index + len(following) + 1:
                following.append(entry)
        try:
            for entry in noting_digest(following, self._machine):
                self._apply(entry)
            self._programs.update_own()
        except RaftError as error:
            self.error, self.replay_differs = error, False
        else:
            self._check_replay()
        if (self.index, self.error) != before:
            self._notify()

    def _check_replay(self) -> None:
        evidence = self._machine.evidence
        evidence.note_runtime(self._programs.runtime)
        self.replay_differs = bool(evidence.suspect_since or evidence.foreign_failure)
        if evidence.difference is None:
            self.error = None
        elif self.error is None:
            first, last = evidence.difference
            self.error = StateFailed(
                f"replaying entries {first} to {last} does not reproduce the state that was "
                "acknowledged: use the same program as the members"
            )

    def _apply(self, entry: Entry) -> None:
        configuration = self.configuration
        if entry.kind == CONFIGURATION:
            configuration = decode_configuration(entry.data)
            self._check_app(configuration)
        apply_entry(entry, self._machine)
        self.index = entry.index
        self.term = entry.term
        self.configuration = configuration

    def _check_app(self, configuration: Configuration) -> None:
        releases = self._programs.releases
        check_app(
            "the cluster", configuration, Header(app=releases.app, is_draft=releases.is_draft)
        )

    def _notify(self) -> None:
        for callback in tuple(self._observers):
            callback()
