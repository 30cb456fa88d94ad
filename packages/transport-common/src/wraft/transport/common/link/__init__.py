"""The link between two members over one data channel: frames, handshake, sending and liveness.

Imports no other folder of this package, only the modules beside them. Has no I/O and no clock.
"""
