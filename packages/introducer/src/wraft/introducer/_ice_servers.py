"""The STUN and TURN servers that members use, and short-lived credentials for TURN.

A TURN server relays traffic, so its owner must restrict who uses it, but a fixed password in a web
page would be public. The introducer therefore issues expiring credentials in the form that TURN
servers expect (draft-uberti-behave-turn-rest; `use-auth-secret` in coturn): the user name contains
the expiry time, and the password is an HMAC of the user name with a secret that both servers know.
"""

import base64
import hashlib
import hmac

from msgspec import Struct

from wraft.transport.common.settings import IceServer, ice_url_kind

TURN_SECONDS = 3600.0
"""Seconds until credentials expire. Members get new ones after half of that."""


class IceServers(Struct, frozen=True, kw_only=True):
    """The STUN and TURN servers that the introducer advertises to members. By default, none.

    :raises TypeError: the URLs are not a tuple, or `turn_secret` is not a string.
    :raises ValueError: an address is malformed, or only one of `turn_urls` and `turn_secret` is
        given.
    """

    stun_urls: tuple[str, ...] = ()
    """For example `stun:stun.example.org:3478`."""
    turn_urls: tuple[str, ...] = ()
    """For example `turn:turn.example.org:3478`. Several servers must have the same secret."""
    turn_secret: str = ""
    """The secret shared with the TURN servers (`static-auth-secret` in coturn)."""

    def __post_init__(self) -> None:
        _check_urls("stun_urls", self.stun_urls, "stun")
        _check_urls("turn_urls", self.turn_urls, "turn")
        if not isinstance(self.turn_secret, str):
            raise TypeError("turn_secret must be a string")  # never show the secret itself
        if self.turn_urls and not self.turn_secret:
            raise ValueError("turn_secret is missing, but a TURN server is given")
        if self.turn_secret and not self.turn_urls:
            raise ValueError("turn_urls is missing, but a secret for a TURN server is given")

    def __repr__(self) -> str:
        # Without the secret, which must not get into a log.
        return f"IceServers(stun_urls={self.stun_urls}, turn_urls={self.turn_urls})"

    @property
    def renew_every(self) -> float | None:
        """Seconds until members need new credentials; None if there are no credentials."""
        return TURN_SECONDS / 2 if self.turn_urls else None

    def for_member(self, member: str, now: float) -> list[IceServer]:
        """Return the servers for a member, with its own credentials.

        :param now: seconds since 1970; the TURN server's clock must agree
        """
        servers: list[IceServer] = []
        if self.stun_urls:
            servers.append(IceServer(list(self.stun_urls)))
        if self.turn_urls:
            username = f"{int(now + TURN_SECONDS)}:{member}"
            credential = turn_password(self.turn_secret, username)
            servers.append(IceServer(list(self.turn_urls), username, credential))
        return servers


def turn_password(secret: str, username: str) -> str:
    """Return the password that a TURN server with this secret expects from a user."""
    # TURN servers use SHA-1 here. Its collisions do not weaken an HMAC.
    digest = hmac.digest(secret.encode(), username.encode(), hashlib.sha1)
    return base64.b64encode(digest).decode()


def _check_urls(field: str, urls: tuple[str, ...], scheme: str) -> None:
    if not isinstance(urls, tuple | list):
        raise TypeError(f"{field} is {urls!r}, but must be a tuple of addresses")
    for url in urls:
        if ice_url_kind(str(url)) != scheme:
            raise ValueError(
                f"{field} has {url!r}, but must have addresses like {scheme}:example.org:3478"
            )
