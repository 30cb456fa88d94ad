"""A very short run of `make bench NAME=servers`."""

from pathlib import Path

import msgspec
import pytest

from benchmarks.servers import etcd
from benchmarks.servers.__main__ import DURABILITIES, LOADS, SEPARATE, main
from benchmarks.servers.clients import CHANGING, CUSTOM, IDLE
from benchmarks.servers.report import AIORTC, CLIENT, ELECTION, Report


@pytest.mark.nightly
async def test_every_system_is_measured_under_every_load(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = tmp_path / "report.json"
    options = ["--rounds", "1", "--seconds", "0.1", "--elections", "1", "--keys", "1000"]
    options += ["--clients", "--durability", *DURABILITIES, "--loads", *LOADS]
    await main([*options, "--data", str(tmp_path), "--json", str(file)])
    report = msgspec.json.decode(file.read_bytes(), type=Report)
    python = {"PySyncObj", "PySyncObj, encrypted"}
    clients = {CLIENT, "etcd"} if etcd.is_installed() else {CLIENT}
    on_disk = {*clients, "etcd, TLS"} if etcd.is_installed() else clients
    compared = {"memory": python, "journal": python, "disk": {AIORTC, *on_disk}}
    expected = {
        (f"{load}, {durability}", system)
        for load in LOADS.keys() - {SEPARATE}
        for durability in DURABILITIES
        for system in {"ours"} | compared[durability]
    }
    expected |= {(f"{SEPARATE}, disk", system) for system in on_disk}
    expected |= {
        (f"{load}, 1,000 keys", system)
        for load in ("10 by prefix", "1 write", "256 reads", "256 writes")
        for system in clients
    }
    expected |= {
        (f"{load}, wraft run", system)
        for load in LOADS.keys() - {SEPARATE}
        for system in (CLIENT, CUSTOM, *(() if LOADS[load].reads else (IDLE, CHANGING)))
    }
    measured = {(figure.load, figure.system): figure for figure in report.figures}
    assert expected <= set(measured)
    assert {load for load, _ in set(measured) - expected} == {ELECTION}
    for (_, system), figure in measured.items():
        assert 0 < figure.lowest <= figure.rate <= figure.highest
        assert 0 < figure.p50 <= figure.p99
        assert (figure.ratio is None) == (system in {"ours", AIORTC, CLIENT})
        if figure.ratio is not None:
            assert figure.ratio_range is not None
            assert figure.ratio_range[0] <= figure.ratio <= figure.ratio_range[1]
    printed = capsys.readouterr().out
    assert all(load in printed for load, _ in measured)
    left = [path.name for path in tmp_path.iterdir()]  # noqa: ASYNC240 - the event loop has no other work
    assert left == [file.name], "journals are deleted"
