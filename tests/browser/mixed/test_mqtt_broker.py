"""A folder of static files and an MQTT broker are a complete deployment."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.browser.mixed.headless import Headless

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window
    from tests.browser.site import Site
    from tools.harness.introducer import IntroducerProcess
    from tools.harness.mosquitto import Mosquitto


@pytest.mark.nightly
def test_three_windows_and_a_process_share_a_list(
    windows: list[Window],
    site: Site,
    introducer: IntroducerProcess,
    broker: Mosquitto,
    tmp_path: Path,
) -> None:
    introducer.kill()
    site.settings(introducer=broker.url)
    first, *others = windows
    links = first.start_cluster()
    for window in others:
        window.follow(next(link for link in links if link.startswith(window.origin)))
    for window in windows:
        window.wait_for("running")
        window.expect_fault_tolerance()
    first.add("without a server")

    member = Headless(tmp_path / "member", broker.url)
    try:
        member.start(links[0])
        member.wait_for(settled=True)
        assert member.titles == ["without a server"]
        member.add(1, "from a process")
        broker.kill()
        others[0].add("without a broker")
        for window in windows:
            window.expect_titles("without a server", "from a process", "without a broker")
        broker.start()
        first.reload()
        first.wait_for("running")
        first.add("after a reload")
        others[0].expect_titles(
            "without a server", "from a process", "without a broker", "after a reload"
        )
    finally:
        member.kill()
