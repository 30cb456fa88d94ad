"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from wraft.transport.tcp._addresses import parse_address
from wraft.transport.tcp._client import NoMemberFound, TcpClient
from wraft.transport.tcp._control_frames import verifier_of
