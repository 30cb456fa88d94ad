"""The Raft algorithm: elections, replication, membership, reads.

Deterministic: time, randomness and messages come in, effects go out. No clock, no I/O, no await.

Start with `raft`, which names the handler of each message, and `state`, which the handlers change.
The modules beside them follow the paper, `membership` follows chapter 4 of the thesis, and
`extensions` has what we added.
"""
