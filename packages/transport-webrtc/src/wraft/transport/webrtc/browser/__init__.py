"""The transport of a browser window. Runs in Pyodide only.

Imports the page's JavaScript objects.
"""
