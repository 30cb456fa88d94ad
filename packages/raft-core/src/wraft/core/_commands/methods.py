"""`@command` and `@query`: turn the calls of a State's methods into values.

Each method gets a frozen Struct whose fields are its parameters and whose tag is its name. The log
holds `{"type": "play", "card": 7}`, just as for a State that defines its own types and `apply`.
"""

from __future__ import annotations

import decimal
import inspect
from annotationlib import Format
from collections.abc import Awaitable, Callable, Iterator
from copy import copy
from functools import cached_property, partial, update_wrapper
from operator import attrgetter
from secrets import randbelow
from types import CodeType, SimpleNamespace
from typing import (
    TYPE_CHECKING,
    Any,
    ClassVar,
    Concatenate,
    Final,
    Generic,
    NoReturn,
    ParamSpec,
    Protocol,
    Self,
    TypeAlias,
    TypeGuard,
    TypeVar,
    cast,
    get_args,
    get_origin,
    overload,
)
from uuid import UUID, uuid7

import msgspec
from msgspec.structs import asdict

from wraft.core._commands.problems import Problem, invalid_state, type_problems
from wraft.core._context import Context
from wraft.core._files.sources import remember_sources
from wraft.core._values.annotations import IMPORT_ADVICE, is_pydantic
from wraft.core._values.coercions import is_exact_number
from wraft.core._values.copying import copy_of
from wraft.core._values.equality import find_difference
from wraft.core._values.hints import alternatives_of, classes_in, parameter_hints
from wraft.core._values.structure import SIMPLE, is_hashable
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import InvalidConfig, InvalidState, Refused

P = ParamSpec("P")
R = TypeVar("R")
S = TypeVar("S")
S_contra = TypeVar("S_contra", contravariant=True)
R_co = TypeVar("R_co", covariant=True)
F = TypeVar("F", bound=Callable[..., Any])
F_co = TypeVar("F_co", covariant=True)

NEW_ID: Final[Any] = type("NEW_ID", (), {})()
"""The default of a parameter that gets a unique id each time its command is created: 16 hexadecimal
digits for a `str`, or a `UUID` of version 7."""


UNBOUND: Final[set[tuple[str, str]]] = set()
"""The module and name of each command that has not become an attribute of its class."""

DISPATCHERS: Final[set[CodeType]] = set()
"""The functions that apply a command, and have its context in their variable `context`."""


class Call(msgspec.Struct, Generic[S_contra, R_co], frozen=True):
    """A command as a value: `Table.play(7)` is a `Call[Table, bool]` with a field `card`."""

    __command__: ClassVar[Any]
    """The `CommandMethod` that created it."""


class Query(msgspec.Struct, Generic[S_contra, R_co], frozen=True):
    """A query as a value: `Table.hand("ann")` is a `Query[Table, list[int]]`."""

    __command__: ClassVar[Any]
    """The `QueryMethod` that created it."""

    def __call__(self, state: S_contra, /) -> R_co:
        """Run it on a state."""
        result: R_co = getattr(state, self.__command__.name)(**asdict(self))
        return result


QueryOf: TypeAlias = Query[S, R] | Callable[[], Query[S, R]]
"""A query. One that needs no arguments need not be called: `Table.winner`."""


class Guess(Context):
    """The context in which a pending command is applied optimistically to a copy of the state."""

    __slots__ = ()

    @property
    def random(self) -> NoReturn:
        """Unavailable, because the host would briefly show the wrong numbers."""
        raise LookupError("a guess has no random numbers")


class NotOptimistic(BaseException):
    """A `Guess` reached a command with `optimistic=False`. Commands must not catch it."""


class BoundCommand(Protocol[P, R_co]):
    """A command bound to a state, or to a proxy that proposes the state's commands."""

    @overload
    def __call__(self, context: Context, /, *args: P.args, **kwargs: P.kwargs) -> R_co: ...
    @overload
    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> Awaitable[R_co]: ...


class UnboundQuery(Generic[P, F_co, R_co]):
    """For type checkers: a query with its class.

    With `type[S]` in `__get__`, mypy would widen `S` until the query fits any other State.
    """

    if TYPE_CHECKING:

        def __call__(
            self: UnboundQuery[P, type[S], R], *args: P.args, **kwargs: P.kwargs
        ) -> Query[S, R]: ...


class _NotAContext:
    """For type checkers: a type that only `Any` and `object` accept."""


class _TakesAnything(Protocol[P, R_co]):
    """A method whose first parameter would accept a context, but is an ordinary argument."""

    @overload
    def __call__(self, state: Any, first: _NotAContext, /, *args: Any, **kwargs: Any) -> Any: ...
    @overload
    def __call__(self, state: Any, /, *args: P.args, **kwargs: P.kwargs) -> R_co: ...


class _Typed(Protocol[P, R_co]):
    """For type checkers: a command, with the parameters that its caller passes."""

    def _typed(self, /) -> Callable[P, R_co]: ...


class Method:
    """A method whose calls are values that can be sent: a command or a query."""

    _base: ClassVar[type]
    """The base class of its calls."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self.noun = "command" if self._base is Call else "query"
        if not inspect.isfunction(function):
            raise InvalidState(f"@{self.noun} needs a plain method, not {function!r}")
        update_wrapper(self, function)
        self.function: Callable[..., Any] = function
        self.name = function.__name__
        self.decimal_context = decimal.getcontext()
        """That of the import, which the member's thread may not see."""
        UNBOUND.add((function.__module__, function.__qualname__))
        self._title = function.__qualname__.rpartition("<locals>.")[2]
        self._owner: type = object
        self._is_generic = False
        self._type_arguments: dict[object, object] = {}
        self._specialized: dict[type, Any] = {}
        signature = inspect.signature(function, annotation_format=Format.FORWARDREF)
        self._receiver = next(iter(signature.parameters), "")
        parameters = list(signature.parameters.values())[1:]
        self.context_name = ""
        """The name of its parameter for the context, or "" if it has none."""
        if self._base is Call and parameters and _is_context(parameters[0], function):
            self.context_name = parameters.pop(0).name
        self._signature = inspect.Signature(parameters)
        self._ids = {
            parameter.name: n
            for n, parameter in enumerate(parameters)
            if parameter.default is NEW_ID
        }
        """The position of each parameter whose default is `NEW_ID`."""
        self._positional = [p.name for p in parameters if p.kind is not p.KEYWORD_ONLY]
        self._defaults = {p.name: p.default for p in parameters if p.default is not p.empty}
        self._is_plain = not self._defaults and len(self._positional) == len(parameters)
        """Whether `call_type` has the method's own signature, which is much faster."""

    def __set_name__(self, owner: type, name: str) -> None:
        if is_pydantic(owner):  # Or pydantic would ask to annotate this method as a field.
            raise InvalidState(
                f"{owner.__name__} is a pydantic model, which cannot be stored or sent: make it a "
                "msgspec.Struct or a dataclass"
            )
        remember_sources(owner)
        self._owner = owner
        self._is_generic = Generic in cast("tuple[object, ...]", owner.__mro__)
        UNBOUND.discard((self.function.__module__, self.function.__qualname__))

    def for_class(self, kind: Any) -> Self:
        """Return this method as `kind` inherits it, with the type arguments that it gives."""
        if not self._is_generic or not (arguments := _type_arguments(kind, self._owner)):
            return self
        if kind not in self._specialized:
            method = self._specialized[kind] = copy(self)
            method._type_arguments = arguments  # noqa: SLF001 - its own class
            for name, value in vars(Method).items():
                if isinstance(value, cached_property):
                    vars(method).pop(name, None)
        return cast("Self", self._specialized[kind])

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Return the call as a value.

        :raises TypeError: the arguments do not match
        """
        if self._is_plain and len(args) == len(self._positional) and not kwargs:
            return self.call_type(*args)
        if self._ids:
            self.fill_ids(args, kwargs)
        arguments = dict(zip(self._positional, args, strict=False), **kwargs)
        if len(arguments) != len(args) + len(kwargs):
            self._check_arguments(args, kwargs)
        # msgspec omits a default only if it is the identical object, which can vary by member.
        for name, default in self._defaults.items():
            if name in arguments and _is_same(arguments[name], default):
                del arguments[name]
        try:
            return self.call_type(**arguments)
        except TypeError:
            self._check_arguments(args, kwargs)
            raise

    def _check_arguments(self, args: tuple[object, ...], kwargs: dict[str, object]) -> None:
        """Explain a mismatch. `Signature.bind` is too slow to use for every call."""
        try:
            self._signature.bind(*args, **kwargs)
        except TypeError as error:
            raise TypeError(f"{self._title}({', '.join(self._names)}): {error}") from None

    def fill_ids(
        self, args: tuple[Any, ...], kwargs: dict[str, Any], context: Context | None = None
    ) -> None:
        """Add omitted ids to `kwargs`. Inside a command, all members must draw the same ones."""
        for name, position in self._ids.items():
            if position >= len(args) and kwargs.get(name, NEW_ID) is NEW_ID:
                kwargs[name] = _new_uuid(context) if name in self._uuids else _new_text_id(context)

    @cached_property
    def _uuids(self) -> set[str]:
        """The parameters whose `NEW_ID` is a `UUID`."""
        hints = {name: self._hints[name] for name in self._ids.keys() & self._hints.keys()}
        return {name for name, hint in hints.items() if UUID in alternatives_of(hint)}

    @cached_property
    def call_type(self) -> Any:
        """The Struct type of its calls.

        :raises InvalidState: the method has `problems`
        """
        if problems := list(self.problems()):
            raise invalid_state(self._owner, problems)
        fields: list[Any] = []
        for name, parameter in self._signature.parameters.items():
            default = parameter.default
            if default is parameter.empty or default is NEW_ID:  # Decoding must not invent an id.
                fields.append((name, self._hints[name]))
            elif not is_hashable(default) and not _is_empty(default):
                copy = msgspec.field(default_factory=partial(copy_of, default))
                fields.append((name, self._hints[name], copy))
            else:
                fields.append((name, self._hints[name], default))
        return msgspec.defstruct(
            self.name,
            fields,
            bases=(self._base,),
            module=self.function.__module__,
            namespace={"__command__": staticmethod(self)},
            tag=self.name,
            rename={"type": "type_"},  # "type" holds the tag.
            kw_only=not self._is_plain,
            # An older program can read a command only if it uses no new parameter.
            omit_defaults=True,
            forbid_unknown_fields=True,
        )

    @cached_property
    def parameter_types(self) -> dict[str, Any]:
        """The annotation of each parameter."""
        return {name: self._hints[name] for name in self._names}

    @cached_property
    def result_type(self) -> Any:
        """The annotation of its result."""
        return self._hints["return"]

    @cached_property
    def decode_result(self) -> Callable[[bytes], Any]:
        """Decodes its results."""
        return MsgpackDecoder(self.result_type).decode

    @property
    def _names(self) -> list[str]:
        return list(self._signature.parameters)

    @cached_property
    def _hints(self) -> dict[str, Any]:
        """Resolved lazily, because an annotation may name a class defined later in its module."""
        hints = parameter_hints(self.function, classes_in(self._owner))
        return {name: _substitute(hint, self._type_arguments) for name, hint in hints.items()}

    def problems(self) -> Iterator[Problem]:
        """Yield everything that is wrong with the method's signature."""
        subject = f"the {self.noun} {self._title}"
        for error in self._signature_errors():
            yield Problem(self._owner, self.name, f"{subject} {error}")
        for name, hint in self._hints.items():
            if hint is not Context and not isinstance(hint, NameError) and name != self._receiver:
                part = "the result" if name == "return" else f"the parameter {name}"
                yield from type_problems(hint, self._owner, self.name, f"{part} of {subject}")

    def _signature_errors(self) -> Iterator[str]:
        if inspect.iscoroutinefunction(self.function) or inspect.isgeneratorfunction(self.function):
            yield "must be a plain function, without async or yield"
        names = []
        for parameter in self._signature.parameters.values():
            cannot = f"cannot take {parameter}: each argument is sent by its name"
            if parameter.kind in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD):
                yield f"{cannot}. Take a list or a dict"
                continue
            names.append(parameter.name)
            if parameter.kind is parameter.POSITIONAL_ONLY:
                yield "has a positional-only parameter, but arguments are sent by name: remove `/`"
        hints = self._hints
        if errors := [str(hint) for hint in hints.values() if isinstance(hint, NameError)]:
            yield f"has annotations that cannot be resolved ({'; '.join(errors)}): {IMPORT_ADVICE}"
        for name in (name for name in names if hints.get(name) is Context):
            if self._base is Call:
                yield f"must start with: def {self.name}(self, {name}: Context, ...)"
            else:
                yield (
                    f"cannot take a Context, which only commands get: remove {name}, and pass what "
                    "the query needs as an argument, such as player: str"
                )
        missing = [
            f"its parameter {name}, such as {name}: str" for name in names if name not in hints
        ]
        if self.context_name and self.context_name not in hints:
            missing.insert(0, f"its context as {self.context_name}: Context")
        if "return" not in hints:
            missing.append(f"its result, such as -> {'None' if self._base is Call else 'int'}")
        if missing:
            yield f"must annotate {'; '.join(missing)}"


def _new_text_id(context: Context | None) -> str:
    draw = randbelow if context is None else context.random.randrange
    return f"{draw(2**64):016x}"


def _new_uuid(context: Context | None) -> UUID:
    if context is None:
        return uuid7()
    milliseconds = int(context.now * 1000) % 2**48
    return UUID(int=milliseconds << 80 | context.random.randrange(2**80), version=7)


def _type_arguments(kind: type, generic: type) -> dict[object, object]:
    """Return what a subclass of `generic` substitutes for each of its type variables."""
    for base in vars(kind).get("__orig_bases__", kind.__bases__):
        origin = get_origin(base) or base
        if isinstance(origin, type) and generic in origin.__mro__:
            given = dict(zip(getattr(origin, "__parameters__", ()), get_args(base), strict=False))
            if origin is generic:
                return given
            inherited = _type_arguments(origin, generic)
            return {variable: _substitute(hint, given) for variable, hint in inherited.items()}
    return {}


def _substitute(hint: Any, arguments: dict[object, object]) -> Any:
    if isinstance(hint, TypeVar):
        return arguments.get(hint, hint)
    if arguments and get_origin(hint) and (variables := getattr(hint, "__parameters__", ())):
        return hint[tuple(arguments.get(variable, variable) for variable in variables)]
    return hint


def _is_context(parameter: inspect.Parameter, function: Callable[..., object]) -> bool:
    """Decide during the import, when other annotations may not be resolvable yet."""
    if parameter.kind > parameter.POSITIONAL_OR_KEYWORD:
        return False
    if parameter.annotation is parameter.empty:
        return parameter.name.lstrip("_") in {"context", "ctx"}
    annotation = getattr(parameter.annotation, "__forward_arg__", parameter.annotation)
    if not isinstance(annotation, str):
        return annotation is Context
    try:
        module = SimpleNamespace(**inspect.unwrap(function).__globals__)
        return attrgetter(annotation.strip("'\""))(module) is Context
    except AttributeError:
        return False


class CommandMethod(Method, Generic[F_co]):
    """A method decorated with `command`."""

    _base = Call

    def __init__(
        self,
        function: Callable[..., Any],
        *,
        optimistic: bool = True,
        timer_only: bool = False,
    ) -> None:
        super().__init__(function)
        self.timer_only = timer_only
        self._optimistic = optimistic
        is_positional = len(self._positional) == len(self._signature.parameters)
        self.is_direct = is_positional and optimistic and not timer_only
        """Whether `apply` only passes the context, if any, and a call's fields, by position."""

    if TYPE_CHECKING:
        # These select the parameters without the context. If `command` or `__get__` selected them
        # with overloads of its own, mypy would not check a method that mentions `Any`.
        @overload
        def _typed(self: CommandMethod[_TakesAnything[P, R]], /) -> Callable[P, R]: ...
        @overload
        def _typed(
            self: CommandMethod[Callable[Concatenate[Any, Context, P], R]], /
        ) -> Callable[P, R]: ...
        @overload
        def _typed(self: CommandMethod[Callable[Concatenate[Any, P], R]], /) -> Callable[P, R]: ...
        def _typed(self, /) -> Any: ...

    @overload
    def __get__(self: _Typed[P, R], state: None, owner: type[S], /) -> Callable[P, Call[S, R]]: ...
    @overload
    def __get__(
        self: _Typed[P, R], state: object, owner: object = None, /
    ) -> BoundCommand[P, R]: ...
    def __get__(self, state: object, owner: object = None, /) -> Any:
        if state is not None:
            return partial(self._call_method, state)
        return self.for_class(owner) if self._is_generic else self

    def _call_method(self, state: object, /, *args: Any, **kwargs: Any) -> Any:
        context = args[0] if args else kwargs.get(self.context_name)
        if isinstance(context, Context):
            arguments = args[1:]
        elif not self.context_name and (context := _running_context()):
            arguments = args
        else:
            inner = f"self.{self.name}({'context, ' if self.context_name else ''}...)"
            raise TypeError(
                f"to propose {self.name} or set a timer for it, use the class: {self._title}. "
                f"Only another command can call it on a state, as {inner}"
            )
        if not self._optimistic and isinstance(context, Guess):
            raise NotOptimistic
        if self._ids:
            self.fill_ids(arguments, kwargs, context)
        return self.function(state, *(args if self.context_name else arguments), **kwargs)

    def apply(self, state: object, call: Call[Any, Any], context: Context) -> Any:
        """Call the method with the arguments in `call`."""
        if self.timer_only and context.sender:
            raise Refused(f"Only a timer can run {self.name}.")
        if not self._optimistic and isinstance(context, Guess):
            raise NotOptimistic
        if self.context_name:
            return self.function(state, context, **asdict(call))
        return self.function(state, **asdict(call))


def _running_context() -> Context | None:
    """Return the context of the command that is calling, if any.

    Searching the stack costs only this rare call, whereas a variable would cost every command.
    """
    frame = inspect.currentframe()
    while frame is not None and frame.f_code not in DISPATCHERS:
        frame = frame.f_back
    return None if frame is None else cast("Context", frame.f_locals["context"])


class QueryMethod(Method, Generic[P, R]):
    """A method decorated with `query`."""

    _base = Query

    @overload
    def __get__(self, state: None, owner: S, /) -> UnboundQuery[P, S, R]: ...
    @overload
    def __get__(self, state: object, owner: type | None = None, /) -> Callable[P, R]: ...
    def __get__(self, state: object, owner: object = None, /) -> Any:
        if state is not None:
            return partial(self.function, state)
        return self.for_class(owner) if self._is_generic else self


@overload
def command[F: Callable[..., Any]](method: F, /) -> CommandMethod[F]: ...
@overload
def command(
    *, optimistic: bool = True, timer_only: bool = False
) -> Callable[[F], CommandMethod[F]]: ...
def command(method: Any = None, /, **options: Any) -> Any:
    """Declare a method of a State as a command. A State that uses this must not define `apply`.

    For example::

        @command
        def play(self, card: int) -> bool: ...

    `Table.play(7)` is then the command as a value, for `Node.propose`. A command that needs the
    sender, the time, random numbers or timers takes `context: Context` as its first parameter.
    The rules of `ApplyState.apply` also hold.

    Another command calls it as `self.play(7)`, or as `self.play(context, 7)`. Only the second
    form works if the method takes a context, and only there do type checkers know the result.

    Annotate the parameters and result with types that msgspec can encode. The log stores the names
    of the method and its parameters, so renaming one needs `migrate_command`.
    A command that creates an item takes its id as `id: str = NEW_ID`, or `id: UUID = NEW_ID`.

    :param optimistic: if False, a page shows the effect only once the command is committed. This
        extends to commands that call it, and to the pending changes queued behind it
    :param timer_only: if True, it can run only from a timer or from another command
    :raises InvalidState: this is not a method. Errors in its signature are raised later, when a
        member is created
    """
    if method is None:
        return partial(CommandMethod, **options)
    return CommandMethod(method, **options)


def query[**P, R](method: Callable[Concatenate[Any, P], R], /) -> QueryMethod[P, R]:
    """Declare a method of a State as a query, which clients may call.

    For example::

        @query
        def hand(self, player: str) -> list[int]: ...

    `Table.hand("ann")` is then the query as a value, for `read` on a `Node`, a `Client` or
    a `Replica`. On a state, it stays an ordinary method. Annotate it like a command. It must be
    fast, since it runs in a member's event loop, and it cannot change the state.

    :raises InvalidState: see `command`
    """
    return QueryMethod(method)


def is_call[S, R](value: object, method: Callable[..., Call[S, R]], /) -> TypeGuard[Call[S, R]]:
    """Whether `value` is a call of this command: `is_call(change.command, Table.play)`.

    Use it to tell apart the commands in `Node.observe_applied` and `Room.changes`. A call has
    an attribute for each of its parameters.

    :raises InvalidConfig: `method` is not a command of a State's class
    """
    if not isinstance(method, CommandMethod):
        raise InvalidConfig(f"method is {method!r:.200}, but must be a command, such as Table.play")
    return isinstance(value, Call) and value.__command__.function is method.function


def as_query(given: Any) -> Any:
    """Return the value of a `QueryOf`, and anything else unchanged."""
    return given() if isinstance(given, QueryMethod) else given


def queries_of(kind: type) -> dict[str, QueryMethod[..., Any]]:
    """Like `commands_of`, for queries."""
    return _methods_of(kind, QueryMethod)


def _is_empty(value: object) -> bool:
    return type(value) in (list, dict, set) and not value


def _is_same(value: object, default: object) -> bool:
    if value is default and type(value) in SIMPLE:
        return True
    if type(value) in (str, int, bool) or type(value) is not type(default):
        kinds = type(value), type(default)
        return (kinds[0] is kinds[1] or is_exact_number(*kinds)) and value == default
    if repr(value) != repr(default):
        return False
    received = default if is_hashable(default) else copy_of(default)  # as in `call_type`
    return not find_difference(value, received, "")


def commands_of(kind: type) -> dict[str, CommandMethod[Any]]:
    """Return the commands of a class by name, including inherited ones."""
    return _methods_of(kind, CommandMethod)


def _methods_of(kind: type, wanted: type[Method]) -> dict[str, Any]:
    return {
        name: value.for_class(kind)
        for base in reversed(kind.__mro__)
        for name, value in vars(base).items()
        if isinstance(value, wanted)
    }
