"""A member's own State: `replica` shows it to the program, and `checks` tests its determinism."""
