"""Offers a forced recovery after the majority is lost, and says what may be lost."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING, Final

from wraft.core import is_keeper
from wraft.core.unstable import term_text
from wraft.web import html as h
from wraft.web._shell.model.lost_majority import members_of
from wraft.web._shell.ui.members import title_of
from wraft.web._shell.ui.messages import Question

if TYPE_CHECKING:
    from wraft.core import Status


_CLEARED: Final = (
    " A browser that deleted its copy does not count: it comes back as a new device without one."
)


_RESTORE: Final = Question(
    "Restore from this device?",
    (
        "The server gets this device's copy, under the same link.",
        "Changes that it never received stay on the other devices, so prefer the one used last.",
    ),
    confirm="Restore",
    cancel="Not now",
)


def describe_offer(status: Status, with_names: Callable[[str], str]) -> h.Child:
    """Say why nothing is saved, how to avoid a new cluster, and which device has the newest data.

    :param with_names: replaces the ids of members in a text by people's names
    """
    newest = newest_members(status)
    if status.node_id in newest:
        advice = "No device that is here has a newer copy than this one."
    else:
        advice = f"Device {_names(newest)} has a newer copy: continue there instead."
    if status.state.stuck_entry:
        entry = status.state.stuck_entry
        why = f"This page cannot carry out change number {entry}, so all others wait."
        wait = "Reload the page first: a newer version may be able to. Otherwise drop the change."
    else:
        why = _why(status)
        wait = _wait(status)
    logs = {member: _facts(status, member) for member in _everyone(status)}
    rows = [
        h.li(
            h.span(title_of(status, member).capitalize() or with_names(member), h.small(facts)),
            member in newest and h.b("newest data", class_="best"),
        )
        for member, facts in logs.items()
    ]
    return (
        h.p(with_names(why), data_testid="new-cluster-why"),
        h.p(with_names(wait), data_testid="new-cluster-wait"),
        h.h2("What each device has", id="raft-logs"),
        h.ul(rows, class_="rows", aria_labelledby="raft-logs", data_testid="logs"),
        h.p(with_names(advice), data_testid="new-cluster-advice"),
    )


def newest_members(status: Status) -> set[str]:
    """Return the nodes whose data is as new as that of any connected member."""
    logs = {member: _up_to_date(status, member) for member in _everyone(status)}
    return {member for member, log in logs.items() if log == max(logs.values())}


def _everyone(status: Status) -> tuple[str, ...]:
    return status.node_id, *status.connected, *members_of(status)


def new_cluster_question(status: Status) -> Question:
    """Return the dialog that quantifies the consequences of a forced recovery."""
    if status.state.stuck_entry:
        return _skip_question(status)
    if status.keepers:
        return _RESTORE
    others = set(members_of(status)) - {status.node_id}
    lines = (
        "Changes that this device never received will be missing.",
        "Do this on one device only, and only if the others will never return.",
    )
    more = _losses(status)
    if others:
        more.append(f"Left out: {_names(others)}. They keep their copies, and can join again.")
    return Question(
        "Continue with this device's copy?",
        (*_newer_copy(status), *lines),
        confirm="Continue with this copy",
        cancel="Wait for the others",
        more=more,
        is_destructive=True,
    )


def _skip_question(status: Status) -> Question:
    lines = (
        f"Change number {status.state.stuck_entry} is dropped, with any that were sent with it.",
        *_newer_copy(status),
        "Do this on one device only.",
    )
    return Question(
        "Continue without this change?",
        lines,
        "Drop the change",
        "Wait",
        more=_losses(status),
        is_destructive=True,
    )


def _why(status: Status) -> str:
    if recovering := set(status.voters) & set(status.recovery.recovering_members):
        return (
            f"{_names(recovering)} may lack the newest changes, because a browser ended without "
            "notice or an older copy was used. Too few others are here to make up for it."
        )
    if status.keepers:
        return "The server decides about changes, and has no copy that this device can use."
    voters = len(status.voters)
    if voters == 1:
        return "One device decides about changes, and it is not here. Changes wait for it."
    present = len(set(status.voters) & {status.node_id, *status.connected})
    here = "1 is" if present == 1 else f"{present} are"
    return (
        f"{voters} devices decide about changes, and {here} here. Changes wait until there are "
        f"{voters // 2 + 1}."
    )


def _wait(status: Status) -> str:
    if status.keepers:
        return "Continue with the device that was used last."
    missing = _missing_voters(status)
    if not missing:
        return "None is missing, so waiting does not help: choose a device to continue with."
    return (
        f"Missing: {_names(missing)}. Open the link there again, in the same browsers. Then "
        "everything resumes automatically, and nothing is lost."
        + (_CLEARED if set(status.connected) - set(members_of(status)) else "")
        + " If they have made a new link, ask for it."
    )


def _newer_copy(status: Status) -> list[str]:
    """Warn if another device would be the better one to continue with."""
    own = (status.log.last_term, status.log.last_index)
    newer = [
        peer
        for peer, log in status.recovery.log_summaries.items()
        if (log.last_log_term, log.last_log_index) > own and peer in members_of(status)
    ]
    return [f"Device {_names(newer)} has a newer copy: continue there instead."] if newer else []


def _losses(status: Status) -> list[str]:
    """Describe the changes that may be lost, and the uncommitted ones that may take effect."""
    lines = []
    if missing := _missing_voters(status):
        lines.append(f"Changes known only to {_names(missing)} will be missing.")
    if status.recovering:
        lines.append(
            "This device may itself lack the newest changes. Those that nobody else has are lost."
        )
    if status.log.last_index > status.commit_index:
        lines.append(
            "The last changes on this device may never have been saved, but will count as saved: "
            f"numbers {status.commit_index + 1} to {status.log.last_index}."
        )
    return lines


def _facts(status: Status, node_id: str) -> str:
    if node_id == status.node_id:
        last, term = status.log.last_index, status.log.last_term
        commit = status.commit_index
        recovering = status.recovering
    elif node_id not in status.connected:
        return "not here"
    elif (log := status.recovery.log_summaries.get(node_id)) is not None:
        last = log.last_log_index
        term = log.last_log_term
        commit = log.commit_index
        recovering = log.recovering
    else:
        return "has not answered yet"
    if not last:
        return "no copy yet: a new device"
    saved = "all surely saved" if commit == last else f"surely saved up to {commit}"
    more = "; may have lost more" if recovering else ""
    return f"changes up to number {last} (term {term_text(term)}), {saved}{more}"


def _up_to_date(status: Status, node_id: str) -> tuple[int, int, bool]:
    """The sort key for logs, in which the most up-to-date is highest (paper, section 5.4.1).

    Ties go to a log that is known to have lost nothing.
    """
    if node_id == status.node_id:
        return status.log.last_term, status.log.last_index, not status.recovering
    log = status.recovery.log_summaries.get(node_id)
    if log is None or node_id not in members_of(status):
        return 0, 0, False
    return log.last_log_term, log.last_log_index, not log.recovering


def _missing_voters(status: Status) -> set[str]:
    return {*status.voters, *status.configuration.outgoing} - {status.node_id, *status.connected}


def _names(members: Collection[str]) -> str:
    return ", ".join(sorted({"the server" if is_keeper(member) else member for member in members}))
