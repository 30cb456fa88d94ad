"""Derives the signing key and the view key from a cluster key.

`docs/reference/security.md` has all derivations.
"""

from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.common.view_key import SECRET_BYTES, ViewKey
from wraft.transport.keeper.platform import Platform, Signer


async def signer_of(cluster_key: str, platform: Platform) -> Signer:
    """Return the key that only members have. Sign only arrays whose first item names a purpose.

    :raises ValueError: the cluster key is malformed
    :raises Unsupported: the platform lacks the algorithms
    """
    return await platform.signer(key_bytes(cluster_key), b"wraft keeper signature 1")


async def view_key_of(cluster_key: str, platform: Platform) -> ViewKey:
    """Return the key that reads this cluster's data, and cannot change it.

    :raises ValueError: the cluster key is malformed
    :raises wraft.transport.keeper.platform.Unsupported: the platform lacks the algorithms
    """
    signer = await signer_of(cluster_key, platform)
    secret = await platform.derive(key_bytes(cluster_key), b"wraft view secret 1")
    return ViewKey(secret[:SECRET_BYTES], signer.public_key)
