"""A client and a member prove a token to each other. Nobody else gets in, or learns anything."""

import asyncio
import hmac
import ssl
from copy import copy
from unittest.mock import patch

import msgspec
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from tests.unit.transport.tcp.clients.echo import Echo
from tests.unit.transport.tcp.clients.handshakes import (
    NAME,
    TOKEN,
    VERIFIER,
    as_member,
    serve,
    stranger,
)
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.impostor import attacker
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft.transport.common.client_token import Admission, ClientToken, Verdict, Verifier
from wraft.transport.tcp._addresses import Addresses
from wraft.transport.tcp._certificates import derive_tls
from wraft.transport.tcp._control_frames import (
    CONTROL,
    LENGTH,
    TOKEN_PREFIX,
    Claim,
    PeerInfo,
    TokenAnswer,
    decode_answer,
    encode_hello,
)
from wraft.transport.tcp.client import NoMemberFound, TcpClient, verifier_of

pytestmark = pytest.mark.real_clock


def test_the_frames_are_those_of_the_reference() -> None:
    """As docs/reference/security.md has them."""
    secret, ends = bytes(range(32)), (b"client's end", b"member's end")
    token = ClientToken(f"wraft_{'0' * 12}_{secret.hex()}")
    client_key = Ed25519PrivateKey.from_private_bytes(hmac.digest(secret, b"Client Key", "sha256"))
    server_key = hmac.digest(secret, b"Server Key", "sha256")
    assert verifier_of(token) == Verifier(client_key.public_key().public_bytes_raw(), server_key)
    hello = b'{"token":"000000000000","client":"cccccccccccccccc"}'
    message, answer = b"".join(ends) + hello, b'{"verdict":"revoked"}'
    frame = encode_hello(token, NAME, *ends)
    assert frame == b"wraft token 1\n" + client_key.sign(message) + hello
    claim = Claim(frame, *reversed(ends))
    _, reply = claim.answer(Admission(Verdict.REVOKED, verifier_of(token)), NAME, {})
    assert reply == hmac.digest(server_key, message + answer, "sha256") + answer


def test_who_poses_as_the_cluster_with_its_log_does_not_get_the_token() -> None:
    """With SCRAM, the stored key and one proof would give it the client's key."""
    seen, own = (b"client", b"impostor"), (b"impostor", b"member")
    frame = encode_hello(TOKEN, NAME, *seen)
    proof, hello = frame.removeprefix(TOKEN_PREFIX)[:32], frame[frame.rindex(b"{") :]
    frames = [frame]
    for stored in msgspec.structs.astuple(VERIFIER):
        mask = hmac.digest(stored, b"".join(seen) + hello, "sha256")
        for guess in stored, bytes(a ^ b for a, b in zip(proof, mask, strict=True)):
            thief = copy(TOKEN)
            thief.client_key = guess
            frames.append(encode_hello(thief, NAME, *own))
    admission = Admission(Verdict.ACCEPTED, VERIFIER)
    verdicts = {Claim(frame, *reversed(own)).answer(admission, NAME, {})[0] for frame in frames}
    assert verdicts == {Verdict.UNKNOWN}


async def test_a_token_opens_a_link(start: StartMember) -> None:
    member = await start(1)
    served = serve(member, Verdict.ACCEPTED, VERIFIER)
    received: list[bytes] = []
    link = await TcpClient(TOKEN, member.address).connect(received.append, print)
    link.send(b"echo")
    await eventually(lambda: received, "the echo")
    assert link.peer == member.node_id
    assert (served[0].link.token, served[0].link.host) == (TOKEN.id, "127.0.0.1")
    link.close("done")


@pytest.mark.parametrize("verdict", list(Verdict))
async def test_what_members_store_is_no_token_and_a_stranger_learns_nothing(
    start: StartMember, verdict: Verdict
) -> None:
    member = await start(1)
    served = serve(member, verdict, VERIFIER)
    thief = copy(TOKEN)
    for stored in msgspec.structs.astuple(VERIFIER):
        thief.client_key = stored
        async with stranger(member) as connection:
            connection.send(encode_hello(thief, NAME, *connection.ends))
            told = "unavailable" if verdict is Verdict.UNAVAILABLE else "unknown"
            assert await connection.frame() == bytes(32) + b'{"verdict":"%s"}' % told.encode()
            assert await connection.rest() == b""
    assert not served


async def test_a_proof_is_worthless_on_another_connection(start: StartMember) -> None:
    """So whoever answers at an address cannot pass it on to a member."""
    member = await start(1)
    serve(member, Verdict.ACCEPTED, VERIFIER)
    with patch("wraft.transport.tcp.client.encode_hello", wraps=encode_hello) as sent:
        link = await TcpClient(TOKEN, member.address).connect(print, print)
    link.close("done")
    async with stranger(member) as one, stranger(member) as other:
        other.send(encode_hello(*sent.call_args.args))
        assert (await other.frame()).endswith(b'{"verdict":"unknown"}')
        one.send(encode_hello(TOKEN, NAME, *one.ends))
        answer = await one.frame()
        assert decode_answer(answer, TOKEN, NAME, *one.ends).member == member.node_id
        assert decode_answer(answer, TOKEN, NAME, *other.ends) == TokenAnswer(Verdict.UNKNOWN)


async def test_no_proof_is_sent_that_is_not_bound_to_its_connection(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    member = await start(1)
    serve(member, Verdict.ACCEPTED, VERIFIER)
    monkeypatch.setattr(ssl.SSLObject, "get_channel_binding", lambda *_: None)
    with pytest.raises(NoMemberFound, match="cannot bind a proof"):
        await TcpClient(TOKEN, member.address).connect(print, print)


async def test_without_a_certificate_nobody_becomes_a_member(start: StartMember) -> None:
    """Not even with the proof of a member, neither instead of a token nor after one."""
    member = await start(1)
    serve(member, Verdict.ACCEPTED, VERIFIER)
    async with stranger(member) as connection:
        connection.send(as_member(connection.ends))
        assert await connection.reader.read(1) == b""
    async with stranger(member) as connection:
        connection.send(encode_hello(TOKEN, NAME, *connection.ends))
        await connection.frame()
        book = {NAME: Addresses(1, ("127.0.0.1:9",))}  # A member would pass it on to its clients.
        connection.send(msgspec.json.encode(PeerInfo(needed=True, book=book)))
        connection.send(as_member(connection.ends))
        connection.writer.write(LENGTH.pack(2**30))  # It is too large, and ends the connection.
        received = await connection.rest()
        assert b'"process"' not in received
        assert b'"127.0.0.1:9"' not in received
    assert member.changes == []


@pytest.mark.parametrize("lie", [Verdict.ACCEPTED, Verdict.REVOKED])
async def test_a_client_believes_nobody_who_does_not_know_its_token(
    start: StartMember, lie: Verdict
) -> None:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(1)
        frame = bytes(32) + msgspec.json.encode(TokenAnswer(lie, NAME))
        writer.write(LENGTH.pack(CONTROL | len(frame)) + frame)
        await reader.read()

    member = await start(1)
    serve(member, Verdict.ACCEPTED, VERIFIER)
    (port,) = free_ports(1)
    async with attacker(derive_tls("f" * 32), answer) as address:
        for others, is_final in ((), True), ((f"127.0.0.1:{port}",), False):
            with pytest.raises(NoMemberFound, match="does not know the token") as refused:
                await TcpClient(TOKEN, [address, *others]).connect(print, print)
            assert (refused.value.is_final, refused.value.has_token_ended) == (is_final, False)
        link = await TcpClient(TOKEN, [address, member.address]).connect(print, print)
        assert link.peer == member.node_id
        link.close("done")


async def test_who_waits_for_a_verdict_is_limited_like_any_stranger(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.transport.tcp._mesh._MAX_PENDING", 1)
    member = await start(1)
    checks: list[asyncio.Future[Admission]] = []

    def admit(_token: str) -> asyncio.Future[Admission]:
        checks.append(asyncio.get_running_loop().create_future())
        return checks[-1]

    member.transport.serve_clients(Echo, admit)
    async with stranger(member) as first:
        first.send(encode_hello(TOKEN, NAME, *first.ends))
        await eventually(lambda: checks, "the check")
        async with stranger(member) as second:
            await eventually(checks[0].cancelled, "the first has lost its place")
            for _ in range(2):
                second.send(encode_hello(TOKEN, NAME, *second.ends))
            assert await second.rest() == b""
    assert len(checks) <= 2
