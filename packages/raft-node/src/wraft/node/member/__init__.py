"""One member: its state, storage and transport, put together."""
