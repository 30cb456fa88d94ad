"""The example in docs/reference/mqtt.md: a cluster key, and what is derived from it."""

KEY = "00112233445566778899aabbccddeeff"
ROOM = "69ad283c468244843132d9c640e12eca"
MEMBER = "0554234202b2b294a380fffbbafc7fa2"
MESSAGE_KEY = "f1555474bcf71afdaf69e53880b9e93969c73c76a8eba36fb3bb5a9826514690"
