"""What Python needs to run a member in a page: a fast event loop, and a transport that can freeze.

Imports no other folder of this package.
"""
