"""How suitable this window is as a voter."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from wraft.web.dom import JsWindow


async def voter_priority(window: JsWindow) -> int:
    """Return `wraft.core.Config.voter_priority`: 1, or 0 for a phone on battery.

    A phone's browser stops the page as soon as another app is open. A browser that does not say
    whether the phone is being charged counts as on battery.
    """
    navigator = window.navigator
    if "Mobi" not in str(navigator.userAgent):  # as MDN recommends, in "Browser detection"
        return 1
    return 1 if await _is_charging(navigator) else 0


async def _is_charging(navigator: Any) -> bool:
    try:
        return bool((await navigator.getBattery()).charging)
    except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
        return False
