"""Finds the source of a live function, and checks that it is what the function runs."""

import ast
import dis
import linecache
import sys
from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from itertools import chain
from types import (
    CodeType,
    FunctionType,
)

from wraft.core._files.sources import imported_source

_Key = tuple[str, int]
"""A function's name and first line."""
_Definition = ast.FunctionDef | ast.Lambda


def definition_of(function: FunctionType) -> _Definition | None:
    """Return a function's source, if compiling that gives the code that is running."""
    code = function.__code__
    module = sys.modules.get(function.__globals__.get("__name__", ""))
    is_in_module = module and getattr(module, "__file__", None) == code.co_filename
    source = imported_source(module) if module and is_in_module else None
    definitions, codes = _parse(source or "".join(linecache.getlines(code.co_filename)))
    key = code.co_name, code.co_firstlineno
    if len(definitions[key]) == len(codes[key]) == 1 and _essence(codes[key][0]) == _essence(code):
        return definitions[key][0]
    return None


@lru_cache(maxsize=32)
def _parse(
    source: str | bytes,
) -> tuple[Mapping[_Key, list[_Definition]], Mapping[_Key, list[CodeType]]]:
    """Return the functions in a file and their code, by name and first line."""
    definitions = defaultdict[_Key, list[_Definition]](list)
    codes = defaultdict[_Key, list[CodeType]](list)
    with suppress(SyntaxError, ValueError):  # The file has changed.
        tree = ast.parse(source)
        for code in _codes_in(compile(tree, "", "exec", dont_inherit=True)):
            codes[code.co_name, code.co_firstlineno].append(code)
        for node in ast.walk(tree):
            if isinstance(node, ast.FunctionDef):
                line = min([node.lineno, *(decorator.lineno for decorator in node.decorator_list)])
                definitions[node.name, line].append(node)
            elif isinstance(node, ast.Lambda):
                definitions["<lambda>", node.lineno].append(node)
    return definitions, codes


def _codes_in(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _codes_in(constant)


def _essence(code: CodeType) -> list[object]:
    """Return what decides the behaviour of a function, without its file and its lines."""
    essence: list[object] = []
    for part in _codes_in(code):
        essence += part.co_code, part.co_names, part.co_varnames, part.co_freevars
        essence += (value for value in part.co_consts if not isinstance(value, CodeType))
    return essence


def global_names(code: CodeType) -> set[str]:
    """Return the globals that a function or one of its inner functions uses."""
    instructions = chain.from_iterable(map(dis.get_instructions, _codes_in(code)))
    return {each.argval for each in instructions if each.opname.endswith("_GLOBAL")}
