"""Imports all modules of the page that need no JavaScript: see `wraft.web.preloaded`."""

# ruff: noqa: F401  (to import them is all that this module does)

import random
import urllib.parse

import visualization.drawing.logs
import visualization.player
import visualization.source
import wraft.testing.scripts.notation
