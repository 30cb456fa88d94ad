"""Write `click` commands for a State, with the options, output and exit codes of `wraft`."""

from wraft.cli.options import option
from wraft.node._cli.subcommand import (
    InvalidArgument,
    Options,
    Subcommand,
    make_client,
    request_options,
    seconds,
    write_json,
    write_line,
    write_notice,
)
from wraft.node._errors import ExitCode, RequestFailed

__all__ = [
    "ExitCode",
    "InvalidArgument",
    "Options",
    "RequestFailed",
    "Subcommand",
    "make_client",
    "option",
    "request_options",
    "seconds",
    "write_json",
    "write_line",
    "write_notice",
]
