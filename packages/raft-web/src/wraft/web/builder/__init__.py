"""Builds a static site of apps, and serves it. Runs on the developer's machine only.

Needs the extra `wraft-web[build]`. Imports `page.settings`.
"""
