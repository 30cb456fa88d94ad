"""Finding, filling and showing the shell's elements."""

from types import SimpleNamespace

from tests.unit.web.fake_page import FakePage


def test_one_screen_is_shown_and_the_app_only_while_it_runs(html: FakePage) -> None:
    html.shell.show_screen("overview")
    html.shell.show_screen("opening")
    shown = [one.dataset.screen for one in html.querySelectorAll("[data-screen]") if not one.hidden]
    assert shown == ["opening"]
    assert html.shell.app_root.hidden
    assert html.getElementById("raft-opening").focused, "the clicked button is gone"
    html.shell.show_screen("running")
    assert html.documentElement.dataset.raft == "running"
    assert (html.getElementById("app-root").hidden, html.find("part", "page").hidden) == (
        False,
        True,
    )


def test_clicks_and_submits_are_actions(html: FakePage) -> None:
    actions: list[str] = []
    html.shell.on_action(lambda action, _: actions.append(action))
    listeners = html.getElementById("raft-shell").listeners
    (start,) = html.buttons("start")
    (form,) = html.querySelectorAll("form")
    target = SimpleNamespace(closest=lambda _: start)
    listeners["click"](SimpleNamespace(target=target))
    listeners["click"](SimpleNamespace(target=SimpleNamespace(closest=lambda _: form)))
    listeners["submit"](SimpleNamespace(target=form, preventDefault=lambda: None))
    assert actions == ["start", "join"]


def test_the_shell_leaves_the_class_names_of_todomvc_to_the_app(html: FakePage) -> None:
    # An app's script or test finds its own elements by them.
    names = {"main", "footer", "header", "filters", "toggle", "edit", "view", "info", "destroy"}
    used = {name for one in html.documentElement.all() for name in one.className.split()}
    assert not used & names


def test_an_app_that_was_left_leaves_nothing_behind(html: FakePage) -> None:
    html.shell.show_screen("running")
    html.shell.app_root.append("the app")
    html.shell.set_data_title("Groceries")
    assert (html.title, html.shell.data_title) == ("Groceries", "Groceries")
    html.shell.set_data_title("")
    assert (html.title, html.shell.data_title) == ("counter", "")
    html.title = "Groceries"
    html.shell.remove_app()
    assert (html.shell.app_root.textContent, html.shell.data_title) == ("", "")
