"""How a state machine reports to the member, viewer or test that runs it."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from operator import call
from typing import Any

from msgspec import Struct, field


class Observers(Struct, kw_only=True):
    """The observers of one state machine, which never affect its data.

    All parts of the machine share this object, because some observers arrive later: the driver
    exists only once the journal is loaded, and a program may subscribe at any time.
    """

    on_applied: Callable[[Any, Any], None] | None = None
    """Called with each applied command and its result, except failed commands and duplicates."""
    on_failed: Callable[[Exception], None] | None = None
    """Called with any exception from a command or timer, except ``Refused``."""
    on_progress: Callable[[], None] | None = None
    """Called between commands and during long steps, to send heartbeats. Must not raise."""
    run_rollback: Callable[[Callable[[], None]], None] = call
    """Calls the function that rolls back a failed command, so that a member can time it."""
    applying: list[int] | memoryview = field(default_factory=lambda: [0, 0])
    """See ``Environment.applying``."""

    def report_progress(self) -> None:
        if self.on_progress is not None:
            self.on_progress()

    @contextmanager
    def replaced(self, **callbacks: Callable[..., None] | None) -> Iterator[None]:
        """Use other callbacks within a block."""
        originals = {name: getattr(self, name) for name in callbacks}
        for name, callback in callbacks.items():
            setattr(self, name, callback)
        try:
            yield
        finally:
            for name, callback in originals.items():
                setattr(self, name, callback)
