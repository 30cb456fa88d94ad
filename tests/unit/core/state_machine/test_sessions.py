"""Each command is applied once, in whatever order and however often it is in the log."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.core._commands.outcomes import Outcome
from wraft.core._state_machine.sessions import (
    MAX_OUTCOMES,
    SESSION_OVERHEAD,
    SessionCommands,
    Sessions,
    decode_session_commands,
    encode_session_commands,
)
from wraft.core._wire.messages import APPLIED, EXPIRED, FAILED, AnswerStatus
from wraft.core.errors import UnsupportedVersion


def batch(
    first: int, count: int = 1, *, first_pending: int = 0, client: str = "c", proposed_at: int = 0
) -> SessionCommands:
    return SessionCommands(client, first, first_pending, (b"",) * count, proposed_at)


def apply(sessions: Sessions, item: SessionCommands, text: str = "x") -> None:
    """Record results for the new commands, as a state machine does."""
    known = sessions.find_outcomes(item)
    new = [(number, result(text)) for number in item.sequences if number not in known]
    if new:
        sessions.record(item, new)


def result(text: str) -> Outcome:
    return Outcome(APPLIED, text.encode())


def statuses(sessions: Sessions, item: SessionCommands) -> list[AnswerStatus | None]:
    """Return the status of each command; None: it is new."""
    found = sessions.find_outcomes(item)
    return [found[number].status if number in found else None for number in item.sequences]


# --- encoding -----------------------------------------------------------------------------------


@pytest.mark.parametrize("size", [0, 255, 256, 65535, 65536, 262144])
@pytest.mark.parametrize("number", [0, 2**64 - 1])
def test_no_encoded_command_exceeds_the_overhead(size: int, number: int) -> None:
    commands = SessionCommands("0123456789abcdef" * 2, number, number, (bytes(size),), number)
    assert len(encode_session_commands(commands)) <= size + SESSION_OVERHEAD


@pytest.mark.parametrize(
    "data",
    [b"", b"\x91\xa1c", b"\x94\xa1\xff\x01\x01\xc4\x00", b"\x96\xa1c\x01\x01\xc4" + b"\x91" * 9999],
)
def test_data_of_a_newer_version_is_an_error(data: bytes) -> None:
    with pytest.raises(UnsupportedVersion, match="log entry cannot be read"):
        decode_session_commands(data)


# --- outcomes -----------------------------------------------------------------------------------


def test_outcomes_that_the_client_has_received_are_removed() -> None:
    sessions = Sessions()
    apply(sessions, batch(1, 4))
    apply(sessions, batch(5, first_pending=3))
    apply(sessions, batch(6, first_pending=2))
    assert list(sessions.clients["c"].outcomes) == [3, 4, 5, 6]
    assert sessions.result_bytes == 4
    repeated = sessions.find_outcomes(batch(2, 2))
    assert b"a repeated command" in repeated[2].data
    assert repeated[3] == result("x")


@st.composite
def logs(draw: st.DrawFn) -> list[SessionCommands]:
    """Logs with all commands of two clients in any order, and with repetitions.

    A client has only received results of commands that are earlier in the log.
    """
    names = [(client, number) for client in "pq" for number in range(draw(st.integers(1, 5)))]
    order = draw(st.permutations(names * draw(st.integers(1, 3))))
    log = []
    for position, (client, number) in enumerate(order):
        answered = {name for name in order[:position] if name[0] == client}
        oldest = next(number for number in range(6) if (client, number) not in answered)
        first_pending = draw(st.integers(0, min(oldest, number)))
        log.append(batch(number, first_pending=first_pending, client=client))
    return log


@given(logs())
def test_in_any_order_each_command_is_applied_once(log: list[SessionCommands]) -> None:
    sessions = Sessions()
    applied = []
    for item in log:
        name = f"{item.client}{item.first}"
        outcome = sessions.find_outcomes(item).get(item.first)
        if outcome is None:
            applied.append(name)
            apply(sessions, item, name)
        else:
            was_received = item.first < sessions.clients[item.client].first_pending
            assert outcome == result(name) or was_received
    assert sorted(applied) == sorted({f"{item.client}{item.first}" for item in log})


# --- expired sessions ---------------------------------------------------------------------------


def test_the_session_that_was_inactive_for_longest_expires() -> None:
    sessions = Sessions(max_clients=2)
    for number, client in enumerate("pqpr"):
        apply(sessions, batch(number, client=client, proposed_at=number))
    assert set(sessions.clients) == {"p", "r"}
    assert (sessions.command_count, sessions.horizon) == (4, 2)


def test_commands_of_an_expired_session_are_never_applied_again() -> None:
    sessions = Sessions(max_clients=1)
    old = batch(1, client="p")
    apply(sessions, old)
    apply(sessions, batch(1, client="q", proposed_at=1))
    assert statuses(sessions, old) == [EXPIRED]
    apply(sessions, batch(2, client="p", proposed_at=2))
    assert set(sessions.clients) == {"p"}
    assert statuses(sessions, old) == [EXPIRED], "also in its new session"


def test_in_an_expired_batch_known_commands_have_their_outcomes() -> None:
    sessions = Sessions(max_clients=1)
    for client in "pqc":
        apply(sessions, batch(1, client=client, proposed_at=9))
    assert statuses(sessions, batch(1, 3)) == [APPLIED, EXPIRED, EXPIRED]


events = st.tuples(st.just("new"), st.integers(0, 3)) | st.tuples(
    st.just("repeated"), st.integers(0, 40)
)


@given(st.lists(events, max_size=40), st.integers(1, 3), st.data())
def test_whichever_sessions_expire_no_command_is_applied_twice(
    log: list[tuple[str, int]], max_clients: int, data: st.DataObject
) -> None:
    """A proposer may know an old number of commands. It proposes expired commands again."""
    sessions = Sessions(max_clients=max_clients)
    proposed: list[SessionCommands] = []
    applied: set[tuple[str, int]] = set()
    for kind, number in log:
        if kind == "new":
            known = data.draw(st.integers(0, sessions.command_count))
            item = batch(len(proposed), client="pqrs"[number], proposed_at=known)
        elif proposed:
            item = proposed[number % len(proposed)]
        else:
            continue
        proposed.append(item)
        name = (item.client, item.first)
        (status,) = statuses(sessions, item)
        if status is None:
            assert name not in applied
            applied.add(name)
        elif status == EXPIRED and name not in applied:
            count = sessions.command_count
            proposed.append(batch(item.first, client=item.client, proposed_at=count))
        apply(sessions, item)
    assert len(sessions.clients) <= max_clients


# --- dropped results ----------------------------------------------------------------------------


@pytest.fixture
def ten_bytes(monkeypatch: pytest.MonkeyPatch) -> None:
    """Limit the size of all stored results."""
    monkeypatch.setattr("wraft.core._state_machine.sessions.MAX_STORED_BYTES", 10)


@pytest.mark.usefixtures("ten_bytes")
def test_the_oldest_results_are_dropped_but_their_commands_stay_known() -> None:
    sessions = Sessions()
    for client in "pqr":
        apply(sessions, batch(1, client=client), "1234")
    assert [statuses(sessions, batch(1, client=client)) for client in "pqr"] == [
        [FAILED],
        [APPLIED],
        [APPLIED],
    ]
    assert b"its result was too large" in sessions.find_outcomes(batch(1, client="p"))[1].data
    assert sessions.result_bytes == 8


@pytest.mark.usefixtures("ten_bytes")
def test_a_refusal_whose_message_is_dropped_stays_a_refusal() -> None:
    sessions = Sessions()
    sessions.record(batch(1), [(1, Outcome(FAILED, b"Refused: sold out"))])
    for client in "pq":
        apply(sessions, batch(1, client=client), "a" * 50)
    assert statuses(sessions, batch(1)) == [FAILED]
    assert sessions.find_outcomes(batch(1))[1].data == b"Refused: This change could not be made."


@pytest.mark.usefixtures("ten_bytes")
def test_the_newest_result_is_stored_whatever_its_size() -> None:
    sessions = Sessions()
    apply(sessions, batch(1, client="p"), "1234")
    for number in (1, 2):
        apply(sessions, batch(number), "a" * 50)
    assert statuses(sessions, batch(1, 2)) == [FAILED, APPLIED]
    assert sessions.result_bytes == 50


def test_one_group_of_clients_does_not_push_out_the_sessions_of_the_others() -> None:
    sessions = Sessions(max_clients=8)
    others = {"member", "b/1", "b/2", "c/1"}
    for name in [*sorted(others), *(f"a/{number}" for number in range(50))]:
        apply(sessions, batch(0, client=name, proposed_at=sessions.command_count))
    assert sessions.clients.keys() == others | {"a/46", "a/47", "a/48", "a/49"}
    assert statuses(sessions, batch(0, client="b/1")) == [APPLIED]
    assert statuses(sessions, batch(0, client="a/0", proposed_at=4)) == [EXPIRED]


def test_a_small_group_pushes_out_the_oldest_session_of_any_group() -> None:
    sessions = Sessions(max_clients=4)
    for name in "member", "a/1", "b/1", "b/2", "a/2":
        apply(sessions, batch(0, client=name, proposed_at=sessions.command_count))
    assert sessions.clients.keys() == {"a/1", "b/1", "b/2", "a/2"}


def test_a_command_stays_expired_when_an_older_session_of_another_group_expires() -> None:
    sessions = Sessions(max_clients=8)
    for name in ["b/1", "b/2", "c/1", "member", *(f"a/{number}" for number in range(50)), "new"]:
        apply(sessions, batch(0, client=name, proposed_at=sessions.command_count))
    assert statuses(sessions, batch(0, client="a/0", proposed_at=4)) == [EXPIRED]


# --- unacknowledged outcomes --------------------------------------------------------------------


def flood(sessions: Sessions, clients: int) -> list[SessionCommands]:
    """Apply and return 300,000 commands whose outcomes are never acknowledged."""
    log = []
    for number in range(100):
        client, count = f"token/{number % clients}", sessions.command_count
        log.append(batch(count, 3000, client=client, proposed_at=count))
        apply(sessions, log[-1], "a result")
    assert sessions.command_count >= 300_000
    return log


@pytest.mark.slow
@pytest.mark.parametrize("clients", [1, 100])
def test_unacknowledged_outcomes_do_not_accumulate(clients: int) -> None:
    sessions = Sessions()
    flood(sessions, clients)
    stored = [
        outcome for session in sessions.clients.values() for outcome in session.outcomes.values()
    ]
    assert len(stored) <= MAX_OUTCOMES
    assert sessions.result_bytes == sum(len(outcome.data) for outcome in stored)


def test_a_command_whose_outcome_was_evicted_is_not_applied_again() -> None:
    sessions = Sessions()
    log = flood(sessions, clients=1)
    assert {*statuses(sessions, log[0])} == {EXPIRED}
    assert all(None not in statuses(sessions, item) for item in log)


def test_unacknowledged_outcomes_do_not_expire_a_small_session() -> None:
    sessions = Sessions()
    apply(sessions, batch(1))
    flood(sessions, clients=100)
    assert sessions.find_outcomes(batch(1))[1].data.startswith(b"applied")
    assert statuses(sessions, batch(2)) == statuses(sessions, batch(1, client="new")) == [None]


def test_which_commands_expire_does_not_depend_on_the_size_of_results() -> None:
    """The same result can be longer on another member, for example Python's error messages."""
    tables = {"": Sessions(), "a longer result": Sessions()}
    for text, sessions in tables.items():
        for number in range(30):
            apply(sessions, batch(1, 3000, client=f"c{number}"), text)
    for sessions in tables.values():
        found = [statuses(sessions, batch(3001, client=f"c{number}")) for number in range(30)]
        assert found == [[EXPIRED]] * 9 + [[None]] * 21
