"""Runs the algorithm: feeds it messages and time, and executes its output.

Read `driver` for the order of a step, and `trust` for when a member may serve, take a snapshot or
vouch for its state. `assembly` shows how the parts are connected.
"""
