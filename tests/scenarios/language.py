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

Indented lines are results, and lines with `#` are comments. `run` returns a script with its
results. `check` compares them with a file, or writes them to it.

Time passes and messages are delivered only when a command says so; see `COMMANDS`.

Each command's docstring starts with an example. A command returns the lines to write below it.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from difflib import unified_diff
from inspect import getdoc
from math import inf
from pathlib import Path
from typing import Any, Final, TypeAlias, get_args

import msgspec

from tests.scenarios import notation
from tests.scenarios.cluster import ScriptedCluster
from visualization.simulation import notation as wire
from wraft.core import Config, NodeId
from wraft.core._consensus.effects import Received
from wraft.core._types import COMMAND, Entry, RequestId, Term
from wraft.core._wire.messages import Message
from wraft.core.errors import RaftError


class ScriptContext:
    """The state shared by a script's commands. The cluster is created on first use."""

    def __init__(self) -> None:
        self.members: list[NodeId] = []
        self.voters: list[NodeId] | None = None
        self.learners: list[NodeId] = []
        self.logs: dict[NodeId, list[Term]] = {}
        self.terms: dict[NodeId, Term] = {}
        self.config: dict[str, str] = {}
        self._cluster: ScriptedCluster | None = None
        self._written: dict[NodeId, tuple[str, str]] = {}
        """Each member's state and configuration, as last printed."""
        self._count = 0
        self._open: dict[tuple[NodeId, RequestId | str], str] = {}
        """The names of the requests that have no result yet."""

    @property
    def cluster(self) -> ScriptedCluster:
        """The cluster.

        :raises ValueError: there are no members, or a setting is invalid
        """
        if self._cluster is None:
            if not self.members:
                raise ValueError("name the members first: members a b c")
            voters = self.voters
            if voters is None:
                voters = [name for name in self.members if name not in self.learners]
            self._cluster = ScriptedCluster(
                self.members,
                voters=voters,
                learners=self.learners,
                logs=self.logs,
                terms=self.terms,
                config=msgspec.convert(self.config, Config, strict=False),
            )
            self._written = {member: self.describe(member) for member in self.members}
        return self._cluster

    def require_setup(self) -> None:
        """Raise `ValueError` if the cluster has already been created."""
        if self._cluster is not None:
            raise ValueError("this command must come before all others")

    def add_request(self, member: NodeId, request: RequestId | str, kind: str) -> str:
        """Name a request. Its result appears under that name as soon as there is one."""
        self._count += 1
        self._open[member, request] = f"{kind} {self._count}"
        return f"{kind} {self._count} at {member}"

    def drop_requests(self, members: Iterable[NodeId]) -> None:
        """Forget the requests at crashed members, which will never get a result."""
        for member, request in list(self._open):
            if member in members:
                del self._open[member, request]

    def describe(self, member: NodeId) -> tuple[str, str]:
        """Return a member's state and configuration as text."""
        if not self.cluster.is_running(member):
            return "is stopped", ""
        raft = self.cluster.raft(member)
        return notation.member(raft), wire.configuration(raft.configuration)

    def changes(self) -> Iterator[str]:
        """Describe the members that have changed since the last command, and the new results."""
        if self._cluster is None:
            return
        for member, (state, configuration) in self._written.items():
            now = self.describe(member)
            if now[0] != state:
                yield f"{member} {now[0]}"
            if now[1] != configuration and now[1] and configuration:
                yield f"{member} uses {now[1]}"
            self._written[member] = now
        for (member, request), name in list(self._open.items()):
            result = self._result(self._cluster, member, request)
            if result is not None:
                del self._open[member, request]
                yield f"{name}: {result}"

    @staticmethod
    def _result(cluster: ScriptedCluster, member: NodeId, request: RequestId | str) -> str | None:
        if isinstance(request, str):
            reply = cluster.reply(member, request)
            return None if reply is None else notation.reply(reply)
        answer = cluster.answer(member, request)
        if answer is not None:
            return wire.answer(answer)
        seen = cluster.seen(member, request)
        return None if seen is None else notation.seen(seen)


# --- commands -------------------------------------------------------------------------------------

Arguments: TypeAlias = Sequence[str]
"""The words after the name of a command."""

Lines: TypeAlias = Iterable[str]
"""The result of a command."""


Command: TypeAlias = Callable[[ScriptContext, Arguments], Lines]
"""Raises `ValueError` for invalid arguments, and `LookupError` for a member that does not exist
or is stopped."""


def _require_no_arguments(arguments: Arguments) -> None:
    if arguments:
        raise ValueError(f"this command has no arguments: {' '.join(arguments)}")


def _parse_link(text: str) -> tuple[NodeId, NodeId]:
    """Parse `a->b`."""
    sender, arrow, receiver = text.partition("->")
    if not arrow:
        raise ValueError(f"{text!r} is not a link such as a->b")
    return sender, receiver


def _parse_seconds(text: str) -> float:
    """Parse `100ms` or `2s`."""
    found = re.fullmatch(r"([\d.]+)(ms|s)", text)
    if found is None:
        raise ValueError(f"{text!r} is not a time such as 100ms or 2s")
    return float(found[1]) / (1000 if found[2] == "ms" else 1)


def _describe_message(sender: NodeId, receiver: NodeId, message: Message) -> str:
    return f"{sender}->{receiver} {wire.message(message)}"


# Commands that set up the cluster. They must come before all others.


def members(script: ScriptContext, arguments: Arguments) -> Lines:
    """`members a b c`: name all members. They are voters unless later commands say otherwise."""
    script.require_setup()
    script.members = list(arguments)
    return ()


def voters(script: ScriptContext, arguments: Arguments) -> Lines:
    """`voters a b`: the voters of the first configuration, which is entry 1."""
    script.require_setup()
    script.voters = list(arguments)
    return ()


def learners(script: ScriptContext, arguments: Arguments) -> Lines:
    """`learners c`: the learners of the first configuration."""
    script.require_setup()
    script.learners = list(arguments)
    return ()


def log(script: ScriptContext, arguments: Arguments) -> Lines:
    """`log a 1 1 2`: the terms of the entries in a member's log."""
    script.require_setup()
    script.logs[arguments[0]] = [int(term) for term in arguments[1:]]
    return ()


def term(script: ScriptContext, arguments: Arguments) -> Lines:
    """`term 4 a b`: the term of these members, if it is not that of their last entry."""
    script.require_setup()
    script.terms.update(dict.fromkeys(arguments[1:], int(arguments[0])))
    return ()


def config(script: ScriptContext, arguments: Arguments) -> Lines:
    """`config target_size 5`: a setting of `Config`."""
    script.require_setup()
    name, value = arguments
    if name not in Config.__struct_fields__:
        raise ValueError(f"there is no setting {name!r}")
    script.config[name] = value
    return ()


# Commands that ask a member for something: elections, proposals, reads, changes and transfers.


_MESSAGES: Final[dict[str, Any]] = {kind.__name__: kind for kind in get_args(Message)}


def campaign(script: ScriptContext, arguments: Arguments) -> Lines:
    """`campaign a`: expire this member's election timeout first. Only votes are delivered."""
    (member,) = arguments
    return () if script.cluster.campaign(member) else (f"{member} is not elected",)


def propose(script: ScriptContext, arguments: Arguments) -> Lines:
    """`propose a x=1`: propose a command at any member."""
    member, *words = arguments
    request = script.cluster.propose(member, " ".join(words).encode())
    return (script.add_request(member, request, "write"),)


def read(script: ScriptContext, arguments: Arguments) -> Lines:
    """`read a`: request a linearizable read at any member."""
    (member,) = arguments
    return (script.add_request(member, script.cluster.read(member), "read"),)


def change(script: ScriptContext, arguments: Arguments) -> Lines:
    """`change a voters a b c expecting 3`: change the members; others are removed."""
    found = re.fullmatch(
        r"(\w+) voters((?: (?!expecting)\w+)*)(?: expecting (\d+))?", " ".join(arguments)
    )
    if found is None:
        raise ValueError("write: change a voters a b c expecting 3")
    member, voters, expected = found.groups(default="")
    name = script.cluster.change(member, voters.split(), expected_index=int(expected or 0))
    return (script.add_request(member, name, "change"),)


def transfer(script: ScriptContext, arguments: Arguments) -> Lines:
    """`transfer a b`: ask "a" for a leadership transfer to "b", or to any voter."""
    member, *to = arguments
    name = script.cluster.transfer(member, *to)
    return (script.add_request(member, name, "transfer"),)


def inject(script: ScriptContext, arguments: Arguments) -> Lines:
    """`inject x->a VoteReply term=9 granted=true pre=false`: deliver a message of your own."""
    sender, receiver = _parse_link(arguments[0])
    kind = _MESSAGES.get(arguments[1])
    if kind is None:
        raise ValueError(f"there is no message {arguments[1]!r}, but {', '.join(_MESSAGES)}")
    given: dict[str, Any] = dict(pair.split("=", 1) for pair in arguments[2:])
    if "entries" in given:
        given["entries"] = [_parse_entry(text) for text in given["entries"].split(",") if text]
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
    """Parse `4/2`: a command at index 4 of term 2."""
    index, _, term = text.partition("/")
    return Entry(int(index), int(term), COMMAND, f"{index} of {term}".encode())


# Commands that deliver, lose and duplicate messages, and change the links.


def deliver(script: ScriptContext, arguments: Arguments) -> Lines:
    """`deliver a->b`, `deliver a->b 1`: deliver the messages on a link, or the oldest ones."""
    cluster = script.cluster
    link = _parse_link(arguments[0])
    before = len(cluster.delivered)
    cluster.deliver(*link, int(arguments[1]) if len(arguments) > 1 else None)
    return [_describe_message(*delivery) for delivery in cluster.delivered[before:]] or ("nothing",)


def duplicate(script: ScriptContext, arguments: Arguments) -> Lines:
    """`duplicate a->b AppendEntries`: deliver the last message of this type again."""
    link, kind = _parse_link(arguments[0]), arguments[1]
    for sender, receiver, message in reversed(script.cluster.delivered):
        if (sender, receiver) == link and type(message).__name__ == kind:
            script.cluster.step(receiver, Received(sender, message))
            return (_describe_message(sender, receiver, message),)
    raise ValueError(f"no {kind} was delivered there")


def settle(script: ScriptContext, arguments: Arguments) -> Lines:
    """`settle`: deliver messages until none are left. No time passes."""
    _require_no_arguments(arguments)
    script.cluster.settle()
    return ()


def drop(script: ScriptContext, arguments: Arguments) -> Lines:
    """`drop a->b`: discard the messages on a link."""
    link = _parse_link(arguments[0])
    lost = script.cluster.undelivered(*link)
    script.cluster.drop(*link)
    return [f"lost {_describe_message(*link, message)}" for message in lost] or ("nothing",)


def cut(script: ScriptContext, arguments: Arguments) -> Lines:
    """`cut a b`, `cut a->b`: drop all future messages, in both directions or in one."""
    if len(arguments) == 1:
        script.cluster.cut(*_parse_link(arguments[0]), both=False)
    else:
        script.cluster.cut(*arguments)
    return ()


def isolate(script: ScriptContext, arguments: Arguments) -> Lines:
    """`isolate a`: cut all links of these members."""
    for member in arguments:
        script.cluster.isolate(member)
    return ()


def heal(script: ScriptContext, arguments: Arguments) -> Lines:
    """`heal`: restore all links."""
    _require_no_arguments(arguments)
    script.cluster.heal()
    return ()


def connect(script: ScriptContext, arguments: Arguments) -> Lines:
    """`connect`: let every transport report its peers."""
    _require_no_arguments(arguments)
    script.cluster.connect()
    return ()


# Commands that let time pass.


def wait(script: ScriptContext, arguments: Arguments) -> Lines:
    """`wait 100ms`: let time pass. Timers fire, and messages are delivered immediately."""
    (time,) = arguments
    script.cluster.wait(_parse_seconds(time))
    return ()


def sleep(script: ScriptContext, arguments: Arguments) -> Lines:
    """`sleep 100ms`: let time pass without timers; see `tick`."""
    (time,) = arguments
    script.cluster.now += _parse_seconds(time)
    return ()


def tick(script: ScriptContext, arguments: Arguments) -> Lines:
    """`tick a b`: let these members observe the time and run any timers that are due."""
    for member in arguments:
        script.cluster.step(member)
    return ()


# Commands for storage, crashes and data loss.


def slow(script: ScriptContext, arguments: Arguments) -> Lines:
    """`slow a`: from now on, this member's writes become durable only with `persist`."""
    for member in arguments:
        script.cluster.slow(member)
    return ()


def persist(script: ScriptContext, arguments: Arguments) -> Lines:
    """`persist a`, `persist a 1`: make all its writes durable, or the oldest ones."""
    script.cluster.persist(arguments[0], int(arguments[1]) if len(arguments) > 1 else None)
    return ()


def snapshot(script: ScriptContext, arguments: Arguments) -> Lines:
    """`snapshot a`: make this member take a snapshot and compact its log."""
    for member in arguments:
        script.cluster.take_snapshot(member)
    return ()


def crash(script: ScriptContext, arguments: Arguments) -> Lines:
    """`crash a b`: stop these members. Non-durable writes and undelivered messages are lost."""
    script.cluster.crash(*arguments)
    script.drop_requests(arguments)
    return ()


def restart(script: ScriptContext, arguments: Arguments) -> Lines:
    """`restart a b`: start these members from their journals. This also undoes `slow`."""
    script.cluster.start(*arguments)
    return ()


def lose_records(script: ScriptContext, arguments: Arguments) -> Lines:
    """`lose_records a 2`: make a stopped member lose its two newest records."""
    member, count = arguments
    script.cluster.stopped_journal(member).lose_records(int(count))
    return ()


def recover(script: ScriptContext, arguments: Arguments) -> Lines:
    """`recover c`: make a stopped member the only voter of a new generation."""
    (survivor,) = arguments
    recovery = script.cluster.recover(survivor)
    removed = " ".join(recovery.gone)
    return (f"{survivor} starts generation {recovery.generation}, removed {removed}",)


# Commands that show the cluster and change nothing.


def state(script: ScriptContext, arguments: Arguments) -> Lines:
    """`state`, `state a b`: the consensus state of all members, or of these."""
    return [f"{member} {script.describe(member)[0]}" for member in arguments or script.members]


def configuration(script: ScriptContext, arguments: Arguments) -> Lines:
    """`configuration`, `configuration a`: the configuration that each member uses."""
    return [
        f"{member} {script.describe(member)[1]}" for member in arguments or script.cluster.running
    ]


def entries(script: ScriptContext, arguments: Arguments) -> Lines:
    """`entries a`: the entries in its log."""
    (member,) = arguments
    log = script.cluster.raft(member).log
    return [wire.entry(entry) for entry in log.slice(log.first_index, log.last_index + 1)]


def links(script: ScriptContext, arguments: Arguments) -> Lines:
    """`links`: the undelivered messages."""
    _require_no_arguments(arguments)
    return [
        _describe_message(member, other, message)
        for member in script.members
        for other in script.members
        for message in script.cluster.undelivered(member, other)
    ] or ("nothing",)


def applied(script: ScriptContext, arguments: Arguments) -> Lines:
    """`applied`, `applied a`: the commands that each member has applied since it started."""
    cluster = script.cluster
    return [
        f"{member} {' '.join(map(wire.command, cluster.applied(member))) or 'nothing'}"
        for member in arguments or cluster.running
    ]


def progress(script: ScriptContext, arguments: Arguments) -> Lines:
    """`progress a`: what a leader knows about its peers."""
    (member,) = arguments
    leadership = script.cluster.raft(member).leadership
    peers = {} if leadership is None else leadership.progress
    return [f"{peer} {notation.progress(peers[peer])}" for peer in sorted(peers)] or ("nothing",)


def timers(script: ScriptContext, arguments: Arguments) -> Lines:
    """`timers a b`: when each of these members will next send a heartbeat or campaign."""
    return [f"{member} {_timer(script, member)}" for member in arguments]


def _timer(script: ScriptContext, member: NodeId) -> str:
    raft = script.cluster.raft(member)
    deadline = raft.leadership.heartbeat_deadline if raft.leadership else raft.election_deadline
    left = "never" if deadline == inf else f"in {(deadline - script.cluster.now) * 1000:.0f}ms"
    return f"{'heartbeat' if raft.leadership else 'campaigns'} {left}"


COMMANDS: Final[dict[str, Command]] = {
    command.__name__: command
    for command in (
        members,
        voters,
        learners,
        log,
        term,
        config,
        campaign,
        propose,
        read,
        change,
        transfer,
        inject,
        deliver,
        duplicate,
        settle,
        drop,
        cut,
        isolate,
        heal,
        connect,
        wait,
        sleep,
        tick,
        slow,
        persist,
        snapshot,
        crash,
        restart,
        lose_records,
        recover,
        state,
        configuration,
        entries,
        links,
        applied,
        progress,
        timers,
    )
}
"""All commands by name."""


# --- running a script -----------------------------------------------------------------------------

INDENT = "  "


class ScriptFailed(AssertionError):
    """A script has an invalid command, or its results differ from those in its file."""


def run(text: str) -> str:
    """Run the commands of a script, and return the script with their results.

    Results that `text` already has are ignored.

    :raises ScriptFailed: a command is invalid; the message names its line
    """
    context = ScriptContext()
    lines = []
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith(INDENT):
            continue
        lines.append(line.rstrip())
        if not line.strip() or line.startswith("#"):
            continue
        try:
            lines += [INDENT + output for output in _run_command(context, line)]
        except (ValueError, LookupError) as error:
            usage = getdoc(COMMANDS.get(line.split()[0])) or ""
            raise ScriptFailed(f"line {number}, {line!r}: {error}. {usage}".rstrip()) from error
    return "\n".join(lines) + "\n"


def _run_command(context: ScriptContext, line: str) -> Iterator[str]:
    """Run one command. A `RaftError` is printed like any other result."""
    name, *arguments = line.split()
    command = COMMANDS.get(name)
    if command is None:
        raise ValueError(f"there is no command {name!r}, but {', '.join(COMMANDS)}")
    try:
        yield from command(context, arguments)
    except RaftError as error:
        yield f"! {type(error).__name__}: {error}"
    yield from context.changes()


def check(path: Path, *, rewrite: bool = False) -> None:
    """Run a script file, and compare its recorded results with the actual ones.

    :param rewrite: write the results to the file instead
    :raises ScriptFailed: they differ, or a command is invalid
    """
    before = path.read_text(encoding="utf-8")
    try:
        after = run(before)
    except ScriptFailed as error:
        raise ScriptFailed(f"{path.name}, {error}") from error.__cause__
    if before == after:
        return
    if rewrite:
        path.write_text(after, encoding="utf-8")
        return
    difference = unified_diff(
        before.splitlines(), after.splitlines(), "expected", "actual", lineterm=""
    )
    raise ScriptFailed(
        f"{path.name} has other results than expected. If they are correct, run this test with "
        "--rewrite, and read what changes.\n" + "\n".join(difference)
    )
