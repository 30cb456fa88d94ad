"""Refuses what exceeds the limits of the introducer, a room, an address or a connection."""

from wraft.introducer.admission.address_limits import AddressUse
from wraft.introducer.limits import Limits, TokenBucket, token_cost
from wraft.introducer.refusals import Code, RefusalError


def check_connections(limits: Limits, connections: int, use: AddressUse | None) -> None:
    """Check that one more connection fits beside so many others, and beside those of its address.

    :raises RefusalError: `too_many_connections`
    """
    if connections >= limits.connections:
        raise RefusalError(
            Code.TOO_MANY_CONNECTIONS,
            f"The introducer has its maximum of {limits.connections} connections. Try again in a"
            " minute.",
        )
    if use is not None and use.connections >= limits.address_connections:
        raise RefusalError(
            Code.TOO_MANY_CONNECTIONS,
            f"Your network has its maximum of {limits.address_connections} connections to the"
            " introducer. Close other windows, or try again in a minute.",
        )


def too_many_of_address(limits: Limits) -> RefusalError:
    """Return why a connection must make room for one of another address."""
    return RefusalError(
        Code.TOO_MANY_CONNECTIONS,
        f"The introducer has its maximum of {limits.connections} connections, and your network has"
        " most of them. Close other windows, or try again in a minute.",
    )


def check_members(limits: Limits, members: int, rooms: int) -> None:
    """Check that a room with so many members can have one more, and that a new room fits.

    :param members: 0 if the room is new
    :raises RefusalError: `room_full` or `too_many_rooms`
    """
    if members >= limits.room_members:
        raise RefusalError(
            Code.ROOM_FULL,
            f"The room has its maximum of {limits.room_members} members. Close one of its windows"
            " and try again, or start another cluster.",
        )
    if members == 0 and rooms >= limits.rooms:
        raise RefusalError(
            Code.TOO_MANY_ROOMS,
            f"The introducer has its maximum of {limits.rooms} rooms. Try again later, or run your"
            " own introducer.",
        )


def check_frame(
    limits: Limits, size: int, bucket: TokenBucket, use: AddressUse | None, now: float
) -> None:
    """Check the size of a frame, and take its cost from the buckets of its client and its address.

    :raises RefusalError: `too_large` or `too_fast`
    """
    if size > limits.message_bytes:
        raise RefusalError(
            Code.TOO_LARGE,
            f"The frame has {size} bytes, but at most {limits.message_bytes} are allowed.",
        )
    cost = token_cost(size)
    if not bucket.take(cost, now):
        raise _too_fast("The client", limits.rate)
    if use is not None and not use.frames.take(cost, now):
        raise _too_fast("All clients of this network together", limits.address_rate)


def check_room_rate(limits: Limits, cost: int, bucket: TokenBucket, now: float) -> None:
    """Take the cost of frames from the bucket of their room.

    :raises RefusalError: `too_fast`
    """
    if not bucket.take(cost, now):
        raise _too_fast("All members of this room together", limits.room_rate)


def _too_fast(who: str, rate: float) -> RefusalError:
    return RefusalError(
        Code.TOO_FAST, f"{who} sent more than {rate:g} frames or KiB a second for too long."
    )
