"""Offers a forced recovery after the majority is lost, and says what may be lost."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING

from wraft.core import is_keeper
from wraft.core.unstable import term_text
from wraft.web import html as h
from wraft.web._i18n import N_, _, ngettext
from wraft.web._shell.model.lost_majority import members_of
from wraft.web._shell.ui.members import title_of
from wraft.web._shell.ui.messages import Question

if TYPE_CHECKING:
    from wraft.core import Status


def describe_offer(status: Status, with_names: Callable[[str], str]) -> h.Child:
    """Say why nothing is saved, how to avoid a new cluster, and which device has the newest data.

    :param with_names: replaces the ids of members in a text by people's names
    """
    newest = newest_members(status)
    if status.node_id in newest:
        advice = _("No device that is here has a newer copy than this one.")
    else:
        advice = _continue_there(newest, with_names)
    if status.state.stuck_entry:
        entry = status.state.stuck_entry
        why = _(
            "This page cannot carry out change number {entry}, so all others wait.", entry=entry
        )
        wait = _(
            "Reload the page first: a newer version may be able to. Otherwise drop the change."
        )
    else:
        why = _why(status)
        wait = _wait(status)
    logs = {member: _facts(status, member) for member in _everyone(status)}
    rows = [
        h.li(
            h.span(title_of(status, member) or with_names(member), h.small(facts)),
            member in newest and h.b(_("newest data"), class_="best"),
        )
        for member, facts in logs.items()
    ]
    return (
        h.p(with_names(why), data_testid="new-cluster-why"),
        h.p(with_names(wait), data_testid="new-cluster-wait"),
        h.h2(_("What each device has"), id="raft-logs"),
        h.ul(rows, class_="rows", aria_labelledby="raft-logs", data_testid="logs"),
        h.p(advice, data_testid="new-cluster-advice"),
    )


def newest_members(status: Status) -> set[str]:
    """Return the nodes whose data is as new as that of any connected member."""
    logs = {member: _up_to_date(status, member) for member in _everyone(status)}
    return {member for member, log in logs.items() if log == max(logs.values())}


def _everyone(status: Status) -> tuple[str, ...]:
    return status.node_id, *status.connected, *members_of(status)


def new_cluster_question(status: Status, with_names: Callable[[str], str] = str) -> Question:
    """Return the dialog that quantifies the consequences of a forced recovery."""
    if status.state.stuck_entry:
        return _skip_question(status, with_names)
    if status.keepers:
        return _restore_question()
    others = set(members_of(status)) - {status.node_id}
    lines = (
        _("Changes that this device never received will be missing."),
        _("Do this on one device only, and only if the others will never return."),
    )
    more = _losses(status)
    if others:
        names = _names(others)
        more.append(
            _("Left out: {names}. They keep their copies, and can join again.", names=names)
        )
    return Question(
        _("Continue with this device's copy?"),
        (*_newer_copy(status, with_names), *lines),
        confirm=_("Continue with this copy"),
        cancel=_("Wait for the others"),
        more=more,
        is_destructive=True,
    )


def _restore_question() -> Question:
    lines = (
        _("The server gets this device's copy, under the same link."),
        _("Changes that it never received stay on the other devices, so prefer the one used last."),
    )
    return Question(
        _("Restore from this device?"), lines, confirm=_("Restore"), cancel=_("Not now")
    )


def _skip_question(status: Status, with_names: Callable[[str], str]) -> Question:
    lines = (
        _(
            "Change number {entry} is dropped, with any that were sent with it.",
            entry=status.state.stuck_entry,
        ),
        *_newer_copy(status, with_names),
        _("Do this on one device only."),
    )
    return Question(
        _("Continue without this change?"),
        lines,
        _("Drop the change"),
        _("Wait"),
        more=_losses(status),
        is_destructive=True,
    )


def _why(status: Status) -> str:
    if recovering := set(status.voters) & set(status.recovery.recovering_members):
        return ngettext(
            "{names} may lack the newest changes, because a browser ended without notice or an "
            "older copy was used. Too few others are here to make up for it.",
            "{names} may lack the newest changes, because a browser ended without notice or an "
            "older copy was used. Too few others are here to make up for it.",
            len(recovering),
            names=_names(recovering),
        )
    if status.keepers:
        return _("The server decides about changes, and has no copy that this device can use.")
    voters = len(status.voters)
    if voters == 1:
        return _("One device decides about changes, and it is not here. Changes wait for it.")
    present = len(set(status.voters) & {status.node_id, *status.connected})
    # Translators: {voters} is at least 2.
    situation = ngettext(
        "{voters} devices decide about changes, and {n} is here.",
        "{voters} devices decide about changes, and {n} are here.",
        present,
        voters=voters,
    )
    # Translators: {majority} is a number of devices, at least 2.
    outlook = _("Changes wait until there are {majority}.", majority=voters // 2 + 1)
    return f"{situation} {outlook}"


def _wait(status: Status) -> str:
    if status.keepers:
        return _("Continue with the device that was used last.")
    missing = _missing_voters(status)
    if not missing:
        return _("None is missing, so waiting does not help: choose a device to continue with.")
    names = _names(missing)
    sentences = [
        _(
            "Missing: {names}. Open the link there again, in the same browsers. Then everything "
            "resumes automatically, and nothing is lost.",
            names=names,
        )
    ]
    if set(status.connected) - set(members_of(status)):
        sentences.append(
            _(
                "A browser that deleted its copy does not count: it comes back as a new device "
                "without one."
            )
        )
    sentences.append(_("If they have made a new link, ask for it."))
    return " ".join(sentences)


def _newer_copy(status: Status, with_names: Callable[[str], str]) -> list[str]:
    """Warn if another device would be the better one to continue with."""
    own = (status.log.last_term, status.log.last_index)
    newer = [
        peer
        for peer, log in status.recovery.log_summaries.items()
        if (log.last_log_term, log.last_log_index) > own and peer in members_of(status)
    ]
    return [_continue_there(newer, with_names)] if newer else []


def _continue_there(members: Collection[str], with_names: Callable[[str], str]) -> str:
    """Name one of the devices that have the newest copy."""
    member = min(members, key=lambda member: (is_keeper(member), member))
    if is_keeper(member):
        return _("The server has a newer copy than this device.")
    if (name := with_names(member)) != member:
        return _("{name}'s device has a newer copy: continue there instead.", name=name)
    return _("Device {member} has a newer copy: continue there instead.", member=member)


def _losses(status: Status) -> list[str]:
    """Describe the changes that may be lost, and the uncommitted ones that may take effect."""
    lines = []
    if missing := _missing_voters(status):
        lines.append(_("Changes known only to {names} will be missing.", names=_names(missing)))
    if status.recovering:
        lines.append(
            _(
                "This device may itself lack the newest changes. Those that nobody else has "
                "are lost."
            )
        )
    if status.log.last_index > status.commit_index:
        first, last = status.commit_index + 1, status.log.last_index
        lines.append(
            _(
                "The last changes on this device may never have been saved, but will count as "
                "saved: numbers {first} to {last}.",
                first=first,
                last=last,
            )
        )
    return lines


def _facts(status: Status, node_id: str) -> str:
    if node_id == status.node_id:
        last, term = status.log.last_index, status.log.last_term
        commit = status.commit_index
        recovering = status.recovering
    elif node_id not in status.connected:
        return _("not here")
    elif (log := status.recovery.log_summaries.get(node_id)) is not None:
        last = log.last_log_index
        term = log.last_log_term
        commit = log.commit_index
        recovering = log.recovering
    else:
        return _("has not answered yet")
    if not last:
        return _("no copy yet: a new device")
    if commit == last:
        message = N_("changes up to number {last} (term {term}), all surely saved")
    else:
        message = N_("changes up to number {last} (term {term}), surely saved up to {commit}")
    facts = [_(message, last=last, term=term_text(term), commit=commit)]
    if recovering:
        # Translators: A device may have lost more changes.
        facts.append(_("may have lost more"))
    return "; ".join(facts)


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
    return ", ".join(
        sorted({_("the server") if is_keeper(member) else member for member in members})
    )
