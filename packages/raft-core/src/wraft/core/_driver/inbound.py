"""Checks what peers and clients send, and turns it into inputs of the driver."""

import logging
from collections.abc import Iterable
from typing import Any, Final, get_args

from wraft.core._config import MAX_PENDING, MAX_PROPOSAL_BYTES
from wraft.core._consensus.effects import Applied, PeersChanged, Proposed, Received
from wraft.core._driver.driver import Driver
from wraft.core._driver.requests.duplicates import known_outcomes, split_forwarded
from wraft.core._driver.requests.remote_clients import RemoteClient
from wraft.core._state_machine import decode_session_commands
from wraft.core._types import NodeId, RequestId, Role
from wraft.core._wire.codec import decode_any_message
from wraft.core._wire.messages import (
    FAILED,
    OVERLOADED,
    Answer,
    Datagrams,
    DriverMessage,
    Forward,
    StateChunk,
    StateRequest,
    TimeReply,
    TimeRequest,
)
from wraft.core.errors import (
    MalformedMessage,
    RaftError,
    TransportFailed,
    UnsupportedVersion,
    WrongApp,
)

_log = logging.getLogger("wraft.core")

_DRIVER_MESSAGES: Final = frozenset(get_args(DriverMessage))

_MAX_SHARED_BATCHES: Final = 64
_MAX_SHARED_BYTES: Final = 4096
"""How many batches of clients may wait to share a step, and the size of each. Beyond that, the step
runs immediately, so a flood cannot fill the inbox, and counts towards its token's time limit.
"""


# --- peers ----------------------------------------------------------------------------------------


def deliver(driver: Driver, peer: NodeId, payload: bytes) -> None:
    """Handle a message from `peer`.

    It is dropped if it is unreadable, if its header is rejected, or if the inbox is full.
    """
    if driver.error is not None:
        return
    if driver.current_thread() != driver.thread:
        driver.ports.on_other_thread("deliver")
        return
    try:
        header = driver.peers.headers.accepted.get(peer)
        if header is None or not payload.startswith(header):
            driver.leave_routine()
            _check_delivery(driver, peer, payload)
            if (header := driver.peers.headers.check(peer, payload)) is None:
                driver.pump()
                return
        message: Any = decode_any_message(payload, len(header))
        if getattr(message, "term", 0) > driver.raft.term:
            driver.peers.headers.check_term(peer, message.term)
    except (MalformedMessage, UnsupportedVersion) as error:
        _drop(driver, peer, error)
        return
    except (WrongApp, TransportFailed) as error:
        _log.error("member %s stops: %s", driver.raft.node_id, error)
        driver.halt(error)
        return
    if type(message) in _DRIVER_MESSAGES:
        _on_driver_message(driver, peer, message)
    elif len(driver.inbox) >= MAX_PENDING:
        driver.peers.dropped.count += 1
    else:
        if type(message) is Forward:
            message = _answer_duplicates(driver, peer, message)
        driver.inbox.append(Received(peer, message))
        driver.pump()


def _check_delivery(driver: Driver, peer: object, payload: object) -> None:
    """Diagnose a faulty transport. Only a peer's first message and odd ones get here."""
    if not (isinstance(peer, str) and isinstance(payload, bytes | bytearray)):
        types = f"{type(peer).__name__}, {type(payload).__name__}"
        raise TransportFailed(f"the transport called deliver({types}), not deliver(str, bytes)")
    if peer == driver.raft.node_id:
        raise MalformedMessage("the transport names this member itself as the sender")


def peers_changed(driver: Driver, peers: Iterable[NodeId]) -> None:
    """Handle a new set of connected peers."""
    if driver.current_thread() != driver.thread:
        driver.ports.on_other_thread("peers_changed")
        return
    connected: frozenset[object] = frozenset(peers)
    if all(isinstance(peer, str) for peer in connected):
        driver.put(PeersChanged(frozenset(map(str, connected)) - {driver.raft.node_id}))
    else:
        error = TransportFailed("the transport called peers_changed with an id that is not a str")
        _log.error("member %s stops: %s", driver.raft.node_id, error)
        driver.halt(error)


def _on_driver_message(driver: Driver, peer: NodeId, message: DriverMessage) -> None:
    """Handle a message that the algorithm never sees."""
    if isinstance(message, Datagrams):
        driver.peers.datagrams.on_datagrams(peer, message, driver.clock())
    else:
        driver.leave_routine()
        if isinstance(message, StateRequest | StateChunk):
            driver.peers.transfers.on_message(peer, message)
        elif isinstance(message, TimeRequest | TimeReply):
            driver.parts.time_set_back.on_message(peer, message)
        else:
            driver.parts.rounds.on_message(peer, message)
    driver.pump(tick=driver.parts.repair.copy is not None)


def _answer_duplicates(driver: Driver, peer: NodeId, message: Forward) -> Forward:
    """Return the proposals that have not been applied yet, and answer the others."""
    new, answers, errors = split_forwarded(message, driver.machine, driver.trust)
    for request, error in errors.items():
        _drop(driver, peer, error)
        if driver.raft.role is Role.LEADER:
            answers.append(_refuse_unreadable(request, error))
    if answers:
        driver.inbox.append(Applied(tuple((peer, answer) for answer in answers)))
    return new


def _drop(driver: Driver, peer: NodeId, error: RaftError) -> None:
    driver.leave_routine()
    if driver.peers.dropped.drop(peer, error) and not driver.is_pumping:
        driver.ports.pumped()


# --- clients that are not members -----------------------------------------------------------------


def propose_for(driver: Driver, client: RemoteClient, batch: Proposed) -> None:
    """Propose a batch for a client that is not a member, unless it was already applied.

    The client must be in `clients`. It gets the outcomes, possibly before this returns.

    :raises Stopped: this member has stopped
    :raises MalformedMessage: the batch names a sender, or has no commands
    :raises StateFailed: this member's replay differed
    """
    driver.require_serving()
    _check_client_batch(batch)
    if len(driver.inbox) >= MAX_PENDING or len(batch.data) > MAX_PROPOSAL_BYTES:
        client.on_answers([Answer(batch.request, OVERLOADED)])
        return
    try:
        outcomes = known_outcomes(batch.data, driver.machine, driver.trust)
    except UnsupportedVersion as error:
        client.on_answers([_refuse_unreadable(batch.request, error)])
        return
    if outcomes is None:
        driver.requests.clients.on_proposed(client, batch)
        driver.inbox.append(batch)
        fits = len(driver.inbox) < _MAX_SHARED_BATCHES and len(batch.data) <= _MAX_SHARED_BYTES
        if fits and driver.requests.clients.is_busy:
            driver.schedule_step(driver.clock())
        else:
            driver.pump()
    else:
        count = driver.machine.sessions.command_count
        client.on_applied(batch.request, outcomes, batch.data, count)


def _refuse_unreadable(request: RequestId, error: UnsupportedVersion) -> Answer:
    return Answer(request, FAILED, f"not applied: {error!s:.1000}".encode())


def _check_client_batch(proposed: Proposed) -> None:
    try:
        batch = decode_session_commands(proposed.data)
    except UnsupportedVersion:
        return  # The caller rejects it for that reason.
    if batch.sender or batch.is_owner:
        raise MalformedMessage("a client that is not a member cannot name a sender")
    if not batch.commands:  # It could fire timers early.
        raise MalformedMessage("a client's batch must have a command")
