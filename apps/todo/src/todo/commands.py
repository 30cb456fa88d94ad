"""Builds the commands that affect many items or depend on their order."""

from collections.abc import Iterator, Mapping
from itertools import groupby

from todo.state import MAX_ID_LENGTH, Todo, TodoState
from wraft.core import Call

Command = Call[TodoState, None]

BATCH_BYTES = 200_000  # A command may have 256 KiB.
NEIGHBOURS = 10


def remove_all(todos: dict[str, Todo]) -> list[Command]:
    """Remove items, and be refused if somebody else has changed any of them."""
    return [
        command
        for batch in batches(todos)
        for command in (TodoState.remove_all(batch), TodoState.check_removed(batch))
    ]


def mark_all(todos: dict[str, Todo], completed: bool) -> list[Command]:
    """Mark items, and be refused if somebody else has changed any of them."""
    return [
        make(batch, completed)
        for batch in batches(todos)
        for make in (TodoState.mark_all, TodoState.check_marked)
    ]


def move(order: list[str], id: str, before: str | None) -> Command:
    """Move an item of a list that has this order."""
    if before is None:
        return TodoState.move(id, None)
    others = [other for other in order if other != id]
    return TodoState.move(id, before, _above(others, others.index(before)))


def restore(order: list[str], removed: dict[str, Todo]) -> list[Command]:
    """Return removed items to their places in a list that had this order."""
    places = {id: place for place, id in enumerate(order)}
    before: dict[str, str] = {}  # the next item that stays, or ""
    extra: dict[str, int] = {}
    for is_removed, group in groupby(order, removed.__contains__):
        if is_removed:
            run = list(group)
            end = places[run[-1]] + 1
            before |= dict.fromkeys(run, order[end] if end < len(order) else "")
            extra[run[0]] = (len(_above(order, places[run[0]])) + 2) * (MAX_ID_LENGTH + 2)
    commands = []
    for batch in batches(removed, extra):
        firsts = {before[id]: id for id in reversed(batch) if before[id]}
        above = {successor: _above(order, places[id]) for successor, id in firsts.items()}
        commands.append(TodoState.restore(batch, {id: before[id] for id in batch}, above))
    return commands


def _above(order: list[str], place: int) -> list[str]:
    """Return the nearest items above a place, then ever sparser ones to keep the command small."""
    ids = []
    distance = 1
    while distance <= place:
        ids.append(order[place - distance])
        distance += 1 if distance < NEIGHBOURS else distance // 2
    return ids


def batches(
    todos: dict[str, Todo], extra: Mapping[str, int] | None = None
) -> Iterator[dict[str, Todo]]:
    """Split items into parts that each fit into a command.

    :param extra: how many more bytes some of the items need
    """
    batch: dict[str, Todo] = {}
    size = 0
    for id, todo in todos.items():
        batch[id] = todo
        size += len(f"{id}{id}{todo.title}".encode()) + 64  # as in `restore`, the largest
        size += extra.get(id, 0) if extra else 0
        if size > BATCH_BYTES:
            yield batch
            batch = {}
            size = 0
    if batch:
        yield batch
