"""The tools with which `_state_checks` and `wraft release` detect nondeterminism."""
