"""Explains to a user why a TURN server gives a browser no relay."""

REASONS = {
    401: "Unauthorized",
    403: "Forbidden",
    438: "Stale Nonce",
    486: "Allocation Quota Reached",
    508: "Insufficient Capacity",
    701: "it cannot be reached",
}
"""The common error codes: RFC 8489, section 14.8, and RFC 8656, section 19. 701 is WebRTC's own.
Firefox reports the code without a text."""


def explain_turn_error(url: str, code: int, text: str) -> str:
    """Return a sentence about the error.

    :param text: the browser's description; may be empty
    """
    reason = text.rstrip(". ") or REASONS.get(code, "error")
    return f"The TURN server {url} gives no relay: {reason} ({code})."
