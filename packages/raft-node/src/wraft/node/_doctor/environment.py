"""Checks of a member's environment: its machine, and the addresses of the other members."""

import os
import resource
import shutil
import socket
import tempfile
import threading
import time
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from queue import Empty, SimpleQueue
from statistics import median
from typing import Final

from wraft.core import name_of
from wraft.node._data_directory import journal_bytes
from wraft.node._doctor.finding import MAX_CLOCK_DIFFERENCE, Finding
from wraft.transport.common import AddressReport

_ADVICE: Final = (
    ("refused", "Nothing is listening there. Start the member, or correct the address."),
    ("no answer", "Start the machine, or open this TCP port in its firewall."),
    ("cluster key", "Give both members the same --key-file."),
    ("TLS failed", "Another program seems to be listening there. Correct the address."),
    ("version", "Update the older of the two programs."),
    ("ame", "Correct the name, or add it to the DNS or to /etc/hosts."),  # "Name or service ..."
)
"""The advice for an error message that contains each of these strings."""


def check_addresses(reports: Sequence[AddressReport], own: str = "") -> Iterator[Finding]:
    """Report which members answer at which addresses, and which addresses fail.

    :param own: the id of this member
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
    yield from _failures([report for report in reports if not report.member], found)


def _failures(failed: Sequence[AddressReport], found: Collection[str]) -> Iterator[Finding]:
    known = {place for report in failed if report.owner for place in _places(report.address)}
    for report in failed:
        address, owner, error = report.address, report.owner, report.error
        if owner in found:
            continue  # It has several addresses, and one is enough.
        if owner or not known.intersection(_places(address)):
            name = f"{owner} at {address}" if owner else address
            yield Finding("address", f"{name}: {error}.", _advice(error))


def _advice(error: str) -> str:
    for words, advice in _ADVICE:
        if words in error:
            return advice
    return "Check the log of the member at that address."


def _places(address: str) -> set[tuple[int, str, int]]:
    """Resolve an address to (family, IP address, port) tuples. Empty if the name is unknown."""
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
        return Finding("clocks", f"The machines agree within {max(abs(ahead), 0.1):.1f} seconds.")
    direction = "ahead of" if ahead > 0 else "behind"
    return Finding(
        "clocks",
        f"The clock of {worst.member} is {abs(ahead):.0f} seconds {direction} this machine's.",
        "Synchronize both with a time server, for example with chrony. Raft does not need this, "
        "but `Context.now` and token expiry do.",
    )


# --- this machine's disk and open file limit ------------------------------------------------------

SLOW_WRITE: Final = 0.05
"""Seconds for one durable write. Above this, every change of the cluster is noticeably slow."""
MIN_FREE: Final = 100 * 2**20
"""The free bytes required in addition to the space for the journal and a snapshot."""
MIN_FILES: Final = 1024
"""Every connection uses a file descriptor, including those of clients and unauthenticated peers."""
DISK_TIMEOUT: Final = 10.0
"""Seconds after which the measurement of a disk gives up."""

_WRITES: Final = 15
_FASTER_DISK: Final = "Use a local SSD, or see what else writes to this disk."


def check_disk_speed(directory: Path) -> Finding:
    """Measure the latency of a small write with fsync."""
    findings: SimpleQueue[Finding] = SimpleQueue()
    # A daemon thread, because it never finishes if the disk hangs.
    threading.Thread(target=lambda: findings.put(_time_writes(directory)), daemon=True).start()
    try:
        return findings.get(timeout=DISK_TIMEOUT)
    except Empty:
        text = f"{_WRITES} writes to {directory} take more than {DISK_TIMEOUT:g} s."
        return Finding("disk", text, _FASTER_DISK)


def _time_writes(directory: Path) -> Finding:
    times = []
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
            for _ in range(_WRITES):
                start = time.perf_counter()
                file.write(bytes(4096))
                os.fsync(file.fileno())
                times.append(time.perf_counter() - start)
    except OSError as error:
        return Finding(
            "disk",
            f"{directory} cannot be written: {error.strerror}.",
            "Free some space, or allow this user to write there.",
        )
    text = f"A write to {directory} takes {median(times) * 1000:.1f} ms, including fsync."
    if median(times) < SLOW_WRITE:
        return Finding("disk", text)
    return Finding("disk", text, _FASTER_DISK)


def check_free_space(directory: Path) -> Finding:
    """Compare the free space with the size of the journal."""
    free = shutil.disk_usage(directory).free
    needed = MIN_FREE + 2 * journal_bytes(directory)
    text = f"{free / 1e9:.1f} GB are free."
    if free >= needed:
        return Finding("disk", text)
    return Finding("disk", text, f"Free some space: the member needs {needed / 1e9:.1f} GB.")


def check_open_files(pid: int | None) -> Finding:
    """Compare the limit of open files with what many connections need.

    :param pid: the member's process, or None for a process started from this environment
    """
    if pid is not None and hasattr(resource, "prlimit"):
        limit, _ = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    else:
        _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)  # `wraft run` raises the soft one.
    if limit == resource.RLIM_INFINITY or limit >= MIN_FILES:
        return Finding("files", "The process may open enough files.")
    return Finding(
        "files",
        f"The process may open only {limit} files, and each connection needs one.",
        f"Run `ulimit -n {MIN_FILES}` before `wraft run`, or set LimitNOFILE= in its service file.",
    )
