"""Shows the core's type aliases by their names, instead of as `Annotated[str, Meta(...)]`.

An alias is gone once an annotation has been evaluated, so this replaces the aliases before autodoc
imports the modules that use them.
"""

from typing import NewType

from sphinx.application import Sphinx

from wraft.core import _types

_NAMED = {"NodeId": str, "Index": int, "Term": int}
_PLAIN = {"Count": int, "Name": str, "RequestId": int, "Requester": str}


def setup(_app: Sphinx) -> dict[str, bool]:
    """Replace the aliases."""
    for name, kind in _NAMED.items():
        alias = NewType(name, kind)  # type: ignore[misc, valid-type]
        alias.__module__ = "wraft.core"
        setattr(_types, name, alias)
    vars(_types).update(_PLAIN)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
