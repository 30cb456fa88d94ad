"""`tools/prepare.sh` installs missing programs, or prints how to install them."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

PREPARE = Path(__file__).resolve().parents[3] / "tools/prepare.sh"
BASH = shutil.which("bash") or "/bin/bash"


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """The only folder in PATH. It has no apt-get, sudo, browser or Python."""
    folder = tmp_path / "bin"
    folder.mkdir()
    for name in ("cat", "dirname", "env", "id", "mktemp", "rm", "tail"):
        add_program(folder, name, f'exec {shutil.which(name)} "$@"')
    add_program(folder, "uname", "echo Linux")
    return folder


def add_program(folder: Path, name: str, *lines: str) -> None:
    path = folder / name
    path.write_text("\n".join((f"#!{BASH}", *lines, "")))
    path.chmod(0o755)


def prepare(programs: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a copy of the script, as it changes the repository in which it is."""
    script = programs.parent / "repository/tools/prepare.sh"
    script.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(PREPARE, script)
    return subprocess.run(
        [BASH, str(script), *arguments],
        check=False,
        capture_output=True,
        text=True,
        env={"PATH": str(programs), "HOME": os.fspath(programs.parent)},
        stdin=subprocess.DEVNULL,
    )


def test_it_names_missing_debian_packages(programs: Path) -> None:
    result = prepare(programs, "browser")
    assert result.returncode == 1
    assert "sudo apt-get install chromium xvfb xauth" in result.stderr
    assert "make quick" in result.stderr


def test_it_does_nothing_if_nothing_is_missing(programs: Path) -> None:
    add_program(programs, "id", "echo 0")
    browsers = ("chromium", "firefox-esr", "WebKitWebDriver", "Xvfb", "xauth")
    for name in (*browsers, "npm", "unshare", "ip", "nft", "mosquitto", "turnserver"):
        add_program(programs, name)
    for argument in ("browser", "npm", "relays", "hosts"):
        result = prepare(programs, argument)
        assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


def test_it_installs_every_missing_browser(programs: Path) -> None:
    add_program(programs, "id", "echo 0")
    add_program(programs, "apt-get")
    installed = prepare(programs, "browser").stdout.split()
    assert {"chromium", "firefox-esr", "webkit2gtk-driver"} <= set(installed)


def test_an_old_python_is_not_used(programs: Path) -> None:
    add_program(programs, "python3", "exit 1")
    result = prepare(programs, "venv")
    assert result.returncode == 1
    assert "Python 3.11 or newer is needed" in result.stderr


@pytest.mark.parametrize("state, systemd", [("degraded", True), ("offline", False)])
def test_the_service_of_coturn_is_never_started(programs: Path, state: str, systemd: bool) -> None:
    add_program(programs, "mosquitto")
    add_program(programs, "id", "echo 0")
    log = programs.parent / "log"
    add_program(programs, "apt-get", f'echo "$*" >> {log}')
    asked = f'[ "$1" = is-system-running ] && echo {state} && exit 1'
    add_program(programs, "systemctl", f'{asked}; echo "$*" >> {log}')
    result = prepare(programs, "relays")
    assert result.returncode == 0, result.stderr
    assert result.stdout == "== Installing Debian packages: coturn\n"
    quiet = ["--quiet mask --runtime", "--quiet disable", "--quiet unmask --runtime"]
    mask, disable, unmask = (f"{order} coturn.service" for order in quiet)
    installed = ["update -qq", "install -y -qq --no-install-recommends coturn"]
    expected = [mask, *installed, disable, unmask] if systemd else installed
    assert log.read_text().splitlines() == expected
