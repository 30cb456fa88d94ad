"""The base of the requests in `requests.py` and `state_requests.py`."""

from __future__ import annotations

from collections.abc import Awaitable
from pathlib import Path
from typing import (
    TYPE_CHECKING,
    Annotated,
    Any,
    ClassVar,
    Generic,
    Protocol,
    TypeVar,
    get_args,
)

import msgspec

from wraft.core import (
    NodeId,
    Transport,
)
from wraft.node._errors import PermissionDenied
from wraft.node._service.rights import Caller
from wraft.transport.common import PeerStats

if TYPE_CHECKING:
    from wraft.core import Node
    from wraft.node._service.client_server import ClientServer
    from wraft.node._service.tokens import Tokens
    from wraft.transport.keeper import KeeperTransport
    from wraft.transport.webrtc import MeshTransport

Result = TypeVar("Result")
Seconds = Annotated[float, msgspec.Meta(ge=0)]
"""Infinity is allowed, NaN is not."""


class AnyMember(Protocol):
    """What requests use of a `Member`. A client imports this module, but not the member's code."""

    node: Node[Any]
    client_server: ClientServer
    tokens: Tokens
    transport: Transport
    command_type: Any
    state_reference: str
    data_directory: Path | None
    started: float
    is_embedded: bool

    @property
    def introducer_transport(self) -> MeshTransport | None: ...
    @property
    def keeper_transport(self) -> KeeperTransport | None: ...
    def peer_stats(self) -> dict[NodeId, PeerStats]: ...
    def init(self, *, alone: bool, by: str, timeout: float) -> Awaitable[str]: ...


class Request(msgspec.Struct, Generic[Result], frozen=True, tag=True):
    """The base of all requests. Unless a subclass says otherwise, tokens may not send it."""

    for_admins: ClassVar[bool] = False
    """Whether a token with `Rights.admin` may send it."""
    for_programs: ClassVar[bool] = False
    """Whether a `Member` embedded in a program accepts it. `wraft run` accepts all requests."""
    is_read_only: ClassVar[bool] = False
    """It changes nothing, so its outcome is never unknown."""

    @classmethod
    def result_type(cls) -> Any:
        """Return the `Result` of this subclass."""
        (base,) = vars(cls)["__orig_bases__"]
        return get_args(base)[0]

    def authorize(self, caller: Caller, /) -> None:
        """Check that a client may make this request.

        :raises PermissionDenied: the caller's token does not allow this request
        """
        name = type(self).__name__
        if not self.for_admins:
            raise PermissionDenied(
                f"{name} cannot be requested with a token: pass --key-file or --data"
            )
        if not caller.rights.admin:
            raise PermissionDenied(f"this token may not request {name}: it needs --admin")

    async def run(self, member: AnyMember, caller: Caller, /) -> Result:
        """Execute the request and return its result."""
        raise NotImplementedError
