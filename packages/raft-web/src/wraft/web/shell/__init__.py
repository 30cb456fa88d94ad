"""Runs an app as a member of a cluster in a browser window, and draws what is around the app.

Imports all other folders that run in a page.
"""
