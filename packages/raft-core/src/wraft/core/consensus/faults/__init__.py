"""Rare faults that the paper does not have, each in one module with its rules.

The other handlers call these functions where a fault matters.
"""
