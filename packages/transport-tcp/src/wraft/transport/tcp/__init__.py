"""Encrypted TCP connections between the members of a cluster, for servers.

The members find each other by their addresses and need no introducer.
"""

from wraft.transport.common.events import AddressFailed
from wraft.transport.tcp.address_book import AddressStore
from wraft.transport.tcp.certificates import CertificateFiles
from wraft.transport.tcp.clients.tcp_client import NoMemberFound, TcpClient
from wraft.transport.tcp.events import TcpEvent
from wraft.transport.tcp.settings import ConnectSettings, TcpSettings
from wraft.transport.tcp.transport import TcpTransport

__all__ = [
    "AddressFailed",
    "AddressStore",
    "CertificateFiles",
    "ConnectSettings",
    "NoMemberFound",
    "TcpClient",
    "TcpEvent",
    "TcpSettings",
    "TcpTransport",
]
