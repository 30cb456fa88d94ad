"""The requests that a member has accepted, and that wait for the cluster's answer."""

from collections.abc import Callable, Sequence

from wraft.core._config import MAX_PENDING, Advice
from wraft.core._consensus.effects import Input
from wraft.core._consensus.membership.bootstrap import awaits_voters
from wraft.core._consensus.raft import Raft
from wraft.core._driver.durable_queue import DurableQueue
from wraft.core._driver.operations import Operations
from wraft.core._driver.proposals import Proposals
from wraft.core._driver.reads import PendingReads
from wraft.core._driver.remote_clients import RemoteClients
from wraft.core._driver.throttle import Throttle
from wraft.core._driver.timer_queue import Timers
from wraft.core._types import NodeId, Term
from wraft.core._wire.messages import Answer
from wraft.core.errors import NoLeader, NondeterminismError, OutcomeUnknown, RaftError, WrongApp


class Requests:
    """All kinds of pending request. Each kind batches, retries and times out its own."""

    __slots__ = (
        "_advice",
        "_raft",
        "asked_leader",
        "clients",
        "operations",
        "proposals",
        "queue",
        "reads",
        "throttle",
    )

    def __init__(
        self, raft: Raft, proposals: Proposals, queue: DurableQueue, advice: Advice
    ) -> None:
        interval = raft.config.retry_interval
        self.proposals = proposals
        self.queue = queue
        self.clients = RemoteClients()
        self.operations = Operations(proposals.client, retry_interval=interval)
        self.reads = PendingReads(
            first=raft.rng.getrandbits(47), retry_interval=interval, limit=MAX_PENDING
        )
        self.throttle = Throttle(self.on_answers)
        self.asked_leader: tuple[NodeId | None, Term] | None = None
        """The leader that has been sent all of them."""
        self._raft = raft
        self._advice = advice

    def timers(self) -> Timers:
        """Return the parts that have deadlines."""
        parts = self.proposals, self.throttle, self.operations, self.reads
        return {
            **{part: part.due for part in parts},
            self.queue: lambda now: self.queue.retry(now, self._raft),
        }

    def on_answers(self, answers: Sequence[Answer]) -> None:
        """Pass the results or rejections of commands to their proposers."""
        self.proposals.on_answers(answers)
        self.clients.on_answers(answers)

    def note_leader(self) -> bool:
        """Return whether the leader or the term has changed since the last call."""
        earlier, self.asked_leader = self.asked_leader, (self._raft.leader, self._raft.term)
        return earlier != self.asked_leader

    def retry_all(self, leader: NodeId, now: float) -> list[Input]:
        """Return everything again, because the previous leader may not have answered it."""
        inputs: list[Input] = []
        self.proposals.leader = self.reads.leader = leader
        if len(self.proposals):
            inputs += self.proposals.retry_all(now)
        if len(self.operations):
            inputs += self.operations.on_leader(leader, now)
        self.reads.retry_all()
        inputs += self.queue.retry(now, self._raft)
        return inputs

    def fail_all(self, error: RaftError) -> None:
        """Fail reads with this error. Whatever may still take effect gets ``OutcomeUnknown``."""
        # Two exceptions: another app's cluster has ignored them, and tests must see nondeterminism.
        is_certain = isinstance(error, WrongApp | NondeterminismError)
        pending: Callable[..., RaftError] = type(error) if is_certain else OutcomeUnknown
        self.proposals.fail_all(lambda: pending(*error.args))
        self.operations.fail_all(lambda: pending(*error.args))
        self.reads.fail_all(lambda: type(error)(*error.args))

    def explain(self, error: RaftError) -> RaftError:
        """Return this error, with advice if the cluster is closed or has not started yet."""
        configuration = self._raft.configuration
        if not isinstance(error, NoLeader):
            return error
        if configuration.is_closed:
            return NoLeader(f"{error}; this cluster is closed: {self._advice.closed}")
        if awaits_voters(self._raft):
            return NoLeader(f"{error}; this cluster rejects commands until more members vote")
        if configuration.members:
            return error
        return NoLeader(
            f"{error}; this member is in no cluster yet: it waits until a leader adds it. If there "
            f"is no cluster, start it once, with {self._advice.bootstrap}"
        )
