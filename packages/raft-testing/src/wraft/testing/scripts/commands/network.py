"""Commands that deliver, lose and duplicate messages, and change the links."""

from typing import Final

from wraft.core.consensus.effects import Received
from wraft.testing.scripts.commands.parsing import (
    Arguments,
    Command,
    Lines,
    describe_message,
    parse_link,
    require_no_arguments,
)
from wraft.testing.scripts.context import ScriptContext


def deliver(script: ScriptContext, arguments: Arguments) -> Lines:
    """``deliver a->b``, ``deliver a->b 1``: deliver the messages on a link, or the oldest ones."""
    cluster = script.cluster
    link = parse_link(arguments[0])
    before = len(cluster.delivered)
    cluster.deliver(*link, int(arguments[1]) if len(arguments) > 1 else None)
    return [describe_message(*each) for each in cluster.delivered[before:]] or ("nothing",)


def duplicate(script: ScriptContext, arguments: Arguments) -> Lines:
    """``duplicate a->b AppendEntries``: deliver the last message of this type again."""
    link, kind = parse_link(arguments[0]), arguments[1]
    for sender, receiver, message in reversed(script.cluster.delivered):
        if (sender, receiver) == link and type(message).__name__ == kind:
            script.cluster.step(receiver, Received(sender, message))
            return (describe_message(sender, receiver, message),)
    raise ValueError(f"no {kind} was delivered there")


def settle(script: ScriptContext, arguments: Arguments) -> Lines:
    """``settle``: deliver all messages, and those that follow from them. No time passes."""
    require_no_arguments(arguments)
    script.cluster.settle()
    return ()


def drop(script: ScriptContext, arguments: Arguments) -> Lines:
    """``drop a->b``: lose the messages on a link."""
    link = parse_link(arguments[0])
    lost = script.cluster.undelivered(*link)
    script.cluster.drop(*link)
    return [f"lost {describe_message(*link, each)}" for each in lost] or ("nothing",)


def cut(script: ScriptContext, arguments: Arguments) -> Lines:
    """``cut a b``, ``cut a->b``: lose all messages from now on, in both directions or in one."""
    if len(arguments) == 1:
        script.cluster.cut(*parse_link(arguments[0]), both=False)
    else:
        script.cluster.cut(*arguments)
    return ()


def isolate(script: ScriptContext, arguments: Arguments) -> Lines:
    """``isolate a``: cut all links of these members."""
    for member in arguments:
        script.cluster.isolate(member)
    return ()


def heal(script: ScriptContext, arguments: Arguments) -> Lines:
    """``heal``: restore all links."""
    require_no_arguments(arguments)
    script.cluster.heal()
    return ()


def connect(script: ScriptContext, arguments: Arguments) -> Lines:
    """``connect``: let every transport report its peers."""
    require_no_arguments(arguments)
    script.cluster.connect()
    return ()


COMMANDS: Final[tuple[Command, ...]] = (
    deliver,
    duplicate,
    settle,
    drop,
    cut,
    isolate,
    heal,
    connect,
)
