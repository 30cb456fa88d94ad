"""The facts in the status panel, as text. This panel uses Raft's own words."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.core import generation_of, is_keeper
from wraft.core.observability.fault_tolerance import describe_fault_tolerance
from wraft.storage.localstorage import QUOTA as LOCAL_QUOTA
from wraft.transport.common.cluster_key import Durability
from wraft.web.page.messages import size_text
from wraft.web.storage.storage_manager import StorageEstimate

if TYPE_CHECKING:
    from collections.abc import Sequence

    from wraft.core import Status
    from wraft.transport.webrtc import IntroducerStatus

_INTRODUCER: Final = {
    "connecting": "connecting",
    "joined": "connected",
    "lost": "offline (only newcomers need it)",
    "refused": "refuses this device",
}
"""The texts for the states of `wraft.transport.webrtc.IntroducerState`."""

_DURABILITY: Final = {
    Durability.DISK: "on disk: a browser crash loses nothing",
    Durability.BROWSER: "in the browser: a crash loses the last seconds",
}


class Row(NamedTuple):
    """One fact. `name` is the row's `data-testid`."""

    name: str
    label: str
    value: str


class MemberRow(NamedTuple):
    """One member of the cluster as this one sees it. Texts are "" if they do not apply."""

    node_id: str
    title: str  # "this device"
    role: str  # "leader", "voter", "learner", "leaving", "not a member yet", ...
    connection: str  # "connected", "not connected"
    recovering: str
    progress: str  # only if this member leads: "has 12, next 13, 1 in flight"

    def with_name(self, name: str) -> MemberRow:
        """Return the row with the name of the person there. It may be the id."""
        return self if name == self.node_id else self._replace(title=name)


def status_rows(
    status: Status,
    *,
    durability: Durability,
    storage: tuple[int, int | None],
    introducer: str,
    introducers: Sequence[IntroducerStatus],
) -> list[Row]:
    """The rows of the panel in their order.

    :param storage: the size of the journal, and the quota of the site if it is known
    :param introducer: the best state of all `introducers`
    """
    return [
        Row("fault-tolerance", "Cluster", describe_fault_tolerance(status).sentence),
        Row("node-id", "This member", status.node_id),
        Row("role", "Role", str(status.role).replace("_", "-")),
        Row("leader", "Leader", status.leader or "none"),
        Row("term", "Term", term_text(status.term)),
        Row("voted-for", "Voted for", status.voted_for or "none"),
        Row("last-log-index", "Last log entry", str(status.last_log_index)),
        Row("last-log-term", "Term of that entry", term_text(status.last_log_term)),
        Row("durable-index", "Stored up to", str(status.durable_index)),
        Row("commit-index", "Committed up to", str(status.commit_index)),
        Row("applied-index", "Applied up to", str(status.applied_index)),
        Row("snapshot-index", "Compacted up to", str(status.snapshot_index)),
        Row("durability", "Stored", _DURABILITY[durability]),
        Row("storage-used", "Storage used", storage_text(*storage)),
        Row("state-version", "Version of the data", _versions_text(status)),
        *_introducer_rows(introducer, introducers),
    ]


def _introducer_rows(best: str, introducers: Sequence[IntroducerStatus]) -> list[Row]:
    """Say whether this member can find others. If it has several introducers, also list them."""
    text = _INTRODUCER.get(best, best)
    if len(introducers) < 2:
        problem = introducers[0].problem if introducers and best == "refused" else None
        return [Row("introducer-state", "Introducer", f"{text}: {problem}" if problem else text)]
    if best == "joined":
        text += " (one is enough)"
    rows = [Row("introducer-state", "Introducer", text)]
    for number, one in enumerate(introducers, 1):
        rows.append(Row(f"introducer-{number}", f"Introducer {number}", _describe(one)))
    return rows


def _describe(introducer: IntroducerStatus) -> str:
    """Return its address without the scheme, and what it does."""
    state = "cannot be reached" if introducer.state == "lost" else _INTRODUCER[introducer.state]
    reason = f": {introducer.problem}" if introducer.state == "refused" else ""
    return f"{introducer.address.partition('://')[2]}: {state}{reason}"


def _versions_text(status: Status) -> str:
    """The version that the cluster uses, and the one that this device knows."""
    used, known = status.state_version, status.state_versions.get(status.node_id, 0)
    return str(used) if used == known else f"{used}; this device knows {known}"


def term_text(term: int) -> str:
    """A term as text. Its upper 32 bits count how often a new cluster was forced."""
    generation = generation_of(term)
    return f"{term % 2**32} of generation {generation}" if generation else str(term)


def members_text(status: Status) -> str:
    """How many members there are: "3 voters, 1 learner"."""
    parts = [_count(len(status.voters), "voter")]
    if status.outgoing:
        parts.append("changing")
    if status.learners:
        parts.append(_count(len(status.learners), "learner"))
    return ", ".join(parts)


def member_rows(status: Status) -> list[MemberRow]:
    """All members of the configuration, and all connected non-members."""
    known = dict.fromkeys((*status.voters, *status.outgoing, *status.learners))
    known.update(dict.fromkeys((status.node_id, *status.connected)))
    return [_member_row(status, node_id) for node_id in known]


def _member_row(status: Status, node_id: str) -> MemberRow:
    own = node_id == status.node_id
    progress = ""
    if (peer := status.progress.get(node_id)) is not None:
        progress = f"has {peer.match_index}, next {peer.next_index}, {peer.in_flight} in flight"
    return MemberRow(
        node_id,
        title_of(status, node_id),
        _role(status, node_id),
        "connected" if own or node_id in status.connected else "not connected",
        "recovers lost data" if node_id in status.recovering_members else "",
        progress,
    )


def title_of(status: Status, node_id: str) -> str:
    """What to call a member that is not another person's device; "" for all others."""
    if is_keeper(node_id):
        return "the server"
    return "this device" if node_id == status.node_id else ""


def _role(status: Status, node_id: str) -> str:
    if node_id == status.leader:
        return "leader"
    if node_id in status.voters:
        return "voter"
    if node_id in status.outgoing:
        return "leaving"
    if node_id in status.other_clusters:
        return "has the other version"
    return "learner" if node_id in status.learners else "not a member yet"


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"


def storage_text(used: int, quota: int | None) -> str:
    """The size of the journal, and the quota if it is known."""
    return size_text(used) if quota is None else f"{size_text(used)} of {size_text(quota)}"


# --- the space that is left -----------------------------------------------------------------------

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
