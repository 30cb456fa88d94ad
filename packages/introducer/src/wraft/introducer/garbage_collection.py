"""Sets Python's garbage collector for a process that runs only an introducer."""

import gc


def collect_in_larger_steps() -> None:
    """Save 4% of the time of a join (`make bench-introducer`).

    Connections live long, so it rarely pays to examine new objects. All objects are still examined
    after about 100,000 new ones, as by default: hostile clients cannot pile up garbage.
    """
    gc.set_threshold(10_000, 2, 2)
