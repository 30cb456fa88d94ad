"""`Client`, for programs that are not members, and the connection that the CLI uses."""
