"""Admission: who may use the introducer, and how much of it each client address.

No I/O. Imports nothing of the package but `limits`.
"""
