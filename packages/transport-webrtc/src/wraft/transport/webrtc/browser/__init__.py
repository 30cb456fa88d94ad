"""The transport of a browser window. Runs in Pyodide only.

Imports `mesh`, `link` and `signalling`, and the page's JavaScript objects.
"""
