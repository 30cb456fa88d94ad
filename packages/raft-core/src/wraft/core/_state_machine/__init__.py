"""Applies the log's entries to the user's State, in order and exactly once.

To follow an entry, read `StateMachine.apply` in `state_machine`. It skips duplicates
(`sessions`), and passes each new command to `Program.apply` in `program`. The other modules
matter only with timers (`timeline`), at the `quota`, or during an update (`switching`).
`evidence` checks that the commands do here what they did when they were acknowledged.

Nothing here knows the algorithm.
"""

from typing import TYPE_CHECKING

from wraft.core._state_machine.sessions import (
    COMMAND_OVERHEAD,
    MAX_RESULT_BYTES,
    SESSION_OVERHEAD,
    SET_TIME_BACK,
    SessionCommands,
    Sessions,
    decode_session_commands,
    encode_session_commands,
    encode_timer_entry,
)

if TYPE_CHECKING:
    from wraft.core._state_machine.evidence import (
        Author,
        Evidence,
        Mark,
        decode_mark,
        encode_mark,
        last_digest_mark,
    )
    from wraft.core._state_machine.observers import ENTRY_INDEX, PROGRESS_COUNT, Observers
    from wraft.core._state_machine.quota import Quota
    from wraft.core._state_machine.state_machine import StateMachine
    from wraft.core._state_machine.timeline import TIMER_INTERVAL, Contents, Timeline, Timer
else:

    def __getattr__(name: str) -> object:
        """Import lazily, because a client needs only `sessions`."""
        if name in __all__:
            from wraft.core._state_machine import (  # noqa: PLC0415  see above
                evidence,
                observers,
                quota,
                state_machine,
                timeline,
            )

            for module in evidence, observers, timeline, quota, state_machine:
                if name in vars(module):
                    return vars(module)[name]
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


__all__ = [
    "COMMAND_OVERHEAD",
    "ENTRY_INDEX",
    "MAX_RESULT_BYTES",
    "PROGRESS_COUNT",
    "SESSION_OVERHEAD",
    "SET_TIME_BACK",
    "TIMER_INTERVAL",
    "Author",
    "Contents",
    "Evidence",
    "Mark",
    "Observers",
    "Quota",
    "SessionCommands",
    "Sessions",
    "StateMachine",
    "Timeline",
    "Timer",
    "decode_mark",
    "decode_session_commands",
    "encode_mark",
    "encode_session_commands",
    "encode_timer_entry",
    "last_digest_mark",
]
