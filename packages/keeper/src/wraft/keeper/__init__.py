"""The keeper server, which votes for any number of clusters and stores their encrypted logs.

`wraft introducer --keep DIR` runs it and provides its WebSockets. Its Raft rules are in
`wraft.core._keeper`, and its protocol is in `wraft.transport.keeper.frames`.
"""

from wraft.keeper._database import DatabaseError
from wraft.keeper._server import KeeperServer, MemberConnection, MemberSocket, Statistics
from wraft.keeper._stored_copy import Limits

__all__ = [
    "DatabaseError",
    "KeeperServer",
    "Limits",
    "MemberConnection",
    "MemberSocket",
    "Statistics",
]
