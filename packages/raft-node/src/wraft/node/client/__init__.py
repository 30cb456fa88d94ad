"""`Client`, for programs that are not members, and the connection of a command to a member."""
