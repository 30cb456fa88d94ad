"""The cluster keys that one end of a connection has: one, or two while the key is rotated.

The TLS handshake chooses the newest key that both ends have, by its name (ALPN, RFC 7301). Or it
tells the client that its key is an old one. Nobody has proved anything at that point, so the choice
grants nothing: the identities then prove the key.
"""

import hashlib
from collections.abc import Collection, Sequence
from typing import Final

from wraft.transport.common.cluster_key import cluster_name
from wraft.transport.tcp.certificates import Certificates, DerivedCertificates, Tls
from wraft.transport.tcp.control_frames import Prover

RETIRED: Final = "wraft-retired-"
"""The beginning of the protocol with which a member answers an old key."""
KEY_IS_RETIRED: Final = (
    "the cluster key was rotated, and the key given here is an old one: give the new one"
)
_IN_USE: Final = "wraft-key-"


class Keyring:
    """`Certificates` that name the keys in the handshake, and a `Prover` for each key.

    :param keys: the newest last
    :param own: None: the certificates are derived from the keys
    :param retired: the `cluster_name` of each key that a rotation has replaced
    :raises ValueError: a key is malformed
    """

    def __init__(
        self, keys: Sequence[str], own: Certificates | None, retired: Collection[str] = ()
    ) -> None:
        self.provers = {key: Prover(key) for key in keys}
        self.newest = keys[-1]
        self._certificates = own or DerivedCertificates(*keys)
        self._keys = {_protocol(_IN_USE, cluster_name(key)): key for key in reversed(keys)}
        self._offered = [*self._keys, _protocol(RETIRED, cluster_name(self.newest))]
        self._accepted = [*self._keys, *(_protocol(RETIRED, name) for name in retired)]

    def current(self) -> Tls:
        """See `Certificates`."""
        tls = self._certificates.current()
        tls.client.set_alpn_protocols(self._offered)
        tls.server.set_alpn_protocols(self._accepted)
        return tls

    def key_of(self, protocol: str) -> str:
        """Return the key that a connection must prove, whose handshake has chosen this."""
        return self._keys.get(protocol, self.newest)

    def prover_of(self, protocol: str) -> Prover:
        """Return the prover of that key."""
        return self.provers[self.key_of(protocol)]


def _protocol(kind: str, name: str) -> str:
    # The network sees it, and the name is the beginning of the id of the cluster's room.
    return kind + hashlib.sha256(f"alpn {name}".encode()).hexdigest()[:16]
