"""Explains the mistakes in annotations for which msgspec's own errors are misleading."""

from typing import Any, Final

from wraft.core._state_machine.digest import types_in
from wraft.core._wire.decoding import type_info
from wraft.core.errors import InvalidState

IMPORT_ADVICE: Final = (
    "define or import its types at the top level of the module, and not under TYPE_CHECKING"
)


def check_annotation(kind: Any, user: str) -> None:
    """:raises InvalidState: at any depth, this type has an undefined name or a pydantic model"""
    try:
        type_info(kind)
    except NameError as error:
        raise InvalidState(
            f"{user} uses a field whose annotation cannot be resolved ({error}): {IMPORT_ADVICE}"
        ) from error
    except TypeError:
        return  # Creating the decoder reports it.
    for node in types_in(kind):
        reject_pydantic(getattr(node, "cls", object))


def reject_pydantic(kind: type) -> None:
    """:raises InvalidState: this class is a pydantic model"""
    for base in getattr(kind, "__mro__", ()):
        if base.__name__ == "BaseModel" and base.__module__.startswith("pydantic."):
            raise InvalidState(
                f"{kind.__name__} is a pydantic model, which cannot be stored or sent: make it a "
                "msgspec.Struct or a dataclass"
            )
