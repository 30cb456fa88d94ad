import resource

import pytest

from wraft.introducer.process import raise_file_limit

INFINITE = resource.RLIM_INFINITY


@pytest.mark.parametrize(
    "limits, wanted, result, soft_after",
    [
        ((1024, 10_000), 1024, None, 1024),
        ((INFINITE, INFINITE), 10**9, None, INFINITE),
        ((1024, 10_000), 2000, None, 2000),
        ((1024, INFINITE), 2000, None, 2000),
        ((1024, 1500), 2000, 1500, 1500),
        ((1024, 10_000), 5000, 1024, 1024),
    ],
    ids=["enough", "infinite", "raised", "no hard limit", "too low", "refused by the system"],
)
def test_the_limit_is_raised_as_far_as_needed_and_possible(
    monkeypatch: pytest.MonkeyPatch,
    limits: tuple[int, int],
    wanted: int,
    result: int | None,
    soft_after: int,
) -> None:
    made = [limits]

    def setrlimit(_kind: int, limit: tuple[int, int]) -> None:
        if limit[0] > 4096:
            raise ValueError("not allowed to raise maximum limit")
        made.append(limit)

    monkeypatch.setattr(resource, "getrlimit", lambda _kind: made[-1])
    monkeypatch.setattr(resource, "setrlimit", setrlimit)
    assert raise_file_limit(wanted) == result
    assert made[-1] == (soft_after, limits[1])
