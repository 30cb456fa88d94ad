"""Basic types, log entries, the names of members, and the arithmetic of terms."""

import re
from enum import StrEnum
from typing import Annotated, Final, Literal, TypeAlias

from msgspec import Meta, Struct

# Decoders enforce these ranges, so that no peer or client can introduce an unencodable value.

MAX_COUNT: Final = 2**63 - 1
Count: TypeAlias = Annotated[int, Meta(ge=0, le=MAX_COUNT)]
"""Any integer in a message. MessagePack can still encode the sum of two."""

FirstNumber: TypeAlias = Annotated[int, Meta(ge=0, le=MAX_COUNT // 2)]
"""The start of a sequence of numbers, low enough that all later ones are still a `Count`."""

MAX_NAME: Final = 128
Name: TypeAlias = Annotated[str, Meta(max_length=MAX_NAME)]
"""An id or a name in a message, which the receiver may store or forward."""

MAX_ITEMS: Final = 8192
"""The longest list in a message that a keeper sends or receives."""

MAX_METADATA_BYTES: Final = 96 * 1024
"""The maximum encoded size of the metadata, in addition to `MAX_CONFIGURATION_BYTES`."""

TOKEN_PREFIX: Final = "token/"  # noqa: S105 - a name
"""Precedes a client token's id in the name of its metadata."""

CLOSED: Final = "link"
"""The name of the metadata that closes a cluster: no command follows it (`Status.closed`)."""

MAX_REQUESTER: Final = 256
Requester: TypeAlias = Annotated[str, Meta(max_length=MAX_REQUESTER)]
"""Who requested a change, as text for the audit log."""

NodeId: TypeAlias = Name
"""A member's random id, which is never reused. It can begin with a name: see `name_of`."""

LOCAL: Final = ""
"""The origin of a request that this member has made itself. No member has this id."""

ALL_MEMBERS: Final = ""
"""The address of a datagram for all other members."""

NO_CLUSTER: Final = ""
"""The cluster id of a member that has no configuration yet."""

NO_SURVIVOR: Final = ""
"""Stands for the survivor of a forced recovery if there was none, or if it is unknown."""

AUTOMATIC: Final = ""
"""Stands for the requester of a change that the leader has made itself."""

NO_CHANGE: Final = ""
"""Stands for the name of the latest membership change, before a client has requested one."""

ANY_INDEX: Final = 0
"""As the expected index of a membership change: make it whatever the configuration is."""

UNNAMED: Final = ""
"""The result of `name_of` for a member without a name."""

ANY_APP: Final = ""
"""The app of a keeper, or of a member whose State has no name. It matches every app."""

Term: TypeAlias = Count
"""The bits above the lower 52 are the generation: see `generation_of`."""

Index: TypeAlias = Count
"""The position of an entry in the log. The first entry has index 1; 0 is before it."""

MAX_TIME: Final = 2**57
Time: TypeAlias = Annotated[int, Meta(ge=0, le=MAX_TIME)]
"""Microseconds since 1970, up to the year 6536."""


def timestamp_of(seconds: float) -> Time | None:
    """Convert the reading of a wall clock. Returns None if it is out of range or NaN."""
    return int(seconds * 1e6) if 0 < seconds < MAX_TIME / 1e6 else None


WriteId: TypeAlias = int
"""Numbers the writes of one incarnation of a member; 0 means no write."""

RequestId: TypeAlias = Count
"""Identifies a proposal or read of one incarnation of a member."""


class Role(StrEnum):
    """The role of a member (paper, 5.1). A pre-candidate asks for pre-votes (thesis, 9.6).

    A learner is a follower that does not vote. Only `Status` shows it.
    """

    FOLLOWER = "follower"
    """Stores the leader's entries, and votes."""
    PRE_CANDIDATE = "pre_candidate"
    """Asks whether it could win an election, without starting a term."""
    CANDIDATE = "candidate"
    """Asks for votes in a new term."""
    LEADER = "leader"
    """Appends entries and replicates them."""
    LEARNER = "learner"
    """Stores the leader's entries, but does not vote."""


LEADER: Final = Role.LEADER
FOLLOWER: Final = Role.FOLLOWER
"""For hot paths: a global name is faster than an enum member."""

# --- entries, which have the same form in messages, records and snapshots -------------------------

NOOP: Final = 0
"""A leader's first entry. It can commit earlier entries only by committing one from its own term
(paper, 5.4.2 and 8). It and later NOOPs carry marks (`_state_machine.evidence`).
"""
COMMAND: Final = 1
CONFIGURATION: Final = 2
SKIPPED: Final = 3
"""A COMMAND that an operator has skipped (`wraft.core.recovery`). Its commands fail."""

EntryKind: TypeAlias = Literal[0, 1, 2, 3]


class Entry(Struct, frozen=True, array_like=True, gc=False):
    """A log entry. Its kind determines what `data` contains.

    `time` is when the leader appended a COMMAND (`_driver.clock.log_clock`).
    """

    index: Index
    term: Term
    kind: EntryKind
    data: bytes
    time: Time = 0


class Release(Struct, frozen=True, array_like=True, gc=False):
    """One version of the code of an app's State (`_release.catalog`).

    The hash of the code tells apart releases that two branches made with the same number.
    """

    number: Count
    hash: Name


DRAFT: Final = Release(0, "draft")
"""Stands for the release in a draft, whose log is applied by whatever code its members have."""


# --- names --------------------------------------------------------------------------------------

_NAMED: Final = re.compile(r"(.+)-[0-9a-f]{8}")


def name_of(node_id: NodeId) -> str:
    """Return the name of a member, or "" if it has none.

    A name outlives the member's storage. The id of a named member is the name, a hyphen and 8
    random hexadecimal digits, like "db1-9c81d2e0". A member that loses its storage restarts with
    the same name and a new id, and the leader lets it replace the old member once that is gone
    (`Config.replacement_timeout`).
    """
    match = _NAMED.fullmatch(node_id)
    return UNNAMED if match is None else match[1]


KEEPER_PREFIX: Final = "@"
"""The prefix that distinguishes the id of a keeper (`wraft.core._keeper`) from a member's."""


def is_keeper(node_id: NodeId) -> bool:
    """Whether this is the id of a keeper. A keeper picks a random id for each new copy."""
    return node_id.startswith(KEEPER_PREFIX)


# --- terms --------------------------------------------------------------------------------------

GENERATION_BITS: Final = 52

RANDOM_BITS: Final = 28
"""Once keepers have voted, the lowest bits of a term are random (`extensions.keepers`)."""

ELECTION_MASK: Final = 2**GENERATION_BITS - 2**RANDOM_BITS
"""The bits of a term that count elections above its random part. They are 0 in an ordinary term."""

MAX_TERM_LEAP: Final = 2**48
"""How far a member's term can be behind, within a generation. Where keepers vote, terms grow in
large steps (`extensions.keepers`), and this allows for a million elections."""

MAX_GENERATION_LEAP: Final = 2**10
"""How many generations a member can miss."""


def generation_of(term: Term) -> int:
    """Return the number of forced recoveries of the cluster (`wraft.core.recovery`)."""
    return term >> GENERATION_BITS


def term_text(
    term: Term, kept: str = "kept-{number}", recovered: str = "{term} of generation {generation}"
) -> str:
    """Format a term for display, without its random part: "7", or "kept-3 of generation 1".

    A page passes the translations of the two templates.
    """
    generation, number = divmod(term, 2**GENERATION_BITS)
    text = kept.format(number=number >> RANDOM_BITS) if number >> RANDOM_BITS else str(number)
    return recovered.format(term=text, generation=generation) if generation else text


def format_bytes(count: int) -> str:
    """Format a size for display."""
    if count < 1024:
        return f"{count} bytes"
    return f"{count / 1024:.1f} KiB" if count < 1024 * 1024 else f"{count / 1024 / 1024:.1f} MiB"


def next_generation(term: Term) -> Term:
    """Return the first term of the next generation. No election reaches it."""
    return (generation_of(term) + 1) << GENERATION_BITS


def begins_generation(term: Term) -> bool:
    """Whether this term came from `next_generation`, and so from a forced recovery."""
    return term > 0 and term == generation_of(term) << GENERATION_BITS


def is_plausible_term(term: Term, own: Term, *, has_leader: bool = False) -> bool:
    """Whether a message's term is plausible, given the receiver's term `own`.

    Accepting a bogus term could exhaust the range of terms, or spill into the next generation.

    :param has_leader: halves the limit. If this member accepts a barely plausible term, those that
        then lose their leader must still be able to follow the next elections
    """
    generations = generation_of(term) - generation_of(own)
    start = generation_of(term) << GENERATION_BITS if generations else own
    limit = MAX_TERM_LEAP // 2 if has_leader else MAX_TERM_LEAP
    return term - start <= limit and generations <= MAX_GENERATION_LEAP
