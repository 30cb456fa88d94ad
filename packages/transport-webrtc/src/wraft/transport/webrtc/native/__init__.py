"""The transport of a process without a browser, over aiortc and websockets.

Only this folder touches the internals of aiortc 1.16 and
aioice 0.13, and only in the objects of its own connections.
"""
