"""Turns a state into elements, and elements into the DOM. Apps and the shell both use it."""
