"""The commands of scripts, one function each.

The docstring of a command starts with an example. A command returns the lines to write below it.
"""

from typing import Final

from wraft.testing.scripts.commands import crashes, inspection, network, requests, setup, time
from wraft.testing.scripts.commands.parsing import Command

COMMANDS: Final[dict[str, Command]] = {
    command.__name__: command
    for module in (setup, requests, network, time, crashes, inspection)
    for command in module.COMMANDS
}
"""All commands by name."""
