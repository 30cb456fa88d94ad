"""Client tokens, which are stored in the cluster's replicated metadata without their secrets.

Each member judges expiry by its own wall clock. `Node.now` never goes backwards, so using it would
let a single wrong clock expire tokens permanently.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from math import inf
from random import SystemRandom
from time import monotonic
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from wraft.core import (
    InvalidConfig,
    MsgpackDecoder,
    OperationRefused,
    OutcomeUnknown,
    RaftError,
)
from wraft.core.unstable import TOKEN_PREFIX, check_number, check_type
from wraft.node._service.rights import Rights
from wraft.transport.common.client_token import Admission, ClientToken, Verdict, Verifier, new_token

if TYPE_CHECKING:  # `wraft status` imports this module, too.
    from wraft.core import Node

_TIMEOUT: Final = 30.0
"""The default timeout of a change of the tokens, in seconds."""
_MAX_BYTES: Final = 64 * 1024
"""The limit for all tokens together. The rest of the metadata is for other uses of
`Admin.set_metadata`."""
_KEPT_REVOKED: Final = 32
"""How many revoked tokens are kept, so that members can prove the revocation to their clients."""
_MAX_NAME: Final = 64
_PAUSE: Final = 0.1
"""The maximum delay before retrying after a conflicting change, in seconds."""

_random = SystemRandom()


class TokenInfo(msgspec.Struct, frozen=True, kw_only=True):
    """A token without its secret."""

    id: str
    name: str
    rights: Rights
    created: float
    """Unix time."""
    ends: float | None
    """The Unix time at which it expires, or was revoked, or None if it never expires."""
    state: str
    """One of "valid", "expired" and "revoked"."""


class _Record(msgspec.Struct, frozen=True, array_like=True):
    """Revoking does not change its size, so it works when the metadata is full."""

    verifier: Verifier
    name: str
    rights: Rights
    created: float
    ends: float
    is_revoked: bool = False

    def verdict(self, now: float) -> Verdict:
        if self.is_revoked:
            return Verdict.REVOKED
        return Verdict.EXPIRED if self.ends <= now else Verdict.ACCEPTED

    def describe(self, token_id: str, now: float) -> TokenInfo:
        verdict = self.verdict(now)
        return TokenInfo(
            id=token_id,
            name=self.name,
            rights=self.rights,
            created=self.created,
            ends=None if self.ends == inf else self.ends,
            state="valid" if verdict is Verdict.ACCEPTED else verdict.value,
        )


_decode: Final = MsgpackDecoder(_Record).decode
_encode: Final = msgspec.msgpack.encode


class Tokens:
    """Creates, lists and revokes client tokens. Available on any member as `member.tokens`.

    All methods need a leader, and raise the errors of `Node.read` and `Admin.set_metadata`.
    `timeout` is in seconds, and `by` identifies the requester in the log.
    """

    def __init__(self, node: Node[Any]) -> None:
        self._node = node
        self._creating = asyncio.Lock()
        self._index = -1
        self._decoded: dict[str, _Record] = {}

    async def create(
        self,
        rights: Rights,
        *,
        name: str = "",
        expires: float | None = None,
        creator: str = "",
        by: str = "",
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> str:
        """Create and return a token, which is valid on all members immediately.

        The token cannot be retrieved again later.

        :param name: a label for `list` and the log
        :param expires: the token's lifetime in seconds, or None if it never expires
        :param creator: the id of the requesting token, which must still be valid
        :raises InvalidConfig: an argument is invalid, or `rights` grants nothing
        :raises OperationRefused: the tokens would exceed 64 KiB in total (about 400 tokens)
        """
        from wraft.transport.tcp.client import verifier_of  # noqa: PLC0415  slow to import

        _check(rights, name, expires)
        text, end = new_token(), monotonic() + _limit(timeout)
        token = ClientToken(text)
        async with self._creating:
            # Write only if nothing has changed since the checks: a revocation may come at any time.
            while True:
                seconds = max(end - monotonic(), _PAUSE)
                await self.catch_up(seconds)
                verdict = self.validity(creator)[0]
                if creator and verdict is not Verdict.ACCEPTED:
                    raise OperationRefused(verdict.explain(creator))
                now = self._node.host.wall_clock()
                admin = self._node.admin
                ends = inf if expires is None else now + expires
                record = _Record(verifier_of(token), name, rights, now, ends)
                values = self._adding(token.id, record)
                index = admin.metadata_index
                try:
                    await admin.set_metadata(values, expected_index=index, by=by, timeout=seconds)
                except OperationRefused:
                    if monotonic() >= end:
                        raise
                    await asyncio.sleep(_random.uniform(0, _PAUSE))
                else:
                    return text

    def _adding(self, token_id: str, record: _Record) -> dict[str, bytes | None]:
        """Return the change that adds a token, and deletes as many old ones as necessary.

        This member's clock may be ahead, so an expired token is deleted only if its space is
        needed, and if it had already expired when another stored token was created.
        """
        records = self._records()
        new = _encode(record)
        now = min(record.created, max((record.created for record in records.values()), default=0.0))
        ended = [
            record for record in records if records[record].verdict(now) is not Verdict.ACCEPTED
        ]
        ended.sort(key=lambda token_id: (not records[token_id].is_revoked, records[token_id].ends))
        revoked = sum(record.is_revoked for record in records.values())
        sizes = {
            record: len(TOKEN_PREFIX + record) + len(_encode(records[record])) for record in records
        }
        size = sum(sizes.values()) + len(TOKEN_PREFIX + token_id) + len(new)
        values: dict[str, bytes | None] = {TOKEN_PREFIX + token_id: new}
        for deleted, oldest in enumerate(ended):
            if revoked - deleted <= _KEPT_REVOKED and size <= _MAX_BYTES:
                break
            values[TOKEN_PREFIX + oldest] = None
            size -= sizes[oldest]
        if size > _MAX_BYTES:
            raise OperationRefused(
                f"the tokens need {size} bytes, but the limit is {_MAX_BYTES}: revoke some first"
            )
        return values

    async def list(self, *, timeout: float | None = None) -> tuple[TokenInfo, ...]:  # noqa: ASYNC109 - as above
        """Return all valid tokens and the most recently expired or revoked ones, oldest first."""
        await self.catch_up(timeout)
        return tokens_in(self._node.admin.metadata, self._node.host.wall_clock())

    async def revoke(
        self,
        token_id: str,
        *,
        by: str = "",
        timeout: float | None = None,  # noqa: ASYNC109 - as above
    ) -> None:
        """Revoke a token permanently, ending its connections and watches. Idempotent.

        :param token_id: the 12 digits after `wraft_` in the token
        :raises OperationRefused: there is no such token
        """
        await self.catch_up(timeout)
        record = self._records().get(token_id)
        if record is None:  # Do not echo the argument: it may be a whole token.
            raise OperationRefused("there is no token with this id: `wraft token list` shows all")
        if not record.is_revoked:
            await self._revoke({token_id: record}, by, timeout)

    async def revoke_all(
        self,
        *,
        by: str = "",
        timeout: float | None = None,  # noqa: ASYNC109 - as above
    ) -> tuple[str, ...]:
        """Revoke all tokens, including any that are created concurrently, and return their ids.

        :raises OutcomeUnknown: some may be left; call it again
        """
        end = monotonic() + _limit(timeout)
        revoked: dict[str, _Record] = {}
        while True:
            try:
                await self.catch_up(timeout)
                left = {
                    token_id: record
                    for token_id, record in self._records().items()
                    if not record.is_revoked
                }
                if not left:
                    return tuple(revoked)
                if revoked and monotonic() >= end:
                    break
                await self._revoke(left, by, timeout)
            except RaftError as error:
                if not revoked:
                    raise
                raise OutcomeUnknown("tokens were revoked, but some may be left") from error
            revoked |= left
        raise OutcomeUnknown("new tokens are still being created, so some are left: try again")

    async def _revoke(self, records: dict[str, _Record], by: str, seconds: float | None) -> None:
        now = self._node.host.wall_clock()
        stored = self._node.admin.metadata
        values: dict[str, bytes | None] = {}
        for token_id, record in records.items():
            data = _encode(replace(record, ends=min(record.ends, now), is_revoked=True))
            # A thief of the key can write a shorter form and fill the metadata. Delete that.
            values[TOKEN_PREFIX + token_id] = (
                data if len(data) <= len(stored[TOKEN_PREFIX + token_id]) else None
            )
        by = f"{by or 'a program'} with token revoke"  # The log says only "changed".
        await self._node.admin.set_metadata(values, by=by, timeout=seconds)

    # --- for the server of clients ----------------------------------------------------------------

    async def catch_up(self, seconds: float | None) -> None:
        """Wait until this member has applied every change committed before this call."""
        await self._node.admin.confirm_leader(timeout=seconds)

    def find(self, token_id: str) -> TokenInfo | None:
        """Return what this member knows about a token now."""
        record = self._records().get(token_id)
        return None if record is None else record.describe(token_id, self._node.host.wall_clock())

    def admission(self, token_id: str) -> Admission:
        """Return what the handshake needs to know about a token."""
        record = self._records().get(token_id)
        if record is None:
            return Admission(Verdict.UNKNOWN)
        return Admission(record.verdict(self._node.host.wall_clock()), record.verifier)

    def validity(self, token_id: str) -> tuple[Verdict, float]:
        """Return whether a token is valid now, and for how many more seconds."""
        record = self._records().get(token_id)
        now = self._node.host.wall_clock()
        return (
            (Verdict.UNKNOWN, 0.0) if record is None else (record.verdict(now), record.ends - now)
        )

    def _records(self) -> dict[str, _Record]:
        admin = self._node.admin
        if admin.metadata_index != self._index:
            self._index = admin.metadata_index
            self._decoded = _records_in(admin.metadata)
        return self._decoded


def tokens_in(metadata: Mapping[str, bytes], now: float) -> tuple[TokenInfo, ...]:
    """Return the tokens in a cluster's metadata, oldest first."""
    found = (record.describe(token_id, now) for token_id, record in _records_in(metadata).items())
    return tuple(sorted(found, key=lambda token: token.created))


def _records_in(metadata: Mapping[str, bytes]) -> dict[str, _Record]:
    records = {}
    for name, value in metadata.items():
        if name.startswith(TOKEN_PREFIX):
            with suppress(msgspec.DecodeError):  # Any program can set metadata.
                records[name.removeprefix(TOKEN_PREFIX)] = _decode(value)
    return records


def _limit(timeout: float | None) -> float:
    if timeout is None:
        return _TIMEOUT
    check_number("timeout", timeout)
    return timeout


def _check(rights: Rights, name: str, expires: float | None) -> None:
    check_type("rights", rights, Rights, "a Rights")
    try:
        # Every member must be able to decode it.
        MsgpackDecoder(Rights).decode(_encode(rights))
    except (TypeError, msgspec.DecodeError) as error:
        raise InvalidConfig(f"rights is invalid: {error}") from error
    if rights == Rights():
        raise InvalidConfig("the token would have no rights: grant read, propose or admin")
    check_type("name", name, str, "a string")
    if len(name) > _MAX_NAME or not name.isprintable():
        raise InvalidConfig(f"name must be one line of at most {_MAX_NAME} characters")
    if expires is not None:
        check_number("expires", expires)
