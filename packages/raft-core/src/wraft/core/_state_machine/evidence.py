"""Checks that this member's commands did what they did at the leader that acknowledged them.

A release pins the author's code, but not Python or the libraries that it calls, so the same log can
have another effect after an upgrade. The leader therefore records the effect in the log, as *marks*
in the data of NOOP entries (`_driver.agreement`), and whoever applies the log compares its own:

- Each mark has a checksum of the commands that failed since the previous one. No failure is
  reported before its mark is committed (`_driver.trust`).
- Some marks also have the digest of the state, which settles everything before it.

A term can end before its last commands are marked. Their success may have been acknowledged, and
their effect is unrecorded. With the same runtime as that term's leader, determinism guarantees the
same effect. With another one, a member is *in doubt* if one of them fails here, or if the libraries
differ. A later mark or a peer's state ends the doubt.

A leader with another runtime than its predecessor's may itself be in doubt, so it becomes the
author only with its first mark, and reports nothing before. Otherwise its commands would put the
earlier runtime in doubt too, and undoing the upgrade would not help.

Drafts, and leaders of versions without marks, begin their terms with an empty NOOP. Nothing is
checked for their entries.
"""

from collections.abc import Sequence
from typing import Final
from zlib import crc32

import msgspec
from msgspec import Struct

from wraft.core._release import Runtime
from wraft.core._types import MAX_COUNT, NOOP, Entry, Index, Term
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import InvariantBroken

_FORMAT: Final = b"\x01"
"""Change it if equal states get other digests. A mark of another format counts as none."""

LAYOUT_BYTES: Final = 4


class Author(Struct, frozen=True, array_like=True):
    """The leader that decides what the following commands do."""

    runtime: Runtime | None
    """None if its own state may be suspect, so that it reports no results."""
    has_digests: bool = False
    """Whether it marks digests."""

    def may_compute_otherwise(self, own: Runtime) -> bool:
        """Whether only its digest can confirm the values that this runtime has computed."""
        runtime = self.runtime
        return self.has_digests and runtime is not None and runtime.libraries != own.libraries


class Mark(Struct, frozen=True, array_like=True, omit_defaults=True):
    """What the entries from `after + 1` to `index` did. Keepers limit it to 148 bytes."""

    author: Author
    after: Index = 0
    index: Index = 0
    """0 if the mark only names the author."""
    failures: int = 0
    """See `Evidence.checksum`."""
    digest: bytes = b""
    """A checksum of the State's fields, in `LAYOUT_BYTES`, and then the digest; or nothing."""


_encode: Final = msgspec.msgpack.Encoder().encode
_decode: Final = MsgpackDecoder(Mark).decode


def encode_mark(mark: Mark) -> bytes:
    """Return the data of the mark's entry."""
    return _FORMAT + _encode(mark)


def decode_mark(entry: Entry) -> Mark | None:
    """Return the mark in an entry, if it has one."""
    if entry.kind != NOOP or not entry.data.startswith(_FORMAT):
        return None
    try:
        mark = _decode(entry.data[1:])
    except msgspec.DecodeError:
        return None
    return mark if mark.index < entry.index else None


def last_digest_mark(entries: Sequence[Entry]) -> Mark | None:
    """Return the last mark with a digest. If that matches, the earlier ones do not matter."""
    for entry in reversed(entries):
        if entry.kind == NOOP and (mark := decode_mark(entry)) and mark.digest:
            return mark
    return None


class Evidence(Struct, array_like=True):
    """How far the marks confirm a state. Snapshots store it, so that it stays with that state.

    Its indexes keep this order, which `validate` checks. Those in brackets may also be 0::

        digested <= marked                     known_after <= marked
        digested < [foreign_change] <= undecided <= noted <= changed
                   [foreign_failure] <= undecided
        marked < each of failures <= changed
        first <= last of [difference] <= suspect_since
    """

    author: Author | None = None
    """From the latest mark, or None while the log has no marks."""
    term: Term = 0
    """The term of the latest NOOP."""
    changed: Index = 0
    """The last entry that may have changed the state."""
    marked: Index = 0
    """The last entry that a mark covers."""
    digested: Index = 0
    """The last entry after which the digest matched a mark."""
    failures: list[tuple[Index, int]] = []
    """The entry and the number of each command or timer that has failed since `marked`."""
    difference: tuple[Index, Index] | None = None
    """The first and the last entry that may have caused a difference from a mark."""
    suspect_since: Index = 0
    """The NOOP that revealed a difference or raised a doubt, or 0."""
    known_after: Index = 0
    """`failures` was not recorded up to this entry."""
    noted: Index = 0
    """The value of `changed` at the latest `note_runtime`."""
    foreign_change: Index = 0
    """The last entry after `digested` that was applied with other libraries than its author's."""
    foreign_failure: Index = 0
    """The last entry after `marked` that has failed with another runtime than its author's."""
    undecided: Index = 0
    """The last entry that was applied with another runtime than its author's, or without one."""
    undecided_runtimes: list[tuple[Runtime, Index]] = []
    """The last such entry of each runtime. A snapshot outlives the runtime that computed it."""

    @classmethod
    def unknown(cls) -> Evidence:
        """Return the evidence for a snapshot that has none."""
        return cls(changed=MAX_COUNT)

    def validate(self) -> None:
        """Check the order of the indexes. The simulator calls this after each step.

        :raises InvariantBroken: the message names the relation
        """
        unmarked = range(self.marked + 1, self.changed + 1)
        first, last = self.difference or (0, 0)
        relations = {
            "digested <= marked": self.digested <= self.marked,
            "known_after <= marked": self.known_after <= self.marked,
            "digested < foreign_change": not 0 < self.foreign_change <= self.digested,
            "foreign_change <= undecided": self.foreign_change <= self.undecided,
            "foreign_failure <= undecided": self.foreign_failure <= self.undecided,
            "undecided <= noted <= changed": self.undecided <= self.noted <= self.changed,
            "marked < failures <= changed": all(at in unmarked for at, _ in self.failures),
            "difference <= suspect_since": first <= last <= self.suspect_since,
        }
        for relation, holds in relations.items():
            if not holds:
                raise InvariantBroken(f"{relation} is false for {self}")

    def checksum(self, after: Index, index: Index) -> int:
        """Identify the failures in the entries from `after + 1` to `index`. It is 0 for none."""
        failures = [failure for failure in self.failures if after < failure[0] <= index]
        return crc32(_encode(failures)) if failures else 0

    def note_runtime(self, own: Runtime) -> None:
        """Record that this runtime has applied the entries since the previous call."""
        author = self.author
        if author is not None and author.runtime != own and self.changed > self.noted:
            self.undecided = self.changed
            self.undecided_runtimes = [
                (runtime, last)
                for runtime, last in self.undecided_runtimes
                if runtime != own and last > self.marked
            ] + [(own, self.changed)]
            if author.may_compute_otherwise(own):
                self.foreign_change = self.changed
            if author.runtime and self.failures and self.failures[-1][0] > self.noted:
                self.foreign_failure = self.failures[-1][0]
        self.noted = self.changed

    def are_successes_final(self, own: Runtime) -> bool:
        """Whether no later leader can refuse the unmarked commands that have succeeded here."""
        self.note_runtime(own)
        return self.author is None or (self.author.runtime == own and self.undecided <= self.marked)

    @property
    def awaits_author(self) -> bool:
        """Whether the state has values that a leader with other libraries may yet mark."""
        if (author := self.author) is None:
            return False
        unmarked = [pair for pair in self.undecided_runtimes if pair[1] > self.marked]
        # Its first mark need not cover all commands that were applied before it became the author.
        return any(
            author.runtime is None
            or (last > self.foreign_change and author.may_compute_otherwise(runtime))
            for runtime, last in unmarked
        )

    def last_foreign_to(self, author: Author, own: Runtime) -> Index:
        """Return the last undecided entry that only this author's digest can confirm, or 0."""
        applied = self.undecided_runtimes or [(own, self.undecided)]  # As in an older snapshot.
        foreign = (last for runtime, last in applied if author.may_compute_otherwise(runtime))
        return max(foreign, default=0)

    def on_noop(self, entry: Entry, own: Runtime, digest: tuple[Index, bytes] | None) -> None:
        """Apply a NOOP.

        :param digest: the latest one that this member has computed, and the entry that it follows
        """
        mark = decode_mark(entry)
        self.note_runtime(own)
        if entry.term != self.term and (self.foreign_change or self.foreign_failure):
            self.suspect_since = self.suspect_since or entry.index
        self.term = entry.term
        if mark is None:
            self.author = None
            self.failures.clear()
            return
        if self.author is None:
            self.marked = self.known_after = entry.index
            self.changed = self.noted = min(self.changed, entry.index)
        is_pending = not mark.index and self.author and self.author.runtime != mark.author.runtime
        self.author = Author(None) if is_pending else mark.author
        if mark.index:
            if (foreign := self.last_foreign_to(mark.author, own)) > self.marked:
                self.foreign_change = max(self.foreign_change, min(foreign, mark.index))
            self._check_failures(mark, entry.index)
        if digest is not None and digest[0] == mark.index:
            self.check_digest(mark, entry.index, digest[1])

    def _check_failures(self, mark: Mark, position: Index) -> None:
        is_known = mark.after >= max(self.known_after, self.marked)
        if is_known and mark.failures != self.checksum(mark.after, mark.index):
            self.on_difference(mark.after + 1, mark.index, position)
        self.marked = max(self.marked, mark.index)
        self.failures = [failure for failure in self.failures if failure[0] > mark.index]
        if self.foreign_failure <= mark.index:
            self.foreign_failure = 0
        if self.difference is None:  # Its author was not in doubt, and now answers for the state.
            self.suspect_since = 0

    def check_digest(self, mark: Mark, position: Index, own: bytes) -> None:
        """Compare this member's digest with that of the mark in entry `position`."""
        if mark.index < self.digested:
            return
        # Code without releases, or an amended release, may have other fields.
        is_comparable = own[:LAYOUT_BYTES] == mark.digest[:LAYOUT_BYTES]
        if own == mark.digest:
            self.digested = mark.index
            # A digest from the background is late, and says nothing about the entries after it.
            is_later = self.difference is not None and self.difference[1] > mark.index
            if not is_later and self.suspect_since <= position:
                self.difference, self.suspect_since = None, 0
            if self.foreign_change <= mark.index:
                self.foreign_change = 0
        elif is_comparable:
            self.on_difference(min(self.digested + 1, mark.index), mark.index, position)

    def on_difference(self, first: Index, last: Index, position: Index) -> None:
        """Record that entry `position` has revealed a difference in these entries."""
        if self.difference is None:
            self.difference, self.suspect_since = (first, last), position

    def accept(self) -> None:
        """Take the state as it is for the right one."""
        self.difference = None
        self.suspect_since = self.foreign_change = self.foreign_failure = 0
        self.undecided_runtimes = []
        self.noted = self.changed
