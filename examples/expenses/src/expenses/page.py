"""The app. Its view has its own controls instead of the status bar."""

from expenses.state import Group
from wraft.web import App

app = App(Group, bar=False)
