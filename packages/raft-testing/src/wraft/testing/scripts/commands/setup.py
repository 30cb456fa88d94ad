"""Commands that describe the cluster at its start. They must come before all others."""

from typing import Final

from wraft.core.config import Config
from wraft.testing.scripts.commands.parsing import Arguments, Command, Lines
from wraft.testing.scripts.context import ScriptContext


def members(script: ScriptContext, arguments: Arguments) -> Lines:
    """``members a b c``: all members; voters, unless the next commands say otherwise."""
    script.require_setup()
    script.members = list(arguments)
    return ()


def voters(script: ScriptContext, arguments: Arguments) -> Lines:
    """``voters a b``: the voters of the first configuration, which is entry 1."""
    script.require_setup()
    script.voters = list(arguments)
    return ()


def learners(script: ScriptContext, arguments: Arguments) -> Lines:
    """``learners c``: the learners of the first configuration."""
    script.require_setup()
    script.learners = list(arguments)
    return ()


def log(script: ScriptContext, arguments: Arguments) -> Lines:
    """``log a 1 1 2``: the terms of the entries in a member's log."""
    script.require_setup()
    script.logs[arguments[0]] = [int(term) for term in arguments[1:]]
    return ()


def term(script: ScriptContext, arguments: Arguments) -> Lines:
    """``term 4 a b``: the term of these members, if it is not that of their last entry."""
    script.require_setup()
    script.terms.update(dict.fromkeys(arguments[1:], int(arguments[0])))
    return ()


def config(script: ScriptContext, arguments: Arguments) -> Lines:
    """``config target_size 5``: a setting of ``Config``."""
    script.require_setup()
    name, value = arguments
    if name not in Config.__struct_fields__:
        raise ValueError(f"there is no setting {name!r}")
    script.config[name] = value
    return ()


COMMANDS: Final[tuple[Command, ...]] = (members, voters, learners, log, term, config)
