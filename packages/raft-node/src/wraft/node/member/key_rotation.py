"""Replaces the cluster key while the cluster runs: docs/reference/security.md has the protocol.

All steps are in the replicated metadata, so they outlast any crash:

1. The member that was asked announces the name of the new key.
2. Each member offers a public key, whose private key it has in memory only.
3. The member that was asked encrypts the new key for each offer (HPKE, RFC 9180).
4. Each member stores the new key, uses both, and says so when its peers have proved the new one.
5. The member that was asked retires the old key.
6. Each member drops the old key, with all that was proved with it alone, and says so.

`Keyholder` is what each member does, and `rotate_key` what the one does that was asked.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Collection, Mapping
from contextlib import asynccontextmanager, suppress
from enum import IntEnum
from pathlib import Path
from random import SystemRandom
from typing import Any, Final, TypeVar

import msgspec
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hpke
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from msgspec.structs import replace

from wraft.core import (
    MsgpackDecoder,
    Node,
    NodeId,
    NoLeader,
    OperationRefused,
    OutcomeUnknown,
    RaftError,
    Status,
    Transport,
)
from wraft.node.errors import NodeError
from wraft.node.member.network import RotatingTransport, parts_of
from wraft.node.member.stored_keys import Keys, load_keys, save_keys
from wraft.node.service.requests import KeyNotice, RotatedKey, RotateKey
from wraft.transport.common.cluster_key import cluster_name, key_bytes
from wraft.transport.keeper import KeeperTransport

T = TypeVar("T")

ROTATION: Final = "key/rotation"
_MEMBER: Final = "key/member/"
_SUITE: Final = hpke.Suite(hpke.KEM.X25519, hpke.KDF.HKDF_SHA256, hpke.AEAD.AES_256_GCM)
_POLL_INTERVAL: Final = 0.1
_RETRY_AFTER_FAILURE: Final = 5.0
_WRITE_TIMEOUT: Final = 5.0
_WINDOW: Final = 1
"""The `Config.voter_priority` of a browser window."""

_log = logging.getLogger("wraft.node")
_random = SystemRandom()


class Rotation(msgspec.Struct, frozen=True, array_like=True):
    """The latest rotation. Keys are given by their `cluster_name`."""

    new: str
    old: tuple[str, ...]
    """What it replaces: the key in use, and that of a rotation which was given up."""
    retired: tuple[str, ...]
    """All keys that were ever replaced."""
    sealed: dict[NodeId, tuple[bytes, bytes]] = {}
    """The offer of each member, and the new key that is encrypted for it."""
    receivers: tuple[NodeId, ...] = ()
    """All for whom it was ever encrypted. They stay when the rotation is finished."""

    @property
    def is_finished(self) -> bool:
        """Whether the old key is retired."""
        return set(self.old) <= set(self.retired)


class Step(IntEnum):
    """How far a member is."""

    OFFERS = 1
    HAS_BOTH = 2
    HAS_DROPPED = 3


class Progress(msgspec.Struct, frozen=True, array_like=True):
    """What a member says about the latest rotation."""

    step: Step
    offer: bytes = b""


def _decode(data: bytes | None, kind: type[T]) -> T | None:
    with suppress(msgspec.DecodeError):  # Any program can set metadata.
        return None if data is None else MsgpackDecoder(kind).decode(data)
    return None


def _info(rotation: Rotation, member: NodeId) -> bytes:
    return f"wraft key rotation 1 {rotation.new} {member}".encode()


async def _write(node: Node[Any, Any], index: int, values: Mapping[str, object], by: str) -> None:
    """Try once to change the metadata of entry `index`. The caller reads it again in any case."""
    encoded = {
        name: None if value is None else msgspec.msgpack.encode(value)
        for name, value in values.items()
    }
    try:
        await node.admin.set_metadata(encoded, expected_index=index, by=by, timeout=_WRITE_TIMEOUT)
    except (OperationRefused, NoLeader, OutcomeUnknown) as error:
        _log.debug("a step of the key's rotation is repeated: %s", error)
        await asyncio.sleep(_random.uniform(0, 2 * _POLL_INTERVAL))  # All members write at once.
        raise _Repeat(str(error)) from error


class _Repeat(Exception):
    """A step cannot be made yet. The message says why."""


# --- each member ----------------------------------------------------------------------------------


class Keyholder:
    """Has the cluster keys of a member, and follows each rotation.

    :param given: the key that the member is started with
    :param directory: where new keys are stored. None: in memory only
    """

    def __init__(self, given: str, transport: Transport, directory: Path | None) -> None:
        self.keys = Keys((given,))
        self.transport = transport if isinstance(transport, RotatingTransport) else None
        self._given = given
        self._directory = directory
        self._private = X25519PrivateKey.generate()

    async def load(self) -> bool:
        """Use the stored keys, before the transport starts. Return whether there are any.

        :raises DataDirectoryRefused: the given key does not open them
        """
        stored = None if self._directory is None else load_keys(self._directory, self._given)
        if stored is not None:
            self.keys = stored
            await self._use(stored.changed(stored.used, stored.retired, self._given))
        return stored is not None

    def notice(self, node: Node[Any, Any]) -> KeyNotice | None:
        """Return what an operator has to do about the key of this member, if anything."""
        rotation = _decode(node.admin.metadata.get(ROTATION), Rotation)
        is_refused = self.transport is not None and self.transport.is_key_retired
        if cluster_name(self.keys.used[-1]) in self.keys.retired or (
            is_refused and node.status().leader is None
        ):
            return KeyNotice(
                "The cluster key was rotated without this member, which has an old one.",
                "Stop it, put the new key into its key file, run `wraft key adopt` with its --data "
                "and --key-file, and start it.",
            )
        if rotation is not None and not rotation.is_finished:
            return KeyNotice(
                "A rotation of the cluster key is not finished: the old key still works.",
                "Run `wraft key rotate` again, with the same --out.",
            )
        return None if self._given in self.keys.used else self._outdated_file()

    def _outdated_file(self) -> KeyNotice:
        until = "the old key and a copy of its data directory reveal the new key"
        if self._directory is None:
            until = "it has the new key in memory only"
        return KeyNotice(
            "The cluster key was rotated, and this member was started with an old one.",
            f"Put the new key into its key file, and restart it. Until then, {until}.",
        )

    @asynccontextmanager
    async def follow(self, node: Node[Any, Any]) -> AsyncIterator[None]:
        """Take part in rotations during the block, if the transport can change its key."""
        changed = asyncio.Event()
        stop_observing = node.observe_status(lambda _: changed.set())
        task = asyncio.create_task(self._run(node, changed))
        try:
            yield
        finally:
            stop_observing()
            task.cancel()
            await asyncio.wait([task])

    async def _run(self, node: Node[Any, Any], changed: asyncio.Event) -> None:
        while self.transport is not None and node.status().problem is None:
            changed.clear()
            try:
                await self._step(node, self.transport)
            except _Repeat:
                await asyncio.sleep(_POLL_INTERVAL)
            except (NodeError, RaftError, OSError) as error:
                _log.warning("this member cannot follow the rotation of the key: %s", error)
                await asyncio.sleep(_RETRY_AFTER_FAILURE)
            else:
                await changed.wait()

    async def _step(self, node: Node[Any, Any], transport: RotatingTransport) -> None:
        metadata, index, own = node.admin.metadata, node.admin.metadata_index, node.node_id
        rotation = _decode(metadata.get(ROTATION), Rotation)
        if rotation is None:
            return
        known = {rotation.new, *rotation.old, *rotation.retired}
        if known.isdisjoint(map(cluster_name, self.keys.used)):
            return  # The key is newer than this metadata, or a wrong one that was adopted.
        # After a crash the metadata can be older than the keys. So only a retirement drops a key.
        earlier = {*self.keys.retired} - {*rotation.old}
        retired = tuple(sorted(earlier.union(rotation.retired)))
        used = tuple(key for key in self.keys.used if cluster_name(key) not in retired)
        used = used or self.keys.used
        if new := self._unseal(rotation, own):
            used = (used[0], new)
        if (used, retired) != (self.keys.used, self.keys.retired):
            await self._use(self.keys.changed(used, retired, self._given))

        said, status = _decode(metadata.get(_MEMBER + own), Progress), node.status()
        has_new = cluster_name(used[-1]) == rotation.new
        if own not in _members(status) or (rotation.is_finished and not (said and has_new)):
            return
        if not has_new:
            progress = Progress(Step.OFFERS, self._private.public_key().public_bytes_raw())
        else:
            progress = Progress(Step.HAS_DROPPED if rotation.is_finished else Step.HAS_BOTH)
        if progress == said:
            return
        peers = rotation.sealed.keys() & status.connected
        if progress.step is Step.HAS_BOTH and not peers <= transport.peers_with_newest_key():
            raise _Repeat("a connection would end with the old key")
        await _write(node, index, {_MEMBER + own: progress}, "the rotation of the key")

    def _unseal(self, rotation: Rotation, own: NodeId) -> str | None:
        """Return the new key if it is encrypted for this member's latest offer."""
        with suppress(KeyError, InvalidTag, ValueError):
            key = _SUITE.decrypt(rotation.sealed[own][1], self._private, _info(rotation, own)).hex()
            if cluster_name(key) == rotation.new and key not in self.keys.used:
                self._private = X25519PrivateKey.generate()  # Nothing opens the log's copy now.
                return key
        return None

    async def _use(self, keys: Keys) -> None:
        before = self.keys
        if self._directory is not None and keys != before:
            await asyncio.to_thread(save_keys, self._directory, keys)
        if self.transport is not None:
            await self.transport.use_keys(keys.used, keys.retired)
        self.keys = keys
        if keys.used != before.used:
            names = " and ".join(map(cluster_name, keys.used))
            fields = {"event": "KeysChanged", "keys": names}
            _log.info("this member uses the cluster key named %s", names, extra={"fields": fields})
        if self._given not in keys.used:
            notice, fields = self._outdated_file(), {"event": "KeyFileOutdated"}
            _log.warning("%s %s", notice.text, notice.advice, extra={"fields": fields})


def _members(status: Status) -> set[NodeId]:
    return {*status.voters, *status.outgoing, *status.learners}


# --- the member that was asked --------------------------------------------------------------------


async def rotate_key(
    node: Node[Any, Any], holder: Keyholder, request: RotateKey, by: str
) -> RotatedKey:
    """Replace the cluster key, or finish that. Return when the members here have dropped the old.

    :raises OperationRefused: no member has got the new key
    :raises OutcomeUnknown: it was not finished in time; repeat the request
    :raises NoLeader, Stopped: nothing was changed
    """
    if holder.transport is None:
        raise OperationRefused("the transport of this member cannot change its key")
    key_bytes(request.key)  # raises if it is malformed
    loop = asyncio.get_running_loop()
    end = loop.time() + request.timeout
    await node.read(lambda _: None, timeout=request.timeout)  # Now the metadata is up to date.
    status = node.status()
    others = _members(status) - {status.node_id, *status.connected}
    if others and status.node_id in status.learners and not status.keepers:
        # In a large cluster a learner has no connection to other learners.
        raise OperationRefused(
            f"this member cannot tell who is away: run this at a voter, {_names(status.voters)}"
        )
    attempt = _Attempt(node, holder, request, by)
    reason = "the cluster is slow"
    while loop.time() < end:
        try:
            if (result := await attempt.step()) is not None:
                return result
        except _Repeat as error:
            reason = str(error)
            await asyncio.sleep(_POLL_INTERVAL)
    if await attempt.withdraw():
        raise OperationRefused(f"the key was not changed: {reason}")
    raise OutcomeUnknown(
        f"the rotation is not finished: {reason}. Run the command again, with the same --out"
    )


class _Attempt:
    """One run of the command. Each step follows from the metadata alone."""

    def __init__(
        self, node: Node[Any, Any], holder: Keyholder, request: RotateKey, by: str
    ) -> None:
        self._node, self._holder, self._key, self._by = node, holder, request.key, by
        self._name = cluster_name(request.key)
        self._invited = _members(node.status())
        """Who joins from now on does so with the old key, and does not get the new one."""
        self._receivers: set[NodeId] = set()
        """Who may have the new key. A thief can hide that in the metadata, but not here."""
        self._patient_until = asyncio.get_running_loop().time() + request.wait
        self._before = _decode(node.admin.metadata.get(ROTATION), Rotation)

    async def step(self) -> RotatedKey | None:
        """Make the next step. Return the result after the last one."""
        metadata, status = self._node.admin.metadata, self._node.status()
        if status.problem is not None:
            raise OutcomeUnknown(f"this member has stopped: {status.problem}")
        rotation = _decode(metadata.get(ROTATION), Rotation)
        # A backup may be older than the key that it was restored with.
        if rotation is None or rotation.new != self._name or not self._is_about_own_keys(rotation):
            await self._announce(rotation, status)
            return None
        self._receivers.update(rotation.receivers)
        members = _members(status)
        found = {one: _decode(metadata.get(_MEMBER + one), Progress) for one in members}
        said = {one: progress for one, progress in found.items() if progress is not None}
        holders = {one for one, progress in said.items() if progress.step >= Step.HAS_BOTH}
        if rotation.is_finished:
            late = {one for one in holders if said[one].step is Step.HAS_BOTH}
            if waiting := late & {status.node_id, *status.connected}:
                raise _Repeat(f"{_names(waiting)} still accepts the old key")
            return RotatedKey(
                members=sorted(holders - late),
                late=sorted(late),
                unconfirmed=sorted(self._receivers - holders),
                left_out=sorted(members - holders - self._receivers),
                was_done=self._before == rotation,
            )
        if not rotation.sealed:
            self._require(said, status, "does not answer. If it is a page, close it")
        if sealed := self._seal(rotation, said):
            self._receivers.update(sealed)
            rotation = replace(rotation, receivers=tuple(sorted(self._receivers)))
            await self._write({ROTATION: replace(rotation, sealed=rotation.sealed | sealed)})
        else:
            self._require(holders, status, "is not connected with the new key: see its log")
            retired = (*rotation.retired, *rotation.old)
            await self._write({ROTATION: replace(rotation, retired=retired, sealed={})})
        return None

    def _is_about_own_keys(self, rotation: Rotation) -> bool:
        return {*map(cluster_name, self._holder.keys.used)} <= {rotation.new, *rotation.old}

    async def _announce(self, latest: Rotation | None, status: Status) -> None:
        if latest != self._before:
            raise OperationRefused("another rotation of the key has begun meanwhile")
        _check_members(status)
        self._check_copies()
        keys = self._holder.keys
        # A thief may have called the key in use retired, so that there seems nothing to do.
        known = {*keys.retired, *(latest.retired if latest else ())}
        retired = tuple(sorted(known - {cluster_name(keys.used[-1])}))
        if self._key in keys.used or self._name in retired:
            raise OperationRefused(
                "the cluster has or had the key in this file: give --out a file that does not exist"
            )
        old = {*map(cluster_name, keys.used), *((latest.new, *latest.old) if latest else ())}
        rotation = Rotation(self._name, tuple(sorted(old - {*retired, self._name})), retired)
        await self._write({**self._without_progress(), ROTATION: rotation})

    def _check_copies(self) -> None:
        """Only the old key deletes a keeper's copy, so none may be left when that is dropped."""
        parts = parts_of(self._holder.transport)
        keepers = [
            one for part in parts if isinstance(part, KeeperTransport) for one in part.keepers
        ]
        if left := {one.url for one in keepers if one.keeper_id or not one.connected}:
            problem = (
                f"the keeper {_names(left)} may still have a copy, which the old key opens. Run "
                "`wraft members keep --off` when it answers. If you cannot wait for that, start "
                "this member without that --keeper"
            )
            is_patient = asyncio.get_running_loop().time() < self._patient_until
            raise _Repeat(problem) if is_patient else OperationRefused(problem)

    def _seal(
        self, rotation: Rotation, said: Mapping[NodeId, Progress]
    ) -> dict[NodeId, tuple[bytes, bytes]]:
        """Encrypt the new key for each offer that has no answer yet."""
        sealed = {}
        for member in self._invited & said.keys():
            offer = said[member].offer
            if offer and offer != rotation.sealed.get(member, (b"",))[0]:
                public = X25519PublicKey.from_public_bytes(offer)
                box = _SUITE.encrypt(key_bytes(self._key), public, _info(rotation, member))
                sealed[member] = (offer, box)
        return sealed

    def _require(self, ready: Collection[NodeId], status: Status, problem: str) -> None:
        """:raises _Repeat: the rotation cannot go on with these members alone"""
        missing = (self._invited & _members(status)).difference(ready)
        if here := missing & {status.node_id, *status.connected}:
            raise _Repeat(f"{_names(here)} {problem}")
        if missing and asyncio.get_running_loop().time() < self._patient_until:
            raise _Repeat(f"{_names(missing)} is away")
        if status.keepers or not status.settled:
            raise _Repeat("the members are changing")
        if 2 * len(set(status.voters).intersection(ready)) <= len(status.voters):
            raise _Repeat("no majority of the voters would have the new key")

    async def withdraw(self) -> bool:
        """Take the announcement back unless a member may have the key. Return whether none has."""
        rotation = _decode(self._node.admin.metadata.get(ROTATION), Rotation)
        if rotation is None or rotation.new != self._name:
            return True
        if rotation == self._before or rotation.sealed or rotation.is_finished:
            return False
        with suppress(_Repeat):
            await self._write({**self._without_progress(), ROTATION: self._before})
            return True
        return False

    def _without_progress(self) -> dict[str, None]:
        return dict.fromkeys(name for name in self._node.admin.metadata if name.startswith(_MEMBER))

    async def _write(self, values: Mapping[str, object]) -> None:
        """Call it without an `await` since the metadata was read."""
        await _write(self._node, self._node.admin.metadata_index, values, self._by)


def _check_members(status: Status) -> None:
    if status.keepers:
        raise OperationRefused(
            "keepers vote, and their copy is encrypted with the old key. Run `wraft members keep "
            "--off`, rotate the key, and run `wraft members keep`. Meanwhile the members need "
            "another network than the keepers: start them with --join or --introducer, too"
        )
    here = _members(status).intersection(status.connected)
    if windows := [one for one in here if status.voter_priorities.get(one) == _WINDOW]:
        raise OperationRefused(
            f"{_names(windows)} is a browser window, which cannot take a new key. Close it, and "
            "run this command again. Then open a link with the new key there"
        )


def _names(members: Collection[NodeId]) -> str:
    return ", ".join(sorted(members))
