"""Several States in one cluster, each under its name."""

from __future__ import annotations

import functools
import operator
from collections.abc import Callable, Iterable, Mapping
from copy import deepcopy
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Generic, Self, TypeVar, cast

import msgspec
from msgspec import Raw, Struct

from wraft.core import (
    Context,
    ForcedState,
    ManyTimersState,
    MsgpackDecoder,
    RaftError,
    SizedState,
    State,
    TimedState,
)
from wraft.core.state_machine.digest import Parts
from wraft.core.state_machine.introspection import (
    apply_function,
    result_decoder,
    serializer_of,
    takes_context,
    types_of_apply,
)

if TYPE_CHECKING:  # A program that is no member shall not load the algorithm.
    from wraft.core import Node
Command = TypeVar("Command")
Result = TypeVar("Result")
T = TypeVar("T")

_encode = msgspec.msgpack.Encoder().encode


class _Part:
    """One of the states, with its types."""

    def __init__(self, name: str, state: State[Any, Any], version: int) -> None:
        command, result = types_of_apply(state)
        self.state = state
        self.timed = state if isinstance(state, TimedState) else None
        self.many_timers = state if isinstance(state, ManyTimersState) else None
        self.known_timers: Mapping[Any, float] = {}
        """The latest ``timers`` of a state that does not say which have changed."""
        self.sized = state if isinstance(state, SizedState) else None
        self.apply = apply_function(state)
        self.serializer = serializer_of(state, version)
        self.first_snapshot = self.serializer.save()
        self.wrapper = _wrapper(name, command)
        self.decode_result = MsgpackDecoder(result).decode

    def changed_timers(self) -> Mapping[Any, float | None] | None:
        """See `ManyTimersState`, also for a state that is none."""
        if self.many_timers is not None:
            return self.many_timers.changed_timers()
        before = self.known_timers
        self.known_timers = {} if self.timed is None else dict(self.timed.timers())
        return {**dict.fromkeys(before), **self.known_timers}


@functools.cache
def _wrapper(name: str, command: Any) -> type[Struct]:
    """Return the type of a command with the name of its state.

    So a member decodes the whole command before it applies it, as for any other State.
    """
    return msgspec.defstruct(
        "NamedCommand",
        [("command", command)],
        tag=name,
        array_like=True,
        frozen=True,
        namespace={"state_version": property(_version_of)},
    )


def _version_of(wrapped: Any) -> int:
    version: int = getattr(wrapped.command, "state_version", 0)
    return version


@dataclass(init=False, eq=False)
class NamedStates:
    """A State that consists of others: `NamedStates({"shop": Shop(), "locks": Coordination()})`.

    Use each part with `NamedNode(node, "shop")`, and a `Coordination` with
    `Cluster(node, name="locks")`. For `wraft run --state module:function`, write a function
    that returns it. A name can be added to a cluster like a new type of command.

    If one part takes a `Context`, a refusal restores all parts, and so costs what all of them do.

    :param state_version: the version of all parts together, see `wraft.core.VersionedState`
    """

    states: dict[str, Any]
    state_version: int

    def __init__(self, states: Mapping[str, State[Any, Any]], *, state_version: int = 0) -> None:
        self.states = {**states}
        self.state_version = state_version
        self._parts = {name: _Part(name, state, state_version) for name, state in states.items()}
        self._by_wrapper = parts = {part.wrapper: part for part in self._parts.values()}
        self.uncounted_size = 0
        """See `SizedState`: what the other parts had in the latest snapshot."""

        def apply_in_context(command: Any, context: Context) -> Raw:
            part = parts[type(command)]
            result = part.apply(command.command, context)
            for number, timer in context.timers.items():
                if timer is not None:
                    context.timers[number] = timer[0], part.wrapper(timer[1])
            try:
                return Raw(_encode(result))
            except (TypeError, ValueError, OverflowError):
                # An exception would say that the command has failed. The member reports this one.
                return cast("Raw", result)

        no_context = Context()

        def apply_plainly(command: Any) -> Raw:
            return apply_in_context(command, no_context)

        # With a context a member keeps a saved copy of all parts, to take back refused commands.
        apply: Any = apply_in_context if any(map(takes_context, states.values())) else apply_plainly
        apply.__annotations__["command"] = functools.reduce(operator.or_, parts)
        self.apply: Callable[..., Raw] = apply
        """See `State`. Its types are those of the parts."""

    def __deepcopy__(self, memo: dict[int, Any]) -> Self:
        """Copy the states, for `BlockingNode.state`."""
        return type(self)(deepcopy(self.states, memo), state_version=self.state_version)

    def __getitem__(self, name: str) -> Any:
        """Return the state with this name.

        :raises LookupError: there is none
        """
        return self._part(name).state

    def wrap(self, name: str, command: Any) -> Struct:
        """Return a command of the state with this name as one of this State."""
        return self._part(name).wrapper(command)

    def unwrap(self, command: Any) -> tuple[Any, Any]:
        """Return the state to which a command of this State goes, and what that one gets."""
        return self._by_wrapper[type(command)].state, command.command

    def decode_result(self, name: str, result: Raw, command: object = None) -> Any:
        """Return the result of a command of the state with this name."""
        return result_decoder(command, self._part(name).decode_result)(bytes(result))

    def _part(self, name: str) -> _Part:
        if name not in self._parts:
            raise LookupError(f"no state has the name {name!r}: {', '.join(self._parts)} are here")
        return self._parts[name]

    def timers(self) -> dict[tuple[str, Any], float]:
        """See `TimedState`."""
        return {
            (name, key): seconds
            for name, part in self._parts.items()
            if part.timed is not None
            for key, seconds in part.timed.timers().items()
        }

    def changed_timers(self) -> dict[tuple[str, Any], float | None] | None:
        """See `ManyTimersState`."""
        of_parts = {name: part.changed_timers() for name, part in self._parts.items()}
        changed: dict[tuple[str, Any], float | None] = {}
        for name, of_part in of_parts.items():
            if of_part is None:
                return None
            changed.update(((name, key), seconds) for key, seconds in of_part.items())
        return changed

    def on_timer(self, key: tuple[str, Any]) -> Any:
        """See `TimedState`."""
        name, own_key = key
        return self.wrap(name, self[name].on_timer(own_key))

    def on_forced(self, forced_at: int) -> None:
        """See `ForcedState`."""
        for part in self._parts.values():
            if isinstance(part.state, ForcedState):
                part.state.on_forced(forced_at)

    def state_size(self) -> int:
        """See `SizedState`. All parts that are one share the quota."""
        return sum(
            part.sized.state_size() for part in self._parts.values() if part.sized is not None
        )

    def grows_with(self, command: Any) -> bool:
        """See `SizedState`."""
        sized = self._by_wrapper[type(command)].sized
        return sized is not None and sized.grows_with(command.command)

    def _measure(self, saved: Mapping[str, bytes]) -> None:
        uncounted = (data for name, data in saved.items() if self._parts[name].sized is None)
        self.uncounted_size = sum(map(len, uncounted))

    def snapshot(self) -> bytes:
        """See `SnapshotState`."""
        saved = {name: part.serializer.save() for name, part in self._parts.items()}
        self._measure(saved)
        return _encode(saved)

    def compared(self) -> Parts:
        """See `ComparedState`. Each part is compared as it would be alone."""
        return Parts(self.states)

    def restore(self, data: bytes) -> None:
        """See `SnapshotState`. A state that the snapshot does not have is new."""
        saved = MsgpackDecoder(dict[str, bytes]).decode(data)
        if unknown := saved.keys() - self._parts.keys():
            raise LookupError(f"the snapshot has {', '.join(sorted(unknown))}, this program not")
        for name, part in self._parts.items():
            part.serializer.load(saved.get(name, part.first_snapshot))
        self._measure(saved)


class NamedNode(Generic[Command, Result]):
    """The calls of a `Node` for one of its `NamedStates`."""

    def __init__(self, node: Node[Any, Any], name: str) -> None:
        if not isinstance(node.state, NamedStates):
            raise TypeError(
                f"the state of this node is {type(node.state).__name__}, not NamedStates"
            )
        self._node = node
        self._name = name
        self._states = node.state
        self.state: Any = node.state[name]
        """The replica of this member. It may be old."""

    async def propose(self, command: Command, *, timeout: float | None = None) -> Result:  # noqa: ASYNC109 - as in Node
        """See `Node.propose`."""
        wrapped = self._states.wrap(self._name, command)
        result: Result = self._states.decode_result(
            self._name, await self._node.propose(wrapped, timeout=timeout), command
        )
        return result

    async def propose_many(
        self,
        commands: Iterable[Command],
        *,
        timeout: float | None = None,  # noqa: ASYNC109 - as in Node
    ) -> list[Result | RaftError]:
        """See `Node.propose_many`."""
        name, states, listed = self._name, self._states, tuple(commands)
        wrapped = [states.wrap(name, command) for command in listed]
        results = await self._node.propose_many(wrapped, timeout=timeout)
        return [
            raw if isinstance(raw, RaftError) else states.decode_result(name, raw, command)
            for command, raw in zip(listed, results, strict=True)
        ]

    async def read(self, query: Callable[[Any], T], *, timeout: float | None = None) -> T:  # noqa: ASYNC109 - as in Node
        """See `Node.read`. The query gets the state with this name."""
        return await self._node.read(lambda _: query(self.state), timeout=timeout)
