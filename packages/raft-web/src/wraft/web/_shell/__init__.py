"""Runs an app as a member of a cluster in a browser window, and draws what is around the app."""
