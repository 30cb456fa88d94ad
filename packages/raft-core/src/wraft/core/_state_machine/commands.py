"""``@command`` and ``@query``: turn the calls of a State's methods into values.

Each method gets a frozen Struct whose fields are its parameters and whose tag is its name. The log
holds ``{"type": "play", "card": 7}``, just as for a State that defines its own types and ``apply``.
"""

from __future__ import annotations

import decimal
import inspect
from collections.abc import Awaitable, Callable
from functools import cached_property, partial, update_wrapper
from secrets import randbelow
from types import NoneType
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
    TypeAlias,
    TypeVar,
    cast,
    get_type_hints,
    overload,
)

import msgspec
from msgspec.structs import asdict, astuple

from wraft.core._context import Context
from wraft.core._state_machine.annotations import IMPORT_ADVICE, check_annotation, reject_pydantic
from wraft.core._state_machine.copying import copy_of
from wraft.core._state_machine.equality import find_difference
from wraft.core._state_machine.parts import is_hashable
from wraft.core._state_machine.sources import remember_sources
from wraft.core._state_machine.values import is_exact_number
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import InvalidState, Refused

P = ParamSpec("P")
R = TypeVar("R")
S = TypeVar("S")
S_contra = TypeVar("S_contra", contravariant=True)
R_co = TypeVar("R_co", covariant=True)

_FORWARD_REFERENCES: dict[str, Any] = (
    {"annotation_format": 3}
    if "annotation_format" in inspect.signature(inspect.signature).parameters
    else {}
)
"""``annotationlib.Format.FORWARDREF``: an annotation may name a class that is not defined yet."""

NEW_ID: Final = cast("str", type("NEW_ID", (), {})())
"""The default of a parameter that gets a unique id each time its command is created."""


_UNBOUND: Final[set[tuple[str, str]]] = set()
"""The module and name of each command that has not become an attribute of its class."""


class Call(msgspec.Struct, Generic[S_contra, R_co], frozen=True):
    """A command as a value: ``Table.play(7)`` is a ``Call[Table, bool]`` with a field ``card``."""

    __command__: ClassVar[Any]
    """The ``CommandMethod`` that created it."""


class Query(msgspec.Struct, Generic[S_contra, R_co], frozen=True):
    """A query as a value: ``Table.hand("ann")`` is a ``Query[Table, list[int]]``."""

    __command__: ClassVar[Any]
    """The ``QueryMethod`` that created it."""

    def __call__(self, state: S_contra, /) -> R_co:
        """Run it on a state."""
        result: R_co = getattr(state, self.__command__.name)(**asdict(self))
        return result


QueryOf: TypeAlias = Query[S, R] | Callable[[], Query[S, R]]
"""A query. One that needs no arguments need not be called: ``Table.winner``."""


class Guess(Context):
    """The context in which a pending command is applied optimistically to a copy of the state."""

    __slots__ = ()

    @property
    def random(self) -> NoReturn:
        """Unavailable, because the page would briefly show the wrong numbers."""
        raise LookupError("a guess has no random numbers")


class NotOptimistic(BaseException):
    """A ``Guess`` reached a command with ``optimistic=False``. Commands must not catch it."""


class BoundCommand(Protocol[P, R_co]):
    """A command bound to a state, or to a proxy that proposes the state's commands."""

    @overload
    def __call__(self, context: Context, /, *args: P.args, **kwargs: P.kwargs) -> R_co: ...
    @overload
    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> Awaitable[R_co]: ...


class Method(Generic[P, R]):
    """A method whose calls are values that can be sent: a command or a query."""

    _base: ClassVar[type]
    """The base class of its calls."""

    def __init__(self, function: Callable[..., R]) -> None:
        self._noun = "command" if self._base is Call else "query"
        if not inspect.isfunction(function):
            raise InvalidState(f"@{self._noun} needs a plain method, not {function!r}")
        update_wrapper(self, function)
        self.function: Callable[..., R] = function
        self.name = function.__name__
        self.decimal_context = decimal.getcontext()
        """That of the import, which the member's thread may not see."""
        _UNBOUND.add((function.__module__, function.__qualname__))
        self._title = function.__qualname__.rpartition("<locals>.")[2]
        self._owner: type | None = None
        if inspect.iscoroutinefunction(function) or inspect.isgeneratorfunction(function):
            raise self._invalid("must be a plain function, without async or yield")
        parameters = list(inspect.signature(function, **_FORWARD_REFERENCES).parameters.values())[
            1:
        ]
        self._context = ""
        if self._base is Call:
            if not parameters or parameters[0].kind > inspect.Parameter.POSITIONAL_OR_KEYWORD:
                raise self._lacks_context()
            self._context = parameters.pop(0).name
        self._signature = inspect.Signature(parameters)
        for parameter in parameters:
            if parameter.kind not in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY):
                raise self._invalid(f"cannot take {parameter}: each argument is sent by its name")
        self._ids = {one.name: n for n, one in enumerate(parameters) if one.default is NEW_ID}
        """The position of each parameter whose default is ``NEW_ID``."""
        self._positional = [p.name for p in parameters if p.kind is not p.KEYWORD_ONLY]
        self._defaults = {p.name: p.default for p in parameters if p.default is not p.empty}
        self._is_plain = not self._defaults and len(self._positional) == len(parameters)
        """Whether ``call_type`` has the method's own signature, which is much faster."""

    def __set_name__(self, owner: type, name: str) -> None:
        reject_pydantic(owner)  # Or pydantic would ask to annotate this method as a field.
        remember_sources(owner)
        self._owner = owner
        _UNBOUND.discard((self.function.__module__, self.function.__qualname__))

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> Any:
        """Return the call as a value. :raises TypeError: the arguments do not match."""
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
        """Explain a mismatch. ``Signature.bind`` is too slow to use for every call."""
        try:
            self._signature.bind(*args, **kwargs)
        except TypeError as error:
            raise TypeError(f"{self._title}({', '.join(self._names)}): {error}") from None

    def fill_ids(
        self, args: tuple[Any, ...], kwargs: dict[str, Any], context: Context | None = None
    ) -> None:
        """Add omitted ids to ``kwargs``. Inside a command, all members must draw the same ones."""
        for name, position in self._ids.items():
            if position >= len(args) and kwargs.get(name, NEW_ID) is NEW_ID:
                draw = randbelow if context is None else context.random.randrange
                kwargs[name] = f"{draw(2**64):016x}"

    @cached_property
    def call_type(self) -> Any:
        """The Struct type of its calls. :raises InvalidState: msgspec cannot decode a parameter."""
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
            self._decoder(self._hints[name], name)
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
    def decode_result(self) -> Callable[[bytes], R]:
        """Decodes its results. :raises InvalidState: msgspec cannot decode their type."""
        return self._decoder(self.result_type, "its result").decode

    @property
    def _names(self) -> list[str]:
        return list(self._signature.parameters)

    @cached_property
    def _hints(self) -> dict[str, Any]:
        """Resolved lazily, because an annotation may name a class defined later in its module."""
        owner = {} if self._owner is None else {self._owner.__name__: self._owner}
        try:
            hints = get_type_hints(self.function, localns=owner, include_extras=True)
        except NameError as error:
            raise self._invalid(
                f"has annotations that cannot be resolved ({error}): {IMPORT_ADVICE}"
            ) from error
        if self._context and hints.get(self._context) is not Context:
            raise self._lacks_context()
        for name in self._names:
            if name not in hints:
                raise self._invalid(f"must annotate its parameter {name}, such as {name}: str")
        if "return" not in hints:
            raise self._invalid("must annotate its result, such as -> None")
        return hints

    def _decoder(self, kind: Any, what: str) -> MsgpackDecoder[Any]:
        check_annotation(kind, self._title)
        try:
            decoder = MsgpackDecoder(kind)
            info = msgspec.inspect.type_info(kind)
        except TypeError as error:
            raise self._invalid(f"has a type for {what} that cannot be sent: {error}") from error
        if isinstance(info, msgspec.inspect.CustomType) and info.cls is not msgspec.Raw:
            raise self._invalid(
                f"has a type for {what} that cannot be sent: make {info.cls.__name__} a "
                "msgspec.Struct or a dataclass"
            )
        return decoder

    def _lacks_context(self) -> InvalidState:
        return self._invalid(f"must start with: def {self.name}(self, context: Context, ...)")

    def _invalid(self, error: str) -> InvalidState:
        return InvalidState(f"the {self._noun} {self._title} {error}")


class CommandMethod(Method[P, R]):
    """A method decorated with ``command``."""

    _base = Call

    def __init__(
        self,
        function: Callable[..., R],
        *,
        optimistic: bool = True,
        timer_only: bool = False,
    ) -> None:
        super().__init__(function)
        self.timer_only = timer_only
        self._optimistic = optimistic
        self.is_direct = self._is_plain and optimistic and not timer_only
        """Whether ``apply`` only passes a call's fields to ``function``, by position."""

    @overload
    def __get__(self, state: None, owner: type[S], /) -> Callable[P, Call[S, R]]: ...
    @overload
    def __get__(self, state: object, owner: type | None = None, /) -> BoundCommand[P, R]: ...
    def __get__(self, state: object, owner: type | None = None, /) -> Any:
        return self if state is None else partial(self._call_method, state)

    def _call_method(self, state: object, /, *args: Any, **kwargs: Any) -> R:
        context = args[0] if args else kwargs.get(self._context)
        if not isinstance(context, Context):
            raise TypeError(
                f"to propose {self.name} or set a timer for it, use the class: {self._title}. "
                f"Inside another command, pass the context: self.{self.name}(context, ...)"
            )
        if not self._optimistic and isinstance(context, Guess):
            raise NotOptimistic
        if self._ids:
            self.fill_ids(args[1:], kwargs, context)
        return self.function(state, *args, **kwargs)

    def apply(self, state: object, call: Call[Any, R], context: Context) -> R:
        """Call the method with the arguments in ``call``."""
        if self.timer_only and context.sender:
            raise Refused(f"Only a timer can run {self.name}.")
        if not self._optimistic and isinstance(context, Guess):
            raise NotOptimistic
        if self._is_plain:
            return self.function(state, context, *astuple(call))
        return self.function(state, context, **asdict(call))


class QueryMethod(Method[P, R]):
    """A method decorated with ``query``."""

    _base = Query

    @overload
    def __get__(self, state: None, owner: type[S], /) -> Callable[P, Query[S, R]]: ...
    @overload
    def __get__(self, state: object, owner: type | None = None, /) -> Callable[P, R]: ...
    def __get__(self, state: object, owner: type | None = None, /) -> Any:
        return self if state is None else partial(self.function, state)


if TYPE_CHECKING:

    class _Decorator(Protocol):
        def __call__(
            self, method: Callable[Concatenate[Any, Context, P], R], /
        ) -> CommandMethod[P, R]: ...


@overload
def command(method: Callable[Concatenate[Any, Context, P], R], /) -> CommandMethod[P, R]: ...
@overload
def command(*, optimistic: bool = True, timer_only: bool = False) -> _Decorator: ...
def command(method: Any = None, /, **options: Any) -> Any:
    """Declare a method of a State as a command. A State that uses this must not define ``apply``.

    For example::

        @command
        def play(self, context: Context, card: int) -> bool: ...

    ``Table.play(7)`` is then the command as a value, for ``Node.propose``. Another command calls
    it as ``self.play(context, 7)``. The rules of ``ApplyState.apply`` also hold.

    Annotate the parameters and result with types that msgspec can encode. The log stores the names
    of the method and its parameters, so renaming one needs ``migrate_command``.
    A command that creates an item takes its id as ``id: str = NEW_ID``.

    :param optimistic: if False, a page shows the effect only once the command is committed. This
        extends to commands that call it, and to the pending changes queued behind it
    :param timer_only: if True, it can run only from a timer or from another command
    :raises InvalidState: the method cannot be a command. Errors in its annotations are raised
        later, when a member is created
    """
    if method is None:
        return partial(CommandMethod, **options)
    return CommandMethod(method, **options)


def query(method: Callable[Concatenate[Any, P], R], /) -> QueryMethod[P, R]:
    """Declare a method of a State as a query, which clients may call.

    For example::

        @query
        def hand(self, player: str) -> list[int]: ...

    ``Table.hand("ann")`` is then the query as a value, for ``read`` on a ``Node``, a ``Client`` or
    a ``Replica``. On a state, it stays an ordinary method. Annotate it like a command. It must be
    fast, since it runs in a member's event loop, and it cannot change the state.

    :raises InvalidState: see ``command``
    """
    return QueryMethod(method)


def as_query(given: Any) -> Any:
    """Return the value of a ``QueryOf``, and anything else unchanged."""
    return given() if isinstance(given, QueryMethod) else given


def queries_of(kind: type) -> dict[str, QueryMethod[..., Any]]:
    """Like ``commands_of``, for queries."""
    return _methods_of(kind, QueryMethod, "query")


def _is_empty(value: object) -> bool:
    return type(value) in (list, dict, set) and not value


def _is_same(value: object, default: object) -> bool:
    if value is default and type(value) in (str, int, float, bool, bytes, NoneType):
        return True
    if type(value) in (str, int, bool) or type(value) is not type(default):
        kinds = type(value), type(default)
        return (kinds[0] is kinds[1] or is_exact_number(*kinds)) and value == default
    if repr(value) != repr(default):
        return False
    received = default if is_hashable(default) else copy_of(default)  # as in `call_type`
    return not find_difference(value, received, "")


def commands_of(kind: type) -> dict[str, CommandMethod[..., Any]]:
    """Return the commands of a class by name, including inherited ones.

    :raises InvalidState: a command is shadowed by something that is not a command
    """
    return _methods_of(kind, CommandMethod, "command")


def _methods_of(kind: type, wanted: type[Method[..., Any]], noun: str) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for base in reversed(kind.__mro__):
        for name, value in vars(base).items():
            if isinstance(value, wanted):
                if value.name != name:
                    raise InvalidState(f"{base.__name__}.{name} is an alias of {value.name}")
                found[name] = value
            elif callable(value) and (base.__module__, f"{base.__qualname__}.{name}") in _UNBOUND:
                raise InvalidState(
                    f"{base.__name__}.{name} has a decorator above @command or @query: put it below"
                )
            elif name in found:
                raise InvalidState(f"{base.__name__}.{name} hides a {noun}: add @{noun}")
    # Python treats a method with the same name as a field as that field's default.
    defaults = kind.__struct_defaults__ if issubclass(kind, msgspec.Struct) else ()
    both = [value.name for value in defaults if isinstance(value, wanted)]
    for attribute in ("__struct_fields__", "__dataclass_fields__"):
        both += found.keys() & set(getattr(kind, attribute, ()))
    if both:
        raise InvalidState(f"{kind.__name__}.{both[0]} is a field and a {noun}: rename one")
    return found
