"""A connection code with its cluster key, as people copy it: `KEY-CODE`."""

import re
from typing import NamedTuple

_CODE = re.compile(r"(?<![0-9a-z])([0-9a-f]{32})-([a-z2-7]{64,})(?![0-9a-z])", re.IGNORECASE)


class CodeText(NamedTuple):
    """What people copy."""

    key: str
    """The cluster key."""
    code: str
    """See `connection_codes.py`."""

    def __str__(self) -> str:
        """It has no lower-case letters: a QR code gets smaller."""
        return f"{self.key.upper()}-{self.code}"


def find_code(text: str) -> CodeText | None:
    """Find a code in what a user pasted or scanned, for example in a link."""
    match = _CODE.search(text)
    return None if match is None else CodeText(match[1].lower(), match[2])
