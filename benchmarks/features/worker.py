"""Runs a scene with the WRaft of its own Python: `worker MODULE:FUNCTION SIZES FOLDER`.

It prints an empty line when it is ready, and then answers each line `CASE SECONDS` with
the figures, as JSON. It stops its cluster at the end of its input.
"""

import asyncio
import json
import sys
from pathlib import Path
from pkgutil import resolve_name
from typing import Final

import msgspec

from benchmarks.features.cases import Sizes
from wraft.cli.open_files import raise_file_limit

_OVERRUN: Final = 300.0
"""Seconds after which a case counts as stuck."""


async def main(scene: str, encoded_sizes: str, folder: str) -> None:
    """Answer requests until the input ends."""
    sizes = msgspec.json.decode(encoded_sizes, type=Sizes)
    raise_file_limit(sizes.lists + sizes.watchers + 100)
    async with resolve_name(f"benchmarks.features.{scene}")(sizes, Path(folder)) as cases:
        print(flush=True)
        while line := await asyncio.to_thread(sys.stdin.readline):
            name, seconds = line.split()
            async with asyncio.timeout(_OVERRUN + 10 * float(seconds)):
                result = await cases[name](float(seconds))
            print(json.dumps(result if isinstance(result, dict) else {name: result}), flush=True)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
