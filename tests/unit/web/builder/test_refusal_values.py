"""A refusal's numbers and dates follow the page's language, and users' text stays as it is."""

from collections.abc import Callable

import msgspec
import pytest

from tests.unit.web.builder.conftest import TABLE, MakeApp
from wraft.web._i18n import language as page_language
from wraft.web._i18n.language import Language
from wraft.web._tools.builder.languages import languages_of
from wraft.web._tools.builder.project import read_app
from wraft.web.i18n import localize

STATE = """
from tiny.limits import LIMIT
Money = Annotated[Decimal, Meta(gt=0)]
TEMPLATE = "{{}} ist zu viel"

class Slot(Struct):
    label: str
    price: Money
    size: str

class Kasse(Struct):
    size: int
    balances: dict[str, Decimal]
    labels: dict[int, str]

    def total(self) -> Decimal: ...

    def add(self, betrag: Decimal, name: str, day: dt.date | None, slot, unknown):
        rest = LIMIT - betrag
        rest += unknown
        either = name
        either = 5
        for price in self.labels.values():
            raise Refused({})
"""
Open = Callable[..., Language]


@pytest.fixture
def open_page(make_app: MakeApp, monkeypatch: pytest.MonkeyPatch) -> Open:
    def open_page(refusal: str, tag: str = "de", translations: str = "") -> Language:
        """The app is written in that language, or else in English if it has translations."""
        app = make_app(TABLE if translations else f'{TABLE}\nlanguage = "{tag}"')
        (app / "src/tiny/state.py").write_text(STATE.format(refusal), encoding="utf-8")
        (app / "src/tiny/limits.py").write_text('LIMIT: Final = Decimal("5000")')
        (app / "src/tiny/page.py").write_text("from wraft.web import App\nclass Form: price: str")
        if translations:
            (app / "locales").mkdir()
            (app / f"locales/{tag}.po").write_text(translations, encoding="utf-8")
        built = languages_of(read_app(app), lambda _: None)[-1]
        language = msgspec.json.decode(msgspec.json.encode(built), type=Language)
        monkeypatch.setattr(page_language, "_current", language)
        return language

    return open_page


NUMBERS = [
    *["betrag", "rest", "LIMIT", "slot.price", "self.size", "self.total()", "self.balances[name]"],
    *["self.balances.get(name, 0)", "unknown - betrag", "-betrag * 2", "max(rest, 0)"],
    *["sum(unknown)", "unknown:.3f", "unknown:.{LIMIT}f", "betrag:>3"],
]
TEXTS = [
    *["name", "slot.label", "slot.size", "unknown", "either", "price", "betrag!s", "name * 2"],
    *["self.labels[1]", "name + unknown", "name:>3", "name.strip()", "day:%d.%m", "betrag:06d"],
    *["self.balances.get(name, name)", "betrag if unknown else name"],
]


@pytest.mark.parametrize("field", NUMBERS + TEXTS)
def test_only_what_is_known_to_be_a_number_is_rewritten(open_page: Open, field: str) -> None:
    open_page(f'f"{{{field}}} ist zu viel"')
    expected = "6.000,125" if field in NUMBERS else "6000.125"
    assert localize("6000.125 ist zu viel") == f"{expected} ist zu viel"


@pytest.mark.parametrize("refusal", ["TEMPLATE.format({})", 'str({}) + " ist zu viel"'])
@pytest.mark.parametrize("value, expected", [("betrag", "3,10"), ("name", "3.10")])
def test_a_text_need_not_be_an_f_string(
    open_page: Open, refusal: str, value: str, expected: str
) -> None:
    open_page(refusal.format(value))
    assert localize("3.10 ist zu viel") == f"{expected} ist zu viel"


def test_values_are_written_as_elsewhere_in_the_page(open_page: Open) -> None:
    open_page('f"Nicht {betrag}."')
    german = {
        "2027": "2027",
        "12000": "12.000",
        "-1,200.50": "-1.200,50",
        "+12.5%": "+12,5%",
        "1e-05": "0,00001",
        "2027-01-05": "05.01.2027",
        "2027-01-05 23:30:00": "05.01.2027, 23:30",
        "2027-13-45": "2027-13-45",
        "None": "None",
    }
    assert [localize(f"Nicht {value}.") for value in german] == [
        f"Nicht {value}." for value in german.values()
    ]


def test_a_translation_gets_numbers_next_to_a_users_text(open_page: Open) -> None:
    entry = 'msgctxt "state"\nmsgid "{name} {betrag} by {day}"\nmsgstr "{day}: {betrag}, {name}"'
    open_page('f"{name} {betrag} by {day}"', translations=entry)
    assert localize("Raum 1.200 6000.125 by 2027-01-05") == "05.01.2027: 6.000,125, Raum 1.200"
    assert localize("3.10 0.5 by None") == "None: 0,5, 3.10"


def test_a_text_stays_if_another_refusal_has_a_number_in_its_place(open_page: Open) -> None:
    open_page('f"{betrag} ist weg" if unknown else f"{name} ist weg"')
    assert localize("1.200 ist weg") == "1.200 ist weg"


def test_an_english_page_has_nothing_to_download(open_page: Open) -> None:
    assert open_page('f"{betrag} is too much"', "en").typed == {}


def test_an_untranslated_refusal_is_isolated_whatever_its_values(open_page: Open) -> None:
    open_page('f"{name} is taken."', "he", translations="# none")
    assert localize("שם is taken.") == "\u2068\u2068שם\u2069 is taken.\u2069"
