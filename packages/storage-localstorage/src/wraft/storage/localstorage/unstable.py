"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from wraft.storage.localstorage._area import keys_under
from wraft.storage.localstorage._stored_clusters import find_member, free_space
