"""The user's state: commands are applied in order, exactly once, and saved in snapshots.

These modules are independent of the algorithm. They import `wire`, `interfaces` and `errors`.
"""
