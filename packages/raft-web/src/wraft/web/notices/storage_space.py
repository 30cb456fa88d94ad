"""Tells the user how much storage is left, and whether the browser may clear it."""

from __future__ import annotations

from typing import Final

from wraft.storage.localstorage import QUOTA as LOCAL_QUOTA
from wraft.web.notices.status_panel import Row
from wraft.web.page.text import size_text
from wraft.web.storage.storage_manager import StorageEstimate

_LOW: Final = 100 * 1024 * 1024
"""Bytes. With less than this, or than a tenth of the quota, the user is warned."""

_PERSISTED: Final = {
    True: "only by you: the browser promised to keep it",
    False: "by the browser, when its disk is full",
    None: "this browser does not say",
}

_ADVICE: Final = (
    "When it is full, this device saves no more changes. Delete what you do not need here, or free "
    "space in this browser."
)


def storage_rows(estimate: StorageEstimate) -> list[Row]:
    """The rows of the status panel."""
    usage = "this browser does not say"
    if estimate.usage is not None and estimate.quota is not None:
        usage = f"{size_text(estimate.usage)} of {size_text(estimate.quota)}"
    return [
        Row("site-storage", "All data of this site", usage),
        Row("promise", "May be cleared", _PERSISTED[estimate.persisted]),
    ]


def storage_warning(estimate: StorageEstimate, *, local_space: int | None) -> str:
    """A warning when little space is left; "" otherwise.

    :param local_space: free code units of the site's local storage; None if this member does not
        use it
    """
    if local_space is not None and local_space < LOCAL_QUOTA // 10:
        return (
            "This browser's local storage for this site is almost full: "
            f"{size_text(max(local_space, 0))} of {size_text(LOCAL_QUOTA)} are left. {_ADVICE}"
        )
    if estimate.usage is None or estimate.quota is None:
        return ""
    left = estimate.quota - estimate.usage
    if left < min(estimate.quota // 10, _LOW):
        return (
            f"This browser's storage for this site is almost full: {size_text(max(left, 0))} of "
            f"{size_text(estimate.quota)} are left. {_ADVICE}"
        )
    return ""
