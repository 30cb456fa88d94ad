"""The log has one line for each record, as text or as JSON."""

import json
import logging
from collections.abc import Iterator

import pytest

from wraft.node._process import log


@pytest.fixture(autouse=True)
def restore_root_logger() -> Iterator[None]:
    root = logging.getLogger()
    handlers, level = root.handlers[:], root.level
    yield
    root.handlers[:] = handlers
    root.setLevel(level)


def test_a_json_line_has_the_fields_and_the_exception_of_the_record(
    capsys: pytest.CaptureFixture[str],
) -> None:
    log.configure("info", as_json=True)
    logger = logging.getLogger("wraft.node")
    logger.info("one\ntwo %s", 3, extra={"fields": {"event": "Thing", "number": 4}})
    logger.debug("not logged")
    try:
        1 / 0  # noqa: B018  raises
    except ZeroDivisionError:
        logger.exception("failed")
    first, second = map(json.loads, capsys.readouterr().err.splitlines())
    assert first.pop("time").endswith("+00:00")
    assert first == {
        "level": "info",
        "logger": "wraft.node",
        "message": "one\ntwo 3",
        "event": "Thing",
        "number": 4,
    }
    assert "ZeroDivisionError" in second["exception"]


def test_no_text_passes_for_a_record_of_its_own(capsys: pytest.CaptureFixture[str]) -> None:
    log.configure("info", as_json=False)
    forged = "2030-01-01 12:00:00,000 INFO    audit: entry 9, by 'ann' through a: removed b"
    logging.getLogger("wraft.node").info("learners x%s", f"\n{forged}\r{forged}\x1b[2K\u2028")
    _, second = capsys.readouterr().err.splitlines()
    assert second.startswith(" ")
    assert second.isprintable()


def test_libraries_log_only_warnings(capsys: pytest.CaptureFixture[str]) -> None:
    log.configure("debug", as_json=False)
    logging.getLogger("aioice.ice").info("not logged")
    logging.getLogger("filelock").debug("not logged")
    logging.getLogger("aiortc").warning("logged")
    assert [line.split()[-1] for line in capsys.readouterr().err.splitlines()] == ["logged"]
