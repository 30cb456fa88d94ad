"""The mesh: connects a member with all others in its room, and reconnects after a failure.

Imports `signalling` and the modules beside it. Knows neither the browser nor aiortc: a
backend does the I/O (`backend.py`).
"""
