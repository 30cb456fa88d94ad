"""What this implementation adds to Raft, each in one module with its rules and its state.

The modules that follow the paper meet an extension only as a named call. On the hot path an ``if``
guards that call, so an extension that is not in use costs no call.
"""
