"""Starts sites, introducers, browsers and X displays, for tests, benchmarks and chaos runs.

No process outlives the run that started it. The harness may import all packages.
"""
