"""A single-threaded cluster simulator with virtual time, network and storage.

The same seed always produces the same history; `world.simulate` runs one. This package may import
the invariants, and all of `wraft.core` except `node`.
"""
