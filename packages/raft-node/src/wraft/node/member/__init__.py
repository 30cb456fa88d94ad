"""One member: its data directory, state, storage and transport, put together.

Imports `errors`, and of the other packages wraft.core, wraft.storage.sqlite and
wraft.transport.webrtc.
"""
