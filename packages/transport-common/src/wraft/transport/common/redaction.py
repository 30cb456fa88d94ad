"""Keeps secrets out of messages that echo an argument."""

import re


def safe_repr(value: object) -> str:
    """Return the `repr` of an invalid argument, without any token or key that it contains."""
    return re.sub(
        r"wraft_[0-9a-f_]{20,}|[0-9a-f]{32,}|(?<=token=)[\w.-]+", "<a secret>", repr(value)
    )
