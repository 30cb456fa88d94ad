"""The last state of a window whose part of a split session was given up, until the user deletes it.

It is JSON in local storage, `raft-web-replaced/<app>/<session>`, so that the user can save a file.
"""

from __future__ import annotations

from base64 import b64encode
from typing import TYPE_CHECKING, Any

import msgspec

if TYPE_CHECKING:
    from wraft.storage.localstorage import Area
    from wraft.web.storage.storage_choice import SessionStore


def save_replaced_data(store: SessionStore, state: Any, empty: Any) -> bool:
    """Store the state, if it differs from an empty one. An earlier one is replaced.

    Returns False if it is not stored: it is too large, or no JSON.
    """
    try:
        text = msgspec.json.encode(state)
        if text != msgspec.json.encode(empty):
            store.area.setItem(_name(store.app, store.session), text.decode())
    except Exception:  # noqa: BLE001  any State, and JsException exists only inside Pyodide
        return False
    return True


def replaced_data_url(store: SessionStore) -> str:
    """Return the stored state as a `data:` URL; "" if there is none."""
    text = store.area.getItem(_name(store.app, store.session))
    return _url(str(text).encode()) if text else ""  # JavaScript's null is not None


def state_url(state: Any) -> str:
    """Return a state as a `data:` URL; "" if it is no JSON."""
    try:
        return _url(msgspec.json.encode(state))
    except Exception:  # noqa: BLE001  any State
        return ""


def delete_replaced_data(area: Area, app: str, session: str) -> None:
    """Delete it."""
    area.removeItem(_name(app, session))


def _url(text: bytes) -> str:
    return f"data:application/json;base64,{b64encode(text).decode()}"


def _name(app: str, session: str) -> str:
    return f"raft-web-replaced/{app}/{session}"
