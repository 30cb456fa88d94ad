"""Keeps the constraints in `Annotated` types out of the reference, and shows aliases by name.

An alias is gone once an annotation has been evaluated, so this works on what autodoc has written.
"""

import re
from collections.abc import Sequence
from typing import Final

from docutils import nodes  # type: ignore[import-untyped]
from sphinx.application import Sphinx
from sphinx.domains.python import PythonDomain
from sphinx.util.logging import getLogger

_ANNOTATED: Final = re.compile(
    r"~?(?:typing\.)?Annotated\[([\w.[\]]+), ~?(?:msgspec\.)?Meta\((?:'[^']*'|[^()'])*\)\]"
)
_ALIASES: Final = {
    r"~?(typing\.)?Annotated\[str, ~?(msgspec\.)?Meta\(max_length=128\)\]": "~wraft.core.NodeId",
    r"[~\w.]*ApplyState\[[^]]*\] \| [~\w.]*Struct \| [~\w.]*_Dataclass \| [~\w.]*SnapshotState": (
        "~wraft.core.State"
    ),
    r"~?[\w.]*Element \| str \| int \| float \| .*Iterable\[Child\] \| None\] \| None": (
        "~wraft.web.html.Child"
    ),
    r"<factory>": "...",
    r"\b_context\b": "context",  # a command that does not use it
    r"~typing\.~": "",
}

_log = getLogger(__name__)


def simplify(text: str) -> str:
    """Rewrite a signature or a type."""
    for pattern, alias in _ALIASES.items():
        text = re.sub(pattern, alias, text)
    while _ANNOTATED.search(text):  # They can be nested.
        text = _ANNOTATED.sub(r"\1", text)
    return text


def _simplifying(directive: type) -> type:
    # mypy cannot check a base class that is a variable.
    class Simplifying(directive):  # type: ignore[misc]
        def get_signatures(self) -> Sequence[str]:
            if "type" in self.options:
                self.options["type"] = simplify(self.options["type"])
            return [simplify(signature) for signature in super().get_signatures()]

    return Simplifying


def warn_of_constraints(_app: Sphinx, tree: nodes.document, page: str) -> None:
    """Fail the build if a new form of annotation escapes `simplify`."""
    if page.startswith("docs/reference/api/") and "Annotated[" in tree.astext():
        _log.warning("the page shows an Annotated type", location=page)


def skip_tuple_field(
    _app: Sphinx, _what: str, _name: str, value: object, *_: object
) -> bool | None:
    """The signature of a NamedTuple already shows its fields."""
    return str(getattr(value, "__doc__", "")).startswith("Alias for field number") or None


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    for name in "attribute", "class", "exception", "function", "method", "property":
        directive = _simplifying(PythonDomain.directives[name])
        app.add_directive_to_domain("py", name, directive, override=True)
    app.connect("doctree-resolved", warn_of_constraints)
    app.connect("autodoc-skip-member", skip_tuple_field)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
