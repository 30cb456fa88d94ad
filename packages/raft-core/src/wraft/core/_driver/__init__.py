"""Runs the algorithm: feeds it messages and time, and executes its output.

The driver also tracks pending client requests. It imports `journal`, `state_machine` and
`consensus`.
"""
