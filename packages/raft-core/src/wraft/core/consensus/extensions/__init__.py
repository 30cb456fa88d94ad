"""What this implementation adds to Raft, each in one module with its rules.

The modules that follow the paper meet an extension only as a call of a named function.
"""
