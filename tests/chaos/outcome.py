"""The options of a run, and all that it has recorded."""

from __future__ import annotations

from pathlib import Path

import msgspec

from tests.chaos.checks import Results, Sample
from tests.chaos.injector import Occurrence
from tests.chaos.plan import MemberKind, Setting
from wraft.transport.common import Durability


class Options(msgspec.Struct, frozen=True, kw_only=True):
    """The options of a run. With `steps` or `kills`, `seconds` has no effect."""

    seed: int
    members: tuple[MemberKind, ...]
    durability: Durability
    seconds: float
    """The duration of the faults."""
    steps: int = 0
    """The number of steps of the plan; 0: as many as there is time for."""
    kills: int = 0
    """The number of SIGKILLs. If it is not 0, there are no other faults."""
    kill_all: bool = False
    """Whether each SIGKILL is sent to all members together."""
    rate: float
    """Operations per second, of all clients together."""
    site: Path
    """A built site with the app of chaos runs."""
    out: Path
    """The folder for the history and the report."""


class Outcome(msgspec.Struct, frozen=True, kw_only=True):
    """The report of a run. Times are in seconds since its start."""

    options: Options
    setting: Setting
    names: tuple[str, ...]
    versions: str
    """The browsers with their versions."""
    revision: str
    """The output of `git describe`."""
    seconds: float
    """How long clients started operations."""
    faults_ended: float
    samples: list[Sample]
    occurrences: list[Occurrence]
    results: Results
    errors: dict[str, list[str]]
    """The errors that pages have logged, by the name of the member."""
