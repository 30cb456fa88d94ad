"""The `wraft` subcommands that run and manage members. `wraft.cli` imports them on demand."""
