"""The requests that a member has accepted, and that wait for the cluster's answer."""

from collections.abc import Callable, Sequence
from copy import copy

from wraft.core._config import MAX_PENDING, Advice
from wraft.core._consensus.effects import Input
from wraft.core._consensus.extensions.amnesia import known_recovering
from wraft.core._consensus.membership.bootstrap import awaits_voters, old_copies, peers_in_cluster
from wraft.core._consensus.raft import Raft
from wraft.core._driver.peers.full_cluster import FULL, FullCluster
from wraft.core._driver.requests.durable_queue import DurableQueue
from wraft.core._driver.requests.operations import Operations
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._driver.requests.reads import PendingReads
from wraft.core._driver.requests.remote_clients import RemoteClients
from wraft.core._driver.requests.throttle import Throttle
from wraft.core._driver.timer_queue import Timers
from wraft.core._types import NodeId, Term
from wraft.core._wire.messages import Answer
from wraft.core.errors import NoLeader, NondeterminismError, OutcomeUnknown, RaftError, WrongApp


class Requests:
    """All kinds of pending request. Each kind batches, retries and times out its own."""

    __slots__ = (
        "_advice",
        "_full",
        "_has_stopped",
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
        self,
        raft: Raft,
        proposals: Proposals,
        queue: DurableQueue,
        advice: Advice,
        full: FullCluster,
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
        self._full = full
        self._has_stopped = False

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
        """Fail reads with this error. Whatever may still take effect gets `OutcomeUnknown`."""
        self._has_stopped = True
        # Two exceptions: another app's cluster has ignored them, and tests must see nondeterminism.
        is_certain = isinstance(error, WrongApp | NondeterminismError)
        pending: Callable[..., RaftError] = type(error) if is_certain else OutcomeUnknown
        self.proposals.fail_all(lambda: pending(*error.args))
        self.operations.fail_all(lambda: pending(*error.args))
        self.reads.fail_all(lambda: type(error)(*error.args))

    def explain(self, error: RaftError) -> RaftError:
        """Return this error, with its cause if the cluster is unavailable for a known reason."""
        if not isinstance(error, OutcomeUnknown | NoLeader) or self._has_stopped:
            return error
        if (cause := self.why_unavailable()) is None:
            return error
        explained = copy(error)  # Several requests may share one error.
        explained.args = (f"{error}; {cause}",)
        return explained

    def why_unavailable(self) -> str | None:
        """Return what keeps the cluster from committing commands, if this member knows."""
        raft = self._raft
        configuration = raft.configuration
        if configuration.is_closed:
            return f"this cluster is closed: {self._advice.closed}"
        if self._full.refused_by is not None:
            return f"this member cannot join: {FULL}"
        if old_copies(raft):
            return (
                "this cluster rejects commands while a keeper has a copy from before the recovery. "
                "To delete that copy, with any writes that only it has, use "
                f"{self._advice.replace_copies}"
            )
        if awaits_voters(raft):
            return "this cluster rejects commands until more members vote"
        if not configuration.members:
            return self._why_in_no_cluster()
        if raft.pending_writes.is_stalled(raft.now, raft.config.election_timeout):
            return "this member's storage has not finished a write yet"
        # A member of a large cluster needs no connection to each voter, only to the leader.
        return None if raft.leader in raft.connected else _why_no_leader(raft)

    def _why_in_no_cluster(self) -> str:
        if others := peers_in_cluster(self._raft):
            return f"this member is in no cluster yet: it waits for the leader of {others[0]}"
        unconnected = "" if self._raft.connected else ", and is connected to no other member"
        return (
            f"this member is in no cluster yet{unconnected}: it waits until a leader adds it. If "
            f"there is no cluster, start it once, with {self._advice.bootstrap}"
        )


def _why_no_leader(raft: Raft) -> str | None:
    configuration = raft.configuration
    missing = configuration.all_voters - raft.connected - {raft.node_id}
    recovering = known_recovering(raft).intersection(configuration.all_voters) - missing
    if len(configuration.all_voters) == 1 and (missing or recovering):
        state = "not connected" if missing else "recovering from a crash: force a recovery"
        return f"the only voter, {configuration.voters[0]}, is {state}"
    causes = " and ".join(
        f"{', '.join(sorted(members))} {'is' if len(members) == 1 else 'are'} {state}"
        for members, state in ((missing, "not connected"), (recovering, "recovering from a crash"))
        if members
    )
    if raft.node_id in configuration.all_voters or configuration.keepers:
        for voters in filter(None, (configuration.voters, configuration.outgoing)):
            majority = len(voters) // 2 + 1
            if len(set(voters) - missing - recovering) < majority:
                return f"{majority} of the {len(voters)} voters are needed, but {causes}"
    return f"this member hears from no leader, and {causes}" if causes and not raft.leader else None
