"""The Raft algorithm: elections, replication, membership, reads.

Deterministic: time, randomness and messages come in, effects go out. No clock, no I/O, no await.

Start with `raft`, which names the handler of each message, and `state` and `leadership`, which the
handlers change. `membership` changes the members. `faults` has what the paper has not: lost
records, cloned journals, and entries that a member cannot apply.
"""
