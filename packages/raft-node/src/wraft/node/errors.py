"""Errors that are raised before a member starts, or instead of it. Nothing was changed.

NodeError
|-- UnknownState             the name of a State cannot be resolved
|-- DataDirectoryInUse       another process runs the member of this data directory
|-- DataDirectoryRefused     the data directory belongs to something else, or cannot be used
`-- NotConnected             a client has found no member
    `-- ClientRefused        the members have another cluster key, or another State

Every message says what to do. Errors of a running member are in `wraft.core.errors`.
"""


class NodeError(Exception):
    """Base class of all errors of wraft-node."""


class UnknownState(NodeError):
    """There is no State with this name, or the name is that of something else."""


class DataDirectoryInUse(NodeError):
    """Another process runs the member of this data directory."""


class DataDirectoryRefused(NodeError):
    """The data directory is another cluster's or another state's, or cannot be used."""


class NotConnected(NodeError):
    """A client has found no member in time."""


class ClientRefused(NotConnected):
    """The members have another cluster key than the client, or another State than it needs."""
