"""Releases: saved copies of a State's code, so that an update cannot rewrite history.

- `fingerprint` extracts and hashes the code that a State uses.
- `catalog` finds the saved releases, and which of them is running.
- `rules` rejects code that a saved copy could not reproduce. It collects what `side_effects`,
  `uses`, `mutations`, `live_globals` and `stored_data` find. `names` is their resolver, `forbidden`
  their table of names, and `nodes` that of syntax.
- `read_only` recognizes the queries that cannot modify the State.
- `runtime` identifies the Python and the libraries, which no release covers.
- `conversion` passes the commands of earlier releases through `migrate_command`.
- `authoring` is `wraft release`, which only a developer's machine imports.

`_state_machine.switching` moves a running State to the next release, at the entry that
`_consensus.extensions.releases` chooses.
"""

from typing import TYPE_CHECKING

from wraft.core._release.catalog import releases_of, stored_version
from wraft.core._release.conversion import DROPPED, Converter
from wraft.core._release.runtime import Runtime, runtime_of

if TYPE_CHECKING:
    from wraft.core._release.rules import check_state
else:

    def __getattr__(name: str) -> object:
        """Import lazily, because a client checks no State."""
        if name == "check_state":
            from wraft.core._release.rules import check_state  # noqa: PLC0415  see above

            return check_state
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


__all__ = [
    "DROPPED",
    "Converter",
    "Runtime",
    "check_state",
    "releases_of",
    "runtime_of",
    "stored_version",
]
