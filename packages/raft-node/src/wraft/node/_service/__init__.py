"""Serves programs that are not members: clients, and the subcommands of `wraft`."""
