"""Finds the mutable data that a State's code can reach outside the State, and remembers it."""

import sys
from collections import deque
from collections.abc import Collection, Iterable
from functools import cache, partial
from itertools import compress
from operator import gt
from types import (
    FunctionType,
    MappingProxyType,
    MethodType,
)
from typing import Any, Final

from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._protection.reachable import Author, held_by, is_code, walk
from wraft.core._values.annotations import types_in
from wraft.core._values.kinds import COLLECTIONS, MAPPINGS
from wraft.core._values.structure import field_names, field_setter, has_fields, is_hashable

SMALL: Final = 500
"""Counting the references to this many objects takes about as long as applying a command."""

_HOLDERS: Final = (*COLLECTIONS, partial, MethodType, MappingProxyType)
"""Objects that can hold mutable data, even if they count as immutable themselves."""
_CACHE: Final = type(cache(len))


class GlobalData:
    """The mutable objects in a State's globals, class variables, defaults and caches.

    :param commands: the type of its commands
    :param states: the ids of the State's own copies, which a global may hold
    """

    def __init__(
        self, kind: type, commands: Any, states: Collection[int], meter: ProgressMeter
    ) -> None:
        self._meter = meter
        self._author = Author.of(kind)
        self._states = states
        self._misses: dict[Any, int] = {}
        """For each function with `functools.cache`, its misses when it was last searched."""
        self._cached: dict[Any, list[object]] = {}
        self._contents: dict[int, object] = {}
        """What each object contained when it was found, by its id."""
        roots: list[Any] = [kind]
        for node in (*types_in(kind), *types_in(commands)):
            roots.append(getattr(node, "cls", None))
            for field in getattr(node, "fields", ()):
                roots += field.default, field.default_factory
        self._small, self._large = self._find(roots)
        self._contents = {id(value): _contents_of(value) for value in self._small + self._large}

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

    def are_always_counted(self, values: Iterable[object]) -> bool:
        """Whether none of these is in a large table, or in a cache, which may become one."""
        return set(map(id, values)) <= set(map(id, self._small))

    def search_caches(self, *, with_large: bool) -> list[object]:
        """Find what has been cached since the last call, and return it."""
        new: list[object] = []
        for function, misses in list(self._misses.items()):
            info, old = function.cache_info(), self._cached.get(function, [])
            if info.misses == misses or (max(info.currsize, len(old)) > SMALL and not with_large):
                continue
            self._misses[function] = info.misses
            earlier = {id(value): self._contents.pop(id(value)) for value in old}
            small, large = self._find([value for value in held_by(function) if not callable(value)])
            self._cached[function] = found = small + large
            for value in found:
                if id(value) not in earlier:
                    earlier[id(value)] = _contents_of(value)
                    new.append(value)
                self._contents[id(value)] = earlier[id(value)]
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
                todo += held_by(self._contents[id(value)])
        return list(found.values())

    def restore(self, value: Any) -> None:
        """Undo the changes to one of the objects."""
        contents: Any = self._contents[id(value)]
        if has_fields(type(value)):
            for name, part in contents.items():
                field_setter(type(value))(value, name, part)
        elif isinstance(value, dict | set):
            value.clear()
            value.update(contents)
        else:
            value.clear()
            value.extend(contents)

    def _find(self, roots: list[Any]) -> tuple[list[object], list[object]]:
        """Return the unknown mutable objects: first the few outside large tables, then the rest."""
        small: list[object] = []
        large: list[object] = []
        for value, similar in walk(roots, self._enters):
            if type(value) is _CACHE and self._author.wrote(value.__module__):
                self._misses.setdefault(value, 0)
            if not _is_mutable_data(value):
                continue
            if similar <= SMALL and len(small) < SMALL:
                small.append(value)
            else:
                large.append(value)
        return small, large

    def _enters(self, value: object) -> bool:
        """Whether this is unknown mutable data, or may lead to some."""
        self._meter.add()
        if id(value) in self._states or id(value) in self._contents:
            return False
        if _is_mutable_data(value) or isinstance(value, _HOLDERS):
            return True
        if isinstance(value, type | FunctionType):
            return self._author.wrote(value.__module__)
        return is_code(value) or self._author.wrote(type(value).__module__)


class References:
    """Notices which of some objects gain a reference."""

    def __init__(self, objects: list[object]) -> None:
        self._objects = objects
        self._counts = list(map(sys.getrefcount, objects))

    def have_grown(self) -> bool:
        """Whether one of them has more references than at the start."""
        counts = list(map(sys.getrefcount, self._objects))
        return counts != self._counts and any(map(gt, counts, self._counts, strict=False))

    def grown(self) -> list[object]:
        """Return those that have. The result holds references too."""
        counts = list(map(sys.getrefcount, self._objects))
        return list(compress(self._objects, map(gt, counts, self._counts, strict=False)))

    def select(self, ids: set[int]) -> list[object]:
        """Return those with these ids."""
        return list(compress(self._objects, map(ids.__contains__, map(id, self._objects))))


def _is_mutable_data(value: object) -> bool:
    kind = type(value)
    if kind in (dict, list, set):
        return True
    if is_code(value):
        return False
    is_hashed_by_identity = has_fields(kind) and kind.__eq__ is object.__eq__  # `eq=False`
    return is_hashed_by_identity or not is_hashable(value)


def _contents_of(value: Any) -> Any:
    if isinstance(value, MAPPINGS):
        return dict(value)
    if isinstance(value, set):
        return set(value)
    if isinstance(value, list | deque | bytearray):
        return list(value)
    if has_fields(type(value)):
        return {name: getattr(value, name, None) for name in field_names(type(value))}
    return None
