"""How a member reaches the others: over TCP, over WebRTC with an introducer, through keepers."""

from __future__ import annotations

import asyncio
import logging
import os
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import msgspec

from wraft.core import InvalidConfig, Transport
from wraft.core.unstable import read_text
from wraft.transport.common import CombinedTransport
from wraft.transport.keeper import KeeperEvent, KeeperInfo, KeeperTransport
from wraft.transport.webrtc import TransportEvent

if TYPE_CHECKING:
    from wraft.transport.tcp import TcpEvent, TcpTransport
    from wraft.transport.webrtc.native import NativeTransport

    Event = TransportEvent | TcpEvent | KeeperEvent
    from wraft.transport.webrtc import IntroducerStatus

DEFAULT_LISTEN: Final = ":7400"

_log = logging.getLogger("wraft.node")


class Network(msgspec.Struct, frozen=True):
    """A member's network options, which are documented in `Member`."""

    listen: str | None = None
    join: str | Sequence[str] = ()
    advertise: str | Sequence[str] = ()
    introducer: str | Sequence[str] | None = None
    introducer_token_file: str | os.PathLike[str] | None = None
    keeper: str | Sequence[str] = ()

    @property
    def is_empty(self) -> bool:
        """Whether no option is given."""
        return not any(msgspec.structs.astuple(self))

    @property
    def uses_tcp(self) -> bool:
        """Whether the member connects to addresses."""
        return self.listen is not None or bool(self.join)

    @property
    def introducers(self) -> tuple[str, ...]:
        """The addresses of all introducers."""
        given = self.introducer or ()
        return (given,) if isinstance(given, str) else tuple(given)

    def make_transport(
        self,
        *keys: str,
        addresses: Path | None = None,
        on_event: Callable[[Event], None] | None = None,
    ) -> Transport:
        """Create the transport. It prefers TCP, then WebRTC, then keepers.

        :param keys: the cluster key, or the old one and the new one
        :param addresses: the file that caches the members' addresses
        :raises InvalidConfig: options are missing, malformed, or conflicting
        :raises ValueError: the address of an introducer or a keeper is malformed
        """
        if self.advertise and not self.uses_tcp:
            raise InvalidConfig("advertise requires listen or join")
        if self.introducer_token_file and not (self.introducers or self.keeper):
            raise InvalidConfig("introducer_token_file requires an introducer or a keeper")
        # Each key has its own room at an introducer or a keeper.
        others: list[Transport] = [
            self._webrtc(key, on_event) for key in reversed(keys) if self.introducers
        ]
        if self.keeper:
            others.extend(self._keepers(key, on_event) for key in reversed(keys))
        if self.uses_tcp:
            tcp = self._tcp(keys, addresses, on_event)
            return CombinedTransport(tcp, *others) if others else tcp
        if not others:
            raise InvalidConfig(
                "no network is configured: pass listen, join, introducer, keeper or transport"
            )
        return CombinedTransport(*others)

    def _tcp(
        self,
        keys: Sequence[str],
        addresses: Path | None,
        on_event: Callable[[Event], None] | None,
    ) -> TcpTransport:
        # The transports are slow to import, and most commands do not need them.
        from wraft.transport.tcp import TcpTransport  # noqa: PLC0415  see above

        try:
            return TcpTransport(
                keys,
                listen=DEFAULT_LISTEN if self.listen is None else self.listen,
                advertise=self.advertise,
                join=self.join,
                addresses=addresses,
                on_event=on_event,
            )
        except ValueError as error:
            raise InvalidConfig(str(error)) from error

    def _webrtc(self, key: str, on_event: Callable[[Event], None] | None) -> NativeTransport:
        try:
            from wraft.transport.webrtc.native import NativeTransport  # noqa: PLC0415  see above

            return NativeTransport(
                self.introducers,
                key,
                access_token=self._access_token if self.introducer_token_file else None,
                on_event=on_event,
            )
        except ImportError as error:  # The message names the remedy.
            raise InvalidConfig(str(error)) from error

    def _keepers(self, key: str, on_event: Callable[[Event], None] | None) -> KeeperTransport:
        try:
            from wraft.transport.keeper.native import NativeKeeperTransport  # noqa: PLC0415  see above
        except ModuleNotFoundError as error:
            raise InvalidConfig(
                f"a keeper needs {error.name}. In WRaft's repository, run: "
                'pip install "./packages/raft-node[keeper]"'
            ) from error
        return NativeKeeperTransport(key, self.keeper, on_event=on_event, token=self._access_token)

    async def _access_token(self) -> str:
        return await asyncio.to_thread(self.read_token)

    def read_token(self) -> str:
        """Return the token for introducers and keepers, or "" if there is none."""
        if self.introducer_token_file is None:
            return ""
        try:
            return read_text(Path(self.introducer_token_file), UnicodeError).strip()
        except UnicodeError as error:
            _log.warning("The introducer's token cannot be read: %s", error)
            return ""
        except OSError as error:
            # Omit the file name, in case the token itself was passed by mistake.
            _log.warning("The file with the introducer's token cannot be read: %s", error.strerror)
            return ""


def parts_of(transport: object) -> tuple[Any, ...]:
    """Return the transports that this one combines, or itself."""
    return tuple(transport.parts) if isinstance(transport, CombinedTransport) else (transport,)


def keeper_part(transport: Transport) -> KeeperTransport | None:
    """Return the part of a transport that connects to keepers, or None."""
    return next((part for part in parts_of(transport) if isinstance(part, KeeperTransport)), None)


def describe_keeper(keeper: KeeperInfo) -> str:
    """Describe a keeper's status, excluding its error."""
    if not keeper.connected:
        return f"{keeper.url} is not connected."
    if keeper.only_relays:
        return f"{keeper.url} only relays, because the key is not from `wraft new --kept`."
    if keeper.keeper_id is None:
        return f"{keeper.url} has no copy of this cluster."
    expiry = f" The copy is deleted after {keeper.days} days without use." if keeper.days else ""
    share = keeper.used_bytes / max(keeper.max_bytes, 1)
    return f"{keeper.url} has the copy {keeper.keeper_id}, which is {share:.0%} full.{expiry}"


# --- what an operator can do about an introducer --------------------------------------------------

# An introducer's messages are written for people using a page: "Reload the page" is no help here.

_ADVICE: Final = {
    "bad_token": "Give this member a valid token with --introducer-token-file. The file is read "
    "again at each attempt, so a new token in it needs no restart.",
    "bad_protocol": "Update the older of the two programs.",
    "room_full": "Stop any members that are not needed.",
    "too_many_connections": "Raise --connections or --address-connections of the introducer.",
    "replaced": "If another process runs this member, stop one of the two.",
}
"""Advice for operators, by error code. It replaces everything after the first sentence."""
_BROKER: Final = (
    "Correct the user name and the password in --introducer, or the access rules of the broker."
)


def explain_refusal(code: str, message: str) -> tuple[str, str]:
    """Return why an introducer rejected a member, and the advice for it ("" if there is none)."""
    if code == "broker":
        return _with_full_stop(message), _BROKER
    if code in _ADVICE:
        return _with_full_stop(message.partition(". ")[0]), _ADVICE[code]
    return _with_full_stop(message), ""


def for_operator(status: IntroducerStatus) -> IntroducerStatus:
    """Return the status with its error reworded for a server's operator."""
    if status.error is None:
        return status
    if status.code is not None:
        error = " ".join(explain_refusal(status.code, status.error)).strip()
    elif status.state == "lost":
        error = f"{status.error} `wraft doctor --introducer {status.address}` says why."
    else:
        return status
    return msgspec.structs.replace(status, error=error)


def _with_full_stop(text: str) -> str:
    return text.rstrip(". ") + "."
