"""What the user reads and decides if a cluster has split: two clusters have the same key.

Two windows may each have forced a new cluster, or somebody bootstrapped twice.
`wraft.core.Admin.replace_cluster` lets one part go on.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from wraft.core import errors
from wraft.web.page.messages import Message, Question, error_text

if TYPE_CHECKING:
    from wraft.core import Admin, Status

CHOSEN: Final = "This version stays. The other devices join it now."


MAX_LISTED: Final = 5
"""How many items a question names."""


class Difference(NamedTuple):
    """The items that only one of two versions has: see `wraft.web.app.Page`."""

    only_here: Sequence[tuple[str, Any]]
    only_there: Sequence[tuple[str, Any]]


class Part(NamedTuple):
    """One part of the cluster, and the data it has."""

    title: str
    facts: str
    items: tuple[str, ...] = ()  # that only this part has
    adds_from: str = ""  # its cluster, if items of it can be added to this window's


def parts(status: Status, compare: Callable[[str], Difference | None]) -> list[Part]:
    """Return the parts of the cluster, this window's first. Empty if it has not split.

    :param compare: compares this window's version with that of a cluster; None if it cannot
    """
    others = status.other_clusters
    differences = {cluster: compare(cluster) for cluster in other_clusters(status)}
    if not differences:
        return []
    known = [one for one in differences.values() if one is not None]
    only_here = [text for one in known for text, _ in one.only_here] if known else None
    found = [_part("The version of this device", status.commit_index, only_here)]
    for cluster, difference in differences.items():
        entries = max(other.commit_index for other in others.values() if other.cluster == cluster)
        if difference is None:
            found.append(_part("The other version", entries, None))
        else:
            part = _part("The other version", entries, [text for text, _ in difference.only_there])
            can_add = any(command is not None for _, command in difference.only_there)
            found.append(part._replace(adds_from=cluster if can_add else ""))
    return found


def other_clusters(status: Status) -> list[str]:
    """Return the ids of the other parts."""
    return sorted({other.cluster for other in status.other_clusters.values()})


def _part(title: str, entries: int, items: Sequence[str] | None) -> Part:
    if items is None:
        return Part(title, f"{entries} saved change{'' if entries == 1 else 's'}")
    facts = "Only this one has:" if items else "It has no item that the other one lacks."
    return Part(title, facts, tuple(dict.fromkeys(items)))


def choice_question(found: Sequence[Part]) -> Question:
    """The dialog that tells what the choice of the first of these parts means."""
    lost = [f"“{item}”" for part in found[1:] for item in part.items]
    more = f" and {len(lost) - MAX_LISTED} more" if len(lost) > MAX_LISTED else ""
    return Question(
        "Keep the version of this device?",
        (
            "The other devices get this version instead of their own.",
            *([f"It lacks {', '.join(lost[:MAX_LISTED])}{more}."] if lost else []),
            "Each of those devices offers its old version as a file.",
            "To keep the other version instead, choose it on one of those devices.",
        ),
        confirm="Keep this version",
        cancel="Change nothing",
    )


async def choose_part(admin: Admin, clusters: Collection[str]) -> Message:
    """Let this window's part continue in place of these, and return what to tell the user."""
    try:
        for cluster in clusters:
            await admin.replace_cluster(cluster)
    except errors.OutcomeUnknown:
        return Message(
            "No answer came in time. Look whether the other devices change, or try again."
        )
    except errors.NoLeader:
        return Message("Nothing was changed: too few devices with this version are here.")
    except errors.OperationRefused:
        return Message(
            "Nothing was changed: open a device with the other version, then choose again."
        )
    except errors.RaftError as error:
        return Message(f"Nothing was changed: {error_text(error)}.")
    return Message(CHOSEN, "note")
