"""Elements that several panels use."""

from functools import partial

from wraft.web import html as h

button = partial(h.button, type="button")
scrollable = partial(h.div, class_="scroll", tabindex=0, role="region")


def panel(name: str, title: str, *children: h.Child) -> h.Element:
    """A section with a heading."""
    return h.section(h.h2(title), *children, class_=["panel", name], aria_label=title, key=name)


def number_field(name: str, error: str, **attributes: object) -> tuple[h.Element, h.Element]:
    """An input, and the paragraph that explains what is wrong with it."""
    field = h.input(
        id=f"bench-{name}",
        name=name,
        autocomplete="off",
        aria_invalid=bool(error),
        aria_describedby=f"bench-{name}-error",
        **attributes,
    )
    return field, h.p(error or None, class_="form-error", id=f"bench-{name}-error", role="alert")
