"""Builds a web page of an app, and runs the app in it as a member of a cluster.

What this module imports needs no browser. Pages that use the DOM themselves also use
`wraft.web.app` and `wraft.web.elements`.
"""

from wraft.web import html
from wraft.web.app import CannotJoin, Person, Room
from wraft.web.joining import JoinedRoom, join
from wraft.web.view import App

__all__ = ["App", "CannotJoin", "JoinedRoom", "Person", "Room", "html", "join"]
__version__ = "0.1.0"
