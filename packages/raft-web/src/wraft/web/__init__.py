"""Build an app into a web page, and run it there as a member of a cluster.

This module can be imported without a browser.
"""

from wraft.web import html
from wraft.web._joining import JoinedRoom, join
from wraft.web._view.rendering import App, Root
from wraft.web.app import CannotJoin, FullRoom, Person, Room

__all__ = ["App", "CannotJoin", "FullRoom", "JoinedRoom", "Person", "Room", "Root", "html", "join"]
__version__ = "0.1.0"
