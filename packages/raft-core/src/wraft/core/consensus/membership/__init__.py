"""Which members make up the cluster: its start, its changes, and whom it refuses."""
