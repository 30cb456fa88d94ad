"""A member as a process, for `wraft run`: signals, log, metrics and the requests of commands."""
