import pytest

from bench.plan import Plan
from bench.view.form import DEFAULTS, PRESETS, RunForm, read_form, read_isolation_seconds
from tests.unit.bench.reports import show


def texts(**changes: str) -> dict[str, str]:
    return {**DEFAULTS, **changes}


def test_numbers_may_have_spaces_and_commas() -> None:
    form = read_form(texts(outstanding=" 1,024 ", reads="12.5", seconds="0.5"))
    assert form.plan == Plan(outstanding=1024, payload=60, reads=0.125, seconds=0.5, warm_up=2)


@pytest.mark.parametrize(
    "name,text,error",
    [
        ("outstanding", "", "Concurrency must be a number."),
        ("outstanding", "many", "Concurrency must be a number, not 'many'."),
        ("seconds", "0,5", "Duration must be a number, not '0,5'."),
        ("outstanding", "1,00", "Concurrency must be a number, not '1,00'."),
        ("outstanding", "1.5", "Concurrency must be a whole number, not 1.5."),
        ("outstanding", "inf", "Concurrency must be a whole number, not inf."),
        ("outstanding", "4097", "Concurrency must be 1 to 4,096, not 4,097."),
        ("payload", "3", "Command size must be 42 to 16,384, not 3."),
        ("reads", "101", "Reads must be 0 to 100 %, not 101."),
        ("seconds", "nan", "Duration must be 0.1 to 86,400, not nan."),
        ("warm_up", "-1", "Warm-up must be 0 to 3,600, not -1."),
    ],
)
def test_a_wrong_field_has_its_problem(name: str, text: str, error: str) -> None:
    form = read_form(texts(**{name: text, "rate": "unused"}))
    assert form.plan is None
    assert form.errors == {name: error}


@pytest.mark.parametrize("preset", PRESETS)
def test_a_preset_is_shown_as_selected_and_starts_a_run(preset: str) -> None:
    plans: list[Plan] = []
    form = RunForm(plans.append, plans.clear)
    page = show(lambda: form.view(running=False, can_start=True))
    page.click(preset)
    page.click("Start with these settings")
    assert [one for one in PRESETS if page.find(one).attributes["aria-pressed"]] == [preset]
    assert plans == [read_form(texts(**PRESETS[preset])).plan]


def test_a_member_can_be_isolated_for_two_minutes_at_most() -> None:
    assert read_isolation_seconds(" 0.5 ") == 0.5
    with pytest.raises(ValueError, match="Seconds must be a number, not 'long'"):
        read_isolation_seconds("long")
    for text in ("0", "121", "nan"):
        with pytest.raises(ValueError, match=f"Seconds must be 0.1 to 120, not {text}"):
            read_isolation_seconds(text)
