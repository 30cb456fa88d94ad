"""Unstable: what WRaft's other packages need from this one. It may change in any release."""
