"""Everything that acts on a simulated cluster: clients, operators and faults.

Each actor schedules its own actions. Actors import the cluster, and not each other.
"""
