"""`wraft doctor` looks for faults, and says what to do."""

from __future__ import annotations

import argparse
import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from wraft.node.cli import run as run_command
from wraft.node.cli.run import read_network
from wraft.node.cli.subcommand import (
    DATA_VARIABLE,
    KEY_VARIABLE,
    cluster_keys,
    subcommand,
    write_json,
    write_line,
)
from wraft.node.doctor.diagnosis import examine_running, examine_stopped, is_running
from wraft.node.doctor.finding import Finding
from wraft.node.doctor.introducer import examine_introducers
from wraft.node.errors import ExitCode
from wraft.node.stuck_entry import describe_unfinished, skip_advice, unfinished_entry


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add those of `run`: in the command of a member, `run` can be replaced by `doctor`."""
    run_command.add_arguments(parser)
    parser.epilog = (
        "A running member needs only --data. For another one, write `doctor` in place of `run` in "
        "its command. With --introducer alone, it checks the way to members in browser windows."
    )


@subcommand("doctor", add_arguments)
def doctor(options: argparse.Namespace) -> ExitCode:
    """Print what was checked. `FAILED` if a person has to do something."""
    findings: list[Finding] = []
    for finding in _examine(options):
        if not options.json:
            write_line(_heading(finding, findings) + _format(finding))
        findings.append(finding)
    problems = sum(finding.is_problem for finding in findings)
    if options.json:
        write_json({"ok": not problems, "findings": findings})
    else:
        noun = "problem" if problems == 1 else "problems"
        write_line(f"\n{problems} {noun} found." if problems else "\nEverything is in order.")
    return ExitCode.FAILED if problems else ExitCode.DONE


def _examine(options: argparse.Namespace) -> Iterator[Finding]:
    data = options.data or os.environ.get(DATA_VARIABLE)
    if data is None and options.introducer is not None and not _given_keys(options):
        return examine_introducers(read_network(options))
    directory = Path(data or ".")
    if index := unfinished_entry(directory):
        return iter([Finding("entry", describe_unfinished(index), skip_advice(index, directory))])
    if is_running(directory):
        return examine_running(directory)
    return examine_stopped(
        directory, _given_keys(options), read_network(options, may_be_empty=True)
    )


def _given_keys(options: argparse.Namespace) -> tuple[str, ...]:
    has_key = options.key_file is not None or os.environ.get(KEY_VARIABLE)
    return cluster_keys(options.key_file) if has_key else ()


def _heading(finding: Finding, earlier: Sequence[Finding]) -> str:
    """Return the lines above the first finding about an introducer, or about none again."""
    if finding.introducer == (earlier[-1].introducer if earlier else ""):
        return ""
    distance = "\n" if earlier else ""
    return f"{distance}{finding.introducer}\n" if finding.introducer else distance


def _format(finding: Finding) -> str:
    mark = "PROBLEM" if finding.is_problem else "ok"
    line = f"{mark:8} {finding.subject:13} {finding.text}"
    return f"{line}\n{'':22}-> {finding.advice}" if finding.is_problem else line
