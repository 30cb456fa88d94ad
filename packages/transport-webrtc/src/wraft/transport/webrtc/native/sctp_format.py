"""The bytes of SCTP packets and chunks (RFC 9260, section 3)."""

from struct import Struct

from aiortc.rtcsctptransport import DataChunk, SackChunk

PACKET_HEADER = Struct("!HHL")
"""The two ports and the verification tag. The checksum follows."""
CHECKSUM = Struct("<L")
CHECKSUM_OFFSET = PACKET_HEADER.size
CHUNK_HEADER = Struct("!BBH")
"""Type, flags and length."""

DATA, SACK = DataChunk.type, SackChunk.type
DATA_HEADER = Struct("!BBHLHHL")
"""The chunk's header, TSN, stream, number in the stream and payload protocol."""
DATA_FIELDS = Struct("!LHHL")
"""The same without the chunk's header."""
SACK_CHUNK = Struct("!BBHLLHH")
"""The chunk's header, acknowledged TSN, receiver window, and no gaps and duplicates."""
TSN = Struct("!L")
