"""Runs the algorithm: passes it messages and time, and carries out what it returns.

Also keeps the pending requests of clients. Imports everything below: `journal`,
`state_machine`, `consensus`.
"""
