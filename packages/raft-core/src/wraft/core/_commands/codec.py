"""Encodes a State's commands, queries and results, and rejects those that would change on the way.

Members and clients share this code, so both accept the same values.
"""

from collections.abc import Callable
from functools import cache, cached_property
from operator import call
from typing import Any, Final

import msgspec

from wraft.core._commands.defaults import defaults_in
from wraft.core._commands.dispatch import types_of_apply
from wraft.core._commands.methods import (
    Call,
    CommandMethod,
    Query,
    as_query,
    commands_of,
    queries_of,
)
from wraft.core._commands.outcomes import Outcome, command_failure, message_of
from wraft.core._commands.validation import check_class
from wraft.core._redaction import hide_tokens
from wraft.core._values.annotations import types_in
from wraft.core._values.coercions import (
    ValueChanged,
    has_any,
    is_base_collection,
    is_exact_number,
    is_flat,
    is_harmless,
)
from wraft.core._values.cycles import encode
from wraft.core._values.equality import find_difference
from wraft.core._values.exact_types import is_plain
from wraft.core._values.isolation import (
    check_decimal_settings,
    isolated,
    may_ignore_decimal_settings,
)
from wraft.core._values.schema import CommandDecoder, SchemaMismatch
from wraft.core._values.unstorable import unencodable_field
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core._wire.messages import FAILED
from wraft.core.errors import InvalidConfig, RaftError, ResultLost
from wraft.core.interfaces import State

_encode: Final = msgspec.msgpack.Encoder().encode


class Codec:
    """The encodings of one State class.

    :raises InvalidState: see `check_class`
    """

    def __init__(self, state: State) -> None:
        check_class(state)
        self.command_type, self.result_type = types_of_apply(state)
        self._kind: Any = type(state)
        kind = self._kind
        self.run: Callable[..., Any] = isolated(kind, call)
        """Calls `function(*arguments)` in the context in which commands run."""
        self.commands: CommandDecoder[Any] = CommandDecoder(self.command_type, kind)
        self.decode_result = MsgpackDecoder(self.result_type).decode
        self.queries = queries_of(kind)
        methods = commands_of(kind).values()
        self._timer_only = {method.call_type for method in methods if method.timer_only}
        classes = (getattr(part, "cls", None) for part in types_in(self.command_type))
        self._calls = {method.call_type for method in methods}
        self._flat_commands = {kind for kind in classes if kind and is_flat(kind)}
        self._checks_decimal = may_ignore_decimal_settings(kind, self.command_type)
        if self._checks_decimal:
            check_decimal_settings(kind, *(method.decimal_context for method in methods))

    @cached_property
    def defaults(self) -> dict[str, bytes]:
        """The `defaults_in` all commands, queries and results."""
        methods = [*commands_of(self._kind).values(), *self.queries.values()]
        kinds = [self.command_type, self.result_type, *(method.result_type for method in methods)]
        kinds += [query.call_type for query in self.queries.values()]
        return {name: data for kind in kinds for name, data in defaults_in(kind).items()}

    def encode_command(self, command: object, *, for_timer: bool = False) -> bytes:
        """Encode a command, and check that every member can decode it.

        :raises InvalidConfig: `apply` does not take this command, or only from a timer; or an
            argument would not arrive unchanged
        """
        if self._timer_only and type(command) in self._timer_only and not for_timer:
            raise InvalidConfig(
                f"{type(command).__name__} is timer-only and cannot be proposed: schedule it with "
                "context.call_at or call_later, or call it from another command"
            )
        if self._checks_decimal and not for_timer:
            check_decimal_settings(self._kind)
        try:
            if (kind := type(command)) in self._flat_commands:
                data = _encode(command)
            elif is_plain(command, kind if kind in self._calls else self.command_type):
                return _encode(command)
            else:
                data = encode(command)
            decoded = self.commands.decode(data)
        except (TypeError, ValueError, OverflowError, RecursionError) as error:
            name, state = type(command).__name__, self._kind.__name__
            if isinstance(command, CommandMethod):
                advice = f"call the command first: {state}.{command.name}(...)"
                raise InvalidConfig(advice) from None
            if isinstance(command, Call) and name in commands_of(self._kind):
                where = unencodable_field(command, name)
                raise _wrong_argument(where, error) from error
            message = f"{name} is not a command of {state}: {error}"
            if for_timer and self._calls:
                message += f". To set a timer, use the class: {state}.method, not self.method"
            raise InvalidConfig(message) from error
        if type(decoded) not in self._flat_commands or decoded != command:
            self._check_arguments(command, decoded)
        return data

    def _check_arguments(self, command: Any, decoded: Any) -> None:
        name, kind = type(command).__name__, type(decoded)
        parts = [(command, decoded, name, self.command_type)]
        if (
            isinstance(command, Call | Query)
            and isinstance(decoded, Call | Query)
            and name == kind.__name__
        ):
            parts = [
                (
                    getattr(command, parameter, None),
                    getattr(decoded, parameter),
                    f"{name}.{parameter}",
                    hint,
                )
                for parameter, hint in decoded.__command__.parameter_types.items()
            ]
        for given, arrived, where, hint in parts:
            if change := _change_in_transit(given, arrived, where, hint):
                raise InvalidConfig(change)

    def encode_query(self, given: Any) -> tuple[Query[Any, Any], bytes]:
        """Return a query as a member would receive it, and its encoding.

        :raises InvalidConfig: it is not a query of this State, or an argument would change
        """
        query, state = as_query(given), self._kind.__name__
        name = type(query).__name__
        if not isinstance(query, Query) or name not in self.queries:
            raise InvalidConfig(
                f"{hide_tokens(repr(given)):.100} is not a query of {state}. A member runs only "
                f"the methods that are marked with @query: pass {state}.method or "
                f"{state}.method(arguments)"
            )
        try:
            decoded = self.decode_query(name, data := encode(query))
        except (TypeError, ValueError, OverflowError, RecursionError) as error:
            where = unencodable_field(query, name)
            raise _wrong_argument(where, error) from error
        if not is_plain(query, type(decoded)):
            self._check_arguments(query, decoded)
        return decoded, data

    def decode_query(self, name: str, data: bytes) -> Query[Any, Any]:
        """Decode a call of the query with this name.

        :raises KeyError, msgspec.DecodeError: this State has no such query or arguments, or would
            ignore a field within an argument
        """
        decoder = _decoder(self.queries[name].call_type, self._kind)
        try:
            query: Query[Any, Any] = self.run(decoder.decode_all, (data,))[0]
        except SchemaMismatch as error:  # The rest of its message is about stored commands.
            raise msgspec.DecodeError(str(error).partition(", which is stored")[0]) from None
        return query

    def encode_result(
        self, request: object, result: object, encode: Callable[[object], bytes] = encode
    ) -> bytes:
        """Encode the result of a command or a query.

        :raises ValueChanged: it would not arrive unchanged. The message continues "its result"
        """
        try:
            data = encode(result)
        except (TypeError, ValueError, OverflowError, RecursionError) as error:
            raise ValueChanged(f"cannot be encoded: {type(error).__name__}: {error}") from error
        source = getattr(request, "__command__", self)
        if is_plain(result, source.result_type):
            return data
        try:
            arrived = self.run(source.decode_result, data)
            change = _change_in_transit(
                result, arrived, "result", source.result_type, is_result=True
            )
        except Exception as error:  # The user's code or values.
            raise ValueChanged(f"does not match its annotation: {message_of(error)}") from error
        if change:
            raise ValueChanged(f"would change: {change}")
        return data

    def decode_outcome(self, outcome: Outcome, command: object = None) -> Any:
        """Return the result of a command. Each `@command` has its own result type.

        :raises CommandFailed: the command raised an exception
        :raises ResultLost: it succeeded, but its result is lost or violates its annotation
        """
        if outcome.status == FAILED:
            raise command_failure(outcome.data)
        try:
            return self.run(getattr(command, "__command__", self).decode_result, outcome.data)
        except msgspec.DecodeError as error:
            raise ResultLost(
                f"the command was applied, but its result does not match its annotation: {error}"
            ) from error

    def result_or_error(self, outcome: Outcome, command: object) -> Any:
        """Like `decode_outcome`, but return the error instead of raising it."""
        try:
            return self.decode_outcome(outcome, command)
        except RaftError as error:
            return error


_decoder: Final[Callable[[Any, type], CommandDecoder[Any]]] = cache(CommandDecoder)


def _change_in_transit(
    given: object, arrived: object, name: str, kind: Any, *, is_result: bool = False
) -> str | None:
    """Return how an argument or a result of this type has changed, and what to do; or None."""
    is_simple, allows = _rules_for(kind, is_result=is_result)
    if is_simple and given == arrived:
        return None
    found = find_difference(given, arrived, name, allows)
    return found and f"{found.text} when it arrives. {found.remedy}"


@cache
def _rules_for(kind: Any, *, is_result: bool) -> tuple[bool, Callable[[type, type], bool]]:
    """The rules for arguments cannot change, since they decide whether a timer can be set."""
    allows = is_exact_number if has_any(kind) else is_harmless

    def allows_for_result(given: type, arrived: type) -> bool:
        return allows(given, arrived) or is_base_collection(given, arrived)

    return is_flat(kind), allows_for_result if is_result else allows


def _wrong_argument(where: str, error: Exception) -> InvalidConfig:
    return InvalidConfig(f"an argument of {where} has the wrong type: {error}")
