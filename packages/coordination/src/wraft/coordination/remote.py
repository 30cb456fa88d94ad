"""For programs that carry the calls of a `MemberConnection` to a member in another process.

Commands and queries are msgspec Structs. The member decodes them as `Command` and `AnyQuery`, and
passes them to a `NodeConnection`. `Access` checks them for a client with limited rights.
"""

from wraft.coordination.access import Access
from wraft.coordination.client.connection import NodeConnection
from wraft.coordination.state.commands import Command
from wraft.coordination.state.queries import AnyQuery, GetEntry, GetRevision, Query

__all__ = ["Access", "AnyQuery", "Command", "GetEntry", "GetRevision", "NodeConnection", "Query"]
