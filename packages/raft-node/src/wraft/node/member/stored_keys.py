"""The cluster keys of a member after a rotation, in `keys.json` in its data directory.

A member cannot change its key file, and must start again with an unchanged command. So it stores
the keys in use, encrypted with each key that its key file may have: the one that it was started
with, and all later ones. A start with a later key ends the use of the earlier ones.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

import msgspec
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from wraft.node.data_directory import KEYS, replace_file
from wraft.node.errors import DataDirectoryRefused
from wraft.transport.common.cluster_key import cluster_name, key_bytes
from wraft.transport.common.decoding import JsonDecoder

_NONCE_BYTES: Final = 12


class Keys(msgspec.Struct, frozen=True):
    """The cluster keys that a member has."""

    used: tuple[str, ...]
    """One key. During a rotation two, the new one last."""
    earlier: tuple[str, ...] = ()
    """Keys that are not used any more, but may still be in the key file. The oldest first."""
    retired: tuple[str, ...] = ()
    """The names of all keys that a rotation has replaced."""

    def __repr__(self) -> str:
        return f"Keys({', '.join(map(cluster_name, self.used))})"

    def changed(self, used: tuple[str, ...], retired: tuple[str, ...], given: str) -> Keys:
        """Return the keys after a change, for a member that was started with `given`."""
        known = tuple(key for key in (*self.earlier, *self.used) if key not in used)
        return Keys(used, () if given in used else known[known.index(given) :], retired)


class _File(msgspec.Struct, frozen=True):
    sealed: dict[str, bytes]
    """The `Keys`, by the name of the key that opens them."""
    retired: tuple[str, ...]


def load_keys(directory: Path, given: str) -> Keys | None:
    """Return the stored keys. None: there are none, so the member has only the given one.

    :raises DataDirectoryRefused: the file is damaged, or `given` does not open it
    """
    file = _read(directory, given)
    if file is None:
        return None
    sealed = file.sealed.get(cluster_name(given))
    if sealed is None:
        raise DataDirectoryRefused.of_another_key(directory)
    try:
        plain = _cipher(given).decrypt(sealed[:_NONCE_BYTES], sealed[_NONCE_BYTES:], None)
    except (InvalidTag, ValueError):
        raise _damaged(directory) from None
    return JsonDecoder(Keys).decode(plain)


def save_keys(directory: Path, keys: Keys) -> None:
    """Store the keys durably, in one step.

    :raises DataDirectoryRefused: the file cannot be written
    """
    _write(directory, keys, {})


def adopt_key(directory: Path, key: str, first: str) -> bool:
    """Let the stopped member in this directory go on with a key that it has missed.

    Only the cluster can tell whether the key is right. So the stored keys stay, until the member
    learns of the rotation and saves its keys. Return False if the member has this key already.

    :param first: the name of the key that the member began with
    :raises DataDirectoryRefused: it knows that this key is an old one, or the file is unusable
    """
    file = _read(directory, key)
    if cluster_name(key) in ((first,) if file is None else file.sealed):
        return False
    file = file or _File({}, ())
    _write(directory, Keys((key,), retired=file.retired), file.sealed)
    return True


def _write(directory: Path, keys: Keys, others: dict[str, bytes]) -> None:
    sealed = dict(others)
    for key in (*keys.earlier, *keys.used):
        nonce = os.urandom(_NONCE_BYTES)
        box = _cipher(key).encrypt(nonce, msgspec.json.encode(keys), None)
        sealed[cluster_name(key)] = nonce + box
    replace_file(directory / KEYS, msgspec.json.encode(_File(sealed, keys.retired)) + b"\n")


def _read(directory: Path, given: str) -> _File | None:
    path = directory / KEYS
    try:
        file = JsonDecoder(_File).decode(path.read_bytes())
    except FileNotFoundError:
        return None
    except OSError as error:
        raise DataDirectoryRefused(f"{path} cannot be read: {error.strerror}") from error
    except msgspec.MsgspecError:
        raise _damaged(directory) from None
    if (name := cluster_name(given)) in file.retired and name not in file.sealed:
        raise DataDirectoryRefused(
            "the cluster key was rotated, and the given key is an old one: give the new one"
        )
    return file


def _damaged(directory: Path) -> DataDirectoryRefused:
    return DataDirectoryRefused(
        f"{directory / KEYS} is damaged: delete it, and run `wraft key adopt` with the newest key"
    )


def _cipher(key: str) -> AESGCM:
    derivation = HKDF(hashes.SHA256(), length=32, salt=None, info=b"wraft stored keys 1")
    return AESGCM(derivation.derive(key_bytes(key)))
