"""One simulated member, with its state, storage, clock and timer.

This package may import the schedule, the random events and the profile, but not the cluster.
"""
