"""The certificates with which members authenticate each other (TLS 1.3, RFC 8446).

All members derive the same certificate authority from the cluster key, and each issues its own
certificate at startup, so there is nothing to set up, renew or copy. These certificates never
expire, so a wrong clock cannot lock a member out.

The certificates do not identify a member, so whoever connects learns nothing before proving the
cluster key or a token. A client with a token needs no certificate.
"""

import datetime as dt
import hashlib
import os
import secrets
import ssl
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from typing import Final

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from wraft.transport.common import cluster_name
from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.tcp._control_frames import Prover
from wraft.transport.tcp._tls import Tls, new_contexts

_PURPOSE: Final = b"raft tcp certificate authority 1"
_AUTHORITY: Final = "raft cluster"
_MEMBER: Final = "raft member"
_ORDER: Final = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
"""The order of the curve P-256. A private key is a number from 1 to below it."""
_FIRST_DAY: Final = dt.datetime(1970, 1, 1, tzinfo=dt.UTC)
_NEVER: Final = dt.datetime(9999, 12, 31, 23, 59, 59, tzinfo=dt.UTC)
"""What RFC 5280, 4.1.2.5 prescribes for a certificate that does not expire."""


def derive_tls(*cluster_keys: str) -> Tls:
    """Issue a certificate for this member, with an authority derived from the cluster key.

    With two keys it accepts both authorities. The newer one issues the certificate, and the older
    one certifies the newer (RFC 4210, 4.4: "new with old"), so a peer with either key accepts it.

    :param cluster_keys: the newest last
    :raises ValueError: a cluster key is malformed
    """
    keys = [_authority_key(key) for key in reversed(cluster_keys)]
    authorities = [_issue(_AUTHORITY, key, key) for key in keys]
    member_key = ec.generate_private_key(ec.SECP256R1())
    chain = [_issue(_MEMBER, member_key, keys[0])]
    chain += (_issue(_AUTHORITY, new, old) for new, old in pairwise(keys))
    return _load(authorities, chain, member_key)


def _authority_key(cluster_key: str) -> ec.EllipticCurvePrivateKey:
    derivation = HKDF(hashes.SHA256(), length=48, salt=None, info=_PURPOSE)
    derived = derivation.derive(key_bytes(cluster_key))
    # 128 bits more than the order has: all keys are equally likely (FIPS 186-5, A.2.1).
    number = int.from_bytes(derived, "big") % (_ORDER - 1) + 1
    return ec.derive_private_key(number, ec.SECP256R1())


def _issue(
    name: str,
    key: ec.EllipticCurvePrivateKey,
    issuer_key: ec.EllipticCurvePrivateKey,
) -> x509.Certificate:
    """Issue a certificate; one that has the name of its issuer is an authority."""
    is_authority = name == _AUTHORITY
    usage = [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
    builder = (
        x509.CertificateBuilder()
        .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]))
        .issuer_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, _AUTHORITY)]))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(_FIRST_DAY)
        .not_valid_after(_NEVER)
        .add_extension(x509.BasicConstraints(is_authority, None), critical=True)
        .add_extension(_key_usage(is_authority=is_authority), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(
            x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key.public_key()),
            critical=False,
        )
    )
    if not is_authority:
        builder = builder.add_extension(x509.ExtendedKeyUsage(usage), critical=False)
    return builder.sign(issuer_key, hashes.SHA256())


def _key_usage(*, is_authority: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=not is_authority,
        key_cert_sign=is_authority,
        crl_sign=is_authority,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )


def _load(
    authorities: list[x509.Certificate],
    chain: list[x509.Certificate],
    key: ec.EllipticCurvePrivateKey,
) -> Tls:
    server, client = new_contexts()
    server.verify_mode = ssl.CERT_OPTIONAL  # Clients with a token have none. `Mesh` demands it.
    # The ssl module reads certificates and keys from files only, so the key is encrypted.
    password = secrets.token_hex(16)
    pem = _pem(chain) + key.private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.BestAvailableEncryption(password.encode()),
    )
    with _file_with(pem) as file:
        for context in (server, client):
            context.load_cert_chain(file, password=password)
            context.load_verify_locations(cadata=_pem(authorities).decode())
    return Tls(server, client, chain[0].fingerprint(hashes.SHA256()))


def _pem(certificates: list[x509.Certificate]) -> bytes:
    return b"".join(
        certificate.public_bytes(serialization.Encoding.PEM) for certificate in certificates
    )


@contextmanager
def _file_with(content: bytes) -> Iterator[str]:
    """Create a temporary file. On Linux it is in memory, as a server may have nowhere to write."""
    if hasattr(os, "memfd_create"):
        with os.fdopen(os.memfd_create("certificate"), "wb") as memory:
            memory.write(content)
            memory.flush()
            yield f"/proc/self/fd/{memory.fileno()}"
    else:
        with tempfile.TemporaryDirectory() as folder:  # Windows cannot open an open file again.
            file = Path(folder, "certificate.pem")
            file.write_bytes(content)
            yield str(file)


# --- one or two cluster keys ----------------------------------------------------------------------


class Keyring:
    """TLS contexts that name the keys in the handshake, and a `Prover` for each key.

    The handshake chooses a key that both ends have, by its name (ALPN, RFC 7301). Nobody has proved
    anything at that point, so the choice grants nothing: the identities then prove the key.

    :param cluster_keys: one key, or the old one and the new one
    :raises ValueError: a key is malformed
    """

    def __init__(self, cluster_keys: str | Sequence[str]) -> None:
        keys = (cluster_keys,) if isinstance(cluster_keys, str) else tuple(cluster_keys)
        if len(keys) not in {1, 2}:
            raise ValueError(f"there are {len(keys)} cluster keys: pass one or two")
        self.newest = keys[-1]
        self._provers = {_protocol(key): Prover(key) for key in reversed(keys)}
        self.tls = derive_tls(*keys)
        self.tls.client.set_alpn_protocols(list(self._provers))
        self.tls.server.set_alpn_protocols(list(self._provers))

    def prover_of(self, protocol: str) -> Prover:
        """Return the prover of the key that a handshake has chosen.

        If it has found no common key, any prover refuses the other end.
        """
        return self._provers.get(protocol) or self._provers[_protocol(self.newest)]


def _protocol(key: str) -> str:
    # The network sees it, and the name is the beginning of the id of the cluster's room.
    return "wraft-key-" + hashlib.sha256(f"alpn {cluster_name(key)}".encode()).hexdigest()[:16]
