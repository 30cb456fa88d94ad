from random import Random

import pytest

from bench.measurement.histogram import BUCKET_RATIO, MAX_SECONDS, MIN_SECONDS, Histogram

ERROR = 0.02


def filled(values: list[float]) -> Histogram:
    histogram = Histogram()
    for value in values:
        histogram.add(value)
    return histogram


@pytest.mark.parametrize("seed", range(5))
def test_percentiles_are_within_2_percent_of_the_exact_ones(seed: int) -> None:
    rng = Random(seed)
    values = [10 ** rng.uniform(-5, 2) for _ in range(rng.randrange(1, 5000))]
    histogram = filled(values)
    ordered = sorted(values)
    for share in (0.0, 0.01, 0.5, 0.9, 0.95, 0.99, 0.999):
        exact = ordered[max(0, -int(-len(values) * share // 1) - 1)]
        assert histogram.percentile(share) == pytest.approx(exact, rel=ERROR)
    assert histogram.percentile(1) == histogram.max == ordered[-1]
    assert histogram.mean == pytest.approx(sum(values) / len(values))
    assert histogram.count == len(values)


@pytest.mark.parametrize("seed", range(5))
def test_durations_added_together_or_merged_are_in_the_same_buckets(seed: int) -> None:
    rng = Random(seed)
    edges = [0.0, MIN_SECONDS, 2 * MAX_SECONDS]
    values = [rng.choice([*edges, 10 ** rng.uniform(-7, 5)]) for _ in range(500)]
    values += [MIN_SECONDS * BUCKET_RATIO**number for number in range(500)]  # on the borders
    expected, together, merged = filled(values), Histogram(), filled(values[:300])
    together.add_all(values[:300])
    together.add_all(values[300:])
    together.add_all([])
    merged.merge(filled(values[300:]))
    merged.merge(Histogram())
    for histogram in (together, merged):
        assert list(histogram.buckets()) == list(expected.buckets())
        assert (histogram.count, histogram.max) == (expected.count, expected.max)
        assert histogram.total == pytest.approx(expected.total)
