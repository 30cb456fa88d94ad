"""Each proposal ends once, with its result or with an error that says what is known about it."""

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from tests.unit.core.driver.proposals_rig import DONE, FIRST, RETRY, TIMEOUT, Client
from tests.unit.core.rig import Rig
from tests.unit.core.support import lowered
from wraft.core import Config
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.effects import Proposed
from wraft.core._driver.requests.proposals import MAX_SMALL_BATCHES, Proposals
from wraft.core._state_machine.sessions import SessionCommands, decode_session_commands
from wraft.core._wire.messages import (
    APPLIED,
    EXPIRED,
    FAILED,
    NOT_LEADER,
    OVERLOADED,
    UNKNOWN,
    AnswerStatus,
)
from wraft.core.errors import (
    NoLeader,
    OutcomeUnknown,
    Overloaded,
    RaftError,
)


def decode(proposed: Proposed) -> SessionCommands:
    return decode_session_commands(proposed.data)


# --- batches ------------------------------------------------------------------------------------


def test_a_batch_says_which_results_the_client_has() -> None:
    client = Client()
    first, second = client.propose(), client.propose()
    client.answer(second.request, APPLIED)
    assert decode(client.propose()).first_pending == FIRST
    client.answer(first.request, APPLIED)
    assert decode(client.propose()).first_pending == FIRST + 2


def test_a_batch_is_ready_with_a_quarter_of_the_pending_proposals() -> None:
    client = Client()
    assert not client.proposals.is_ready()
    pending = [client.add() for _ in range(MAX_SMALL_BATCHES)]
    assert client.proposals.is_ready()
    client.proposals.take(0.0, 0)
    client.add()
    assert not client.proposals.is_ready()
    client.answer(pending[0], APPLIED)
    assert client.proposals.is_ready()


@lowered(MAX_PROPOSAL_BYTES=1000)
def test_no_batch_exceeds_max_proposal_bytes() -> None:
    config = Config()
    proposals = Proposals(config, "0123456789abcdef", first=2**63, sender="m" * 128)
    for _ in range(100):
        proposals.add(bytes(20), 0.0, 9.0, lambda _: None)
    while proposals.waiting:
        assert len(proposals.take(0.0, 2**63).data) <= 1000


# --- limits -------------------------------------------------------------------------------------


def test_too_many_proposals_are_refused() -> None:
    client = Client(limit=2)
    first = client.add()
    client.add()
    with pytest.raises(Overloaded, match="too many proposals are pending, the limit is 2"):
        client.add()
    client.answer(first, APPLIED)
    client.add()


def test_too_many_bytes_are_refused_but_one_command_may_be_larger() -> None:
    client = Client()
    large = client.add(command=bytes(5000))
    with pytest.raises(Overloaded, match="too many bytes of proposals are pending"):
        client.add(command=b"x")
    with pytest.raises(Overloaded, match="too many bytes"):
        client.proposals.add_many([b"x"], 0.0, TIMEOUT, lambda _: None)
    client.proposals.forget(large)
    client.add(command=bytes(4000))
    client.add(command=bytes(96))


# --- results ------------------------------------------------------------------------------------


@pytest.mark.parametrize("status", [APPLIED, FAILED])
def test_only_the_first_result_counts(status: AnswerStatus) -> None:
    client = Client()
    request = client.propose().request
    client.answer(request, status, b"result")
    client.answer(request, status, b"again")
    client.proposals.on_applied(request, [DONE], b"", 0)
    assert client.answers[request] == [Outcome(status, b"result")]


def test_results_for_an_earlier_incarnation_are_ignored() -> None:
    client = Client()
    request = client.propose().request
    client.answer(FIRST - 1, APPLIED)
    client.proposals.on_applied(FIRST + 7, [DONE], b"", 0)
    assert client.answers[request] == []


@pytest.mark.parametrize("status", [UNKNOWN, NOT_LEADER])
def test_without_a_result_a_proposal_stays_pending(status: AnswerStatus) -> None:
    client = Client()
    request = client.propose().request
    client.answer(request, status)
    assert (client.answers[request], len(client.proposals)) == ([], 1)


def test_an_overloaded_leader_refuses_the_whole_batch() -> None:
    client = Client()
    first, forgotten, third = client.add(), client.add(), client.add()
    client.proposals.take(0.0, 0)
    client.proposals.forget(forgotten)
    client.answer(first, OVERLOADED)
    assert client.errors(first, third) == [Overloaded, Overloaded]
    assert client.errors(forgotten) == []


def test_a_refusal_does_not_count_while_another_attempt_may_succeed() -> None:
    client = Client()
    request = client.propose().request
    client.proposals.retry_all(0.5)
    client.answer(request, OVERLOADED)
    assert client.errors(request) == []


# --- expired sessions ---------------------------------------------------------------------------


def test_an_expired_batch_is_proposed_in_a_new_session() -> None:
    client = Client()
    first, second = client.add(), client.add()
    attempt = client.proposals.take(0.0, 0).data
    expired = [Outcome(EXPIRED, b"")] * 2
    again = client.proposals.on_applied(first, expired, attempt, 9)
    assert again is not None
    assert (again.request, decode(again).proposed_at) == (first, 9)
    assert client.proposals.due(RETRY) == [again]
    repeated = client.proposals.on_applied(first, expired, attempt, 10)
    assert repeated is None, "the first attempt was twice in the log"
    assert client.proposals.on_applied(first, [DONE] * 2, again.data, 10) is None
    assert client.answers == {first: [DONE], second: [DONE]}
    assert client.proposals.on_applied(first, expired, again.data, 10) is None


# --- retries ------------------------------------------------------------------------------------


def test_a_batch_without_an_answer_is_proposed_again_unchanged() -> None:
    client = Client()
    first, second = client.propose(0.0), client.propose(0.5)
    assert client.proposals.deadline == RETRY
    assert client.proposals.due(RETRY - 0.1) == []
    assert client.proposals.due(1.2) == [first]
    assert client.proposals.due(1.5) == [second]
    assert client.proposals.deadline == 1.2 + RETRY


def test_a_new_leader_gets_all_batches_with_a_pending_proposal() -> None:
    client = Client()
    first, second = client.add(), client.add()
    batch = client.proposals.take(0.0, 0)
    other = client.propose()
    client.answer(first, APPLIED)
    client.answer(other.request, APPLIED)
    assert client.proposals.retry_all(0.5) == [batch]
    client.answer(second, APPLIED)
    assert client.proposals.retry_all(0.5) == []


# --- timeouts -----------------------------------------------------------------------------------


def test_one_attempt_that_may_succeed_makes_the_outcome_unknown() -> None:
    client = Client()
    request = client.propose().request
    client.answer(request, NOT_LEADER)
    client.proposals.retry_all(0.5)
    client.proposals.due(TIMEOUT)
    assert client.errors(request) == [OutcomeUnknown]


def test_a_proposal_may_be_applied_while_others_of_its_batch_are_pending() -> None:
    client = Client()
    short, long = client.add(timeout=0.5), client.add(timeout=0.7)
    client.proposals.take(0.0, 0)
    client.answer(short, NOT_LEADER)
    client.proposals.due(0.5)
    client.proposals.due(0.7)
    assert client.errors(short, long) == [OutcomeUnknown, NoLeader]


def test_an_expired_proposal_that_was_in_no_batch_is_dropped() -> None:
    client = Client()
    forgotten, expired, pending = client.add(), client.add(timeout=0.5), client.add()
    client.proposals.forget(forgotten)
    client.proposals.due(0.5)
    assert client.errors(expired) == [NoLeader]
    assert list(decode(client.proposals.take(0.5, 0)).sequences) == [pending]


def test_an_expired_proposal_behind_a_pending_one_stays_in_the_batch() -> None:
    client = Client()
    pending, expired = client.add(), client.add(timeout=0.5)
    client.proposals.due(0.5)
    assert client.errors(expired) == [OutcomeUnknown]
    assert list(decode(client.proposals.take(0.5, 0)).sequences) == [pending, expired]


# --- the end ------------------------------------------------------------------------------------


def test_a_forgotten_proposal_has_no_answer_and_no_retry() -> None:
    client = Client()
    in_batch = client.propose().request
    waiting = client.add()
    for request in (in_batch, waiting, waiting):
        client.proposals.forget(request)
    client.proposals.take(0.0, 0)
    assert client.proposals.due(100.0) == []
    assert client.errors(in_batch, waiting) == []


def test_a_callback_may_propose_again_and_forget_others() -> None:
    client = Client()
    requests: list[int] = []

    def done(_answer: object) -> None:
        client.proposals.forget(requests[1])
        requests.append(client.add(now=0.5))

    requests.extend(client.proposals.add(b"", 0.0, 0.5, done) for _ in range(2))
    client.proposals.take(0.0, 0)
    client.proposals.due(0.5)
    assert (len(client.proposals), len(requests)) == (1, 3)


class AnyOrder(RuleBasedStateMachine):
    """In any order of events, each proposal has at most one answer, and it is true."""

    def __init__(self) -> None:
        super().__init__()
        self.client = Client(limit=4)
        self.now = 0.0
        self.attempts: dict[int, int] = {}
        self.forgotten: set[int] = set()

    def count(self, items: list[Proposed]) -> None:
        for item in items:
            self.attempts[item.request] += 1

    @precondition(lambda self: len(self.client.proposals) < 4)
    @rule(timeout=st.sampled_from([0.5, 3.0]))
    def propose(self, timeout: float) -> None:
        self.attempts[self.client.propose(self.now, timeout).request] = 1

    @precondition(lambda self: self.attempts)
    @rule(data=st.data(), status=st.sampled_from([APPLIED, NOT_LEADER, OVERLOADED, UNKNOWN]))
    def answer(self, data: st.DataObject, status: AnswerStatus) -> None:
        request = data.draw(st.sampled_from(sorted(self.attempts)))
        if status in (NOT_LEADER, OVERLOADED):
            if not self.attempts[request]:
                return
            self.attempts[request] -= 1
        self.client.answer(request, status)

    @precondition(lambda self: self.attempts)
    @rule(data=st.data())
    def forget(self, data: st.DataObject) -> None:
        request = data.draw(st.sampled_from(sorted(self.attempts)))
        if not self.client.answers[request]:
            self.forgotten.add(request)
        self.client.proposals.forget(request)

    @rule()
    def retry_all(self) -> None:
        self.count(self.client.proposals.retry_all(self.now))

    @rule(seconds=st.sampled_from([0.1, 0.6, 2.0]))
    def wait(self, seconds: float) -> None:
        self.now += seconds
        self.count(self.client.proposals.due(self.now))
        assert self.client.proposals.deadline > self.now

    @invariant()
    def answers_are_true(self) -> None:
        pending = 0
        for request, answers in self.client.answers.items():
            assert len(answers) <= 1
            assert not (answers and request in self.forgotten)
            if answers and isinstance(answers[0], NoLeader | Overloaded):
                assert self.attempts[request] == 0
            pending += not answers and request not in self.forgotten
        assert len(self.client.proposals) == pending


TestAnyOrder = AnyOrder.TestCase
TestAnyOrder.settings = settings(max_examples=50, stateful_step_count=30)


def test_commands_that_are_given_up_before_they_have_a_batch_leave_nothing() -> None:
    proposals = Proposals(Rig().config, "me", first=1)
    answers: list[Outcome | RaftError] = []
    proposals.add_many([b"x"], 0.0, 1.0, lambda _: None, sender="other")
    proposals.due(2.0)
    proposals.add(b"y", 2.0, 1.0, answers.append)
    assert decode_session_commands(proposals.take(2.0, 0).data).sender == ""
