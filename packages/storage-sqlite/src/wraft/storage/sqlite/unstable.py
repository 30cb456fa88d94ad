"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from wraft.storage.sqlite._database import check_log, inode
from wraft.storage.sqlite._journal import DamageFound, sync_directory
