"""What a refusal says about the members' versions."""

from wraft.core.wire.messages import StateVersions, decode_versions, encode_versions


def test_versions_are_readable_or_unknown() -> None:
    versions = StateVersions(1, {"a": 2})
    assert decode_versions(encode_versions(versions)) == versions
    assert decode_versions(b"\xc1") == StateVersions(0, {})
