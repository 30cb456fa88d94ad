"""Corrections of aiortc 1.16 and aioice 0.13, through their private parts.

They change only the objects of this package's connections. Other users of the two libraries in the
process are not affected.
"""
