"""Encrypted TCP connections between the members of a cluster, for servers.

The members find each other by their addresses and need no introducer.
"""

from wraft.transport.tcp._addresses import parse_address
from wraft.transport.tcp._client_connection import ClientConnection
from wraft.transport.tcp._peers import TcpEvent
from wraft.transport.tcp._transport import TcpTransport

__all__ = ["ClientConnection", "TcpEvent", "TcpTransport", "parse_address"]
