"""The one table of clocks and other sources of values that differ between members.

The check of a State's source (`_release.side_effects`) and the watch of a running command
(`determinism.watch`) both read it. For the modules that consist of such sources, it lists what is
harmless instead, so a function that Python adds to them is refused without being named here.
"""

import sys
from enum import Enum, auto
from math import inf
from typing import Final, NamedTuple


class Source(Enum):
    """Where a function gets a value that differs between members."""

    CLOCK = auto()
    DATE = auto()
    """The clock, as a date or a `datetime`."""
    ZONE = auto()
    RANDOM = auto()
    ID = auto()
    UUID = auto()


class Clock(NamedTuple):
    """A function that must not run in a command."""

    source: Source
    max_arguments: float = inf
    """With more arguments than this, it computes its result from them."""
    is_tolerated: bool = False
    """See `Problem.is_tolerated`."""


def _rows(module: str, names: str, row: Clock) -> dict[str, Clock]:
    return {f"{module}.{name}": row for name in names.split()}


_TIMES: Final = "time monotonic perf_counter process_time thread_time clock_gettime"
_DRAWS: Final = """
    random choice choices randint randrange sample shuffle uniform gauss getrandbits randbytes
    normalvariate expovariate triangular betavariate binomialvariate gammavariate lognormvariate
    paretovariate vonmisesvariate weibullvariate SystemRandom
"""
_CLOCKS: Final = {
    **_rows("time", f"{_TIMES} {_TIMES.replace(' ', '_ns ')}_ns", Clock(Source.CLOCK)),
    **_rows("time", "gmtime asctime", Clock(Source.DATE, 0)),
    **_rows("time", "strftime", Clock(Source.DATE, 1)),
    **_rows("time", "localtime ctime mktime", Clock(Source.ZONE, is_tolerated=True)),
    **_rows("datetime", "datetime.now datetime.utcnow datetime.today", Clock(Source.DATE)),
    **_rows("datetime", "date.today", Clock(Source.DATE)),
    **_rows("datetime", "datetime.fromtimestamp date.fromtimestamp", Clock(Source.ZONE, 1)),
    **_rows("datetime", "datetime.astimezone", Clock(Source.ZONE, 0, is_tolerated=True)),
    **_rows("django.utils.timezone", "now", Clock(Source.DATE)),
    **_rows("arrow", "now utcnow", Clock(Source.DATE)),
    **_rows("pendulum", "now", Clock(Source.DATE)),
    **_rows("random", _DRAWS, Clock(Source.RANDOM)),
    **_rows("random", "Random", Clock(Source.RANDOM, 0)),
    **_rows("secrets", "choice randbelow randbits SystemRandom", Clock(Source.RANDOM)),
    **_rows("secrets", "token_bytes token_hex token_urlsafe", Clock(Source.ID)),
    **_rows("uuid", "uuid1 uuid4 uuid6 uuid7", Clock(Source.UUID)),
    **_rows("uuid", "uuid8", Clock(Source.UUID, 2, is_tolerated=True)),
    **_rows("os", "urandom", Clock(Source.ID)),
    **_rows("os", "getrandom getpid", Clock(Source.ID, is_tolerated=True)),
    **_rows("os", "times", Clock(Source.CLOCK, is_tolerated=True)),
}

_NAMESPACES: Final = "NAMESPACE_DNS NAMESPACE_OID NAMESPACE_URL NAMESPACE_X500"
_MODULES: Final = {
    "time": (Source.CLOCK, "sleep strptime struct_time"),
    "random": (Source.RANDOM, ""),
    "secrets": (Source.RANDOM, "compare_digest"),
    "uuid": (Source.UUID, f"UUID SafeUUID uuid3 uuid5 NIL MAX {_NAMESPACES}"),
}
"""The source of everything in these modules that has no row, except for the harmless names."""


def clock_named(name: str, arguments: float = 0) -> Clock | None:
    """Return the row for a dotted name, if it is a clock when it gets this many arguments.

    One of the modules itself counts too, because whoever holds it can reach its clocks.
    """
    if row := _CLOCKS.get(name):
        return row if arguments <= row.max_arguments else None
    module, _, rest = name.partition(".")
    if module not in _MODULES:
        return None
    source, harmless = _MODULES[module]
    member = rest.partition(".")[0]
    if row := _CLOCKS.get(f"{module}.{member}"):
        return row if row.max_arguments == inf else None
    # After `import *`, every builtin may seem to come from the module.
    if member and (member in harmless.split() or not hasattr(sys.modules.get(module), member)):
        return None
    return Clock(source, is_tolerated=True)
