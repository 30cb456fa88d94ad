"""Checks the keepers of a member."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence

from wraft.core import Status, is_keeper
from wraft.node.doctor.finding import Finding
from wraft.node.member.network import Network, describe_keeper
from wraft.transport.keeper import KeeperInfo


def check_keepers(keepers: Sequence[KeeperInfo], status: Status | None) -> Iterator[Finding]:
    """Check each keeper. `status` is None if the member does not run."""
    for keeper in keepers:
        advice = ""
        if not keeper.connected:
            advice = "Check its address, and that `wraft introducer --keep DIR` runs there."
        elif keeper.problem:
            advice = "Look at the log and the limits of that keeper."
        elif status is not None and status.keepers and keeper.keeper_id not in status.keepers:
            advice = "It has no vote. `wraft members keep` gives it one, if there is a leader."
        yield Finding("keeper", f"{describe_keeper(keeper)} {keeper.problem or ''}".strip(), advice)
    for peer, problem in status.incompatible.items() if status else ():
        if is_keeper(peer):
            yield Finding("keeper", f"{peer}: {problem}.", "Ask its operator what has happened.")


def examine_keepers(network: Network, cluster_key: str) -> Iterator[Finding]:
    """Connect to the keepers in place of a member that does not run."""
    return check_keepers(asyncio.run(network.make_keeper_transport(cluster_key).inspect()), None)


def advice_for_missing(status: Status, keepers: Sequence[KeeperInfo]) -> str:
    """Say what to do about keepers that vote and are not connected. Empty: there are none."""
    lost = {*status.keepers} - {*status.connected}
    if not lost:
        return ""
    if len(keepers) < len(status.keepers):
        return "Give this member the address of each keeper, with --keeper."
    if status.leader is not None or 2 * len(lost) < len(status.keepers):
        return "Start the missing keeper. If it has lost its copy, run `wraft members keep`."
    return (
        "Start the missing keepers. If another member has ended the keeping, run both together. "
        "If it has changed the cluster key, give this member both keys, without --keeper. "
        "Only if the copies are lost for ever, and no other member has gone on: stop this member, "
        "and run `wraft force-new-cluster`. Then start it, and run `wraft members keep`."
    )
