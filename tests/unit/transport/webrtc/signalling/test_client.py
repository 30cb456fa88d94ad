"""The introducer's client: joining, reconnecting and refusals."""

import json
from collections import Counter
from collections.abc import Sequence

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.transport.webrtc.signalling.recorded_client import (
    ADDRESS,
    CLOSE,
    OPEN,
    RecordedClient,
    Sent,
)
from wraft.transport.webrtc import (
    IntroducerChanged,
    IntroducerRejected,
    IntroducerState,
    SignalIgnored,
)
from wraft.transport.webrtc._signalling.client import (
    FIRST_DELAY,
    JOIN_TIMEOUT,
    LOST_DELAY,
    MAX_DELAY,
    REFUSED_DELAY,
    RESET_BACKOFF_AFTER,
)

ME, OTHER = "1" * 16, "2" * 16
ROOM = "a" * 64
WELCOME = json.dumps(
    {
        "type": "welcome",
        "protocol": 1,
        "member": ME,
        "members": [OTHER],
        "ice_servers": [{"urls": "stun:example.org"}],
        "limits": {"message_bytes": 65536},
    }
)


def make(seed: int = 0) -> RecordedClient:
    client = RecordedClient(ME, ROOM, seed)
    assert client.status.state is IntroducerState.CONNECTING
    assert client.connect() == [OPEN]
    return client


def make_joined() -> RecordedClient:
    client = make()
    join(client, 0.0)
    return client


def join(client: RecordedClient, now: float) -> None:
    client.on_opened()
    assert states(client.on_received(now, WELCOME)) == [IntroducerState.JOINED]


def refused(code: str, *, fatal: bool = True) -> str:
    frame = {"type": "refused", "code": code, "message": "Do something.", "fatal": fatal}
    return json.dumps(frame)


def wait(client: RecordedClient) -> float:
    """Wait for the next attempt. Return its time."""
    deadline = client.deadline
    assert deadline is not None
    assert client.tick(deadline - 1e-6) == []
    assert client.tick(deadline) == [OPEN]
    return deadline


def states(actions: Sequence[object]) -> list[IntroducerState]:
    return [action.state for action in actions if isinstance(action, IntroducerChanged)]


def sent(actions: Sequence[object]) -> list[object]:
    return [json.loads(action.text) for action in actions if isinstance(action, Sent)]


# ----------------------------------------------------------------------------------------- the room


def test_leave_is_final() -> None:
    assert make().leave() == [CLOSE]
    client = make_joined()
    actions = client.leave()
    assert (sent(actions), actions[-1]) == ([{"type": "leave"}], CLOSE)
    assert client.leave() == client.on_closed(1.0) == client.tick(1000.0) == []
    assert client.deadline is None


# ------------------------------------------------------------------------------------- reconnecting


def test_it_reconnects_forever_with_growing_delays() -> None:
    client = make_joined()
    now = RESET_BACKOFF_AFTER
    assert states(client.on_closed(now)) == [IntroducerState.CONNECTING]
    delays = []
    for _ in range(50):
        when = wait(client)
        delays.append(when - now)
        now = when + 0.1
        reported = states(client.on_closed(now))
        assert reported == ([IntroducerState.LOST] if len(delays) == 1 else [])
        assert "trying again" in (client.status.error or "")
    assert delays[0] <= LOST_DELAY
    assert MAX_DELAY / 2 <= delays[-1] <= MAX_DELAY
    wait(client)
    join(client, now)
    assert client.status.error is None


@pytest.mark.parametrize("lasted,is_steady", [(0.1, False), (RESET_BACKOFF_AFTER, True)])
def test_only_a_steady_connection_resets_the_delay(lasted: float, is_steady: bool) -> None:
    client = make()
    now = 0.0
    for _ in range(10):
        client.on_closed(client.deadline or 0.0)
        now = wait(client)
    join(client, now)
    client.on_closed(now + lasted)
    delay = (client.deadline or 0.0) - now - lasted
    assert (delay <= MAX_DELAY / 2) is is_steady


def returns(outage: float) -> list[int]:
    """Let 1000 members lose their introducer. Return how many join in each second after it."""
    joined = Counter[int]()
    for seed in range(1000):
        client = make(seed)
        join(client, 0.0)
        client.on_closed(60.0)
        while (now := wait(client) - 60.0) < outage:
            client.on_closed(60.0 + now)
        joined[int(now - outage)] += 1
    return [joined[second] for second in range(max(joined) + 1)]


@pytest.mark.parametrize("outage,most,last", [(0.0, 250, 5), (1.5, 350, 6), (30.0, 200, 10)])
def test_members_that_lost_their_introducer_together_return_one_after_the_other(
    outage: float, most: int, last: int
) -> None:
    found = returns(outage)
    assert max(found) <= most
    assert len(found) <= last


def test_who_opens_a_page_or_changes_the_network_waits_only_a_moment() -> None:
    client = make()
    client.on_closed(1.0)
    assert wait(client) <= 1.0 + FIRST_DELAY
    join(client, 2.0)
    assert client.reconnect(60.0) == [CLOSE, OPEN]
    client.on_closed(61.0)
    assert wait(client) <= 61.0 + FIRST_DELAY


@pytest.mark.parametrize("opens", [False, True])
def test_an_attempt_that_takes_too_long_is_given_up(opens: bool) -> None:
    client = make()
    if opens:
        client.on_opened()
    assert client.deadline == JOIN_TIMEOUT
    actions = client.tick(JOIN_TIMEOUT)
    assert actions[0] == CLOSE
    assert states(actions) == [IntroducerState.LOST]
    wait(client)


# ----------------------------------------------------------------------------------------- refusals


@pytest.mark.parametrize("code", ["room_full", "too_many_connections", "new"])
def test_after_a_refusal_that_can_change_it_tries_again_slowly(code: str) -> None:
    client = make()
    client.on_opened()
    assert client.on_received(1.0, refused(code)) == [
        IntroducerRejected(ADDRESS, code, "Do something.", fatal=True),
        CLOSE,
        IntroducerChanged(ADDRESS, IntroducerState.REFUSED, "Do something.", code),
    ]
    when = wait(client)
    assert REFUSED_DELAY / 2 <= when - 1.0 <= REFUSED_DELAY
    assert client.on_closed(when) == [CLOSE]
    assert (client.status.state, client.status.error) == (
        IntroducerState.REFUSED,
        "Do something.",
    )
    when = wait(client)
    join(client, when)
    assert states(client.on_closed(when + 1.0)) == [IntroducerState.CONNECTING]


@pytest.mark.parametrize("code", ["bad_protocol", "bad_room", "bad_member", "bad_frame"])
def test_after_a_refusal_that_hardly_changes_it_tries_again_much_later(code: str) -> None:
    client = make_joined()
    assert states(client.on_received(1.0, refused(code))) == [IntroducerState.REFUSED]
    assert client.on_closed(2.0) == client.tick(30.0) == client.reconnect(30.0) == []
    assert client.tick(61.0) == [OPEN]
    assert client.status.error == "Do something."


@pytest.mark.parametrize(
    "code", ["too_fast", "too_large", "slow_reader", "not_joined", "already_joined", "replaced"]
)
def test_after_a_refusal_of_one_connection_it_tries_again_soon(code: str) -> None:
    client = make_joined()
    actions = client.on_received(20.0, refused(code))
    assert states(actions) == [IntroducerState.CONNECTING]
    assert CLOSE in actions
    assert wait(client) - 20.0 <= LOST_DELAY


# ----------------------------------------------------------------------------------- invalid frames


@pytest.mark.parametrize(
    "text",
    [
        "{",
        "[]",
        '{"type":"unknown"}',
        '{"type":"joined"}',
        '{"type":"joined","member":"not hexadecimal"}',
        '{"type":"refused","code":"x","message":"' + "m" * 2000 + '","fatal":true}',
        '{"type":"joined","member":"\ud800"}',
        '{"type":"signal","sender":"2222222222222222","body":' + "[" * 100_000,
        WELCOME,
    ],
)
def test_an_invalid_frame_is_ignored(text: str) -> None:
    client = make_joined()
    (ignored,) = client.on_received(1.0, text)
    assert isinstance(ignored, SignalIgnored)
    assert client.status.state is IntroducerState.JOINED


def test_a_frame_before_the_welcome_is_ignored() -> None:
    client = make()
    joined = json.dumps({"type": "joined", "member": OTHER})
    ignored = [*client.on_received(0.0, WELCOME)]
    client.on_opened()
    assert client.on_opened() == []
    ignored += client.on_received(0.0, joined)
    assert [type(action) for action in ignored] == [SignalIgnored, SignalIgnored]


@given(st.text())
def test_no_text_raises(text: str) -> None:
    make_joined().on_received(1.0, text)


@pytest.mark.parametrize(
    "frame",
    [
        {"type": "signal", "sender": ME, "body": [{}] * 300_000},
        {"type": "ice_servers", "ice_servers": [{"urls": "stun:a"}] * 17},
        {"type": "ice_servers", "ice_servers": [{"urls": ["stun:a"] * 65}]},
    ],
)
def test_a_frame_that_would_keep_the_member_busy_is_ignored(frame: object) -> None:
    (action,) = make_joined().on_received(0.0, json.dumps(frame))
    assert isinstance(action, SignalIgnored)


@pytest.mark.parametrize(
    "text,allowed",
    [
        ('{"type": "pong"}', 20_000),
        ("x", 20_000),
        (json.dumps({"type": "joined", "member": OTHER}), 400),
        (json.dumps({"type": "signal", "sender": OTHER, "body": "x" * 10**6}), 42),
    ],
    ids=["small", "invalid", "joined", "large"],
)
def test_an_introducer_that_floods_is_disconnected(text: str, allowed: int) -> None:
    client = make()
    client.on_opened()
    client.on_received(0.0, WELCOME)
    count = next(n for n in range(allowed + 1) if CLOSE in client.on_received(0.0, text))
    assert count > 0.9 * allowed
    # The others of a large room return too, and their arrival must not count as a flood again.
    now = wait(client)
    assert now < 60 - JOIN_TIMEOUT
    join(client, now)
    joined = json.dumps({"type": "joined", "member": OTHER})
    assert not any(CLOSE in client.on_received(now, joined) for _ in range(128))


def test_an_introducer_cannot_flood_with_repeated_welcomes() -> None:
    client, now, welcomed = make(), 0.0, 0
    members = [f"{number:016x}" for number in range(1024)]
    while now < 600:
        client.on_opened()
        if CLOSE not in client.on_received(
            now, json.dumps({**json.loads(WELCOME), "members": members})
        ):
            welcomed += len(members)
            client.on_closed(now)
        now = wait(client)
    assert 0 < welcomed <= 50 * now + len(members)
