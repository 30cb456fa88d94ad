"""Checks the tokens with which a site admits its visitors.

The site's own server signs a JSON Web Token (RFC 7519) with a secret that the introducer knows.
The page adds it to the introducer's address as `?token=...`: it can set no header of a WebSocket.
"""

from urllib.parse import parse_qs

MIN_SECRET_BYTES = 32
"""RFC 7518, section 3.2: a key must be at least as long as the hash."""
CLOCK_DIFFERENCE = 60.0
"""Seconds by which the clocks of the site's server and of the introducer may differ."""


class AccessTokens:
    """Checks tokens that are signed with `secret`: JWTs with the algorithm HS256 and an `exp`.

    :raises ValueError: the secret is too short.
    """

    def __init__(self, secret: str) -> None:
        import jwt  # noqa: PLC0415  loads slowly, and most introducers do not need it

        check_secret(secret)
        self._jwt = jwt
        self._secret = secret

    def find_problem(self, token: str | None) -> str | None:
        """Return what is wrong with a token, without a full stop; None if it is valid."""
        jwt = self._jwt
        if not token:
            return "This device has no token of the site"
        try:
            jwt.decode(
                token,
                self._secret,
                algorithms=["HS256"],
                options={
                    "require": ["exp"],
                    "verify_aud": False,
                    "verify_sub": False,  # it would refuse the number of a user
                    "verify_jti": False,
                },
                leeway=CLOCK_DIFFERENCE,
            )
        except jwt.ExpiredSignatureError:
            return "The token of this device has expired"
        except jwt.InvalidSignatureError:
            return "The token of this device is signed with another secret"
        except jwt.MissingRequiredClaimError:
            return "The token of this device has no time of expiry, `exp`"
        except jwt.ImmatureSignatureError:
            return "The token of this device is not valid yet, so a clock is wrong"
        except (jwt.InvalidTokenError, ValueError, RecursionError, OverflowError):
            return "The token of this device is malformed"
        return None


def check_secret(secret: str) -> None:
    """Check the secret for tokens; "" is none.

    :raises ValueError: it is too short.
    """
    if 0 < len(secret.encode()) < MIN_SECRET_BYTES:
        raise ValueError(
            f"token_secret must have at least {MIN_SECRET_BYTES} bytes. `openssl rand -hex 32`"
            " makes one"
        )


def token_of(path: str) -> str | None:
    """Return the token in the address of a request, such as `/v1?token=...`."""
    try:
        values = parse_qs(path.partition("?")[2], max_num_fields=16).get("token")
    except ValueError:
        return None
    return values[0] if values else None
