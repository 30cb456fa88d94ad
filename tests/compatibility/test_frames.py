"""Frames and records with a value in every field: each version reads what the other one writes."""

from typing import get_args

import msgspec
import pytest

from tests.compatibility.kept import extends_msgpack, kept
from wraft.core._consensus.configuration import (
    Configuration,
    decode_configuration,
    encode_configuration,
)
from wraft.core._types import COMMAND, Entry
from wraft.core._wire import codec, records
from wraft.core._wire import messages as raft
from wraft.core.unstable import Outcome, Release
from wraft.node import Rights
from wraft.node._member import requests
from wraft.node._service import messages as client
from wraft.transport.keeper import frames as keeper

KEEPER = "@" + "ab" * 16
RELEASE = Release(number=2, hash="0123456789abcdef")
ENTRY = Entry(index=12, term=3, kind=COMMAND, data=b"data", time=1_800_000_000_000)
CHUNK = raft.InstallSnapshot(
    term=1, last_index=2, last_term=3, size=9, digest=b"name", offset=5, data=b"part", read_round=6
)
HEADER = raft.Header(
    cluster="c1",
    generation=1,
    survivor="ann",
    release=2,
    can_apply=False,
    voter_priority=3,
    app="Auction",
    upgrade=(Release(number=1, hash="fedcba9876543210"), RELEASE),
    is_volatile=True,
    switch_immediately=False,
    is_draft=True,
)
CONFIGURATION = Configuration(
    voters=("ann", "bob"),
    learners=("cem",),
    outgoing=("ann", "dan"),
    demoted=("dan",),
    tombstones=("eve",),
    target_size=5,
    change="change",
    cluster="c1",
    generation=1,
    survivor="survivor",
    forced_at=2,
    chosen=("bob",),
    quota_bytes=3,
    awaits_voters=True,
    app="Auction",
    metadata=(("name", b"value"),),
    by="operator",
    via="ann",
    release=RELEASE,
)

MESSAGES = [  # those that `messages.json` lacks, or has with fewer fields
    raft.AppendEntries(
        term=4,
        prev_log_index=11,
        prev_log_term=2,
        commit_index=10,
        entries=(ENTRY,),
        read_round=5,
        idle=True,
        lagging=("bob",),
    ),
    raft.FetchLog(after=1, limit=2, offset=3),
    raft.FetchReply(
        term=4,
        last_index=13,
        last_term=3,
        commit_index=12,
        request=raft.FetchLog(after=11, limit=7, offset=5),
        after_term=1,
        commit_term=2,
        entries=(ENTRY,),
        chunk=CHUNK,
        leader_silence=8,
        leader_is_idle=True,
    ),
    raft.ForwardedChange(
        name="change",
        attempt=1,
        change=raft.MembersChange(
            add=("ann",),
            demote=("bob",),
            remove=("cem",),
            target_size=5,
            keepers=(KEEPER,),
            metadata=(("deleted", None), ("name", b"value")),
            by="operator",
        ),
        expected_change="earlier",
        expected_index=2,
    ),
    raft.LogSummary(
        last_log_index=3, last_log_term=1, commit_index=2, recovering=False, closed=True
    ),
    raft.Acknowledged(term=2, index=3, entry_term=1, memory_epoch=4),
    raft.Greeting(voters=3, commit_index=7),
    raft.Datagrams((raft.Datagram(data=b"data", sender="ann", to="bob"),)),
    raft.StateRequest(request=1, newer_than=2, offset=3),
    raft.StateChunk(
        request=1, index=2, size=9, offset=5, data=b"part", metadata=(("name", b"value"),)
    ),
    raft.DigestRequest(leader_term=1, round=2, index=3),
    raft.DigestReply(leader_term=1, round=2, digest=b"digest", agreed_index=3, warns=True),
    raft.DigestVerdict(
        leader_term=1, round=2, right=("ann",), corrupt=("bob",), agreed_index=3, tied=("cem",)
    ),
]

TO_KEEPER = [
    keeper.Hello(
        public_key=b"p" * 32, signature=b"s" * 64, member="ann", token="token", host="a.example:443"
    ),
    keeper.Create(),
    keeper.Delete(keeper_id=KEEPER),
    keeper.Close(),
    keeper.Raft(keeper_id=KEEPER, payload=b"request"),
    keeper.Relay(peer="bob", data=b"data"),
    keeper.Ping(),
    keeper.Watch(public_key=b"p" * 32, token="token"),
    keeper.Fetch(after=1, offset=2, waits=True),
]
FROM_KEEPER = [
    keeper.Challenge(nonce=b"n" * 32),
    keeper.Copy(
        keeper_id=KEEPER, used_bytes=1, max_bytes=2, days=3, is_closed=True, secret=b"secret"
    ),
    keeper.Raft(keeper_id=KEEPER, payload=b"reply"),
    keeper.Peers(members={"ann": 1, "bob": 2}),
    keeper.Relay(peer="ann", data=b"data"),
    keeper.Rejection(reason="quota", message="It is full."),
]

FROM_CLIENT = [
    client.Hello(client="name", app="Auction", release=RELEASE, converts_commands=True),
    client.Propose(request=1, data=b"batch"),
    client.Ask(number=1, query=b"query", wait=True, method="bids", seen=client.digest_of(b"seen")),
    client.Forget(number=1),
    client.Call(number=1, request=b"request"),
    client.NextPage(),
]
TO_CLIENT = [
    client.Welcome(proposed_at=1, release=2, cluster="c1", forced_at=3, caller="0123456789ab"),
    client.LeaderChanged(leader="ann"),
    client.Applied(
        request=1,
        outcomes=(Outcome.failure(client.DENIED + b"why"),),
        proposed_at=2,
        attempt=b"batch",
        window=3,
    ),
    client.Answers((raft.Answer(request=7, status=raft.APPLIED, data=b"result"),)),
    client.SnapshotInstalled(),
    client.Answered(number=1, answer=b"answer"),
    client.Page(number=1, data=b"page", is_last=True),
    client.ErrorResponse(number=1, error="Refused", message="No.", exit_code=2, refusal=b"details"),
    client.Rejected(reason="another app"),
    client.Switched(release=2),
]
REQUESTS = [
    requests.Propose(command=b"{}", timeout=1.5),
    requests.RunQuery(name="bids", arguments=b"{}", timeout=1.5),
    requests.GetState(timeout=1.5, local=True),
    requests.GetStatus(),
    requests.Init(timeout=1.5, alone=True),
    requests.ChangeMembers(
        timeout=1.5,
        add=("ann",),
        remove=("bob",),
        replace={"cem": "dan"},
        demote=("eve",),
        target_size=5,
    ),
    requests.Keep(timeout=1.5, replace=True),
    requests.Transfer(timeout=1.5, to="ann"),
    requests.TakeSnapshot(timeout=1.5, accept_replay=True),
    requests.TakeBackup(timeout=1.5),
    requests.CreateToken(
        timeout=1.5, rights=Rights(read=True, propose=True, admin=True), name="shop", expires=2.5
    ),
    requests.ListTokens(timeout=1.5),
    requests.RevokeToken(timeout=1.5, id="0123456789ab"),
]

DIGEST_RECORD = records.DigestRecord(sequence=2, index=3, parts={4: b"hash"}, failed_count=5)

FORMATS = {
    "to a keeper": (TO_KEEPER, keeper.decode_member_frame, keeper.encode_frame),
    "from a keeper": (FROM_KEEPER, keeper.decode_keeper_frame, keeper.encode_frame),
    "from a client": (FROM_CLIENT, client.decode_from_client, client.encode),
    "to a client": (TO_CLIENT, client.decode_from_member, client.encode),
    "requests": (REQUESTS, requests.decode_request, client.encode),
    "configuration": ([CONFIGURATION], decode_configuration, encode_configuration),
}


def samples(name):
    return [bytes.fromhex(text) for text in kept("frames.json")[name]]


@pytest.mark.parametrize("name", FORMATS)
def test_frames_are_read_and_written_as_before(name):
    values, decode, encode = FORMATS[name]
    for value, sample in zip(values, samples(name), strict=True):
        assert decode(sample) == value
        assert extends_msgpack(encode(value), sample), value


def test_messages_and_their_header_are_read_and_written_as_before():
    header = codec.encode_header(HEADER)
    for message, sample in zip(MESSAGES, samples("between members"), strict=True):
        assert codec.decode_header(sample) == HEADER
        assert codec.decode_any_message(sample) == message
        written = codec.encode_message(message, header)
        end, sample_end = 2 + written[1], 2 + sample[1]
        assert written[0] == sample[0]
        assert extends_msgpack(written[2:end], sample[2:sample_end])
        assert extends_msgpack(written[end:], sample[sample_end:]), message


def test_the_times_of_members_and_keepers_are_read_and_written_as_before():
    time = 1_800_000_000_000_000
    messages = (
        raft.Greeting(voters=3, commit_index=7, time=time, asks_time=True),
        raft.FetchReply(4, 13, 3, 12, raft.FetchLog(after=11), after_term=1, time=time),
    )
    for message, sample in zip(messages, map(bytes.fromhex, kept("clocks.json")), strict=True):
        assert codec.decode_any_message(sample) == message
        start = len(codec.EMPTY_HEADER)
        assert extends_msgpack(codec.encode_message(message)[start:], sample[start:])


def test_the_greeting_of_a_full_cluster_is_read_and_written_as_before():
    message = raft.Greeting(voters=3, commit_index=7, is_full=True)
    sample, start = bytes.fromhex("96140307c0c2c3"), len(codec.EMPTY_HEADER)
    assert codec.decode_any_message(codec.EMPTY_HEADER + sample) == message
    assert extends_msgpack(codec.encode_message(message)[start:], sample)


def test_a_digest_record_is_read():
    assert list(map(records.decode_record, samples("digest record"))) == [DIGEST_RECORD]


@pytest.mark.parametrize(
    "name, kind",
    [
        ("status", requests.GetStatus),
        ("backup", requests.TakeBackup),
        ("tokens", requests.ListTokens),
    ],
)
def test_the_result_of_a_request_keeps_every_field(name, kind):
    sample = bytes.fromhex(kept("results.json")[name])
    result = msgspec.msgpack.decode(sample, type=kind.result_type())
    assert extends_msgpack(client.encode(result), sample)


def test_every_kind_of_frame_has_a_sample():
    earlier = [bytes.fromhex(form["hex"]) for form in kept("messages.json")]
    earlier += map(bytes.fromhex, kept("time-set-back.json")["messages"])
    later = requests.decode_request(bytes.fromhex(kept("time-set-back.json")["request"]))
    for union, values in (
        (raft.AnyMessage, [*MESSAGES, *map(codec.decode_any_message, earlier)]),
        (keeper.MemberFrame, TO_KEEPER),
        (keeper.KeeperFrame, FROM_KEEPER),
        (client.FromClient, FROM_CLIENT),
        (client.FromMember, TO_CLIENT),
        (requests.AnyRequest, [*REQUESTS, later]),
    ):
        assert set(get_args(union)) == set(map(type, values))
