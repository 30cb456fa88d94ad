"""The tools with which `StateChecks` and `wraft release` detect nondeterminism."""
