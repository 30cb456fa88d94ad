"""What the user reads and decides if a cluster has split: two clusters have the same key.

Two windows may each have forced a new cluster, or somebody bootstrapped twice.
`wraft.core.Admin.replace_cluster` lets one part go on.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.core import errors
from wraft.web.page.messages import Message, Question, error_text

if TYPE_CHECKING:
    from wraft.core import Admin, Status

CHOSEN: Final = "This version stays. The other devices join it now."


class Part(NamedTuple):
    """One part of the cluster, and the data it has."""

    cluster: str
    title: str
    facts: str


def parts(status: Status) -> list[Part]:
    """Return the parts of the cluster, this window's first. Empty if it has not split."""
    others = status.other_clusters
    if not others:
        return []
    found = [
        Part(
            status.cluster,
            "The version of this device",
            _facts(status.commit_index, _own_windows(status)),
        )
    ]
    for cluster in sorted({other.cluster for other in others.values()}):
        windows = [peer for peer, other in others.items() if other.cluster == cluster]
        entries = max(others[peer].commit_index for peer in windows)
        found.append(Part(cluster, "The other version", _facts(entries, windows)))
    return found


def _own_windows(status: Status) -> list[str]:
    members = {*status.voters, *status.learners} & {*status.connected} - {*status.other_clusters}
    return [f"{status.node_id} (this device)", *sorted(members - {status.node_id})]


def _facts(entries: int, windows: Collection[str]) -> str:
    return f"{entries} saved change{'' if entries == 1 else 's'}; {', '.join(windows)}"


def choice_question(status: Status) -> Question:
    """The dialog that tells what the choice means for the other windows."""
    windows = ", ".join(sorted(status.other_clusters))
    return Question(
        "Keep the version of this device?",
        (
            f"These devices get this version instead of their own: {windows}.",
            "The two are not merged. Each of those devices offers its old version as a file.",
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
