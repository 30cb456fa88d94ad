"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from wraft.transport.keeper import _frames as frames
from wraft.transport.keeper._connection import is_keeper_address
from wraft.transport.keeper._frames import PATH, SEAL_BYTES, encode_frame, keeper_id_of
from wraft.transport.keeper._platform import Platform
