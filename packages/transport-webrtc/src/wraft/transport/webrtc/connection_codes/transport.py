"""A transport whose member can also be connected by codes."""

from wraft.transport.webrtc.connection_codes.exchange import CodeExchange
from wraft.transport.webrtc.mesh.transport import BackendT, MeshTransport


class CodeTransport(MeshTransport[BackendT]):
    """A `MeshTransport` with `codes`. Its platform adds the rest."""

    _codes: CodeExchange | None = None

    @property
    def cluster_key(self) -> str:
        """The secret that all members share. Codes are copied together with it."""
        return self._cluster_key

    def codes(self) -> CodeExchange:
        """Return what connects this member without an introducer. The transport has been started.

        :raises RuntimeError: it has not.
        """
        if self._mesh is None:
            raise RuntimeError("the transport was not started")
        if self._codes is None:
            self._codes = CodeExchange(self._mesh)
        return self._codes

    def leave(self) -> None:
        """See `MeshTransport`."""
        if self._codes is not None:
            self._codes.close()
        super().leave()
