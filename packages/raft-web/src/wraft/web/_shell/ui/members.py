"""Lists the members, and lets the user replace or remove a disconnected one.

`wraft.core.Admin.change_members` does the work.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from itertools import cycle
from typing import TYPE_CHECKING, Literal, NamedTuple

from wraft.core import errors, is_keeper
from wraft.web import html as h
from wraft.web._shell.ui.messages import Message, Question, button, error_text

if TYPE_CHECKING:
    from wraft.core import Admin, Status


class MemberAction(NamedTuple):
    """What the user can do about a member."""

    kind: Literal["replace", "remove"]
    member: str
    by: str = ""  # the replacement

    @property
    def label(self) -> str:
        """The button's text."""
        return f"Replace with {self.by}" if self.kind == "replace" else "Remove"

    @property
    def busy_label(self) -> str:
        """The button's text while the change is in progress."""
        return f"Replacing with {self.by}…" if self.kind == "replace" else "Removing…"

    @property
    def description(self) -> str:
        """The button's accessible label."""
        if self.kind == "replace":
            return f"Replace {self.member} with {self.by}"
        return f"Remove {self.member}"


def member_list(
    status: Status,
    with_names: Callable[[str], str],
    in_flight: MemberAction | None,
    ask: Callable[[MemberAction], None],
) -> h.Child:
    """Return all members of the configuration and all connected non-members, with their buttons."""

    def offer(action: MemberAction) -> h.Element:
        busy = action == in_flight  # It is not disabled, because it would lose the focus.
        label = action.busy_label if busy else action.label
        more = {"title": action.description, "aria_disabled": busy, "key": action.kind}
        return button(label, action.kind, partial(ask, action), "plain", **more)

    actions, rows = member_actions(status), []
    known = (
        *status.voters,
        *status.configuration.outgoing,
        *status.learners,
        status.node_id,
        *status.connected,
    )
    for member in dict.fromkeys(known):
        name = with_names(member)
        title = title_of(status, member) if name == member else name
        text = f"{title[0].upper()}{title[1:]} ({member})" if title else member
        buttons = member in actions and h.span(map(offer, actions[member]), class_="actions")
        rows.append(h.li(h.span(text, h.small(_facts(status, member))), buttons, key=member))
    heading = h.h2("Members: ", h.span(_members_text(status), data_testid="members"))
    return heading, h.ul(rows, class_="rows", data_testid="member-list")


def _facts(status: Status, member: str) -> str:
    is_here = member == status.node_id or member in status.connected
    facts = [_role(status, member), "connected" if is_here else "not connected"]
    if member in status.recovery.recovering_members:
        facts.append("recovers lost data")
    if (peer := status.peers.progress.get(member)) is not None:
        facts.append(f"has {peer.match_index}, next {peer.next_index}, {peer.in_flight} in flight")
    return ", ".join(facts)


def _members_text(status: Status) -> str:
    """How many members there are: "3 voters, 1 learner"."""
    parts = [_count(len(status.voters), "voter")]
    if status.configuration.outgoing:
        parts.append("changing")
    if status.learners:
        parts.append(_count(len(status.learners), "learner"))
    return ", ".join(parts)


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
    if node_id in status.configuration.outgoing:
        return "leaving"
    if node_id in status.peers.other_clusters:
        return "has the other version"
    return "learner" if node_id in status.learners else "not a member yet"


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"


def member_actions(status: Status) -> dict[str, tuple[MemberAction, ...]]:
    """The possible actions, by member.

    There are none without a leader to carry them out, or while the voters are changing.
    If keepers are the voters, an absent device does no harm.
    """
    if (
        status.leader is None
        or status.error is not None
        or status.configuration.outgoing
        or status.keepers
    ):
        return {}
    found: dict[str, tuple[MemberAction, ...]] = {}
    replacements = _replacements(status)
    next_replacement = cycle(replacements)
    for member in _disconnected(status, status.voters):
        remove = [MemberAction("remove", member)] if len(status.voters) > 1 else []
        replace = [MemberAction("replace", member, next(next_replacement))] if replacements else []
        found[member] = (*replace, *remove)
    if status.node_id in status.voters:  # Learners need not be connected to each other.
        for member in _disconnected(status, status.learners):
            found[member] = (MemberAction("remove", member),)
    return found


def _disconnected(status: Status, members: tuple[str, ...]) -> list[str]:
    return [one for one in members if one not in {status.node_id, *status.connected}]


def _replacements(status: Status) -> list[str]:
    """Connected nodes without a vote. Learners come first: they have the log already."""
    present = [peer for peer in status.connected if peer not in status.peers.other_clusters]
    present = [peer for peer in present if not is_keeper(peer)]
    if status.node_id in status.learners:
        present.insert(0, status.node_id)
    learners = [one for one in present if one in status.learners]
    others = [
        one
        for one in present
        if one not in {*status.voters, *status.configuration.tombstones, *learners}
    ]
    return [*learners, *others]


def member_question(action: MemberAction, status: Status) -> Question:
    """Return the dialog that explains the action."""
    forever = (
        f"{action.member} is removed permanently. If it comes back, it shows a notice and keeps a "
        "read-only copy. It can join again as a new device."
    )
    if action.kind == "replace":
        return Question(
            f"Replace {action.member} with {action.by}?",
            (
                f"{action.by} gets a full copy first, and then takes the place of {action.member}.",
                "Nothing is lost.",
                forever,
                f"If {action.member} will be back soon, you need not do this.",
            ),
            confirm=f"Replace with {action.by}",
            cancel="Change nothing",
        )
    return Question(
        f"Remove {action.member}?",
        (_fault_tolerance_after(action, status), forever),
        confirm="Remove",
        cancel="Change nothing",
    )


def _fault_tolerance_after(action: MemberAction, status: Status) -> str:
    if action.member not in status.voters:
        return f"{action.member} only reads along, so the data stays as safe as before."
    left = len(status.voters) - 1
    if left == 1:
        return "One device is left that decides about changes. If it leaves, changes wait."
    tolerated = (left - 1) // 2
    leaves = (
        f"Any {tolerated} of them may leave" if tolerated else "If one of them leaves, they wait"
    )
    return f"{left} devices are left that decide about changes. {leaves}."


async def change_member(admin: Admin, action: MemberAction) -> Message:
    """Carry out `action`, and return what to tell the user."""
    try:
        if action.kind == "replace":
            await admin.change_members(replace={action.member: action.by})
            return Message(f"{action.by} has replaced {action.member}.", "note")
        await admin.change_members(remove=(action.member,))
        return Message(f"{action.member} was removed.", "note")
    except errors.OutcomeUnknown:
        return Message(
            "No answer came in time, so this may be done or not. Look at the members before you "
            "try again."
        )
    except errors.NoLeader:
        return Message("Nothing was changed: too few devices are here. Try again in a moment.")
    except errors.RaftError as error:
        return Message(f"Nothing was changed: {error_text(error)}.")
