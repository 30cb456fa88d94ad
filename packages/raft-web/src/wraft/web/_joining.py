"""Join a room from a page that loads its own Pyodide or PyScript and does its own rendering.

Such a page unpacks the zip file that `wraft web bundle` writes.
"""

from __future__ import annotations

import importlib
import re
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Literal, Protocol, TypeVar

from wraft.transport.common import Kind
from wraft.web.app import CannotJoin, Room

if TYPE_CHECKING:
    from wraft.web.app import JsElement
    from wraft.web.html import Child

T_co = TypeVar("T_co", covariant=True)


class JoinedRoom(Room[T_co], Protocol[T_co]):
    """The `Room` that `join` returns, with extra members that replace the shell's features."""

    @property
    def key(self) -> str:
        """The cluster key. Everybody who has it can read and change the state."""

    @property
    def invitation(self) -> str:
        """The invite link."""

    @property
    def error(self) -> str:
        """Why changes are not being shared and what the user can do about it; "" if all is well."""

    def observe(self, callback: Callable[[], object]) -> Callable[[], None]:
        """Call `callback` now, and whenever the state, the people, `saving` or `error` change.

        It is called at most about 20 times a second.

        :returns: a function that ends the subscription
        """

    async def render(self, view: Callable[[T_co, Any], Child], into: str | JsElement) -> None:
        """Show a view in an element, as an `App` does, until the room is closed.

        :param view: called with the optimistic state and this room
        :param into: the element, or a CSS selector for it
        :raises LookupError: no element matches the selector
        """

    async def keep(self) -> None:
        """Store an encrypted copy at the `keepers` now, so that the room is always available.

        This also happens automatically after the first change.

        :raises ValueError: the room is devices-only, or no keepers were passed to `join`
        :raises RaftError: the keepers reject the request, or no majority is available
        """

    async def close(self, *, delete: bool = False) -> None:
        """Stop the member, and remove the bar. The member remains a voter. Idempotent.

        `state` keeps its last value, and a later `join` resumes from this browser's copy.

        :param delete: also delete that copy, including any pending changes
        """


async def join[T](
    make_state: Callable[[], T],
    *,
    introducer: str | Sequence[str],
    name: str = "",
    key: str | None = None,
    create: bool = False,
    link: str = "",
    bar: bool = False,
    on_message: Callable[[str], object] | None = None,
    timeout: float | None = 30.0,  # noqa: ASYNC109  (so that the error can say what is missing)
    take_over: bool = False,
    fast_loop: bool = False,
    noun: str = "room",
    keepers: Sequence[str] = (),
    kind: Literal["kept", "devices"] = "kept",
    token_url: str = "",
    target_size: int = 3,
) -> JoinedRoom[T]:
    """Run a member in this page. Returns as soon as there is a state to show.

    It never changes the page's address or styles, and never reloads the page.

    :param make_state: returns a new, empty state; usually the state's class
    :param introducer: an introducer's WebSocket URL or a path on this host, or several of these
    :param name: the app's name, under which the browser stores the data. Defaults to the name of
        `make_state` in lower case, so set it explicitly if you might rename that
    :param key: the cluster key. By default, the room is taken from the invite link in the page's
        address; failing that, it is the one last created or changed in this browser, or a new one
    :param create: create a new room, using `key` if given. Do this on only one device per key,
        because a second one would create a separate version of the room
    :param link: a template for the invite link, with `{key}` after the `#`, for pages that have
        their own routes
    :param bar: show the status bar, with its messages and dialogs, at the bottom of the page
    :param on_message: called with each message for the user, such as why a change was refused.
        If there is neither a callback nor a bar, messages go to the browser's console
    :param timeout: seconds to wait for the data if this browser has no copy; None for no limit
    :param take_over: if the room is open in another tab, close it there, even if that tab is frozen
    :param fast_loop: replace the scheduler of Pyodide's event loop, as the shell does. Timers then
        fire on time in a hidden tab, but `run_sync` and `asyncio.run` no longer work
    :param noun: what messages call the data
    :param keepers: see `JoinedRoom.keep`. This, `token_url` and `target_size` are as in `site.json`
    :param kind: whether a new room is stored at the `keepers`, if there are any, or only relayed by
        them. The kind is part of the key, so this has no effect together with `key`
    :raises CannotJoin: this is not the main thread of a secure page, or `timeout` expired
    :raises StorageInUse: the room is already open in this page or in another tab
    :raises StorageError: the browser's storage is unavailable, or its copy is damaged
    :raises ValueError: an argument is invalid
    """
    _check_browser()
    from wraft.web._shell.hosts.embedded_host import EmbeddedHost  # noqa: PLC0415  (it needs JavaScript)
    from wraft.web._shell.page.settings import (  # noqa: PLC0415  (only such a page needs it)
        Settings,
    )

    name = name or getattr(make_state, "__name__", "").lower()
    if not re.fullmatch(r"[a-z0-9][a-z0-9_-]{0,31}", name):
        raise ValueError(f"name: {name!r} must have 1 to 32 of a-z, 0-9, '-' and '_'")
    if link and not re.fullmatch(r"[^{#]*#.*\{key\}.*", link):
        raise ValueError(f"link: {link!r} must have {{key}} behind a #, where no server sees it")
    settings = Settings(
        name=name,
        entry="",
        title=name,
        noun=noun,
        introducer=introducer if isinstance(introducer, str) else tuple(introducer),
        keepers=tuple(keepers),
        kind=Kind(kind),
        token_url=token_url,
        target_size=target_size,
        link=link,
    )
    room: Any = EmbeddedHost(
        make_state, settings, bar=bar, on_message=on_message, fast_loop=fast_loop
    )
    await room.enter(key, create=create, take_over=take_over, wait=timeout)
    joined: JoinedRoom[T] = room
    return joined


def _check_browser() -> None:
    try:
        js = importlib.import_module("js")
    except ImportError:
        raise CannotJoin("join() runs in a page. In a process, use wraft.core.Node.") from None
    if not hasattr(js, "document"):
        raise CannotJoin(
            "join() needs the page's main thread, because a worker has no RTCPeerConnection. With "
            "PyScript, remove the attribute `worker` from the script."
        )
    if not js.isSecureContext:
        raise CannotJoin(
            f"{js.location.host} has no secure connection. Open this page over https://, or on "
            "localhost."
        )
