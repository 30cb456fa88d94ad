"""Pasted lists, and texts that show nothing."""

import csv
import io
from random import Random

import pytest

from wraft.web.text import ListItem, is_blank, split_list

MARKERS = [
    *["• ", "•", "•\t", "\t◦\t", "▪\ufe0f ", "‣ ", "● ", "・", "·   ", "\uf0b7\t", "\uf0b7"],
    *["\uf0a7\t", "\uf0d8\t", "o\t", "o   ", "- ", "    - ", "-\xa0", "\u2013 ", "* ", "\u200e- "],
    *["•\u2060  \u2060", "- [ ] ", "* [ ] ", "+ [ ] ", "[ ] ", "☐ "],
]
TICKS = ["- [x] ", "  * [X] ", "[x] ", "☑ ", "☑\ufe0f ", "☒\t"]
INVISIBLE = ["", " \t", "\u200b", "\ufeff", "\u200d\u200c", "\u2060 \xad", "\u3164", "\u2800", "\0"]
TEXTS = [
    *["Milk", "-5 °C", "--force", "+ 1 guest", "*important*", "o leite", "§ 5", "•••• 1234"],
    *["1.5 kg flour", "3. Oktober", "1) Milk", "[x](https://example.org)", "[1] Notes", "a - b"],
    *['"Dune" by Herbert', '"Dune"', '"Dune" or "Emma"', '12" pizza', "salt, pepper", "two  gaps"],
    "👩\u200d👩\u200d👧",
    "❤\ufe0f",
    "*\ufe0f\u20e3 key",
    "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f",
    "می\u200cخرم",
    "അവന്\u200d",
    "\u200fUSB כבל",
]
BREAKS = ["\n", "\r\n", "\r", "\u2028", "\u2029", "\v", "\x85"]


def texts(pasted: str) -> list[str]:
    return [item.text for item in split_list(pasted)]


@pytest.mark.parametrize("marker", MARKERS + TICKS, ids=ascii)
def test_a_bullet_or_box_is_removed_and_is_no_item_alone(marker: str) -> None:
    assert split_list(f"{marker}Milk\n{marker}") == [ListItem("Milk", marker in TICKS)]


@pytest.mark.parametrize("text", TEXTS, ids=ascii)
def test_text_stays_as_it_is(text: str) -> None:
    assert not is_blank(text)
    assert texts(f"{text}\n- {text}\n- Tea") == [text, text, "Tea"]


@pytest.mark.parametrize("blank", INVISIBLE, ids=ascii)
def test_a_line_that_shows_nothing_is_no_item(blank: str) -> None:
    assert is_blank(blank)
    assert texts(f"Milk\n{blank}\n• {blank}\nTea") == ["Milk", "Tea"]


@pytest.mark.parametrize(
    "pasted, expected",
    [
        ('"Milk\n(oat)"\r\nTea\r\n', ["Milk (oat)", "Tea"]),
        ('\ufeff"Milk\r\n\r\n(oat)"', ["Milk (oat)"]),
        ('"12"" pizza"\n"""Dune"" by Herbert"', ['12" pizza', '"Dune" by Herbert']),
        ('Milk\t\t2 l\n\t\t\nTea\t"green\nor black"\t1', ["Milk 2 l", "Tea green or black 1"]),
        ('"Dune" by Herbert\t"used\nor new"', ['"Dune" by Herbert used or new']),
        ('"Dune\nMilk\nTea', ['"Dune', "Milk", "Tea"]),
        ('"Dune\n"Emma"\n"Milk\n(oat)"', ['"Dune', '"Emma"', "Milk (oat)"]),
        ("1. Mai\n2. Mai\n3.\tMai", ["1. Mai", "2. Mai", "3. Mai"]),
        ("\u200b Milk\xa0\u200b", ["Milk"]),
    ],
)
def test_rows_and_cells(pasted: str, expected: list[str]) -> None:
    assert texts(pasted) == expected


@pytest.mark.parametrize(
    "pasted, expected",
    [
        ("1.\tMilch\na.\tfett\nii.\tfrisch\n2.\tBrot", ["Milch", "fett", "frisch", "Brot"]),
        ("1)\tBuy milk\n2)\tBuy tea", ["Buy milk", "Buy tea"]),
        ("1.\tMilch\n2.\tBrot\n\n---\n* * *\n3.\tEier", ["Milch", "Brot", "Eier"]),
        ("1.\tA\n   1.\tB\n   2.\tC\n2.\t[ ] D\n   - E", ["A", "B", "C", "D", "E"]),
        ("- 5 eggs\n- Milk", ["5 eggs", "Milk"]),
        ("Shopping\n- Milk\n• 5 eggs", ["Shopping", "Milk", "5 eggs"]),
    ],
)
def test_numbering_and_rules_are_removed(pasted: str, expected: list[str]) -> None:
    assert texts(pasted) == expected


@pytest.mark.parametrize(
    "pasted",
    [
        *[
            "1. Mai\n2. Juni\n3. Oktober",
            "1. Mai Ann\n2. Mai Ben\n3. Mai Cem",
            "1. Mai\n1. Juni\n1. Juli",
        ],
        *["1. Mai\n3. Oktober\n24. Dezember", "1.\tMai\n2.\tMai", "24.\tDezember", "A.\tMüller"],
        *["1\tMilch\n2\tBrot\n3\tEier", "1.\tAnn\t12\n2.\tBen\t9", "a. m.", "--", "--- Tea"],
        *["- 5 Grad\nwarm anziehen", "* 1950\n† 2020", "\u2013 €5", "- 5 Grad\n* 1950"],
    ],
    ids=ascii,
)
def test_what_may_be_data_stays(pasted: str) -> None:
    assert texts(pasted) == pasted.replace("\t", " ").split("\n")


@pytest.mark.parametrize("seed", range(5))
def test_any_list_gives_back_its_items(seed: int) -> None:
    random = Random(seed)
    items = [ListItem(random.choice(TEXTS), random.random() < 0.3) for _ in range(300)]
    lines = []
    for text, checked in items:
        lines.append(random.choice(TICKS if checked else ["", *MARKERS]).removesuffix("•") + text)
        lines += random.choices(INVISIBLE, k=random.randrange(2))
    assert split_list("".join(line + random.choice(BREAKS) for line in lines)) == items


@pytest.mark.parametrize("seed", range(5))
def test_any_table_gives_back_its_rows(seed: int) -> None:
    random = Random(seed)
    rows = [
        ["\n".join(random.choices(TEXTS, k=random.randint(1, 3))) for _ in range(seed + 1)]
        for _ in range(100)
    ]
    table = io.StringIO()
    csv.writer(table, csv.excel_tab).writerows(rows)
    assert texts(table.getvalue()) == [" ".join(row).replace("\n", " ") for row in rows]


@pytest.mark.parametrize("seed", range(5))
def test_any_text_keeps_its_letters_and_digits_in_visible_lines(seed: int) -> None:
    random = Random(seed)
    for _ in range(500):
        pasted = "".join(random.choices('ab1.""" \t\n\r-*•[]\u200b\u2028', k=random.randrange(30)))
        pasted = pasted.replace(".\t", ". ")  # Word's numbering is removed.
        found = texts(pasted)
        assert [*filter(str.isalnum, "".join(found))] == [*filter(str.isalnum, pasted)]
        assert all(not is_blank(text) and text.splitlines() == [text.strip()] for text in found)


@pytest.mark.parametrize(
    "part", ['"a\n', '""\n', '"', " ", "\u200b", "\t", "- ", "\n1. a", "\n-"], ids=ascii
)
def test_a_large_paste_is_read_to_its_end(part: str) -> None:
    """If the time grew quadratically, this would take minutes."""
    assert texts(f'"{part * 50_000}a\nMilk')[-1] == "Milk"
