"""Links the names in docstrings to the API reference, and warns of names that do not exist.

Docstrings write a plain `Node.propose`, which reads better in an editor than a role of Sphinx.
"""

import re
from importlib.util import find_spec
from pkgutil import resolve_name
from types import UnionType
from typing import Any, Final, get_args, get_type_hints

from docutils import nodes  # type: ignore[import-untyped]
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.util.logging import getLogger
from sphinx.util.nodes import make_refnode

_NAME: Final = re.compile(r"\w+(\.\w+)+|[A-Z]\w+")
_NOT_OURS: Final = re.compile(
    r"(asyncio|click|math|msgspec|prometheus_client|pyodide|str|Intl|KeyboardEvent)\..*"
    r"|(context|me|member)\..*"
    r"|.*\.(json|toml)"
)
"""Other projects, variables and files."""
_PAGE: Final = re.compile(r"`?\b(docs/[\w/]+)\.md`?")

_log = getLogger(__name__)


def _find(name: str, scope: str, documented: dict[str, Any]) -> str | None:
    """Return the documented object that `name` means in the docstring of `scope`."""
    found = [full for full in documented if f".{full}".endswith(f".{name}")]
    while len(found) > 1 and scope:
        if near := [full for full in found if full.startswith(f"{scope}.")]:
            return min(near, key=len)
        scope = scope.rpartition(".")[0]
    return found[0] if len(found) == 1 else None


def _exists(name: str) -> bool:
    """Whether it can be imported, is a module that needs a browser, or is an annotated field."""
    parent, _, last = name.rpartition(".")
    try:
        resolve_name(name)
    except ImportError, AttributeError:
        if not _exists(parent):
            return False
        owner = resolve_name(parent)
        if hasattr(owner, "__path__"):
            return find_spec(name) is not None
        return last in getattr(owner, "__annotations__", ())
    return True


def _has_member(target: str, member: str) -> bool:
    """Whether the object has this member. A field has those of its type."""
    if _exists(f"{target}.{member}"):
        return True
    owner, _, field = target.rpartition(".")
    return hasattr(get_type_hints(resolve_name(owner)).get(field), member)


def _scope_of(node: nodes.Element) -> str:
    while node.parent is not None and not isinstance(node, addnodes.desc):
        node = node.parent
    signature = node.next_node(addnodes.desc_signature) if node.parent else None
    return f"{signature['module']}.{signature['fullname']}" if signature else ""


def link_names(app: Sphinx, tree: nodes.document, page: str) -> None:
    """Link each name. A member without its own entry leads to its class."""
    if not page.startswith("docs/reference/api/"):
        return
    objects = app.env.domains.python_domain.objects
    documented = {name: entry for name, entry in objects.items() if not entry.aliased}
    for literal in list(tree.findall(nodes.literal)):
        name = literal.astext()
        is_linked = isinstance(literal.parent, nodes.reference)
        if is_linked or not _NAME.fullmatch(name) or _NOT_OURS.fullmatch(name):
            continue
        scope, parts = _scope_of(literal), name.split(".")
        target, length = None, 0
        for length in range(len(parts), 0, -1):
            if target := _find(".".join(parts[:length]), scope, documented):
                break
        rest = parts[length : length + 1] if target else []
        if target and (not rest or _has_member(target, rest[0])):
            entry, text = documented[target], literal.deepcopy()
            link = make_refnode(app.builder, page, entry.docname, entry.node_id, text, target)
            literal.replace_self(link)
        elif "." in name and not (name.startswith("wraft.") and _exists(name)):
            _log.warning("`%s` in %s is not in the API reference", name, scope, location=page)


def describe_constant(
    _app: Sphinx, what: str, name: str, value: object, _options: object, lines: list[str]
) -> None:
    """An imported constant loses its docstring, and autodoc would show that of its type."""
    if what == "data" and isinstance(value, UnionType):
        lines[:] = [
            "One of " + ", ".join(f"`{argument.__name__}`" for argument in get_args(value)) + "."
        ]
    elif what == "data" and lines and str(type(value).__doc__).startswith(lines[0]):
        _log.warning("%s shows the docstring of its type: describe it with `.. data::`", name)


def link_pages(
    _app: Sphinx, _what: str, _name: str, _value: object, _options: object, lines: list[str]
) -> None:
    """Docstrings name a page by its path, which the reference shows as a link with its title."""
    lines[:] = [_PAGE.sub(r":doc:`/\1`", line) for line in lines]


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.connect("doctree-resolved", link_names)
    app.connect("autodoc-process-docstring", describe_constant)
    app.connect("autodoc-process-docstring", link_pages)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
