"""The elements that a view returns. They are plain Python, so they need no browser.

For example::

    from wraft.web import html as h

    h.li(item.text, h.button("Remove", on_click=remove), key=item.id, class_="item")

Positional arguments are children: elements, strings, numbers, dates, times, enums, and iterables of
these. None, True and False render nothing. Strings are never interpreted as HTML. If the app
declares a language, numbers, dates and times are written as in that language. Pass `str(number)`
for a postcode or another number that is not a quantity.

Keyword arguments are attributes. Underscores become dashes, and a trailing one is dropped, as in
`aria_label` and `for_`. None and False omit the attribute. So does a URL that would run a script,
such as `javascript:...`: it may be another member's data, and an error would break everyone's page.
Some keywords have a special meaning:

`key`
    Identifies an element among its siblings, so that it keeps its DOM node when others are added,
    removed or moved. See also `memo`.
`class_`
    A string, or a list of strings in which falsy items are ignored.
`value`, `checked`
    What the field shows, unless the user has made an edit that no `on_change` or `on_submit` has
    received yet. `value` accepts anything that a form produces, such as a date; None clears it.
`autofocus`
    Focuses the element when it appears with a truthy value, or when the value changes to another
    truthy one. Otherwise, removing the element that has keyboard focus focuses the nearest control.
`grouped`
    Set this on a `ul` that may get long, so that the browser skips off-screen rows. Each row needs
    a `key`. The rows are wrapped in `div` elements, so the selector `ul > li` misses them.
`modal`
    Whether a `dialog` is open. Set it to False in `on_close`, which is also called for Escape.
`on_click`, `on_blur`, and so on for each DOM event
    A function without arguments, which may be async. See also `with_event`.
`on_input`, `on_change`
    Receives the field's value: a string, a bool for a checkbox, or a number (None if empty) for a
    number or range field. For a file field, annotate the parameter as `bytes` or `list[bytes]`.
`on_submit`
    Receives the form's named fields as keyword arguments, converted to the annotated types of its
    parameters. Typed numbers are read in the page's language, and a file field gives `bytes`.
    Checkboxes with a `value` produce a list of the checked values. The form is then reset, but its
    contents are restored if the handler fails or returns a proposal that is refused.
`on_key`
    A dict that maps a `KeyboardEvent.key`, such as "Enter", to a function without arguments.
    Modifiers come first, in this order: "Control+Alt+Shift+Meta+ArrowUp".
`on_mount`
    Called once with the DOM node, after it has been added to the page.
"""

from __future__ import annotations

import datetime  # noqa: ICN001  (`dt` is an element)
import re
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from decimal import Decimal
from enum import Enum
from functools import cache, wraps
from typing import Any, Final, NamedTuple, Protocol, TypeAlias
from weakref import WeakValueDictionary

import msgspec

from wraft.web._i18n.formats import value_text
from wraft.web._i18n.language import current
from wraft.web._i18n.numbers import editable_text, is_typed_in

Text: TypeAlias = str | int | float | Decimal | datetime.date | datetime.time
"""A value that is shown as text."""

Child: TypeAlias = "Element | Text | Enum | bool | Iterable[Child] | None"
"""What an element can contain, and what a view can return."""

Node: TypeAlias = "Element | str | list[Node] | None"
"""A `Child` in stored form. None and lists are kept, so that siblings keep their positions."""

_FALSE_IS_A_VALUE: Final = ("aria-", "autofocus", "checked", "draggable", "modal", "spellcheck")
_KEYWORDS: Final = object()  # separates them from positional arguments in the keys of `memo`
_FIELDS: Final = ("input", "option", "select", "textarea")
_READ_AS_HTML: Final = frozenset({"innerhtml", "outerhtml", "dangerouslysetinnerhtml", "srcdoc"})
_URL_ATTRIBUTE: Final = re.compile(r"(xlink.?)?href|src|(form)?action|data", re.IGNORECASE)
_ANIMATED_VALUES: Final = frozenset({"from", "to", "by", "values"})
"""With these, an SVG animation can set an `href`."""
_RUN_THEIR_SOURCE: Final = frozenset({"embed", "frame", "iframe", "object", "script"})
_IGNORED_IN_URL: Final = re.compile(r"^[\x00-\x20]+|[\t\n\r]")
"""What a browser removes before it reads the scheme: see the URL Standard, "basic URL parser"."""


class Element:
    """An element of a page. Create it with this module's functions, and treat it as immutable."""

    __slots__ = ("__weakref__", "attributes", "children", "handlers", "key", "tag")

    def __init__(self, tag: str, children: Iterable[Child], attributes: Mapping[str, Any]) -> None:
        self.tag = tag
        self.children = nodes(children)
        self.key: str | None = None
        self.attributes: dict[str, Any] = {}  # texts, numbers, and a list of choices
        self.handlers: dict[str, Any] = {}  # by event: "click"
        for keyword, value in attributes.items():
            name = _attribute_name(keyword)
            if value is None:
                if name == "autofocus":  # so that its next true value is a change
                    self.attributes[name] = False
                elif name == "value" and tag in _FIELDS and attributes.get("type") != "checkbox":
                    self.attributes[name] = ""
                continue
            if name == "key":
                self.key = str(value)
            elif value is False and not name.startswith(_FALSE_IS_A_VALUE):
                continue
            elif name.startswith("on-"):
                self.handlers[name[3:]] = _checked_handler(keyword, value)
            elif isinstance(value, (str, int, float)) and not isinstance(value, Enum):
                self._set(name, value)
            elif name == "class" and not isinstance(value, Enum):
                self.attributes[name] = " ".join(filter(None, value))
            elif name == "value" and tag == "select" and attributes.get("multiple"):
                self.attributes[name] = msgspec.to_builtins(list(value))
            elif (plain := _plain(value, attributes)) is not None:
                self._set(name, plain)
            else:
                raise TypeError(f"{keyword} of <{tag}> must be a string or a number, not {value!r}")

    def _set(self, name: str, value: str | float) -> None:
        if not (_may_be_url(name) and _runs_script(self.tag, name, value)):
            self.attributes[name] = value

    def __repr__(self) -> str:
        return f"Element({self.tag!r}, {self.children!r}, {self.attributes!r})"


def _plain(value: object, attributes: Mapping[str, Any]) -> str | float | None:
    """Return the text or number that a form converts to `value`; None if there is none."""
    is_time_field = attributes.get("type") in {"time", "datetime-local"}
    if is_time_field and isinstance(value, (datetime.datetime, datetime.time)):
        # A browser rejects a time zone, and seconds unless the field has a `step`.
        step = str(attributes.get("step") or "")
        if step.isdigit():
            unit = "seconds"
        elif step:
            unit = "milliseconds"
        else:
            unit = "minutes"
        return value.replace(tzinfo=None).isoformat(timespec=unit)
    with suppress(TypeError):
        plain = msgspec.to_builtins(value)
        if isinstance(plain, (str, int, float)):
            return plain
    return None


@cache
def _may_be_url(name: str) -> bool:
    return name.lower() in _ANIMATED_VALUES or _URL_ATTRIBUTE.fullmatch(name) is not None


def _runs_script(tag: str, name: str, value: object) -> bool:
    """Whether a browser would run the value of this URL attribute as code."""
    if not isinstance(value, str):
        return False
    schemes: tuple[str, ...] = ("javascript:", "vbscript:")
    if tag.lower() in _RUN_THEIR_SOURCE:
        schemes += ("data:",)
    urls = value.split(";") if name.lower() == "values" else [value]
    return any(_IGNORED_IN_URL.sub("", url).lower().startswith(schemes) for url in urls)


def nodes(children: Iterable[Child]) -> list[Node]:
    """Convert children to their stored form.

    :raises TypeError: a child cannot be rendered
    """
    return [
        child if type(child) is Element or type(child) is str else _node(child)
        for child in children
    ]


def _node(child: Child) -> Node:
    if child is None or isinstance(child, bool):
        return None
    if isinstance(child, Enum):
        return str(child.value)
    if isinstance(child, Text):
        language = current().tag
        return (
            value_text(language, child) if language and not isinstance(child, str) else str(child)
        )
    if isinstance(child, Iterable) and not isinstance(child, (bytes, Mapping)):
        return nodes(child)
    raise TypeError(f"A page cannot show {child!r}: use an element, a string, a number or a list")


@cache
def _attribute_name(keyword: str) -> str:
    name = keyword.rstrip("_").replace("_", "-")
    if name.lower() in _READ_AS_HTML:
        raise TypeError(f"{keyword} would read a string as HTML: create elements, or use on_mount")
    if name.lower().startswith("on") and not name.startswith("on-"):
        raise TypeError(f"Write on_{name[2:].lstrip('-').lower()} instead of {keyword}")
    return name


def _checked_handler(keyword: str, handler: object) -> object:
    if keyword == "on_key":
        if not isinstance(handler, Mapping):
            raise TypeError('on_key must be a dict of functions, such as {"Escape": cancel}')
    elif not callable(handler) and not isinstance(handler, with_event):
        raise TypeError(
            f"{keyword} must be a function, not {handler!r}. To pass arguments, write "
            f"{keyword}=lambda: f(1) instead of {keyword}=f(1)"
        )
    return handler


class with_event(NamedTuple):  # noqa: N801  (used like a function, as `functools.partial`)
    """Wrap a handler so that it receives the DOM event: `on_pointermove=h.with_event(move)`."""

    handler: Callable[[Any], object]


def memo[**P](render: Callable[P, Element]) -> Callable[P, Element]:
    """Decorate a function so that equal arguments reuse its element while that is on the page.

    A reused element with a `key` is not redrawn. The arguments must be hashable, and must include
    everything that the element shows.
    """
    elements: WeakValueDictionary[object, Element] = WeakValueDictionary()

    @wraps(render)
    def reuse(*arguments: P.args, **keywords: P.kwargs) -> Element:
        key = (*arguments, _KEYWORDS, *keywords.items()) if keywords else arguments
        if (element := elements.get(key)) is None:
            element = elements[key] = render(*arguments, **keywords)
        return element

    return reuse


class Tag(Protocol):
    """A function that creates elements with a given tag."""

    def __call__(self, *children: Child, **attributes: object) -> Element:
        """Create an element.

        :raises TypeError: a child or an attribute is invalid
        """


def tag(name: str) -> Tag:
    """Return the function for an element that this module lacks: `h.tag("my-chart")`."""

    def make(*children: Child, **attributes: object) -> Element:
        return Element(name, children, attributes)

    def make_field(*children: Child, **attributes: object) -> Element:
        field = Element(name, children, attributes)
        _adapt_to_language(field, children, attributes.get("value"))
        return field

    return make_field if name in _FIELDS else make


def _adapt_to_language(field: Element, children: tuple[Child, ...], value: object) -> None:
    """Show a field's number in the page's language, and note what a form needs to read it back."""
    attributes, language = field.attributes, current().tag
    is_fraction = isinstance(value, (float, Decimal)) and not isinstance(value, Enum)
    if is_fraction and is_typed_in(field.tag, attributes):
        attributes["data-number"] = str(value)
        if language:
            attributes["value"] = editable_text(str(value))
    if not language:
        return
    if attributes.get("type") == "number":
        # Browsers misread such a field: to Chromium in English, 12,50 is 1250 in any page.
        attributes |= {"type": "text", "data-type": "number"}
        if re.match(r"\d", str(attributes.get("min"))):  # Some of these keyboards have no minus.
            attributes.setdefault("inputmode", "decimal")
    elif field.tag == "option" and len(children) == 1 and _is_localized(children[0]):
        attributes.setdefault("value", str(children[0]))  # By default it is the option's text.


def _is_localized(child: Child) -> bool:
    return isinstance(child, Text) and not isinstance(child, (str, bool, Enum))


a = tag("a")
abbr = tag("abbr")
article = tag("article")
aside = tag("aside")
audio = tag("audio")
b = tag("b")
blockquote = tag("blockquote")
br = tag("br")
button = tag("button")
canvas = tag("canvas")
caption = tag("caption")
code = tag("code")
datalist = tag("datalist")
dd = tag("dd")
details = tag("details")
dialog = tag("dialog")
div = tag("div")
dl = tag("dl")
dt = tag("dt")
em = tag("em")
fieldset = tag("fieldset")
figcaption = tag("figcaption")
figure = tag("figure")
footer = tag("footer")
form = tag("form")
h1 = tag("h1")
h2 = tag("h2")
h3 = tag("h3")
h4 = tag("h4")
header = tag("header")
hr = tag("hr")
i = tag("i")
img = tag("img")
input = tag("input")  # noqa: A001  (the name is that of HTML)
kbd = tag("kbd")
label = tag("label")
legend = tag("legend")
li = tag("li")
main = tag("main")
mark = tag("mark")
meter = tag("meter")
nav = tag("nav")
ol = tag("ol")
optgroup = tag("optgroup")
option = tag("option")
output = tag("output")
p = tag("p")
pre = tag("pre")
progress = tag("progress")
s = tag("s")
section = tag("section")
select = tag("select")
small = tag("small")
span = tag("span")
strong = tag("strong")
sub = tag("sub")
summary = tag("summary")
sup = tag("sup")
table = tag("table")
tbody = tag("tbody")
td = tag("td")
textarea = tag("textarea")
tfoot = tag("tfoot")
th = tag("th")
thead = tag("thead")
time = tag("time")
tr = tag("tr")
ul = tag("ul")
video = tag("video")

# SVG
circle = tag("circle")
ellipse = tag("ellipse")
g = tag("g")
line = tag("line")
path = tag("path")
polygon = tag("polygon")
polyline = tag("polyline")
rect = tag("rect")
svg = tag("svg")
text = tag("text")
title = tag("title")
