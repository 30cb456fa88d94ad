"""The subcommands of `wraft` for members: one module for each group of them.

`wraft.cli` lists them, and imports only the module of the one that is called.
"""
