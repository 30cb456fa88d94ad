"""An operator's requests, at any member: change members, transfer leadership, survey logs."""

from wraft.core.consensus.effects import OperationRequested, StepDown
from wraft.core.consensus.membership.bootstrap import missing_members
from wraft.core.consensus.membership.other_clusters import own_header
from wraft.core.driver.driver import Driver
from wraft.core.driver.operations import Done
from wraft.core.errors import NoLeader, OperationRefused, RaftError
from wraft.core.types import Index, NodeId, Role
from wraft.core.wire.messages import LogSurvey, MembersChange


def change_members(
    driver: Driver, change: MembersChange, expected_index: Index, timeout: float, done: Done
) -> str:
    """Ask the leader to change the members. ``done`` is called once, perhaps before this returns.

    Returns the operation's name, for ``Operations.forget``.

    :raises Stopped: the member has stopped; ``done`` is not called
    """
    driver.require_running()
    name, asked = driver.operations.change(
        change,
        known=driver.raft.configuration.change,
        expected_index=expected_index,
        now=driver.clock(),
        timeout=timeout,
        done=done,
    )
    driver.put(asked)
    return name


def replace_cluster(driver: Driver, cluster: str, timeout: float, done: Done) -> str:
    """Let this member's cluster go on in place of another one, as ``change_members``.

    :raises OperationRefused: no member of the other cluster is connected
    """
    driver.require_running()
    others = [header for header in driver.raft.headers.values() if header.cluster_id == cluster]
    own = own_header(driver.raft).cluster_id
    if cluster == own:
        raise OperationRefused(f"this member is in the cluster {cluster} itself")
    if not others and cluster not in driver.raft.configuration.replaced_clusters:
        raise OperationRefused(
            f"no member of a cluster {cluster} is connected to this one: the status shows "
            "the other clusters"
        )
    precedence = max((header.precedence for header in others), default=-1) + 1
    change = MembersChange(replace_clusters=(cluster,), precedence=precedence)
    return change_members(driver, change, 0, timeout, done)


def transfer_leadership(driver: Driver, to: NodeId | None, timeout: float, done: Done) -> str:
    """Ask the leader to transfer leadership to ``to``, or to any voter if that is None.

    ``done``, the result and the errors are as for ``change_members``.
    """
    driver.require_running()
    leader = driver.raft.leader
    name, asked = driver.operations.transfer(
        to, leader=leader, now=driver.clock(), timeout=timeout, done=done
    )
    if to is not None and to == leader:
        driver.operations.forget(name)
        done(to)
    else:
        driver.put(asked)
    return name


def step_down(driver: Driver) -> bool:
    """If this member leads, ask another voter to start an election. Return whether one was asked.

    For a member that stops at once, so it also writes its commit index. Otherwise use
    ``transfer_leadership``.
    """
    was_leader = driver.raft.role is Role.LEADER
    driver.put(StepDown())
    return was_leader and driver.raft.role is not Role.LEADER


def add_advice(driver: Driver, error: RaftError) -> RaftError:
    """Return this error. If the member is in no cluster, the message says what it waits for."""
    if not isinstance(error, NoLeader) or driver.raft.configuration.members:
        return error
    missing, expected = missing_members(driver.raft), driver.raft.pending_bootstrap()
    if missing is not None and expected is not None:
        return NoLeader(
            f"{error}; this member waits for {missing} more to start a cluster of {expected.count}"
        )
    return NoLeader(
        f"{error}; this member is in no cluster yet: it waits until a leader adds it. If there is "
        "no cluster, start one member with `bootstrap`, or several with `bootstrap_expect`"
    )


def survey_logs(driver: Driver) -> None:
    """Ask all connected peers for a summary of their logs."""
    driver.put(OperationRequested(LogSurvey()))
