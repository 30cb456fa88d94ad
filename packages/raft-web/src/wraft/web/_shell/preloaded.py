"""Imports all modules that a page needs and that need no JavaScript.

After the first visit, a worker imports this module and snapshots Python's memory (see
`_static/python.mjs`), and later visits start from that snapshot. No module imported here may
therefore use JavaScript objects, draw a random number, read the clock or open a file at import
time. A page imports all other modules at startup.
"""

# ruff: noqa: F401  (to import them is all that this module does)

import encodings.utf_16_le  # Local storage counts its size in these units.
import hashlib
import hmac
import logging
import secrets

import anyio

import wraft.core._api.log_tail
import wraft.core._observability.fault_tolerance
import wraft.core.recovery
import wraft.storage.indexeddb
import wraft.storage.localstorage
import wraft.transport.keeper
import wraft.transport.webrtc._browser
import wraft.transport.webrtc._transport
import wraft.web._shell.hosts
import wraft.web._shell.page.settings
import wraft.web._shell.runtime.event_loop
import wraft.web._shell.session.runner
import wraft.web._shell.session.viewer_session
import wraft.web._shell.ui.document
import wraft.web._shell.ui.overview
import wraft.web._view.javascript
import wraft.web._view.rendering
import wraft.web.app

anyio.get_available_backends()  # imports the backend for asyncio, which is a private module
