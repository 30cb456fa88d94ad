"""The Raft algorithm: elections, replication, membership, reads.

It is deterministic and free of I/O: time, randomness and messages come in, and effects go out.

Start with `raft`, which maps each message to its handler, and `state`, on which the handlers
operate. The other modules follow the Raft paper, `membership` follows chapter 4 of Ongaro's thesis,
and `extensions` contains our additions. `fetching` reuses the handlers to catch up from a keeper.
"""
