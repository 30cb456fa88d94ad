from typing import Any

import pytest

from wraft.core.config import Config
from wraft.core.errors import InvalidConfig


@pytest.mark.parametrize(
    "settings",
    [
        {"target_size": 1, "max_members": 1},
        {"thrifty_delay": 0},
        {"heartbeat_interval": 0.5, "election_timeout": 1.0},
        {"max_append_entries": 1, "max_inflight_messages": 1},
    ],
)
def test_allowed_settings(settings: dict[str, Any]) -> None:
    Config(**settings)


@pytest.mark.parametrize(
    "settings,error",
    [
        ({"target_size": 3.0}, "target_size is 3.0, but must be a whole number above 0"),
        ({"propose_timeout": 0}, "propose_timeout is 0, but must be a number above 0"),
        ({"trailing_entries": -1}, "trailing_entries is -1, but must be a whole number of 0 or"),
        ({"heartbeat_interval": 0.6}, "election_timeout is 1.0, but must be at least twice"),
        ({"target_size": 4}, "target_size is 4, but must be odd"),
        ({"target_size": 5, "max_members": 4}, "max_members is 4, but must be at least target_"),
    ],
)
def test_refused_settings(settings: dict[str, Any], error: str) -> None:
    with pytest.raises(InvalidConfig, match=error):
        Config(**settings)
