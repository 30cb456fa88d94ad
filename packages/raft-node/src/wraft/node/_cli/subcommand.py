"""The options, output and exit codes that all subcommands share."""

import os
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

import click
import msgspec

from wraft.cli.options import (
    Command,
    Decorator,
    combine,
    escape_controls,
    hide_secrets,
    option,
)
from wraft.core import InvalidConfig, RaftError
from wraft.core.interfaces import S_co
from wraft.core.unstable import (
    MAX_COUNT,
    check_no_token,
    declare_fingerprint,
    printable,
    read_text,
    to_json,
)
from wraft.node._client.client import Client, connector
from wraft.node._client.reconnection import Connector
from wraft.node._errors import ExitCode, NodeError, exit_code_of, name_of_error
from wraft.node._service.control_socket import LocalConnector
from wraft.transport.common import InvalidInvitationError
from wraft.transport.common.client_token import ClientToken
from wraft.transport.common.cluster_key import parse_keys
from wraft.transport.common.node_id import NAME_DESCRIPTION, is_member_name

EXIT_CODES: Final = (
    "Exit codes: 0 success; 1 refused or failed, nothing was changed; 2 usage error; 3 no member "
    "is running there; 4 outcome unknown; 5 no leader, nothing was changed; 6 this member was "
    "removed; 7 no such key (get); 8 a copy of this member's data has been used; 9 the lock was "
    "lost; 10 the cluster is degraded (status); 11 permission denied; 12 applied, but the result "
    "is lost, so do not repeat it; 20 another program holds the lock. Otherwise, `lock` exits "
    "with the exit code of its command."
)


KEY_VARIABLE: Final = "WRAFT_KEY"
TOKEN_VARIABLE: Final = "WRAFT_TOKEN"  # noqa: S105 - a name
INTRODUCER_VARIABLE: Final = "WRAFT_INTRODUCER"
DATA_VARIABLE: Final = "WRAFT_DATA"
SERVER_VARIABLE: Final = "WRAFT_SERVER"
REQUEST_TIMEOUT: Final = 10.0
"""The default `--timeout`, in seconds."""

# Computing it would add a third to the time of `wraft get`.
declare_fingerprint(
    "wraft.coordination._state:Coordination",
    source_sha256="83b4deefae3c7ec96057ce88d811da3cbd86b018d932c4557366d1131c456598",
    fingerprint="3e31b3af8203d6ff",
)


class InvalidArgument(NodeError):
    """An argument is missing or invalid."""


class Options(msgspec.Struct, frozen=True):
    """The options that many subcommands share. Those that a subcommand lacks have the default."""

    data: Path | None = None
    server: str | None = None
    token_file: Path | None = None
    key_file: Path | None = None
    json: bool = False
    timeout: float = REQUEST_TIMEOUT


_MAY_HAVE_TOKEN: Final = frozenset(
    {"token_file", "key_file", "token_id", "value", "command", "command_json", "arguments"}
)
"""The first three have their own advice. The others are the user's data."""


class Subcommand(Command):
    """Calls its function with `Options` and its other parameters, and turns errors into exit codes.

    :param writes: whether it changes the cluster or a file, in which case an unexpected error means
        that the outcome is unknown
    """

    def __init__(
        self, callback: Callable[..., int | None], *, writes: bool = False, **settings: Any
    ) -> None:
        super().__init__(epilog=EXIT_CODES, **settings)
        self._run = callback
        self._writes = writes

    def invoke(self, ctx: click.Context) -> int | None:
        own = dict(ctx.params)
        shared = {name: own.pop(name) for name in Options.__struct_fields__ if name in own}
        as_json = shared["json"]
        try:
            self._reject_tokens(ctx)
            return self._run(Options(**shared), **own)
        except Exception as error:
            cause = error.__cause__ if isinstance(error, TypeError) else error
            if isinstance(cause, UnicodeEncodeError) and cause.encoding == "utf-8":
                text = "an argument is not valid UTF-8: encode binary data, for example with base64"
                return _fail(ExitCode.USAGE, InvalidArgument(text), text, as_json=as_json)
            if isinstance(error, InvalidArgument | InvalidConfig):
                return _fail(ExitCode.USAGE, error, str(error), as_json=as_json)
            if isinstance(error, RaftError):
                return _fail(exit_code_of(error), error, str(error), as_json=as_json)
            if self._writes:  # For example, the result cannot be printed.
                text = f"{error!r}: the command may have been applied"
                return _fail(ExitCode.OUTCOME_UNKNOWN, error, text, as_json=as_json)
            if not isinstance(error, OSError):  # File errors were already converted.
                raise
            return _fail(ExitCode.FAILED, error, error.strerror or str(error), as_json=as_json)
        except KeyboardInterrupt:  # click would print an empty line.
            return 130

    def _reject_tokens(self, ctx: click.Context) -> None:
        """Options, paths and ids appear in the output and in the members' logs."""
        for parameter in self.params:
            if parameter.name and parameter.name not in _MAY_HAVE_TOKEN:
                check_no_token(**{parameter.opts[0]: ctx.params.get(parameter.name)})


class Subcommands(click.Group):
    """A group such as `wraft members`."""

    command_class = Subcommand


def _fail(code: int, error: Exception, message: str, *, as_json: bool) -> int:
    # Errors echo arguments. Other text that looks like a secret, such as a keeper's id, is none.
    arguments = str(click.get_current_context().params)
    if code in {ExitCode.USAGE, ExitCode.NOT_RUNNING} or hide_secrets(arguments) != arguments:
        message = hide_secrets(message)
    if as_json:
        value = {"error": name_of_error(error), "message": message, "exit": int(code)}
        write_notice(to_json(value).decode())
    else:
        write_notice(f"wraft: {message}")
    return int(code)


# --- options --------------------------------------------------------------------------------------


def _directory(text: str) -> Path:
    if not text:  # from an unset variable, for example. `Path` would take the current directory
        raise ValueError("the name of the directory is empty")
    return Path(text)


def seconds(text: str) -> float:
    """Parse a positive number of seconds. Unlike the range types of click, it rejects NaN."""
    value = float(text)
    if not 0 < value < float("inf"):
        raise ValueError(f"{text} is invalid: the time must be above 0 seconds")
    return value


def member_name(text: str) -> str:
    """Return a valid member name, or raise `ValueError`."""
    if not is_member_name(text):
        raise ValueError(f"{text!r} is invalid: a name has {NAME_DESCRIPTION}")
    return text


COUNT: Final = click.IntRange(0, MAX_COUNT)
"""A number that fits in a request."""

data_option: Final = option(
    "--data DIR", f"the member's data directory (default: ${DATA_VARIABLE})", type=_directory
)
json_option: Final = option(
    "--json", "print JSON. Errors other than syntax errors go to standard error, also as JSON"
)
member_options: Final = combine(
    data_option,
    option(
        "--server HOST:PORT,...",
        "connect to a member over TCP instead of through --data; the other members are "
        f"discovered from it (default: ${SERVER_VARIABLE})",
    ),
    option(
        "--token-file FILE",
        f"a file containing a client token, for --server (default: ${TOKEN_VARIABLE})",
        type=Path,
    ),
    option(
        "--key-file FILE",
        "a file containing the cluster key, instead of a token. Works even without a leader, "
        f"but not for put, get, delete or lock (default without a token: ${KEY_VARIABLE})",
        type=Path,
    ),
    json_option,
)


def request_options(timeout: float = REQUEST_TIMEOUT) -> Decorator:
    """Add the options of every command that sends a request to a running member."""
    text = "how long to wait for the cluster"
    return combine(member_options, option("--timeout SECONDS", text, type=seconds, default=timeout))


# --- the member, and the credentials --------------------------------------------------------------


def data_directory(options: Options) -> Path:
    """Return the data directory from `--data` or the environment, or raise `InvalidArgument`."""
    if options.data is not None:
        return options.data
    if from_environment := os.environ.get(DATA_VARIABLE):
        return Path(from_environment)
    has_server = "server" in click.get_current_context().params
    other = ", or pass --server HOST:PORT and --token-file FILE" if has_server else ""
    raise InvalidArgument(f"no data directory: pass --data DIR, or set {DATA_VARIABLE}{other}")


def find_member(options: Options, *, takes_token: bool = True) -> Connector:
    """Return a connector for the member that the options specify.

    :param takes_token: False for a command that cannot be run with a token
    :raises InvalidArgument: the options are incomplete or conflicting
    """
    server = _server(options)
    if server is None:
        return LocalConnector(data_directory(options))
    credential = _credential(options, takes_token=takes_token)
    with _errors_of_server():
        return connector(server, credential)


def _credential(options: Options, *, takes_token: bool) -> ClientToken | Sequence[str]:
    """Return a token or the cluster key, preferring options to variables, then tokens to keys."""
    if options.token_file and not takes_token:
        raise InvalidArgument(
            "this command cannot be run with a token: pass --key-file FILE, or --data DIR"
        )
    if takes_token and not options.key_file:
        if options.token_file or os.environ.get(TOKEN_VARIABLE):
            return ClientToken(_token(options.token_file))
        if not os.environ.get(KEY_VARIABLE):
            raise InvalidArgument(
                f"--server needs --token-file FILE or {TOKEN_VARIABLE}; or the cluster key, in "
                f"--key-file FILE or {KEY_VARIABLE}"
            )
    return cluster_keys(options.key_file)


def make_client(state: Callable[[], S_co], options: Options) -> Client[S_co]:
    """Return an unconnected client for these options.

    :raises InvalidArgument: the options are incomplete or conflicting
    """
    server = _server(options)
    if server is None:
        return Client(state, data_directory=data_directory(options), timeout=options.timeout)
    if options.key_file is not None:
        raise InvalidArgument(
            "this command takes a token, not the cluster key: pass --token-file FILE. `wraft token "
            "create` creates one"
        )
    token = _token(options.token_file)
    with _errors_of_server():
        connector(server, ClientToken(token))  # The client's own error would not name the option.
    return Client(state, server, token, timeout=options.timeout)


@contextmanager
def _errors_of_server() -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise InvalidArgument(f"--server: {error}") from error


def _server(options: Options) -> str | None:
    """Return the addresses of `--server`, or None for a local member."""
    if options.token_file and options.key_file:
        raise InvalidArgument("pass --token-file or --key-file, not both")
    server = options.server
    if server is not None and options.data is not None:
        raise InvalidArgument("pass --data or --server, not both")
    if server is None and options.data is None:
        return os.environ.get(SERVER_VARIABLE) or None
    return server


def cluster_keys(file: Path | None) -> tuple[str, ...]:
    """Return the cluster key from `--key-file` or the environment, or two during a rotation.

    :raises InvalidArgument: there is none, or it is also in an option whose value becomes public
    """
    if file is not None:
        text = _read_secret(file, "key", KEY_VARIABLE)
    elif not (text := os.environ.get(KEY_VARIABLE, "")):
        raise InvalidArgument(
            f"no cluster key: pass --key-file FILE, or set {KEY_VARIABLE}. `wraft new --out FILE` "
            "creates a key for a new cluster"
        )
    try:
        keys = parse_keys(text)
    except InvalidInvitationError as error:
        source = f"--key-file: {file}" if file else KEY_VARIABLE
        raise InvalidArgument(f"{source}: the cluster key is invalid: {error}") from error
    context = click.get_current_context(silent=True)
    for name in "data", "name":
        if context and any(key in str(context.params.get(name)).lower() for key in keys):
            raise InvalidArgument(f"--{name} contains the cluster key, which others would see")
    return keys


def _token(file: Path | None) -> str:
    """Return the token from `--token-file` or the environment, or raise `InvalidArgument`."""
    if file is not None:
        text = _read_secret(file, "token", TOKEN_VARIABLE)
    elif not (text := os.environ.get(TOKEN_VARIABLE, "")):
        raise InvalidArgument(
            f"--server needs a token: pass --token-file FILE, or set {TOKEN_VARIABLE}. `wraft "
            "token create` creates one"
        )
    try:
        ClientToken(text)
    except ValueError as error:
        source = f"--token-file: {file}" if file else TOKEN_VARIABLE
        raise InvalidArgument(f"{source}: {error}") from error
    return text


def _read_secret(file: Path, what: str, variable: str) -> str:
    try:
        text = read_text(file, lambda message: InvalidArgument(f"--{what}-file: {message}"))
    except OSError as error:
        # Omit the file name, in case the secret itself was passed by mistake.
        raise InvalidArgument(
            f"--{what}-file: the file cannot be read: {error.strerror}. Pass the path of a file "
            f"that contains the {what}, or put the {what} itself in {variable}"
        ) from None
    if not text.strip():
        raise InvalidArgument(f"--{what}-file: {file} is empty, but must contain the {what}")
    return text


# --- output ---------------------------------------------------------------------------------------


def write_line(text: str, *, is_data: bool = False) -> None:
    """Print a line and flush it, in case the output is a pipe.

    Control characters are escaped, because the text may come from a file or another machine.

    :param is_data: the text is a stored value, which a pipe or a file must receive unchanged
    """
    if not is_data or sys.stdout.isatty():
        text = escape_controls(text)
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


def write_notice(text: str) -> None:
    """Print a line to standard error, with control characters escaped."""
    click.echo(escape_controls(text), err=True)


def write_json(value: Any, *, indent: int = 0) -> None:
    """Print a value as JSON, on one line unless `indent` is set. Bytes must already be JSON."""
    data = value if isinstance(value, bytes) else to_json(value)
    if indent:
        data = msgspec.json.format(data, indent=indent)
    write_line(data.decode())


def write_result(options: Options, text: str, **fields: object) -> None:
    """Print the text, or with `--json` the fields."""
    if options.json:
        write_json(fields)
    else:
        write_line(text)


def format_table(rows: Iterable[Sequence[str]]) -> list[str]:
    """Return aligned lines. Control characters are escaped, so no cell can hide another."""
    cells = [tuple(map(printable, row)) for row in rows]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    return ["  ".join(map(str.ljust, row, widths, strict=False)).rstrip() for row in cells]
