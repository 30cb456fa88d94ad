"""A fast event loop for Python in a page.

Imports no other folder of this package.
"""
