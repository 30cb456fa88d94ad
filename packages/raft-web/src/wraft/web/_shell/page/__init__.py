"""The parts of a page that need no member: its messages, errors, address and settings."""
