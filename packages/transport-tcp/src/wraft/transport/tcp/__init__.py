"""Encrypted TCP connections between the members of a cluster, for servers.

The members find each other by their addresses and need no introducer.
"""

from wraft.transport.tcp.address_book import AddressStore
from wraft.transport.tcp.addresses import parse_address
from wraft.transport.tcp.certificates import CertificateFiles
from wraft.transport.tcp.client import NoMemberFound, TcpClient
from wraft.transport.tcp.client_link import ClientLink
from wraft.transport.tcp.events import TcpEvent
from wraft.transport.tcp.listener import Listener
from wraft.transport.tcp.settings import ConnectSettings, TcpSettings
from wraft.transport.tcp.token_frames import verifier_of
from wraft.transport.tcp.transport import TcpTransport

__all__ = [
    "AddressStore",
    "CertificateFiles",
    "ClientLink",
    "ConnectSettings",
    "Listener",
    "NoMemberFound",
    "TcpClient",
    "TcpEvent",
    "TcpSettings",
    "TcpTransport",
    "parse_address",
    "verifier_of",
]
