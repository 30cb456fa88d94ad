"""Runs tests on what seems a very busy machine, so that a rare race becomes a frequent one."""
