"""Follows one query until nothing new can be reached, or something is doubtful."""

from collections import defaultdict
from functools import cache

from wraft.core._commands import queries_of
from wraft.core._release.read_only.body import Body
from wraft.core._release.read_only.reach import Doubt, Doubtful, Reach
from wraft.core._release.read_only.stored import classes_in, stored_classes


@cache
def doubt_about(kind: type, name: str) -> Doubt | None:
    """Return why a query of this State class may modify it, or None if it evidently does not."""
    try:
        _search(kind, name)
    except Doubtful as error:
        doubt: Doubt = error.args[0]
        return doubt
    return None


def _search(kind: type, name: str) -> None:
    query, reach = queries_of(kind)[name], Reach(kind)
    code = query.function.__code__
    reach.at(Doubt(f"{code.co_filename}:{code.co_firstlineno}", ""))
    if (stored := stored_classes(kind)) is None:
        raise reach.doubt("the State has its own `snapshot`, and so may hold any object")
    arguments = [cls for hint in query.parameter_types.values() for cls in classes_in(hint)]
    for cls in *stored, *arguments:
        if cls is not defaultdict:
            reach.add_class(cls)
    for attribute in name, "__getattr__", "__getattribute__":
        reach.add_state_attribute(attribute)
    bodies = [Body(reach, function, role) for function, role in reach.functions()]
    for body in bodies:
        body.check_changes(has_defaultdict=defaultdict in stored)
