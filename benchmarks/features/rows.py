"""The rows of the table, and the scenes that measure them."""

from typing import Final, NamedTuple


class Unit(NamedTuple):
    """How a figure is printed."""

    name: str
    factor: float


MS: Final = Unit("ms", 1000)
RATE: Final = Unit("per second", 1)
MIB: Final = Unit("MiB", 2**-20)
CORE: Final = Unit("% of a core", 100)


class Peer(NamedTuple):
    """What a row is compared with: a case of etcd, or another case of the same version."""

    title: str
    case: str
    is_etcd: bool = False


class Row(NamedTuple):
    """One line of the table. Titles are formatted with the fields of `Sizes`."""

    name: str
    title: str
    unit: Unit = MS
    peer: Peer | None = None
    case: str = ""
    """The case that measures it, if that has another name."""


def _beside_etcd(name: str, title: str, unit: Unit = MS, case: str = "") -> Row:
    return Row(name, title, unit, Peer("etcd", name, is_etcd=True), case)


ROWS: Final = (
    _beside_etcd("watch-one", "delay of a watch, one watcher"),
    _beside_etcd("watch-busy", "delay of a watch, {watchers:,} on one busy key"),
    _beside_etcd("watch-each", "delay of a watch, {watchers:,} on a key each"),
    _beside_etcd("watch-clients", "delay of a watch, {watchers:,} clients on one busy key"),
    _beside_etcd("lock-alone", "handing over a lock"),
    _beside_etcd("lock-beside", "handing over a lock beside {watchers:,} watchers"),
    _beside_etcd("pause-keys", "longest wait with {large:,} keys"),
    _beside_etcd("memory-keys", "a member's peak memory with those keys", MIB, "pause-keys"),
    Row(
        "pause-structs",
        "longest wait with {large:,} Structs",
        peer=Peer("etcd with keys", "pause-keys", is_etcd=True),
    ),
    Row("memory-structs", "a member's peak memory with those Structs", MIB, case="pause-structs"),
    Row("draft-small", "a write to a draft of 10 items", peer=Peer("released", "released-small")),
    Row("draft", "a write to a draft of {items:,} items", peer=Peer("released", "released")),
    Row("conformance-small", "`StateConformance`, a tenth of {commands:,} commands"),
    Row(
        "conformance",
        "`StateConformance`, {commands:,} commands",
        peer=Peer("a tenth", "conformance-small"),
    ),
    Row("replica-read", "`Replica.read`, {items:,} items", peer=Peer("`Node.read`", "node-read")),
    Row(
        "guarded-read",
        "a query that is not evidently read-only, {stored:,} items",
        peer=Peer("10 items", "guarded-read-small"),
    ),
    Row("refusal", "a refusal, {refused:,} items", peer=Peer("accepted", "accepted")),
    _beside_etcd("get", "`wraft get`, or `etcdctl get`"),
    _beside_etcd("connect", "connecting and one read"),
    _beside_etcd("list", "listing {listed:,} keys"),
    _beside_etcd("put-small", "a put of 100 B"),
    _beside_etcd("put-large", "a put of 200 kB"),
    _beside_etcd("backup", "a backup of {stored:,} keys"),
    _beside_etcd("restart", "restarting a killed follower with {stored:,} keys"),
    Row("keeper", "{lists:,} open idle lists on a keeper", CORE),
    _beside_etcd("single-writes", "single writes", RATE),
    _beside_etcd("16-clients", "writes of 16 clients", RATE),
    _beside_etcd("256-writes", "256 writes in flight", RATE),
    _beside_etcd("256-reads", "256 reads in flight", RATE),
    Row(
        "follower",
        "single writes, given a follower's address",
        RATE,
        Peer("the leader's", "single-writes"),
    ),
)


class Scene(NamedTuple):
    """Cases in the order of a round, and the functions that offer them for WRaft and for etcd."""

    cases: tuple[str, ...]
    ours: str
    etcd: str | None = None
    length: float = 1
    """Of each case, relative to `--seconds`."""
    warms_up: bool = False
    is_exclusive: bool = False
    """It is busy between its cases, so each side runs all its rounds before the next one starts."""


SCENES: Final = (
    Scene(
        ("single-writes", "follower", "16-clients", "256-writes", "256-reads"),
        "coordination:empty",
        "peer:empty",
        warms_up=True,
    ),
    Scene(
        (
            *("watch-one", "watch-busy", "watch-each", "watch-clients"),
            *("lock-alone", "lock-beside", "get", "connect", "list", "put-small", "put-large"),
        ),
        "coordination:small",
        "peer:small",
        length=0.5,
    ),
    Scene(("backup", "restart"), "coordination:stored", "peer:stored"),
    Scene(("pause-keys",), "pauses:keys", "peer:keys", length=8, is_exclusive=True),
    Scene(("pause-structs",), "pauses:structs", length=8, is_exclusive=True),
    Scene(("keeper",), "idle_lists:idle_lists", length=3, is_exclusive=True),
    Scene(
        (
            *("draft-small", "released-small", "draft", "released", "refusal", "accepted"),
            *("replica-read", "node-read", "guarded-read-small", "guarded-read"),
            *("conformance-small", "conformance"),
        ),
        "local:local",
        length=0.3,
    ),
)
