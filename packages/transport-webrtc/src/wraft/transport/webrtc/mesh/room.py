"""Who is in the room, and which way signals take to each peer.

A peer can be reached through several introducers. Signals take the first one that reported it,
until that one fails or reports that the peer left. They take a way through another member while two
members connect, if the peer was heard there: then no introducer works for both.
"""

from typing import Any, Protocol

_MAX_PEERS = 256
"""Twice as many as an introducer allows by default: a wrong one could name any number."""


class Route(Protocol):
    """Passes signals on to members of the room."""

    is_member: bool
    """It is another member, not an introducer."""

    def signal(self, to: str, body: dict[str, Any]) -> None:
        """Send a signal. It is lost if the receiver cannot be reached."""


class Room:
    """The peers in the room, and their routes."""

    def __init__(self) -> None:
        self._routes: dict[str, list[Route]] = {}

    def route(self, peer: str) -> Route | None:
        """Return the route that signals to the peer take; None if there is none."""
        routes = self._routes.get(peer)
        return routes[0] if routes else None

    def peers_of(self, route: Route) -> list[str]:
        """Return the peers that this route reaches."""
        return [peer for peer, routes in self._routes.items() if route in routes]

    def add(self, route: Route, peer: str) -> bool:
        """Add a route to a peer. Return whether signals take it."""
        if peer not in self._routes and len(self._routes) >= _MAX_PEERS:
            return False
        routes = self._routes.setdefault(peer, [])
        if route not in routes:
            routes.append(route)
        return routes[0] is route

    def add_member(self, route: Route, peer: str) -> bool:
        """Let signals to a peer take a way through a member. Return whether they took another."""
        before = self.route(peer)
        if not self.add(route, peer) and before is not None:
            self._routes[peer].remove(route)
            self._routes[peer].insert(0, route)
        return before not in {None, route}

    def forget_members(self, peer: str) -> bool:
        """Remove the routes to a peer through members. Return whether there is no other."""
        routes = [route for route in self._routes.pop(peer, ()) if not route.is_member]
        if routes:
            self._routes[peer] = routes
        return not routes

    def can_meet(self, one: str, other: str) -> bool:
        """Whether one introducer reaches both."""
        routes = self._routes.get(other, ())
        return any(route in routes and not route.is_member for route in self._routes.get(one, ()))

    def remove(self, route: Route, peer: str) -> bool:
        """Remove a route to a peer. Return whether signals took it."""
        routes = self._routes.get(peer, [])
        if route not in routes:
            return False
        was_used = routes[0] is route
        routes.remove(route)
        if not routes:
            del self._routes[peer]
        return was_used
