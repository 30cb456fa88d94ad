"""Builds a web page of an app, and runs the app in it as a member of a cluster.

`wraft.web.builder` runs on the developer's machine, all else in Pyodide. So this module imports
nothing. An app uses `wraft.web.app`, `wraft.web.dom` and `wraft.web.elements`.
"""

__version__ = "0.1.0"
