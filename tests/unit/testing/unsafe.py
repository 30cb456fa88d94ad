"""Makes simulations fail, for the tests of what is done with a failure."""

from contextlib import AbstractContextManager
from unittest.mock import patch

from wraft.core._consensus.log import Log


def unsafe_elections() -> AbstractContextManager[object]:
    """Let members vote for a candidate whose log is behind (paper, section 5.4.1)."""
    return patch.object(Log, "is_up_to_date", lambda *_: True)
