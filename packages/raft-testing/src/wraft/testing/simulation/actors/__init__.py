"""Everything that acts on a simulated cluster: clients, operators and faults.

Each actor schedules its own actions. The cluster does not know them.
"""
