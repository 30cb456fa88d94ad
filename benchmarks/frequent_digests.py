"""`wraft`, but with digest rounds every few seconds. For a large State, they are minutes apart."""

import runpy
from math import inf
from unittest.mock import patch

from wraft.core._driver import corruption

if __name__ == "__main__":
    with patch.multiple(corruption, DIGEST_BYTES_PER_SECOND=inf, DIGEST_TIME_FRACTION=0.1):
        runpy.run_module("wraft", run_name="__main__")
