"""The settings of a page: its own JSON and the site's `/site.json` together."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from typing import Any, Final, Literal

import msgspec

from wraft.transport.common import Durability, Kind, new_key
from wraft.transport.common.introducer_addresses import ADDRESS_DESCRIPTION, is_introducer_address

_PATH: Final = re.compile(r"\.?/\S*")
_URL: Final = re.compile(r"(/|https?://[^\s/])\S*")
_WEBSOCKET: Final = re.compile(r"(\.?/|wss?://[^\s/])\S*")
_HOST: Final = re.compile(r"(\[[0-9a-fA-F:.]+\]|[^\s/:@\[\]]+)(:[0-9]+)?")


class Settings(msgspec.Struct, frozen=True):
    """A page's settings. Unknown fields are ignored.

    :raises ValueError: a setting is not allowed; the message begins with its name
    """

    name: str  # of the app: in storage keys and in the path
    entry: str  # "module:name" of what makes the app's `Page`
    title: str
    noun: str = "document"  # what the app calls its data, in the shell's messages
    state: str = ""  # its name for `wraft run --state`; "" if no process can run it
    durability: Durability = Durability.DISK  # the preselected mode of a new cluster
    kind: Kind = Kind.KEPT  # the default for a new cluster, if the site has keepers
    introducer: str | tuple[str, ...] = "./v1"  # or several; see `urls.introducer_urls`
    hosts: tuple[str, ...] = ()
    target_size: int = 3
    token_url: str = ""  # where the page gets tokens for the introducers; "" if they need none
    keepers: tuple[str, ...] = ()  # written like an introducer
    link: str = ""  # the invitation, with {key} in it; "" for the page's own address
    parent_page: Literal["demo", "dev"] | None = None  # what may show this page as one of three

    def __post_init__(self) -> None:
        for name in "introducer", "hosts", "token_url", "keepers", "link":
            # The browser has decoded the file, and put this character in place of invalid bytes.
            if "\N{REPLACEMENT CHARACTER}" in "".join(getattr(self, name)):
                raise ValueError(f"{name}: a character is unreadable. Save site.json as UTF-8")
        introducers = (self.introducer,) if isinstance(self.introducer, str) else self.introducer
        if not introducers:
            raise ValueError("introducer: the list must have at least one address")
        for introducer in introducers:
            if not _PATH.fullmatch(introducer) and not is_introducer_address(introducer):
                raise ValueError(
                    f"introducer: {introducer!r} must be a path, like /v1, or {ADDRESS_DESCRIPTION}"
                )
        for host in self.hosts:
            if not _HOST.fullmatch(host):
                raise ValueError(
                    f"hosts: {host!r} must be a host name, with or without a port, like "
                    "a.example.org:8443"
                )
        if self.token_url and not _URL.fullmatch(self.token_url):
            raise ValueError(
                f"token_url: {self.token_url!r} must be a path, like /introducer-token, or a URL "
                "that starts with https://"
            )
        if self.target_size < 1 or self.target_size % 2 == 0:
            raise ValueError(
                f"target_size: {self.target_size} must be an odd number from 1 on. An even number "
                "of voters tolerates no more failures than one voter less"
            )
        self._check_keepers()

    @property
    def is_demo(self) -> bool:
        """Whether this is one of the demo's windows, which ask nothing and invite nobody."""
        return self.parent_page == "demo"

    def new_key(self, kind: Kind | None = None, durability: Durability | None = None) -> str:
        """Generate a key with the app's defaults. Without keepers, it is always devices-only."""
        kind = (kind or self.kind) if self.keepers else Kind.DEVICES
        return new_key(durability or self.durability, kind)

    def _check_keepers(self) -> None:
        keepers = self.keepers
        for keeper in keepers:
            if not _WEBSOCKET.fullmatch(keeper):
                raise ValueError(
                    f"keepers: {keeper!r} must be a path, like /keeper/v1, or a URL that starts "
                    "with wss://"
                )
        if len(set(keepers)) != len(keepers) or (keepers and len(keepers) % 2 == 0):
            raise ValueError(
                "keepers: name one, or three different ones. Two are no safer than one"
            )


def site_json(
    introducer: str | Sequence[str], hosts: Sequence[str], target_size: int = 3, **more: Any
) -> str:
    """Return the text of `/site.json`.

    :param more: other fields of `Settings`; empty ones are left out
    :raises ValueError: see `Settings`
    """
    if not isinstance(introducer, str) and len(introducer) == 1:
        introducer = introducer[0]
    site: dict[str, Any] = {"introducer": introducer, "hosts": hosts, "target_size": target_size}
    site |= {name: value for name, value in more.items() if value}
    Settings(name="", entry="", title="", **site)  # checks the values
    return json.dumps(site, indent=1) + "\n"
