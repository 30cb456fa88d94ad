"""What a check has found."""

from __future__ import annotations

import msgspec


class Finding(msgspec.Struct, frozen=True):
    """A sentence about one thing. If something is wrong, `advice` says what to do."""

    subject: str
    """What was checked, in a word."""
    text: str
    advice: str = ""
    introducer: str = ""
    """The introducer that this is about, if the member uses several."""

    @property
    def is_problem(self) -> bool:
        """Whether a person has to do something."""
        return bool(self.advice)
