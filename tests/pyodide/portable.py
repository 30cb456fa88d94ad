"""Computes what "Write a State" recommends, and prints a digest of each result as JSON."""

import hashlib
import json
import math
import re
import struct
import sys
import zlib
import zoneinfo
from collections.abc import Sequence
from datetime import date, datetime
from decimal import Decimal

NUMBERS = [n * 0.37 + 0.01 for n in range(1, 2000)]
DECIMALS = [Decimal(x) for x in NUMBERS[:200]]
LETTERS = "".join(chr(n) for n in range(0x20000) if not 0xD800 <= n < 0xE000)
DAYS = [date(year, 1, 2) for year in (1, 26, 999, 2026, 9999)]


def recommended() -> dict[str, object]:
    """Return the results by the code that the guide shows."""
    zoneinfo.reset_tzpath([])
    zones = map(zoneinfo.ZoneInfo, ("Europe/Berlin", "America/Asuncion", "Australia/Lord_Howe"))
    times = range(-(2**31), 2**33, 10**7)
    return {
        "math.fsum": [math.fsum([x / 7, x * 1.1, 1e9 / x, -x / 3]) for x in NUMBERS],
        "x * x": [x * x for x in NUMBERS],
        "math.sqrt": [math.sqrt(x) for x in NUMBERS],
        "math.hypot": [math.hypot(x, 3.3, x / 3) for x in NUMBERS],
        "Decimal": [(x ** Decimal("1.7"), x.exp(), x.ln()) for x in DECIMALS],
        "math.inf": min(math.inf, 2**70),
        "2**63": [2**63 // n % 2**40 for n in range(1, 100)],
        'struct.pack("<q", n)': [struct.pack("<q", n) for n in (-1, 2**40)],
        "zlib.crc32": zlib.crc32(LETTERS.encode()),
        "hashlib.sha256": hashlib.sha256(LETTERS.encode()).digest(),
        "sorted": [sorted({*NUMBERS, 2**40}), sorted(set(LETTERS))],
        "text.encode().lower()": LETTERS.encode().lower(),
        "re.ASCII": re.findall(r"\w+|[a-z]", LETTERS, re.ASCII | re.IGNORECASE),
        "isoformat()": [day.isoformat() for day in DAYS],
        'f"{day.year:04}"': [f"{day.year:04}" for day in DAYS],
        "tzdata": [str(datetime.fromtimestamp(time, zone)) for zone in zones for time in times],
        "math.isfinite": sorted(filter(math.isfinite, [math.nan, 1, 0, math.nan, -1, math.inf])),
        "round": [(x + 0.1, x - 0.1, x / 7, x % 0.7, round(x, 2), f"{x:.3f}") for x in NUMBERS],
    }


def report() -> None:
    """Print the digests, and that of a known difference."""
    results = {**recommended(), "sys.maxsize": sys.maxsize}
    texts = {name: ascii(result).encode() for name, result in results.items()}
    print(json.dumps({name: hashlib.sha256(text).hexdigest() for name, text in texts.items()}))


async def main(_arguments: Sequence[str]) -> None:
    """Called by `tools.in_pyodide`."""
    report()
