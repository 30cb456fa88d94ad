"""The log of a process."""

import logging
import sys


def write_log(level: str) -> None:
    """Write messages of this level and above to stderr."""
    logging.basicConfig(
        level=level.upper(), format="%(asctime)s %(levelname)s %(message)s", stream=sys.stderr
    )
