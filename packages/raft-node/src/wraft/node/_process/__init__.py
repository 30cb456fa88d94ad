"""A member as a process, for `wraft run`: its signals, restarts and log."""
