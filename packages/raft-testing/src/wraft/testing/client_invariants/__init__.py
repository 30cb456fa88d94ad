"""What clients of a simulated cluster can rely on, checked by what they have seen.

This package may import the invariants' base and the linearizability checker.
"""
