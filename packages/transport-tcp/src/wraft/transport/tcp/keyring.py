"""The cluster keys that one end of a connection has: one, or two while the key is changed.

The TLS handshake chooses a key that both ends have, by its name (ALPN, RFC 7301). Nobody has proved
anything at that point, so the choice grants nothing: the identities then prove the key.
"""

import hashlib
from collections.abc import Sequence

from wraft.transport.common.cluster_key import cluster_name
from wraft.transport.tcp.certificates import Certificates, DerivedCertificates, Tls
from wraft.transport.tcp.control_frames import Prover


class Keyring:
    """`Certificates` that name the keys in the handshake, and a `Prover` for each key.

    :param cluster_keys: one key, or the old one and the new one
    :param own: None: the certificates are derived from the keys
    :raises ValueError: a key is malformed
    """

    def __init__(self, cluster_keys: str | Sequence[str], own: Certificates | None) -> None:
        keys = (cluster_keys,) if isinstance(cluster_keys, str) else tuple(cluster_keys)
        if len(keys) not in {1, 2}:
            raise ValueError(f"there are {len(keys)} cluster keys: give one or two")
        self.newest = keys[-1]
        self._provers = {_protocol(key): Prover(key) for key in reversed(keys)}
        self._protocols = list(self._provers)
        self._certificates = own or DerivedCertificates(*keys)

    def current(self) -> Tls:
        """See `Certificates`."""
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
