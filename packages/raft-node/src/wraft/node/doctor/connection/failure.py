"""What a step raises that fails."""

from __future__ import annotations

from wraft.node.doctor.finding import Finding


class StepFailed(Exception):
    """A step has failed.

    :param step: its name, in a word
    :param text: what is wrong, as a sentence
    :param advice: what to do
    """

    def __init__(self, step: str, text: str, advice: str) -> None:
        super().__init__(text)
        self.finding = Finding(step, text, advice)
