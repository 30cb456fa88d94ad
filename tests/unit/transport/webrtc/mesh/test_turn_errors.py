"""Explanations of TURN errors."""

import pytest

from wraft.transport.webrtc.ice import explain_turn_error


@pytest.mark.parametrize(
    "code,text,reason",
    [
        (401, "Unauthorized", "Unauthorized (401)"),  # Chromium
        (401, "", "Unauthorized (401)"),  # Firefox
        (701, "TURN host lookup received error.", "TURN host lookup received error (701)"),
        (701, "", "it cannot be reached (701)"),
        (499, "", "error (499)"),
    ],
)
def test_the_sentence_has_the_reason_and_the_code(code: int, text: str, reason: str) -> None:
    sentence = explain_turn_error("turn:10.0.0.1:3478", code, text)
    assert sentence == f"The TURN server turn:10.0.0.1:3478 gives no relay: {reason}."
