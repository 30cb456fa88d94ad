"""Commands about storages, crashes, and what a member loses in them."""

from typing import Final

from wraft.core.consensus.effects import CloneDetected
from wraft.testing.scripts.commands.parsing import Arguments, Command, Lines
from wraft.testing.scripts.context import ScriptContext


def slow(script: ScriptContext, arguments: Arguments) -> Lines:
    """``slow a``: from now on its writes become durable only by ``persist``."""
    for member in arguments:
        script.cluster.slow(member)
    return ()


def persist(script: ScriptContext, arguments: Arguments) -> Lines:
    """``persist a``, ``persist a 1``: make all its writes durable, or the oldest ones."""
    script.cluster.persist(arguments[0], int(arguments[1]) if len(arguments) > 1 else None)
    return ()


def snapshot(script: ScriptContext, arguments: Arguments) -> Lines:
    """``snapshot a``: let it take a snapshot, and compact its log."""
    for member in arguments:
        script.cluster.take_snapshot(member)
    return ()


def crash(script: ScriptContext, arguments: Arguments) -> Lines:
    """``crash a b``: stop them. They lose writes that are not durable, and undelivered messages."""
    script.cluster.crash(*arguments)
    script.drop_requests(arguments)
    return ()


def restart(script: ScriptContext, arguments: Arguments) -> Lines:
    """``restart a b``: start them from their journals. Their storage is fast again."""
    script.cluster.start(*arguments)
    return ()


def lose_records(script: ScriptContext, arguments: Arguments) -> Lines:
    """``lose_records a 2``: the crash of a stopped member has lost its newest two records."""
    member, *count = arguments
    script.cluster.stopped_journal(member).lose_records(*map(int, count or ("0",)))
    return ()


def rewind(script: ScriptContext, arguments: Arguments) -> Lines:
    """``rewind a 2``: replace its journal by a clone that is two records older."""
    member, count = arguments
    script.cluster.stopped_journal(member).rewind(int(count))
    return ()


def detect_clone(script: ScriptContext, arguments: Arguments) -> Lines:
    """``detect_clone a``: its transport has found out that its journal is a clone."""
    for member in arguments:
        script.cluster.step(member, CloneDetected())
    return ()


def recover(script: ScriptContext, arguments: Arguments) -> Lines:
    """``recover c``: make a stopped member the only voter of a new generation."""
    (survivor,) = arguments
    recovery = script.cluster.stopped_journal(survivor).recover()
    removed = " ".join(recovery.gone)
    return (f"{survivor} starts generation {recovery.generation}, removed {removed}",)


COMMANDS: Final[tuple[Command, ...]] = (
    slow,
    persist,
    snapshot,
    crash,
    restart,
    lose_records,
    rewind,
    detect_clone,
    recover,
)
