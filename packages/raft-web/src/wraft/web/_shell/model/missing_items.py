"""Finds out which items of another version this user may add."""

from __future__ import annotations

import time
from collections.abc import Iterable
from contextlib import suppress
from copy import deepcopy
from typing import TYPE_CHECKING, Any

from wraft.core import Refused
from wraft.core.unstable import AliasGuard, Guess, NotOptimistic, copy_of

if TYPE_CHECKING:
    from wraft.web._shell.model.identity import Identity

Item = tuple[str, Any]
"""A description, and the command that adds the item or None. See `wraft.web.app.PageOptions`."""


def without_refused(items: Iterable[Item], state: Any, identity: Identity) -> list[Item]:
    """Try the commands on a copy of `state`, and replace those that it refuses by None."""
    copy = copy_of(state)
    apply = AliasGuard(copy).apply_function(copy)

    def is_refused(command: object) -> bool:
        context = Guess(identity.profile.id, time.time(), is_owner=identity.ownership.is_owner)
        with suppress(NotOptimistic, Exception):  # Only the real call can tell.
            try:
                apply(deepcopy(command), context)
            except Refused:
                return True
        return False

    return [
        (text, None if command is None or is_refused(command) else command)
        for text, command in items
    ]
