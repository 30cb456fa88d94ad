"""Cluster membership: bootstrapping, changes, removal, and keeping other clusters out."""
