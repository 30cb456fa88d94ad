"""Builds a wheel and a source distribution for each package in `packages`."""
