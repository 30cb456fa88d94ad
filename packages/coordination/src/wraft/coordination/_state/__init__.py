"""The deterministic replicated state, with its commands and queries."""
