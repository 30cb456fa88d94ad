"""Names for people who have not chosen one."""

from __future__ import annotations

import secrets
from typing import Final

_ADJECTIVES: Final = """
Brave Bright Calm Cheerful Clever Cosy Curious Daring Eager Gentle Happy Honest Jolly Kind Lively
Lucky Merry Mighty Nimble Patient Proud Quick Quiet Sunny Swift Tidy Wise Witty
"""
_ANIMALS: Final = """
Badger Bear Beaver Crane Deer Dolphin Falcon Finch Fox Hare Hedgehog Heron Kestrel Koala Lark Lynx
Mole Otter Owl Panda Penguin Puffin Robin Seal Sparrow Squirrel Swan Turtle Whale Wren
"""


def made_up_name() -> str:
    """Return one of 840 friendly names, like "Quiet Otter"."""
    return f"{secrets.choice(_ADJECTIVES.split())} {secrets.choice(_ANIMALS.split())}"
