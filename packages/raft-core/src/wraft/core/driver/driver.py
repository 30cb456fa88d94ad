"""One running member: takes its peers' messages, and its clients' proposals and reads."""

import logging

from msgspec.structs import replace

from wraft.core.consensus.effects import Applied, CloneDetected, Proposed, Received
from wraft.core.consensus.faults.state_versions import refuse_too_new
from wraft.core.driver.apply import split_forwarded
from wraft.core.driver.proposals import Done
from wraft.core.driver.pump import Pump
from wraft.core.driver.reads import PendingRead, ReadDone
from wraft.core.driver.remote_clients import RemoteClient
from wraft.core.errors import (
    MalformedMessage,
    Overloaded,
    RaftError,
    Removed,
    StateFailed,
    Stopped,
    Superseded,
    TooLarge,
    UnsupportedVersion,
)
from wraft.core.state_machine.sessions import SESSION_OVERHEAD
from wraft.core.types import NodeId, RequestId, Role
from wraft.core.wire.codec import decode_any_message
from wraft.core.wire.messages import OVERLOADED, Answer, Datagrams, Forward

_log = logging.getLogger("wraft.core")


class Driver(Pump):
    """One member. Its methods may run the pump, and so call back before they return."""

    @property
    def state_problem(self) -> str | None:
        """Why this member applies no more entries; None while it does."""
        return self._machine.problem

    # --- clients -------------------------------------------------------------------------------

    def submit(
        self, command: bytes, timeout: float, done: Done, state_version: int = 0
    ) -> RequestId:
        """Propose an encoded command. ``done`` is called once, perhaps before this returns.

        :param state_version: the version of the state that the command needs
        :raises Overloaded: too much is pending; nothing was proposed, ``done`` is not called
        :raises TooLarge: likewise
        :raises Stopped: likewise
        """
        if self.problem is not None:
            self.require_running()
        size, limit = len(command) + SESSION_OVERHEAD, self._config.max_proposal_bytes
        if size > limit:
            raise TooLarge(f"the command has {size} bytes, but max_proposal_bytes is {limit}")
        if len(self._inbox) >= self._config.max_inbox:
            raise Overloaded("inputs", self._config.max_inbox)
        proposals = self._proposals
        if state_version <= self._machine.version:
            state_version = 0
        if self._pumping:  # The pump makes another step for it.
            return proposals.add(command, self._now, timeout, done, state_version)
        now = self.clock()
        request = proposals.add(command, now, timeout, done, state_version)
        if proposals.is_ready():
            self._schedule_step(now, at_once=len(proposals) == 1)
        return request

    def propose_for(self, client: RemoteClient, batch: Proposed) -> None:
        """Propose a batch of a client that is no member, unless it is applied already.

        The client must be in ``clients``. It is told the outcomes, perhaps before this returns.

        :raises Stopped: this member has stopped
        """
        self.require_running()
        if len(self._inbox) >= self._config.max_inbox:
            client.on_answers([Answer(batch.request, OVERLOADED)])
            return
        outcomes = None
        if batch.state_version <= self._machine.supported_version:  # Otherwise the leader refuses.
            try:
                outcomes = self._machine.known_outcomes(batch.data)
            except UnsupportedVersion:
                client.on_answers([refuse_too_new(self.raft, batch.request)])
                return
        if outcomes is None:
            self.clients.on_proposed(client, batch)
            self._inbox.append(batch)
            self._pump()
        else:
            count = self._machine.sessions.command_count
            client.on_applied(batch.request, outcomes, batch.data, count)

    def propose_queued(self) -> None:
        """Propose what was added to the queue, if nothing before it is under way."""
        self._inbox.extend(self._queue.take(self.clock(), self.raft))
        self._pump()

    def forget(self, request: RequestId) -> None:
        """Do not call ``done`` of this proposal. It may still be applied."""
        self._proposals.forget(request)

    def read(self, timeout: float, done: ReadDone) -> PendingRead:
        """Call ``done(None)`` when the state contains all that was acknowledged before this call.

        ``done`` is called once, perhaps before this returns.

        :raises Overloaded: too many reads are pending; ``done`` is not called
        :raises StateFailed: the state cannot apply an entry; ``done`` is not called
        :raises Stopped: the member has stopped; ``done`` is not called
        """
        if self.problem is not None:
            raise Stopped(f"this member takes no reads: {self.problem}")
        if self.state_problem is not None:
            raise StateFailed(self.state_problem)
        now = self.clock()
        at_once = not len(self._reads)
        read = self._reads.add(done, now, timeout)
        self._schedule_step(now, at_once=at_once)
        return read

    def forget_read(self, read: PendingRead) -> None:
        """Do not call ``done`` of this read."""
        self._reads.forget(read)

    def request_snapshot(self) -> None:
        """Store a snapshot of the state as soon as possible, in place of the journal."""
        self._snapshot_requested = True
        self.tick()

    def require_running(self) -> None:
        """:raises Stopped: the member has stopped; ``Removed`` if that is why"""
        if self.problem is not None:
            kind = Removed if self.raft.removed else Stopped
            raise kind(f"this member takes no proposals: {self.problem}")

    def _schedule_step(self, now: float, *, at_once: bool) -> None:
        """Make a step now, or one for all requests of this turn of the event loop."""
        if at_once:
            self._pump()
        elif self.deadline > now and not self._pumping:
            self.deadline = now
            self._pumped()

    # --- peers ---------------------------------------------------------------------------------

    def deliver(self, peer: NodeId, payload: bytes) -> None:
        """Take a message from ``peer``.

        It is dropped if it is unreadable, if its header is refused, or if the inbox is full.
        """
        if self.problem is not None:
            return
        try:
            start = self.peer_headers.check(peer, payload)
            if not start:
                self._pump()
                return
            message = decode_any_message(payload, start)
        except (MalformedMessage, UnsupportedVersion) as error:
            self._drop(peer, error)
            return
        if type(message) is Datagrams:
            self.datagrams.on_datagrams(peer, message, self.clock())
            self._pump()
            return
        if len(self._inbox) >= self._config.max_inbox:
            self.dropped.count += 1
            return
        if type(message) is Forward:
            message = self._take_new(peer, message)
        self._inbox.append(Received(peer, message))
        self._pump()

    def send_datagram(self, data: bytes, to: NodeId) -> None:
        """Send data to another member, or with "" to all others (``driver.datagrams``)."""
        self.datagrams.send(data, to, self.clock())
        self._pump()

    def _take_new(self, peer: NodeId, message: Forward) -> Forward:
        """Return the proposals that are not applied yet, and answer the others."""
        new, answers, errors = split_forwarded(message, self._machine)
        for request, error in errors.items():
            self._drop(peer, error)
            if self.raft.role is Role.LEADER:
                answers.append(refuse_too_new(self.raft, request))
        if answers:
            self._inbox.append(Applied(tuple((peer, answer) for answer in answers)))
        return new

    def _drop(self, peer: NodeId, error: RaftError) -> None:
        if self.dropped.drop(peer, error) and not self._pumping:
            self._pumped()

    def on_superseded(self) -> None:
        """Record that a newer incarnation runs from a clone of this journal, and halt."""
        if self.problem is not None:
            return
        raft = self.raft
        # If the storage refuses this, the transport detects it again at the next start.
        incarnation = replace(raft.incarnation(), superseded=True)
        self._journal.write_incarnation(raft.term, raft.voted_for, incarnation)
        error = Superseded()
        _log.error("member %s: %s", raft.node_id, error)
        self.halt(error)

    def on_clone_detected(self) -> None:
        """This member's journal is an older clone, or may be one."""
        self.put(CloneDetected())
