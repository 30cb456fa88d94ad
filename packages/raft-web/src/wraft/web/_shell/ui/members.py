"""Lists the members, and lets the user remove a disconnected one.

The leader replaces absent voters automatically, so the page does not offer that.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from wraft.core import errors, is_keeper
from wraft.web import html as h
from wraft.web._i18n import _, ngettext, pgettext
from wraft.web._shell.model.lost_majority import members_of
from wraft.web._shell.ui.messages import (
    Message,
    Question,
    button,
    nothing_changed,
)

if TYPE_CHECKING:
    from wraft.core import Admin, Status


def member_list(
    status: Status,
    with_names: Callable[[str], str],
    in_flight: str | None,
    ask: Callable[[str], None],
) -> h.Child:
    """Return all members of the configuration and all connected non-members, with their buttons."""

    def offer(member: str) -> h.Element:
        busy = member == in_flight  # It is not disabled, because it would lose the focus.
        label = _("Removing…") if busy else _("Remove")
        more = {"title": _("Remove {member}", member=member), "aria_disabled": busy}
        return button(label, "remove", partial(ask, member), "plain", **more)

    removable = removable_members(status)
    rows = []
    for member in dict.fromkeys((*members_of(status), status.node_id, *status.connected)):
        name = with_names(member)
        title = title_of(status, member) if name == member else name[:1].upper() + name[1:]
        text = f"{title} ({member})" if title else member
        buttons = member in removable and h.span(offer(member), class_="actions")
        rows.append(h.li(h.span(text, h.small(_facts(status, member))), buttons, key=member))
    heading = h.h2(_("Members:"), " ", h.span(_members_text(status), data_testid="members"))
    return heading, h.ul(rows, class_="rows", data_testid="member-list")


def _facts(status: Status, member: str) -> str:
    is_here = member == status.node_id or member in status.connected
    facts = [_role(status, member), _("connected") if is_here else _("not connected")]
    if member in status.recovery.recovering_members:
        facts.append(_("recovers lost data"))
    if (peer := status.peers.progress.get(member)) is not None:
        # Translators: For developers. The first two numbers are positions in the log.
        progress = _(
            "has {last}, next {next}, {count} in flight",
            last=peer.match_index,
            next=peer.next_index,
            count=peer.in_flight,
        )
        facts.append(progress)
    return ", ".join(facts)


def _members_text(status: Status) -> str:
    """How many members there are: "3 voters, 1 learner"."""
    parts = [ngettext("{n} voter", "{n} voters", len(status.voters))]
    if status.configuration.outgoing:
        parts.append(pgettext("the set of voters", "changing"))
    if status.learners:
        parts.append(ngettext("{n} learner", "{n} learners", len(status.learners)))
    return ", ".join(parts)


def title_of(status: Status, node_id: str) -> str:
    """What to call a member that is not another person's device; "" for all others."""
    if is_keeper(node_id):
        return _("The server")
    return _("This device") if node_id == status.node_id else ""


def _role(status: Status, node_id: str) -> str:
    if node_id == status.leader:
        return _("leader")
    if node_id in status.voters:
        return _("voter")
    if node_id in status.configuration.outgoing:
        return pgettext("a member", "leaving")
    if node_id in status.peers.other_clusters:
        return _("has the other version")
    return _("learner") if node_id in status.learners else _("not a member yet")


def removable_members(status: Status) -> set[str]:
    """Return the disconnected members that the user can remove.

    There are none without a leader to remove them, or while the voters are changing.
    If keepers are the voters, an absent device does no harm.
    """
    if (
        status.leader is None
        or status.error is not None
        or status.configuration.outgoing
        or status.keepers
    ):
        return set()
    members = set(status.voters) if len(status.voters) > 1 else set()
    if status.node_id in status.voters:  # Learners need not be connected to each other.
        members.update(status.learners)
    return members - {status.node_id, *status.connected}


def removal_question(member: str) -> Question:
    lines = (_("It keeps a read-only copy, and can join again as a new device."),)
    return Question(
        _("Remove {member}?", member=member),
        lines,
        _("Remove"),
        _("Change nothing"),
        is_destructive=True,
    )


async def remove_member(admin: Admin, member: str) -> Message:
    """Remove a member, and return what to tell the user."""
    try:
        await admin.change_members(remove=(member,))
        return Message(_("{member} was removed.", member=member), "note")
    except errors.OutcomeUnknown:
        return Message(
            _(
                "No answer came in time, so this may be done or not. Look at the members "
                "before you try again."
            )
        )
    except errors.NoLeader:
        return Message(_("Nothing was changed: too few devices are here. Try again in a moment."))
    except errors.RaftError as error:
        return Message(nothing_changed(error))
