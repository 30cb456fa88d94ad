"""Reads and writes the cluster key in the URL's fragment, which browsers never send to a server.

A connection code stands behind the key of its session (`wraft.transport.webrtc.connection_codes`).
"""

from __future__ import annotations

from typing import Final, NamedTuple

from wraft.transport.common.cluster_key import is_key
from wraft.transport.webrtc.connection_codes.code_text import CodeText, find_code

OVERVIEW: Final = "overview"
"""The fragment of the page that lists all that is stored in this browser."""


class Fragment(NamedTuple):
    """The part of the URL after `#`."""

    key: str | None
    route: str = "/"
    invalid: bool = False  # neither a key nor a route
    overview: bool = False  # the user asks for `OVERVIEW`
    code: str = ""  # a connection code of another device


def parse_fragment(fragment: str) -> Fragment:
    """Parse `location.hash`. The route keeps its percent signs.

    A fragment that starts with a slash is a route without a key: the user typed it, or an app has
    such a link.
    """
    text = fragment.removeprefix("#")
    if not text:
        return Fragment(None)
    if text == OVERVIEW:
        return Fragment(None, overview=True)
    if text.startswith("/"):
        return Fragment(None, text)
    found = find_code(text)
    if found is not None and len(str(found)) == len(text):
        return Fragment(found.key, code=found.code)
    head, slash, tail = text.partition("/")
    if not is_key(head):
        return Fragment(None, invalid=True)
    return Fragment(head.lower(), slash + tail or "/")


def format_fragment(key: str, route: str) -> str:
    """The fragment for `route` in the session; `parse_fragment` reads it back.

    :raises ValueError: `route` does not start with a slash
    """
    if not route.startswith("/"):
        raise ValueError(f"route: {route!r} must start with a slash")
    return f"#{key}{route}"


def format_code(key: str, code: str) -> str:
    """The fragment of a connection code."""
    return f"#{CodeText(key, code)}"
