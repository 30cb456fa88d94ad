"""`wraft web`, which runs on a developer's machine or a server. Pages do not contain it."""
