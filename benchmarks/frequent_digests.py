"""`wraft`, but with digest rounds every few seconds. For a large State, they are minutes apart."""

import runpy
from math import inf
from unittest.mock import patch

from wraft.core._driver.agreement import pacer

if __name__ == "__main__":
    with patch.multiple(pacer, BYTES_PER_SECOND=inf, TIME_FRACTION=0.1):
        runpy.run_module("wraft", run_name="__main__")
