"""`Member` creates a node's identity, storage and transport, runs the node, and cleans up."""

from __future__ import annotations

import asyncio
import logging
import os
import time
from collections.abc import Callable, Sequence
from contextlib import AsyncExitStack, ExitStack
from functools import partial
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING, Any, Final, Generic, Self

from msgspec.structs import asdict, replace

from wraft.core import Config, Environment, InvalidConfig, Node, NodeId, Status, Storage, Transport
from wraft.core.errors import InvalidState, Removed, Stopped
from wraft.core.host import Advice, BackgroundRunner
from wraft.core.interfaces import S_co
from wraft.core.memory import MemoryStorage
from wraft.core.status import CorruptState
from wraft.core.unstable import (
    Codec,
    check_methods,
    check_no_token,
    check_node_id,
    check_not_importing,
    check_number,
    check_state,
    check_type,
    releases_of,
    running_loop,
)
from wraft.node._data_directory import (
    ADDRESSES,
    BackupFile,
    DataDirectory,
    MemberFile,
    default_name,
)
from wraft.node._errors import DataDirectoryRefused
from wraft.node._member.bootstrap import bootstrap_cluster
from wraft.node._member.network import Network, keeper_part, parts_of
from wraft.node._member.requests import handle_request
from wraft.node._member.state_loader import reference_of
from wraft.node._service.client_server import ClientServer
from wraft.node._service.control_socket import REQUEST_GRACE, ControlServer
from wraft.node._service.tokens import Tokens
from wraft.node._stuck_entry import watch_applying
from wraft.storage.sqlite import SqliteStorage
from wraft.transport.common import CombinedTransport, cluster_name, new_node_id
from wraft.transport.common.cluster_key import kind_of, parse_keys
from wraft.transport.common.node_id import NAME_DESCRIPTION, is_member_name
from wraft.transport.webrtc import MeshTransport

if TYPE_CHECKING:
    from wraft.core import StateChecks
    from wraft.node._member.network import Event
    from wraft.node._monitoring import Metrics
    from wraft.transport.common import PeerStats
    from wraft.transport.keeper import KeeperTransport

_CLOSED: Final = (
    "someone has made a new link in the browser, so this cluster no longer accepts commands. Ask "
    "for the new link, and start a member with it and an empty data directory"
)

_log = logging.getLogger("wraft.node")

_ADVICE = Advice(
    bootstrap="`wraft init` or `Admin.bootstrap`",
    accept_replay="`wraft snapshot --accept-replay` or `Admin.take_snapshot(accept_replay=True)`",
    replace_copies="`wraft members keep --replace` or `KeeperTransport.keep(replace=True)`",
    closed="it continues under a new link",
)


class Member(Generic[S_co]):
    """A member of a cluster: `async with Member(...) as member`.

    Inside the block, `member.node` is its `Node`. A `Member` can be entered only once, in one event
    loop. To restart it, create a new object with the same `data_directory`, or with the same
    `storage` and `node_id`.

    A new member waits for a leader to add it. To initialize a new cluster, run `wraft init
    --server` once with the member's address, or call `init`.

    :param state: a new, empty state for the member to replicate
    :param cluster_key: the cluster key or an invite link. During a key rotation, pass the old key
        and the new key on separate lines, as in a key file
    :param listen: the TCP address to listen on, such as "0.0.0.0:7400". With `join`, it defaults to
        port 7400 on all interfaces
    :param join: the TCP addresses of members, such as "db1.example:7400". One reachable address is
        enough
    :param advertise: the addresses at which others can reach this member, if they differ from this
        machine's
    :param introducer: the address of an introducer for WebRTC, such as "ws://host:port/v1", or
        several for redundancy. With `listen` or `join`, WebRTC is the fallback for members that TCP
        cannot reach
    :param keeper: the address of a keeper, such as "wss://example.org/keeper/v1", or several.
        Keepers vote if the key is `Kind.KEPT`, and relay between members that have no other
        connection. Requires the `keeper` extra
    :param transport: an unstarted transport to use instead of all the network options above
    :param data_directory: where the member stores its data. It is locked while the member runs,
        and `wraft status --data` reaches the member there.
        Without this or `storage`, the member persists nothing and cannot be restarted; see
        `Config.is_volatile`
    :param storage: a storage that has not been loaded, instead of `data_directory`
    :param node_id: the id of the member that `storage` belongs to, or None for a new member
    :param name: the name of a new member. If a member loses its storage, a new member with the same
        name replaces it. By default it is derived from the host name and the data directory
    :param draft: whether the cluster is a draft, as for `Node`
    :param introducer_token_file: a file containing the access token for introducers and keepers. It
        is read before each connection
    :param on_event: called with each transport event. Must not raise
    :param metrics: a `wraft.node.Metrics` for Prometheus. Each member needs its own
    :param checks: detects nondeterminism in `state`. This is slow, so use it only in tests
    :param wall_clock: see `wraft.core.Environment`
    :raises InvalidConfig: an argument is invalid, or two arguments conflict
    :raises InvalidState: `state` is not a valid State. The message lists all problems
    """

    node: Node[S_co]
    node_id: NodeId
    tokens: Tokens
    """Creates, lists and revokes client tokens while the member is running."""

    def __init__(
        self,
        state: S_co,
        cluster_key: str,
        *,
        listen: str | None = None,
        join: Sequence[str] = (),
        advertise: Sequence[str] = (),
        introducer: str | Sequence[str] | None = None,
        keeper: str | Sequence[str] = (),
        transport: Transport | None = None,
        data_directory: str | os.PathLike[str] | None = None,
        storage: Storage | None = None,
        node_id: NodeId | None = None,
        name: str | None = None,
        draft: bool = False,
        config: Config | None = None,
        introducer_token_file: str | os.PathLike[str] | None = None,
        on_event: Callable[[Event], None] | None = None,
        metrics: Metrics | None = None,
        checks: StateChecks | None = None,
        wall_clock: Callable[[], float] = time.time,
    ) -> None:
        check_type("cluster_key", cluster_key, str, "a cluster key or an invite link")
        check_type("config", config, Config | None, "a Config")
        if metrics is not None:
            check_methods("metrics", metrics, ("measure", "observe"))
        _check_storage(data_directory, storage, node_id)
        try:
            self._keys = parse_keys(cluster_key)
        except ValueError as error:
            raise InvalidConfig(str(error)) from error
        network = Network(
            listen=listen,
            join=join,
            advertise=advertise,
            introducer=introducer,
            introducer_token_file=introducer_token_file,
            keeper=keeper,
        )
        check_no_token(data_directory=data_directory, node_id=node_id, **asdict(network))
        check_type("draft", draft, bool, "True or False")
        try:
            check_state(state, is_draft=draft)
        except InvalidState as error:
            raise error.with_traceback(None) from None  # The message names the author's lines.
        self.command_type: Any = Codec(state).command_type
        """The type of the commands that the state's `apply` takes."""
        self.state_reference = reference_of(state)
        """The class of the state, "module:Class"."""
        self.transport = _transport(network, transport, self._keys, data_directory, on_event)
        self.client_server = ClientServer(partial(handle_request, self))
        """Serves programs that are not members."""
        self.is_embedded = True
        """Whether it is part of a program, and so accepts only some of the CLI's requests."""
        self.background: BackgroundRunner | None = None
        """See `Environment.background`. Only `wraft run` sets it."""
        self._draft = draft
        self._state = state
        self._storage = storage
        self.data_directory = None if data_directory is None else Path(data_directory)
        self._new_id = _new_id(node_id, name, self.data_directory)
        self._wall_clock = wall_clock
        self._config = config
        self._metrics = metrics
        self._checks = checks
        self._exit = AsyncExitStack()
        self.started = time.monotonic()

    async def __aenter__(self) -> Self:
        """Lock the data directory, load the journal, and start the node.

        :raises DataDirectoryInUse: another process is running a member in the data directory
        :raises DataDirectoryRefused: the directory belongs to another cluster, or cannot be used
        :raises RaftError: see `Node` and `Node.__aenter__`
        """
        running_loop()
        check_not_importing("member")
        async with AsyncExitStack() as stack:
            storage = self._storage
            applying = None
            directory = None
            identity = MemberFile(
                node_id=self._new_id,
                cluster_name=cluster_name(self._keys[-1]),
                key_names=tuple(map(cluster_name, self._keys)),
                state=self.state_reference,
            )
            if self.data_directory is not None:
                directory = DataDirectory.open(self.data_directory, create=True)
                stack.callback(directory.close)
                identity = directory.match_identity(identity)
                directory.save_identity(identity)
                storage = SqliteStorage(
                    directory.journal, cluster_name=identity.cluster_name, node_id=identity.node_id
                )
                stack.push_async_callback(storage.close)
                applying = stack.enter_context(watch_applying(directory.path, logs=not self._draft))

            def keep_corrupt(corrupt: CorruptState) -> None:
                if directory is not None:
                    cluster = self.node.status().cluster
                    state = self.state_reference
                    directory.keep_corrupt(BackupFile.create(cluster, state, corrupt.backup))

            is_stored = storage is not None
            storage = MemoryStorage() if storage is None else storage
            if self._metrics is not None:
                storage = self._metrics.measure(storage, identity.node_id)
            self.node_id = identity.node_id
            self.node = Node(
                self._state,
                node_id=identity.node_id,
                storage=storage,
                transport=self.transport,
                draft=self._draft,
                config=self._config,
                keep_corrupt=keep_corrupt,
                snapshot_on_exit=is_stored,
                environment=Environment(
                    wall_clock=self._wall_clock,
                    applying=applying,
                    checks=self._checks,
                    background=self.background,
                    advice=replace(_ADVICE, data_directory=str(self.data_directory or "")),
                ),
            )
            if self._metrics is not None:
                self._metrics.observe(self.node)
            self.tokens = Tokens(self.node)
            control = None
            if directory is not None and hasattr(asyncio, "start_unix_server"):
                control = ControlServer(directory.path, self.client_server)
                # After the node, which completes the pending proposals when it stops.
                stack.push_async_callback(control.close, REQUEST_GRACE)
            await stack.enter_async_context(self.node)
            _stop_when_closed(self.node, stack)
            if directory is not None:  # The class may have been renamed or moved.
                directory.save_identity(replace(identity, state=self.state_reference))
                _keep_code(self.node, type(self._state), directory, stack)
            self.client_server.start(self.node, parts_of(self.transport))
            if control is not None:
                stack.callback(control.stop_listening)
                await self._listen(control)
            self._exit = stack.pop_all()
        if len(self._keys) > 1:
            _log.warning(
                "this member accepts two cluster keys: remove the old one once all members have "
                "both"
            )
        return self

    async def _listen(self, control: ControlServer) -> None:
        try:
            await control.start()
        except DataDirectoryRefused as error:
            if not self.is_embedded:
                raise
            _log.warning("`wraft status --data` cannot reach this member: %s", error)

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Transfer leadership (waiting at most one election timeout), take a snapshot, and stop."""
        await self._exit.__aexit__(kind, error, trace)

    async def init(
        self,
        *,
        alone: bool = False,
        by: str = "",
        timeout: float = 60.0,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> str:
        """Initialize the cluster, as `wraft init` does, and return its id once all members vote.

        Call this once, at an operator's request, and never on every start of the program. It first
        waits until `Config.target_size` members are connected. Commands are held back until the
        others vote, so that none is acknowledged while only this member has it.

        With a kept key, it does not wait for other members, and the keepers become the voters.

        :param alone: do not wait for the other members. If they are unreachable and already have a
            cluster, this creates a second one
        :param by: who is asking, for the members' logs
        :param timeout: in seconds
        :raises OperationRefused: a cluster already exists, or members are missing. Nothing was
            changed
        :raises OutcomeUnknown: the cluster was created, but was not complete in time
        :raises Stopped: this member is not running
        """
        check_type("alone", alone, bool, "True or False")
        check_number("timeout", timeout)
        if not hasattr(self, "node"):
            raise Stopped("this member is not started: use it in an async with block")
        return await bootstrap_cluster(
            self.node, self.transport, kind_of(self._keys[0]), alone=alone, by=by, seconds=timeout
        )

    @property
    def introducer_transport(self) -> MeshTransport | None:
        """The transport that uses an introducer, or None."""
        for part in parts_of(self.transport):
            if isinstance(part, MeshTransport):
                return part
        return None

    @property
    def keeper_transport(self) -> KeeperTransport | None:
        """The transport that connects to keepers, or None. Use it to replace a keeper."""
        return keeper_part(self.transport)

    def peer_stats(self) -> dict[NodeId, PeerStats]:
        """Return statistics about each known peer, if the transport has them."""
        return CombinedTransport(self.transport).stats()


def _keep_code(
    node: Node[Any], kind: type, directory: DataDirectory, stack: AsyncExitStack
) -> None:
    """Copy the State's code once the cluster uses it, in case it is edited without a release."""
    releases = releases_of(kind)
    is_kept = False

    def on_status(_: object) -> None:
        nonlocal is_kept
        if is_kept or not node.host.is_own_release_current:
            return
        is_kept = True
        try:
            directory.keep_files(releases.own_folder, releases.files())
        except OSError as error:
            _log.warning("the State's code was not copied to the data directory: %s", error)

    stack.callback(node.observe_status(on_status))
    on_status(None)


def _stop_when_closed(node: Node[Any], stack: AsyncExitStack) -> None:
    """Stop the node after a page has made a new link. Wait first, because pages need its vote."""
    timers: list[asyncio.TimerHandle] = []

    def on_status(status: Status) -> None:
        if status.closed and not timers:
            delay = 10 * node.config.election_timeout
            timers.append(
                asyncio.get_running_loop().call_later(delay, node.host.halt, Removed(_CLOSED))
            )
            stack_of_timer.callback(timers[0].cancel)

    stack_of_timer = stack.enter_context(ExitStack())
    stack.callback(node.observe_status(on_status))
    on_status(node.status())


def _transport(
    network: Network,
    given: Transport | None,
    keys: Sequence[str],
    data_directory: str | os.PathLike[str] | None,
    on_event: Callable[[Event], None] | None,
) -> Transport:
    if given is None:
        addresses = None if data_directory is None else Path(data_directory) / ADDRESSES
        try:
            return network.make_transport(*keys, addresses=addresses, on_event=on_event)
        except (TypeError, ValueError) as error:  # The transports do not depend on the core.
            raise InvalidConfig(str(error)) from error
    if not network.is_empty or on_event is not None:
        raise InvalidConfig(
            "transport cannot be combined with other network options or with on_event"
        )
    check_methods("transport", given, ("start", "send", "stop"))
    return given


def _check_storage(
    data_directory: str | os.PathLike[str] | None, storage: Storage | None, node_id: NodeId | None
) -> None:
    if node_id is not None:
        check_node_id(node_id)
    if storage is not None:
        check_methods("storage", storage, ("load", "append", "checkpoint", "close"))
    if data_directory == "":  # `Path` would take the current directory
        raise InvalidConfig("data_directory is '', but must name a directory")
    if data_directory is not None and (storage is not None or node_id is not None):
        raise InvalidConfig(
            "data_directory cannot be combined with storage or node_id: it provides both"
        )


def _new_id(node_id: NodeId | None, name: str | None, data_directory: Path | None) -> NodeId:
    if node_id is not None:
        if name is not None:
            raise InvalidConfig("node_id cannot be combined with name: the id includes the name")
        return node_id
    if name is None:
        return new_node_id("" if data_directory is None else default_name(data_directory))
    if not is_member_name(name):
        raise InvalidConfig(f"name is {name!r}, but must be {NAME_DESCRIPTION}")
    return new_node_id(name)
