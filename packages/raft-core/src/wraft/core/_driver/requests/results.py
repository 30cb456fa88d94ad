"""Reports the results of commands and reads, and withholds them until `Trust` allows it."""

from collections.abc import Callable, Sequence
from typing import Final

from msgspec import Struct

from wraft.core._commands import Outcome
from wraft.core._consensus.effects import Applied, Input
from wraft.core._driver.requests.requests import Requests
from wraft.core._driver.requests.unconfirmed_reads import UnconfirmedReads
from wraft.core._driver.trust import Trust, has_value
from wraft.core._state_machine import StateMachine
from wraft.core._types import Entry, Index, NodeId, RequestId
from wraft.core._wire.messages import APPLIED, EXPIRED, Answer

_MAX_SUCCESSES: Final = 4096


class _Withheld(Struct, frozen=True):
    """The arguments of `Results.on_applied`."""

    entry: Entry
    client: str
    first: RequestId
    outcomes: list[Outcome]
    proposer: tuple[NodeId, RequestId] | None


class Results:
    """Delivers or withholds the outcomes that this member has computed.

    :param put: queues an input for the next step: results for other members, or a proposal to retry
    """

    __slots__ = (
        "_machine", "_put", "_reads", "_remote", "_requests", "_successes", "_trust",
        "_unconfirmed", "_withheld",
    )  # fmt: skip

    def __init__(
        self,
        machine: StateMachine,
        trust: Trust,
        requests: Requests,
        unconfirmed: UnconfirmedReads,
        put: Callable[[Input], None],
    ) -> None:
        self._machine = machine
        self._trust = trust
        self._requests = requests
        self._unconfirmed = unconfirmed
        self._put = put
        self._withheld: list[_Withheld] = []
        self._reads: list[tuple[Index, Sequence[RequestId]]] = []
        """Confirmed reads, each with the entry that a mark must cover first."""
        self._successes: dict[RequestId, bytes] = {}
        """The results of the requests for which the leader has recently reported success."""
        self._remote: list[tuple[NodeId, Answer]] = []

    def on_applied(
        self,
        entry: Entry,
        client: str,
        first: RequestId,
        outcomes: list[Outcome],
        proposer: tuple[NodeId, RequestId] | None,
    ) -> None:
        """Report the outcomes of an entry, now or later. Call `send` after the last one.

        :param proposer: the member and the request, if this member appended the entry as leader
        """
        requests = self._requests
        is_own = client == requests.proposals.client
        is_queued = not is_own and client in requests.queue.clients
        if not (is_own or is_queued or proposer or client in requests.clients.connected):
            return
        trust = self._trust
        if trust.health.has_other_author and not is_queued and trust.leaves_to_leader(outcomes):
            self._leave_to_leader(client)
            return
        is_routine = entry.term == trust.decided_term and not (trust.last_failure or self._withheld)
        if not is_routine and not self._may_report(entry, first, outcomes):
            self._withheld.append(_Withheld(entry, client, first, outcomes, proposer))
            if is_queued:
                requests.queue.on_withheld(first, outcomes)
            return
        count = self._machine.sessions.command_count
        if is_own:
            if again := requests.proposals.on_applied(first, outcomes, entry.data, count):
                self._put(again)
        elif is_queued:
            requests.queue.on_applied(first, outcomes, entry.data)
        elif client in requests.clients.connected:
            requests.clients.on_applied(client, first, outcomes, entry.data, count)
        elif proposer:
            origin, first = proposer
            for request, outcome in enumerate(outcomes, first):
                if outcome.status != EXPIRED:
                    self._remote.append((origin, Answer(request, outcome.status, outcome.data)))

    def _leave_to_leader(self, client: str) -> None:
        """The proposer repeats its request until the leader answers.

        As after a snapshot, it has missed an outcome, so it must not retry in a new session.
        """
        if client == self._requests.proposals.client:
            self._requests.proposals.on_snapshot_installed()
        elif (remote := self._requests.clients.connected.get(client)) is not None:
            remote.on_snapshot_installed()

    def _may_report(self, entry: Entry, first: RequestId, outcomes: list[Outcome]) -> bool:
        """Ask `Trust`, after replacing each result with the leader's, if that has arrived."""
        trust = self._trust
        is_decided, has_values = True, False
        for request, outcome in enumerate(outcomes, first):
            if outcome.status != APPLIED:
                is_decided = False
            elif (answered := self._successes.get(request)) is not None:
                if answered != outcome.data:
                    outcomes[request - first] = Outcome(APPLIED, answered)
            elif entry.term != trust.decided_term:
                is_decided, has_values = False, has_values or has_value(outcome)
        if self._withheld and not is_decided:
            return False  # Only a success may overtake: a proposer retries after EXPIRED.
        return trust.may_report(entry.index, is_decided=is_decided, has_values=has_values)

    def send(self) -> None:
        """Pass the results for other members to the algorithm."""
        if self._remote:
            self._put(Applied(tuple(self._remote)))
            self._remote = []

    def on_answers(self, answers: Sequence[Answer]) -> None:
        """Note the leader's answers, before this member applies the entries of the same step."""
        if len(self._successes) > _MAX_SUCCESSES:  # At worst, a result then waits for its mark.
            self._successes.clear()
        for answer in answers:
            if answer.status == APPLIED:
                self._successes[answer.request] = answer.data
        if self._withheld:
            self._release()

    def on_reads(self, reads: Sequence[RequestId]) -> None:
        """Complete reads that the leader has confirmed, now or after the next mark."""
        if self._trust.may_answer_read():
            self._answer_reads(reads)
        else:
            self._reads.append((self._trust.last_change, reads))

    def _answer_reads(self, requests: Sequence[RequestId]) -> None:
        if self._trust.is_confirmed:
            self._requests.reads.on_ready(requests)
        else:
            self._unconfirmed.add(self._requests.reads.take_unconfirmed(requests))

    def review(self) -> None:
        """React to a new mark or term, or to a change in this member's standing."""
        self._unconfirmed.review()
        self._requests.clients.are_answers_final = self._trust.has_other_runtime
        if not (self._withheld or self._reads):
            return
        if self._trust.is_contradicted:
            self.on_state_replaced()
            return
        if self._withheld:
            self._release()
        reads, self._reads = self._reads, []
        for changed, requests in reads:
            if self._trust.may_answer_read(changed):
                self._answer_reads(requests)
            else:
                self._reads.append((changed, requests))

    def _release(self) -> None:
        withheld, self._withheld = self._withheld, []
        for item in withheld:
            self.on_applied(item.entry, item.client, item.first, item.outcomes, item.proposer)
        self.send()

    def on_state_replaced(self) -> None:
        """Forget the outcomes that the old state has computed. Their proposers ask again."""
        self._withheld.clear()
        self._reads.clear()
        self._requests.proposals.on_snapshot_installed()
        self._requests.queue.on_snapshot_installed()
        self._requests.clients.on_snapshot_installed()
