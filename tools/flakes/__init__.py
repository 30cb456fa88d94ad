"""Simulates a heavily loaded machine, so that rare races in tests become frequent."""
