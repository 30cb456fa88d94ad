"""A member needs a file for each connection, and most systems allow 1024 unless a process asks."""

import resource

from wraft.cli.open_files import raise_file_limit
from wraft.node._process.member_process import OPEN_FILES


def test_the_limit_is_raised_as_far_as_the_system_allows() -> None:
    before = soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    allowed = OPEN_FILES if hard == resource.RLIM_INFINITY else min(OPEN_FILES, hard)
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(soft, 1024), hard))
        for _ in range(2):
            raise_file_limit(OPEN_FILES)
            assert resource.getrlimit(resource.RLIMIT_NOFILE) == (allowed, hard)
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, before)
