"""The commands of the todo app, as another member would send them."""

from typing import Any

OTHER = "f" * 16


def add(title: str, id: str = OTHER) -> dict[str, Any]:  # noqa: A002  the field's name
    return {"type": "add", "id": id, "title": title}


def complete(id: str) -> dict[str, Any]:  # noqa: A002  the field's name
    return {"type": "set_completed", "id": id, "completed": True}


def remove(id: str) -> dict[str, Any]:  # noqa: A002  the field's name
    return {"type": "remove", "id": id}
