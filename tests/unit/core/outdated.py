"""A member that cannot apply an entry, because a newer program wrote it."""

from tests.unit.core.rig import Rig, command
from tests.unit.core.support import entry
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._wire.messages import AppendEntries
from wraft.core.errors import RaftError

UNREADABLE = encode_session_commands(SessionCommands("new", 1, 0, (b"\x81\xa4type\xa3new",)))


def outdated() -> tuple[Rig, list[RaftError | None]]:
    """Return a follower with a pending read that has applied "k", but could not apply entry 3."""
    rig = Rig("abc").follow()
    reads: list[RaftError | None] = []
    rig.driver.read(5.0, reads.append)
    entries = (entry(2, 1, command("c", 1, "k")), entry(3, 1, UNREADABLE), entry(4, 1, b"later"))
    rig.deliver("b", AppendEntries(1, 1, 1, 4, entries))
    return rig, reads
