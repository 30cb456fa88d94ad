"""Keeps the states of all members equal: marks, rounds of digests, and repairs.

These parts gather the facts and act on them. Only `_driver.trust` judges.
"""
