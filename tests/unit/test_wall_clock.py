"""Members do not depend on the time of day, which may change by hours while they run."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
WALL_CLOCK = re.compile(
    r"(?<!date)time\.time\b|time_ns\(|datetime\.(?:now|today|utcnow|fromtime)"
    r"|Date\.now|new Date\b|\bDate\.new\b"
)
ALLOWED = {
    "bench/load/runner.py": "the date of a result",
    "core/recovery.py": "its time, so that tokens rise after a restore",
    "core/_determinism/watch.py": "names the clocks that a State must not read",
    "core/_node.py": "Context.now, which never goes back (driver.log_clock)",
    "introducer/_websocket_server.py": "the expiry of TURN credentials",
    "keeper/_group_commit.py": "the day on which a copy was used, for its expiry",
    "node/_cli/credentials.py": "shows when a token ends",
    "node/_member/member.py": "passes it to its node",
    "node/testing.py": "puts it forward for the timers of a test",
    "node/_process/log.py": "the time in log lines",
    "transport/keeper/_quiet.py": "notices a device's sleep; a jump only causes a heartbeat",
    "web/_shell/ui/document.py": "shows the time of a daily version",
    "web/_shell/model/presence.py": "the order of announcements, also over a reload",
    "web/_shell/hosts/app_host.py": "when a list was last used",
    "web/_shell/model/copies.py": "a cluster that starts from a file does not start in the future",
    "web/_shell/model/daily_versions.py": "the day of a daily version, and its expiry",
    "web/_shell/session/viewing.py": "the countdowns of a viewer",
    "web/_static/check.mjs": "the date of a report",
    "web/_static/last_view.js": "the time of the last view, as text",
    "web/_shell/storage/cluster_store.py": "the expiry of a backup of local storage",
}


def test_only_these_modules_read_the_time_of_day() -> None:
    found = {
        file.as_posix().rpartition("/src/")[2].removeprefix("wraft/")
        for folder in ("packages", "apps")
        for file in (ROOT / folder).glob("*/src/**/*")
        if file.suffix in {".py", ".mjs", ".js"} and WALL_CLOCK.search(file.read_text())
    }
    assert found == set(ALLOWED)
