"""The interface of all members of a chaos run."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import Final

from tests.chaos.app.src.chaos.answers import Answer
from tests.chaos.app.src.chaos.link_faults import Blocked
from tests.chaos.history import Operation
from tests.chaos.plan import MemberKind
from wraft.core import Status
from wraft.transport.common import Durability

OPERATION_SECONDS: Final = 5.0
"""The time that a member has to answer an operation."""
START_SECONDS: Final = 90.0
"""The time that a member has to start: a browser with Python takes long on a busy machine."""


class Invitation:
    """What all members need to join the cluster."""

    def __init__(self, durability: Durability, introducer: str) -> None:
        self.durability = durability
        self.introducer = introducer
        self.key = ""
        """Set when the first member has started the cluster."""


class Unavailable(Exception):
    """The member does not run, or does not answer now."""


class Member(ABC):
    """A member in a process or in a browser of its own.

    Methods that start or stop something do nothing if it has been done before.
    """

    kind: MemberKind

    def __init__(self, name: str, invitation: Invitation) -> None:
        self.name = name
        self._invitation = invitation
        self.errors: list[str] = []
        """Unexpected errors that its page has logged."""
        self.version = ""
        """The name and version of the software it runs in, once it has run."""

    # --- starting and stopping ------------------------------------------------------------------

    @abstractmethod
    async def bootstrap(self) -> None:
        """Start it as the first member of a new cluster, and set the cluster key."""

    @abstractmethod
    async def start(self) -> None:
        """Start it, without waiting until it is ready."""

    @abstractmethod
    async def kill(self) -> None:
        """Kill all of its processes with SIGKILL."""

    @abstractmethod
    async def close(self) -> None:
        """Stop it as a user would."""

    @abstractmethod
    async def clear(self) -> None:
        """Delete everything that it has stored, and leave it stopped."""

    # --- faults ---------------------------------------------------------------------------------

    @abstractmethod
    async def freeze(self) -> None:
        """Suspend its processes.

        :raises Unavailable: it does not run
        """

    @abstractmethod
    async def resume(self) -> None:
        """Continue its processes."""

    @abstractmethod
    async def slow_down(self, factor: float) -> None:
        """Make it slower by `factor`; 1 is full speed.

        :raises Unavailable: it does not run
        """

    @abstractmethod
    async def block(self, blocked: Blocked) -> None:
        """Drop or delay what it sends to these peers, also after a restart."""

    # --- requests -------------------------------------------------------------------------------

    @abstractmethod
    async def operate(self, operation: Operation) -> Answer:
        """Make a read or a write. There may be no answer while the member is frozen.

        :raises Unavailable: the operation was not started
        """

    @abstractmethod
    async def status(self) -> Status:
        """Return its status.

        :raises Unavailable: it does not answer
        """

    @abstractmethod
    async def everything(self) -> Answer:
        """Read all items with one linearizable read; the value is JSON.

        :raises Unavailable: it does not answer
        """

    @abstractmethod
    async def items(self) -> dict[str, str]:
        """Return its own items, which may be out of date.

        :raises Unavailable: it does not answer
        """

    @abstractmethod
    async def replace(self, old: str, new: str) -> Answer:
        """Replace one member of the cluster by another one.

        :raises Unavailable: it does not answer
        """

    async def waiting(self) -> int:
        """Return how many changes wait in its queue. Only windows have one.

        :raises Unavailable: it does not answer
        """
        return 0

    @property
    def ended(self) -> str:
        """Why it stopped on its own; "" if it runs or was stopped by this run."""
        return ""

    async def shown_error(self) -> str:
        """Return the error that it shows to users; "" without one."""
        return ""
