"""What people can see and do. `virtual` implements it in virtual time, and `chromium` for real."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Any, Literal, Protocol, runtime_checkable

if TYPE_CHECKING:
    from tests.product.bot import Bot
    from tests.product.versions import Version
    from wraft.core import Viewer
    from wraft.transport.common import ViewKey

Connectivity = Literal["online", "offline", "slow", "dead", "deaf"]
"""A dead network drops everything without telling the browser. A deaf one can only send."""


@dataclass(eq=False)
class Element:
    """An element that is not hidden. `reference` identifies it to the device that shows it."""

    tag: str
    attributes: dict[str, Any] = field(default_factory=dict)
    children: list[Element | str] = field(default_factory=list)
    reference: Any = None

    @cached_property
    def text(self) -> str:
        parts = (child if isinstance(child, str) else child.text for child in self.children)
        return " ".join(" ".join(parts).split())

    @property
    def name(self) -> str:
        return str(self.attributes.get("data-testid", ""))

    @cached_property
    def index(self) -> dict[str, list[Element]]:
        """This element and its descendants, by `<tag`, `.class` and `data-testid`."""
        found, stack = defaultdict(list), [self]
        while stack:
            element = stack.pop()
            found["<" + element.tag].append(element)
            found[element.name].append(element)
            for class_name in element.attributes.get("class", "").split():
                found["." + class_name].append(element)
            stack += [child for child in element.children[::-1] if type(child) is Element]
        return found

    def all(self, selector: str) -> list[Element]:
        return self.index.get(selector, [])

    def find(self, selector: str) -> Element | None:
        return next(iter(self.all(selector)), None)

    def matches(self, selector: str) -> bool:
        return self.find(selector) is self

    def text_of(self, selector: str) -> str:
        return " ".join(element.text for element in self.all(selector))


class Device(Protocol):
    """A browser with its own storage. All actions concern its newest tab."""

    @property
    def fragment(self) -> str | None:
        """The address from the `#` on, or None if no tab is open."""

    async def look(self) -> Element:
        """Return what the tab shows."""

    async def open(self, address: str) -> None:
        """Open an address, relative to the app's, in a new tab. Other tabs stay open."""

    async def close(self, *, crash: bool = False) -> None:
        """Close all tabs. In a crash, they get no `pagehide`."""

    async def kill(self, seconds: float) -> None:
        """Kill the browser, whose localStorage has not written its last `seconds` to disk."""

    async def reload(self) -> None: ...
    async def click(self, element: Element, *, double: bool = False) -> None: ...

    async def enter(self, field: Element, text: str) -> None:
        """Replace the text of a field, and press Enter."""

    async def download(self, button: Element) -> str | None:
        """Click a button, and return the file that it saves, if any."""

    async def upload(self, text: str) -> None:
        """Choose a file in the overview."""

    async def set_frozen(self, *, frozen: bool) -> None: ...
    async def set_connectivity(self, connectivity: Connectivity) -> None: ...
    async def set_storage_full(self, *, full: bool) -> None: ...
    async def set_clock_error(self, seconds: float) -> None: ...

    async def wipe(self) -> None:
        """Delete the site's data. No tab is open."""


@runtime_checkable
class ScriptedDevice(Protocol):
    """A device that runs the page's JavaScript, and so accepts text before Python starts."""

    async def open_and_enter(self, address: str, text: str) -> bool:
        """Open a tab, and submit its first form while it loads. Returns whether it had one."""


@runtime_checkable
class KeyboardDevice(Protocol):
    """A device that can press a key on any element."""

    async def press_key(self, element: Element, key: str) -> None: ...


@runtime_checkable
class LimitedServer(Protocol):
    """A server whose limit for one list can be changed."""

    def set_size_limit(self, size: int) -> None:
        """Allow this many bytes from the next start on."""


class Server(Protocol):
    """The introducer and the keeper. `start` and `stop` are idempotent."""

    async def start(self, *, full: bool = False) -> None:
        """Start the server. If `full`, its quota is already used up."""

    async def stop(self) -> None: ...


class World(Protocol):
    errors: list[str]
    """Uncaught exceptions, of pages or of the server."""

    @property
    def server(self) -> Server: ...

    def new_device(self) -> Device: ...
    async def wait(self, seconds: float) -> None: ...
    def deploy(self, version: Version) -> None: ...
    def start_bot(self, bot: Bot) -> None: ...

    async def follow(self, viewer: Viewer[Any], key: ViewKey) -> None:
        """Follow the keeper with a view-only link, until cancelled."""

    async def stop_bot(self, *, kill: bool = False) -> None:
        """Stop the bot, if one is running."""


@runtime_checkable
class DishonestWorld(Protocol):
    """A world that can change its keeper's frames. In any other, the keeper stays honest."""

    def set_lying(self, *, lying: bool) -> None: ...
