"""A member that connects over WebRTC: `python -m benchmarks.servers.webrtc_member SETUP`."""

import uvloop

from benchmarks.servers import wire
from benchmarks.servers.wraft_member import run_member
from wraft.transport.webrtc.native.connection import NativeConnection
from wraft.transport.webrtc.native.corrections.association import CorrectedAssociation
from wraft.transport.webrtc.native.transport import NativeTransport

if __name__ == "__main__":
    setup = wire.read_setup()
    if not setup.fast_path:
        NativeConnection.association_class = CorrectedAssociation
    uvloop.run(run_member(setup, NativeTransport(setup.addresses, setup.session)))
