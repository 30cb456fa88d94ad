"""What a member stores, how it starts from that, and how it keeps the journal short.

These modules work with any `Storage`. They import `state_machine`, `consensus` and lower layers.
"""
