"""Our additions to Raft, each in one module with its rules. ``extension_state`` has their state.

The modules that follow the paper use an extension only through named calls. On the hot path, an
``if`` guards each call, so an unused extension costs no function call.
"""
