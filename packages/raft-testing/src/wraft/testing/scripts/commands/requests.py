"""Commands that ask a member for something: elections, proposals, reads, changes and transfers."""

import re
from typing import Any, Final, get_args

import msgspec

from wraft.core.consensus.effects import Received
from wraft.core.wire.entries import COMMAND, Entry
from wraft.core.wire.messages import Message
from wraft.testing.scripts.commands.parsing import Arguments, Command, Lines, parse_link
from wraft.testing.scripts.context import ScriptContext

_MESSAGES: Final[dict[str, Any]] = {kind.__name__: kind for kind in get_args(Message)}


def campaign(script: ScriptContext, arguments: Arguments) -> Lines:
    """``campaign a``: its election time-out ends first. Only votes are delivered."""
    (member,) = arguments
    return () if script.cluster.campaign(member) else (f"{member} is not elected",)


def propose(script: ScriptContext, arguments: Arguments) -> Lines:
    """``propose a x=1``: propose a command at any member."""
    member, *words = arguments
    request = script.cluster.propose(member, " ".join(words).encode())
    return (script.add_request(member, request, "write"),)


def read(script: ScriptContext, arguments: Arguments) -> Lines:
    """``read a``: request a linearizable read at any member."""
    (member,) = arguments
    return (script.add_request(member, script.cluster.read(member), "read"),)


def change(script: ScriptContext, arguments: Arguments) -> Lines:
    """``change a voters a b c learners d expecting 3``: change the members; others are removed."""
    found = re.fullmatch(
        r"(\w+) voters((?: (?!learners|expecting)\w+)*)"
        r"(?: learners((?: (?!expecting)\w+)+))?(?: expecting (\d+))?",
        " ".join(arguments),
    )
    if found is None:
        raise ValueError("write: change a voters a b c learners d expecting 3")
    member, voters, learners, expected = found.groups(default="")
    name = script.cluster.change(
        member, voters.split(), learners.split(), expected_index=int(expected or 0)
    )
    return (script.add_request(member, name, "change"),)


def transfer(script: ScriptContext, arguments: Arguments) -> Lines:
    """``transfer a b``: ask "a" for a leadership transfer to "b", or to any voter."""
    member, *to = arguments
    name = script.cluster.transfer(member, *to)
    return (script.add_request(member, name, "transfer"),)


def inject(script: ScriptContext, arguments: Arguments) -> Lines:
    """``inject x->a VoteReply term=9 granted=true pre=false``: deliver a message of your own."""
    sender, receiver = parse_link(arguments[0])
    kind = _MESSAGES.get(arguments[1])
    if kind is None:
        raise ValueError(f"there is no message {arguments[1]!r}, but {', '.join(_MESSAGES)}")
    given: dict[str, Any] = dict(pair.split("=", 1) for pair in arguments[2:])
    if "entries" in given:
        given["entries"] = [_parse_entry(each) for each in given["entries"].split(",") if each]
    fields = {field.name: field for field in msgspec.structs.fields(kind)}
    required = {name for name, field in fields.items() if field.required}
    if not required <= given.keys() <= fields.keys():
        raise ValueError(f"{arguments[1]} needs {', '.join(fields)}")
    values = {
        name: msgspec.convert(value, fields[name].type, strict=False)
        for name, value in given.items()
    }
    script.cluster.step(receiver, Received(sender, kind(**values)))
    return ()


def _parse_entry(text: str) -> Entry:
    """Parse ``4/2``: a command at index 4 of term 2."""
    index, _, term = text.partition("/")
    return Entry(int(index), int(term), COMMAND, f"{index} of {term}".encode())


COMMANDS: Final[tuple[Command, ...]] = (campaign, propose, read, change, transfer, inject)
