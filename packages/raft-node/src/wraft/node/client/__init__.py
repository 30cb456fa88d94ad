"""`Client`, for programs that are not members.

Imports `service`, `control`, `errors`, coordination, wraft.core and the transports.
"""
