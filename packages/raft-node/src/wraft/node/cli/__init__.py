"""The subcommands of `wraft` for members: one module for each group of them.

Each is an entry point in pyproject.toml, so only the module of the one that is called is imported.
"""
