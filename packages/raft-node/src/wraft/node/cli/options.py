"""Options and output that several subcommands share."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final, TextIO

import msgspec

from wraft.node.client.client import Client, Connector, connector
from wraft.node.errors import NodeError
from wraft.node.service.control_socket import LocalConnector
from wraft.transport.common.client_token import ClientToken
from wraft.transport.common.cluster_key import InvalidInvitationError, parse_keys

KEY_VARIABLE: Final = "WRAFT_KEY"
TOKEN_VARIABLE: Final = "WRAFT_TOKEN"  # noqa: S105 - a name
INTRODUCER_VARIABLE: Final = "WRAFT_INTRODUCER"
DATA_VARIABLE: Final = "WRAFT_DATA"


class InvalidArgument(NodeError):
    """An argument is missing or invalid."""


def cluster_keys(
    text: str | None,
    file: Path | None,
    *,
    environment: Mapping[str, str] = os.environ,
    stdin: TextIO | None = None,
) -> tuple[str, ...]:
    """Return the cluster key from an argument, a file, or the environment; two while it changes.

    :param text: the value of `--key`: a link, a key, or "-" for a line of standard input
    :param file: the value of `--key-file`
    :raises InvalidArgument: there is no key, or both arguments are given
    """
    if text is not None and file is not None:
        raise InvalidArgument("give --key or --key-file, not both")
    if file is not None:
        text = _read_secret(file, "key", KEY_VARIABLE)
    elif text == "-":
        text = (stdin or sys.stdin).readline()
    elif text is None:
        text = environment.get(KEY_VARIABLE)
        if text is None:
            raise InvalidArgument(
                f"no cluster key: give --key-file FILE, or set {KEY_VARIABLE}. `wraft "
                "new --out FILE` creates a key for a new cluster"
            )
    try:
        return parse_keys(text)
    except InvalidInvitationError as error:
        raise InvalidArgument(f"the cluster key is invalid: {error}") from error


def _token(file: Path | None) -> str:
    """Return the token from `--token-file` or the environment.

    :raises InvalidArgument: there is none
    """
    if file is not None:
        text = _read_secret(file, "token", TOKEN_VARIABLE)
    elif not (text := os.environ.get(TOKEN_VARIABLE, "")):
        raise InvalidArgument(
            f"--server needs a token: give --token-file FILE, or set {TOKEN_VARIABLE}. `wraft "
            "token create` makes one"
        )
    try:
        ClientToken(text)
    except ValueError as error:
        raise InvalidArgument(f"{'--token-file' if file else TOKEN_VARIABLE}: {error}") from error
    return text


def _read_secret(file: Path, what: str, variable: str) -> str:
    try:
        return file.read_text()
    except OSError as error:
        # Without the name of the file: it may be the secret itself, given by mistake.
        raise InvalidArgument(
            f"--{what}-file: the file cannot be read: {error.strerror}. Give the path of a file "
            f"that has the {what}, or the {what} itself in {variable}"
        ) from None
    except UnicodeError:
        raise InvalidArgument(f"--{what}-file: {file} is not a text file") from None


def add_out_option(parser: argparse.ArgumentParser, reader: str) -> None:
    """Add `--out FILE`, for a secret that the option `reader` reads."""
    parser.add_argument(
        "--out",
        type=Path,
        metavar="FILE",
        help=f"write to a new file that only you can read, for {reader}",
    )


@contextmanager
def secret_file(path: Path) -> Iterator[TextIO]:
    """Create the file of `--out`. If the block fails, delete it.

    :raises InvalidArgument: it exists, or cannot be created
    """
    try:
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    except OSError as error:
        raise InvalidArgument(f"--out: {path} cannot be created: {error.strerror}") from error
    try:
        with os.fdopen(descriptor, "w") as file:
            yield file
    except BaseException:
        path.unlink()
        raise


def add_certificates_option(parser: argparse._ActionsContainer) -> None:
    """Add `--certificates DIR`. Its value is the three files."""
    parser.add_argument(
        "--certificates",
        type=lambda text: [_directory(text) / f"{name}.pem" for name in ("cert", "key", "ca")],
        metavar="DIR",
        help="if the members have certificates of their own: a directory with a certificate in "
        "cert.pem, its private key in key.pem, and the authority of all members in ca.pem",
    )


SERVER_VARIABLE: Final = "WRAFT_SERVER"
REQUEST_TIMEOUT: Final = 10.0
"""Seconds that a command waits for the cluster, without `--timeout`."""


def add_data_option(parser: argparse.ArgumentParser) -> None:
    """Add `--data DIR`."""
    parser.add_argument(
        "--data",
        type=_directory,
        metavar="DIR",
        help=f"the member's data directory (default: ${DATA_VARIABLE})",
    )


def _directory(text: str) -> Path:
    if not text:  # from an unset variable, for example. `Path` would take the current directory
        raise argparse.ArgumentTypeError("the name of the directory is empty")
    return Path(text)


def add_member_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that say where the member is, and `--json`."""
    add_data_option(parser)
    parser.add_argument(
        "--server",
        metavar="HOST:PORT,...",
        help="a member on another machine, in place of --data. It tells the addresses of the "
        f"others (default: ${SERVER_VARIABLE})",
    )
    credential = parser.add_mutually_exclusive_group()
    credential.add_argument(
        "--token-file",
        type=Path,
        metavar="FILE",
        help=f"a file with a token, for --server (default: ${TOKEN_VARIABLE})",
    )
    credential.add_argument(
        "--key-file",
        type=Path,
        metavar="FILE",
        help="a file with the cluster key, in place of a token. It also works without a leader, "
        f"but not for put, get, delete, watch and lock (default without a token: ${KEY_VARIABLE})",
    )
    add_certificates_option(parser)
    add_json_option(parser)


def add_json_option(parser: argparse.ArgumentParser) -> None:
    """Add `--json`."""
    parser.add_argument(
        "--json",
        action="store_true",
        help="print JSON; on standard error also errors, except those of syntax",
    )


def add_request_options(
    parser: argparse.ArgumentParser, *, timeout: float = REQUEST_TIMEOUT
) -> None:
    """Add the options of every command that sends a request to a running member."""
    add_member_options(parser)
    parser.add_argument(
        "--timeout",
        type=seconds,
        default=timeout,
        metavar="SECONDS",
        help="how long to wait for the cluster (default: %(default)g)",
    )


def add_local_option(parser: argparse.ArgumentParser) -> None:
    """Add `--local`."""
    parser.add_argument(
        "--local",
        action="store_true",
        help="read this member's replica, which may be behind, and works without a leader "
        "(default: read the newest committed state)",
    )


def seconds(text: str) -> float:
    """Convert an argument to a time above 0.

    :raises ArgumentTypeError, ValueError: it is not one
    """
    value = float(text)
    if not 0 < value < float("inf"):
        raise argparse.ArgumentTypeError(f"{text} is invalid: the time must be above 0 seconds")
    return value


def data_directory(options: argparse.Namespace) -> Path:
    """Return the data directory from `--data` or the environment.

    :raises InvalidArgument: neither is set
    """
    if options.data is not None:
        path: Path = options.data
        return path
    if from_environment := os.environ.get(DATA_VARIABLE):
        return Path(from_environment)
    other = ", or give --server HOST:PORT and --token-file FILE" if "server" in options else ""
    raise InvalidArgument(f"no data directory: give --data DIR, or set {DATA_VARIABLE}{other}")


def find_member(options: argparse.Namespace, *, takes_token: bool = True) -> Connector:
    """Return what connects to the member that the options name.

    :param takes_token: False for a command that no token allows
    :raises InvalidArgument: they are incomplete or exclude each other
    """
    server = _server(options)
    if server is None:
        return LocalConnector(data_directory(options))
    credential = _credential(options, takes_token=takes_token)
    with _errors_of_server():
        return connector(server, credential, options.certificates)


def _credential(options: argparse.Namespace, *, takes_token: bool) -> ClientToken | Sequence[str]:
    """Return a token or the cluster key. An option comes before a variable, and a token first."""
    if options.token_file and not takes_token:
        raise InvalidArgument("no token allows this command: give --key-file FILE, or --data DIR")
    if takes_token and not options.key_file:
        if options.token_file or os.environ.get(TOKEN_VARIABLE):
            return ClientToken(_token(options.token_file))
        if KEY_VARIABLE not in os.environ:
            raise InvalidArgument(
                f"--server needs --token-file FILE or {TOKEN_VARIABLE}; or the cluster key, in "
                f"--key-file FILE or {KEY_VARIABLE}"
            )
    return cluster_keys(None, options.key_file)


def make_client(options: argparse.Namespace) -> Client:
    """Return the client that the options describe, not connected. Raises as `find_member`."""
    server = _server(options)
    if server is None:
        return Client(data_directory=data_directory(options), timeout=options.timeout)
    if options.key_file is not None:
        raise InvalidArgument(
            "this command takes a token, not the cluster key: give --token-file FILE. `wraft token "
            "create` makes one"
        )
    token = _token(options.token_file)
    with _errors_of_server():
        return Client(server, token, certificates=options.certificates, timeout=options.timeout)


@contextmanager
def _errors_of_server() -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise InvalidArgument(f"--server: {error}") from error
    except OSError as error:
        raise InvalidArgument(f"the certificates cannot be used: {error}") from error


def _server(options: argparse.Namespace) -> str | None:
    """Return the addresses of `--server`; None: the member is on this machine."""
    server: str | None = options.server
    if server is not None and options.data is not None:
        raise InvalidArgument("give --data or --server, not both")
    if server is None and options.data is None:
        return os.environ.get(SERVER_VARIABLE)
    return server


def write_line(text: str) -> None:
    """Print a line, and flush it for a reader of a pipe."""
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


def write_json(value: Any, *, indent: int = 0) -> None:
    """Print a value, or bytes that are JSON already. With `indent` 0 it is one line."""
    data = value if isinstance(value, bytes) else msgspec.json.encode(value)
    if indent:
        data = msgspec.json.format(data, indent=indent)
    write_line(data.decode())
