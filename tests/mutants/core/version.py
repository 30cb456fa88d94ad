"""Bugs in the releases of a State, and in members that cannot apply an entry."""

from tests.mutants.planting import Mutant, Simulation

_SAFETY = ("releases", "state machine safety", "exactly once", "running")

MUTANTS = (
    Mutant(
        "edited code applies the entries of the release with its number",
        Simulation(("releases",), "edits"),
        "core/_state_machine/switching.py",
        "self.own.release in (release, None)",
        "release.number == self.own.version",
    ),
    Mutant(
        "a command of an earlier release is not converted",
        Simulation(("releases",), "edits"),
        "core/_state_machine/state_machine.py",
        "if batch.version != program.version:",
        "if False:",
    ),
    Mutant(
        "a timer of an earlier release is not converted",
        Simulation(("releases",), "edits"),
        "core/_state_machine/program.py",
        "if timer.version == self.version:",
        "if True:",
    ),
    Mutant(
        "a command goes ahead of the switch although its meaning has changed",
        Simulation(("releases",), "edits"),
        "core/_release/conversion.py",
        "if hook is not None and",
        "if False and",
    ),
    Mutant(
        "a configuration does not switch the release",
        Simulation(_SAFETY, "rolling-updates"),
        "core/_driver/state/entries.py",
        "programs.switch_to(configuration.release)",
        "pass",
    ),
    Mutant(
        "the newest code continues from a snapshot of an earlier release",
        Simulation(_SAFETY, "rolling-updates"),
        "core/_state_machine/switching.py",
        "self._program_of(written_by)",
        "self.own",
    ),
    Mutant(
        "a member skips an entry that it cannot apply",
        Simulation(_SAFETY, "rolling-updates"),
        "core/_consensus/raft.py",
        "if not raft.releases.can_apply:",
        "if False:",
    ),
    Mutant(
        "running out of stack is a result",
        Simulation(
            ("releases", "state machine safety", "exactly once", "running", "progress"),
            "rolling-updates",
        ),
        "core/_state_machine/state_machine.py",
        "MemoryError | RecursionError",
        "ZeroDivisionError",
    ),
    Mutant(
        "a member takes a snapshot of a state that could not apply an entry",
        "test_pending_reads_end_and_there_are_no_snapshots",
        "core/_driver/state/snapshots.py",
        "self._trust.why_no_snapshot() or ",
        "",
    ),
    Mutant(
        "a read sees a state that is out of date",
        "test_reads_are_refused_if_the_state_cannot_apply_an_entry",
        "core/_driver/driver.py",
        "self.trust.why_no_reads():",
        "None:",
    ),
)
