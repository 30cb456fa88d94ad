"""Finding, filling and showing the shell's elements."""

from types import SimpleNamespace

import pytest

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


def test_the_error_screen_hides_the_status_bar(html: FakePage) -> None:
    html.shell.show_part("bar", shown=True)
    html.shell.show_error("It failed.", "Try again.", title="Stopped", button="Start")
    assert html.find("part", "bar").hidden
    assert (html.text("error-text"), html.text("error-hint")) == ("It failed.", "Try again.")
    assert (html.find("field", "error-title").textContent, html.text("try-again")) == (
        "Stopped",
        "Start",
    )


def test_a_list_is_filled_again_only_if_its_data_changed(html: FakePage) -> None:
    made = []

    def fill(model: object) -> None:
        def items() -> list[object]:
            made.append(model)
            return [html.shell.make("li", "", str(model))]

        html.shell.fill("members", model, items)  # type: ignore[arg-type]

    for model in (1, 1, 2):
        fill(model)
    assert made == [1, 2]
    assert html.find("field", "members").textContent == "2"


def test_a_part_without_text_is_hidden(html: FakePage) -> None:
    html.shell.show_text("problem", "Wait.")
    assert (html.text("problem"), html.shell.is_shown("problem")) == ("Wait.", True)
    html.shell.show_text("problem", "")
    assert not html.shell.is_shown("problem")


def test_a_part_unfolds_with_its_button(html: FakePage) -> None:
    html.shell.expand("panel", expanded=True)
    assert html.shell.is_shown("panel")
    assert html.find("testid", "panel-toggle").attributes["aria-expanded"] == "true"


def test_an_element_that_the_page_lacks_is_an_error(html: FakePage) -> None:
    with pytest.raises(LookupError, match="no element"):
        html.shell.find("part", "nonsense")


def test_clicks_and_submits_are_actions(html: FakePage) -> None:
    actions: list[str] = []
    html.shell.on_action(lambda action, _: actions.append(action))
    listeners = html.getElementById("raft-shell").listeners
    (start,) = html.buttons("start")
    (form, _) = html.querySelectorAll("form")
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
