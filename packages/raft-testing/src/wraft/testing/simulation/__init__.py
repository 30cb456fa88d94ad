"""A simulated cluster in one thread, with virtual time, network and storages.

A seed always gives the same history. ``world.simulate`` runs one. This package may import all of
``wraft.core`` except ``node``, and the invariants.
"""
