"""Tracks proposals from request to result: sequence numbers, retries and timeouts.

Proposals that wait for the same step share a log entry (`ProposalBatch`). An unanswered batch is
retried with the same sequence numbers, and `_state_machine.sessions` ensures that each command is
applied only once. The caller supplies the time; this module does no I/O.
"""

from collections.abc import Callable, Container, Sequence
from functools import partial
from math import inf
from typing import Final, TypeAlias

from msgspec import Struct

from wraft.core._commands import Outcome
from wraft.core._config import MAX_PENDING, MAX_PROPOSAL_BYTES, MAX_UNAPPLIED_BYTES, Config
from wraft.core._consensus.effects import Proposed
from wraft.core._driver.timer_queue import Timed
from wraft.core._release import Converter
from wraft.core._state_machine import (
    COMMAND_OVERHEAD,
    SESSION_OVERHEAD,
    SessionCommands,
    decode_session_commands,
    encode_session_commands,
)
from wraft.core._types import NodeId, RequestId
from wraft.core._wire.messages import (
    APPLIED,
    EXPIRED,
    FAILED,
    NOT_LEADER,
    OVERLOADED,
    Answer,
)
from wraft.core.errors import (
    NoLeader,
    OutcomeUnknown,
    Overloaded,
    RaftError,
    TooLarge,
)

Done: TypeAlias = Callable[[Outcome | RaftError], None]
"""Called once with the outcome, or with an error that says what is known about it."""

AllDone: TypeAlias = Callable[[list[Outcome] | RaftError], None]
"""Called once with the outcomes of several commands in their order, or with one error for all."""

MAX_SMALL_BATCHES: Final = 4
"""How many small batches can be in flight; see `Proposals.is_ready`."""
_MAX_THROTTLED_BATCHES: Final = 32
"""The rest of a burst waits, because the window may grow again and allow larger batches."""

SMALL_BATCH: Final = 64
"""Up to this many proposals always share an entry, whose overhead is that of ten proposals."""

_OVERLOADED: Final = (
    "commands arrive faster than the cluster can apply them, so this one is not applied: "
    "try again later, with fewer concurrent calls"
)
_NO_LEADER: Final = "no leader was found in time: the command is not applied"


class ProposalBatch(Struct, eq=False):
    """The proposals `requests`, encoded as `data`. They are proposed and retried together."""

    requests: range
    data: bytes
    retry_at: float
    attempts: int = 1
    """How many attempts can still reach the log."""
    uncertain: bool = False
    """Whether this batch may be among entries that a snapshot replaced before we applied them."""

    def retry(self, retry_at: float) -> Proposed:
        """Propose it again; the next retry is at `retry_at`."""
        self.attempts += 1
        self.retry_at = retry_at
        return self.proposed

    @property
    def proposed(self) -> Proposed:
        """The input that proposes it."""
        return Proposed(self.requests.start, self.data)

    def pending(self, requests: Container[int]) -> list[int]:
        """Return its proposals that are among `requests`."""
        return [request for request in self.requests if request in requests]


def require_proposable(command: bytes, sender: str) -> None:
    """Check the size of an encoded command.

    :raises TooLarge: the command does not fit into an entry of the log, even alone
    """
    size = len(command) + SESSION_OVERHEAD + len(sender.encode())
    if size > MAX_PROPOSAL_BYTES:
        raise TooLarge(f"the command has {size} bytes, but the limit is {MAX_PROPOSAL_BYTES}")


def max_batch_bytes(config: Config, sender: str) -> int:
    """Return the space in a batch. Each command takes its size and `COMMAND_OVERHEAD`."""
    overhead = SESSION_OVERHEAD + len(sender.encode())
    return min(config.max_append_bytes // 2, MAX_PROPOSAL_BYTES - overhead)


def take_fitting(waiting: Sequence[bytes], pending: int, max_bytes: int) -> tuple[bytes, ...]:
    """Return the commands of the next batch: the first of `waiting`, and at least one.

    A large batch contains only half of the `pending` proposals. One entry for all of them would
    also be answered in one go, so leader and followers would take turns waiting for each other,
    whereas two halves are processed concurrently.
    """
    commands = tuple(waiting[: max(SMALL_BATCH, pending // 2)])
    if sum(map(len, commands)) + len(commands) * COMMAND_OVERHEAD <= max_bytes:
        return commands
    size = 0
    for count, command in enumerate(commands):
        size += len(command) + COMMAND_OVERHEAD
        if size > max_bytes and count:
            return commands[:count]
    return commands


class _Pending(Struct, frozen=True, eq=False):
    """A proposal without a result."""

    size: int
    expires: float
    done: Done


class _Held(Struct, frozen=True, eq=False):
    """Proposals that wait for the cluster to switch to this program's release.

    They have no sequence numbers yet, or the session would have to keep all later outcomes.
    """

    commands: Sequence[bytes]
    expires: float
    fail: Callable[[RaftError], None]
    add: Callable[[], object]


class Proposals(Timed):
    """The pending proposals of one client. Each incarnation of a member is a client.

    :param client: unique among all clients that ever existed
    :param first: the number of the first request. It must be random: an answer for an earlier
        incarnation may still arrive, and must not match a new request
    :param sender: see `SessionCommands`
    :param converter: that of this program. Without it, commands are applied as they are
    """

    def __init__(
        self,
        config: Config,
        client: str,
        *,
        first: RequestId,
        sender: str = "",
        converter: Converter | None = None,
    ) -> None:
        self._converter = converter or Converter(object, 0)
        self._version = min(1, self._converter.version)
        """The version of new batches. It is never ahead of the cluster, or of this program."""
        self.is_ahead = self._version < self._converter.version
        """Whether the cluster may still use an earlier release. See `on_release`."""
        self._held: dict[RequestId, _Held] = {}
        """Their keys are negative, unlike sequence numbers."""
        self._last_held = 0
        self.client = client
        self._sender = sender
        self.leader: NodeId | None = None
        """The last known leader, for error messages."""
        self.waiting: list[bytes] = []
        """The newest commands, which are not in a batch yet."""
        self.window = 0
        """The member's `Throttle.window`. It cannot split batches, so they must be small."""
        self._retry_interval = config.retry_interval
        self._limit = MAX_PENDING
        self._max_bytes = MAX_UNAPPLIED_BYTES
        """A leader accepts no more unapplied bytes anyway."""
        self._batch_bytes = max_batch_bytes(config, sender)
        """A larger command is proposed alone."""
        self.pending: dict[RequestId, _Pending] = {}
        """All proposals without a result. Treat it as read-only."""
        self._batches: dict[RequestId, ProposalBatch] = {}
        """The batches with a pending proposal, by their first requests."""
        self._alone: dict[RequestId, tuple[int, str]] = {}
        """Waiting commands that need their own batch, keyed by first request. Each value holds
        their count and their sender (if it is not the default)."""
        self._bytes = 0
        self._next = self._oldest = first

    def __len__(self) -> int:
        return len(self.pending)

    # --- from the call to the log --------------------------------------------------------------

    def add(self, command: bytes, now: float, timeout: float, done: Done) -> RequestId:
        """Add a proposal to the next batch.

        :raises TooLarge: nothing was added
        :raises Overloaded: too much is pending; nothing was added
        """
        size = len(command)
        if size > self._batch_bytes:
            require_proposable(command, self._sender)
        if len(self.pending) >= self._limit:
            raise Overloaded("proposals", self._limit)
        if self._bytes + size > self._max_bytes and self.pending:
            raise Overloaded("bytes of proposals", self._max_bytes)
        if self.is_ahead and not self._can_propose([command]):
            add = partial(self.add, command, now, timeout, done)
            return self._hold(_Held([command], now + timeout, done, add))
        self._bytes += size
        request = self._next
        self._next += 1
        expires = now + timeout
        self.pending[request] = _Pending(size, expires, done)
        self.waiting.append(command)
        self.wake_by(expires)
        return request

    def add_many(
        self,
        commands: Sequence[bytes],
        now: float,
        timeout: float,
        done: AllDone,
        *,
        sender: str = "",
    ) -> range:
        """Add proposals as one batch, so that they keep their order. Otherwise like `add`.

        Separate batches could be reordered if the first were lost and retried.

        :param sender: overrides the default sender
        """
        count = len(commands)
        size = sum(map(len, commands))
        requests = range(self._next, self._next + count)
        if not count:
            done([])
            return requests
        overhead = SESSION_OVERHEAD + len((sender or self._sender).encode())
        needed = size + count * COMMAND_OVERHEAD + overhead
        if needed > MAX_PROPOSAL_BYTES or count > self._limit:
            raise TooLarge(
                f"these are {count} commands of {needed} bytes, but the limits are {self._limit} "
                f"commands and {MAX_PROPOSAL_BYTES} bytes: propose fewer"
            )
        if len(self.pending) + count > self._limit:
            raise Overloaded("proposals", self._limit)
        if self._bytes + size > self._max_bytes and self.pending:
            raise Overloaded("bytes of proposals", self._max_bytes)
        if self.is_ahead and not self._can_propose(commands):
            add = partial(self.add_many, commands, now, timeout, done, sender=sender)
            held = self._hold(_Held(commands, now + timeout, done, add))
            return range(held, held + 1)
        outcomes: dict[RequestId, Outcome] = {}
        missing = count

        def gather(request: RequestId, answer: Outcome | RaftError) -> None:
            nonlocal missing
            if isinstance(answer, Outcome):
                outcomes[request] = answer
                missing -= 1
                if not missing:
                    done([outcomes[request] for request in requests])
            elif missing > 0:
                missing = 0
                done(answer)

        expires = now + timeout
        for request, command in zip(requests, commands, strict=True):
            self.pending[request] = _Pending(len(command), expires, partial(gather, request))
        self._bytes += size
        self._next += count
        self.waiting += commands
        self._alone[requests.start] = count, sender
        self.wake_by(expires)
        return requests

    def is_ready(self) -> bool:
        """Whether the next batch is large enough for a step.

        When many proposals are pending, a few new ones wait for the next results, because clients
        often propose again as soon as they get one, and a larger batch is cheaper.
        """
        if self.window and len(self._batches) >= _MAX_THROTTLED_BATCHES:
            return False
        return len(self.waiting) * MAX_SMALL_BATCHES >= (len(self.pending) or 1)

    def take(self, now: float, proposed_at: int) -> Proposed:
        """Return the next batch, to be proposed in the next step.

        :param proposed_at: the state's number of applied commands, see `SessionCommands`
        """
        waiting = self.waiting
        first = self._next - len(waiting)
        sender = ""
        if first in self._alone:
            count, sender = self._alone.pop(first)
            commands = tuple(waiting[:count])
        elif len(waiting) == 1:
            commands = tuple(waiting)
        else:
            commands = take_fitting(waiting, len(self.pending), self._batch_bytes)
            if self.window:
                commands = commands[: self.window]
            if self._alone:
                commands = commands[: min(self._alone) - first]
        del waiting[: len(commands)]
        requests = range(first, first + len(commands))
        data = self._encode(first, commands, proposed_at, sender, self._version)
        if not self.pending.keys().isdisjoint(requests):  # Clients may have cancelled all of it.
            retry_at = now + self._retry_interval
            self._batches[first] = ProposalBatch(requests, data, retry_at)
            if retry_at < self.deadline:
                self.wake_at(retry_at)
        return Proposed(first, data)

    def retry_all(self, now: float) -> list[Proposed]:
        """Retry all batches, because there is a new leader."""
        retry_at = now + self._retry_interval
        return [batch.retry(retry_at) for batch in self._batches.values()]

    def due(self, now: float) -> list[Proposed]:
        """Fail the proposals that have timed out, and return the batches to retry."""
        if now < self.deadline:
            return []
        self._expire(now)
        self._expire_held(now)
        retry_at = now + self._retry_interval
        retried = [
            batch.retry(retry_at) for batch in self._batches.values() if batch.retry_at <= now
        ]
        self.wake_at(
            min(
                min((item.expires for item in self.pending.values()), default=inf),
                min((held.expires for held in self._held.values()), default=inf),
                min((batch.retry_at for batch in self._batches.values()), default=inf),
            )
        )
        return retried

    # --- ahead of the cluster ------------------------------------------------------------------

    def on_release(self, number: int) -> None:
        """The cluster has reached this release. Add the proposals that were waiting for it."""
        if not self.is_ahead or number <= self._version:
            return
        self._version = min(number, self._converter.version)
        self.is_ahead = self._version < self._converter.version
        for held in self._take_held(lambda held: self._can_propose(held.commands)):
            try:
                held.add()
            except Overloaded as error:
                held.fail(error)

    def _can_propose(self, commands: Sequence[bytes]) -> bool:
        return self._converter.are_unchanged_since(self._version, commands)

    def _hold(self, held: _Held) -> RequestId:
        if len(self._held) >= self._limit:
            raise Overloaded("proposals", self._limit)
        self._last_held -= 1
        self._held[self._last_held] = held
        self.wake_by(held.expires)
        return self._last_held

    def _take_held(self, is_wanted: Callable[[_Held], bool]) -> list[_Held]:
        return [self._held.pop(key) for key, held in list(self._held.items()) if is_wanted(held)]

    def _expire_held(self, now: float) -> None:
        for held in self._take_held(lambda held: held.expires <= now):
            reason = (
                f"the command is not applied: it needs release {self._converter.version}, and the "
                f"cluster still uses release {self._version}. Update the members whose "
                "status shows an earlier release, and try again. If this program's State has "
                "unreleased changes, undo or release them first"
            )
            held.fail(NoLeader(_NO_LEADER if self.leader is None else reason, self.leader))

    # --- results -------------------------------------------------------------------------------

    def on_unsent(self, batch: Proposed) -> None:
        """Note that this attempt was not sent, because no leader is known."""
        self.on_answers([Answer(batch.request, NOT_LEADER)])

    def on_answers(self, answers: Sequence[Answer]) -> None:
        """Handle the algorithm's answers.

        A rejection identifies a batch by its first request. It comes from this member itself, so
        the rejected attempt cannot reach the log.
        """
        closed = False
        for answer in answers:
            if answer.status in (APPLIED, FAILED):
                item = self._close(answer.request)
                if item is not None:
                    closed = True
                    item.done(Outcome(answer.status, answer.data))
            elif answer.status in (NOT_LEADER, OVERLOADED):
                batch = self._batches.get(answer.request)
                if batch is None:
                    continue  # Another attempt was answered before.
                batch.attempts -= 1
                if answer.status == OVERLOADED and not batch.attempts:
                    self._fail(batch, Overloaded, _OVERLOADED)
                    if self.window:
                        self._reject_waiting()
        if closed:
            self._drop_closed_batches()

    def on_applied(
        self, first: RequestId, outcomes: Sequence[Outcome], attempt: bytes, proposed_at: int
    ) -> Proposed | None:
        """Handle a batch that this member has applied, and return it if it must be retried.

        :param attempt: the data of its entry
        """
        expired = False
        close = self.pending.pop
        for request, outcome in enumerate(outcomes, first):
            if outcome.status == EXPIRED:
                expired = True
                continue
            item = close(request, None)
            if item is not None:
                self._bytes -= item.size
                item.done(outcome)
        if expired:
            self._drop_closed_batches()
            return self._renew_expired(first, attempt, proposed_at)
        self._batches.pop(first, None)
        return None

    def on_snapshot_installed(self) -> None:
        """A snapshot replaced entries that this member did not apply."""
        for batch in self._batches.values():
            batch.uncertain = True

    def _renew_expired(self, first: RequestId, attempt: bytes, proposed_at: int) -> Proposed | None:
        """Handle a batch that was not applied because its session had expired.

        Unchanged, it never will be. This member has applied every entry and would know if an
        earlier attempt had succeeded, so it can retry the batch in a new session. After installing
        a snapshot, it can no longer be sure.
        """
        batch = self._batches.get(first)
        if batch is None or attempt != batch.data:
            return None  # An earlier attempt. The latest one can still be applied.
        if batch.uncertain:
            reason = "the session has expired: the command may have been applied"
            self._fail(batch, OutcomeUnknown, reason)
            return None
        old = decode_session_commands(batch.data)
        batch.data = self._encode(first, old.commands, proposed_at, old.sender, old.version)
        batch.attempts += 1
        return batch.proposed

    # --- the end -------------------------------------------------------------------------------

    def forget(self, *requests: RequestId) -> None:
        """Do not call `done` of these proposals. They may still be applied.

        Pass all requests of `add_many` together. This has no effect on proposals that were held
        back for a release and have been added since.
        """
        for request in requests:
            self._held.pop(request, None)
        if [request for request in requests if self._close(request) is not None]:
            self._drop_closed_batches()

    def fail_all(self, error: Callable[[], RaftError]) -> None:
        """Fail all proposals, because this member is stopping."""
        items = list(self.pending.values())
        self.pending.clear()
        self._batches.clear()
        self.waiting.clear()
        self._alone.clear()
        self._bytes = 0
        self.deadline = inf
        for held in self._take_held(lambda _: True):
            held.fail(error())
        for item in items:
            item.done(error())

    def _fail(
        self, batch: ProposalBatch, error: Callable[..., RaftError], *arguments: object
    ) -> None:
        del self._batches[batch.requests.start]
        for request in batch.requests:
            item = self._close(request)
            if item is not None:
                item.done(error(*arguments))

    def _reject_waiting(self) -> None:
        """Reject the proposals that would queue behind a batch that has just been rejected."""
        for request in self._drop_waiting(self.pending):
            if (item := self._close(request)) is not None:
                item.done(Overloaded(_OVERLOADED))

    def _expire(self, now: float) -> None:
        """Fail the proposals that have timed out.

        A proposal is definitely not applied only if no attempt can reach the log and the rest of
        its batch times out too. Otherwise the whole batch is still retried.
        """
        expired = {request: item for request, item in self.pending.items() if item.expires <= now}
        unsent = {
            request
            for batch in self._batches.values()
            if not batch.attempts
            and all(request in expired for request in batch.pending(self.pending))
            for request in batch.requests
        }
        unsent.update(self._drop_waiting(expired))
        for request, item in expired.items():
            if self._close(request) is None:
                continue  # The callback of an earlier one has cancelled it.
            if request in unsent:
                item.done(NoLeader(_NO_LEADER, self.leader))
            else:
                reason = (
                    "no answer in time: the command may have been applied, or may be applied later"
                )
                item.done(OutcomeUnknown(reason))
        if expired:
            self._drop_closed_batches()

    def _drop_waiting(self, expired: Container[RequestId]) -> range:
        """Remove abandoned commands from the front of `waiting`, and return their requests.

        Abandoned commands further back must stay, because a batch's numbers cannot have gaps.
        """
        first = after = self._next - len(self.waiting)
        while after < self._next and (after in expired or after not in self.pending):
            self._alone.pop(after, None)
            after += 1
        del self.waiting[: after - first]
        return range(first, after)

    # --- bookkeeping ---------------------------------------------------------------------------

    def _encode(
        self,
        first: RequestId,
        commands: tuple[bytes, ...],
        proposed_at: int,
        sender: str,
        version: int,
    ) -> bytes:
        # Finding the first key of a dict gets slower with each key removed from its front.
        while self._oldest < self._next and self._oldest not in self.pending:
            self._oldest += 1
        return encode_session_commands(
            SessionCommands(
                self.client,
                first,
                self._oldest,
                commands,
                proposed_at,
                sender or self._sender,
                version,
                limits_nesting=self._converter.may_nest,
            )
        )

    def _close(self, request: RequestId) -> _Pending | None:
        """Remove a proposal. Call `_drop_closed_batches` after the last one."""
        item = self.pending.pop(request, None)
        if item is not None:
            self._bytes -= item.size
        return item

    def _drop_closed_batches(self) -> None:
        for first, batch in list(self._batches.items()):
            if self.pending.keys().isdisjoint(batch.requests):
                del self._batches[first]
