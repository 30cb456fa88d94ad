"""The app. It has no Python view, because `pyproject.toml` names one in JavaScript."""

from wraft.web import App
from wraft.web._tools.template.state import Items

app = App(Items)
