"""The figures of a run, their table, and what a million windows need."""

from statistics import median
from typing import Final

from msgspec import Struct
from msgspec.structs import astuple

OURS: Final = "introducer"
KIB: Final = 1024
MIB: Final = KIB * KIB

KERNEL_MEMORY: Final = 3.8 * KIB
"""Bytes of the kernel for a connection: socket, inode, file and epoll entry. From /proc/slabinfo of
Linux 6.18, which only root can read."""
WINDOWS: Final = 1_000_000
PROCESS_CONNECTIONS: Final = 20_000
"""As many as one process should hold: they take about half of a core."""
VISIT: Final = 600
"""Seconds for which a window is open."""
SIGNALS: Final = 24
"""For each window that joins a room with two others: six to each of them, and six back."""


class Round(Struct, frozen=True):
    """One round of measurements of one server. Times are in seconds."""

    connections: float
    """Held at the same time."""
    memory: float
    """Bytes of the server's process for each connection."""
    joins: float
    """A second. Each is a new WebSocket, a join and its welcome."""
    join_processor: float
    """The server's processor time for a join."""
    idle_processor: float
    """The server's processor time for a connection, each second, while nobody sends."""
    p50: float
    """From one client to another, one signal at a time."""
    p99: float
    relays: float
    """Signals per second, 64 at a time."""
    relay_processor: float
    """The server's processor time for a signal, 64 at a time."""
    busy: float
    """The share of a core that the clients took while they joined. At 1 they are the limit."""


class Report(Struct, frozen=True):
    """All rounds of each server. Its JSON can be read by later versions of the benchmark."""

    machine: str
    revision: str
    rounds: dict[str, list[Round]]

    def median(self, server: str) -> Round:
        """Return the median of each figure."""
        return _medians(self.rounds[server])

    def ratio(self, server: str) -> Round:
        """Return the median of each figure's ratio: this server's by ours, in the same round."""
        pairs = zip(self.rounds[server], self.rounds[OURS], strict=True)
        return _medians([_ratios(theirs, ours) for theirs, ours in pairs])


def _medians(rounds: list[Round]) -> Round:
    return Round(*map(median, zip(*map(astuple, rounds), strict=True)))


def _ratios(theirs: Round, ours: Round) -> Round:
    pairs = zip(astuple(theirs), astuple(ours), strict=True)
    return Round(*(one / other if other else 0.0 for one, other in pairs))


_COLUMNS: Final = (
    ("held", "connections", 1.0, 0),
    ("KiB", "memory", 1 / KIB, 1),
    ("joins/s", "joins", 1.0, 0),
    ("us CPU", "join_processor", 1e6, 0),
    ("idle", "idle_processor", 1e6, 1),
    ("p50 us", "p50", 1e6, 0),
    ("p99 us", "p99", 1e6, 0),
    ("relays/s", "relays", 1.0, 0),
    ("us CPU", "relay_processor", 1e6, 0),
    ("clients", "busy", 1.0, 2),
)
"""Of the table: heading, field, factor, and decimals."""


def table(report: Report) -> str:
    """Format the report as text."""
    lines = [report.machine, "", _line("", [heading for heading, *_ in _COLUMNS])]
    for server in report.rounds:
        values = report.median(server)
        cells = [
            f"{getattr(values, field) * factor:,.{digits}f}"
            for _, field, factor, digits in _COLUMNS
        ]
        lines.append(_line(server, cells))
        if server != OURS:
            ratios = report.ratio(server)
            cells = [f"{getattr(ratios, field):.2f}" for _, field, *_ in _COLUMNS]
            lines.append(_line("  divided by ours", cells))
    return "\n".join([*lines, "", NOTES, "", million(report.median(OURS))])


def _line(name: str, cells: list[str]) -> str:
    return f"{name:18}" + "".join(f"{cell:>10}" for cell in cells)


NOTES: Final = """\
"KiB": memory of the process for each connection. "idle": microseconds of processor time for each
connection and second, while nobody sends. "p50", "p99": a signal of 1,000 bytes to another client,
one at a time; "relays/s": 64 at a time. "clients": the share of a core that the benchmark's clients
took while they joined."""


def million(ours: Round) -> str:
    """Calculate what a million windows need from the figures, step by step."""
    visits = WINDOWS / VISIT
    memory = ours.memory + KERNEL_MEMORY
    idle = WINDOWS * ours.idle_processor
    joins = visits * ours.join_processor
    relays = visits * SIGNALS * ours.relay_processor
    storm = PROCESS_CONNECTIONS / ours.joins
    return f"""\
A million windows, each open for {VISIT // 60} minutes in a room of three:
  processes  {WINDOWS:,} / {PROCESS_CONNECTIONS:,} connections = {WINDOWS / PROCESS_CONNECTIONS:.0f}
  memory     {WINDOWS:,} x ({ours.memory / KIB:.1f} + {KERNEL_MEMORY / KIB:.1f}) KiB \
= {WINDOWS * memory / MIB / KIB:.1f} GiB
  pings      {WINDOWS:,} x {ours.idle_processor * 1e6:.1f} us/s = {idle:.1f} cores
  joins      {WINDOWS:,} / {VISIT} s = {visits:,.0f}/s x {ours.join_processor * 1e6:.0f} us \
= {joins:.1f} cores
  signals    {visits:,.0f}/s x {SIGNALS} = {visits * SIGNALS:,.0f}/s \
x {ours.relay_processor * 1e6:.0f} us = {relays:.1f} cores
  together   {idle + joins + relays:.1f} cores
When a process ends, its {PROCESS_CONNECTIONS:,} windows join elsewhere: \
{PROCESS_CONNECTIONS:,} / {ours.joins:,.0f}/s = {storm:.0f} s of one core."""
