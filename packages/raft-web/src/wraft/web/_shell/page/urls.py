"""Reads and writes the page's address, and makes the URLs of other pages and of the introducers.

The cluster key is in the fragment, which browsers never send to a server. A view-only link has a
view key instead of the cluster key.

Messaging apps damage links, so a link has `LINK_QUERY` before its fragment: `/todo/?shared#<key>/`.
If the fragment is cut off, the page can tell that there was one. If the `#` is escaped, the key
ends up in the query rather than the path, so any static host still serves the page.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Sequence
from typing import Final, NamedTuple
from urllib.parse import urljoin

from wraft.transport.common import InvalidInvitationError, Kind, ViewKey
from wraft.transport.common.cluster_key import LINK_QUERY, is_key, parse_invitation, unescape

# --- the fragment ---------------------------------------------------------------------------------

OVERVIEW: Final = "overview"
"""The fragment of the page that lists all that is stored in this browser."""

THREE_WINDOWS: Final = "three-windows"
"""The fragment that offers to open a cluster on two of the site's other hosts.

The user chooses it in the overview. If this browser stores none, it is a new one.
"""

NEW: Final = {f"new-{kind}": kind for kind in Kind} | {THREE_WINDOWS: Kind.DEVICES}
"""The fragments that create a cluster of each kind."""

_OWNER_SECRET: Final = re.compile(r"[0-9a-f]{32}/owner=([0-9a-f]*)")
"""An owner link has its secret after the key, instead of a route."""
_PERSONAL_SECRET: Final = re.compile(r"[0-9a-f]{32}/personal=([0-9a-f]*)")


class Fragment(NamedTuple):
    """The part of the URL after `#`."""

    key: str | None
    route: str = "/"
    invalid: bool = False  # neither a key nor a route
    overview: bool = False  # the user asks for `OVERVIEW`
    view_key: ViewKey | None = None  # of a view-only link, which has no `key`
    new: Kind | None = None  # the user asks for a new cluster of this kind


def parse_fragment(fragment: str) -> Fragment:
    """Parse `location.hash`. The route keeps its percent signs.

    A fragment that starts with a slash is a route without a key: the user typed it, or an app has
    such a link.
    """
    text = fragment.removeprefix("#")
    if text == OVERVIEW:
        return Fragment(None, overview=True)
    if text in NEW:
        return Fragment(None, new=NEW[text])
    if not text or text.startswith("/"):
        return Fragment(None, text or "/")
    head, slash, tail = text.partition("/")
    if (view_key := find_view_key(head)) and str(view_key) == head.lower():
        return Fragment(None, slash + tail or "/", view_key=view_key)
    if not is_key(head):
        return Fragment(None, invalid=True)
    return Fragment(head.lower(), slash + tail or "/")


def find_view_key(text: str) -> ViewKey | None:
    """Extract a view key from text such as a pasted link; None if there is no complete one."""
    try:
        return ViewKey.parse(unescape(text))
    except ValueError:
        return None


def repair_link(query: str, fragment: str) -> str | None:
    """Repair a link in which a messaging app has escaped characters or included adjacent ones.

    :param query: `location.search`
    :param fragment: `location.hash`
    :returns: the fragment that the link had, which is `fragment` if nothing is wrong with it; None
        if a part of its key is missing
    """
    parsed = parse_fragment(fragment)
    if key := parsed.key or parsed.view_key:
        is_junk = parsed.route != "/" and all(map(_is_punctuation, unescape(parsed.route)))
        return format_fragment(str(key), "/") if is_junk else fragment
    if fragment.removeprefix("#") and not parsed.invalid:
        return fragment
    _, mark, text = unescape(query + fragment).partition("#")
    if view_key := find_view_key(text):
        return format_fragment(str(view_key), "/")
    try:
        return format_fragment(parse_invitation(text), "/")
    except InvalidInvitationError:
        # The link may also end within its query.
        had_key = len(query) > 1 and LINK_QUERY.startswith(query[: len(LINK_QUERY)])
        return None if had_key or (mark and text) else fragment


def _is_punctuation(character: str) -> bool:
    return character in "<>`~" or unicodedata.category(character)[0] in "PZC"


def format_fragment(key: str, route: str) -> str:
    """The fragment for `route` in the cluster; `parse_fragment` reads it back.

    :raises ValueError: `route` does not start with a slash
    """
    if not route.startswith("/"):
        raise ValueError(f"route: {route!r} must start with a slash")
    return f"#{key}{route}"


# --- links and introducers ------------------------------------------------------------------------

_PORT: Final = re.compile(r":(\d+)$")
_DEFAULT_PORTS: Final = {"http:": "80", "https:": "443"}


class PageAddress(NamedTuple):
    """The address of this page. The fields are those of JavaScript's `location`."""

    protocol: str  # "http:" or "https:"
    hostname: str  # without the port
    port: str  # "" for the protocol's default
    path: str  # "/todo/"

    @property
    def host(self) -> str:
        """Host name and port."""
        return f"{self.hostname}:{self.port}" if self.port else self.hostname


def own_link(address: PageAddress, key: str, template: str = "") -> str:
    """The link of this page. In another browser, or on another machine, it adds a member.

    :param template: the page's own link format, if it has one, containing `{key}`
    """
    if not template:
        return _url(address, address.host, key)
    page = f"{address.protocol}//{address.host}{address.path}"
    return urljoin(page, template.replace("{key}", key))


def owner_link(address: PageAddress, key: str, secret: str) -> str:
    """The link that also makes the device that opens it an owner."""
    return f"{own_link(address, key)}owner={secret}"


def find_owner_secret(text: str) -> str | None:
    """Extract the secret, which may be wrong or cut off; None if the text has no owner link."""
    found = _OWNER_SECRET.search(unescape(text).lower())
    return found[1] if found else None


def personal_link(address: PageAddress, key: str, secret: str) -> str:
    """The link that also lets the device that opens it continue as one person."""
    return f"{own_link(address, key)}personal={secret}"


def find_personal_secret(text: str) -> str | None:
    """Like `find_owner_secret`, for a personal link."""
    found = _PERSONAL_SECRET.search(unescape(text).lower())
    return found[1] if found else None


def other_links(address: PageAddress, hosts: Sequence[str], key: str) -> dict[str, str]:
    """The links on the site's other hosts, by host; none if `hosts` lacks that of this page.

    :param hosts: host names, with or without a port; the default is the port of this page
    """
    normal = [_normal(address, host) for host in hosts]
    own = _normal(address, address.host)
    if own not in normal:
        return {}
    return {host: _url(address, host, key) for host in normal if host != own}


def is_own_origin(address: PageAddress, hosts: Sequence[str], origin: str) -> bool:
    """Whether an origin is that of one of the site's hosts, which `other_links` describes."""
    return any(origin == f"{address.protocol}//{_normal(address, host)}" for host in hosts)


def introducer_urls(setting: str | Sequence[str], address: PageAddress) -> tuple[str, ...]:
    """The URLs of the site's introducers.

    :param setting: one or more URLs in which `{hostname}` stands for the host name of this page, or
        paths on the host of this page ("/v1") or in the folder of its site ("./v1")
    """
    templates = (setting,) if isinstance(setting, str) else setting
    return tuple(dict.fromkeys(_introducer_url(template, address) for template in templates))


def _introducer_url(template: str, address: PageAddress) -> str:
    if template.startswith("./"):
        template = urljoin(address.path, "..") + template.removeprefix("./")
    if template.startswith("/"):
        scheme = "wss" if address.protocol == "https:" else "ws"
        return f"{scheme}://{address.host}{template}"
    return template.replace("{hostname}", address.hostname)


def _normal(address: PageAddress, host: str) -> str:
    host = host.strip().lower()
    match = _PORT.search(host)
    port = match.group(1) if match else address.port
    name = host[: match.start()] if match else host
    return name if port in {"", _DEFAULT_PORTS.get(address.protocol)} else f"{name}:{port}"


def _url(address: PageAddress, host: str, key: str) -> str:
    return f"{address.protocol}//{host}{address.path}{LINK_QUERY}{format_fragment(key, '/')}"
