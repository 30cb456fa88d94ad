"""Formats numbers and plans for people."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from bench.plan import Plan

NONE = "\N{EN DASH}"
"""The text for a missing number."""


def count(number: float) -> str:
    """Format a whole number: "12,345"."""
    return f"{number:,.0f}"


def rate(per_second: float) -> str:
    """Format a rate without its unit: "12,345", "9.5", "0"."""
    return f"{per_second:.1f}" if 0 < per_second < 10 else count(per_second)


def milliseconds(value: float | None) -> str:
    """Format milliseconds with three digits: "0.53 ms", "12.3 ms", "1.23 s"."""
    if value is None:
        return NONE
    if value >= 999.5:
        return f"{value / 1000:,.2f} s"
    if value < 10:
        digits = 2
    elif value < 100:
        digits = 1
    else:
        digits = 0
    return f"{value:.{digits}f} ms"


def seconds(value: float) -> str:
    """Format seconds: "9.5 s", "12 s"."""
    return f"{value:.1f} s" if value < 10 and value != int(value) else f"{value:.0f} s"


def size(units: float) -> str:
    """Format a number of bytes: "812 B", "3.4 KB", "892 KB", "5 MB"."""
    amount, unit = units, "B"
    for larger in ("KB", "MB"):
        if amount >= 1000:
            amount, unit = amount / 1024, larger
    text = f"{amount:.1f}" if amount < 10 else f"{amount:.0f}"
    return f"{text.removesuffix('.0')} {unit}"


def ago(age: float | None) -> str:
    """Format the age of a report in seconds: "now", "12 s ago", "3 min ago"."""
    if age is None:
        return "some time ago"
    if age < 4:
        return "now"
    return f"{age:.0f} s ago" if age < 120 else f"{age / 60:.0f} min ago"


def local_time(when: datetime) -> str:
    """Format a date and time in this device's time zone: "2027-01-05 16:20:01"."""
    return f"{when.astimezone():%Y-%m-%d %H:%M:%S}"


def short(member: str) -> str:
    """Return the start of a member's id, enough to tell a few members apart."""
    return member[:6]


def iterations(number: int, took: float) -> str:
    """Return the summary that the Rust WRaft shows: "n iterations in s seconds (x per second)"."""
    noun = "iteration" if number == 1 else "iterations"
    speed = number / took if took > 0 else 0.0
    return f"{count(number)} {noun} in {took:.1f} seconds ({rate(speed)} per second)"


def disturbed(disturbances: Sequence[str]) -> str:
    """Return "Disturbed by isolation and errors."; "" without disturbances."""
    if not disturbances:
        return ""
    *others, last = disturbances
    return f"Disturbed by {', '.join(others)} and {last}." if others else f"Disturbed by {last}."


def describe(plan: Plan) -> str:
    """Describe a plan: "256 at a time, 60 bytes, 50 % reads, 20 s after 2 s of warm-up"."""
    parts = [
        f"{count(plan.outstanding)} at a time"
        if plan.loop == "closed"
        else f"{plan.rate:,g} per second"
    ]
    parts.append(f"{count(plan.payload)} bytes")
    if plan.reads:
        parts.append(f"{plan.reads * 100:g} % reads")
    warm_up = f" after {seconds(plan.warm_up)} of warm-up" if plan.warm_up else ""
    parts.append(f"{seconds(plan.seconds)}{warm_up}")
    return ", ".join(parts)
