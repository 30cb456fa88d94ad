"""`wraft release` for a State that is given by its name."""

from collections.abc import Sequence
from pathlib import Path

import click

from wraft.core.unstable import ReleaseError, release_state, restore_releases
from wraft.node._errors import UnknownState
from wraft.node._member.state_loader import load_state


def release(name: str, directories: Sequence[Path], discard: Sequence[str], *, amend: bool) -> None:
    """Release a State, after restoring the code that these data directories have."""
    try:
        state = load_state(name)
        restore_releases(type(state), directories, discard, print)
        release_state(state, name, print, "amend" if amend else "release")
    except (ReleaseError, UnknownState, OSError) as error:
        raise click.ClickException(str(error)) from error
