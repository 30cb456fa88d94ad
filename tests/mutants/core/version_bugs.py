"""Bugs in the releases of a State, and in members that cannot apply an entry."""

from tests.mutants.core.known_bugs import Bug

_SAFETY = ("releases", "state machine safety", "exactly once", "running")
_UPDATES = "rolling-updates"

VERSION_BUGS = (
    Bug(
        "edited code applies the entries of the release with its number",
        "_program_of",
        "self.own.release in (release, None)",
        "release.number == self.own.version",
        ("releases",),
        "edits",
    ),
    Bug(
        "a command of an earlier release is not converted",
        "_apply_all",
        "if batch.version != program.version:",
        "if False:",
        ("releases",),
        "edits",
    ),
    Bug(
        "a timer of an earlier release is not converted",
        "command_of",
        "if timer.version == self.version:",
        "if True:",
        ("releases",),
        "edits",
    ),
    Bug(
        "a command goes ahead of the switch although its meaning has changed",
        "_fit",
        "if hook is not None and",
        "if False and",
        ("releases",),
        "edits",
    ),
    Bug(
        "a configuration does not switch the release",
        "_apply_other",
        "programs.switch_to(configuration.release)",
        "pass",
        _SAFETY,
        _UPDATES,
    ),
    Bug(
        "the newest code continues from a snapshot of an earlier release",
        "load",
        "self._program_of(written_by)",
        "self.own",
        _SAFETY,
        _UPDATES,
    ),
    Bug(
        "a member skips an entry that it cannot apply",
        "_take_applicable",
        "if not raft.releases.can_apply:",
        "if False:",
        _SAFETY,
        _UPDATES,
    ),
    Bug(
        "running out of stack is a result",
        "_failure",
        "MemoryError | RecursionError",
        "ZeroDivisionError",
        (*_SAFETY, "progress"),
        _UPDATES,
    ),
    Bug(
        "a member takes a snapshot of a state that could not apply an entry",
        "take",
        "self._why_unconfirmed() or ",
        "",
        (),
        shown_by="test_pending_reads_end_and_there_are_no_snapshots",
    ),
    Bug(
        "a read sees a state that is out of date",
        "read",
        "self.health.error or self.corruption.refusal:",
        "None:",
        (),
        shown_by="test_reads_are_refused_if_the_state_cannot_apply_an_entry",
    ),
)
