"""Commands that let time pass."""

from typing import Final

from wraft.testing.scripts.commands.parsing import Arguments, Command, Lines, parse_seconds
from wraft.testing.scripts.context import ScriptContext


def wait(script: ScriptContext, arguments: Arguments) -> Lines:
    """``wait 100ms``: let time pass. Timers fire, and messages are delivered at once."""
    (time,) = arguments
    script.cluster.wait(parse_seconds(time))
    return ()


def sleep(script: ScriptContext, arguments: Arguments) -> Lines:
    """``sleep 100ms``: let time pass without timers; see ``tick``."""
    (time,) = arguments
    script.cluster.now += parse_seconds(time)
    return ()


def tick(script: ScriptContext, arguments: Arguments) -> Lines:
    """``tick a b``: let these members see the time, and do what is due."""
    for member in arguments:
        script.cluster.step(member)
    return ()


COMMANDS: Final[tuple[Command, ...]] = (wait, sleep, tick)
