"""The options of `wraft run` about the connections to other members."""

from __future__ import annotations

import argparse
import os
from pathlib import Path

from wraft.node.cli.arguments import INTRODUCER_VARIABLE, InvalidArgument, ice_server, ice_servers
from wraft.node.cli.certificates import add_certificate_options, certificate_files
from wraft.node.member.network import DEFAULT_LISTEN, Network
from wraft.transport.webrtc.signalling import is_introducer_address


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    _add_tcp(parser)
    _add_webrtc(parser)


def _add_tcp(parser: argparse.ArgumentParser) -> None:
    tcp = parser.add_argument_group(
        "TCP, between servers", "Encrypted with the cluster key. There is nothing else to set up."
    )
    tcp.add_argument(
        "--listen",
        metavar="HOST:PORT",
        help=f"where this member accepts connections (default with --join or --discover: "
        f"{DEFAULT_LISTEN}, on all interfaces)",
    )
    tcp.add_argument(
        "--join",
        type=_addresses,
        default=(),
        metavar="HOST:PORT,...",
        help="addresses of members. All can have the same list, with their own address in it. One "
        "that can be reached is enough: it knows the others",
    )
    tcp.add_argument(
        "--discover",
        action="store_true",
        help="find members in the local network, and let them find this one, by multicast DNS. "
        "Needs the extra wraft-node[mdns]",
    )
    tcp.add_argument(
        "--advertise",
        type=_addresses,
        default=(),
        metavar="HOST:PORT,...",
        help="where others reach this member, if not at its own addresses: in a container, or "
        "behind a router",
    )
    add_certificate_options(tcp)


def _add_webrtc(parser: argparse.ArgumentParser) -> None:
    webrtc = parser.add_argument_group("WebRTC, also to browser windows")
    webrtc.add_argument(
        "--introducer",
        action="append",
        metavar="URL",
        help="the introducer's address, like ws://localhost:8765/v1, or that of an MQTT broker, "
        "like mqtts://broker.example/mqtt. Can be repeated: one that works is enough (default: "
        f"${INTRODUCER_VARIABLE}, with spaces between several)",
    )
    webrtc.add_argument(
        "--introducer-token-file",
        type=Path,
        metavar="FILE",
        help="a file with the token that the introducer needs, if it admits only visitors of a "
        "site. It is read before each connection",
    )
    webrtc.add_argument(
        "--ice-server",
        type=ice_server,
        action="append",
        default=[],
        metavar="URL[,USERNAME,CREDENTIAL]",
        help="a STUN or TURN server besides those of the introducer. Can be repeated",
    )
    webrtc.add_argument(
        "--ice-servers-file",
        type=Path,
        metavar="FILE",
        help="a JSON file with the `iceServers` of an RTCPeerConnection",
    )


def read_network(options: argparse.Namespace, *, may_be_empty: bool = False) -> Network:
    """Return the network that the options describe.

    :param may_be_empty: accept options that name no way to other members
    :raises InvalidArgument: they are incomplete or malformed
    """
    introducers = options.introducer or os.environ.get(INTRODUCER_VARIABLE, "").split()
    for one in introducers:
        if not is_introducer_address(one):
            raise InvalidArgument(
                f"--introducer: {one} is not an address like ws://localhost:8765/v1"
            )
    network = Network(
        listen=options.listen,
        join=options.join,
        advertise=options.advertise,
        certificates=certificate_files(options),
        introducer=tuple(introducers),
        ice_servers=ice_servers(options.ice_server, options.ice_servers_file),
        introducer_token_file=options.introducer_token_file,
        discover=options.discover,
    )
    if not may_be_empty and not introducers and not network.uses_tcp:
        raise InvalidArgument(
            "no way to other members: give --join HOST:PORT,... or --discover for TCP, or "
            f"--introducer ws://HOST:PORT/v1, or set {INTRODUCER_VARIABLE}"
        )
    return network


def _addresses(text: str) -> tuple[str, ...]:
    return tuple(part.strip() for part in text.split(",") if part.strip())
