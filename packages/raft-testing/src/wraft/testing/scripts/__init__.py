"""Test scenarios as text: each command is followed by the changes that it caused.

    # A crashed member does not block a write.
    members a b c
    campaign a
      a leader, term 2, vote a, leader a, log 1 2, commit 0
      ...
    crash c
      c is stopped
    propose a x=1
      write 1 at a

Indented lines are results, and lines with ``#`` are comments. ``run`` returns a script with its
results. ``check`` compares them with a file, or writes them to it.

Time passes and messages are delivered only when a command says so; see ``COMMANDS``. This package
may import the simulator's ``offline_storage`` and all of ``wraft.core`` except ``node`` and
``driver``.
"""

from wraft.testing.scripts._commands import COMMANDS, ScriptFailed, check, run

__all__ = ["COMMANDS", "ScriptFailed", "check", "run"]
