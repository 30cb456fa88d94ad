"""Checks of what answers at the addresses of the members."""

from __future__ import annotations

import asyncio
import socket
import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from typing import Final

from wraft.core import name_of
from wraft.node.doctor.finding import Finding
from wraft.transport.common import AddressReport

MAX_CLOCK_DIFFERENCE: Final = 5.0
"""Seconds."""
RENEW_BEFORE: Final = 14 * 86_400.0
"""Seconds before a certificate expires."""
_NEVER: Final = 250_000_000_000.0
"""A Unix time that only the certificates reach that are derived from the cluster key."""

_ADVICE: Final = (
    ("refused", "No program listens there. Start the member, or correct the address."),
    ("no answer", "Start the machine, or let this TCP port through its firewall."),
    ("expired", "Replace the certificate, or set the clock."),
    ("cluster key", "Give both members the same --key-file, and the same authority in ca.pem."),
    ("TLS failed", "Another program seems to listen there. Correct the address."),
    ("version", "Update the older of the two programs."),
    ("ame", "Correct the name, or add it to the DNS or to /etc/hosts."),  # "Name or service ..."
)
"""What to do about a problem that contains these words."""


def check_addresses(
    reports: Sequence[AddressReport], own: str = "", own_port: int | None = None
) -> Iterator[Finding]:
    """Say who answers at which addresses, and who does not.

    :param own: this member
    :param own_port: where this member will listen; None: it is running
    """
    found: dict[str, list[str]] = {}
    for report in reports:
        if report.member:
            found.setdefault(report.member, []).append(report.address)
        # After a lost disk, the new member has the name and the address of the old one.
        names = {name_of(each) or each for each in (report.member, report.owner)}
        if len(names - {""}) == 2:
            text = f"{report.member} answers at {report.address}, the address of {report.owner}."
            yield Finding("address", text, f"Start {report.owner} with its own --advertise.")
    for member, addresses in found.items():
        this = " (this member)" if member == own else ""
        yield Finding("address", f"{member}{this} answers at {' and '.join(addresses)}.")
    yield from _failures([report for report in reports if not report.member], found, own, own_port)


def _failures(
    failed: Sequence[AddressReport], found: Collection[str], own: str, own_port: int | None
) -> Iterator[Finding]:
    known = {place for report in failed if report.owner for place in _places(report.address)}
    for report in failed:
        address, owner, problem = report.address, report.owner, report.problem
        if owner in found:
            continue  # It has several addresses, and one is enough.
        if own_port is not None and (owner == own != "" or _is_here(address, own_port)):
            continue  # The member does not run yet.
        if owner or not known.intersection(_places(address)):
            name = f"{owner} at {address}" if owner else address
            if owner and found and own_port is not None:
                # Only a running member knows who was removed.
                yield Finding("address", f"{name}: {problem}. It may have been removed.")
            else:
                yield Finding("address", f"{name}: {problem}.", _advice(problem))


async def check_listening(listen: str) -> Finding:
    """Say whether a member that is started now can listen."""
    from wraft.transport.tcp import Listener, parse_address  # noqa: PLC0415  loads slowly

    listener = Listener(parse_address(listen, listen=True), asyncio.Protocol)
    try:
        await listener.start()
    except OSError as error:
        advice = "End the program that listens there, or choose another port with --listen."
        return Finding("address", f"This member {error.strerror}.", advice)
    await listener.stop()
    return Finding("address", f"This member can listen on {listen}.")


def _advice(problem: str) -> str:
    for words, advice in _ADVICE:
        if words in problem:
            return advice
    return "See the log of the member there."


def _is_here(address: str, own_port: int) -> bool:
    """Whether this is a port of this machine, on which the member will listen."""
    for family, host, port in _places(address):
        with socket.socket(family) as test, suppress(OSError):
            test.bind((host, 0))  # works only with an address of this machine
            return port == own_port
    return False


def _places(address: str) -> set[tuple[int, str, int]]:
    """Return the IP addresses with the port; none if the name is unknown."""
    host, _, port = address.rpartition(":")
    try:
        found = socket.getaddrinfo(host.strip("[]"), int(port), type=socket.SOCK_STREAM)
    except OSError:
        return set()
    return {(family, str(place[0]), int(port)) for family, _, _, _, place in found}


def check_clocks(reports: Sequence[AddressReport]) -> Finding:
    """Compare the clocks of the members that have answered with that of this machine."""
    worst = max(reports, key=lambda report: abs(report.clock_ahead))
    ahead = worst.clock_ahead
    if abs(ahead) <= MAX_CLOCK_DIFFERENCE:
        return Finding("clocks", f"All clocks agree within {max(abs(ahead), 0.1):.1f} seconds.")
    direction = "ahead of" if ahead > 0 else "behind"
    return Finding(
        "clocks",
        f"The clock of {worst.member} is {abs(ahead):.0f} seconds {direction} this machine's.",
        "Let both follow a time server, for example with chrony. The cluster does not need it, but "
        "logs and certificates of your own do.",
    )


def check_certificates(reports: Sequence[AddressReport]) -> Finding:
    """Say which certificate must be replaced soon."""
    first = min(reports, key=lambda report: report.certificate_expires)
    if first.certificate_expires > _NEVER:
        return Finding("certificates", "They come from the cluster key and never expire.")
    left = first.certificate_expires - time.time()
    text = f"The one of {first.member} expires first, in {left / 86_400:.0f} days."
    if left > RENEW_BEFORE:
        return Finding("certificates", text)
    advice = "Replace its files. The member reads them again by itself."
    return Finding("certificates", text, advice)
