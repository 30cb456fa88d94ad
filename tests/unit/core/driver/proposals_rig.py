"""A queue of proposals whose clock and outcomes the test controls."""

from unittest.mock import patch

from wraft.core import Config
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.effects import Proposed
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._wire.messages import APPLIED, Answer, AnswerStatus
from wraft.core.errors import RaftError

FIRST = 1000
TIMEOUT = 10.0
RETRY = 1.0
DONE = Outcome(APPLIED, b"result")


class Client:
    """Makes proposals, and lists the answers to each. Time starts at 0."""

    def __init__(self, limit: int = 100) -> None:
        config = Config(retry_interval=RETRY, max_append_bytes=2000)
        with patch.multiple(Proposals.__module__, MAX_PENDING=limit, MAX_UNAPPLIED_BYTES=4096):
            self.proposals = Proposals(config, "me", first=FIRST)
        self.answers: dict[int, list[Outcome | RaftError]] = {}

    def add(self, now: float = 0.0, timeout: float = TIMEOUT, command: bytes = b"command") -> int:
        """Add a proposal to the next batch."""
        answers: list[Outcome | RaftError] = []
        request = self.proposals.add(command, now, timeout, answers.append)
        self.answers[request] = answers
        return request

    def propose(self, now: float = 0.0, timeout: float = TIMEOUT) -> Proposed:
        """Make a batch with one proposal."""
        self.add(now, timeout)
        return self.proposals.take(now, 0)

    def answer(self, request: int, status: AnswerStatus, data: bytes = b"") -> None:
        self.proposals.on_answers([Answer(request, status, data)])

    def errors(self, *requests: int) -> list[type[object]]:
        return [type(answer) for request in requests for answer in self.answers[request]]
