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


class StepFailed(Exception):
    """A step of connecting through an introducer has failed.

    :param step: its name, in a word
    :param text: what is wrong, as a sentence
    :param advice: what to do
    """

    def __init__(self, step: str, text: str, advice: str) -> None:
        super().__init__(text)
        self.finding = Finding(step, text, advice)
