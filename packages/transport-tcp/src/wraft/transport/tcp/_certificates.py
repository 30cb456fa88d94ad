"""The certificates with which members authenticate each other (TLS 1.3, RFC 8446).

All members derive the same certificate authority from the cluster key, and each issues its own
certificate at startup, so there is nothing to set up, renew or copy. These certificates never
expire, so a wrong clock cannot lock a member out. Alternatively, you can supply your own
certificate files.

The certificates do not identify a member, so whoever connects learns nothing before proving the
cluster key or a token. A client with a token needs a certificate only if the members use their own.
"""

import datetime as dt
import hashlib
import logging
import os
import secrets
import ssl
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import pairwise
from math import inf
from pathlib import Path
from typing import Any, Final, NamedTuple, Protocol

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from wraft.transport.common import cluster_name
from wraft.transport.common.unstable.cluster_key import key_bytes
from wraft.transport.tcp._control_frames import Prover

_PURPOSE: Final = b"raft tcp certificate authority 1"
_AUTHORITY: Final = "raft cluster"
_MEMBER: Final = "raft member"
_ORDER: Final = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
"""The order of the curve P-256. A private key is a number from 1 to below it."""
_FIRST_DAY: Final = dt.datetime(1970, 1, 1, tzinfo=dt.UTC)
_NEVER: Final = dt.datetime(9999, 12, 31, 23, 59, 59, tzinfo=dt.UTC)
"""What RFC 5280, 4.1.2.5 prescribes for a certificate that does not expire."""
_MEMBER_USAGE: Final = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH}
"""A member accepts connections and makes them."""
_UNREADABLE: Final = (x509.InvalidVersion, x509.DuplicateExtension, x509.UnsupportedGeneralNameType)
"""What cryptography raises, besides ValueError, for a certificate that OpenSSL may accept."""

_log = logging.getLogger("wraft.transport.tcp")


class Tls(NamedTuple):
    """What a new connection needs for TLS."""

    server: ssl.SSLContext
    client: ssl.SSLContext
    fingerprint: bytes
    """The SHA-256 of this member's certificate."""
    authorities: frozenset[bytes] = frozenset()
    """The certificates in the file of authorities, if there is one (DER)."""


class Chain(NamedTuple):
    """The relevant facts about a certificate chain. The default represents no certificate."""

    is_for_members: bool = False
    """No extended key usage in it leaves out TLS servers, or TLS clients."""
    expires: float = inf
    """The Unix time at which the first of them expires."""
    authorities: frozenset[bytes] = frozenset()
    """Those of them that were in `Tls.authorities`."""

    def why_invalid(self, tls: Tls) -> str | None:
        """Return why a connection that has verified this chain earlier must end now, or None."""
        if not self.authorities <= tls.authorities:
            return "the authority of its certificate is no longer trusted"
        if time.time() > self.expires:
            return "its certificate has expired"
        return None


class Certificates(Protocol):
    """Where a transport gets its certificates from."""

    def current(self) -> Tls:
        """Return what to use for a connection that begins now."""
        ...


class DerivedCertificates:
    """A certificate that this member issues for itself, with an authority from the cluster key.

    With two keys it accepts both authorities. The newer one issues the certificate, and the older
    one certifies the newer (RFC 4210, 4.4: "new with old"), so a peer with either key accepts it.

    :param cluster_keys: the newest last
    :raises ValueError: a cluster key is malformed
    """

    def __init__(self, *cluster_keys: str) -> None:
        keys = [_authority_key(key) for key in reversed(cluster_keys)]
        authorities = [_issue(_AUTHORITY, key, key, _AUTHORITY) for key in keys]
        member_key = ec.generate_private_key(ec.SECP256R1())
        chain = [_issue(_MEMBER, member_key, keys[0], _AUTHORITY)]
        chain += (_issue(_AUTHORITY, new, old, _AUTHORITY) for new, old in pairwise(keys))
        self._tls = _load(authorities, chain, member_key)

    def current(self) -> Tls:
        return self._tls


class CertificateFiles:
    """Certificates in PEM files, which may be replaced while the transport runs.

    New connections use the new files. If those cannot be read, the old certificates stay in use. A
    connection ends within `ConnectionSettings.ping_interval` after the peer's certificate or one of
    its issuers expires, or its authority is removed from the file. CRLs are not checked.

    :param certificate: the certificate, followed by intermediate ones. If they have an extended key
        usage, a member needs both serverAuth and clientAuth, and a client only clientAuth
    :param key: its unencrypted private key
    :param authority: the authorities that have issued the certificates of all members
    :raises OSError: a file cannot be read
    :raises ssl.SSLError, ValueError: a file is invalid, or the key does not match the certificate
    """

    def __init__(self, certificate: Path | str, key: Path | str, authority: Path | str) -> None:
        self._files = (Path(certificate), Path(key), Path(authority))
        self._version = self._read_version()
        self._tls = self._load()
        self._error = ""

    @property
    def is_for_members(self) -> bool:
        """Whether the extended key usage lets a member use this certificate."""
        return _chain(_read_certificates(self._files[0]), self._tls).is_for_members

    def current(self) -> Tls:
        try:
            version = self._read_version()
            if version != self._version:
                self._version, self._error = version, ""
                self._tls = self._load()
                _log.info("loaded the new certificate in %s", self._files[0])
        except (OSError, ValueError) as error:  # also an SSLError
            if str(error) != self._error:  # This is asked every second.
                self._error = str(error)
                _log.warning(
                    "%s: the old certificate stays in use, as does the old authority: %s",
                    self._files[0],
                    error,
                )
        return self._tls

    def _read_version(self) -> list[tuple[int, ...]]:
        stats = [file.stat() for file in self._files]
        # A new owner changes only the ctime. Perhaps the file could not be read before.
        return [(stat.st_ino, stat.st_mtime_ns, stat.st_ctime_ns, stat.st_size) for stat in stats]

    def _load(self) -> Tls:
        certificate, key, authority = self._files
        authorities = _read_certificates(authority)
        server, client = _contexts()
        for context in (server, client):
            context.load_cert_chain(certificate, key, password="")  # It must not ask for one.
            context.load_verify_locations(cadata=b"".join(authorities))
        fingerprint = hashlib.sha256(_read_certificates(certificate)[0]).digest()
        return Tls(server, client, fingerprint, frozenset(authorities))


class NoCertificate:
    """For a client with a token. Accepts any certificate, as the token authenticates the member."""

    def __init__(self) -> None:
        server, client = _contexts()
        client.verify_mode = ssl.CERT_NONE
        self._tls = Tls(server, client, hashlib.sha256(b"").digest())

    def current(self) -> Tls:
        return self._tls


def _read_certificates(file: Path) -> list[bytes]:
    """:raises ValueError: the file has no certificate, or an invalid one"""
    try:
        found = x509.load_pem_x509_certificates(file.read_bytes())
    except (ValueError, *_UNREADABLE) as error:
        raise ValueError(f"{file} must contain certificates as PEM: {error}") from error
    return [each.public_bytes(serialization.Encoding.DER) for each in found]


def chain_of_peer(connection: ssl.SSLObject, tls: Tls) -> Chain:
    """Return the chain that the handshake has verified.

    :raises ValueError: a certificate cannot be read
    """
    # SSLObject has this method from Python 3.13 on. pip reaches it in the same way before that.
    inner: Any = connection._sslobj  # type: ignore[attr-defined]  # noqa: SLF001
    chain = inner.get_verified_chain() or ()
    return _chain([ssl.PEM_cert_to_DER_cert(each.public_bytes()) for each in chain], tls)


def _chain(encoded: Sequence[bytes], tls: Tls) -> Chain:
    try:
        certificates = [x509.load_der_x509_certificate(each) for each in encoded]
        values = [extension.value for each in certificates for extension in each.extensions]
    except _UNREADABLE as error:
        raise ValueError(str(error)) from error
    usages = [value for value in values if isinstance(value, x509.ExtendedKeyUsage)]
    return Chain(
        bool(certificates) and all(_MEMBER_USAGE.issubset(usage) for usage in usages),
        min((each.not_valid_after_utc.timestamp() for each in certificates), default=inf),
        tls.authorities.intersection(encoded),
    )


def fingerprint_of_peer(tls: ssl.SSLObject) -> bytes:
    """Return the SHA-256 of the certificate at the other end."""
    return hashlib.sha256(tls.getpeercert(binary_form=True) or b"").digest()


def _contexts() -> tuple[ssl.SSLContext, ssl.SSLContext]:
    contexts = (
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER),
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT),
    )
    for context in contexts:
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        # The authority counts, not the name: a member can have any address.
        context.check_hostname = False
        context.verify_mode = ssl.CERT_REQUIRED
    contexts[0].num_tickets = 0  # Connections last long: none is resumed.
    return contexts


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
    issuer: str,
) -> x509.Certificate:
    """Issue a certificate; one that has the name of its issuer is an authority."""
    is_authority = name == issuer
    usage = [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
    builder = (
        x509.CertificateBuilder()
        .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]))
        .issuer_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, issuer)]))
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
    server, client = _contexts()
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
    return b"".join(one.public_bytes(serialization.Encoding.PEM) for one in certificates)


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
    """`Certificates` that name the keys in the handshake, and a `Prover` for each key.

    The handshake chooses a key that both ends have, by its name (ALPN, RFC 7301). Nobody has proved
    anything at that point, so the choice grants nothing: the identities then prove the key.

    :param cluster_keys: one key, or the old one and the new one
    :param own: None: the certificates are derived from the keys
    :raises ValueError: a key is malformed
    """

    def __init__(self, cluster_keys: str | Sequence[str], own: Certificates | None) -> None:
        keys = (cluster_keys,) if isinstance(cluster_keys, str) else tuple(cluster_keys)
        if len(keys) not in {1, 2}:
            raise ValueError(f"there are {len(keys)} cluster keys: pass one or two")
        self.newest = keys[-1]
        self._provers = {_protocol(key): Prover(key) for key in reversed(keys)}
        self._protocols = list(self._provers)
        self._certificates = own or DerivedCertificates(*keys)

    def current(self) -> Tls:
        tls = self._certificates.current()
        tls.client.set_alpn_protocols(self._protocols)
        tls.server.set_alpn_protocols(self._protocols)
        return tls

    def prover_of(self, protocol: str) -> Prover:
        """Return the prover of the key that a handshake has chosen.

        If it has found no common key, any prover refuses the other end.
        """
        return self._provers.get(protocol) or self._provers[_protocol(self.newest)]


def _protocol(key: str) -> str:
    # The network sees it, and the name is the beginning of the id of the cluster's room.
    return "wraft-key-" + hashlib.sha256(f"alpn {cluster_name(key)}".encode()).hexdigest()[:16]
