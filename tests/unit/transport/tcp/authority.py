"""An authority that issues certificates, as administrators have one."""

from pathlib import Path

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from wraft.transport.tcp import certificates

_PEM = serialization.Encoding.PEM


class Authority:
    """Issues certificates into folders: `cert.pem`, `key.pem` and `ca.pem`."""

    def __init__(self) -> None:
        self._key = ec.generate_private_key(ec.SECP256R1())

    def issue(self, folder: Path) -> tuple[Path, Path, Path]:
        """Write a new certificate, its key and that of the authority. Replaces earlier ones."""
        key = ec.generate_private_key(ec.SECP256R1())
        contents = {
            "cert.pem": certificates._issue("db1", key, self._key, "ours").public_bytes(_PEM),
            "key.pem": key.private_bytes(
                _PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
            ),
            "ca.pem": certificates._issue("ours", self._key, self._key, "ours").public_bytes(_PEM),
        }
        folder.mkdir(exist_ok=True)
        for name, content in contents.items():
            (folder / "new").write_bytes(content)
            (folder / "new").replace(folder / name)
        return folder / "cert.pem", folder / "key.pem", folder / "ca.pem"
