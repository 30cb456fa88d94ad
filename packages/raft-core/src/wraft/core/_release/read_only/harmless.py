"""The parts of the standard library that cannot modify a State.

A listed function modifies none of its arguments, and calls only their special methods and the
functions that it is given. So it stays harmless under any alias, and in any table.
"""

import bisect
import builtins
import copy
import dataclasses
import datetime as dt
import decimal
import functools
import hashlib
import heapq
import itertools
import json
import logging
import math
import operator
import re
import sys
import time
import zlib
from abc import ABC, ABCMeta
from collections import Counter, OrderedDict, defaultdict, deque
from enum import Enum, EnumType, Flag, IntEnum, IntFlag, ReprEnum, StrEnum
from typing import Any, Final, Generic, assert_never, cast
from uuid import UUID, uuid3, uuid5

import msgspec

from wraft.core import errors
from wraft.core._values.kinds import COLLECTIONS, Shape, classes_of


def _members(owner: object, names: str) -> list[Any]:
    return [getattr(owner, name) for name in names.split()]


def _public(*owners: object) -> set[str]:
    return {name for owner in owners for name in dir(owner) if not name.startswith("_")}


_MUTABLE: Final = (list, dict, set, bytearray, deque, Counter, OrderedDict, defaultdict)

VALUES: Final = (
    *classes_of(Shape.SCALAR),
    *(range, dt.timezone, re.Pattern, re.RegexFlag, msgspec.UnsetType),
)
"""The classes whose objects hold no others."""

CONTAINERS: Final = (*COLLECTIONS, deque, Counter, OrderedDict)

MAKERS: Final = (*_MUTABLE, sorted, heapq.nlargest, heapq.nsmallest)
"""They return a new container."""

MEASURES: Final = (len, int, float, str, bool, decimal.Decimal, dt.timedelta)
"""They return an immutable value."""

MODIFIERS: Final = (
    *_members(heapq, "heapify heappush heappop heappushpop heapreplace"),
    *_members(bisect, "insort_left insort_right"),
)
"""They modify their first argument, and nothing else."""

COPIERS: Final = (dataclasses.replace, dataclasses.asdict, msgspec.structs.replace, copy.replace)
"""They are harmless if creating an object of any class is."""

RESTRICTED: Final[dict[object, float]] = {
    **dict.fromkeys([copy.copy, copy.deepcopy, type, json.dumps], 1),
    print: math.inf,
}
"""Like `COPIERS`, but only in a call with this many arguments at most, and no keywords."""

_FUNCTIONS: Final = (
    *_members(builtins, "abs all any ascii bin chr divmod enumerate filter format hash hex"),
    *_members(builtins, "isinstance iter map max min next oct ord pow repr reversed round"),
    *_members(builtins, "sum zip NotImplemented Ellipsis"),
    *_members(bisect, "bisect_left bisect_right"),
    *_members(dt, "tzinfo"),
    *_members(functools, "cmp_to_key partial reduce"),
    *_members(hashlib, "blake2b md5 sha1 sha256"),
    *_members(heapq, "merge"),
    *_members(itertools, "accumulate batched chain combinations compress count cycle dropwhile"),
    *_members(itertools, "filterfalse groupby islice pairwise permutations product repeat starmap"),
    *_members(itertools, "takewhile zip_longest"),
    *_members(math, " ".join(_public(math))),
    *_members(msgspec.structs, "asdict astuple"),
    *_members(operator, "add sub mul truediv neg eq ne lt le gt ge itemgetter"),
    *_members(re, "compile escape findall finditer fullmatch match search split sub"),
    *_members(time, "time monotonic"),
    *_members(zlib, "crc32"),
    *(assert_never, cast, uuid3, uuid5, *VALUES, *CONTAINERS, *MAKERS, *MEASURES),
)
_IDS: Final = frozenset(map(id, _FUNCTIONS))

_OF_OTHER_MODULES: Final = {
    "statistics": "fmean mean median median_high median_low mode pstdev quantiles stdev variance",
    "fractions": "Fraction",
    "zoneinfo": "ZoneInfo",
    "unicodedata": "category combining normalize",
}
"""Modules that take long to import, and that only the State's code needs to."""

BASES: Final = frozenset(
    {object, str, int, float, tuple, ABC, Generic, *msgspec.Struct.__mro__}
    | {Enum, Flag, IntEnum, IntFlag, ReprEnum, StrEnum}
)
"""What the author's classes may inherit from, besides exceptions."""
METACLASSES: Final = frozenset({type, ABCMeta, EnumType, type(msgspec.Struct)})

_READS_MUTABLE: Final = _public(bytes, tuple, frozenset) | {
    *("get", "items", "keys", "values", "fromkeys", "most_common", "elements", "total", "maxlen")
}
MUTATORS: Final = frozenset(_public(*_MUTABLE) - _READS_MUTABLE)
"""The attributes of containers that modify them. Any that Python adds is among them."""

READERS: Final = (
    frozenset(_public(str, int, float, range, dt.datetime, dt.time, dt.timedelta))
    | _public(decimal.Decimal, UUID, re.Pattern, re.Match)
    | _READS_MUTABLE
    | {"name", "value", "args", "digest", "hexdigest", "from_iterable", "_asdict", "_fields"}
    | {"__name__", "debug", "info", "warning", "error", "exception", "critical", "utc"}
) - MUTATORS
"""The attributes that modify nothing, whichever of the listed classes their object has."""


def is_harmless(value: object) -> bool:
    """Whether this is a listed function or class, an exception's class, or a logger."""
    if id(value) in _IDS or type(value) is logging.Logger:
        return True
    if isinstance(value, type) and issubclass(value, BaseException):
        return value.__module__ in ("builtins", "decimal", errors.__name__)
    return any(
        value is found or type(value) is found
        for name, names in _OF_OTHER_MODULES.items()
        if name in sys.modules
        for found in _members(sys.modules[name], names)
    )


def is_among(value: object, functions: tuple[object, ...] | dict[object, float]) -> bool:
    """Like `in`, but it runs none of the author's code."""
    return any(value is function for function in functions)
