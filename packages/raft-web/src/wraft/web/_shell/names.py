"""The names of people who have not chosen one: 840 friendly ones, like "Quiet Otter".

They are stored and sent in English, and each device shows them in its own language.
"""

from binascii import crc32
from typing import Final

from wraft.web._i18n import N_, _, without_isolates

# Translators: Each of these words is combined with each animal, to name a person. Keep the order
# and the "|". All pairs must be correct, so use the form for the gender of your animals.
_ADJECTIVES: Final = N_(
    "Brave|Bright|Calm|Cheerful|Clever|Cosy|Curious|Daring|Eager|Gentle|Happy|Honest|Jolly|Kind|"
    "Lively|Lucky|Merry|Mighty|Nimble|Patient|Proud|Quick|Quiet|Sunny|Swift|Tidy|Wise|Witty"
)
# Translators: Keep the order and the "|". If adjectives agree with gender in your language, choose
# one gender, and replace the animals of the others by different ones that have it.
_ANIMALS: Final = N_(
    "Badger|Bear|Beaver|Crane|Deer|Dolphin|Falcon|Finch|Fox|Hare|Hedgehog|Heron|Kestrel|Koala|Lark|"
    "Lynx|Mole|Otter|Owl|Panda|Penguin|Puffin|Robin|Seal|Sparrow|Squirrel|Swan|Turtle|Whale|Wren"
)


def generated_name(person: str) -> str:
    """Return the English name for a person's id. Every device computes the same one."""
    adjectives, animals = _ADJECTIVES.split("|"), _ANIMALS.split("|")
    number, adjective = divmod(crc32(person.encode()), len(adjectives))
    return f"{adjectives[adjective]} {animals[number % len(animals)]}"


def translated_name(name: str) -> str:
    """Return a generated name in the page's language, and any other name unchanged."""
    first, _space, second = name.partition(" ")
    adjective, animal = _translated_word(first, _ADJECTIVES), _translated_word(second, _ANIMALS)
    if not (adjective and animal):
        return name
    # Translators: The name of a person who has not chosen one, such as "Quiet Otter".
    text = _("{adjective} {animal}", adjective=adjective, animal=animal)
    return without_isolates(text)  # Those of an untranslated list have been split up.


def _translated_word(word: str, words: str) -> str:
    """Return "" if the list lacks the word. A translated list may be shorter."""
    english, translated = words.split("|"), _(words).split("|")
    return translated[english.index(word) % len(translated)].strip() if word in english else ""
