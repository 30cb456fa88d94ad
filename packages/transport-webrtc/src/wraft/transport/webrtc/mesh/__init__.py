"""The mesh: connects a member with all others in its room, and reconnects after a failure.

It knows neither the browser nor aiortc: the transport of each platform does the I/O.
"""
