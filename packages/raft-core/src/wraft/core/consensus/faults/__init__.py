"""Rare faults that the paper does not have, each in one module with its rules.

The other handlers call these functions where a fault matters. A member whose whole disk is lost is
a new member: ``membership.automatic`` gives it the place of the old one.
"""
