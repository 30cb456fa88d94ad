"""Several processes that share the rooms of one introducer: `wraft introducer --workers N`.

Processes can share a port with `SO_REUSEPORT`, but then the system spreads connections, not rooms.
So the parent accepts all connections, looks at the room in the request, and passes the socket on to
the worker of this room.
"""
