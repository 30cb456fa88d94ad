"""A single replica of a State, without a cluster, an event loop or a real clock."""

from functools import partial
from typing import Any, Generic, TypeVar, cast, overload

from wraft.core import Call, StateChecks
from wraft.core._commands.methods import QueryOf
from wraft.core._driver.clock.countdowns import Countdowns
from wraft.core._driver.requests.proposals import require_proposable
from wraft.core._protection.determinism.muting import muted
from wraft.core._release.read_only.search import doubt_about
from wraft.core._release.rules import check_state
from wraft.core._state_machine.observers import Observers
from wraft.core._state_machine.sessions import (
    SessionCommands,
    encode_session_commands,
    encode_timer_entry,
)
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._state_machine.timeline import MAX_TIMERS, TIMER_INTERVAL
from wraft.core._values.coercions import ValueChanged
from wraft.core.errors import CommandFailed, InvalidState, NondeterminismError, QueryFailed
from wraft.core.interfaces import HasApplyState

S_co = TypeVar("S_co", covariant=True)
C = TypeVar("C")
R = TypeVar("R")


class Replica(Generic[S_co]):
    """Applies commands as a member would, with encoding, a context, timers and refusals.

    For example::

        table = Replica(Table())
        table.propose(Table.deal(), sender="ann")
        table.advance(30)
        assert table.state.ends is None

    :param now: the initial time, in seconds since 1970. Only `advance` changes it
    :param seed: seeds `Context.random`
    :param check_seconds: the CPU time to spend on determinism checks before checking only some
        commands (`wraft.core.StateChecks`), or None to disable the checks
    :raises InvalidState: a real member could not use this class. The message lists all problems
    """

    def __init__(
        self,
        state: S_co,
        *,
        now: float = 1_800_000_000.0,
        seed: int = 0,
        check_seconds: float | None = 0.5,
    ) -> None:
        self.state = state
        """Read it freely, but change it only through commands."""
        untyped: Any = state
        try:
            check_state(untyped, may_have_data=True)
        except InvalidState as error:
            raise error.with_traceback(None) from None  # The message names the author's lines.
        self._nondeterminism: list[NondeterminismError] = []
        self._checks = None
        if check_seconds is not None:
            self._checks = StateChecks(self._nondeterminism.append, seconds=check_seconds)
        self._errors: list[Exception] = []
        observers = Observers(on_failed=self._errors.append)
        unchecked = partial(StateMachine, wrap_repeats=muted)
        new_machine = unchecked if self._checks is None else self._checks.machine
        self.machine: StateMachine = new_machine(untyped, observers=observers, is_shared=True)
        """The state machine that wraps the state, as in a member."""
        self.machine.timeline.cluster = str(seed)
        self.machine.timeline.now = now
        self._next = 1
        self._countdowns = Countdowns(limit=MAX_TIMERS)

    @property
    def now(self) -> float:
        """The `Context.now` of the next command."""
        return self.machine.timeline.now

    @property
    def deadline(self) -> float:
        """When the next timer is due, no earlier than `now`; or `inf` if there is none."""
        timeline = self.machine.timeline
        self._countdowns.update(timeline, self.now)
        return max(self.now, min(timeline.deadline, self._countdowns.deadline))

    @overload
    def propose(
        self, command: Call[S_co, R], *, sender: str = "me", is_owner: bool = False
    ) -> R: ...
    @overload
    def propose(
        self: HasApplyState[C, R], command: C, *, sender: str = "me", is_owner: bool = False
    ) -> R: ...
    def propose(self, command: object, *, sender: str = "me", is_owner: bool = False) -> Any:
        """Apply a command, and return its result.

        :raises Refused: the command refused
        :raises CommandFailed: the command or a timer raised another exception, which is the cause
        :raises UnstorableValue: the state cannot be stored after this command
        :raises NondeterminismError: members would diverge after this command, or already have
        :raises TypeError: the state does not accept this command
        :raises TooLarge: the command exceeds the size limit
        :raises ValueError: `sender` is empty
        """
        if not sender:
            raise ValueError('only a timer has the sender "": let it run with advance')
        machine = self.machine
        data = machine.codec.encode_command(command)
        require_proposable(data, sender)
        number, self._next = self._next, self._next + 1
        batch = SessionCommands(
            "replica", number, number, (data,), sender=sender, is_owner=bool(is_owner)
        )
        _, _, (outcome,) = machine.apply(encode_session_commands(batch))
        self._raise_nondeterminism()
        try:
            result = machine.codec.decode_outcome(outcome, command)
        except CommandFailed as error:
            cause = self._errors[0] if self._errors else None
            self._errors.clear()
            raise error from cause
        self._raise_failure()
        return result

    def read(self, query: QueryOf[S_co, R]) -> R:
        """Return the result of a `@query`, as a client would get it. Its exceptions propagate.

        :raises TypeError: it is not a query of this state, or an argument would change on the way
        :raises QueryFailed: its result would change on the way
        :raises NondeterminismError: it has changed the state
        """
        codec = self.machine.codec
        received = codec.encode_query(query)[0]
        result = codec.run(received, self.state)
        if doubt_about(type(self.machine.state), type(received).__name__):
            self.check_unchanged()
        try:
            data = codec.encode_result(received, result)
        except ValueChanged as error:
            raise QueryFailed(f"the result of {type(received).__name__} {error}") from None
        return cast("R", codec.run(received.__command__.decode_result, data))

    def advance(self, seconds: float) -> None:
        """Advance the clock. Each timer fires exactly on time, as if the cluster were always up.

        :raises CommandFailed: a timer has raised an exception, which is the cause
        :raises NondeterminismError: see `propose`
        :raises ValueError: `seconds` is negative or not finite
        """
        if not 0 <= seconds < float("inf"):
            raise ValueError(f"seconds is {seconds}, but must be 0 or more, and finite")
        end = self.now + seconds
        time = min(self.deadline, end)
        while True:
            self._fire_timers(time)
            self._raise_nondeterminism()
            self._raise_failure()
            if time >= end:
                return
            deadline = self.deadline
            # A timer that keeps setting itself in the past fires as often as a leader would allow.
            time = min(end, deadline if deadline > time else time + TIMER_INTERVAL)

    def _fire_timers(self, time: float) -> None:
        self._countdowns.update(self.machine.timeline, time)
        self.machine.apply(encode_timer_entry(self._countdowns.expired), time)

    def check_unchanged(self) -> None:
        """Check that nothing but commands has changed the state.

        :raises NondeterminismError: the state was changed since the last command
        """
        if self._checks is not None:
            self._checks.check_unchanged()
            self._raise_nondeterminism()

    def _raise_nondeterminism(self) -> None:
        if self._nondeterminism:
            error = self._nondeterminism[0]
            self._nondeterminism.clear()
            self._errors.clear()
            raise error

    def _raise_failure(self) -> None:
        if self._errors:
            error = self._errors[0]
            self._errors.clear()
            raise CommandFailed(f"a timer raised {type(error).__name__}: {error}") from error
