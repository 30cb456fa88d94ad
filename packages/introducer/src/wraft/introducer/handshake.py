"""The HTTP side of the introducer: status pages, and who may open a WebSocket."""

import http
import logging
import re
from typing import Final

from msgspec import Struct
from websockets.http11 import Request

from wraft.introducer.access_tokens import AccessTokens, token_of
from wraft.introducer.client_address import ClientAddresses
from wraft.introducer.refusals import Code, RefusalError
from wraft.introducer.room_rules import Introducer
from wraft.introducer.settings import Settings
from wraft.introducer.status_pages import HEALTH_PATH, METRICS_PATH, Page, StatusPages

logger = logging.getLogger("wraft.introducer")

WEBSOCKET_PATH = "/v1"
KEEPER_PATH = "/keeper/v1"

_ORIGIN: Final = re.compile(r"[a-z][a-z0-9+.-]*://([a-z0-9._~-]+|\[[0-9a-f:.]+\])(:[0-9]+)?")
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


def host_name(host: str = "") -> str:
    """Return the name in a `Host` header: in lower case, without a port or brackets."""
    return re.sub(r":[0-9]*$", "", host.lower()).strip("[]")


class Visitor(Struct, frozen=True):
    """A client whose WebSocket opens."""

    address: str | None = None
    """Whose limits hold for the client. See `ClientAddresses.find`."""
    refusal: RefusalError | None = None
    """Why it may not use the introducer. It gets a `refused` frame, because a page cannot read the
    response to a failed handshake."""
    keeper_host: str | None = None
    """The name under which the client asks for the keeper; None if it comes for signals."""


class Handshake:
    """Answers the HTTP request of each client.

    A client without an `Origin` header is not a page, and may connect whatever the origins are: the
    header protects users of browsers, and other programs could forge it.
    """

    def __init__(self, introducer: Introducer, pages: StatusPages, settings: Settings) -> None:
        self._introducer = introducer
        self._pages = pages
        self._origins = settings.origins
        self._addresses = ClientAddresses(settings.proxies)
        self._tokens = AccessTokens(settings.token_secret) if settings.token_secret else None
        self._with_metrics = settings.metrics_address is None
        self._with_keeper = settings.keeping is not None
        self._has_warned = False

    def may_connect(self, peer: str, now: float) -> bool:
        """Count a new connection. False: close it, because its address made too many in a minute.

        :param peer: the address at the other end; "" for a Unix socket
        :param now: seconds of the clock of the `Introducer`
        """
        if self._addresses.is_proxy(peer):
            return True  # the request tells whose connection it is
        return self._introducer.may_connect(self._addresses.find(peer, ()), now)

    def answer(self, peer: str, request: Request, now: float) -> Page | Visitor:
        """Return a page, or the visitor for whom a WebSocket is to open. See `may_connect`."""
        forwarded = request.headers.get_all(self._addresses.header)
        address = self._addresses.find(peer, forwarded)
        if forwarded and not self._addresses.is_proxy(peer):
            self._warn_of_unknown_proxy()
        if self._addresses.is_proxy(peer) and not self._introducer.may_connect(address, now):
            return self._reject(
                http.HTTPStatus.TOO_MANY_REQUESTS,
                "Too many connections of this network in a minute. Try again in a minute.\n",
            )
        path = request.path.partition("?")[0]
        page = self._pages.find(path)
        if page is not None and (path != METRICS_PATH or self._with_metrics):
            return page
        if path == KEEPER_PATH and not self._with_keeper:
            return self._reject(
                http.HTTPStatus.NOT_FOUND,
                "This introducer has no keeper. Its operator can start one with --keep.\n",
            )
        if path not in {WEBSOCKET_PATH, KEEPER_PATH}:
            return self._reject(
                http.HTTPStatus.NOT_FOUND,
                f"Not found. Open a WebSocket at {WEBSOCKET_PATH}, or see {HEALTH_PATH}.\n",
            )
        if not self._is_allowed(request.headers.get_all("Origin")):
            return self._reject(
                http.HTTPStatus.FORBIDDEN,
                "This introducer does not serve pages of this origin. Its operator can allow it"
                " with --origin.\n",
            )
        if path == KEEPER_PATH:  # its token comes in the first frame
            return Visitor(address, None, host_name(*request.headers.get_all("Host")[:1]))
        problem = self.check_token(token_of(request.path)) if self._tokens else None
        return Visitor(address, None if problem is None else RefusalError(Code.BAD_TOKEN, problem))

    def _warn_of_unknown_proxy(self) -> None:
        """Log once that a proxy may be missing in the settings. Everyone can cause it."""
        if not self._has_warned:
            self._has_warned = True
            logger.warning(
                "a client that is no --trusted-proxy sends the header %s. If it is your web server,"
                " name it: all its clients share the limits of one address",
                self._addresses.header,
            )

    def check_token(self, token: str | None) -> str | None:
        """Return what is wrong with an access token and what to do; None if it is accepted."""
        problem = None if self._tokens is None else self._tokens.find_problem(token)
        if problem is None:
            return None
        return f"{problem}. Reload the page. If that does not help, tell the owner of the site."

    def _is_allowed(self, origins: list[str]) -> bool:
        return self._origins is None or self._origins.issuperset(origins)

    def _reject(self, status: http.HTTPStatus, reason: str) -> Page:
        self._introducer.metrics.count_rejection(status)
        return Page(reason, status=status)
