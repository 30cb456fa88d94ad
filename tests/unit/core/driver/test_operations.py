"""Changes of members and transfers of leadership, from the call to the answer."""

from typing import Any

import pytest

from wraft.core import NodeId
from wraft.core._consensus.effects import OperationRequested
from wraft.core._driver.requests.operations import Operations
from wraft.core._wire.messages import (
    DONE,
    NO_LEADER,
    REFUSED,
    STALE,
    TRY_AGAIN,
    ForwardedChange,
    MembersChange,
    OperationReply,
    OperationStatus,
    TransferRequest,
)
from wraft.core.errors import (
    NoLeader,
    OperationRefused,
    OutcomeUnknown,
    RaftError,
)

CHANGE = MembersChange(add=("d",))
NAME = "me.1"


class Client:
    """Requests one operation at time 0, with a timeout of ten seconds."""

    def __init__(self) -> None:
        self.operations = Operations("me", retry_interval=1.0)
        self.answers: list[Any] = []
        self.expected_index = 0

    def change(self, *, expected_index: int = 0) -> "Client":
        self.expected_index = expected_index
        assert self.operations.change(
            CHANGE,
            known="other.1",
            expected_index=expected_index,
            now=0.0,
            timeout=10.0,
            done=self.answers.append,
        ) == (NAME, self.changing(1))
        return self

    def transfer(self, to: NodeId | None, leader: NodeId | None) -> "Client":
        assert self.operations.transfer(
            to, leader=leader, now=0.0, timeout=10.0, done=self.answers.append
        ) == (NAME, transferring(1, to))
        return self

    def changing(self, attempt: int, known: str = "other.1") -> OperationRequested:
        """Return the request for an attempt to change the members."""
        return OperationRequested(
            ForwardedChange(NAME, attempt, CHANGE, known, self.expected_index)
        )

    def reply(
        self, attempt: int, status: OperationStatus, reason: str = "", *, latest: str = "other.2"
    ) -> list[OperationRequested]:
        """Handle a reply at time 0.5. `latest` is the latest change that the leader knows."""
        reply = OperationReply(NAME, attempt, status, reason, 7, latest)
        return self.operations.on_replies([reply], 0.5)

    def answer(self) -> Any:
        """Wait until the timeout, and return the only answer."""
        self.operations.due(11.0)
        assert len(self.operations) == 0
        (answer,) = self.answers
        return answer

    def expect_error(self, kind: type[RaftError], reason: str = "") -> None:
        error = self.answer()
        assert type(error) is kind
        assert reason in str(error)


def transferring(attempt: int, to: NodeId | None) -> OperationRequested:
    return OperationRequested(TransferRequest(NAME, attempt, to))


# --- changes ------------------------------------------------------------------------------------


def test_without_an_answer_a_change_is_requested_again_under_the_same_name() -> None:
    client = Client().change()
    assert client.operations.due(0.9) == []
    assert client.operations.due(1.0) == [client.changing(2)]
    assert client.operations.deadline == 2.0
    client.expect_error(OutcomeUnknown)


def test_a_new_leader_gets_the_request_immediately() -> None:
    client = Client().change()
    assert client.operations.on_leader("b", 0.2) == [client.changing(2)]


def test_a_temporary_refusal_is_retried_soon() -> None:
    client = Client().change()
    assert client.reply(1, TRY_AGAIN, "busy") == []
    assert client.operations.deadline == pytest.approx(0.6)
    assert client.operations.due(0.6) == [client.changing(2)]


@pytest.mark.parametrize("status,error", [(NO_LEADER, NoLeader), (TRY_AGAIN, OperationRefused)])
def test_after_the_timeout_a_change_that_reached_no_log_was_certainly_not_made(
    status: OperationStatus, error: type[RaftError]
) -> None:
    client = Client().change()
    client.reply(1, status, "busy")
    client.expect_error(error, "nothing was changed")


def test_if_an_earlier_attempt_may_have_succeeded_the_outcome_is_unknown() -> None:
    client = Client().change()
    client.operations.due(1.0)
    assert client.reply(2, STALE) == []
    client.expect_error(OutcomeUnknown)


@pytest.mark.parametrize("replies", [[TRY_AGAIN, STALE], [STALE], [TRY_AGAIN]])
def test_if_the_log_contains_the_change_the_outcome_is_unknown(
    replies: list[OperationStatus],
) -> None:
    """Messages can be duplicated: the first copy was successful, but its reply was lost."""
    client = Client().change()
    for status in replies:
        assert client.reply(1, status, latest=NAME) == []
    client.expect_error(OutcomeUnknown)


def test_a_late_reply_to_an_earlier_attempt_causes_no_new_one() -> None:
    client = Client().change()
    client.operations.due(1.0)
    assert client.reply(1, STALE) == []
    assert client.reply(2, STALE) == [client.changing(3, "other.2")]


# --- transfers ----------------------------------------------------------------------------------


@pytest.mark.parametrize("leader", ["a", None])
def test_a_transfer_succeeds_when_the_named_member_leads(leader: NodeId | None) -> None:
    client = Client().transfer("c", leader)
    assert client.operations.on_leader("b", 0.1) == [transferring(2, "c")]
    assert client.operations.on_leader("c", 0.2) == []
    assert client.answer() == "c"


@pytest.mark.parametrize("leader", ["a", None])
def test_a_transfer_to_any_member_succeeds_when_another_one_leads(leader: NodeId | None) -> None:
    client = Client().transfer(None, leader)
    assert client.operations.on_leader("a", 0.1) == [transferring(2, None)]
    assert client.operations.on_leader("b", 0.2) == []
    assert client.answer() == "b"


def test_a_failed_transfer_says_why() -> None:
    refused = Client().transfer("c", "a")
    refused.reply(1, REFUSED, "not a voter")
    refused.expect_error(OperationRefused, "not a voter")
    busy = Client().transfer("c", "a")
    busy.reply(1, TRY_AGAIN, "another transfer runs")
    busy.expect_error(OperationRefused, "another transfer runs")
    Client().transfer("c", "a").expect_error(OutcomeUnknown, "no member has taken over from a")
    Client().transfer("c", None).expect_error(NoLeader)


# --- several operations -------------------------------------------------------------------------


def test_each_operation_has_its_own_retries() -> None:
    client = Client().change()
    client.operations.transfer("c", leader="a", now=0.5, timeout=10.0, done=client.answers.append)
    assert client.operations.due(1.0) == [client.changing(2)]
    assert client.operations.deadline == 1.5
    assert client.operations.due(1.5) == [OperationRequested(TransferRequest("me.2", 2, "c"))]


def test_replies_to_unknown_operations_are_ignored() -> None:
    client = Client().change()
    assert client.operations.on_replies([OperationReply("other.9", 1, DONE)], 0.0) == []
    client.operations.forget(NAME)
    client.reply(1, DONE)
    assert client.answers == []
