"""Monitoring: what operators and their programs learn about a running introducer."""
