"""How a process keeps the data when all windows are closed."""

import shlex

from msgspec.structs import replace

from wraft.node._cli import run
from wraft.web._shell.page.settings import Settings
from wraft.web._shell.ui.invite import keep_command

KEY = "0123456789abcdef" * 2
SETTINGS = Settings(name="todo", entry="todo.page:Todo", title="Todo", state="todo")


def test_the_command_is_one_that_wraft_takes() -> None:
    urls = ("ws://wraft0.localhost:8001/v1", "wss://a.example.org/v1")
    text = keep_command(SETTINGS, KEY, urls)
    variable, *words = shlex.split(text)
    assert variable == f"WRAFT_KEY={KEY}"
    options = run.run.make_context("run", words[2:]).params
    assert words[:2] == ["wraft", "run"]
    assert options["state"] == "todo"
    local, other = options["introducer"]
    assert local == "ws://localhost:8001/v1", "only browsers find the other name"
    assert other == urls[1]
    assert str(options["data"]).startswith("todo-")


def test_the_command_has_a_token_if_the_introducers_need_one() -> None:
    settings = replace(SETTINGS, token_url="/introducer-token")
    assert " --introducer-token-file token " in keep_command(settings, KEY, ["wss://a.example/v1"])


def test_there_is_no_command_for_an_app_that_no_process_can_run() -> None:
    assert keep_command(replace(SETTINGS, state=""), KEY, ["wss://a.example/v1"]) == ""
