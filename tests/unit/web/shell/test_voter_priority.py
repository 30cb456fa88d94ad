"""How suitable a window is as a voter."""

from types import SimpleNamespace
from typing import Any

import pytest

from wraft.web.shell.member_runner import voter_priority

PHONE = "Mozilla/5.0 (Linux; Android 15) Chrome/140.0.0.0 Mobile Safari/537.36"
COMPUTER = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"


@pytest.mark.parametrize(
    "agent,charging,priority",
    [(COMPUTER, None, 1), (PHONE, True, 1), (PHONE, False, 0), (PHONE, None, 0)],
)
async def test_a_phone_on_battery_is_the_last_choice(
    agent: str, charging: bool | None, priority: int
) -> None:
    async def get_battery() -> Any:
        return SimpleNamespace(charging=charging)

    navigator = SimpleNamespace(userAgent=agent)
    if charging is not None:
        navigator.getBattery = get_battery
    window: Any = SimpleNamespace(navigator=navigator)
    assert await voter_priority(window) == priority
