"""An operator reads what to do at a server, not at a page."""

from __future__ import annotations

import pytest

from wraft.node.member.introducer_problems import explain_refusal, for_operator
from wraft.transport.webrtc import IntroducerState, IntroducerStatus

URL = "wss://a.example/v1"


@pytest.mark.parametrize(
    "code, message, reason, advice",
    [
        ("bad_token", "It has expired. Reload the page.", "It has expired.", "--introducer-token"),
        ("room_full", "It is full. Close a window.", "It is full.", "--room-members"),
        ("broker", "It says no. Error 5", "It says no. Error 5.", "user name and the password"),
        ("new_code", "It is wet. Dry it.", "It is wet. Dry it.", ""),
    ],
)
def test_a_refusal_has_a_reason_and_advice(
    code: str, message: str, reason: str, advice: str
) -> None:
    explained = explain_refusal(code, message)
    assert explained[0] == reason
    assert advice in explained[1]


def test_the_operator_gets_no_advice_for_pages() -> None:
    refused = IntroducerStatus(URL, IntroducerState.REFUSED, "Full. Reload the page.", "bad_token")
    problem = for_operator(refused).problem
    assert problem is not None
    assert "page" not in problem


def test_a_lost_introducer_has_a_command_that_says_why() -> None:
    lost = IntroducerStatus(URL, IntroducerState.LOST, "It cannot be reached.")
    command = f"`wraft doctor --introducer {URL}` says why."
    assert for_operator(lost).problem == f"It cannot be reached. {command}"
    connecting = IntroducerStatus(URL, IntroducerState.CONNECTING)
    assert for_operator(connecting) == connecting
