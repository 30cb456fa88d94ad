from typing import Any

import pytest

from wraft.core.errors import InvalidConfig
from wraft.core.interfaces import Journal


@pytest.mark.parametrize(
    "values,error",
    [
        ({"records": None}, "records is None, but must be a list of bytes"),
        ({"records": b"1"}, "records is b'1', but must be a list of bytes"),
        ({"records": [b"1", "2"]}, "records is .*, but must be a list of bytes"),
        ({"checkpoint": "1"}, "checkpoint is '1', but must be bytes or None"),
        ({"last_synced": 1}, "last_synced is 1, but must be bytes or None"),
        ({"may_tear": None}, "may_tear is None, but must be True or False"),
        ({"unclean_shutdown": "no"}, "unclean_shutdown is 'no', but must be True or False"),
    ],
)
def test_a_journal_refuses_wrong_types(values: dict[str, Any], error: str) -> None:
    with pytest.raises(InvalidConfig, match=error):
        Journal(**({"records": []} | values))
