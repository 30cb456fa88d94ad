"""What a member remembers while it waits to start a cluster together with others."""

from msgspec import Struct, field

from wraft.core.types import NodeId


class ExpectedBootstrap(Struct):
    """A cluster that this member may start with others (``consensus.cluster.bootstrap``).

    Nothing of it is durable.
    """

    count: int
    """How many servers start it, this one included."""
    cluster: str
    """Its id, if this member becomes its first leader."""
    voters: frozenset[NodeId] = frozenset()
    """Its voters, once enough members are ready. Each of them must vote for this candidate."""
    waiting: set[NodeId] = field(default_factory=set)
    """The peers that wait for the same cluster, connected or not."""
