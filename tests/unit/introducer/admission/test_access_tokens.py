import json
import textwrap
import time
from base64 import urlsafe_b64encode
from pathlib import Path
from typing import Any

import jwt
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.introducer._handshake import check_secret, find_token_error, token_of

SECRET = "north" * 7


def find_problem(token: str | None) -> str | None:
    return find_token_error(token, SECRET)


def sign(secret: str = SECRET, algorithm: str = "HS256", **claims: Any) -> str:
    return jwt.encode({"exp": time.time() + 300, **claims}, jwt.Key.load(secret, algorithm))


def test_a_token_of_the_site_is_valid() -> None:
    assert find_problem(sign()) is None
    assert find_problem(sign(sub="ann", aud="todo", iat=time.time() + 5)) is None
    assert find_problem(sign(sub=7, jti=7)) is None


def test_any_other_token_is_refused() -> None:
    now = time.time()
    for token, error in (
        (None, "This device has no token"),
        ("", "This device has no token"),
        (sign(exp=now - 300), "has expired"),
        (sign("south" * 7), "is signed with a different secret"),
        (sign(nbf=now + 300), "is not valid yet"),
        (sign(exp="soon"), "is malformed"),
        (jwt.encode({}, jwt.Key.load(SECRET, "HS256")), "has no expiry time"),
        (jwt.encode({"exp": now + 300}, "", algorithm="none"), "is malformed"),
        (sign("north" * 13, algorithm="HS512"), "is malformed"),
        ("a.b.c", "is malformed"),
    ):
        assert error in (find_problem(token) or "")


def test_a_public_key_is_refused_as_the_secret() -> None:
    with pytest.raises(ValueError, match="must be a shared secret, not a key"):
        check_secret("ssh-ed25519 " + "A" * 68)


PAGE = Path(__file__).parents[4] / "docs/how_to/run_an_introducer.md"


def test_the_documented_server_signs_valid_tokens(tmp_path: Path) -> None:
    (tmp_path / "secret").write_text(SECRET + "\n")
    code = textwrap.dedent(PAGE.read_text().partition("```python\n")[2].partition("   ```")[0])
    names: dict[str, Any] = {"__name__": "site"}
    exec(code.replace("token_secret", str(tmp_path / "secret")), names)
    token = names["app"].test_client().get("/introducer-token").text
    assert find_problem(token) is None


@pytest.mark.parametrize(
    "path, token",
    [
        ("/v1", None),
        ("/v1?room=1", None),
        ("/v1?token=", None),
        ("/v1?room=1&token=a.b-c_d.e", "a.b-c_d.e"),
        ("/v1?token=a&token=b", "a"),
        ("/v1?" + "&" * 100 + "token=a", None),
    ],
)
def test_the_token_is_a_parameter_of_the_address(path: str, token: str | None) -> None:
    assert token_of(path) == token


def encode(part: bytes) -> str:
    return urlsafe_b64encode(part).decode().rstrip("=")


parts = st.one_of(
    st.binary(max_size=50),
    st.integers(1, 5000).map(lambda depth: b"[" * depth),
    st.dictionaries(st.sampled_from(["alg", "typ", "kid", "crit", "b64"]), st.text() | st.none())
    .map(json.dumps)
    .map(str.encode),
).map(encode)


@given(st.one_of(st.text(), st.lists(parts, min_size=2, max_size=4).map(".".join)))
def test_no_forged_token_is_valid_or_raises(token: str) -> None:
    assert find_problem(token) is not None
    token_of(f"/v1?token={token}")
