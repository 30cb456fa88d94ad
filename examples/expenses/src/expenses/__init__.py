"""Splits the costs of a trip."""
