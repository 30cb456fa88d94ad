"""All settings of an introducer but the address at which it listens."""

from msgspec import Struct

from wraft.introducer.client_address import TrustedProxies
from wraft.introducer.ice_servers import IceServers
from wraft.introducer.limits import Limits


class Keeping(Struct, frozen=True, kw_only=True):
    """The settings of the keeper. See `wraft.keeper.Limits` for its limits."""

    location: str
    """A folder for SQLite, or an address like `postgresql://...`."""
    hosts: tuple[str, ...] = ()
    copy_bytes: int = 16_000_000
    total_bytes: int = 10_000_000_000
    address_copies: int = 200
    days: int = 365
    room_viewers: int = 1000


class Settings(Struct, frozen=True, kw_only=True):
    """See `introducer.serve` for the fields."""

    limits: Limits = Limits()
    ice_servers: IceServers = IceServers()
    origins: frozenset[str] | None = None
    """In the form of browsers: see `parse_origin`."""
    proxies: TrustedProxies = TrustedProxies()
    token_secret: str = ""
    metrics_address: tuple[str, int] | None = None
    log_clients: bool = False
    keeping: Keeping | None = None

    def __repr__(self) -> str:
        # Without the secret, which must not get into a log.
        return f"Settings(limits={self.limits}, ice_servers={self.ice_servers})"
