"""Describes the user's actions on the cluster."""

from collections.abc import Callable, Mapping
from typing import Final

from visualization.simulation.actions import Action
from visualization.simulation.world import MEMBERS, Event, MemberStep
from visualization.story.words import Happening, name, names
from wraft.core import Role

_TEXTS: Final = {
    "stop": "{0} stops. Its storage keeps its term, its vote and its log.",
    "start": "{0} restarts as a follower, from its stored state.",
    "cut": "{0} is cut off: no message reaches it or leaves it.",
    "join": "{0} is connected again.",
    "slow": "{0}'s messages now take five times as long.",
    "fast": "{0}'s messages are back to normal speed.",
    "heal": "All members are connected again.",
    "lose": "A message gets lost.",
}


def describe(event: Event, action: Action) -> Happening:
    """Describe an action."""
    special = _SPECIAL.get(action.kind)
    if special is not None:
        return special(event, action)
    return Happening(_TEXTS[action.kind].format(name(action.target)), "")


def _on_timeout(event: Event, _: Action) -> Happening:
    text = f"The election timeout of {name(event.member)} expires now. "
    if isinstance(event, MemberStep) and event.after.role is Role.FOLLOWER:
        text += "It is not a voter, so it starts no election."
    else:
        text += "It asks the others whether they would vote for it."
    return Happening(text, "wraft.core._consensus.election:on_election_timeout")


def _on_split(_: Event, action: Action) -> Happening:
    one = {member for member in MEMBERS if member in action.target}
    other = set(MEMBERS) - one
    text = f"The network is cut in two: {names(one)} on one side, {names(other)} on the other."
    return Happening(text, "")


def _on_write(event: Event, _: Action) -> Happening:
    assert isinstance(event, MemberStep)  # noqa: S101  (only a running member takes values)
    me = name(event.member)
    after = event.after
    if after.role is Role.LEADER:
        last = after.log[-1]
        text = f"The leader {me} adds {last.data.decode()} as entry {last.index} of its log, and "
        return Happening(
            f"{text}sends it to the others.", "wraft.core._consensus.leader:on_proposals"
        )
    source = "wraft.core._consensus.follower:forward_proposals"
    if after.leader is None:
        return Happening(f"{me} knows of no leader, so it cannot accept a new value.", source)
    return Happening(f"{me} passes the new value on to its leader {name(after.leader)}.", source)


def _on_members(event: Event, action: Action) -> Happening:
    text = f"{name(event.member)} is asked to make {names(action.target)} the voters."
    return Happening(text, "wraft.core._consensus.membership.changes:on_change")


_SPECIAL: Final[Mapping[str, Callable[[Event, Action], Happening]]] = {
    "timeout": _on_timeout,
    "split": _on_split,
    "write": _on_write,
    "members": _on_members,
}
