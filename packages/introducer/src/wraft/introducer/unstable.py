"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from wraft.introducer import _cli as cli
from wraft.introducer._handshake import KEEPER_PATH, parse_keeper_host, parse_origin
