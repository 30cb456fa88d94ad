"""The settings of a page: its own JSON and the site's `/site.json` together."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from typing import Final

import msgspec

from wraft.transport.common.cluster_key import Durability
from wraft.transport.webrtc.signalling import ADDRESS_DESCRIPTION, is_introducer_address

_PATH: Final = re.compile(r"/\S*")
_URL: Final = re.compile(r"(/|https?://[^\s/])\S*")
_WEBSOCKET: Final = re.compile(r"(/|wss?://[^\s/])\S*")
_HOST: Final = re.compile(r"(\[[0-9a-fA-F:.]+\]|[^\s/:@\[\]]+)(:[0-9]+)?")


class Settings(msgspec.Struct, frozen=True):
    """Unknown fields are ignored.

    :raises ValueError: see `check_site` and `check_keepers`
    """

    name: str  # of the app: in storage keys and in the path
    entry: str  # "module:name" of what makes the app's `Page`
    title: str
    noun: str = "document"  # what the app calls its data, in sentences of the shell
    state: str = ""  # its name for `wraft run --state`; "" if no process can run it
    durability: Durability = Durability.DISK  # the preselected mode of a new cluster
    may_keep: bool = True  # False: the app uses no keepers, whatever the site has
    introducer: str | tuple[str, ...] = "/v1"  # or several; see `urls.introducer_urls`
    hosts: tuple[str, ...] = ()
    target_size: int = 3
    token_url: str = ""  # where the page gets tokens for the introducers; "" if they need none
    keepers: tuple[str, ...] = ()  # written like an introducer
    always_keep: bool = False  # an invitation turns keeping on, and nobody is asked
    link: str = ""  # the invitation, with {key} in it; "" for the page's own address

    def __post_init__(self) -> None:
        check_site(self.introducer, self.hosts, self.target_size, self.token_url)
        check_keepers(self.keepers, always_keep=self.always_keep)


def check_site(
    introducer: str | Sequence[str], hosts: Sequence[str], target_size: int, token_url: str = ""
) -> None:
    """Check the settings that a site's owner writes.

    :raises ValueError: one is not allowed; the message names the setting and what is allowed
    """
    introducers = (introducer,) if isinstance(introducer, str) else introducer
    if not introducers:
        raise ValueError("introducer: the list must have at least one address")
    for one in introducers:
        if not _PATH.fullmatch(one) and not is_introducer_address(one):
            raise ValueError(
                f"introducer: {one!r} must be a path, like /v1, or {ADDRESS_DESCRIPTION}"
            )
    for host in hosts:
        if not _HOST.fullmatch(host):
            raise ValueError(
                f"hosts: {host!r} must be a host name, with or without a port, like "
                "a.example.org:8443"
            )
    if token_url and not _URL.fullmatch(token_url):
        raise ValueError(
            f"token_url: {token_url!r} must be a path, like /introducer-token, or a URL that "
            "starts with https://"
        )
    if target_size < 1 or target_size % 2 == 0:
        raise ValueError(
            f"target_size: {target_size} must be an odd number from 1 on. An even number of voters "
            "tolerates no more failures than one voter less"
        )


def check_keepers(keepers: Sequence[str], *, always_keep: bool) -> None:
    """Check the settings of keepers, as `check_site` checks the others."""
    for one in keepers:
        if not _WEBSOCKET.fullmatch(one):
            raise ValueError(
                f"keepers: {one!r} must be a path, like /keeper/v1, or a URL that starts with wss://"
            )
    if len(set(keepers)) != len(keepers) or (keepers and len(keepers) % 2 == 0):
        raise ValueError("keepers: name one, or three different ones. Two are no safer than one")
    if always_keep and not keepers:
        raise ValueError("always_keep: the site has no keepers")


def site_json(
    introducer: str | Sequence[str],
    hosts: Sequence[str],
    target_size: int,
    token_url: str = "",
    *,
    keepers: Sequence[str] = (),
    always_keep: bool = False,
) -> str:
    """The text of `/site.json`.

    :param introducer: an address, or several
    :param token_url: the URL of tokens for them; "" if they need none
    :raises ValueError: see `check_site` and `check_keepers`
    """
    check_site(introducer, hosts, target_size, token_url)
    check_keepers(keepers, always_keep=always_keep)
    if not isinstance(introducer, str) and len(introducer) == 1:
        introducer = introducer[0]
    site = {"introducer": introducer, "hosts": list(hosts), "target_size": target_size}
    optional = {"token_url": token_url, "keepers": list(keepers), "always_keep": always_keep}
    site.update((name, value) for name, value in optional.items() if value)
    return json.dumps(site, indent=1) + "\n"
