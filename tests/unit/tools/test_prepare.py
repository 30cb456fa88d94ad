"""`tools/prepare.sh` installs missing programs, or prints how to install them."""

import os
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

PREPARE = Path(__file__).resolve().parents[3] / "tools/prepare.sh"
BASH = shutil.which("bash") or "/bin/bash"
UTILITIES = "cat dirname echo env grep ln mktemp mv rm sed tail true xargs"
WANTS = "etc/systemd/system/multi-user.target.wants"


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """The only folder in PATH. It has no apt-get, sudo, browser or Python."""
    folder = tmp_path / "bin"
    folder.mkdir()
    for name in UTILITIES.split():
        (folder / name).symlink_to(shutil.which(name) or name)
    add_program(folder, "id", "echo 1000")
    add_program(folder, "dpkg-query")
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
    shutil.copy(PREPARE.with_name("install_packages.sh"), script.parent)
    root = os.fspath(programs.parent)
    return subprocess.run(
        [BASH, str(script), *arguments],
        check=False,
        capture_output=True,
        text=True,
        env={"PATH": str(programs), "HOME": root, "DPKG_ROOT": root},
        start_new_session=True,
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
    for name in (*browsers, "node", "npm", "unshare", "ip", "nft", "mosquitto", "turnserver"):
        add_program(programs, name)
    for argument in ("browser", "npm", "relays", "hosts"):
        result = prepare(programs, argument)
        assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


def test_it_installs_every_missing_browser(programs: Path) -> None:
    add_program(programs, "id", "echo 0")
    add_program(programs, "apt-get")
    installed = prepare(programs, "browser").stdout.split()
    assert {"chromium", "firefox-esr", "webkit2gtk-driver"} <= set(installed)


def test_it_installs_the_utilities_that_tests_and_guides_call(programs: Path) -> None:
    add_program(programs, "id", "echo 0")
    add_program(programs, "apt-get")
    installed = prepare(programs, "servers").stdout.split()
    assert {"curl", "openssl", "sqlite3"} <= set(installed)


def test_make_test_installs_only_chromium(programs: Path) -> None:
    makefile = (PREPARE.parents[1] / "Makefile").read_text()
    assert "\ntest: python npm chromium #" in makefile
    add_program(programs, "id", "echo 0")
    add_program(programs, "apt-get")
    assert prepare(programs, "chromium").stdout == "== Installing Debian packages: chromium\n"


def test_an_old_python_is_not_used(programs: Path) -> None:
    add_program(programs, "python3", "exit 1")
    result = prepare(programs, "venv")
    assert result.returncode == 1
    assert "Python 3.14 or newer is needed" in result.stderr


@pytest.mark.parametrize("is_old", [False, True])
def test_an_environment_is_replaced_only_if_its_python_is_old(programs: Path, is_old: bool) -> None:
    environment = programs.parent / "repository/.venv"
    (environment / "bin").mkdir(parents=True)
    (environment / "made").touch()
    add_program(environment / "bin", "python", f"exit {int(is_old)}")
    add_program(programs, "python3", '[ "$2" != venv ] || rm .venv/made .venv/bin/python')
    assert prepare(programs, "venv").returncode == 0
    assert (environment / "bin/python").exists() != is_old
    assert (environment / "made").exists()


def test_an_old_node_is_not_used(programs: Path) -> None:
    add_program(programs, "npm")
    add_program(programs, "node", "exit 1")
    result = prepare(programs, "npm")
    assert result.returncode == 1
    assert "Node.js 26 or newer is needed" in result.stderr


@pytest.fixture(params=["root-systemd", "sudo-systemd", "root-sysv", "sudo-sysv"])
def machine(request: pytest.FixtureRequest, programs: Path) -> Path:
    """The root of a Debian machine on which ssh is enabled and only coturn is missing.

    Installing coturn pulls in a second service, and then runs the program `after-install`.
    """
    user, init = request.param.split("-")
    root = programs.parent
    for folder in (WANTS, "etc/rc2.d", "etc/init.d"):
        (root / folder).mkdir(parents=True)
    enable(root, "ssh")
    (root / "packages").write_text("installed ssh\n")
    (root / "running").touch()
    add_program(programs, "mosquitto")
    add_program(programs, "after-install")
    add_program(programs, "id", "echo 0" if user == "root" else 'echo "${FAKE_UID:-1000}"')
    if user == "sudo":
        add_program(programs, "sudo", 'shift; FAKE_UID=0 exec "$@"')
    needs_root = 'cd "$DPKG_ROOT"; [ "$(id -u)" = 0 ] || exit 1'
    add_program(programs, "dpkg-query", 'cat "$DPKG_ROOT/packages"')
    add_program(programs, "update-rc.d", needs_root, "mv etc/rc2.d/{S,K}01$1")
    start = "deb-systemd-invoke" if init == "systemd" else "invoke-rc.d"
    add_program(programs, start, '[ -e "masked-$name.service" ] || echo $name >>running')
    if init == "systemd":
        (root / "run/systemd/system").mkdir(parents=True)
        add_program(
            programs,
            "systemctl",
            '[ "$1" != is-system-running ] || { echo running; exit; }',
            needs_root,
            'case "$*" in *" mask "*) : >"masked-${!#}" ;;',
            f'*disable*) rm {WANTS}/"${{!#}}" ;; esac',
        )
    add_program(
        programs,
        "apt-get",
        needs_root,
        '[ "$1" = install ] || exit 0',
        "for option; do [[ $option != DPkg::Path=* ]] || PATH=${option#*=}; done",
        f"PATH=${{PATH%%:*}}:{programs}",  # The programs of the real machine must not run.
        "for name in dependency coturn; do",
        '  echo "installed $name" >>packages',
        f"  ln -sf {BASH} etc/init.d/$name",
        f'  ln -sf "$PWD/etc/init.d/$name" {WANTS}/$name.service',
        "  ln -sf ../init.d/$name etc/rc2.d/S01$name",
        f"  name=$name {start}",
        "done",
        "after-install",
    )
    return root


def enable(machine: Path, name: str) -> None:
    add_program(machine / "etc/init.d", name)
    for link in (f"{WANTS}/{name}.service", f"etc/rc2.d/S01{name}"):
        (machine / link).symlink_to(machine / "etc/init.d" / name)


def enabled(machine: Path) -> set[str]:
    links = [*(machine / WANTS).iterdir(), *machine.glob("etc/rc2.d/S*")]
    return {link.name for link in links}


@pytest.mark.parametrize(
    "ending, status",
    [("exit 0", 0), ("exit 100", 0), ("kill -INT 0", 130), ("kill -HUP 0", -signal.SIGHUP)],
)
def test_no_new_service_is_started_or_left_enabled(
    programs: Path, machine: Path, ending: str, status: int
) -> None:
    add_program(programs, "after-install", ending)
    result = prepare(programs, "relays")
    assert "installed coturn" in (machine / "packages").read_text()
    assert (machine / "running").read_text() == ""
    assert enabled(machine) == {"ssh.service", "S01ssh"}
    assert result.returncode == status, result.stderr


def test_links_of_a_removed_package_do_not_enable_it_again(programs: Path, machine: Path) -> None:
    enable(machine, "coturn")
    (machine / "etc/init.d/coturn").unlink()
    assert prepare(programs, "relays").returncode == 0
    assert enabled(machine) == {"ssh.service", "S01ssh"}


def test_a_package_is_not_installed_if_the_user_has_enabled_its_service(
    programs: Path, machine: Path
) -> None:
    enable(machine, "coturn")
    assert "coturn is already enabled" in prepare(programs, "relays").stderr
    assert "coturn" not in (machine / "packages").read_text()
    assert enabled(machine) == {"ssh.service", "S01ssh", "coturn.service", "S01coturn"}


def test_a_service_that_cannot_be_disabled_is_an_error(programs: Path, machine: Path) -> None:
    add_program(programs, "update-rc.d", "exit 1")
    result = prepare(programs, "relays")
    assert result.returncode == 2
    assert f"sudo rm {machine}/etc/rc2.d/S01coturn" in result.stderr


def test_an_incomplete_installation_is_an_error(programs: Path, machine: Path) -> None:
    add_program(programs, "after-install", "echo unpacked other >>packages", "exit 100")
    result = prepare(programs, "relays")
    assert result.returncode == 2
    assert "dpkg --remove --force-remove-reinstreq dependency coturn other\n" in result.stderr
    assert "An earlier installation is incomplete" in prepare(programs, "relays").stderr
