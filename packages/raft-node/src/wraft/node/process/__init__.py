"""A member as a process, for `wraft run`: signals, the log and the requests of commands."""
