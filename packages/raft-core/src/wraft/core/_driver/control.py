"""What an operator asks of a member: membership changes, snapshots and copies of its state."""

from msgspec.structs import replace

from wraft.core._consensus.configuration import MAX_CONFIGURATION_BYTES, encoded_size
from wraft.core._driver.driver import Driver
from wraft.core._driver.requests.operations import OperationDone
from wraft.core._driver.requests.reads import StateCopy
from wraft.core._driver.state.backup_encoding import take_backup
from wraft.core._driver.state.snapshots import Phase
from wraft.core._driver.trust import NOT_CONFIRMED
from wraft.core._types import MAX_METADATA_BYTES, Index, NodeId
from wraft.core._wire.messages import MembersChange
from wraft.core.errors import OperationRefused, StateFailed


def change_members(
    driver: Driver,
    change: MembersChange,
    expected_index: Index,
    timeout: float,
    done: OperationDone,
) -> str:
    """Ask the leader to change the members. Return the name for `Operations.forget`.

    `done` is called once, possibly before this returns.

    :raises OperationRefused: the change is too large for a message; `done` is not called
    :raises Stopped: the member has stopped; likewise
    """
    driver.require_running()
    if encoded_size(change.metadata) > MAX_METADATA_BYTES:
        raise OperationRefused(f"metadata is limited to {MAX_METADATA_BYTES} bytes in total")
    if encoded_size(replace(change, metadata=())) > MAX_CONFIGURATION_BYTES:
        raise OperationRefused("the change names too many members: make several smaller ones")
    name, asked = driver.requests.operations.change(
        change,
        known=driver.raft.configuration.change,
        expected_index=expected_index,
        now=driver.clock(),
        timeout=timeout,
        done=done,
    )
    driver.put(asked)
    return name


def transfer_leadership(
    driver: Driver, to: NodeId | None, timeout: float, done: OperationDone
) -> str:
    """Ask the leader to transfer leadership to `to`, or to any voter if that is None.

    `done`, the result and the errors are as for `change_members`.
    """
    driver.require_running()
    leader = driver.raft.leader
    name, asked = driver.requests.operations.transfer(
        to, leader=leader, now=driver.clock(), timeout=timeout, done=done
    )
    if to is not None and to == leader:
        driver.requests.operations.forget(name)
        done(to)
    else:
        driver.put(asked)
    return name


def request_snapshot(driver: Driver, *, accept_replay: bool = False) -> None:
    """Compact the journal as soon as possible. See `Admin.take_snapshot`."""
    if accept_replay:
        driver.trust.accept()
    driver.journal.compaction.is_requested = True
    driver.leave_routine()
    driver.tick()


def start_snapshot(driver: Driver) -> bool:
    """See `Host.start_snapshot`."""
    snapshots = driver.parts.snapshots
    if driver.error or snapshots.error or not snapshots.start(is_requested=True):
        return False
    driver.leave_routine()
    driver.tick()
    return True


def why_no_snapshot(driver: Driver) -> str | None:
    """Return why `request_snapshot` has not taken one, or None."""
    snapshots = driver.parts.snapshots
    is_ready = snapshots.phase is Phase.READY
    return driver.trust.why_no_snapshot() or (snapshots.error if is_ready else NOT_CONFIRMED)


def snapshot_of_state(driver: Driver) -> bytes:
    """Return the state with its sessions and timers. Call it between steps.

    :raises StateFailed: the state lacks entries, or cannot be saved
    """
    if driver.health.error is not None:
        raise StateFailed(driver.health.error)
    try:
        return driver.machine.snapshot()
    except Exception as error:  # `State.snapshot` is the user's code.
        raise StateFailed(driver.machine.unstorable or str(error)) from error


def backup_of(driver: Driver, copy: StateCopy | None) -> bytes:
    """See `Admin.backup`. Call it between steps.

    :param copy: the state to save instead of the current one
    :raises StateFailed: the state lacks entries, or its replay differed
    """
    if driver.health.error is not None:
        raise StateFailed(driver.health.error)
    index, machine = copy or (driver.raft.applied_index, driver.machine)
    return take_backup(driver.raft, machine, index)
