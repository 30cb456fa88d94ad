"""Reads share requests to the leader, and each ends once."""

from math import inf

import pytest

from wraft.core._driver.requests.reads import MAX_REQUESTS, PendingRead, PendingReads
from wraft.core.errors import NoLeader, Overloaded, RaftError

FIRST = 1000
TIMEOUT = 10.0
RETRY = 1.0


class Client:
    """Makes reads, and lists the answers to each. Time starts at 0."""

    def __init__(self, limit: int = 100) -> None:
        self.reads = PendingReads(first=FIRST, retry_interval=RETRY, limit=limit)
        self.answers: list[list[RaftError | None]] = []

    def read(self, now: float = 0.0, timeout: float = TIMEOUT) -> PendingRead:
        answers: list[RaftError | None] = []
        self.answers.append(answers)
        return self.reads.add(answers.append, now, timeout)

    def request(self, now: float = 0.0) -> int:
        """Make the next request to the leader."""
        assert self.reads.is_ready
        return self.reads.take(now).request

    def ready(self, *requests: int) -> None:
        self.reads.on_ready(requests)


def test_while_many_requests_are_in_flight_new_reads_wait() -> None:
    client = Client()
    for _ in range(MAX_REQUESTS):
        client.read()
        client.request()
    client.read()
    client.read()
    assert not client.reads.is_ready
    client.ready(FIRST + 2)
    client.ready(client.request())
    assert client.answers[-2:] == [[None], [None]]


def test_unknown_and_repeated_answers_are_ignored() -> None:
    client = Client()
    client.read()
    request = client.request()
    client.ready(FIRST - 1, FIRST + 5)
    assert client.answers == [[]]
    client.ready(request, request)
    assert client.answers == [[None]]


def test_too_many_reads_are_refused() -> None:
    client = Client(limit=1)
    client.read()
    with pytest.raises(Overloaded, match="too many reads are pending, the limit is 1"):
        client.read()
    client.ready(client.request())
    client.read()


def test_a_request_without_an_answer_is_repeated_with_another_number() -> None:
    client = Client()
    client.read()
    first = client.request()
    assert client.reads.deadline == RETRY
    client.reads.due(RETRY - 0.1)
    assert not client.reads.is_ready
    client.reads.due(RETRY)
    assert client.request(RETRY) == first + 1
    assert client.reads.deadline == 2 * RETRY


def test_a_late_answer_counts_only_for_the_reads_of_its_request() -> None:
    client = Client()
    client.read()
    first = client.request()
    client.reads.due(RETRY)
    client.read(RETRY)
    second = client.request(RETRY)
    client.ready(first)
    assert client.answers == [[None], []]
    client.ready(second)
    assert client.answers == [[None], [None]]


def test_a_new_leader_gets_one_request_for_all_reads() -> None:
    client = Client()
    for _ in range(MAX_REQUESTS):
        client.read()
        client.request()
    client.reads.retry_all()
    client.ready(client.request(0.5))
    assert client.answers == [[None]] * MAX_REQUESTS
    client.reads.retry_all()
    assert not client.reads.is_ready


@pytest.mark.parametrize("requested", [True, False])
def test_after_the_timeout_the_error_names_the_last_known_leader(*, requested: bool) -> None:
    client = Client()
    client.reads.leader = "b"
    client.read(timeout=0.5)
    if requested:
        client.request()
    assert client.reads.deadline == 0.5
    client.reads.due(0.5)
    client.ready(FIRST)
    ((error,),) = client.answers
    assert isinstance(error, NoLeader)
    assert error.leader == "b"
    assert (client.reads.deadline, client.reads.is_ready) == (inf, False)


def test_a_forgotten_read_has_no_answer_and_no_retry() -> None:
    client = Client()
    read = client.read()
    request = client.request()
    client.reads.forget(read)
    client.reads.forget(read)
    client.ready(request)
    client.read()
    client.request()
    client.reads.forget(client.read())
    client.reads.due(100.0)
    assert client.answers[0] == client.answers[2] == []
    assert (client.reads.deadline, client.reads.is_ready) == (inf, False)


def test_a_callback_may_read_again() -> None:
    client = Client()

    def read(_: object) -> None:
        client.read()

    client.reads.add(read, 0.0, TIMEOUT)
    client.ready(client.request())
    client.ready(client.request())
    assert (client.answers, len(client.reads)) == ([[None]], 0)
