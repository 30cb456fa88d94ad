"""The checks of a State's source know all of Python's syntax, or refuse it."""

import ast
import sys
import sysconfig
import warnings
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from types import FunctionType

import pytest

from tests.unit.core.release.test_rules import project, shop_with_query
from wraft.core._files.sources import Sources
from wraft.core._protection.determinism import set_order
from wraft.core._release import fingerprint, mutations, nodes
from wraft.core._release.authoring.helpers import Helpers
from wraft.core._release.names import Names
from wraft.core._release.read_only.body import Body
from wraft.core._release.read_only.reach import Doubtful, Reach, Role
from wraft.core._release.rules import check_state
from wraft.core._release.runtime import _imports
from wraft.core._release.side_effects import find_effects
from wraft.core._release.uses import find_uses
from wraft.core.errors import InvalidState
from wraft.testing import Replica

__all__ = ["project"]

needs_3_15 = pytest.mark.skipif(sys.version_info < (3, 15), reason="the syntax of Python 3.15")

NOT_IN_MODULES = {"Interactive", "Expression", "FunctionType", "TypeIgnore"}
"""What `ast.parse` returns only with other options."""


def test_the_table_has_every_node_and_field_of_this_python():
    classes = {
        name: kind
        for name, kind in vars(ast).items()
        if isinstance(kind, type) and issubclass(kind, ast.AST)
        if not any(inner.__module__ == "ast" for inner in kind.__subclasses__())
        if kind.__doc__.startswith(name)  # The others are deprecated.
    }
    assert classes.keys() - NOT_IN_MODULES == set(nodes.NODES)
    for name, fields in nodes.NODES.items():
        assert set(classes[name]._fields) <= set(fields.split()), name


@pytest.mark.parametrize("node, fields", [("While", None), ("While", "test body")])
def test_new_code_with_unknown_syntax_is_refused(project, monkeypatch, node, fields):
    shop = project.shop("", "while False: pass\n        else: pass")
    monkeypatch.delitem(nodes.NODES, node)
    if fields:
        monkeypatch.setitem(nodes.NODES, node, fields)
    with pytest.raises(InvalidState, match=r"state\.py:12: .* cannot check \(While\)"):
        Replica(shop())
    check_state(shop())  # It may have data.


@needs_3_15
@pytest.mark.parametrize(
    "body", ["{**d for d in [self.rows]}", "[*row for row in self.rows.values()].sort()"]
)
def test_a_query_may_unpack_in_a_comprehension(project, body):
    shop = shop_with_query(project, body)
    assert Replica(shop()).read(shop.look()) is None


@needs_3_15
def test_unpacking_copies_only_the_outer_container(project):
    shop = shop_with_query(project, "{**self.rows for _ in 'a'}['a'].clear()")
    with pytest.raises(InvalidState, match=r"modifies self\.rows"):
        check_state(shop())


LIBRARY = Path(sysconfig.get_path("stdlib"))
FILES = sorted(
    file
    for file in LIBRARY.rglob("*.py")
    if not {"site-packages", "test", "idlelib"} & {*file.relative_to(LIBRARY).parts}
)


class Anywhere(Sources):
    """Takes one file for the author's only module."""

    def __init__(self, file):
        self.module, self._file = file.stem, file

    def file_of(self, module):
        return self._file if module == self.module else None

    def read(self, file):
        return file.read_bytes()


def analyse(file):
    """Run each analyser on a module, with all of its methods as both commands and queries."""
    tree = ast.parse(file.read_bytes())
    assert not list(nodes.unknown_nodes(tree))
    classes = [node for node in tree.body if isinstance(node, ast.ClassDef)]
    for last in classes[-1:] if file.stem != "__init__" else ():
        code = fingerprint.extract(Anywhere(file), last.name)
        code.fingerprint()
        Helpers(object, code).of_method("migrate")
    for function in (node for kind in classes for node in kind.body):
        if isinstance(function, ast.FunctionDef):
            function.decorator_list += [ast.Name("command"), ast.Name("query")]
    source = f"{ast.unparse(tree)}\nfrom wraft.core import command, query"
    names, state = Names({"state.py": source}), classes[-1].name if classes else ""
    list(find_effects(names, state))
    list(find_uses(names, functions_may_read=False))
    list(mutations.find_modifying_queries(names, state, has_snapshot=False))
    list(mutations.find_changed_globals(names, state))
    list(_imports(source))
    set_order._compile.__wrapped__(str(file), source)


@pytest.mark.parametrize(
    "files",
    [
        pytest.param(FILES[::25], marks=pytest.mark.slow, id="sample"),
        *(pytest.param(FILES[n::8], marks=pytest.mark.nightly, id=str(n)) for n in range(8)),
    ],
)
def test_no_analyser_crashes_on_the_standard_library(files):
    assert files
    for file in files:
        with warnings.catch_warnings(action="ignore"):
            try:
                analyse(file)
            except Exception as error:
                raise AssertionError(file) from error


class Tolerant(Reach):
    """Follows nothing, so that each function is read to its end."""

    def is_overridden(self, name):
        return False


@pytest.mark.slow
def test_the_search_for_read_only_queries_reads_the_standard_library():
    read = 0
    modules = (
        "argparse ast asyncio.tasks dataclasses difflib enum inspect statistics tarfile typing"
    )
    for module in map(import_module, modules.split()):
        classes = (value for value in vars(module).values() if isinstance(value, type))
        values = (value for owner in (module, *classes) for value in vars(owner).values())
        for function in [value for value in values if type(value) is FunctionType]:
            for role in Role.ANY, Role.NEW:
                with suppress(Doubtful):
                    Body(Tolerant(object), function, role).check_changes(has_defaultdict=True)
                    read += 1
    assert read > 100
