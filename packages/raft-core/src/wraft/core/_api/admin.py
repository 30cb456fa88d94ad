"""`Node.admin`: operations on a cluster's membership, metadata and leadership."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping
from contextlib import suppress
from functools import partial
from secrets import randbits, token_hex
from typing import Any

import anyio

from wraft.core._checks import (
    check_flag,
    check_names,
    check_node_id,
    check_number,
    check_type,
    checked_timeout,
    requester,
)
from wraft.core._concurrency.callbacks import resolve
from wraft.core._config import Config
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Bootstrap, OperationRequested
from wraft.core._consensus.membership import bootstrap
from wraft.core._driver import control, stopping
from wraft.core._driver.clock.set_back import NOT_AHEAD
from wraft.core._driver.driver import Driver
from wraft.core._driver.requests.operations import OperationDone
from wraft.core._journal.startup import begin_with_snapshot
from wraft.core._local_state.confirmed import confirmed_copy
from wraft.core._local_state.replica import LocalReplica
from wraft.core._state_machine import Contents, StateMachine
from wraft.core._types import ANY_INDEX, CLOSED, Index, NodeId
from wraft.core._wire.messages import LogSurvey, MembersChange, StateChunk, TimeRequest
from wraft.core.errors import (
    InvalidConfig,
    NoLeader,
    OperationRefused,
    OutcomeUnknown,
    RaftError,
    StateFailed,
    Stopped,
)
from wraft.core.interfaces import State, Storage


class Admin:
    """Administrative operations: `await node.admin.transfer_leadership()`.

    Call these methods from the node's thread.

    `by` names the requester, such as "ann from 10.0.0.7", in up to 256 characters (the rest is
    cut). Every member logs it to "wraft.audit" with the committed change and this member's id.
    """

    def __init__(
        self,
        config: Config,
        started: Callable[[], Driver],
        running_loop: Callable[[], asyncio.AbstractEventLoop],
        read: Callable[..., Awaitable[object]],
        replica: LocalReplica[Any],
    ) -> None:
        self._config = config
        self._read = read
        self._replica = replica
        self._change_timeout = config.catch_up_timeout + config.propose_timeout
        self._started = started
        self._running_loop = running_loop

    def bootstrap(self, *, await_voters: bool = False, by: str = "") -> None:
        """Start a new cluster with this member as its only voter. It then adds the others.

        Call this once per cluster, at an operator's request. Never call it on every start: a member
        that has lost its storage would start a second cluster.

        :param await_voters: hold commands until others vote, so that none is acknowledged while
            only this member has it. `change_members(target_size=1)` ends the wait
        :raises OperationRefused: this member is in a cluster, or knows of one
        :raises InvalidState: the State is from a REPL or a notebook, and this is not a draft
        :raises Stopped: this member is not running
        """
        check_flag("await_voters", await_voters)
        driver = self._started()
        driver.require_running()
        bootstrap.check_no_cluster(driver.raft)
        driver.machine.programs.releases.require_releasable(
            is_volatile=bool(self._config.is_volatile)
        )
        driver.put(Bootstrap(cluster=token_hex(8), awaits_voters=await_voters, by=requester(by)))

    async def change_members(
        self,
        *,
        add: Collection[NodeId] = (),
        remove: Collection[NodeId] = (),
        replace: Mapping[NodeId, NodeId] | None = None,
        demote: Collection[NodeId] = (),
        target_size: int | None = None,
        expected_index: Index | None = None,
        by: str = "",
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> Index:
        """Change the membership atomically, and return the index of the new configuration.

        Any member can call this. Voters change by joint consensus (paper, 6). A new voter first
        catches up as a learner, for at most `Config.catch_up_timeout`. Requests are idempotent.

        The cluster never undoes a change automatically: removal is permanent, and a cluster that
        was made smaller stays smaller. The members named here keep their roles until a change sets
        `target_size`, although a voter that stays unreachable is still replaced. A leader that is
        removed or demoted first transfers leadership. A removed member stops with `Removed`.

        :param add: learners or new nodes to make voters
        :param remove: members to remove; their ids can never be reused. This may include a
            non-voting keeper, which then deletes its copy
        :param replace: maps voters to remove to their replacements
        :param demote: members to make learners, which receive the log but do not vote
        :param target_size: the number of voters to grow to automatically; 0 uses `Config`
        :param expected_index: reject the change unless `Status.configuration.index` still has
            this value. Either way, it is rejected if this member has missed an earlier change
        :param timeout: in seconds; 30 with the default `Config`
        :raises OperationRefused: not allowed, or a new voter was too slow; no voter was changed
        :raises NoLeader: no leader was found in time; nothing was changed
        :raises OutcomeUnknown: timed out or stopped; check `Node.status` before retrying
        :raises Stopped: this member is not running; nothing was changed
        :raises InvalidConfig: an argument has the wrong type, such as one id instead of a list
        """
        check_type("replace", replace, Mapping | None, "a dict from old ids to new ones")
        replaced = replace or {}
        # A wrong type in the configuration would stop the leader.
        for name, members in (
            ("add", add),
            ("remove", remove),
            ("replace", [*replaced, *replaced.values()]),
            ("demote", demote),
        ):
            check_names(name, members)
        for name, number in (("target_size", target_size), ("expected_index", expected_index)):
            if number is not None:
                check_number(name, number, whole=True, may_be_zero=True)
        change = MembersChange(
            add=(*add, *replaced.values()),
            demote=tuple(demote),
            remove=(*remove, *replaced),
            target_size=target_size,
            by=requester(by),
        )
        return await self._change(change, timeout, expected_index or ANY_INDEX)

    @property
    def metadata(self) -> Mapping[str, bytes]:
        """The committed metadata known to this member. `Node.observe_status` reports changes.

        Each change creates a new mapping. It may be stale, and may go back to an older value after
        a crash. After a `Node.read`, it includes everything committed before that read.

        :raises Stopped: this node was never started
        """
        return self._started().audit.configuration.metadata_by_name

    @property
    def metadata_index(self) -> Index:
        """The index of the entry that `metadata` is from, or 0. Membership changes advance it.

        :raises Stopped: this node was never started
        """
        return self._started().audit.index

    async def set_metadata(
        self,
        values: Mapping[str, bytes | None],
        *,
        expected_index: Index | None = None,
        by: str = "",
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> Index:
        """Update replicated values that live outside the State, and return the entry's index.

        Metadata is for values that rarely change, such as tokens, and is limited to 96 KiB in
        total. It is included in snapshots, survives a forced recovery, and is readable by anyone
        who has the log. The update is atomic, and writes nothing if the values are already set. On
        return, `metadata` reflects it, unless this member has just lost contact with the leader.

        :param values: maps names of up to 128 characters to values, or to None to delete them.
            Other names are unaffected. WRaft reserves names that begin with "link/" or "token/",
            and "link", which closes the cluster to further commands and cannot be deleted
        :param expected_index: the `metadata_index` that you read. If the metadata or membership
            has changed since, the update is rejected: read again and retry
        :param timeout: in seconds; 30 with the default `Config`
        :raises OperationRefused: too large, or not at the expected index; nothing was changed
        :raises NoLeader, OutcomeUnknown, Stopped, InvalidConfig: see `change_members`
        """
        given: object = values  # Errors must not show values, which may be secret.
        if not isinstance(given, Mapping) or not all(
            isinstance(value, bytes | None) for value in given.values()
        ):
            raise InvalidConfig("values must be a dict from names to bytes or None")
        check_names("values", list(values))
        if CLOSED in values and values[CLOSED] is None:  # A successor would lack later commands.
            raise InvalidConfig("a closed cluster cannot be reopened: use prepare_successor")
        if expected_index is not None:
            check_number("expected_index", expected_index, whole=True, may_be_zero=True)
        if expected_index == 0:
            raise OperationRefused("this member had not received the metadata yet: try again")
        change = MembersChange(metadata=tuple(values.items()), by=requester(by))
        index = await self._change(change, timeout, expected_index or ANY_INDEX)
        if self.metadata_index < index:  # The leader's reply can arrive before its commit index.
            known: asyncio.Future[object] = self._running_loop().create_future()
            with suppress(RaftError):  # The change has succeeded either way.
                self._started().read(2 * self._config.election_timeout, known.set_result)
                await asyncio.wait([known])  # It never cancels the future.
        return index

    async def set_keepers(
        self,
        keepers: Collection[NodeId],
        *,
        by: str = "",
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> Index:
        """Make these keepers the only voters, and return the index of the new configuration.

        Any member can then write even if no other member is running
        (`docs/explanation/keepers.md`). The votes never return to the members, but a later call
        can move them to other keepers.

        :param keepers: their ids, from a transport that connects to them. Use one, or three to
            tolerate the loss of one
        :param timeout: in seconds; 30 with the default `Config`
        :raises OperationRefused: a keeper did not receive the log in time; no voter was changed
        :raises NoLeader, OutcomeUnknown, Stopped, InvalidConfig: see `change_members`
        """
        check_names("keepers", keepers)
        if not keepers:
            raise InvalidConfig("keepers is empty, but must name at least one keeper")
        change = MembersChange(keepers=tuple(sorted(set(keepers))), by=requester(by))
        return await self._change(change, timeout)

    async def transfer_leadership(
        self,
        to: NodeId | None = None,
        *,
        by: str = "",
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> NodeId:
        """Make another voter the leader, and return the new leader (thesis, 3.10).

        Any member can request a transfer. New commands wait while it is in progress, for at most an
        election timeout. If it fails, the old leader continues. Only this member logs `by`.

        :param to: a voter, or None for the most up-to-date one
        :param timeout: in seconds; the default is `Config.propose_timeout`
        :raises OperationRefused: `to` is not a voter, not connected or too slow
        :raises NoLeader: no leader was found in time
        :raises OutcomeUnknown: no answer in time; the transfer may still happen
        :raises Stopped: this member is not running
        :raises InvalidConfig: `to` is not an id
        """
        if to is not None:
            check_node_id(to, "to")
        seconds = self._config.propose_timeout if timeout is None else timeout
        driver = self._started()
        driver.require_running()
        driver.audit.log_transfer(to, requester(by))
        return str(
            await self._operate(lambda done: control.transfer_leadership(driver, to, seconds, done))
        )

    def step_down(self) -> bool:
        """If this member is the leader, ask another voter to start an election immediately.

        This sends one message without waiting, for a program that is about to exit;
        otherwise, just leave the `async with` block. In any role, it also persists the commit
        index (`Config.commit_save_delay`). Returns False if this member is not the leader, or no
        other voter is connected.
        """
        try:
            driver = self._started()
        except Stopped:
            return False
        return stopping.step_down(driver)

    def take_snapshot(self, *, accept_replay: bool = False) -> None:
        """Take a snapshot of the state now, and compact the journal.

        Members also do this automatically: see `Config.snapshot_entries`.

        :param accept_replay: if this member's replay differed (`Status.comparison`), continue
            with its current state, unless the leader has another one. Members whose replay also
            differed adopt it, and the earlier state is lost
        :raises StateFailed: no snapshot was taken; the message says why
        :raises Stopped: this member is not running
        """
        driver = self._started()
        if driver.error is not None:
            raise Stopped(f"this member cannot take a snapshot: {driver.error}")
        control.request_snapshot(driver, accept_replay=accept_replay)
        if reason := control.why_no_snapshot(driver):
            raise StateFailed(reason)

    async def set_time_back(self, *, by: str = "", timeout: float | None = None) -> float:  # noqa: ASYNC109 - it ends in an error, not a cancellation
        """Set `Context.now` back to the time of the clocks, and return by how many seconds.

        Use it if a wrong clock has moved the time ahead (`Status.clock.log_ahead_by`). This is the
        only way in which `Context.now` decreases. Timers and stored times stay as they are, so a
        deadline that has passed by the wrong time may lie ahead again. Only the leader logs `by`.

        :param timeout: in seconds; the default is `Config.propose_timeout`
        :raises OperationRefused: the time is not ahead, the clocks disagree, or a member has an
            earlier version of WRaft (`Status.peers.older_members`); nothing was changed
        :raises OutcomeUnknown: no answer in time; the time may still be set back
        :raises Stopped, StateFailed: as for `Node.read`
        """
        seconds = self._config.propose_timeout if timeout is None else checked_timeout(timeout)
        driver = self._started()
        driver.require_running()
        request, parts = TimeRequest(randbits(47), requester(by)), driver.parts
        if not (ahead_by := parts.log_clock.ahead_by(driver.clock())):
            raise OperationRefused(NOT_AHEAD)
        replies: asyncio.Queue[str] = asyncio.Queue()
        parts.time_set_back.waiting[request.request] = replies.put_nowait
        try:
            with anyio.move_on_after(seconds):
                await self._repeat_until_set_back(driver, request, replies)
                return ahead_by
        finally:
            del parts.time_set_back.waiting[request.request]
        raise driver.requests.explain(OutcomeUnknown("no answer in time: the time may be set back"))

    async def _repeat_until_set_back(
        self, driver: Driver, request: TimeRequest, replies: asyncio.Queue[str]
    ) -> None:
        parts, pause = driver.parts, self._config.heartbeat_interval
        while True:
            refusal = ""
            parts.time_set_back.ask(request)
            driver.leave_routine()
            driver.tick()
            with anyio.move_on_after(self._config.retry_interval):
                refusal = await replies.get()
            with suppress(NoLeader):
                await self.confirm_leader()  # An earlier attempt may have succeeded.
                if not (parts.log_clock.is_set_back or parts.log_clock.ahead_by(driver.clock())):
                    return
                if refusal:
                    raise OperationRefused(refusal)
            await anyio.sleep(pause)

    async def confirm_leader(self, *, timeout: float | None = None) -> None:  # noqa: ASYNC109 - it ends in an error, not a cancellation
        """Wait until a leader has reached a majority. Raises as `Node.read` does.

        `Node.state` then has all acknowledged commands. Unlike a read, this does not wait until a
        leader with other libraries has confirmed their effect.
        """
        await self._read(None, timeout=timeout)

    async def backup(self, *, timeout: float | None = None) -> bytes:  # noqa: ASYNC109 - it ends in an error, not a cancellation
        """Return a backup with every write that was acknowledged before this call.

        The backup contains the state, its sessions and timers, and the metadata. It is neither
        encrypted nor checksummed. This member pauses as it would for a snapshot, but writes
        nothing. Restore the backup with `wraft.core.recovery.restore_backup`.

        If the state holds a value that cannot be stored (`Status.state.unstorable`), the backup has
        the latest snapshot and the log after it instead, which the restored members replay.

        Raises as `Node.read` does.
        """
        await self.confirm_leader(timeout=timeout)
        driver, copy = self._started(), None
        while copy is None and not driver.trust.is_confirmed:
            copy = await confirmed_copy(driver, timeout)
        return control.backup_of(driver, copy)

    def export_json(self) -> bytes:
        """Return the fields of this member's state as JSON. It may be stale: see `Node.read`.

        This also works while the state holds a value that cannot be stored.
        Floats that JSON lacks become the strings "Infinity", "-Infinity" and "NaN".

        :raises StateFailed: JSON cannot represent the state
        :raises Stopped: this node was never started
        """
        self._started()
        return self._replica.export_json()

    async def prepare_successor(
        self, storage: Storage, *, cluster: str, metadata: Mapping[str, bytes]
    ) -> None:
        """Write the first journal of a cluster that continues this closed one.

        No command can follow the `CLOSED` metadata, so the state is final. This member keeps its
        id and is initially the only member. Timers and sessions carry over, so a queued command is
        applied exactly once, in one of the two clusters.

        It is safe to retry after a crash, but never after the new journal has been used and lost.

        :param storage: not yet loaded, and closed on return. A used storage is left unchanged
        :param cluster: the id of the new cluster
        :param metadata: the new cluster's metadata; none is inherited
        :raises OperationRefused: this cluster is not closed
        :raises InvalidConfig: `cluster` or `metadata` is invalid; nothing was written
        :raises StateFailed: this member's state lacks entries, or cannot be saved
        :raises StorageError: the storage rejected a record, or belongs to another member
        """
        driver = self._started()
        last = driver.audit.configuration
        if not last.is_closed:
            raise OperationRefused("this cluster still accepts commands: close it first")
        first = Configuration(
            cluster=cluster,
            quota_bytes=last.quota_bytes,
            app=last.app,
            release=last.release,
            metadata=tuple(sorted(metadata.items())),
        ).with_members([driver.raft.node_id], ())
        await begin_with_snapshot(
            storage, driver.raft.node_id, first, control.snapshot_of_state(driver)
        )

    def survey_logs(self) -> None:
        """Ask all connected peers where their logs end, if there is no leader.

        The replies appear in `Status.recovery.log_summaries` until there is a leader, and help an
        operator choose a survivor (`wraft.core.recovery`). Replies can be lost, so ask again.

        :raises Stopped: this node was never started
        """
        self._started().put(OperationRequested(LogSurvey()))

    async def fetch_state(
        self,
        peer: NodeId,
        into: State,
        *,
        newer_than: Index = 0,
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> tuple[Index, Contents]:
        """Copy a connected peer's state to `into`, without affecting this member.

        This needs neither a leader nor a majority, and works before this member has joined a
        cluster. The copy contains only committed commands, but **may lack the newest**. Returns the
        index of its last entry (0 if the peer has no state to send), and `into` as `Contents`.

        :param into: a new, empty state that no node uses
        :param newer_than: the peer sends its state only if it has applied entries after this one
        :param timeout: in seconds, for each chunk; the default is `Config.propose_timeout`
        :raises OperationRefused: the peer did not answer in time
        :raises UnsupportedVersion: this program cannot read the copy; do not use `into`
        :raises InvalidState: `into` is not a state
        :raises InvalidConfig: another argument has the wrong type
        :raises Stopped: this member is not running
        """
        check_node_id(peer, "peer")
        check_number("newer_than", newer_than, whole=True, may_be_zero=True)
        seconds = self._config.propose_timeout if timeout is None else timeout
        machine = StateMachine(into)
        driver = self._started()
        number = randbits(47)
        driver.require_running()
        answered: asyncio.Future[StateChunk | None] = self._running_loop().create_future()
        transfers = driver.peers.transfers
        try:
            transfers.fetch(
                peer, number, newer_than=newer_than, timeout=seconds, done=answered.set_result
            )
            driver.tick()
            await asyncio.wait([answered])  # It never cancels the future.
        finally:
            transfers.forget(number)
        if (copy := answered.result()) is None:
            driver.require_running()
            raise OperationRefused(f"{peer} has not sent its state within {seconds:g} s: try again")
        if copy.index:
            machine.restore(copy.data)
        return copy.index, Contents(into, machine.timeline, dict(copy.metadata))

    async def _change(
        self, change: MembersChange, seconds: float | None, expected_index: Index = ANY_INDEX
    ) -> Index:
        limit = self._change_timeout if seconds is None else seconds
        driver = self._started()
        index = await self._operate(
            lambda done: control.change_members(driver, change, expected_index, limit, done)
        )
        return int(index)

    async def _operate(self, start: Callable[[OperationDone], str]) -> Index | NodeId:
        answered: asyncio.Future[Index | NodeId | RaftError] = self._running_loop().create_future()
        name = start(partial(resolve, answered))
        try:
            answer = await answered
        finally:
            self._started().requests.operations.forget(name)
        if isinstance(answer, RaftError):
            raise self._started().requests.explain(answer)
        return answer
