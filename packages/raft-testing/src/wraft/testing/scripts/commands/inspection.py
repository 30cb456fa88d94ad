"""Commands that show the cluster and change nothing."""

from math import inf
from typing import Final

from wraft.core.types import NodeId, Role
from wraft.testing.scripts import notation
from wraft.testing.scripts.commands.parsing import (
    Arguments,
    Command,
    Lines,
    describe_message,
    require_no_arguments,
)
from wraft.testing.scripts.context import ScriptContext


def state(script: ScriptContext, arguments: Arguments) -> Lines:
    """``state``, ``state a b``: the consensus state of all members, or of these."""
    return [f"{member} {script.describe(member)[0]}" for member in arguments or script.members]


def configuration(script: ScriptContext, arguments: Arguments) -> Lines:
    """``configuration``, ``configuration a``: the configuration that each member uses."""
    return [
        f"{member} {script.describe(member)[1]}" for member in arguments or script.cluster.running
    ]


def entries(script: ScriptContext, arguments: Arguments) -> Lines:
    """``entries a``: the entries in its log."""
    (member,) = arguments
    log = script.cluster.raft(member).log
    return [notation.entry(each) for each in log.slice(log.first_index, log.last_index + 1)]


def links(script: ScriptContext, arguments: Arguments) -> Lines:
    """``links``: the messages that are not delivered."""
    require_no_arguments(arguments)
    return [
        describe_message(one, other, message)
        for one in script.members
        for other in script.members
        for message in script.cluster.undelivered(one, other)
    ] or ("nothing",)


def applied(script: ScriptContext, arguments: Arguments) -> Lines:
    """``applied``, ``applied a``: the commands that each has applied since its last start."""
    cluster = script.cluster
    return [
        f"{member} {' '.join(map(notation.command, cluster.applied(member))) or 'nothing'}"
        for member in arguments or cluster.running
    ]


def progress(script: ScriptContext, arguments: Arguments) -> Lines:
    """``progress a``: what a leader knows about its peers."""
    (member,) = arguments
    peers = script.cluster.raft(member).progress
    return [f"{peer} {notation.progress(peers[peer])}" for peer in sorted(peers)] or ("nothing",)


def timers(script: ScriptContext, arguments: Arguments) -> Lines:
    """``timers``, ``timers a``: when each sends the next heartbeat or campaigns."""
    return [f"{member} {_timer(script, member)}" for member in arguments or script.cluster.running]


def _timer(script: ScriptContext, member: NodeId) -> str:
    raft = script.cluster.raft(member)
    leads = raft.role is Role.LEADER
    deadline = raft.heartbeat_deadline if leads else raft.election_deadline
    left = "never" if deadline == inf else f"in {(deadline - script.cluster.now) * 1000:.0f}ms"
    return f"{'heartbeat' if leads else 'campaigns'} {left}"


COMMANDS: Final[tuple[Command, ...]] = (
    state,
    configuration,
    entries,
    links,
    applied,
    progress,
    timers,
)
