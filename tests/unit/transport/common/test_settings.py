"""Settings reject values that make no sense."""

from collections.abc import Callable
from typing import Any

import pytest

from wraft.transport.common import LinkSettings
from wraft.transport.webrtc import MeshSettings, NegotiationSettings, SignallingSettings


@pytest.mark.parametrize(
    "settings,field,value,least",
    [
        (LinkSettings, "max_payload", 0, "above 0"),
        (LinkSettings, "send_limit", 1.5, "whole number above 0"),
        (LinkSettings, "dead_after", True, "above 0"),
        (LinkSettings, "overtake_after", -1.0, "0 or more"),
        (NegotiationSettings, "first_delay", float("nan"), "above 0"),
        (SignallingSettings, "join_timeout", "10", "above 0"),
        (SignallingSettings, "max_delay", float("inf"), "above 0"),
    ],
)
def test_an_error_names_the_field_the_value_and_what_is_allowed(
    settings: Callable[..., object], field: str, value: Any, least: str
) -> None:
    with pytest.raises(ValueError, match=f"^{field} is {value!r}, but must be .* {least}$"):
        settings(**{field: value})


def test_the_channel_limit_must_be_above_the_threshold_for_more_data() -> None:
    with pytest.raises(ValueError, match="channel_limit is 65536, but must be above 65536"):
        MeshSettings(link=LinkSettings(channel_limit=65_536))
