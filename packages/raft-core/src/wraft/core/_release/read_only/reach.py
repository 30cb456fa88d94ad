"""Collects the objects, classes and attribute names that one query can get hold of."""

from collections import deque
from collections.abc import Iterator
from enum import Enum, auto
from functools import cache, partial
from inspect import unwrap
from itertools import chain
from types import (
    BuiltinFunctionType,
    FunctionType,
    GetSetDescriptorType,
    MappingProxyType,
    MemberDescriptorType,
    MethodDescriptorType,
    MethodType,
    WrapperDescriptorType,
)
from typing import Any, Final, NamedTuple, is_typeddict

from wraft.core._commands.methods import QueryMethod
from wraft.core._protection.reachable import Author, held_by
from wraft.core._release.read_only import harmless
from wraft.core._release.read_only.harmless import is_among
from wraft.core._values.hints import field_defaults, field_hints
from wraft.core._values.structure import SIMPLE

CONSTRUCTORS: Final = frozenset({"__init__", "__post_init__"})
_NEVER_CALLED: Final = frozenset(
    {"__annotate__", "__annotate_func__", "__doc__", "__init_subclass__", "__subclasshook__"}
)
_IMPLICIT: Final = frozenset({"keys", "items", "get", "_missing_"})
"""The ordinary methods that Python and the listed functions call."""
_OPERATORS: Final = frozenset(
    f"__{prefix}{name}__"
    for name in "add sub mul truediv floordiv mod pow matmul and or xor lshift rshift".split()  # noqa: SIM905 - shorter
    for prefix in ("", "r", "i")
)
_GENERATORS: Final = frozenset({"collections", "dataclasses", "enum", "typing"})
"""The modules that add methods to the author's classes."""
_FIELDS: Final = (MemberDescriptorType, GetSetDescriptorType)


class Doubt(NamedTuple):
    """The first thing that keeps a query from being evidently read-only."""

    place: str
    """Its file and line, or ""."""
    what: str


class Doubtful(Exception):
    """Ends a search. The argument is the `Doubt`."""


class Role(Enum):
    """What is known about a function's first parameter."""

    ANY = auto()
    STATE = auto()
    NEW = auto()
    """It is an object that is being created."""


class Reach:
    """The classes, attribute names and functions that one query can reach."""

    def __init__(self, kind: type) -> None:
        self._kind = kind
        self._author = Author.of(kind)
        self._origins: dict[type, Doubt] = {}
        """The author's classes that a value may have, each with the code that has led to it."""
        self._created: set[type] = set()
        self._attributes = set(_IMPLICIT)
        self.declared: set[str] = set()
        """The attributes that the author's classes and objects have."""
        self._seen: dict[tuple[int, Role], object] = {}
        self._todo: deque[tuple[Any, Role, Doubt]] = deque()
        self._origin = Doubt("", "")
        """The code that has led to what is being searched."""
        self.creates_any = False
        """Whether it may create an object without naming its class, as `replace` does."""
        self.reads_any = False
        """Whether it may read attributes without naming them, as `str.format` does."""

    def functions(self) -> Iterator[tuple[FunctionType, Role]]:
        """Yield the author's functions within reach. The caller adds what each one mentions.

        :raises Doubtful: something within reach is not understood
        """
        size = None
        while size != len(self._seen):
            size = len(self._seen)
            while self._todo:
                value, role, self._origin = self._todo.popleft()
                module = value.__globals__.get("__name__") if type(value) is FunctionType else None
                if module and self._author.wrote(module):
                    yield value, role
                else:
                    self._visit(value)
            for kind, origin in self._origins.items():
                self._origin = origin
                self._add_members(kind)

    def doubt(self, what: str) -> Doubtful:
        """Return the exception for something that the current line leads to."""
        place, code = self._origin
        return Doubtful(Doubt(place, f"{code}, where {what}" if code else what))

    def at(self, origin: Doubt) -> None:
        """Note the code that leads to whatever is added next."""
        self._origin = origin

    def add(self, value: object, role: Role = Role.ANY) -> None:
        """Note that the query can get hold of an object."""
        if type(value) not in SIMPLE and (id(value), role) not in self._seen:
            self._seen[id(value), role] = value
            self._todo.append((value, role, self._origin))

    def add_attribute(self, name: str) -> None:
        """Note that the query names an attribute of any value."""
        self._attributes.add(name)
        self.reads_any |= name in ("format", "format_map")
        self.creates_any |= name in ("_replace", "_make")

    def add_state_attribute(self, name: str) -> bool:
        """Note that the query names an attribute of the State. Return whether it has one."""
        found = [vars(base)[name] for base in self._own_bases(self._kind) if name in vars(base)]
        for value in found:
            self._add_member(value, Role.STATE)
        return bool(found) or name in field_hints(self._kind)

    def add_state(self) -> None:
        """Note that the State itself is used as a value."""
        self.add_class(self._kind)

    def add_class(self, kind: type, *, is_created: bool = False) -> None:
        """Note that a value may have one of the author's classes."""
        self._origins.setdefault(kind, self._origin)
        if is_created:
            self._created.add(kind)

    def is_overridden(self, name: str) -> bool:
        """Whether one of the author's classes may define a method, or an operator if it is ""."""
        names = {name} if name else _OPERATORS
        bases = chain.from_iterable(map(self._own_bases, [self._kind, *self._origins]))
        return name in self.declared or any(names & vars(base).keys() for base in bases)

    def _is_authors(self, kind: type) -> bool:
        return self._author.wrote(kind.__module__)

    def _own_bases(self, kind: type) -> list[type]:
        """Return a class and its bases, as far as the author has written them."""
        if is_typeddict(kind):
            return []
        if type(kind) not in harmless.METACLASSES:
            raise self.doubt(f"{kind.__name__} has the metaclass {type(kind).__name__}")
        for base in kind.__mro__:
            is_exception = issubclass(base, BaseException) and harmless.is_harmless(base)
            if not (self._is_authors(base) or base in harmless.BASES or is_exception):
                raise self.doubt(f"{kind.__name__} inherits from {base.__name__}")
        return list(filter(self._is_authors, kind.__mro__))

    def _add_members(self, kind: type) -> None:
        """Add what a class has under the names that are in use so far."""
        is_created = kind in self._created or self.creates_any
        fields = {*field_hints(kind), *getattr(kind, "__match_args__", ())}
        self.declared |= fields
        members = (item for base in self._own_bases(kind) for item in vars(base).items())
        for name, value in members:
            self.declared.add(name)
            if name in _NEVER_CALLED or _is_generated(value, name):
                continue
            if name == "__new__" and is_created and not issubclass(kind, Enum):
                raise self.doubt(f"{kind.__name__}.__new__ may return any object")
            if name in CONSTRUCTORS:
                self._add_member(value if is_created else None, Role.NEW)
            elif name in fields or self._is_in_use(name, value):
                self._add_member(value, Role.ANY)
        if issubclass(kind, Enum):
            for member in kind.__members__.values():
                self.add(member)
        elif is_created:
            for default, factory in field_defaults(kind).values():
                self.add(factory if callable(factory) else default)

    def _is_in_use(self, name: str, value: object) -> bool:
        if name.startswith("__") and name.endswith("__"):
            return callable(value) or hasattr(value, "__get__")
        return name in self._attributes or (self.reads_any and type(value) is property)

    def _add_member(self, value: object, role: Role) -> None:
        """Add an attribute of a class, as Python binds it."""
        if type(value) is property:
            for accessor in value.fget, value.fset, value.fdel:
                self._add_member(accessor, role)
        elif type(value) is staticmethod:
            self.add(value.__func__)
        elif type(value) is classmethod:
            self.creates_any = True
            if role is Role.STATE:
                self.add_state()
            self.add(value.__func__)
        elif isinstance(value, QueryMethod):
            self.add(value.function, role)
        elif type(value) is FunctionType:
            self.add(value, role)
        elif not (isinstance(value, _FIELDS) or type(value).__name__ == "_tuplegetter"):
            if role is Role.STATE and hasattr(type(value), "__get__"):
                self.add_state()
            self.add(value)

    def _visit(self, value: object) -> None:
        kind = type(value)
        if harmless.is_harmless(value) or kind in harmless.VALUES or kind is object:
            return
        if is_among(value, harmless.COPIERS):
            self.creates_any = True
        elif isinstance(value, type) and self._is_authors(value):
            self.add_class(value, is_created=True)
        else:
            for part in self._parts_of(value):
                self.add(part)

    def _parts_of(self, value: Any) -> list[object]:
        kind = type(value)
        if kind is type(cache(len)):
            return [value.__wrapped__]
        if kind in (*harmless.CONTAINERS, MappingProxyType, partial, MethodType):
            return (
                held_by(value) if kind is not partial else [value.func, value.args, value.keywords]
            )
        if not self._is_authors(kind):
            name = getattr(value, "__qualname__", None) or f"a {kind.__name__}"
            raise self.doubt(f"{name} is not known to be harmless")
        self.add_class(kind)
        attributes = getattr(value, "__dict__", {})
        self.declared.update(name for name in attributes if not name.startswith("__"))
        if isinstance(value, Enum):
            return [part for name, part in attributes.items() if name != "__objclass__"]
        return [part for part in held_by(value) if part is not kind]


def _is_generated(value: object, name: str) -> bool:
    """Whether Python has added a method to the author's class, such as a dataclass's `__eq__`."""
    if not name.startswith("_"):
        return False
    function = getattr(value, "__func__", value)
    if isinstance(function, WrapperDescriptorType | MethodDescriptorType | BuiltinFunctionType):
        return name in (function.__name__, "_new_member_")
    if not isinstance(function, FunctionType):
        return False
    if function.__globals__.get("__name__") == "reprlib":  # It guards a `__repr__` against cycles.
        function = unwrap(function)
    is_compiled = function.__code__.co_filename == "<string>" and name.startswith("__")
    is_ordering = function.__module__ == "functools"  # from `total_ordering`
    return is_compiled or is_ordering or function.__globals__.get("__name__") in _GENERATORS
