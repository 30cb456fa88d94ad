"""Members that are started to form one cluster never start two.

Source: ``wraft.core.consensus.cluster.bootstrap``.

A member that crashes before its first configuration is durable has started nothing. So a cluster
exists once a member has its configuration and knows that its log is durable.
"""

from wraft.core.consensus.effects import Output
from wraft.testing.invariants.base import Invariant, MemberView


class OneCluster(Invariant):
    """See the description of this module."""

    name = "one cluster"

    def __init__(self) -> None:
        self._cluster = ""

    def stepped(self, member: MemberView, output: Output) -> None:
        cluster = member.configuration.cluster
        if cluster == self._cluster or not cluster or not member.durable_index:
            return
        if self._cluster:
            raise self.fail(f"{member.node_id} is in cluster {cluster}, not in {self._cluster}")
        self._cluster = cluster
