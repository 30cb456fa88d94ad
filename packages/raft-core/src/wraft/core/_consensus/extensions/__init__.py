"""Our additions to Raft, each in one module with its rules. `extension_state` has their state.

The modules that follow the paper use an extension through named calls and short conditions, except
that `thrifty` has a few lines in `replication`, `reads` and `raft`. On the hot path, an `if` guards
each call, so an unused extension costs no function call.
"""
