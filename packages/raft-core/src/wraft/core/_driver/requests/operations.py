"""Tracks operations (membership changes and leadership transfers) from request to reply.

An unanswered operation is retried with the current leader. The log records the name of each change,
so it takes effect only once. A transfer needs no reply, because the new leader is proof of it. The
caller supplies the time; this module does no I/O.
"""

from collections.abc import Callable, Sequence
from math import inf
from typing import Final, TypeAlias

from msgspec import Struct

from wraft.core._consensus.effects import OperationRequested
from wraft.core._driver.timer_queue import Timed
from wraft.core._types import ANY_INDEX, NO_CHANGE, Index, NodeId
from wraft.core._wire.messages import (
    DONE,
    NO_LEADER,
    REFUSED,
    STALE,
    TRY_AGAIN,
    ForwardedChange,
    MembersChange,
    OperationReply,
    TransferRequest,
)
from wraft.core.errors import NoLeader, OperationRefused, OutcomeUnknown, RaftError

OperationDone: TypeAlias = Callable[[Index | NodeId | RaftError], None]
"""Called once: with the index of the new configuration, with the new leader, or with an error."""

_MADE: Final = 0
"""In `_Pending.unanswered`: the change is in a log, whichever attempt put it there."""


class _Pending(Struct):
    """An operation without an answer. A transfer has no `change`."""

    expires: float
    done: OperationDone
    change: MembersChange | None = None
    expected_change: str = NO_CHANGE
    expected_index: Index = ANY_INDEX
    to: NodeId | None = None
    leader_before: NodeId | None = None
    retry_at: float = inf
    attempt: int = 0
    unanswered: set[int] = set()
    """The attempts that may take effect, because no reply has said otherwise."""
    reason: str = ""
    """Why the latest attempt changed nothing."""


class Operations(Timed):
    """The pending operations of one incarnation of a member.

    :param client: unique among all incarnations of all members; the prefix of operation names
    :param retry_interval: seconds without a reply after which an operation is retried
    """

    def __init__(self, client: str, *, retry_interval: float) -> None:
        self._client = client
        self._retry_interval = retry_interval
        self._pending: dict[str, _Pending] = {}
        self._last = 0

    def __len__(self) -> int:
        return len(self._pending)

    def change(
        self,
        change: MembersChange,
        *,
        known: str,
        expected_index: Index,
        now: float,
        timeout: float,
        done: OperationDone,
    ) -> tuple[str, OperationRequested]:
        """Start a membership change. Return its name, and the input for the next step.

        :param known: the latest change that this member knows
        :param expected_index: the index of the configuration to change, or `ANY_INDEX`
        """
        pending = _Pending(
            now + timeout, done, change=change, expected_change=known, expected_index=expected_index
        )
        return self._add(pending, now)

    def transfer(
        self,
        to: NodeId | None,
        *,
        leader: NodeId | None,
        now: float,
        timeout: float,
        done: OperationDone,
    ) -> tuple[str, OperationRequested]:
        """Start a transfer from the current `leader` to another member, as `change` does."""
        return self._add(_Pending(now + timeout, done, to=to, leader_before=leader), now)

    def on_replies(self, replies: Sequence[OperationReply], now: float) -> list[OperationRequested]:
        """Handle the leader's replies, and return the requests to retry immediately."""
        retries = []
        for reply in replies:
            item = self._pending.get(reply.name)
            if item is None:
                continue
            if reply.status in (TRY_AGAIN, STALE, NO_LEADER):
                item.unanswered.discard(reply.attempt)
            if reply.change == reply.name:
                item.unanswered.add(_MADE)
            if reply.status == TRY_AGAIN:
                item.reason = reply.reason
                # The cause is usually short-lived.
                item.retry_at = min(item.retry_at, now + self._retry_interval / 10)
                self._set_deadline()
            if reply.status == DONE:
                self._end(reply.name, reply.index)
            elif reply.status == REFUSED:
                self._end(reply.name, OperationRefused(reply.reason))
            elif reply.status == STALE and reply.attempt == item.attempt:
                if item.expected_index != ANY_INDEX or item.unanswered:
                    self._end(reply.name, _stale_error(item, reply.reason))
                else:
                    item.expected_change = reply.change
                    retries.append(self._request(reply.name, item, now))
        return retries

    def on_leader(self, leader: NodeId, now: float) -> list[OperationRequested]:
        """Handle a new leader or term, and return the requests to retry."""
        retries = []
        for name, item in list(self._pending.items()):
            if item.change is None:
                before, item.leader_before = item.leader_before, leader
                if leader == item.to or (item.to is None and before not in (None, leader)):
                    self._end(name, leader)
                    continue
            retries.append(self._request(name, item, now))
        return retries

    def due(self, now: float) -> list[OperationRequested]:
        """Fail the operations that have timed out, and return the requests to retry."""
        if now < self.deadline:
            return []
        retries = []
        for name, item in list(self._pending.items()):
            if now >= item.expires:
                self._end(name, _timeout_error(item))
            elif now >= item.retry_at:
                retries.append(self._request(name, item, now))
        self._set_deadline()
        return retries

    def forget(self, name: str) -> None:
        """Do not call `done` of this operation. It may still have an effect."""
        self._pending.pop(name, None)

    def fail_all(self, error: Callable[[], RaftError]) -> None:
        """Fail all operations, because this member is stopping."""
        items = list(self._pending.values())
        self._pending.clear()
        self.deadline = inf
        for item in items:
            item.done(error())

    def _add(self, item: _Pending, now: float) -> tuple[str, OperationRequested]:
        self._last += 1
        name = f"{self._client}.{self._last}"
        self._pending[name] = item
        return name, self._request(name, item, now)

    def _request(self, name: str, item: _Pending, now: float) -> OperationRequested:
        item.attempt += 1
        item.unanswered.add(item.attempt)
        item.retry_at = now + self._retry_interval
        self._set_deadline()
        if item.change is None:
            return OperationRequested(TransferRequest(name=name, attempt=item.attempt, to=item.to))
        return OperationRequested(
            ForwardedChange(
                name=name,
                attempt=item.attempt,
                change=item.change,
                expected_change=item.expected_change,
                expected_index=item.expected_index,
            )
        )

    def _end(self, name: str, answer: Index | NodeId | RaftError) -> None:
        self._pending.pop(name).done(answer)

    def _set_deadline(self) -> None:
        times = (min(item.expires, item.retry_at) for item in self._pending.values())
        self.wake_at(min(times, default=inf))


def _stale_error(item: _Pending, reason: str) -> RaftError:
    if item.unanswered:
        return OutcomeUnknown(f"{reason}; an earlier attempt may have succeeded before")
    return OperationRefused(reason)


def _timeout_error(item: _Pending) -> RaftError:
    if item.change is None:
        if item.leader_before is None:
            return NoLeader("no leader was found in time: there was no leadership to transfer")
        reason = item.reason or f"no member has taken over from {item.leader_before}"
        if item.unanswered:
            return OutcomeUnknown(f"{reason}, but the transfer may still happen")
        return OperationRefused(reason)
    if item.unanswered:
        return OutcomeUnknown(
            "no answer in time: the change may have been made, or may be made later"
        )
    if item.reason:
        return OperationRefused(f"{item.reason}; nothing was changed in time")
    return NoLeader("no leader was found in time: nothing was changed")
