"""The user's state: commands applied once each, in order, and saved in snapshots.

It does not know the algorithm. Imports `wire`, `interfaces` and `errors`.
"""
