"""How a state machine reports to the member, viewer or test that runs it."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from operator import call
from typing import Any, Final

from msgspec import Struct, field

ENTRY_INDEX: Final = 0
PROGRESS_COUNT: Final = 1
"""The positions of the two numbers in `Observers.applying`."""


class Observers(Struct, kw_only=True):
    """The observers of one state machine, which never affect its data.

    All parts of the machine share this object, because some observers arrive later: the driver
    exists only once the journal is loaded, and a program may subscribe at any time.
    """

    on_applied: Callable[[Any, Any], None] | None = None
    """Called with each applied command and its result, except failed commands and duplicates."""
    on_failed: Callable[[Exception], None] | None = None
    """Called with any exception from a command or timer, except `Refused`."""
    on_progress: Callable[[], bool] | None = None
    """Called for each command and during long steps, to send heartbeats. Must not raise.

    It returns whether repeating the latest work on the other copies could delay a heartbeat.
    """
    run_rollback: Callable[[Callable[[], None]], None] = call
    """Calls the function that rolls back a failed command, so that a member can time it."""
    on_time_replaced: Callable[[], None] = lambda: None
    """Called when a snapshot or an operator has replaced `Timeline.now`, which may be earlier."""
    applying: list[int] | memoryview = field(default_factory=lambda: [0, 0])
    """See `Environment.applying`."""

    def report_progress(self) -> None:
        if self.on_progress is not None:
            self.on_progress()

    @contextmanager
    def replaced(self, **callbacks: Callable[..., object] | None) -> Iterator[None]:
        """Use other callbacks within a block."""
        originals = {name: getattr(self, name) for name in callbacks}
        for name, callback in callbacks.items():
            setattr(self, name, callback)
        try:
            yield
        finally:
            for name, callback in originals.items():
                setattr(self, name, callback)
