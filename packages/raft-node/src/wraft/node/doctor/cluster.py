"""Checks of what a running member knows about its cluster."""

from __future__ import annotations

from wraft.core import Status
from wraft.core.observability.fault_tolerance import Level, describe_fault_tolerance
from wraft.node.control.requests import Report
from wraft.node.doctor.finding import Finding


def advice_without_majority(status: Status) -> str:
    """Say what to do if a majority of the voters is gone. Empty: it is not."""
    lost = sorted({*status.voters} - {status.node_id, *status.connected})
    if status.leader is not None or 2 * len(lost) <= len(status.voters):
        return ""
    return (
        f"Start {', '.join(lost)} again. Only if their disks are lost for ever: stop this member "
        "and run `wraft force-new-cluster`."
    )


def check_cluster(report: Report) -> Finding:
    """Say whether the cluster is complete, and whether a member may fail."""
    status = report.status
    level, sentence = describe_fault_tolerance(status)
    if status.other_clusters:
        text = "Another cluster has the same cluster key, and the two ignore each other."
        return Finding("cluster", text, "`wraft status` says how to choose one.")
    lost = sorted({*status.voters} - {status.node_id, *status.connected})
    if advice := advice_without_majority(status):
        pass
    elif lost:
        advice = f"Start {', '.join(lost)} again, with the same command even if its disk was lost."
    elif level is Level.SAFE or (status.target_size == 1 and status.leader is not None):
        advice = ""
    elif status.leader is None and status.voters:
        advice = "Wait a few seconds for an election, and look again."
    else:
        advice = "Start the other members."
    return Finding("cluster", sentence, advice)


def check_versions(report: Report) -> Finding:
    """Say which members need an update."""
    status = report.status
    if status.state_problem is not None:
        return Finding("versions", status.state_problem, "Update the program of this member.")
    if status.incompatible:
        text = " ".join(f"{peer}: {problem}" for peer, problem in status.incompatible.items())
        return Finding("versions", text, "Update the older program.")
    if status.outdated_members:
        members = ", ".join(status.outdated_members)
        return Finding("versions", f"{members} cannot apply all commands.", "Update the program.")
    return Finding("versions", "All connected members understand each other.")
