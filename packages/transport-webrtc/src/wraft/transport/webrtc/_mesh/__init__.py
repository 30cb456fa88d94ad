"""The mesh: connects a member with all others in its room, and reconnects after a failure.

It is independent of the browser and of aiortc: each platform's transport does the I/O.
"""
