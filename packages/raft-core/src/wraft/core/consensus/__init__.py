"""The Raft algorithm: elections, replication, membership, reads.

Deterministic: time, randomness and messages come in, effects go out. No clock, no I/O, no await.
Imports `log`, `configuration` and `wire`.
"""
