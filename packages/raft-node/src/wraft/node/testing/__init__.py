"""Clusters of real members for tests: `Cluster`, and the pytest fixture `raft_cluster`.

Imports `member`, and the package introducer.
"""

from wraft.node.testing.cluster import Cluster, MakeCluster, WaitTimedOut

__all__ = ["Cluster", "MakeCluster", "WaitTimedOut"]
