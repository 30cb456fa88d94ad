"""Finds the texts that a State makes: refusals, and strings marked with `# i18n`.

A State cannot call `_`, so each text becomes a template that `localize` matches it against.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Sequence
from itertools import count, takewhile
from string import Formatter
from typing import Final

from babel.messages import Message

from wraft.web._i18n.catalogue import STATE
from wraft.web._tools.builder.translation.sources import Source, name_in
from wraft.web._tools.builder.translation.value_types import ValueTypes

_MARK: Final = re.compile(r"#\s*i18n\b")

_Text = list[str | ast.expr]
"""Literal parts, and the expressions between them."""


class _Field(ast.FormattedValue):
    """A field of `str.format`, which is named after its placeholder instead of its argument."""

    filled: ast.FormattedValue
    """The same field in an f-string."""


def state_messages(sources: Sequence[Source]) -> Iterator[Message]:
    """Yield the messages of files that may use each other's constants and classes."""
    for source, text, lines in _all_texts(sources):
        yield source.message(_template(text), STATE, *lines)


def typed_placeholders(sources: Sequence[Source]) -> dict[str, tuple[str, ...]]:
    """Return each message with those of its placeholders that are numbers or dates.

    A page cannot tell apart messages with the same words, so all of these must agree.
    """
    types = ValueTypes(sources)
    templates: dict[str, tuple[str, ...]] = {}
    untyped: set[tuple[tuple[str, ...], int]] = set()
    for _, text, _ in _all_texts(sources):
        words = templates[_template(text)] = _words(text)
        fields = (part for part in text if not isinstance(part, str))
        for index, field in enumerate(fields):
            if not types.is_number_or_date(field.filled if isinstance(field, _Field) else field):
                untyped.add((words, index))
    typed = {}
    for template, words in templates.items():
        names = [name for _, name, _, _ in Formatter().parse(template) if name]
        texts = {name for index, name in enumerate(names) if (words, index) in untyped}
        typed[template] = tuple(sorted({*names} - texts))
    return typed


def _all_texts(sources: Sequence[Source]) -> Iterator[tuple[Source, _Text, tuple[int, ...]]]:
    refusals = _refusal_classes(sources)
    for source in sources:
        found = [*_refused_texts(source, sources, refusals), *_marked_texts(source)]
        for text, lines in found:
            # A template without a word would match texts that are not its own.
            if any(isinstance(part, str) and any(map(str.isalpha, part)) for part in text):
                yield source, text, lines


# --- refusals -------------------------------------------------------------------------------------


_Parameter = tuple[int, str] | None
"""The position and name of a class's message; None if the class makes the message itself."""


def _refusal_classes(sources: Sequence[Source]) -> dict[str, _Parameter]:
    """Return `Refused`, its subclasses and their aliases, by name."""
    known: dict[str, _Parameter] = {"Refused": (0, "message")}
    nodes = [n for s in sources for n in s.nodes if isinstance(n, ast.ClassDef | ast.alias)]
    size = 0
    while size != len(known):
        size = len(known)
        for node in nodes:
            if isinstance(node, ast.alias):
                if node.asname and node.name in known:
                    known[node.asname] = known[node.name]
            elif bases := [name for name in map(name_in, node.bases) if name in known]:
                known[node.name] = _message_parameter(node, known[bases[0]])
    return known


def _message_parameter(subclass: ast.ClassDef, inherited: _Parameter) -> _Parameter:
    for method in subclass.body:
        if isinstance(method, ast.FunctionDef) and method.name == "__init__":
            arguments = method.args
            names = [
                a.arg for a in (*arguments.posonlyargs, *arguments.args, *arguments.kwonlyargs)
            ]
            for passed in _passed_to_base(method):
                if isinstance(passed, ast.Name) and passed.id in names:
                    return names.index(passed.id) - 1, passed.id
                if not isinstance(passed, ast.Starred):
                    return None
    return inherited


def _passed_to_base(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the first argument of each `super().__init__(...)`."""
    for call in ast.walk(node):
        if isinstance(call, ast.Call) and name_in(call.func) == "__init__":
            yield from call.args[:1]


def _refused_texts(
    source: Source, sources: Sequence[Source], refusals: dict[str, _Parameter]
) -> Iterator[tuple[_Text, tuple[int, ...]]]:
    for node in source.nodes:
        if isinstance(node, ast.ClassDef) and node.name in refusals:
            arguments = list(_passed_to_base(node))
        elif isinstance(node, ast.Call) and (parameter := refusals.get(name_in(node.func))):
            position, name = parameter
            arguments = node.args[position : position + 1]
            arguments += [keyword.value for keyword in node.keywords if keyword.arg == name]
        else:
            continue
        for argument in arguments:
            for value in _values_of(argument, source, sources):
                yield from ((text, (argument.lineno, node.lineno)) for text in _texts(value))


def _values_of(node: ast.expr, source: Source, sources: Sequence[Source]) -> list[ast.expr]:
    """Return what an expression can stand for, looking up variables and constants."""
    match node:
        case ast.IfExp(body=first, orelse=second):
            options = [first, second]
        case ast.BoolOp(values=options):
            pass
        case ast.Name() | ast.Attribute():
            return _assigned(node, source, sources)
        case ast.Call(func=ast.Attribute(value=template, attr="format")):
            return [
                ast.Call(ast.Attribute(value, "format", ast.Load()), node.args, node.keywords)
                for value in _values_of(template, source, sources)
            ]
        case _:
            return [node]
    return [value for option in options for value in _values_of(option, source, sources)]


def _assigned(node: ast.expr, source: Source, sources: Sequence[Source]) -> list[ast.expr]:
    """Return the values of a name in its function, else in its module, else in another one."""
    name = name_in(node)
    functions = [
        list(ast.walk(function))
        for function in source.nodes
        if isinstance(function, ast.FunctionDef)
        and function.lineno <= node.lineno <= (function.end_lineno or 0)
    ]
    others = [statement for other in sources for statement in other.tree.body]
    scopes: list[Sequence[ast.AST]] = [*functions, source.tree.body, others]
    for scope in scopes:
        values = []
        for statement in scope:
            match statement:
                case (
                    ast.Assign(targets=[ast.Name(id=target)], value=value)
                    | ast.AnnAssign(target=ast.Name(id=target), value=ast.expr() as value)
                ) if target == name:
                    values.append(value)
        if values:
            return values
    return []


# --- marked statements ----------------------------------------------------------------------------


def _marked_texts(source: Source) -> Iterator[tuple[_Text, tuple[int, ...]]]:
    marked = {
        number + 1 if line.lstrip().startswith("#") else number
        for number, line in enumerate(source.lines, 1)
        if _MARK.search(line)
    }
    for node in source.nodes if marked else ():
        if isinstance(node, ast.stmt) and node.lineno in marked:
            yield from ((text, (node.lineno,)) for text in _texts_within(node))


def _texts_within(node: ast.AST) -> Iterator[_Text]:
    """Yield the strings in a statement, except docstrings, keys and what is only compared."""
    match node:
        case ast.Expr(value=ast.Constant()) | ast.Compare():
            return
        case ast.expr() if texts := _texts(node):
            yield from texts
            return
        case ast.Dict(values=values):
            children: list[ast.AST] = [*values]
        case ast.Subscript(value=value):
            children = [value]
        case _:
            children = list(ast.iter_child_nodes(node))
    for child in children:
        yield from _texts_within(child)


# --- templates ------------------------------------------------------------------------------------


def _texts(node: ast.expr) -> list[_Text]:
    """Return the texts that an expression builds from literals."""
    match node:
        case ast.Constant(value=str(text)):
            return [[text]]
        case ast.JoinedStr(values=parts):
            return [[str(p.value) if isinstance(p, ast.Constant) else p for p in parts]]
        case ast.IfExp(body=first, orelse=second):
            return _texts(first) + _texts(second)
        case ast.BinOp(left=left, op=ast.Add(), right=right):
            starts, ends = _texts(left), _texts(right)
            if starts or ends:
                return [start + end for start in starts or [[left]] for end in ends or [[right]]]
        case ast.Call(func=ast.Attribute(value=ast.Constant(value=str(text)), attr="format")):
            return _format_texts(text, node)
    return []


def _format_texts(template: str, call: ast.Call) -> list[_Text]:
    text: _Text = []
    positional = takewhile(lambda argument: not isinstance(argument, ast.Starred), call.args)
    arguments = {str(index): argument for index, argument in enumerate(positional)}
    arguments |= {keyword.arg: keyword.value for keyword in call.keywords if keyword.arg}
    numbers = map(str, count())
    try:
        for literal, field, spec, conversion in Formatter().parse(template):
            text.append(literal)
            if field is not None:
                name = ast.Name(field.rpartition(".")[2], ast.Load())
                identity = ast.Constant(f"{field or len(text)}:{spec}")
                part = _Field(name, -1, identity)
                part.filled = ast.FormattedValue(
                    arguments.get(field or next(numbers), ast.Constant(None)),
                    ord(conversion) if conversion else -1,
                    ast.JoinedStr([ast.Constant(spec)]),
                )
                text.append(part)
    except ValueError:  # The command fails too, so nobody sees this text.
        return []
    return [text]


def _template(text: _Text) -> str:
    """Write a text as for `str.format`. Equal expressions share a placeholder."""
    names: dict[str, str] = {}
    parts = []
    for part in text:
        if isinstance(part, str):
            parts.append(part.replace("{", "{{").replace("}", "}}"))
            continue
        if (key := ast.dump(part)) not in names:
            name = _placeholder(part)
            candidates = (f"{name}{number}" if number > 1 else name for number in count(1))
            names[key] = next(free for free in candidates if free not in names.values())
        parts.append(f"{{{names[key]}}}")
    return "".join(parts)


def _words(text: _Text) -> tuple[str, ...]:
    """Return what stands before, between and after the values."""
    words = [""]
    for part in text:
        if isinstance(part, str):
            words[-1] += part
        else:
            words.append("")
    return tuple(words)


def _placeholder(node: ast.expr) -> str:
    """Return a name that tells a translator what an expression is."""
    match node:
        case ast.Call(func=ast.Name(id="len")):
            return "count"
        case (
            ast.FormattedValue(value=inner)
            | ast.Subscript(value=inner)
            | ast.BinOp(left=inner)
            | ast.Call(args=[inner, *_])
            | ast.Call(func=ast.Attribute(value=inner))
        ):
            return _placeholder(inner)
    name = name_in(node).strip("_").lower()
    return name if name.isidentifier() else "value"
