"""The command `wraft`: one module for each group of subcommands.

A subcommand has a function that adds its arguments, and one that takes the parsed options and
returns an `ExitCode`. Imports all other folders except `testing`.
"""
