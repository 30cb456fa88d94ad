"""Which members make up the cluster: its start, its changes, and what it refuses.

Functions over the consensus state, like the other handlers in `consensus`.
"""
