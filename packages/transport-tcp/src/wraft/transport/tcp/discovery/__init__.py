"""Finds the addresses of members in the local network. Imports zeroconf, which is optional."""
