"""For pages that use the DOM directly: creates elements and listens to events. Needs Pyodide.

In Pyodide, JavaScript's null is falsy but not None, so detect a missing element by its truth
value. `addEventListener` needs a proxy that lives as long as the listener: use `listen` or
`pyodide.ffi.create_proxy`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeAlias

from js import document
from pyodide.ffi import create_proxy

JsElement: TypeAlias = Any
"""A DOM element. Its attributes depend on its tag."""


def make(tag: str, class_name: str, *children: JsElement | str, **attributes: str) -> JsElement:
    """Create an element.

    Underscores in attribute names become dashes, and a trailing one is dropped (`for_`).
    """
    element = document.createElement(tag)
    if class_name:
        element.className = class_name
    for name, value in attributes.items():
        element.setAttribute(name.rstrip("_").replace("_", "-"), value)
    if children:
        element.append(*children)
    return element


def listen(element: JsElement, kind: str, handler: Callable[[Any], object]) -> None:
    """Call `handler` with each event of this kind, for the lifetime of the page.

    If it is a coroutine function, each call runs as a task.
    """
    element.addEventListener(kind, create_proxy(handler))
