"""Findings, and the advice about a running member that `wraft doctor` and `wraft status` give."""

from collections.abc import Iterator, Sequence
from typing import Final

import msgspec

from wraft.core import NodeId, Status, is_keeper
from wraft.core.unstable import Level, describe_difference, describe_fault_tolerance
from wraft.node._data_directory import FIRST_CORRUPT
from wraft.node._member.network import describe_keeper
from wraft.node._member.requests import Report
from wraft.node._stuck_entry import skip_advice
from wraft.transport.keeper import KeeperInfo
from wraft.transport.webrtc import IntroducerStatus

MAX_CLOCK_DIFFERENCE: Final = 5.0
"""In seconds."""


class Finding(msgspec.Struct, frozen=True):
    """The result of one check. If something is wrong, `advice` says what to do."""

    subject: str
    """What was checked, in a word."""
    text: str
    advice: str = ""

    @property
    def is_problem(self) -> bool:
        """Whether it needs an operator's attention."""
        return bool(self.advice)


def examine_report(report: Report) -> Iterator[Finding]:
    """Check everything that a running member knows about its cluster."""
    yield check_cluster(report)
    yield Finding("cluster id", report.status.cluster or "none")
    yield check_versions(report)
    yield check_states(report.status)
    yield from check_values(report.status)
    yield from check_size(report.status)
    yield from check_clocks(report.status)
    if report.status.clock.ahead_by >= 0:  # Otherwise that explains it.
        yield from check_log_time(report.log_time_ahead)
    yield from check_keepers(report.keepers, report.status)
    yield from check_introducers(report.introducers)


def _advice_without_majority(status: Status) -> str:
    """Return advice if a majority of the voters is gone and they are not keepers, or else ""."""
    lost = sorted(set(status.voters) - {status.node_id, *status.connected})
    if status.keepers or status.leader is not None or 2 * len(lost) <= len(status.voters):
        return ""
    return (
        f"Start {', '.join(lost)} again. If their disks are permanently lost (and only then), stop "
        "this member and run `wraft force-new-cluster`. If they run with a new cluster key, add it "
        "to this member's key file."
    )


def _advice_if_blocked(status: Status) -> str:
    """Return advice if this member cannot write until an operator acts, or else ""."""
    if status.peers.is_turned_away:
        return "Stop a learner that is not needed. This member then takes its place."
    if status.peers.old_copies:
        return (
            "Run `wraft members keep --replace`. It deletes that copy, with any writes that this "
            "member lacks."
        )
    return _advice_without_majority(status)


def check_cluster(report: Report) -> Finding:
    """Check whether the cluster is complete and can tolerate a failure."""
    status = report.status
    level, summary = describe_fault_tolerance(status)
    if status.peers.other_clusters and not status.peers.old_copies:
        return _describe_other_clusters(status)
    lost = sorted(set(status.voters) - {status.node_id, *status.connected})
    if advice := _advice_if_blocked(status) or _advice_for_missing(status, report.keepers):
        pass
    elif status.configuration.awaits_voters:
        advice = (
            "Start the other members. To continue with one voter, run `wraft members target 1`."
        )
    elif status.peers.lagging_members:
        advice = f"Check the disk and the load of {', '.join(status.peers.lagging_members)}."
    elif lost:
        advice = (
            f"Start {', '.join(lost)} again, with the same command even if its disk was lost. If "
            "it is running, this member's log says why it cannot be reached."
        )
    elif level is Level.SAFE or (
        status.leader and (status.keepers or status.configuration.target_size == 1)
    ):
        advice = ""
    elif status.leader is None and status.state.error is not None:
        advice = "Start a voter with a program that can apply the log, or see below."
    elif status.leader is None and status.voters:
        advice = "Wait a few seconds for an election, and check again."
    elif status.peers.in_cluster:
        advice = f"Run `wraft doctor` on {status.peers.in_cluster[0]}: it is in the cluster."
    elif not status.term:
        advice = "Start the other members. If there has never been a cluster, run `wraft init`."
    elif status.state.outdated_members:
        advice = f"Run `wraft doctor` on {status.state.outdated_members[0]}, which applies nothing."
    else:
        advice = "Start the other members."
    return Finding("cluster", summary, advice)


def _describe_other_clusters(status: Status) -> Finding:
    seen: dict[str, list[NodeId]] = {}
    for peer, other in status.peers.other_clusters.items():
        seen.setdefault(other.cluster, []).append(peer)
    text = (
        f"{len(seen) + 1} clusters have this key, and ignore each other. This one, "
        f"{status.cluster}, has {len(status.voters)} voters and {status.commit_index} entries."
    )
    for cluster, peers in seen.items():
        newest = max(
            (status.peers.other_clusters[peer] for peer in peers), key=lambda o: o.commit_index
        )
        text += (
            f" Cluster {cluster}, with {', '.join(peers)}, has {newest.voters} voters and "
            f"{newest.commit_index} entries."
        )
    return Finding(
        "cluster",
        text,
        "Decide which cluster to keep. On a member of the other one, save its data with `wraft "
        "state --local > saved.json`. Then stop all of its members, move their data directories "
        "away, and start them again: they join as new members. The data is not merged.",
    )


def check_states(status: Status) -> Finding:
    """Check whether the members have the same state."""
    comparison = status.comparison
    error = f"Here, {comparison.error}." if comparison.error else ""
    if comparison.mismatch is None:
        if error:
            return Finding(
                "states", f"The members' states are not compared. {error}", "Fix the State."
            )
        if not comparison.agreed_index:
            return Finding("states", "This member has not yet compared its state with another.")
        return Finding("states", f"They were equal after entry {comparison.agreed_index}.")
    corrupt = ", ".join(comparison.corrupt_members)
    now = f"{corrupt} will not serve reads until repaired." if corrupt else ""
    return Finding(
        "states",
        " ".join(filter(None, (f"Corruption: {comparison.mismatch}.", now, error))),
        "Unless the members have different dependencies, a command is not deterministic: "
        "correct it in a new release. A "
        f"repaired process saves its old state to {FIRST_CORRUPT} in its data directory, for "
        "`wraft restore`.",
    )


def check_values(status: Status) -> Iterator[Finding]:
    """Report the slips in the State's code that the member has noticed."""
    for message in filter(None, (status.state.unstorable, status.state.undone_change)):
        text, _, advice = message.rpartition(". ")
        yield Finding("state", f"{text}.", f"{advice}.")


def check_size(status: Status) -> Iterator[Finding]:
    """Check the quota, and whether log compaction is working."""
    advice = "Delete data, or restart each member with a larger --quota."
    if status.quota.is_keeper_limit:
        advice = "Delete data, or give the keepers more space or a larger --keep-copy-bytes."
    yield Finding("quota", f"The state uses {status.quota}.", advice if status.quota.alarm else "")
    if status.log.compaction_error is not None and not status.state.unstorable:
        yield Finding(
            "snapshot",
            f"The log grows with each write, because {status.log.compaction_error}.",
            "Free some disk space. The member retries automatically.",
        )


def check_clocks(status: Status) -> Iterator[Finding]:
    """Report the members and keepers whose clocks differ from this member's."""
    clock = status.clock
    if clock.ahead_by:
        others = ", ".join(clock.differing)
        yield Finding(
            "clock",
            f"This member's clock is {describe_difference(clock.ahead_by)} that of {others}.",
            f"Correct this machine's clock. If it is right, correct the clock of {others}.",
        )
        return
    for peer, ahead_by in clock.differing.items():
        yield Finding(
            "clock",
            f"The clock of {peer} is {describe_difference(ahead_by)} this member's.",
            f"Correct the clock of {peer}.",
        )


def check_log_time(ahead: float) -> Iterator[Finding]:
    """Report if the time of the log is ahead of the member's clock by `ahead` seconds."""
    if ahead > MAX_CLOCK_DIFFERENCE:
        amount = f"{ahead / 86_400:.0f} days" if ahead > 2 * 86_400 else f"{ahead:.0f} seconds"
        yield Finding(
            "time",
            f"`Context.now` is {amount} ahead of this member's clock.",
            "Correct the clocks of all members. If they are right, an earlier leader's was ahead, "
            "and timers for a date run early until you run `wraft set-time-back`.",
        )


def check_versions(report: Report) -> Finding:
    """Check whether any member needs an update."""
    status = report.status
    if status.state.stuck_entry:
        return Finding("entry", str(status.state.error), skip_advice(status.state.stuck_entry))
    if status.state.error is not None:
        advice = "Update the program of this member."
        if status.comparison.replay_differs:
            advice = "See 'When a replay differs' in docs/explanation/corruption.md."
        return Finding("versions", f"{status.state.error}.", advice)
    errors = status.peers.incompatible.items()
    if text := " ".join(f"{peer}: {error}" for peer, error in errors if not is_keeper(peer)):
        return Finding("versions", text, "Update the older program.")
    if status.state.outdated_members:
        members = ", ".join(status.state.outdated_members)
        return Finding("versions", f"{members} cannot apply all commands.", "Update the program.")
    return _check_release(status)


def _check_release(status: Status) -> Finding:
    if error := status.state.migration_error:
        return Finding("versions", f"{error}.", "Correct `migrate`, and deploy a new release.")
    if status.state.is_draft:
        return Finding("versions", "This cluster is a draft: edits to its State are not checked.")
    if status.state.blocking_members:
        return Finding("versions", f"Release {describe_release(status)}.")
    return Finding("versions", "All connected members are compatible.")


def describe_release(status: Status) -> str:
    """Name the release in use, and the members that block the switch to a newer one."""
    state = status.state
    if state.is_draft:
        return "none: this cluster is a draft"
    if not state.blocking_members:
        return str(state.release)
    return (
        f"{state.release} is in use; release {max(state.releases.values())} is waiting until these "
        f"members run it or are removed: {', '.join(state.blocking_members)}"
    )


def check_introducers(introducers: Sequence[IntroducerStatus]) -> Iterator[Finding]:
    """Report the status of each introducer."""
    for introducer in introducers:
        if introducer.error is None:
            yield Finding("introducer", f"{introducer.address} answers.")
        else:
            advice = "Members that are already connected are not affected."
            yield Finding("introducer", f"{introducer.address}: {introducer.error}", advice)


def check_keepers(keepers: Sequence[KeeperInfo], status: Status) -> Iterator[Finding]:
    """Check each keeper."""
    for keeper in keepers:
        advice = ""
        if not keeper.connected:
            advice = "Check its address, and that `wraft introducer --keep DIR` runs there."
        elif keeper.error:
            advice = "Check that keeper's log and limits."
        elif keeper.keeper_id in status.peers.old_copies:
            advice = "It has the old copy. `wraft members keep --replace` deletes that."
        elif status.voters and not keeper.only_relays and keeper.keeper_id not in status.voters:
            advice = "It has no vote. `wraft members keep` gives it one, if there is a leader."
        yield Finding("keeper", f"{describe_keeper(keeper)} {keeper.error or ''}".strip(), advice)
    for peer, error in status.peers.incompatible.items():
        if is_keeper(peer):
            yield Finding("keeper", f"{peer}: {error}.", "Ask its operator what has happened.")


def _advice_for_missing(status: Status, keepers: Sequence[KeeperInfo]) -> str:
    """Return advice about voting keepers that are not connected, or "" if there are none."""
    lost = set(status.keepers) - set(status.connected)
    if not lost:
        return ""
    if len(keepers) < len(status.keepers):
        return "Give this member the address of each keeper, with --keeper."
    if status.leader is not None or 2 * len(lost) < len(status.keepers):
        return "Start the missing keeper. If it has lost its copy, run `wraft members keep`."
    return (
        "Start the missing keepers. If the copies are permanently lost and no other member has "
        "continued (and only then), stop this member and run `wraft force-new-cluster`. Then start "
        "it, and run `wraft members keep`."
    )
