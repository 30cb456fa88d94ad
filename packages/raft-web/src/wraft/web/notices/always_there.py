"""Tells how a process keeps the data when all windows are closed, and that one does."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

from wraft.core.configuration.automatic_membership import PROCESS
from wraft.transport.common.cluster_key import cluster_name

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.web.page.settings import Settings

_LOCAL: Final = re.compile(r"//[^/:]+\.localhost\b")
"""Browsers find these names on this machine, and other programs do not."""


def keep_command(settings: Settings, key: str, introducers: Iterable[str]) -> str:
    """The command that runs a member with this data as a process; "" if none can run the app.

    :param introducers: the URLs that this page uses
    """
    if not settings.state:
        return ""
    words = (
        *("wraft", "run", "--state", settings.state),
        *(word for url in introducers for word in ("--introducer", _LOCAL.sub("//localhost", url))),
        *(("--introducer-token-file", "token") if settings.token_url else ()),
        *("--data", f"{settings.name}-{cluster_name(key)[:6]}"),
    )
    # Other users of a machine can read the arguments of a process, and not its environment.
    return f"WRAFT_KEY={key} {shlex.join(words)}"


def keeper_text(status: Status, noun: str) -> str:
    """Say that processes are here, and whether they keep the data; "" if there is none.

    A process that does not vote yet could not continue when the windows are closed.
    """
    members = {*status.voters, *status.learners} & {*status.connected}
    found = [one for one in members if status.voter_priorities.get(one, 0) >= PROCESS]
    if not found:
        return ""
    if not {*found}.intersection(status.voters):
        return f"A computer that stays on is here. Wait a moment until it keeps this {noun}."
    if len(found) == 1:
        return f"A computer that stays on is here and keeps this {noun}."
    return f"{len(found)} computers that stay on are here and keep this {noun}."
