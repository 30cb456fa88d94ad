"""Finds the mutable data that a State's code can reach outside the State, and remembers it."""

import gc
import sys
from collections import deque
from collections.abc import Collection, Iterable, Iterator
from functools import cache, partial
from inspect import getattr_static
from itertools import compress
from operator import gt
from types import (
    CodeType,
    FunctionType,
    MappingProxyType,
    MethodType,
    ModuleType,
    NoneType,
)
from typing import Any, Final

from wraft.core._pace import Pace
from wraft.core._state_machine.annotations import types_in
from wraft.core._state_machine.parts import field_names, field_setter, has_fields, is_hashable

SMALL: Final = 500
"""Counting the references to this many objects takes about as long as applying a command."""

_ATOMIC: Final = frozenset({str, int, float, bool, bytes, NoneType})
_HOLDERS: Final = (tuple, frozenset, partial, MethodType, MappingProxyType)
_CACHE: Final = type(cache(len))


class GlobalData:
    """The mutable objects in a State's globals, class variables, defaults and caches.

    :param commands: the type of its commands
    :param states: the ids of the State's own copies, which a global may hold
    """

    def __init__(self, kind: type, commands: Any, states: Collection[int], pace: Pace) -> None:
        self._pace = pace
        self._packages = frozenset(base.__module__.partition(".")[0] for base in kind.__mro__)
        self._states = states
        self._misses: dict[Any, int] = {}
        """For each function with ``functools.cache``, its misses when it was last searched."""
        self._cached: dict[Any, list[object]] = {}
        self._contents: dict[int, object] = {}
        """What each object contained when it was found, by its id."""
        roots: list[Any] = [kind]
        for node in (*types_in(kind), *types_in(commands)):
            roots.append(getattr(node, "cls", None))
            for field in getattr(node, "fields", ()):
                roots += field.default, field.default_factory
        self._small, self._large = self._find(roots)
        self._contents = {id(one): _contents_of(one) for one in self._small + self._large}

    def __bool__(self) -> bool:
        return bool(self._contents or self._misses)

    def __contains__(self, value: object) -> bool:
        return id(value) in self._contents

    def objects(self, *, with_large: bool) -> list[object]:
        """Return the objects, with or without the rows of large tables."""
        objects = self._small + self._large if with_large else self._small
        for cached in self._cached.values():
            if with_large or len(cached) <= SMALL:
                objects = objects + cached
        return objects

    def search_caches(self, *, with_large: bool) -> list[object]:
        """Find what has been cached since the last call, and return it."""
        new: list[object] = []
        for function, misses in list(self._misses.items()):
            info, old = function.cache_info(), self._cached.get(function, [])
            if info.misses == misses or (max(info.currsize, len(old)) > SMALL and not with_large):
                continue
            self._misses[function] = info.misses
            earlier = {id(one): self._contents.pop(id(one)) for one in old}
            small, large = self._find([one for one in _parts_of(function) if not callable(one)])
            self._cached[function] = found = small + large
            for one in found:
                if id(one) not in earlier:
                    earlier[id(one)] = _contents_of(one)
                    new.append(one)
                self._contents[id(one)] = earlier[id(one)]
        return new

    def forget_cached(self, ids: set[int]) -> None:
        """Clear the caches with these objects, which may have changed before they were found."""
        for function, cached in self._cached.items():
            if ids and not ids.isdisjoint(map(id, cached)):
                function.cache_clear()
                self._misses[function] = -1

    def has_changed(self, value: object) -> bool:
        """Whether one of the objects has other items or fields than when it was found."""
        before, now = self._contents[id(value)], _contents_of(value)
        return before != now or (isinstance(before, dict) and list(before) != list(now))

    def with_parts(self, values: Iterable[object]) -> list[object]:
        """Return these objects, and all that they contained when they were found."""
        found: dict[int, object] = {}
        todo = list(values)
        while todo:
            if isinstance(value := todo.pop(), tuple):
                todo += value
            elif value in self and id(value) not in found:
                found[id(value)] = value
                todo += _parts_of(self._contents[id(value)])
        return list(found.values())

    def restore(self, value: Any) -> None:
        """Undo the changes to one of the objects."""
        contents: Any = self._contents[id(value)]
        if has_fields(type(value)):
            for name, part in contents.items():
                field_setter(type(value))(value, name, part)
        else:
            value.clear()
            (value.update if isinstance(value, dict | set) else value.extend)(contents)

    def _find(self, roots: list[Any]) -> tuple[list[object], list[object]]:
        """Return the unknown mutable objects: first the few outside large tables, then the rest."""
        seen: dict[int, object] = dict.fromkeys(self._states)
        small: list[object] = []
        large: list[object] = []
        todo = deque([(roots, 1)])  # Each with an estimate of how many similar objects there are.
        while todo:
            values, similar = todo.popleft()
            for value in values:
                if id(value) in seen or id(value) in self._contents:
                    continue
                seen[id(value)] = value
                self._pace.add()
                is_usual = type(value) in (dict, list, set)
                if not is_usual and (used := self._used_by(value)) is not None:
                    todo.appendleft((used, 1))
                    continue
                if is_usual or not is_hashable(value) or _has_mutable_fields(value):
                    (small if similar <= SMALL and len(small) < SMALL else large).append(value)
                elif not (isinstance(value, _HOLDERS) or self._is_authors(type(value))):
                    continue
                if parts := _parts_of(value):
                    todo.append((parts, similar * len(parts)))
        return small, large

    def _used_by(self, value: Any) -> list[object] | None:
        """Return what a piece of code uses, or None if the value is data."""
        if isinstance(value, type | FunctionType):
            return list(_named_by(value)) if self._is_authors(value) else []
        if isinstance(value, property):
            return [value.fget]
        if isinstance(value, staticmethod | classmethod):
            return [value.__func__]
        if callable(value) and (wrapped := getattr_static(value, "__wrapped__", None)):
            if type(value) is _CACHE and self._is_authors(value):
                self._misses.setdefault(value, 0)
            return [wrapped]  # such as a command
        return None

    def _is_authors(self, code: object) -> bool:
        return _is_authors(str(code.__module__), self._packages)


class References:
    """Notices which of some objects gain a reference."""

    def __init__(self, objects: list[object]) -> None:
        self._objects = objects
        self._counts = list(map(sys.getrefcount, objects))

    def have_grown(self) -> bool:
        """Whether one of them has more references than at the start."""
        counts = list(map(sys.getrefcount, self._objects))
        return counts != self._counts and any(map(gt, counts, self._counts))

    def grown(self) -> list[object]:
        """Return those that have. The result holds references too."""
        counts = list(map(sys.getrefcount, self._objects))
        return list(compress(self._objects, map(gt, counts, self._counts)))

    def select(self, ids: set[int]) -> list[object]:
        """Return those with these ids."""
        return list(compress(self._objects, map(ids.__contains__, map(id, self._objects))))


def _has_mutable_fields(value: object) -> bool:
    """Whether it is hashable only because its class has ``eq=False``."""
    return has_fields(type(value)) and type(value).__eq__ is object.__eq__


def _contents_of(value: Any) -> Any:
    if isinstance(value, dict):
        return dict(value)
    if isinstance(value, set):
        return set(value)
    if isinstance(value, list | deque | bytearray):
        return list(value)
    if has_fields(type(value)):
        return {name: getattr(value, name, None) for name in field_names(type(value))}
    return None


def _parts_of(value: object) -> list[Any]:
    return [part for part in gc.get_referents(value) if type(part) not in _ATOMIC]


@cache
def _is_authors(module: str, packages: frozenset[str]) -> bool:
    package = module.partition(".")[0]
    if package in {"wraft", "msgspec"} or package in sys.stdlib_module_names:
        return False
    file = getattr(sys.modules.get(module), "__file__", "")
    return package in packages or "-packages" not in str(file)


def _named_by(code: type | FunctionType) -> Iterator[object]:
    if isinstance(code, type):
        yield from code.__bases__
        for name, value in vars(code).items():
            if not name.endswith("_") or isinstance(value, FunctionType):
                yield value
        return
    yield from (*(code.__defaults__ or ()), *(code.__kwdefaults__ or {}).values())
    for cell in code.__closure__ or ():
        yield from gc.get_referents(cell)
    names, namespaces = sorted(set(_names_in(code.__code__))), [code.__globals__]
    for namespace in namespaces:  # It grows, to follow `package.module.DEFAULTS`.
        for value in map(namespace.get, names):
            if not isinstance(value, ModuleType):
                yield value
            elif value.__name__ not in {*sys.stdlib_module_names, *map(_name_of, namespaces)}:
                namespaces.append(vars(value))


def _name_of(namespace: dict[str, Any]) -> object:
    return namespace.get("__name__")


def _names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from _names_in(inner)
