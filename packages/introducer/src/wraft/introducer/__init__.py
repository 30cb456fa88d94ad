"""The introducer: a WebRTC signalling server through which members find each other.

Members that share a cluster key join the same room. The introducer relays their signals and reports
who joins and leaves. It never receives the key or the cluster's data, and a connected cluster does
not need it.

Run it with `wraft introducer`, or from Python with `serve`. See docs/reference/introducer.md for
the protocol.
"""

from wraft.introducer._handshake import KEEPER_PATH, parse_keeper_host, parse_origin
from wraft.introducer._ice_servers import IceServers
from wraft.introducer._limits import Limits
from wraft.introducer._websocket_server import KeeperError, Server, serve

__all__ = [
    "KEEPER_PATH",
    "IceServers",
    "KeeperError",
    "Limits",
    "Server",
    "parse_keeper_host",
    "parse_origin",
    "serve",
]
