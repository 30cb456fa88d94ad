"""The part of the page's URL after "#": a lesson, or a seed with actions."""

from urllib.parse import parse_qs

from msgspec import Struct

from visualization.lessons.catalogue import LESSONS
from visualization.simulation.actions import Timed, read_actions, write_actions


class Address(Struct, frozen=True):
    """What to show: a lesson, or, if that is "", the history of a seed."""

    lesson: str = ""
    seed: int = 0
    actions: tuple[Timed, ...] = ()


def read_address(fragment: str) -> Address:
    """Parse a URL fragment, falling back to the first lesson if it is invalid."""
    values = {key: values[-1] for key, values in parse_qs(fragment.lstrip("#")).items()}
    seed = values.get("seed", "")
    if seed.isdecimal():
        return Address("", int(seed), tuple(read_actions(values.get("do", ""))))
    lesson = values.get("lesson", "")
    return Address(lesson if lesson in LESSONS else next(iter(LESSONS)))


def write_address(address: Address) -> str:
    """Return the URL fragment that `read_address` parses."""
    if address.lesson:
        return f"#lesson={address.lesson}"
    actions = write_actions(list(address.actions))
    return f"#seed={address.seed}" + (f"&do={actions}" if actions else "")
