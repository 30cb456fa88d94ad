"""Development tools for this repository, and the harness that tests and benchmarks share.

They may import all packages, and never tests or benchmarks.
"""
