"""Decides what a page says until it has data to show."""

from __future__ import annotations

from typing import Final

from wraft.core import Status, is_keeper
from wraft.web._i18n import _, ngettext
from wraft.web._shell.ui.facts import Facts, Opening
from wraft.web._shell.ui.obstacles import (
    replaced_notice,
    unreadable_notice,
)

STUCK_AFTER: Final = 4.0
"""Seconds after which the opening screen says that nobody has the data."""


def describe_opening(facts: Facts) -> Opening:
    status = facts.status
    noun = facts.noun
    is_stuck = facts.searched >= STUCK_AFTER
    if notice := replaced_notice(facts) or unreadable_notice(facts):
        return Opening(notice, may_last=True, has_new_link=facts.replacement == "moved")
    nobody = _("Nobody who has this {noun} is here.", noun=noun)
    request = _(
        "Ask the sender to open it while you keep this page open, or to send its newest link."
    )
    if facts.has_keepers and not facts.is_kept:
        request = _("Ask the sender to open it, and to tap “Invite” for a link that always works.")
    if is_stuck and status.voters and lacks_source(status):
        return Opening(nobody, may_last=True, needs_sender=True, request=request)
    if status.connected and (status.voters or not lacks_source(status)):
        return Opening(_getting(facts), may_last=is_stuck)
    if facts.connection_error:
        if not facts.has_silent_peer:
            request = ""
        return Opening(facts.connection_error, may_last=True, request=request, links_to_check=True)
    if facts.introducer != "joined":
        return Opening(_("Connecting…"))
    if "connecting" in facts.peers:
        return Opening(_("Connecting to another device…"), request=request if is_stuck else "")
    if not is_stuck:
        return Opening(_("Looking for the {noun}…", noun=noun))
    message = nobody
    if facts.is_kept:
        message = _("The server does not have this {noun}.", noun=noun)
        request = _(
            "Ask the sender to open it, and to press “Restore it” if their page offers that."
        )
    if others := facts.peers.count("connected"):
        message += " " + ngettext("One more device waits.", "{n} more devices wait.", others)
    return Opening(message, may_last=True, needs_sender=True, request=request)


def _getting(facts: Facts) -> str:
    if any(map(is_keeper, facts.status.connected)):
        return _("Getting the {noun} from the server…", noun=facts.noun)
    return _("Getting the {noun} from another device…", noun=facts.noun)


def lacks_source(status: Status) -> bool:
    """Whether a newcomer cannot get its own copy until another device returns.

    A keeper is no help if the creator left while storing the copy or handing over the vote.
    """
    if not status.voters:
        return set(status.peers.in_cluster) <= set(status.peers.incomplete_keepers)
    voters = {*status.voters, *status.configuration.outgoing}
    if status.leader in status.connected or all(map(is_keeper, voters)):
        return False
    connected_members = voters.union(status.learners).intersection(status.connected)
    return all(map(is_keeper, connected_members))
