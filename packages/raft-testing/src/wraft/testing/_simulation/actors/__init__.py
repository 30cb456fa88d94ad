"""Everything that acts on a simulated cluster: clients, operators and faults.

Each actor schedules its own actions. The cluster is unaware of the actors.
"""
