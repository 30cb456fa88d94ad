"""Prints the figures as a Markdown table."""

from collections.abc import Iterable, Mapping, Sequence
from math import floor, log10
from statistics import median
from typing import Final, TypeAlias

from msgspec.structs import asdict

from benchmarks.features.cases import Sizes
from benchmarks.features.rows import Row

BEFORE: Final = "before"
AFTER: Final = "after"
ETCD: Final = "etcd"

Samples: TypeAlias = Mapping[str, Mapping[str, Sequence[float]]]
"""The figure of each round, by side and name."""


def table(rows: Iterable[Row], versions: Sequence[str], samples: Samples, sizes: Sizes) -> str:
    """Return the median and range of each row and version, and the ratios of the medians."""
    heads = ["row", *versions, "peer", *(f"{version} / peer" for version in versions)]
    if BEFORE in versions:
        heads.append(f"{AFTER} / {BEFORE}")
    lines = [heads, ["---", *["--:"] * (len(heads) - 1)]]
    lines += [_cells(row, versions, samples, sizes) for row in rows]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def _cells(row: Row, versions: Sequence[str], samples: Samples, sizes: Sizes) -> list[str]:
    def figures(side: str, name: str) -> list[float]:
        return [value * row.unit.factor for value in samples.get(side, {}).get(name, ())]

    ours = [figures(version, row.name) for version in versions]
    peers: list[list[float]] = [[] for _ in versions]
    peer_cell = ""
    if peer := row.peer:
        peers = [figures(ETCD if peer.is_etcd else version, peer.case) for version in versions]
        shown = peers[:1] if peer.is_etcd else peers
        peer_cell = f"{peer.title}: {'; '.join(map(_spread, shown))}"
    cells = [f"{row.title.format(**asdict(sizes))}, {row.unit.name}", *map(_spread, ours)]
    cells += [peer_cell, *map(_ratio, ours, peers, strict=False)]
    if BEFORE in versions:
        cells.append(_ratio(figures(AFTER, row.name), figures(BEFORE, row.name)))
    return cells


def _spread(values: Sequence[float]) -> str:
    if not values:
        return "not measured"
    return f"{_number(median(values))} ({_number(min(values))} to {_number(max(values))})"


def _ratio(values: Sequence[float], others: Sequence[float]) -> str:
    return _number(median(values) / median(others)) if values and any(others) else ""


def _number(value: float) -> str:
    """Keep at least three significant digits."""
    return f"{value:,.{max(2 - floor(log10(value)), 0)}f}" if value else "0"
