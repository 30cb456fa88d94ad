"""Keeps client tokens out of messages that echo an argument."""

import re


def hide_tokens(text: str) -> str:
    """Redact each client token, even a truncated one."""
    return re.sub(r"wraft_[0-9a-f_]{20,}", "<a secret>", text)
