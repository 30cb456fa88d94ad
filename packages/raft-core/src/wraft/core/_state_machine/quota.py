"""The rule by which all members refuse the same commands once the state is full."""

from typing import Any

from wraft.core._config import DEFAULT_QUOTA
from wraft.core._state_machine.switching import Programs
from wraft.core.errors import (
    QuotaExceeded,
)


class Quota:
    """Limits the size of the active release's state, if that is a `SizedState`."""

    def __init__(self, programs: Programs) -> None:
        self.limit = DEFAULT_QUOTA
        """The bytes allowed by the configuration that is in effect for the next command."""
        self._programs = programs

    def counted_size(self) -> int | None:
        """Return the size that counts towards the quota, or None if the state reports none."""
        sized = self._programs.active.sized
        try:
            return None if sized is None else int(sized.state_size())
        except Exception:  # noqa: BLE001 - the user's code, which fails on every member
            return None

    def is_full(self) -> bool:
        """Whether commands that make the state larger are refused."""
        return (self.counted_size() or 0) >= self.limit

    def check(self, command: Any) -> None:
        """Check that a command may be applied.

        :raises QuotaExceeded: the state is full, and this command would make it larger
        """
        sized = self._programs.active.sized
        if sized is not None and sized.grows_with(command) and self.is_full():
            raise QuotaExceeded(
                f"the state has reached its quota of {self.limit:,} bytes, and this command "
                "would make it larger, so nothing was changed: delete data, or raise the quota"
            )
