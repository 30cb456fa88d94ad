"""Sphinx extensions for the documentation site, enabled in `docs/conf.py`."""
