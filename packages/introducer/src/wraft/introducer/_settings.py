"""The settings of an introducer and its keeper."""

from collections.abc import AsyncGenerator, Callable

from msgspec import Struct
from websockets.http11 import Request

from wraft.introducer._client_address import THIS_MACHINE
from wraft.introducer._ice_servers import IceServers
from wraft.introducer._limits import Limits

Download = AsyncGenerator[bytes]
"""An HTTP response with its headers, in pieces. Other clients get their turn between two pieces."""
Site = Callable[[Request], Download]


class KeeperSettings(Struct, frozen=True, kw_only=True):
    """The settings of the keeper. See `wraft.keeper.Limits` for its limits."""

    location: str
    """A folder for SQLite, or an address like `postgresql://...`."""
    hosts: tuple[str, ...] = ()
    """See `parse_keeper_host`. Without any, it serves only members on this machine."""
    copy_bytes: int = 16_000_000
    total_bytes: int = 10_000_000_000
    address_copies: int = 200
    address_percent: int = 5
    days: int = 0
    room_viewers: int = 1000


class Settings(Struct, frozen=True, kw_only=True):
    """All settings of an introducer except its listening address. See `serve`."""

    limits: Limits = Limits()
    ice_servers: IceServers = IceServers()
    origins: frozenset[str] | None = None
    """In the form of browsers: see `parse_origin`. None allows all, unless `is_local`."""
    trusted_proxies: tuple[str, ...] = THIS_MACHINE
    token_secret: str = ""
    metrics_address: tuple[str, int] | None = None
    log_clients: bool = False
    keeper: KeeperSettings | None = None
    site: Site | None = None
    is_local: bool = False

    def __repr__(self) -> str:
        # Without the secret, which must not get into a log.
        return f"Settings(limits={self.limits}, ice_servers={self.ice_servers})"
