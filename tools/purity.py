"""Checks that the core is pure: `python -m tools.purity`.

With a clock, a source of random numbers, a file, a socket or an `await` of its own, the core could
not reproduce a run. So its modules import only msgspec, each other, and the part of the standard
library in `PURE`. `IMPURE` lists the exceptions.
"""

import ast
import sys
from collections.abc import Iterator
from pathlib import Path

CORE = Path(__file__).resolve().parent.parent / "packages/raft-core/src/wraft/core"

PURE = frozenset(
    {"__future__", "abc", "array", "base64", "binascii", "bisect", "collections", "copy"}
    | {"dataclasses", "enum", "functools", "hashlib", "heapq", "inspect", "itertools", "math"}
    | {"operator", "random", "re", "string", "struct", "types", "typing", "weakref", "zlib"}
    | {"annotationlib", "contextlib", "contextvars", "decimal", "dis", "reprlib"}
)
"""Modules of the standard library for pure modules. Of `random` they may use only `Random`."""

IMPURE = (
    "_api.node",
    "host",
    "_local_state.replica",
    "_api.admin",
    "_api.reference_clock",
    "_api.viewer",
    "unstable",
    "_journal.drafts",
    "_journal.startup",
    "recovery",
    "_driver.state.backups",
    "_api.clients",
    "_concurrency.threads",
    "_api.log_tail",
    "_concurrency.callbacks",
    "memory",
    "_release.authoring.folder",
    "_release.authoring.clients",
    "_release.authoring.compatibility",
    "_release.authoring.examples",
    "_release.authoring.helpers",
    "_release.authoring.losses",
    "_release.authoring.release",
    "_release.authoring.renames",
    "_release.authoring.routes",
    "_release.authoring.steps",
    "_local_state.confirmed",
    "_local_state.query_guard",
    "_release.read_only",
    "_local_state.checks",
    "_protection.determinism.repetition",
    "_protection.determinism.muting",
    "_protection.determinism.set_order",
    "_protection.determinism.watch",
    "__init__",
)
"""The modules that are not pure. No pure module imports them."""

WITH_LOGGING = (
    "_driver.",
    "_observability.",
    "_protection.",
    "_release.",
    "_state_machine.",
    "_values.",
    "_commands.",
)
"""Pure modules that may log: they call user code, and report its errors."""

WITH_IMPORTS = (
    "_commands.problems",
    "_commands.validation",
    "_release.catalog",
    "_release.side_effects",
    "_release.fingerprint",
    "_release.live_globals",
    "_release.mutations",
    "_release.names",
    "_release.nodes",
    "_release.stored_data",
    "_protection.clocks",
    "_values.hints",
    "_release.rules",
    "_release.runtime",
    "_release.syntax",
    "_release.uses",
    "_files.sources",
    "_files.text",
)
"""Pure modules that may find and import code, which is the same in every run."""

WITH_INTROSPECTION = (
    "_concurrency.progress_meter",
    "_values.copying",
    "_values.cycles",
    "_values.equality",
    "_protection.global_data",
    "_values.isolation",
    "_values.kinds",
    "_commands.methods",
    "_context",
    "_values.structure",
    "_values.exact_types",
    "_protection.reachable",
    "_release.runtime",
    "_values.repair",
    "_protection.shared_globals",
    "_values.unstorable",
    "_wire.decoding",
)
"""Pure modules that may inspect a State's objects, and name the types of its values."""

WITH_SECRETS = ("_commands.methods",)
"""Pure modules that generate ids for a proposer, before the command reaches the algorithm."""

WITH_AWAIT = ("interfaces",)
"""Pure modules that may declare coroutines, which others implement."""

IMPURE_BUILTINS = frozenset({"open", "print", "input", "breakpoint", "__import__", "exec", "eval"})


def check_module(module: str, source: str) -> Iterator[str]:
    """Yield what makes a module impure. `module` is its name in the core, like `_wire.codec`."""
    if module.startswith(tuple(f"{name}." for name in IMPURE)) or module in IMPURE:
        return
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Import() | ast.ImportFrom():
                prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
                for name in (prefix + alias.name for alias in node.names):
                    if not _may_import(module, name):
                        yield f"line {node.lineno}: a pure module must not import {name}"
            case ast.Attribute(value=ast.Name(id="random"), attr=name) if name != "Random":
                yield f"line {node.lineno}: a pure module must not use random.{name}"
            case ast.Call(func=ast.Name(id=name)) if name in IMPURE_BUILTINS:
                yield f"line {node.lineno}: a pure module must not call {name}()"
            case ast.AsyncFunctionDef() | ast.Await() | ast.AsyncFor() | ast.AsyncWith():
                if module not in WITH_AWAIT:
                    yield f"line {node.lineno}: a pure module must not use async or await"


def _may_import(module: str, name: str) -> bool:
    match name.split("."):
        case ["wraft", "core", *_]:
            return not any(f"{name}.".startswith(f"wraft.core.{other}.") for other in IMPURE)
        case ["random", attribute]:
            return attribute == "Random"
        case ["datetime" | "gc" | "sys" | "uuid", *_] if module in WITH_INTROSPECTION:
            return True
        case ["ast" | "importlib" | "pathlib" | "shlex" | "sys" | "textwrap" | "zoneinfo", *_]:
            return module in WITH_IMPORTS
        case ["traceback", "clear_frames"]:
            return module == "_commands.outcomes"
        case ["secrets", *_]:
            return module in WITH_SECRETS
        case ["logging", *_]:
            return module.startswith(WITH_LOGGING)
        case parts:
            return parts[0] in PURE or parts[0] == "msgspec"


def main() -> int:
    """Print all errors; return 1 if there are any."""
    errors = [
        f"{path}: {error}"
        for path in sorted(CORE.rglob("*.py"))
        for error in check_module(
            ".".join(path.relative_to(CORE).with_suffix("").parts), path.read_text()
        )
    ]
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
