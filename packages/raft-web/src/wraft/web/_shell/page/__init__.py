"""The address and the settings of a page."""
