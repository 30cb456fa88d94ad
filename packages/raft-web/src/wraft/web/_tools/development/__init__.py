"""The command `wraft web dev`, for the developer's machine only.

Needs the extra `wraft-web[dev]`. Imports `builder`.
"""
