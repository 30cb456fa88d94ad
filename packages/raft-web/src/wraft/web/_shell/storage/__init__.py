"""What a window stores: a member's journal, the list of clusters, and the space that is left.

Imports the storage packages.
"""
