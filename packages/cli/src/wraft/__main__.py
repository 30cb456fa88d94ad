"""`python -m wraft` is the command `wraft`."""

import sys

from wraft.cli import main

sys.exit(main())
