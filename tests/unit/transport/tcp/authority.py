"""An authority that issues certificates, as administrators have one."""

import datetime as dt
import secrets
from collections.abc import Sequence
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID

SERVER, CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH
_PEM = serialization.Encoding.PEM

Usage = Sequence[x509.ObjectIdentifier]


class Authority:
    """Issues certificates into folders: `cert.pem`, `key.pem` and `ca.pem`.

    :param parent: makes it an intermediate authority
    :param usage: the extended key usage; empty: the certificate has none
    :param year: the certificate expires when this year begins
    """

    def __init__(
        self, parent: "Authority | None" = None, *, usage: Usage = (), year: int = 9000
    ) -> None:
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = x509.Name.from_rfc4514_string(f"CN={secrets.token_hex(4)}")
        own = (parent or self)._sign(self._name, self._key, usage, year, is_authority=True)
        self.root: bytes = own if parent is None else parent.root
        self._intermediates: bytes = b"" if parent is None else own + parent._intermediates

    def issue(
        self,
        folder: Path,
        *,
        usage: Usage = (SERVER, CLIENT),
        year: int = 9000,
        trusts: Sequence["Authority"] = (),
    ) -> tuple[Path, Path, Path]:
        """Write a new certificate, its key and that of the authority. Replaces earlier ones.

        :param trusts: more authorities for `ca.pem`
        """
        key = ec.generate_private_key(ec.SECP256R1())
        name = x509.Name.from_rfc4514_string("CN=db1")
        certificate = self._sign(name, key, usage, year, is_authority=False)
        plain = serialization.NoEncryption()
        _write(folder / "cert.pem", certificate + self._intermediates)
        _write(
            folder / "key.pem", key.private_bytes(_PEM, serialization.PrivateFormat.PKCS8, plain)
        )
        trust(folder, self, *trusts)
        return folder / "cert.pem", folder / "key.pem", folder / "ca.pem"

    def _sign(
        self,
        name: x509.Name,
        key: ec.EllipticCurvePrivateKey,
        usage: Usage,
        year: int,
        *,
        is_authority: bool,
    ) -> bytes:
        first, last = (dt.datetime(each, 1, 1, tzinfo=dt.UTC) for each in (1970, year))
        serial = x509.random_serial_number()
        builder = x509.CertificateBuilder(self._name, name, key.public_key(), serial, first, last)
        builder = builder.add_extension(x509.BasicConstraints(is_authority, None), critical=True)
        if usage:
            builder = builder.add_extension(x509.ExtendedKeyUsage(usage), critical=False)
        return builder.sign(self._key, hashes.SHA256()).public_bytes(_PEM)


def trust(folder: Path, *authorities: Authority) -> None:
    """Replace `ca.pem`."""
    _write(folder / "ca.pem", b"".join(authority.root for authority in authorities))


def _write(file: Path, content: bytes) -> None:
    file.parent.mkdir(exist_ok=True)
    file.with_name("new").write_bytes(content)
    file.with_name("new").replace(file)
