"""The HTTP side of the introducer: status pages, and who may open a WebSocket."""

import http
import logging
import re
from collections.abc import Callable, Mapping
from typing import Final
from urllib.parse import parse_qs

from msgspec import Struct
from websockets.datastructures import Headers
from websockets.http11 import Request, Response

from wraft.introducer._client_address import HEADER, ClientAddresses
from wraft.introducer._frames import RejectionCode, RejectionError
from wraft.introducer._room_rules import Introducer
from wraft.introducer._settings import Download, Settings

logger = logging.getLogger("wraft.introducer")

HEALTH_PATH = "/healthz"
WEBSOCKET_PATH = "/v1"
KEEPER_PATH = "/keeper/v1"

_ORIGIN: Final = re.compile(r"[a-z][a-z0-9+.-]*://([a-z0-9._~-]+|\[[0-9a-f:.]+\])(:[0-9]+)?")
_LOCAL_HOST: Final = re.compile(r"(([\w.-]+\.)?localhost|[0-9.]+|\[[0-9a-f:.]+\])(:[0-9]+)?")
"""Hosts that no other site can point at this machine (DNS rebinding)."""
_DEFAULT_PORTS: Final = {"https": ":443", "http": ":80"}


def parse_origin(text: str) -> str:
    """Convert an origin to the form that browsers send: lower case, without the default port.

    :raises ValueError: it is not an origin, for example because it has a path.
    """
    origin = text.strip().lower().removesuffix("/")
    if origin != "null" and _ORIGIN.fullmatch(origin) is None:
        raise ValueError(
            f"{text!r} is not an origin, which has a scheme and a host but no path, like"
            " https://example.org"
        )
    return origin.removesuffix(_DEFAULT_PORTS.get(origin.partition("://")[0], ""))


def parse_keeper_host(text: str) -> str:
    """Convert NAME or NAME:PORT to the form that members sign. The default port is 443.

    :raises ValueError: it is neither, for example because it is a URL.
    """
    match = re.fullmatch(r"([\w.-]+|\[[0-9a-f:.]+\])(?::([0-9]+))?", text.lower())
    if match is None:
        raise ValueError(f"{text!r} is not a name like example.org or example.org:8443")
    return f"{match[1].strip('[]')}:{match[2] or 443}"


def page(
    body: str,
    status: http.HTTPStatus = http.HTTPStatus.OK,
    content_type: str = "text/plain; charset=utf-8",
) -> Response:
    """Return an HTTP response, after which the connection ends."""
    encoded = body.encode()
    headers = {
        "Connection": "close",
        "Content-Length": str(len(encoded)),
        "Content-Type": content_type,
        "Cache-Control": "no-store",
    }
    return Response(status.value, status.phrase, Headers(headers), encoded)


class Visitor(Struct, frozen=True):
    """A client whose WebSocket opens."""

    address: str | None = None
    """The address that the client's limits apply to. See `ClientAddresses.find`."""
    refusal: RejectionError | None = None
    """Why it may not use the introducer. It gets a `refused` frame, because a page cannot read the
    response to a failed handshake."""
    wants_keeper: bool = False


class Handshake:
    """Answers the HTTP request of each client.

    A client without an `Origin` header is not a page, and may connect whatever the origins are: the
    header protects users of browsers, and other programs could forge it.

    :param pages: makes the status page of each path
    :param requires_localhost: reject requests for other host names
    """

    def __init__(
        self,
        introducer: Introducer,
        pages: Mapping[str, Callable[[], Response]],
        settings: Settings,
        *,
        requires_localhost: bool = False,
    ) -> None:
        self._requires_localhost = requires_localhost
        self._introducer = introducer
        self._pages = pages
        self._settings = settings
        self._addresses = ClientAddresses(settings.trusted_proxies)
        self._has_warned = False

    def may_connect(self, peer: str, now: float) -> bool:
        """Count a new connection. Returns False if its address has exceeded the rate limit.

        :param peer: the address at the other end; "" for a Unix socket
        :param now: seconds of the clock of the `Introducer`
        """
        if self._addresses.is_proxy(peer):
            return True  # the request tells whose connection it is
        return self._introducer.may_connect(self.address_of(peer), now)

    def address_of(self, peer: str, request: Request | None = None) -> str | None:
        """Return the address that a client's limits apply to. See `ClientAddresses.find`."""
        return self._addresses.find(peer, request.headers.get_all(HEADER) if request else ())

    def answer(self, peer: str, request: Request, now: float) -> Response | Download | Visitor:  # noqa: PLR0911  one for each answer
        """Return a page, or a `Visitor` if a WebSocket should open. See `may_connect`."""
        settings = self._settings
        hosts = map(str.lower, request.headers.get_all("Host"))
        if self._requires_localhost and not all(map(_LOCAL_HOST.fullmatch, hosts)):
            return self._reject(
                http.HTTPStatus.FORBIDDEN,
                "Open this site at localhost. To allow other host names, start the server with"
                " `--host 0.0.0.0` (for `make demo`: HOST=0.0.0.0), or with `--domain NAME`.\n",
            )
        address = self.address_of(peer, request)
        if HEADER in request.headers and not self._addresses.is_proxy(peer):
            self._warn_of_unknown_proxy()
        path = request.path.partition("?")[0]
        if settings.site and path not in {WEBSOCKET_PATH, KEEPER_PATH, *self._pages}:
            # Not counted as an attempt: a school's first visits would use up those of its address.
            return settings.site(request)
        if self._addresses.is_proxy(peer) and not self._introducer.may_connect(address, now):
            return self._reject(
                http.HTTPStatus.TOO_MANY_REQUESTS,
                "Too many connections from this network. Try again in a minute.\n",
            )
        if path in self._pages:
            response = self._pages[path]()
            response.headers.update(
                {} if settings.is_local else {"Access-Control-Allow-Origin": "*"}
            )
            return response
        if path == KEEPER_PATH and settings.keeper is None:
            return self._reject(
                http.HTTPStatus.NOT_FOUND,
                "This introducer has no keeper. Its operator can start one with --keep.\n",
            )
        if path not in {WEBSOCKET_PATH, KEEPER_PATH}:
            return self._reject(
                http.HTTPStatus.NOT_FOUND,
                f"Not found. Open a WebSocket at {WEBSOCKET_PATH}, or see {HEALTH_PATH}.\n",
            )
        if not self._is_allowed(request, wants_keeper=path == KEEPER_PATH):
            return self._reject(
                http.HTTPStatus.FORBIDDEN,
                "This introducer does not serve pages from this origin. Its operator can allow it"
                " with --origin.\n",
            )
        if path == KEEPER_PATH:  # its token comes in the first frame
            return Visitor(address, wants_keeper=True)
        error = self.check_token(token_of(request.path))
        return Visitor(
            address, None if error is None else RejectionError(RejectionCode.BAD_TOKEN, error)
        )

    def _warn_of_unknown_proxy(self) -> None:
        """Warn about an unconfigured proxy, but only once, because anyone can trigger this."""
        if not self._has_warned:
            self._has_warned = True
            logger.warning(
                "a client that is not a --trusted-proxy sent the header %s. If it is your web"
                " server, add it with that option, or all its clients will share the limits of"
                " one address",
                HEADER,
            )

    def check_token(self, token: str | None) -> str | None:
        """Return what is wrong with an access token and what to do; None if it is accepted."""
        secret = self._settings.token_secret
        error = find_token_error(token, secret) if secret else None
        if error is None:
            return None
        return f"{error}. Reload the page. If that does not help, tell the owner of the site."

    def _is_allowed(self, request: Request, *, wants_keeper: bool) -> bool:
        settings = self._settings
        if settings.origins is None and not settings.is_local:
            return True
        allowed = set(settings.origins or ())
        if settings.is_local:
            # Its own pages. A container or a tunnel may change the name and the port, so only the
            # request knows them. A page cannot set these headers for a WebSocket.
            headers = request.headers
            hosts = [*headers.get_all("Host"), *headers.get_all("X-Forwarded-Host")]
            if wants_keeper and settings.keeper and not settings.keeper.hosts:
                # Another site can point its own name at this machine.
                hosts = list(filter(_LOCAL_HOST.fullmatch, hosts))
            allowed.update(f"{scheme}://{host}" for scheme in _DEFAULT_PORTS for host in hosts)
        return allowed.issuperset(request.headers.get_all("Origin"))

    def _reject(self, status: http.HTTPStatus, reason: str) -> Response:
        self._introducer.metrics.rejections[str(status)] += 1
        return page(reason, status)


# --- the tokens with which a site admits its visitors --------------------------------------------
# The site's own server signs a JSON Web Token (RFC 7519) with a secret that the introducer knows.
# The page adds it to the introducer's address as `?token=...`: it can set no header of a WebSocket.

MIN_SECRET_BYTES = 32
"""RFC 7518, section 3.2: a key must be at least as long as the hash."""
CLOCK_DIFFERENCE = 60.0
"""Seconds by which the clocks of the site's server and of the introducer may differ."""


def find_token_error(token: str | None, secret: str) -> str | None:
    """Return what is wrong with a token, without a full stop; None if it is valid.

    A valid one has the algorithm HS256 and an `exp`, and is signed with `secret`.
    """
    import jwt  # noqa: PLC0415  loads slowly, and most introducers do not need it

    if not token:
        return "This device has no token for this site"
    try:
        jwt.decode(
            token,
            jwt.Key.load(secret, "HS256"),
            algorithms=["HS256"],
            options={
                "require": ["exp"],
                "verify_aud": False,
                "verify_sub": False,  # it would refuse the number of a user
                "verify_jti": False,
            },
            leeway=CLOCK_DIFFERENCE,
        )
    except jwt.ExpiredSignatureError:
        return "This device's token has expired"
    except jwt.InvalidSignatureError:
        return "This device's token is signed with a different secret"
    except jwt.MissingRequiredClaimError:
        return "This device's token has no expiry time (`exp`)"
    except jwt.ImmatureSignatureError:
        return "This device's token is not valid yet, so a clock is wrong"
    except jwt.InvalidTokenError, ValueError, RecursionError, OverflowError:
        return "This device's token is malformed"
    return None


def check_secret(secret: str) -> None:
    """Validate the token secret. "" disables tokens.

    :raises ValueError: it is too short, or it looks like a public or private key.
    """
    if not secret:
        return
    import jwt  # noqa: PLC0415  loads slowly, and most introducers do not need it

    advice = "Generate one with `openssl rand -hex 32`"
    if len(secret.encode()) < MIN_SECRET_BYTES:
        raise ValueError(f"token_secret must have at least {MIN_SECRET_BYTES} bytes. {advice}")
    try:
        jwt.Key.load(secret, "HS256")
    except jwt.InvalidKeyError:
        raise ValueError(f"token_secret must be a shared secret, not a key. {advice}") from None


def token_of(path: str) -> str | None:
    """Return the token in the address of a request, such as `/v1?token=...`."""
    try:
        values = parse_qs(path.partition("?")[2], max_num_fields=16).get("token")
    except ValueError:
        return None
    return values[0] if values else None
