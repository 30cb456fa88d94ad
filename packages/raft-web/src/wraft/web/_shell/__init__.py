"""Runs an app as a member of a cluster in a browser window, and draws what is around the app.

Data flows one way: `session` collects facts, `screen` decides what to say, and `bar` draws it.
"""
